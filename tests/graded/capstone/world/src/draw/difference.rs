//! What a write changes in a record. Records are usually JSON, and then a change is named by its
//! path: `claims.0.sold`.

use serde_json::Value;

/// One place in which two values differ.
pub(super) struct Difference {
    /// The path followed by a colon, or empty if the whole value differs.
    pub(super) place: String,
    pub(super) old: Option<String>,
    pub(super) new: Option<String>,
    /// The innermost object around a changed number or word. It says whose state has changed.
    pub(super) around: String,
}

/// How many unchanged bytes to show on each side of a difference in plain text.
const CONTEXT: usize = 12;

pub(super) fn differences(old: Option<&str>, new: &str) -> Vec<Difference> {
    let parse = |text: &str| serde_json::from_str::<Value>(text).ok();
    let mut found = Vec::new();
    match (old, old.and_then(parse).zip(parse(new))) {
        (_, Some((old, new))) => compare("", Some(&old), Some(&new), None, &mut found),
        (Some(old), None) if old != new => {
            let (old, new) = without_common_ends(old, new);
            found.push(Difference {
                place: String::new(),
                old: Some(old),
                new: Some(new),
                around: String::new(),
            });
        }
        _ => {}
    }
    found
}

fn compare(
    path: &str,
    old: Option<&Value>,
    new: Option<&Value>,
    parent: Option<&Value>,
    found: &mut Vec<Difference>,
) {
    let below = |step: &str| format!("{path}.{step}");
    match (old, new) {
        _ if old == new => {}
        (Some(Value::Object(a)), Some(whole @ Value::Object(b))) => {
            let parent = (!path.is_empty()).then_some(whole);
            for key in a.keys().chain(b.keys().filter(|key| !a.contains_key(*key))) {
                compare(&below(key), a.get(key), b.get(key), parent, found);
            }
        }
        (Some(Value::Array(a)), Some(Value::Array(b))) if a.len() == b.len() => {
            for (index, (a, b)) in a.iter().zip(b).enumerate() {
                compare(&below(&index.to_string()), Some(a), Some(b), None, found);
            }
        }
        (Some(Value::Array(a)), Some(Value::Array(b))) => {
            for gone in a.iter().filter(|item| !b.contains(item)) {
                compare(path, Some(gone), None, None, found);
            }
            for added in b.iter().filter(|item| !a.contains(item)) {
                compare(path, None, Some(added), None, found);
            }
        }
        _ => found.push(Difference {
            place: path.strip_prefix('.').map_or(String::new(), |path| format!("{path}: ")),
            old: old.map(Value::to_string),
            new: new.map(Value::to_string),
            around: parent
                .filter(|_| old.and(new).is_some())
                .map_or(String::new(), Value::to_string),
        }),
    }
}

fn without_common_ends(a: &str, b: &str) -> (String, String) {
    let start = a.bytes().zip(b.bytes()).take_while(|(a, b)| a == b).count();
    let rests = a.bytes().skip(start).rev().zip(b.bytes().skip(start).rev());
    let end = rests.take_while(|(a, b)| a == b).count();
    let part = |text: &str| {
        let from = text.floor_char_boundary(start.saturating_sub(CONTEXT));
        let to = text.ceil_char_boundary(text.len() - end.saturating_sub(CONTEXT));
        let mark = |is_cut: bool| if is_cut { "…" } else { "" };
        format!("{}{}{}", mark(from > 0), &text[from..to], mark(to < text.len()))
    };
    (part(a), part(b))
}

#[cfg(test)]
mod tests {
    use super::super::words::Words;
    use crate::Call;

    #[test]
    fn a_write_is_shown_as_what_it_changes() {
        for (old, new, shown) in [
            (
                r#"{"seats":{"0":{"by":"a","sold":false}}}"#,
                r#"{"seats":{"0":{"by":"a","sold":true}}}"#,
                "seats.0.sold: false → true",
            ),
            (r#"{"outbox":["a","b"]}"#, r#"{"outbox":["b"]}"#, "outbox: removes a"),
            (r#"["Free","Free"]"#, r#"["Free",{"Held":"a"}]"#, "1: Free → {Held:a}"),
            ("7", "8", "7 → 8"),
            ("ééééééééé free", "ééééééééé sold", "…éééééé free → …éééééé sold"),
            ("same", "same", "same"),
        ] {
            let (key, value) = ("k".to_string(), new.to_string());
            assert_eq!(
                Words::of(&[]).call(&Call::Put { key, value }, Some(old)),
                format!("put k: {shown}")
            );
        }
    }
}
