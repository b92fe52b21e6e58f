//! Finds offsets at which a string can be cut without splitting a character.
//!
//! `str` has methods with the same names from Rust 1.91 on, but we support older versions.

/// Returns the last character boundary at or before the byte `index`, which may be past the end.
pub fn floor_char_boundary(text: &str, index: usize) -> usize {
    (0..=index.min(text.len()))
        .rfind(|&offset| text.is_char_boundary(offset))
        .unwrap_or(0)
}

/// Returns the first character boundary at or after the byte `index`, or the length of `text` if
/// there is none.
pub fn ceil_char_boundary(text: &str, index: usize) -> usize {
    (index..text.len())
        .find(|&offset| text.is_char_boundary(offset))
        .unwrap_or(text.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_index_inside_a_character_moves_to_its_start_or_end() {
        let text = "a€b";
        let indexes = [0, 1, 2, 3, 4, 5, usize::MAX];
        let floors = indexes.map(|index| floor_char_boundary(text, index));
        let ceilings = indexes.map(|index| ceil_char_boundary(text, index));
        assert_eq!(floors, [0, 1, 1, 1, 4, 5, 5]);
        assert_eq!(ceilings, [0, 1, 4, 4, 4, 5, 5]);
    }
}
