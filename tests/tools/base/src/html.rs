//! Minimal helpers for escaping HTML and for stripping it out of Markdown.

/// Escapes `text` for use in an HTML or XML element, or in a double-quoted attribute.
pub fn escape(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
}

/// Removes HTML tags and comments from Markdown. Keeps code between backticks, and autolinks such
/// as `<https://…>`.
pub fn strip(text: &str) -> String {
    let mut plain = String::new();
    let mut rest = text;
    while let Some((before, tag)) = rest.split_once('<') {
        plain.push_str(before);

        let name = tag.split([' ', '>']).next().unwrap_or(tag);
        let is_tag = name.starts_with(|c: char| c.is_ascii_alphabetic() || "/!".contains(c));
        let is_autolink = name.contains([':', '@']);
        let is_in_code = plain.matches('`').count() % 2 == 1;
        let terminator = if tag.starts_with("!--") { "-->" } else { ">" };

        match tag.split_once(terminator) {
            Some((_, after)) if is_tag && !is_autolink && !is_in_code => rest = after,
            _ => {
                plain.push('<');
                rest = tag;
            }
        }
    }
    plain + rest
}
