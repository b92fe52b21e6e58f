//! From plain text to HTML or XML, and back.

pub fn escape(text: &str) -> String {
    text.replace('&', "&amp;")
        .replace('<', "&lt;")
        .replace('>', "&gt;")
        .replace('"', "&quot;")
}

/// Removes the tags and comments from Markdown. Code between backticks stays, and so does `<https://…>`.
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
