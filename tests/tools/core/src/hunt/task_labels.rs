//! Removes task numbers from a hunt's code, where they would lead straight to the bug.

use lab_source::rust_text::tokens;

/// Removes the task labels from doc comments, and the references to tasks from string literals.
pub fn remove(source: &str) -> String {
    let mut source: String = source.split_inclusive('\n').map(strip_label).collect();
    for token in tokens(&source).into_iter().rev() {
        if source[token.clone()].starts_with('"') {
            let message = strip_advice(&source[token.clone()]);
            source.replace_range(token, &message);
        }
    }
    source
}

/// Turns `/// **Task 3.2** (title): returns …` into `/// Returns …`.
fn strip_label(line: &str) -> String {
    let Some((indent, labeled)) = line.split_once("/// **Task ") else {
        return line.to_string();
    };

    let mut rest = labeled.split_once("**").map_or(labeled, |(_, rest)| rest);
    if rest.starts_with(" (") {
        rest = rest.split_once("):").map_or(rest, |(_, rest)| rest);
    }

    let mut contract = rest.trim_start_matches([':', ' ']).to_string();
    if let Some(first_letter) = contract.get_mut(..1) {
        first_letter.make_ascii_uppercase();
    }
    format!("{indent}/// {contract}")
}

/// Removes the references to tasks from a string literal, but keeps the symptom that it describes.
///
/// A "(task 3.2)" is cut out. Otherwise we drop everything from the clause that mentions the task,
/// so `"it ends early: see task 3.1"` becomes `"it ends early"`.
fn strip_advice(literal: &str) -> String {
    let Some(task) = find_task_number(literal) else {
        return literal.to_string();
    };

    let (before, after) = literal.split_at(task);
    if let (Some(before), Some((_, after))) = (before.strip_suffix(" ("), after.split_once(')')) {
        return strip_advice(&format!("{before}{after}"));
    }

    let clause_ends = [". ", ": ", "; "].map(|end| before.rfind(end));
    match clause_ends.into_iter().flatten().max() {
        Some(end) => format!("{}\"", &before[..end]),
        // There's no symptom to keep, as in the `todo!` of a later stage.
        None => literal.to_string(),
    }
}

/// Returns the offset of the first "task" or "tasks" that's followed by a number, possibly after a
/// line continuation.
fn find_task_number(literal: &str) -> Option<usize> {
    let lower = literal.to_ascii_lowercase();
    lower
        .match_indices("task")
        .map(|(offset, _)| offset)
        .find(|offset| {
            let rest = lower[offset + "task".len()..].trim_start_matches(['s', ' ', '\\', '\n']);
            rest.starts_with(|c: char| c.is_ascii_digit())
        })
}

#[cfg(test)]
mod tests {
    use super::remove;

    #[test]
    fn a_panic_keeps_its_symptom_and_names_no_task() {
        for (original, expected) in [
            ("it ends at {}: see tasks 3.1 and 3.2", "it ends at {}"),
            ("a: b. See task \\\n    2.6: `arrived` must know", "a: b"),
            ("`a` (tasks 1.1 to 1.3) or `b` (task 2.1)", "`a` or `b`"),
            ("a task has ended", "a task has ended"),
        ] {
            let panic = |message| format!("panic!(\"{message}\");");
            assert_eq!(remove(&panic(original)), panic(expected));
        }
    }
}
