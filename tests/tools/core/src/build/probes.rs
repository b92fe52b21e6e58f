//! Adds a *probe* to each function that the learner wrote, so that a replay can tell which of them
//! a step ran:
//!
//! ```text
//! fn advance_commit(&mut self) {::node::driver::probe();
//! ```
//!
//! The learner must never notice, so we remove the probes from the lines that the compiler quotes.
//! If an error is in a probe, or after one on the same line, we build again without them.
//!
//! A report can't name every function. A `const fn` or a nested function doesn't get a probe, and a
//! `#[track_caller]` function, or one that a macro generates, records some other line. Also, if a
//! body starts on the line of its brace, which rustfmt never leaves, a warning's column in that
//! line is too far to the right.

use crate::build::edits::{self, Edit};
use crate::source::authorship::Skeleton;
use lab_source::skeleton::Sources;

const PROBE: &str = "::node::driver::probe();";

/// Returns the edits that add the probes. There are none if the lab has no node whose handlers
/// could run them.
pub fn edits(sources: &Sources, skeleton: &Skeleton) -> Vec<Edit> {
    let mut probes = Vec::new();
    if !skeleton
        .sources
        .values()
        .any(|text| text.contains("Node for "))
    {
        return probes;
    }

    for (file, text) in sources {
        if file.extension().is_some_and(|extension| extension == "rs") {
            let entries = skeleton
                .own_functions(file, text)
                .into_iter()
                .filter_map(|function| edits::function_entry(text, function.range.start));
            probes.extend(entries.map(|offset| Edit::insert(file, offset, PROBE)));
        }
    }
    probes
}

/// Removes the probes from the lines of code that the compiler quotes in its `output`.
pub fn without_probes(output: &str) -> String {
    output.replace(PROBE, "")
}

/// Returns true if a probe in `line` starts at or before `column`, which counts from 1.
pub fn starts_by(line: &str, column: usize) -> bool {
    line.split_once(PROBE)
        .is_some_and(|(before, _)| before.chars().count() < column)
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
        assert_eq!(edits(&file(&text), &skeleton), []);

        skeleton.sources = file(provided);
        let expected = text.replace("task() {", &format!("task() {{{PROBE}"));
        let probes = edits(&file(&text), &skeleton);
        assert_eq!(edits::apply(file(&text), &probes), file(&expected));
        assert_eq!(without_probes(&expected), text);
    }

    #[test]
    fn a_probe_only_moves_what_comes_after_the_brace() {
        let line = format!("fn größe() {{{PROBE} x }}");
        assert!(!starts_by(&line, 12));
        assert!(starts_by(&line, 13));
    }
}
