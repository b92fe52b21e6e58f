//! Rewrites the compiler's paths into the ones that a learner knows.
//!
//! The compiler reaches a lab from the package of its graded tests, so it reports
//! `labs/rpc/src/client.rs` as `tests/graded/rpc/../../../labs/rpc/src/client.rs`. On Windows it
//! also mixes both kinds of separator.

use crate::hunt;

/// The relative path from `tests/graded/LAB` to `labs`.
const GRADED_TO_LABS: &str = "/../../../labs/";

/// Shortens every path to a learner's file in `text`. Backslashes elsewhere are left alone, because
/// the compiler's output also quotes code.
pub fn tidy(text: &str) -> String {
    text.split_inclusive(char::is_whitespace)
        .map(tidy_word)
        .collect()
}

fn tidy_word(word: &str) -> String {
    let path = word.replace('\\', "/");
    if path.contains(&format!("../{}/", hunt::CODE)) {
        return path.replace("../", "");
    }

    let Some((package, file)) = path.split_once(GRADED_TO_LABS) else {
        return word.to_string();
    };
    let start = package.rfind("tests/graded/").unwrap_or(package.len());
    format!("{}labs/{file}", &word[..start])
}

/// Shortens the location that `dbg!` prints before a value, from
/// `[tests/graded/…/src/server.rs:33:9]` to `[server.rs:33]`. Returns `None` if the line doesn't
/// have one.
pub fn with_short_dbg(line: &str) -> Option<String> {
    let (before, after) = line.split_once(".rs:")?;
    let (prefix, path) = before.rsplit_once('[')?;
    let (position, value) = after.split_once(']')?;
    let (row, column) = position.split_once(':')?;
    let (_, name) = path.rsplit_once(['/', '\\'])?;

    let is_position = row.parse::<u32>().is_ok() && column.parse::<u32>().is_ok();
    is_position.then(|| format!("{prefix}[{name}.rs:{row}]{value}"))
}

/// Returns `location` relative to the workbook's root, or `None` if it isn't in one of the files
/// that a learner edits in `lab`.
pub fn in_lab(location: &str, lab: &str) -> Option<String> {
    let location = location.replace('\\', "/");
    let start = [
        ("labs", "src/"),
        ("labs", "tests/mine"),
        (hunt::CODE, "src/"),
    ]
    .iter()
    .find_map(|(dir, part)| location.rfind(&format!("{dir}/{lab}/{part}")))?;
    Some(location[start..].to_string())
}

#[cfg(test)]
mod tests {
    use super::{tidy, with_short_dbg};

    #[test]
    fn paths_to_a_learners_files_are_shortened() {
        let text = "  --> tests/graded/lock/../../../labs/lock/src/lib.rs:1:2\n ::: \
                    tests/graded/lock/../../../labs/lock/src/a.rs:3\n";
        let tidied = "  --> labs/lock/src/lib.rs:1:2\n ::: labs/lock/src/a.rs:3\n";
        assert_eq!(tidy(text), tidied);
        assert_eq!(tidy(&text.replace('/', "\\")), tidied);
        assert_eq!(tidy(tidied), tidied);
        let in_hunt = r"--> ..\../.lab/hunts/a/src\b.rs:3";
        assert_eq!(tidy(in_hunt), "--> .lab/hunts/a/src/b.rs:3");
    }

    #[test]
    fn only_the_location_of_a_dbg_is_shortened() {
        let line = "1 ms  A prints: [tests/graded/rpc/../../../labs/rpc/src/a.rs:33:9] b[0] = [1]";
        let short = "1 ms  A prints: [a.rs:33] b[0] = [1]";
        assert_eq!(with_short_dbg(line).unwrap(), short);
        assert_eq!(with_short_dbg(&line.replace('/', "\\")).unwrap(), short);
        for other in [short, "[src/a.rs: one: two]", "[1] src/a.rs:3:4 x[2]"] {
            assert_eq!(with_short_dbg(other), None, "{other}");
        }
    }

    #[test]
    fn quoted_code_keeps_its_backslashes() {
        let text = r#"tests\graded\rpc\../../../labs/rpc/src\a.rs:3 print!("\n")"#;
        assert_eq!(tidy(text), r#"labs/rpc/src/a.rs:3 print!("\n")"#);
    }
}
