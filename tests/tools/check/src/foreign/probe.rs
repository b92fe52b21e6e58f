//! Instruments the code that a mistake changes, so that we can tell which steps of a run execute
//! it.
//!
//! A probe is a statement that prints [`MARK`]. The simulator records whatever a handler prints as
//! an event in the trace, which is where [`super::reports`] finds the marks.
//!
//! These aren't the probes that `cargo lab` adds to a learner's functions. The debugger chooses its
//! steps with the help of those, whereas these are the answer that we score it against, so it must
//! not see them. They also mark a single match arm, because most steps run `on_message`.

use lab_core::build::edits::{self, Edit};
use lab_source::rust_text::{code_only, functions};
use lab_source::skeleton::Sources;

/// What a probe prints.
pub const MARK: &str = "~probe";

/// Inserts a probe into each non-`const` function of `changed` that differs from `correct`. Line
/// numbers stay the same.
pub fn with_probes(correct: &Sources, changed: Sources) -> Sources {
    // Only a replay needs the marks, and a search would print millions.
    let probe = format!(
        "{{ static IS_ON: std::sync::OnceLock<bool> = std::sync::OnceLock::new(); if \
         *IS_ON.get_or_init(|| std::env::var_os(\"LAB_DETAILED\").is_some()) {{ \
         println!({MARK:?}); }} }}"
    );

    let mut probes = Vec::new();
    for (path, text) in &changed {
        let offsets = probe_offsets(&correct[path], text).into_iter();
        probes.extend(offsets.map(|offset| Edit::insert(path, offset, &probe)));
    }
    edits::apply(changed, &probes)
}

/// Returns the byte offsets in `changed` at which to insert probes. Each is just inside the
/// innermost braced match arm around a function's first difference, or else just inside its body.
fn probe_offsets(correct: &str, changed: &str) -> Vec<usize> {
    let correct = code_only(correct);
    let text = changed;
    let changed = code_only(text);
    let originals = functions(&correct);

    let mut offsets = Vec::new();
    for function in functions(&changed) {
        let code = &changed[function.start..function.end];
        let entry = edits::function_entry(text, function.start);
        let Some(entry) = entry.filter(|_| !correct.contains(code)) else {
            continue;
        };

        // Take the original with the longest common prefix to be this function's old version.
        let unchanged = originals
            .iter()
            .map(|original| common_prefix_len(&correct[original.start..], code))
            .max();
        let change = function.start + unchanged.unwrap_or(0);
        offsets.push(enclosing_arm(&changed, entry, change).map_or(entry, |brace| brace + 1));
    }
    offsets
}

fn common_prefix_len(a: &str, b: &str) -> usize {
    a.bytes().zip(b.bytes()).take_while(|(x, y)| x == y).count()
}

/// Returns the offset of the `{` of the innermost match arm that opens after `from`, and is still
/// open at `to`.
fn enclosing_arm(code: &str, from: usize, to: usize) -> Option<usize> {
    let mut open_braces = Vec::new();
    for offset in from..to {
        match code.as_bytes()[offset] {
            b'{' => open_braces.push(offset),
            b'}' => _ = open_braces.pop(),
            _ => {}
        }
    }

    let is_arm = |brace: &usize| code[..*brace].trim_end().ends_with("=>");
    open_braces.into_iter().rfind(is_arm)
}

#[cfg(test)]
mod tests {
    use super::probe_offsets;

    #[test]
    fn a_probe_goes_in_the_changed_arm_or_else_the_function() {
        let correct = "fn a() { one } fn b() { match c { D => { two } E => { if f { three } } } }";
        let after_probe = |word| {
            let changed = correct.replace(word, "new");
            probe_offsets(correct, &changed)
                .into_iter()
                .map(|offset| changed[offset..offset + 5].to_string())
                .collect::<Vec<_>>()
        };
        assert_eq!(after_probe("one"), [" new "]);
        assert_eq!(after_probe("three"), [" if f"]);
        assert!(after_probe("absent").is_empty());
    }
}
