//! Hints about common mistakes, which are shown below a compiler error or a stage's results.
//!
//! We search the compiler's output for familiar errors, and the learner's code for things that make
//! a run nondeterministic. For example, code that iterates over a `HashMap` may only pass by luck.

use lab_base::style::{Color, paint};
use lab_core::build::cargo::Built;
use lab_core::source::learner_sources;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_source::rust_text::code_only;
use lab_source::skeleton;
use std::path::Path;

const USE_BTREE_MAP: &str = "its iteration order changes from run to run: use BTreeMap";
const USE_BTREE_SET: &str = "its iteration order changes from run to run: use BTreeSet";

/// The errors for using a value in a way that conflicts with a borrow of it.
const BORROW_ERRORS: [&str; 3] = ["error[E0502]", "error[E0499]", "error[E0503]"];

/// Words to look for in a node's code, each with advice.
const SUSPECT_WORDS: [(&str, &str); 4] = [
    ("HashMap", USE_BTREE_MAP),
    ("HashSet", USE_BTREE_SET),
    (
        "thread::sleep",
        "a handler must not block: use cx.set_timer(…)",
    ),
    (
        "thread::spawn",
        "a handler runs as a single step: use a message or a timer",
    ),
];

/// The `(crate, word, advice)` to look for in async code. If there's a crate, the word only counts
/// if that's the last of `std`, `tokio` and `services` before it on its line.
const SUSPECT_ASYNC_WORDS: [(Option<&str>, &str, &str); 7] = [
    (None, "HashMap", USE_BTREE_MAP),
    (None, "HashSet", USE_BTREE_SET),
    (
        Some("tokio"),
        "select",
        "it picks a ready branch at random: use services::select!, or start with `biased;`",
    ),
    (
        Some("tokio"),
        "watch",
        "it wakes its receivers in a random order: use tokio::sync::Notify",
    ),
    (
        None,
        "thread::sleep",
        "it blocks every task without advancing simulated time: use tokio::time::sleep",
    ),
    (
        None,
        "thread::spawn",
        "the simulator can't control threads: use tokio::spawn",
    ),
    (
        None,
        "spawn_blocking",
        "the simulator can't control threads: use tokio::spawn",
    ),
];

/// Returns the hints for a run of `stages`, as lines for the terminal.
pub fn render_hints(workbook: &Workbook, lab: &Lab, stages: &[&Stage], built: &Built) -> String {
    let mut hints = source_hints(workbook, &lab.name);
    let has_build_error = stages
        .iter()
        .any(|stage| built.program(&stage.target()).is_none());
    if has_build_error {
        hints.extend(compiler_error_hints(&built.output));
        hints.extend(crate::newer_rust::hint(workbook, lab, &built.output));
    }

    let label = paint(Color::Yellow, "hint:");
    hints
        .iter()
        .map(|hint| format!("  {label} {hint}\n"))
        .collect()
}

/// Returns the hints for the learner's sources. In a node's code, we don't flag a word that the
/// reference uses in the same file.
fn source_hints(workbook: &Workbook, lab: &str) -> Vec<String> {
    let dir = workbook.lab_folder(lab);
    let yours = learner_sources::texts(&dir);
    let location = |path: &Path, index: usize| {
        format!("{}:{}", workbook.display_path(&dir.join(path)), index + 1)
    };

    let is_async_lab = workbook.has_world(lab);
    if is_async_lab {
        let hints = yours.iter().flat_map(|(path, text)| {
            let hints = async_code_hints(&code_only(text)).into_iter();
            hints.map(|(index, hint)| format!("{}: {hint}", location(path, index)))
        });
        return hints.collect();
    }

    let lab = workbook.hunt.as_ref().map_or(lab, |hunt| &hunt.lab);
    let Ok(reference) = skeleton::read_sources(&workbook.solution_folder(lab)) else {
        // Without the reference, we can't tell a legitimate use from a mistake.
        return Vec::new();
    };
    let mut hints = Vec::new();
    for (path, text) in &yours {
        let ours = reference
            .get(path)
            .map(|text| code_only(text))
            .unwrap_or_default();
        for (index, line) in code_only(text).lines().enumerate() {
            for (word, advice) in SUSPECT_WORDS {
                if has_word(line, word) && !ours.lines().any(|line| has_word(line, word)) {
                    hints.push(format!("{}: `{word}`: {advice}", location(path, index)));
                }
            }
        }
    }
    hints
}

/// Returns a line index and a hint for each of the [`SUSPECT_ASYNC_WORDS`] in `code`. `select` is
/// fine if every `select!` in the file is biased.
fn async_code_hints(code: &str) -> Vec<(usize, String)> {
    let is_biased = |rest: &str| {
        rest.trim_start_matches([' ', '\t', '\r', '\n', '{', '('])
            .starts_with("biased")
    };
    let all_biased = code.split("select!").skip(1).all(is_biased);

    let mut hints = Vec::new();
    for (index, line) in code.lines().enumerate() {
        for (crate_name, word, advice) in SUSPECT_ASYNC_WORDS {
            let before = line.split(word).next().unwrap_or_default();
            let last_crate = before
                .rsplit(|c: char| !c.is_alphanumeric())
                .find(|name| ["std", "tokio", "services"].contains(name));
            let is_match =
                has_word(line, word) && (crate_name.is_none() || last_crate == crate_name);
            if is_match && !(word == "select" && all_biased) {
                hints.push((index, format!("`{word}`: {advice}")));
            }
        }
    }
    hints
}

/// Returns the hints for the errors in the compiler's `output`.
fn compiler_error_hints(output: &str) -> Vec<String> {
    let mut hints = Vec::new();
    if BORROW_ERRORS.iter().any(|code| output.contains(code)) && output.contains("cx") {
        hints.push(
            "cx.disk() borrows cx, so compute the value first: \
             `let entry = f(cx.now()); cx.disk().append(\"log\", &entry)`"
                .to_string(),
        );
    }

    let lacks_trait =
        |ty: &str| output.contains(&format!("`{ty}: ")) || output.contains(&format!("for `{ty}`"));
    if lacks_trait("f64") || lacks_trait("f32") {
        hints.push(
            "a node's state has to implement Eq and Hash, and floats don't: use integers, such as \
             microseconds"
                .to_string(),
        );
    }

    if output.contains("HashMap<") && (output.contains("Hash` is not") || output.contains(": Hash"))
    {
        hints.push(
            "a node's state has to implement Hash, and HashMap doesn't: use BTreeMap".to_string(),
        );
    }
    hints
}

/// Returns true if `line` contains `word` other than as part of a longer identifier.
fn has_word(line: &str, word: &str) -> bool {
    line.match_indices(word).any(|(start, _)| {
        let is_word_char = |character: char| character.is_alphanumeric() || character == '_';
        let before = line[..start].chars().next_back().is_some_and(is_word_char);
        let after = line[start + word.len()..]
            .chars()
            .next()
            .is_some_and(is_word_char);
        !before && !after
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn has_word_ignores_parts_of_identifiers() {
        assert!(has_word("let a: Instant = Instant::now();", "Instant"));
        assert!(!has_word("let a = InstantCoffee(MyInstant);", "Instant"));
    }

    #[test]
    fn async_code_may_use_the_clock_of_tokio_and_a_biased_select() {
        let allowed = "use tokio::time::{Instant, sleep};\n\
            let a: (std::time::Duration, tokio::time::Instant);\nlet watch = 1;\n\
            tokio::select! {\n    biased;\n}";
        assert_eq!(async_code_hints(allowed), []);
        assert_eq!(
            async_code_hints("services::select! { a = b => tokio::spawn(a) }"),
            []
        );
        for (line, advice) in [
            ("tokio::select! { a = b => a }", "services::select!"),
            (
                "use tokio::{select, spawn}; select! { a = b => a }",
                "services::select!",
            ),
            ("use tokio::sync::{Mutex, watch};", "Notify"),
            ("let seats = HashSet::new();", "BTreeSet"),
        ] {
            let hints = async_code_hints(&format!("\n{line}"));
            assert!(
                matches!(&hints[..], [(1, hint)] if hint.contains(advice)),
                "{line}: {hints:?}"
            );
        }
    }

    #[test]
    fn familiar_compiler_errors_get_hints() {
        let output =
            "error[E0502]: cannot borrow `*cx` as immutable because it is also borrowed as mutable";
        assert!(compiler_error_hints(output)[0].contains("compute the value first"));
        assert!(compiler_error_hints("error[E0308]: mismatched types").is_empty());
        let output = "error[E0277]: the trait bound `f64: Hash` is not satisfied";
        assert!(compiler_error_hints(output)[0].contains("integers"));
        let output = "the trait bound `HashMap<u8, u8>: Hash` is not satisfied";
        assert!(compiler_error_hints(output)[0].contains("BTreeMap"));
    }
}
