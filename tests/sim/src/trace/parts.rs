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
    let start = text.find(|ch: char| !ch.is_alphanumeric() && ch != '_')?;
    let name = &text[..start];
    let rest = text[start..].trim_start();
    let open = *rest
        .as_bytes()
        .first()
        .filter(|byte| b"{[(".contains(byte))?;

    let mut items = Vec::new();
    let mut rest = &rest[1..];
    loop {
        let end = find_top_level(rest, b',')?;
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
    let colon = find_top_level(item, b':')?;
    let value = item[colon..].strip_prefix(':')?;
    (!value.starts_with(':')).then(|| (item[..colon].trim(), value.trim()))
}

/// The place of the first `delimiter` or closing bracket that is outside of all brackets, strings and characters.
fn find_top_level(text: &str, delimiter: u8) -> Option<usize> {
    let bytes = text.as_bytes();
    let mut depth = 0_usize;
    let mut offset = 0;
    while offset < bytes.len() {
        match bytes[offset] {
            b'"' => offset = end_of_string(bytes, offset),
            b'\''
                if bytes.get(offset + 1) == Some(&b'\\')
                    && bytes.get(offset + 3) == Some(&b'\'') =>
            {
                offset += 3
            }
            b'\'' if bytes.get(offset + 2) == Some(&b'\'') => offset += 2,
            b'{' | b'[' | b'(' => depth += 1,
            b'}' | b']' | b')' if depth > 0 => depth -= 1,
            b'}' | b']' | b')' => return Some(offset),
            byte if byte == delimiter && depth == 0 => return Some(offset),
            _ => {}
        }
        offset += 1;
    }
    None
}

/// The place of the quote that ends the string which begins at `start`, or the end of the text.
pub fn end_of_string(bytes: &[u8], start: usize) -> usize {
    let mut offset = start + 1;
    while offset < bytes.len() && bytes[offset] != b'"' {
        offset += if bytes[offset] == b'\\' { 2 } else { 1 };
    }
    offset.min(bytes.len())
}
