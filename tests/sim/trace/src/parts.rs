//! Splits the `Debug` or JSON text of a value into its parts, one level at a time.

/// A value with brackets, such as `Vote { term: 3 }`, `Some(n2)` or `[1, 2]`.
pub struct Parts<'t> {
    /// The name before the opening bracket, which may be empty.
    pub name: &'t str,
    /// The opening bracket.
    pub open: u8,
    /// The comma-separated items between the brackets.
    pub items: Vec<&'t str>,
}

/// Splits a value with brackets. Returns `None` for anything else, such as a number, a string, or
/// free-form text from a hand-written `Debug`.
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

/// Splits a struct's field or a map's entry at its colon. The `::` of a path doesn't count.
pub fn entry(item: &str) -> Option<(&str, &str)> {
    let colon = find_top_level(item, b':')?;
    let value = item[colon..].strip_prefix(':')?;
    (!value.starts_with(':')).then(|| (item[..colon].trim(), value.trim()))
}

/// Returns the offset of the first `delimiter` or closing bracket that isn't nested in brackets, a
/// string or a character literal.
fn find_top_level(text: &str, delimiter: u8) -> Option<usize> {
    let bytes = text.as_bytes();
    let mut depth = 0_usize;
    let mut offset = 0;
    while offset < bytes.len() {
        match bytes[offset] {
            b'"' => offset = end_of_string(bytes, offset),
            // Skip character literals such as `'\n'` and `'}'`.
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

/// Returns the offset of the quote that closes the string at `start`, or the length of `bytes` if
/// it's never closed.
pub fn end_of_string(bytes: &[u8], start: usize) -> usize {
    let mut offset = start + 1;
    while offset < bytes.len() && bytes[offset] != b'"' {
        offset += if bytes[offset] == b'\\' { 2 } else { 1 };
    }
    offset.min(bytes.len())
}
