//! Adds a *probe* to each function that the learner wrote, so that a replay can tell which of them
//! a step ran. Line numbers don't change:
//!
//! ```text
//! fn advance_commit(&mut self) {::node::driver::probe();
//! ```
//!
//! The learner must never notice. If the compiler reports an error in the copy with probes,
//! [`super::rustc_wrapper`] compiles their own files instead.
//!
//! A report can't name every function. A `const fn` or a nested function doesn't get a probe, and a
//! `#[track_caller]` function, or one that a macro generates, records some other line. Also, if a
//! body starts on the line of its brace, which rustfmt never leaves, a warning's column in that
//! line is too far to the right.

use crate::source::authorship::{OwnFunction, Skeleton};
use lab::rust_text::next_body;
use lab::skeleton::Sources;

const PROBE: &str = "::node::driver::probe();";

/// Returns `sources` with probes, or `None` if the lab has no node whose handlers could run them,
/// or if a file may not be UTF-8.
pub fn with_probes(mut sources: Sources, skeleton: &Skeleton) -> Option<Sources> {
    let has_node = |text: &String| text.contains("Node for ");
    // The sources were read with `from_utf8_lossy`. If that replaced any bytes, `include_bytes!`
    // would get different data from the copy.
    let is_lossy = |text: &String| text.contains(char::REPLACEMENT_CHARACTER);
    if !skeleton.sources.values().any(has_node) || sources.values().any(is_lossy) {
        return None;
    }

    for (file, text) in &mut sources {
        if file.extension().is_some_and(|extension| extension == "rs") {
            let functions = skeleton.own_functions(file, text);
            insert_probes(text, &functions);
        }
    }
    Some(sources)
}

fn insert_probes(text: &mut String, functions: &[OwnFunction<'_>]) {
    // Insert from the end, so that the earlier offsets stay valid.
    for function in functions.iter().rev() {
        let start = function.range.start;
        let is_const = text[..start].ends_with("const ");
        if !is_const && let Some((brace, _)) = next_body(text, start) {
            text.insert_str(brace + 1, PROBE);
        }
    }
}

/// Removes the probes from the lines of code that the compiler quotes in its `output`.
pub fn without_probes(output: &str) -> String {
    output.replace(PROBE, "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_learners_functions_that_can_call_a_probe_get_one() {
        let provided = "impl Node for Toy { fn boot() {} }\n";
        let text = format!(
            "{provided}// not const\nfn task() {{ \"{{\" }}\nconst fn limit() {{}}\n\
             trait Step {{ fn step(); }}"
        );
        let file = |text: &str| Sources::from([("src/lib.rs".into(), text.into())]);
        let mut skeleton = Skeleton::default();
        assert_eq!(with_probes(file(&text), &skeleton), None);

        skeleton.sources = file(provided);
        let expected = text.replace("task() {", &format!("task() {{{PROBE}"));
        assert_eq!(with_probes(file(&text), &skeleton), Some(file(&expected)));
        assert_eq!(without_probes(&expected), text);

        let latin_1 = String::from_utf8_lossy(b"fn task() {} // caf\xe9");
        assert_eq!(with_probes(file(&latin_1), &skeleton), None);
    }
}
