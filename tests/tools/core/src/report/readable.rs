//! Makes text readable at a terminal: lines that fit, and invariants by their names.

use crate::console;
use lab::{style, wrap};

/// The width of the terminal. A pipe or a file has no limit.
pub fn width() -> usize {
    match console::size() {
        Some(size) if size.columns > 0 => size.columns.into(),
        _ => usize::MAX,
    }
}

/// Breaks the lines between words, at the width of the terminal.
pub fn fit(text: &str) -> String {
    wrap::lines(text, width())
}

/// Cuts a line that would take more than `width` columns. A tab becomes four spaces.
pub fn cut(line: &str, width: usize) -> String {
    let line = line.replace('\t', "    ");
    let plain = style::without_colors(&line);
    if plain.chars().count() <= width {
        return line;
    }
    plain
        .chars()
        .take(width.saturating_sub(1))
        .chain(['…'])
        .collect()
}

/// Prints prose.
pub fn say(text: &str) {
    style::put(&fit(text));
}

/// What stands before the name of a rule that the simulator checks for every node, in the place of a code.
pub const BUILT_IN_PREFIX: &str = "the kit: ";

/// Removes the code in front of an invariant's name: "D-I2 Fencing" becomes "Fencing". Reports and stored files keep the code.
pub fn without_codes(text: &str) -> String {
    let mut words = text
        .trim_start_matches(BUILT_IN_PREFIX)
        .split(' ')
        .peekable();
    let mut kept = Vec::new();
    while let Some(word) = words.next() {
        let is_capitalized =
            |next: &&str| next.starts_with(|first: char| first.is_ascii_uppercase());
        if !(is_code(word) && words.peek().is_some_and(is_capitalized)) {
            kept.push(word);
        }
    }
    kept.join(" ")
}

/// Whether the word has the form of `D-I2`.
pub fn is_code(word: &str) -> bool {
    word.split_once("-I").is_some_and(|(lab, number)| {
        let is_lab = !lab.is_empty() && lab.bytes().all(|letter| letter.is_ascii_uppercase());
        is_lab && number.parse::<u8>().is_ok()
    })
}

#[cfg(test)]
mod tests {
    use super::without_codes;

    #[test]
    fn only_a_code_in_front_of_a_name_is_removed() {
        let message = "  BROKEN: G-I10 StableLeader: D-I2 is not A-Ix Y\n";
        let expected = "  BROKEN: StableLeader: D-I2 is not A-Ix Y\n";
        assert_eq!(without_codes(message), expected);
    }
}
