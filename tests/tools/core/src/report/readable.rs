//! Helpers that make text easier to read in a terminal, by wrapping its lines and removing the
//! codes of invariants and the addresses of nodes.

use crate::console;
use lab_base::{style, wrap};

/// Wraps `text` at word boundaries to fit the terminal.
pub fn wrap_to_terminal(text: &str) -> String {
    wrap::lines(text, console::width())
}

/// Prints `text`, wrapped to fit the terminal.
pub fn print_wrapped(text: &str) {
    style::put(&wrap_to_terminal(text));
}

/// The prefix that takes the place of a code for the rules that the simulator checks on every node.
pub const BUILT_IN_PREFIX: &str = "the kit: ";

/// Removes the code in front of an invariant's name: "D-I2 Fencing" becomes "Fencing". Reports and
/// stored files keep the code.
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

/// Returns true if `word` looks like an invariant's code, such as `D-I2`.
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
