//! Breaks the lists in a failure's message between words. Under plain `cargo test`, nothing else would.

/// The width of the smallest terminal that we write for.
const COLUMNS: usize = 80;

/// Breaks each indented line that's too long, such as an operation or a fault. It continues behind its bar or its number.
pub(super) fn wrapped(message: &str) -> String {
    let lines: Vec<_> = message
        .split('\n')
        .map(|line| {
            if line.starts_with(' ') && line.chars().count() > COLUMNS {
                wrapped_item(line)
            } else {
                line.to_string()
            }
        })
        .collect();
    lines.join("\n")
}

fn wrapped_item(line: &str) -> String {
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
    use super::wrapped;

    #[test]
    fn an_item_continues_behind_its_bar_or_its_number() {
        let words = "a → bcdef ".repeat(7);
        let verdict = format!("{words}is one sentence");
        let message = format!("{verdict}\n  [=]   {words}the end\n  1. {words}the very end");
        let expected = format!(
            "{verdict}\n  [=]   {}\n        the end\n  1. {words}the\n     very end",
            words.trim_end()
        );
        assert_eq!(wrapped(&message), expected);
    }
}
