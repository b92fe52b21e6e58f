//! Word-wraps the lists of operations and faults in a failure's message, for plain `cargo test`.

/// The width of the narrowest terminal that we support.
const COLUMNS: usize = 80;

/// Wraps each indented line that's too long. Other lines are left alone.
pub(super) fn wrap(message: &str) -> String {
    let lines: Vec<_> = message
        .split('\n')
        .map(|line| {
            if line.starts_with(' ') && line.chars().count() > COLUMNS {
                wrap_item(line)
            } else {
                line.to_string()
            }
        })
        .collect();
    lines.join("\n")
}

/// Wraps one item, with a hanging indent as wide as its marker. The marker is a bar such as
/// `[===]`, or a number such as `1.`.
fn wrap_item(line: &str) -> String {
    let text = line.trim_start_matches(|ch: char| " [=].".contains(ch) || ch.is_ascii_digit());
    let marker = &line[..line.len() - text.len()];
    let indent = marker.len().min(COLUMNS / 2);

    let mut output = marker.to_string();
    let mut column = marker.len();
    for (nth, word) in text.split(' ').enumerate() {
        let length = word.chars().count();
        if nth > 0 && column + 1 + length > COLUMNS {
            output += &format!("\n{:indent$}", "");
            column = indent;
        } else if nth > 0 {
            output.push(' ');
            column += 1;
        }
        output += word;
        column += length;
    }
    output
}

#[cfg(test)]
mod tests {
    use super::wrap;

    #[test]
    fn wrapped_items_are_indented_past_their_marker() {
        let words = "a → bcdef ".repeat(7);
        let verdict = format!("{words}is one sentence");
        let message = format!("{verdict}\n  [=]   {words}the end\n  1. {words}the very end");
        let expected = format!(
            "{verdict}\n  [=]   {}\n        the end\n  1. {words}the\n     very end",
            words.trim_end()
        );
        assert_eq!(wrap(&message), expected);
    }
}
