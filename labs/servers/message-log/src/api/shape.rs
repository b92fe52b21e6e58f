//! Checks the layout of a request's body before it's decoded.
//!
//! The decoder in `kafka-protocol` allocates as many elements as an array's count claims, so a
//! request of a few bytes could cost gigabytes. We walk the body first to make sure that the
//! elements are really there.
//!
//! A *shape* lists a body's fields in order:
//!
//! | symbol | field |
//! |---|---|
//! | `1`, `2`, `4`, `8` | an integer of that many bytes |
//! | `s` | a nullable string, with a 2-byte length |
//! | `b` | nullable bytes, with a 4-byte length |
//! | `[…]` | a nullable array of the enclosed fields, with a 4-byte count |
//!
//! For example, `[s[4]]` is a list of topics, each with a name and a list of partition numbers.

/// The limit on array elements in one request. An 8-byte element takes 30 times as much memory once
/// we've decoded it and built its response. Only Produce requests can be long enough to reach this.
const MAX_ELEMENTS: usize = 1 << 19;

/// Returns true if `bytes` has exactly this shape, with nothing left over.
pub fn matches(shape: &str, bytes: &[u8]) -> bool {
    let mut elements_left = MAX_ELEMENTS;
    skip(shape.as_bytes(), bytes, &mut elements_left).is_some_and(<[u8]>::is_empty)
}

/// Returns the string at the start of `bytes`, or `None` if it's malformed. Null counts as empty.
pub fn peek_string(bytes: &[u8]) -> Option<&[u8]> {
    let (len, rest) = bytes.split_first_chunk::<2>()?;
    match i16::from_be_bytes(*len) {
        -1 => Some(&[]),
        len => rest.get(..usize::try_from(len).ok()?),
    }
}

/// Skips the fields in `shape`, and returns the remaining bytes. Returns `None` if the fields
/// aren't there, or if their arrays have more than `elements_left` elements.
fn skip<'b>(mut shape: &[u8], mut bytes: &'b [u8], elements_left: &mut usize) -> Option<&'b [u8]> {
    while let Some((symbol, rest)) = shape.split_first() {
        shape = rest;
        bytes = match symbol {
            b's' => bytes.get(2 + peek_string(bytes)?.len()..)?,
            b'b' => {
                let (len, rest) = split_count(bytes)?;
                rest.get(len..)?
            }
            b'[' => {
                let end = closing_bracket(shape)?;
                let (count, mut left) = split_count(bytes)?;
                *elements_left = elements_left.checked_sub(count)?;
                for _ in 0..count {
                    left = skip(&shape[..end], left, elements_left)?;
                }
                shape = &shape[end + 1..];
                left
            }
            digit => bytes.get(usize::from(digit - b'0')..)?,
        };
    }
    Some(bytes)
}

/// Splits a 4-byte length or count off the front of `bytes`. Null counts as 0.
fn split_count(bytes: &[u8]) -> Option<(usize, &[u8])> {
    let (count, rest) = bytes.split_first_chunk::<4>()?;
    match i32::from_be_bytes(*count) {
        -1 => Some((0, rest)),
        count => Some((usize::try_from(count).ok()?, rest)),
    }
}

/// Returns the index of the `]` that matches a `[` right before `shape`.
fn closing_bracket(shape: &[u8]) -> Option<usize> {
    let mut depth = 1;
    shape.iter().position(|c| {
        depth += i32::from(*c == b'[') - i32::from(*c == b']');
        depth == 0
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_count_without_its_elements_is_refused() {
        let one_string = [0, 0, 0, 1, 0, 2, b'a', b'b'];
        assert!(matches("[s]", &one_string));
        for count in [2u8, 255] {
            let mut wrong_count = one_string;
            wrong_count[3] = count;
            assert!(
                !matches("[s]", &wrong_count),
                "{count} texts, and one is there"
            );
        }
        assert!(!matches("[s]", &[0x7f, 255, 255, 255]), "a huge count");
        assert!(
            !matches("[s]", &one_string[..7]),
            "a text that ends too early"
        );
        assert!(!matches("s", &one_string), "bytes behind the request");
    }

    #[test]
    fn the_number_of_elements_is_limited() {
        let array = |len: usize| [&(len as u32).to_be_bytes()[..], &vec![0; len]].concat();
        assert!(matches("[1]", &array(MAX_ELEMENTS)));
        assert!(!matches(
            "[1][1]",
            &[array(MAX_ELEMENTS), array(1)].concat()
        ));
    }

    #[test]
    fn arrays_can_be_nested() {
        // Two topics: one with a partition, one without.
        let topics = [
            0, 0, 0, 2, 0, 1, b'a', 0, 0, 0, 1, 0, 0, 0, 9, 0, 1, b'b', 0, 0, 0, 0,
        ];
        assert!(matches("[s[4]]", &topics));
        assert!(!matches("[s[8]]", &topics));
        assert!(matches("[s[4]]1", &[&topics[..], &[1]].concat()));
    }
}
