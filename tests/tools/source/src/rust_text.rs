//! A minimal Rust lexer, for finding functions and searching code without a real parser.
//!
//! Its main job is to tell code from *text*, by which we mean comments, strings and character
//! literals, so that the brace in `"}"` doesn't end a function. Positions are byte offsets, and
//! ends are exclusive. An unterminated comment or string runs to the end of the source.

use std::ops::Range;

/// Returns the spaces and tabs at the start of `line`.
pub fn indentation(line: &str) -> &str {
    &line[..line.len() - line.trim_start_matches([' ', '\t']).len()]
}

/// Returns the end of the comment, string or character literal that starts at `pos`, if one does.
fn skip_text(source: &[u8], pos: usize) -> Option<usize> {
    match source[pos] {
        b'/' if source.get(pos + 1) == Some(&b'/') => Some(line_end(source, pos)),
        b'/' if source.get(pos + 1) == Some(&b'*') => Some(block_comment_end(source, pos)),
        b'"' => Some(string_end(source, pos)),
        b'r' => raw_string_end(source, pos),
        b'\'' => character_end(source, pos),
        _ => None,
    }
}

fn line_end(source: &[u8], pos: usize) -> usize {
    let rest = source[pos..].iter().position(|byte| *byte == b'\n');
    rest.map_or(source.len(), |length| pos + length)
}

/// Returns the end of a block comment, which may contain nested ones.
fn block_comment_end(source: &[u8], mut pos: usize) -> usize {
    let mut depth = 0;
    while pos < source.len() {
        match source.get(pos..pos + 2) {
            Some(b"/*") => {
                depth += 1;
                pos += 2;
            }
            Some(b"*/") => {
                depth -= 1;
                pos += 2;
                if depth == 0 {
                    return pos;
                }
            }
            _ => pos += 1,
        }
    }
    source.len()
}

fn string_end(source: &[u8], pos: usize) -> usize {
    let mut pos = pos + 1;
    while pos < source.len() {
        match source[pos] {
            b'\\' => pos += 2,
            b'"' => return pos + 1,
            _ => pos += 1,
        }
    }
    source.len()
}

/// Returns the end of a raw string such as `r"…"` or `br#"…"#`, whose `r` is at `pos`. Returns
/// `None` if the `r` is part of an identifier, as in `bar` or `r#match`.
fn raw_string_end(source: &[u8], pos: usize) -> Option<usize> {
    let before = pos.checked_sub(1).map(|before| source[before]);
    let is_prefixed = |byte: u8| (byte == b'b' || byte == b'c') && !follows_word(source, pos - 1);
    if before.is_some_and(|byte| is_word_byte(byte) && !is_prefixed(byte)) {
        return None;
    }

    let hashes = source[pos + 1..]
        .iter()
        .take_while(|byte| **byte == b'#')
        .count();
    if source.get(pos + 1 + hashes) != Some(&b'"') {
        return None;
    }

    let terminator = format!("\"{}", "#".repeat(hashes));
    let mut pos = pos + 2 + hashes;
    while pos < source.len() {
        if source[pos..].starts_with(terminator.as_bytes()) {
            return Some(pos + terminator.len());
        }
        pos += 1;
    }
    Some(source.len())
}

fn follows_word(source: &[u8], pos: usize) -> bool {
    pos.checked_sub(1)
        .is_some_and(|before| is_word_byte(source[before]))
}

/// Returns the end of a character literal such as `'x'` or `'\''`, or `None` for a lifetime.
fn character_end(source: &[u8], pos: usize) -> Option<usize> {
    if source.get(pos + 1) == Some(&b'\\') {
        // Skip the quote, the backslash and the escaped character, which may be a quote itself.
        let close = source
            .get(pos + 3..)?
            .iter()
            .position(|byte| *byte == b'\'')?;
        return Some(pos + 3 + close + 1);
    }

    // A character may be up to four bytes long.
    let end = (pos + 2..=pos + 5).find(|end| source.get(*end) == Some(&b'\''))?;
    let inside = std::str::from_utf8(&source[pos + 1..end]).ok()?;
    (inside.chars().count() == 1).then_some(end + 1)
}

fn is_word_byte(byte: u8) -> bool {
    byte == b'_' || byte.is_ascii_alphanumeric() || byte >= 0x80
}

/// Returns the [`Function::body`] of the first function at or after `from`.
pub fn next_body(source: &str, from: usize) -> Option<(usize, usize)> {
    next_function(source, from)?.body
}

/// The location of a function in its source.
pub struct Function {
    /// The position of the `fn` keyword.
    pub start: usize,
    /// The start and end of the body, including its braces. A trait's method may not have one.
    pub body: Option<(usize, usize)>,
    pub end: usize,
}

/// Returns the functions in `source`, except those nested in another function.
pub fn functions(source: &str) -> Vec<Function> {
    let next = |from: usize| next_function(source, from);
    std::iter::successors(next(0), |last| next(last.end)).collect()
}

fn next_function(source: &str, from: usize) -> Option<Function> {
    let bytes = source.as_bytes();
    let mut pos = from;
    let mut start = None;
    let mut brackets = 0_i32;
    while pos < bytes.len() {
        if let Some(end) = skip_text(bytes, pos) {
            pos = end;
            continue;
        }

        match (bytes[pos], start) {
            (b'(' | b'[', _) => brackets += 1,
            (b')' | b']', _) => brackets -= 1,
            (b'{', Some(start)) if brackets == 0 => {
                let end = block_end(bytes, pos)?;
                let body = Some((pos, end));
                return Some(Function { start, body, end });
            }
            (b';', Some(start)) if brackets == 0 => {
                return Some(Function {
                    start,
                    body: None,
                    end: pos + 1,
                });
            }
            (b'f', None) if bytes[pos..].starts_with(b"fn ") && !follows_word(bytes, pos) => {
                start = Some(pos);
            }
            _ => {}
        }
        pos += 1;
    }
    None
}

/// Returns the position after the brace that closes the one at `open`.
fn block_end(bytes: &[u8], open: usize) -> Option<usize> {
    let mut depth = 0;
    let mut pos = open;
    while pos < bytes.len() {
        if let Some(end) = skip_text(bytes, pos) {
            pos = end;
            continue;
        }

        match bytes[pos] {
            b'{' => depth += 1,
            b'}' => depth -= 1,
            _ => {}
        }
        pos += 1;
        if depth == 0 {
            return Some(pos);
        }
    }
    None
}

/// Replaces comments, strings and character literals with spaces. Byte offsets and line numbers
/// stay the same.
pub fn code_only(source: &str) -> String {
    let bytes = source.as_bytes();
    let mut code = Vec::with_capacity(bytes.len());
    let mut pos = 0;
    while pos < bytes.len() {
        match skip_text(bytes, pos) {
            Some(end) => {
                let end = end.min(bytes.len());
                code.extend(
                    bytes[pos..end]
                        .iter()
                        .map(|b| if *b == b'\n' { b'\n' } else { b' ' }),
                );
                pos = end;
            }
            None => {
                code.push(bytes[pos]);
                pos += 1;
            }
        }
    }
    String::from_utf8_lossy(&code).into_owned()
}

/// Returns the range of each `//` comment, up to its `\n`.
pub fn line_comments(source: &str) -> impl Iterator<Item = Range<usize>> {
    comments(source).filter(|range| source[range.start..].starts_with("//"))
}

/// Returns the range of each line comment and block comment.
pub fn comments(source: &str) -> impl Iterator<Item = Range<usize>> {
    let bytes = source.as_bytes();
    let mut pos = 0;
    std::iter::from_fn(move || {
        while pos < bytes.len() {
            let start = pos;
            pos = skip_text(bytes, pos).unwrap_or(pos + 1);
            if matches!(bytes[start..], [b'/', b'/' | b'*', ..]) {
                return Some(start..pos);
            }
        }
        None
    })
}

/// Returns the range of each parameter's pattern in `function`, which starts at its `fn`. That's
/// `mut now` for `mut now: Time`, and all of a receiver such as `&self`.
pub fn parameter_patterns(function: &str) -> Vec<Range<usize>> {
    let tokens = tokens(function);
    let pattern = |parameter: &[Range<usize>]| {
        let is_colon = |token: &Range<usize>| &function[token.clone()] == ":";
        let before_type = parameter.split(is_colon).next()?;
        Some(before_type.first()?.start..before_type.last()?.end)
    };

    let mut patterns = Vec::new();
    let mut depth = 0;
    let mut start = None;
    for (index, token) in tokens.iter().enumerate() {
        let word = &function[token.clone()];
        match (word, depth, start) {
            ("(", 0, None) => start = Some(index + 1),
            ("," | ")", 1, Some(first)) => {
                patterns.extend(pattern(&tokens[first..index]));
                if word == ")" {
                    break;
                }
                start = Some(index + 1);
            }
            _ => {}
        }
        match word {
            "(" | "[" | "{" | "<" => depth += 1,
            // The `>` in `->` doesn't close anything.
            ")" | "]" | "}" | ">" if !function[..token.end].ends_with("->") => depth -= 1,
            _ => {}
        }
    }
    patterns
}

/// Returns the text of each of the [`tokens`].
pub fn words(source: &str) -> Vec<&str> {
    tokens(source)
        .into_iter()
        .map(|range| &source[range])
        .collect()
}

/// Returns the range of each token: a word, a string, a character literal, or one byte of
/// punctuation. Skips comments and whitespace.
pub fn tokens(source: &str) -> Vec<Range<usize>> {
    let bytes = source.as_bytes();
    let mut tokens = Vec::new();
    let mut pos = 0;
    while pos < bytes.len() {
        let is_comment = bytes[pos..].starts_with(b"//") || bytes[pos..].starts_with(b"/*");
        let end = match skip_text(bytes, pos) {
            Some(end) => end.min(bytes.len()),
            None if is_word_byte(bytes[pos]) => {
                let rest = bytes[pos..].iter().position(|byte| !is_word_byte(*byte));
                rest.map_or(bytes.len(), |length| pos + length)
            }
            None => pos + 1,
        };
        if !is_comment && !bytes[pos].is_ascii_whitespace() {
            tokens.push(pos..end);
        }
        pos = end;
    }
    tokens
}

#[cfg(test)]
mod tests {
    use super::*;

    fn body(source: &str) -> &str {
        let (from, to) = next_body(source, 0).unwrap();
        &source[from..to]
    }

    #[test]
    fn braces_in_text_do_not_count() {
        let source = r##"fn f<'a>(x: &'a str) -> char { let a = "}"; let b = r#"}"}"#; /* } /* } */ */
            // }
            let c = '}'; let d = '\''; let e = b'{'; if x == "\"}" { d } else { '\u{7d}' } } fn g() {}"##;
        assert!(body(source).ends_with("'\\u{7d}' } }"), "{}", body(source));
    }

    #[test]
    fn a_body_begins_after_the_signature() {
        assert_eq!(
            body("fn f([a, b]: [u8; { 2 }]) -> u8 where u8: Copy { a }"),
            "{ a }"
        );
        assert_eq!(body("pub(crate) async fn r#fn() { 1 }"), "{ 1 }");
        assert_eq!(body("#[doc = \"fn x() { }\"]\nconst fn f() { 2 }"), "{ 2 }");
        assert_eq!(next_body("trait T { fn f(&self); }", 0), None);
    }

    #[test]
    fn functions_are_found_in_order_and_not_inside_of_each_other() {
        let source =
            "trait T { fn a(&self); } fn b() { fn c() {} } impl T { fn d(self) -> u8 { 1 } }";
        let bodies = functions(source).into_iter().map(|found| found.body);
        let texts: Vec<&str> = bodies
            .map(|body| body.map_or("", |(from, to)| &source[from..to]))
            .collect();
        assert_eq!(texts, ["", "{ fn c() {} }", "{ 1 }"]);
    }

    #[test]
    fn lifetimes_are_not_characters() {
        assert_eq!(
            body("fn f<'a, 'b>(x: &'a u8, y: &'b u8) { 'l: loop { break 'l } }"),
            "{ 'l: loop { break 'l } }"
        );
        assert_eq!(
            body("fn f() { let é = 'é'; let brace = '{'; }"),
            "{ let é = 'é'; let brace = '{'; }"
        );
    }

    #[test]
    fn code_without_its_text_keeps_its_lines() {
        let code = code_only("let a = \"HashMap\"; // HashMap\nHashMap::new()");
        assert_eq!(code.lines().count(), 2);
        assert_eq!(code.matches("HashMap").count(), 1);
    }

    #[test]
    fn tokens_are_words_texts_and_punctuation() {
        let source = "let a /* b */ = r#\"x y\"#; // c\n  f(b'\\n', \"é // d\").0_u8";
        let expected = "let|a|=|r#\"x y\"#|;|f|(|b|'\\n'|,|\"é // d\"|)|.|0_u8";
        assert_eq!(words(source).join("|"), expected);
    }
}
