//! Flags a submission whose `src` compiles code from somewhere else, such as the graded tests.
//!
//! It only earns a note, because the instructor has to decide whether that code was allowed.

use crate::text::listed;
use lab::modules;
use lab::portable::slashed;
use lab::skeleton::Sources;
use lab_core::source::learner_sources::Files;

/// Returns a note if `#[path]` or `include!` leads out of `src`, or if we can't rule that out.
pub fn note(files: &Files) -> Option<String> {
    let sources: Sources = files
        .iter()
        .map(|(path, bytes)| (path.clone(), String::from_utf8_lossy(bytes).into_owned()))
        .collect();
    let Some(outside) = modules::outside_src(&sources) else {
        return Some("src uses a macro to include a file, which may be outside src".into());
    };

    let paths: Vec<String> = outside.iter().map(|path| slashed(path)).collect();
    (!paths.is_empty()).then(|| format!("src includes files from outside: {}", listed(&paths)))
}

#[cfg(test)]
mod tests {
    use super::note;

    const REFEREE: &str = "../../tests/graded/testing/support/common/spoilers/referee.rs";

    fn note_for(checker: &str) -> Option<String> {
        let files = [
            ("src/lib.rs", "pub mod checker;"),
            ("src/checker.rs", checker),
        ];
        note(&files.map(|(path, text)| (path.into(), text.into())).into())
    }

    #[test]
    fn code_from_outside_src_is_named() {
        for checker in [
            format!("#[path = \"../{REFEREE}\"]\npub mod referee;"),
            format!("#[cfg_attr(all(), path = \"../{REFEREE}\")] mod referee;"),
            format!("include!(\"../{REFEREE}\");"),
        ] {
            let expected = format!("src includes files from outside: {REFEREE}");
            assert_eq!(note_for(&checker), Some(expected), "{checker}");
        }
    }

    #[test]
    fn a_computed_path_is_flagged() {
        let note = note_for("include!(concat!(\"../..\", \"/referee.rs\"));");
        assert!(note.unwrap().contains("may be outside src"));
    }

    #[test]
    fn paths_within_src_and_comments_are_not_flagged() {
        for checker in [
            "#[path = \"../src/helper.rs\"] mod helper;",
            "mod inner { #[path = \"../../helper.rs\"] mod helper; }",
            "// #[path = \"../../referee.rs\"] mod referee;",
        ] {
            assert_eq!(note_for(checker), None, "{checker}");
        }
    }
}
