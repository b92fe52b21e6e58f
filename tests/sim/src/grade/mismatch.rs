//! Describes two values that should have been equal, for `check_eq` and `expect_eq`.
//!
//! A learner reads the result in a few rows of a terminal, so we label the values in a tuple and
//! shorten long values. Both work on the `Debug` text, which is all that we know of the values:
//!
//! ```text
//! the reply (term, granted): seen (2, false), wanted (2, true)
//! the reply: seen (term: 2, granted: false), wanted (granted: true)
//! ```

use sim_trace::parts::{Parts, entry, parts};
use std::fmt::{Debug, Display};

/// Two values are shown in full if together they're no longer than this.
const MAX_FULL_BYTES: usize = 200;

/// In a shortened list or tuple, an item that's the same on both sides becomes `..` if it's longer
/// than this.
const MAX_EQUAL_ITEM_BYTES: usize = 20;

pub(crate) fn describe_mismatch(
    message: &dyn Display,
    seen: &dyn Debug,
    wanted: &dyn Debug,
) -> String {
    describe_texts(
        &message.to_string(),
        &format!("{seen:?}"),
        &format!("{wanted:?}"),
    )
}

/// Returns the message of a failed comparison, given the `Debug` text of its two values.
pub fn describe_texts(message: &str, seen: &str, wanted: &str) -> String {
    let (seen, wanted) = if seen.len() + wanted.len() > MAX_FULL_BYTES && seen != wanted {
        shorten(seen, wanted)
    } else {
        (seen.to_string(), wanted.to_string())
    };

    describe_labeled(message, &seen, &wanted)
        .unwrap_or_else(|| format!("{message}: seen {seen}, wanted {wanted}"))
}

/// Moves the labels at the end of `message` into the tuples. Returns `None` if there are no labels,
/// or if neither value has a tuple that they fit.
fn describe_labeled(message: &str, seen: &str, wanted: &str) -> Option<String> {
    let (subject, list) = message.strip_suffix(')')?.rsplit_once(" (")?;
    let labels: Vec<&str> = list.split(", ").collect();
    if !labels
        .iter()
        .all(|label| label.starts_with(char::is_alphabetic))
    {
        return None;
    }

    let (seen, wanted) = match (label(seen, &labels), label(wanted, &labels)) {
        (None, None) => return None,
        (labeled_seen, labeled_wanted) => (
            labeled_seen.unwrap_or_else(|| seen.to_string()),
            label_differences(seen, wanted, &labels)
                .or(labeled_wanted)
                .unwrap_or_else(|| wanted.to_string()),
        ),
    };
    let subject = subject.trim_end_matches(':');
    Some(format!("{subject}: seen {seen}, wanted {wanted}"))
}

/// Labels a tuple, or the tuples in a list or a `Some`.
fn label(text: &str, labels: &[&str]) -> Option<String> {
    let value = parts(text)?;
    let items: Vec<String> = if is_tuple(&value, labels.len()) {
        let fields = labels.iter().zip(&value.items);
        fields
            .map(|(label, item)| format!("{label}: {item}"))
            .collect()
    } else if value.name == "Some" || (value.open == b'[' && !value.items.is_empty()) {
        let items = value.items.iter().map(|item| label(item, labels));
        items.collect::<Option<_>>()?
    } else {
        return None;
    };
    Some(join(&value, &items))
}

/// If both values are tuples, returns only the items of `wanted` that differ, with their labels.
fn label_differences(seen: &str, wanted: &str, labels: &[&str]) -> Option<String> {
    let seen = parts(seen).filter(|value| is_tuple(value, labels.len()))?;
    let wanted = parts(wanted).filter(|value| is_tuple(value, labels.len()))?;
    let items: Vec<String> = labels
        .iter()
        .zip(seen.items.iter().zip(&wanted.items))
        .filter(|(_, (seen, wanted))| seen != wanted)
        .map(|(label, (_, wanted))| format!("{label}: {wanted}"))
        .collect();
    (!items.is_empty()).then(|| join(&wanted, &items))
}

fn is_tuple(value: &Parts<'_>, len: usize) -> bool {
    value.name.is_empty() && value.open == b'(' && value.items.len() == len
}

/// Leaves out what two values of the same shape have in common, as in `View { term: 3, .. }`. The
/// items of a list or a tuple keep their positions.
fn shorten(seen: &str, wanted: &str) -> (String, String) {
    let is_same_shape = |(a, b): &(Parts<'_>, Parts<'_>)| {
        (a.name, a.open, a.items.len()) == (b.name, b.open, b.items.len())
    };
    let Some((a, b)) = parts(seen).zip(parts(wanted)).filter(is_same_shape) else {
        return (seen.to_string(), wanted.to_string());
    };

    let has_fields = a.open == b'{';
    let mut pairs = Vec::new();
    for (&seen, &wanted) in a.items.iter().zip(&b.items) {
        if seen != wanted {
            pairs.push(shorten_item(seen, wanted));
        } else if !has_fields {
            let item = if seen.len() > MAX_EQUAL_ITEM_BYTES {
                ".."
            } else {
                seen
            };
            pairs.push((item.to_string(), item.to_string()));
        }
    }
    if pairs.len() < a.items.len() {
        pairs.push(("..".to_string(), "..".to_string()));
    }

    let (seen_items, wanted_items): (Vec<_>, Vec<_>) = pairs.into_iter().unzip();
    (join(&a, &seen_items), join(&b, &wanted_items))
}

/// Shortens two items, which may each start with the name of a field or the key of a map.
fn shorten_item(seen: &str, wanted: &str) -> (String, String) {
    match entry(seen).zip(entry(wanted)) {
        Some(((key, seen), (other_key, wanted))) if key == other_key => {
            let (seen, wanted) = shorten(seen, wanted);
            (format!("{key}: {seen}"), format!("{key}: {wanted}"))
        }
        _ => shorten(seen, wanted),
    }
}

/// Formats `value` the way `Debug` does, but with other items.
fn join(value: &Parts<'_>, items: &[String]) -> String {
    let name = value.name;
    let items = items.join(", ");
    match value.open {
        b'(' => format!("{name}({items})"),
        b'[' => format!("{name}[{items}]"),
        _ if name.is_empty() => format!("{{{items}}}"),
        _ => format!("{name} {{ {items} }}"),
    }
}

#[cfg(test)]
mod tests {
    use super::describe_texts;

    #[test]
    fn labels_move_into_the_tuples() {
        for (seen, wanted, expected) in [
            (
                "(2, false)",
                "(2, true)",
                "seen (term: 2, granted: false), wanted (granted: true)",
            ),
            (
                "None",
                "Some((2, true))",
                "seen None, wanted Some((term: 2, granted: true))",
            ),
            (
                "[(1, true)]",
                "[]",
                "seen [(term: 1, granted: true)], wanted []",
            ),
        ] {
            let text = describe_texts("the reply (term, granted)", seen, wanted);
            assert_eq!(text, format!("the reply: {expected}"));
        }
    }

    #[test]
    fn other_parentheses_stay_in_the_message() {
        for message in [
            "after (1, 2)",
            "after Put(a, b)",
            "after a crash (the second one)",
        ] {
            let text = describe_texts(message, "(1, 2)", "(1, 3)");
            assert_eq!(text, format!("{message}: seen (1, 2), wanted (1, 3)"));
        }
    }

    #[test]
    fn long_values_only_show_their_differences() {
        let data = "x".repeat(100);
        let view =
            |term| format!("[(n1, {data:?}), (n2, View {{ term: {term}, data: {data:?} }})]");
        assert_eq!(
            describe_texts("the views", &view(1), &view(2)),
            "the views: seen [.., (n2, View { term: 1, .. })], \
             wanted [.., (n2, View { term: 2, .. })]"
        );
    }

    #[test]
    fn long_values_of_different_shapes_are_shown_in_full() {
        let seen = format!("{:?}", [7; 100]);
        let text = describe_texts("the log", &seen, "[7]");
        assert_eq!(text, format!("the log: seen {seen}, wanted [7]"));
    }
}
