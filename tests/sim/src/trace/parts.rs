//! Takes a value apart that is written in the notation of `Debug`, or in JSON.
//!
//! The simulator and the debugger (`tests/tools/debugger`) both compile this file.

/// A value with brackets: `Vote { term: 3 }`, `Some(n2)`, `[1, 2]`.
pub struct Parts<'t> {
    /// What stands before the bracket.
    pub name: &'t str,
    /// The opening bracket.
    pub open: u8,
    /// What stands between its commas.
    pub items: Vec<&'t str>,
}

/// `None` for a number, a string, a word, and for what a hand-written `Debug` has made of a value.
pub fn parts(text: &str) -> Option<Parts<'_>> {
    let start = text.find(|letter: char| !letter.is_alphanumeric() && letter != '_')?;
    let name = &text[..start];
    let rest = text[start..].trim_start();
    let open = *rest.as_bytes().first().filter(|it| b"{[(".contains(it))?;
    let mut items = Vec::new();
    let mut rest = &rest[1..];
    loop {
        let end = next_outside(rest, b',')?;
        let item = rest[..end].trim();
        if !item.is_empty() {
            items.push(item);
        }
        if rest.as_bytes()[end] != b',' {
            return (end + 1 == rest.len()).then_some(Parts { name, open, items });
        }
        rest = &rest[end + 1..];
    }
}

/// The name and the value of a field, or the key and the value of an entry.
pub fn entry(item: &str) -> Option<(&str, &str)> {
    let colon = next_outside(item, b':')?;
    let value = item[colon..].strip_prefix(':')?;
    (!value.starts_with(':')).then(|| (item[..colon].trim(), value.trim()))
}

/// The place of the first `sign` or closing bracket that is outside of all brackets, strings and characters.
fn next_outside(text: &str, sign: u8) -> Option<usize> {
    let bytes = text.as_bytes();
    let mut depth = 0_usize;
    let mut at = 0;
    while at < bytes.len() {
        match bytes[at] {
            b'"' => at = end_of_string(bytes, at),
            b'\'' if bytes.get(at + 1) == Some(&b'\\') && bytes.get(at + 3) == Some(&b'\'') => {
                at += 3
            }
            b'\'' if bytes.get(at + 2) == Some(&b'\'') => at += 2,
            b'{' | b'[' | b'(' => depth += 1,
            b'}' | b']' | b')' if depth > 0 => depth -= 1,
            b'}' | b']' | b')' => return Some(at),
            byte if byte == sign && depth == 0 => return Some(at),
            _ => {}
        }
        at += 1;
    }
    None
}

/// The place of the quote that ends the string which begins at `start`, or the end of the text.
pub fn end_of_string(bytes: &[u8], start: usize) -> usize {
    let mut at = start + 1;
    while at < bytes.len() && bytes[at] != b'"' {
        at += if bytes[at] == b'\\' { 2 } else { 1 };
    }
    at.min(bytes.len())
}
