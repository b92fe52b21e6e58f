//! Implements `{{#signature ../table.rs 1.2}}`, which shows functions without their bodies.
//!
//! Each item is a function's name, or the task number in its doc comment. Pages name the file in
//! the reference solution, because the learner edits the other copy. We don't really parse the
//! source, so it has to be formatted with rustfmt.

use crate::declaration::{MAX_COLUMNS, indentation};
use crate::source::Source;

/// Returns a code block with the signatures of `items`, which are separated by whitespace.
pub fn render(source: &Source, items: &str) -> Result<String, String> {
    let lines: Vec<&str> = source.text.lines().collect();
    let mut signatures = Vec::new();
    for item in items.split_whitespace() {
        let starts = find_functions(&lines, item);
        if starts.is_empty() {
            return Err(format!("the file has no task or function `{item}`"));
        }
        signatures.extend(
            starts
                .iter()
                .map(|start| extract_signature(&lines[*start..])),
        );
    }
    Ok(format!("```rust,ignore\n{}\n```\n", signatures.join("\n")))
}

/// Returns the index of the first line of each function whose name or task number is `item`.
pub fn find_functions(lines: &[&str], item: &str) -> Vec<usize> {
    let label = format!("/// **Task {item}**");
    let mut starts = Vec::new();
    let mut has_label = false;
    for (index, line) in lines.iter().enumerate() {
        has_label |= line.contains(&label);
        if let Some(name) = function_name(line) {
            if has_label || name == item {
                starts.push(index);
            }
            has_label = false;
        }
    }
    starts
}

fn function_name(line: &str) -> Option<&str> {
    let code = line.split("//").next()?;
    let mut words = code.split_whitespace().skip_while(|word| *word != "fn");
    words.nth(1)?.split(['(', '<']).next()
}

/// Returns the signature at the start of `lines`, without its indentation and visibility.
fn extract_signature(lines: &[&str]) -> String {
    let indent = indentation(lines[0]);
    let mut text = String::new();
    for line in lines {
        let line = line.trim_prefix(indent);
        let head = line.split('{').next().unwrap_or(line).trim_end_matches(';');
        text += &format!("{head}\n");
        // A `{` or a final `;` ends the signature.
        if head != line {
            break;
        }
    }

    let text = match text.trim_end().split_once(' ') {
        Some((first, rest)) if first.starts_with("pub") => rest,
        _ => text.trim_end(),
    };
    if text.contains('\n') || text.len() <= MAX_COLUMNS {
        return text.to_string();
    }
    wrap_parameters(text)
}

/// Puts each parameter on its own line, as rustfmt would on a narrower page.
fn wrap_parameters(signature: &str) -> String {
    let mut text = String::new();
    let mut depth = 0;
    for (offset, c) in signature.char_indices() {
        match c {
            '(' | '[' | '<' => depth += 1,
            // The `>` of an arrow doesn't close anything.
            ')' | ']' | '>' if !text.ends_with('-') => depth -= 1,
            _ => {}
        }

        match (c, depth) {
            ('(', 1) => text += "(\n    ",
            // The space after the comma completes the indent. A comma before the `(` is in the
            // generics.
            (',', 1) if text.contains('\n') => text += ",\n   ",
            // There are no parameters to wrap.
            (')', 0) if text.ends_with(' ') => break,
            (')', 0) => return format!("{text},\n{}", &signature[offset..]),
            _ => text.push(c),
        }
    }
    signature.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOURCE: &str = "\
impl Table {
    /// **Task 1.1** (a fn that adds).
    #[must_use]
    pub(crate) async fn add(&mut self, key: [u8; 4]) -> bool {
        secret()
    }

    fn given(&self) {}

    /// **Task 1.10**
    pub fn keep<K, V>(&mut self, rows: Map<K, V>, wanted: impl Fn(K, V) -> bool) -> (u8, u8) {
        secret()
    }
}
";

    fn render_items(items: &str) -> Result<String, String> {
        let source = Source {
            path: String::new(),
            text: SOURCE.replace('\n', "\r\n"),
        };
        render(&source, items)
    }

    #[test]
    fn a_task_or_a_function_is_shown_without_its_body() {
        let expected = "```rust,ignore\nasync fn add(&mut self, key: [u8; 4]) -> bool\nfn \
            given(&self)\n```\n";
        assert_eq!(render_items("1.1 given").unwrap(), expected);
        assert!(render_items("1.2").is_err());
    }

    #[test]
    fn a_long_signature_is_broken_between_its_parameters() {
        let expected = "```rust,ignore
fn keep<K, V>(
    &mut self,
    rows: Map<K, V>,
    wanted: impl Fn(K, V) -> bool,
) -> (u8, u8)
```
";
        assert_eq!(render_items("1.10").unwrap(), expected);
    }
}
