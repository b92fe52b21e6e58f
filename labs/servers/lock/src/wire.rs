//! Encodes and decodes RESP, Redis's protocol, without doing any I/O.
//!
//! [`Decoder`] turns bytes into [`Frame`]s. It remembers where it stopped, so decoding takes linear
//! time even if a value arrives byte by byte. [`Frame::encode`] does the reverse, for either
//! protocol version. A server only has to read commands, so it uses [`CommandReader`], which
//! decodes many at a time without building frames.
//!
//! We check every length that a peer announces against a limit, and never allocate for bytes that
//! haven't arrived.

mod command;
mod encode;

pub use command::{Command, CommandReader, Pipeline};
pub use encode::put_bulk;

use std::fmt;

/// The maximum length of a string, in bytes. A lock's name and owner are short, but a script can be
/// several kilobytes.
pub const MAX_BULK: usize = 512 << 10;
/// The maximum number of elements in an array or a set, of pairs in a map, and of arguments in a
/// command.
pub const MAX_ELEMENTS: usize = 4096;
/// The maximum total size of a command's arguments, in bytes.
pub const MAX_COMMAND: usize = 2 << 20;
/// The maximum length of a line, such as an inline command, a status or an error.
pub const MAX_LINE: usize = 64 << 10;
/// How deeply arrays may be nested.
pub const MAX_DEPTH: usize = 16;
/// The length of the longest line that holds a number: `-9223372036854775808\r\n`.
const MAX_LENGTH_LINE: usize = 22;

/// The protocol version for replies. A connection starts with RESP2, and can switch with `HELLO 3`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum Protocol {
    /// Version 2, which has five types.
    #[default]
    Resp2,
    /// Version 3, which adds maps, sets, booleans, doubles and a null type.
    Resp3,
}

/// A RESP value.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Frame {
    /// `+OK`: a one-line status.
    Simple(Vec<u8>),
    /// `-ERR …`: a one-line error, whose first word is the error code.
    Error(Vec<u8>),
    /// `:1`
    Integer(i64),
    /// `$3`: a string of arbitrary bytes.
    Bulk(Vec<u8>),
    /// `$-1`, `*-1` or `_`: a missing value.
    Null,
    /// `*2`: values in order.
    Array(Vec<Frame>),
    /// `%1` (RESP3): pairs, in the order in which they were sent.
    Map(Vec<(Frame, Frame)>),
    /// `~2` (RESP3).
    Set(Vec<Frame>),
    /// `>2` (RESP3): data that the server sends without being asked.
    Push(Vec<Frame>),
    /// `#t` (RESP3).
    Boolean(bool),
    /// `,1.5` (RESP3): the digits as they were sent.
    Double(Vec<u8>),
    /// `(123` (RESP3): the digits as they were sent.
    BigNumber(Vec<u8>),
    /// `=7` (RESP3): text with a prefix for its format, such as `txt:`.
    Verbatim(Vec<u8>),
}

/// Invalid input. The connection has to be closed afterward, because there's no way to tell where
/// the next value starts.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum WireError {
    /// A value's type is unknown, or isn't allowed here.
    Unexpected {
        /// A description of what was expected.
        wanted: &'static str,
        /// The byte that was found instead.
        got: u8,
    },
    /// A length or an integer is malformed or out of range.
    BadLength(&'static str),
    /// A string or a line doesn't end with `\r\n`.
    NoLineEnd,
    /// A line is longer than [`MAX_LINE`].
    LongLine,
    /// Arrays are nested deeper than [`MAX_DEPTH`].
    TooDeep,
    /// A command's arguments add up to more than [`MAX_COMMAND`].
    LongCommand,
    /// An inline command has unbalanced quotes.
    Quotes,
}

impl fmt::Display for WireError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Protocol error: ")?;
        match self {
            WireError::Unexpected { wanted, got } => {
                write!(f, "expected {wanted}, got '{}'", got.escape_ascii())
            }
            WireError::BadLength(what) => write!(f, "invalid {what} length"),
            WireError::NoLineEnd => f.write_str("expected the end of a line after a string"),
            WireError::LongLine => f.write_str("too big inline request"),
            WireError::TooDeep => write!(f, "arrays nested deeper than {MAX_DEPTH}"),
            WireError::LongCommand => write!(f, "a command longer than {MAX_COMMAND} bytes"),
            WireError::Quotes => f.write_str("unbalanced quotes in request"),
        }
    }
}

impl std::error::Error for WireError {}

/// Decodes the first value in `bytes`, and returns it with its encoded length. Returns `None` if
/// the value is incomplete.
///
/// This starts over on every call, so use a [`Decoder`] for a stream.
pub fn decode(bytes: &[u8]) -> Result<Option<(Frame, usize)>, WireError> {
    let (used, frame) = Decoder::default().advance(bytes)?;
    Ok(frame.map(|frame| (frame, used)))
}

/// Decodes a stream of values that arrives in arbitrary chunks.
#[derive(Clone, Debug, Default)]
pub struct Decoder {
    /// The incomplete aggregates, outermost first.
    open: Vec<Aggregate>,
    /// How many bytes of an incomplete line we've already searched for a newline.
    searched: usize,
}

/// An array, map, set or push that still needs `remaining` items.
#[derive(Clone, Debug)]
struct Aggregate {
    kind: u8,
    remaining: usize,
    items: Vec<Frame>,
}

impl Decoder {
    /// Decodes up to one value. Returns the number of bytes consumed, and the value if it's
    /// complete. The next call's `input` has to start with the bytes that weren't consumed.
    pub fn advance(&mut self, input: &[u8]) -> Result<(usize, Option<Frame>), WireError> {
        let mut offset = 0;
        while let Some(Item { mut frame, len }) = self.next_item(&input[offset..])? {
            offset += len;
            // An item may complete its aggregate, which may in turn complete the enclosing one.
            while let Some(item) = frame.take() {
                let Some(open) = self.open.last_mut() else {
                    return Ok((offset, Some(item)));
                };
                open.items.push(item);
                open.remaining -= 1;
                if open.remaining > 0 {
                    break;
                }
                frame = self.open.pop().map(Aggregate::into_frame);
            }
        }
        Ok((offset, None))
    }

    /// Decodes the item at the start of `input`, or returns `None` if it's incomplete.
    fn next_item(&mut self, input: &[u8]) -> Result<Option<Item>, WireError> {
        let Some((line, used)) = self.next_line(input)? else {
            return Ok(None);
        };
        let Some((&kind, text)) = line.split_first() else {
            return Err(unexpected("a type", b'\r'));
        };

        let frame = match kind {
            b'+' => Frame::Simple(text.to_vec()),
            b'-' => Frame::Error(text.to_vec()),
            b':' => Frame::Integer(integer(text).ok_or(WireError::BadLength("integer"))?),
            b',' => Frame::Double(text.to_vec()),
            b'(' => Frame::BigNumber(text.to_vec()),
            b'_' if text.is_empty() => Frame::Null,
            b'#' if text == b"t" || text == b"f" => Frame::Boolean(text == b"t"),
            b'$' | b'=' | b'!' => return decode_bulk(kind, text, input, used),
            b'*' | b'%' | b'~' | b'>' => {
                let frame = self.open_aggregate(kind, text)?;
                return Ok(Some(Item { frame, len: used }));
            }
            other => return Err(unexpected("a type", other)),
        };
        Ok(Some(Item::value(frame, used)))
    }

    /// Handles an aggregate's header. Returns a frame if the aggregate is empty or null, and
    /// therefore already complete.
    fn open_aggregate(&mut self, kind: u8, text: &[u8]) -> Result<Option<Frame>, WireError> {
        let remaining = match integer(text) {
            Some(-1) if kind == b'*' => return Ok(Some(Frame::Null)),
            Some(n @ 0..) if n as usize <= MAX_ELEMENTS => n as usize,
            _ => return Err(WireError::BadLength("multibulk")),
        };
        let remaining = if kind == b'%' {
            remaining * 2
        } else {
            remaining
        };
        let open = Aggregate {
            kind,
            remaining,
            items: Vec::new(),
        };

        if remaining == 0 {
            return Ok(Some(open.into_frame()));
        }
        if self.open.len() == MAX_DEPTH {
            return Err(WireError::TooDeep);
        }
        self.open.push(open);
        Ok(None)
    }

    /// Returns the first line without its `\r\n`, and its length including the `\r\n`.
    fn next_line<'i>(&mut self, input: &'i [u8]) -> Result<Option<(&'i [u8], usize)>, WireError> {
        let from = self.searched.min(input.len());
        match input[from..].iter().position(|byte| *byte == b'\n') {
            Some(offset) => {
                let end = from + offset;
                self.searched = 0;
                match input[..end].split_last() {
                    Some((b'\r', line)) if line.len() <= MAX_LINE => Ok(Some((line, end + 1))),
                    Some((b'\r', _)) => Err(WireError::LongLine),
                    _ => Err(WireError::NoLineEnd),
                }
            }
            None if input.len() > MAX_LINE => Err(WireError::LongLine),
            None => {
                self.searched = input.len();
                Ok(None)
            }
        }
    }
}

impl Aggregate {
    fn into_frame(self) -> Frame {
        match self.kind {
            b'~' => Frame::Set(self.items),
            b'>' => Frame::Push(self.items),
            b'%' => {
                let mut items = self.items.into_iter();
                let mut pairs = Vec::new();
                while let (Some(key), Some(value)) = (items.next(), items.next()) {
                    pairs.push((key, value));
                }
                Frame::Map(pairs)
            }
            _ => Frame::Array(self.items),
        }
    }
}

/// A complete value, or the header of an aggregate whose elements follow.
struct Item {
    /// `None` for a header.
    frame: Option<Frame>,
    /// The encoded length, in bytes.
    len: usize,
}

impl Item {
    fn value(frame: Frame, len: usize) -> Item {
        Item {
            frame: Some(frame),
            len,
        }
    }
}

/// Decodes a length-prefixed string. `input` still starts with the header that `kind` and `length`
/// came from.
fn decode_bulk(
    kind: u8,
    length: &[u8],
    input: &[u8],
    header_len: usize,
) -> Result<Option<Item>, WireError> {
    let len = match integer(length) {
        Some(-1) if kind == b'$' => return Ok(Some(Item::value(Frame::Null, header_len))),
        Some(n @ 0..) if n as usize <= MAX_BULK => n as usize,
        _ => return Err(WireError::BadLength("bulk")),
    };
    let end = header_len + len + b"\r\n".len();
    let Some(body) = input.get(header_len..end) else {
        return Ok(None);
    };
    if &body[len..] != b"\r\n" {
        return Err(WireError::NoLineEnd);
    }

    let bytes = body[..len].to_vec();
    let frame = match kind {
        b'!' => Frame::Error(bytes),
        b'=' => Frame::Verbatim(bytes),
        _ => Frame::Bulk(bytes),
    };
    Ok(Some(Item::value(frame, end)))
}

fn unexpected(wanted: &'static str, got: u8) -> WireError {
    WireError::Unexpected { wanted, got }
}

/// Parses a decimal integer as strictly as Redis does: no plus sign, spaces or leading zeros.
pub fn integer(text: &[u8]) -> Option<i64> {
    let (negative, digits) = match text.split_first()? {
        (b'-', digits) => (true, digits),
        _ => (false, text),
    };
    match digits {
        [b'0'] if !negative => return Some(0),
        [b'1'..=b'9', ..] if digits.len() <= 19 => {}
        _ => return None,
    }

    let mut value: i64 = 0;
    for digit in digits {
        if !digit.is_ascii_digit() {
            return None;
        }
        let digit = i64::from(digit - b'0');
        // Accumulate a negative value, because `i64::MIN` has no positive counterpart.
        value = value.checked_mul(10)?.checked_sub(digit)?;
    }
    if negative {
        Some(value)
    } else {
        value.checked_neg()
    }
}

impl Frame {
    /// Creates the status `+OK`.
    pub fn ok() -> Frame {
        Frame::Simple(b"OK".to_vec())
    }

    /// Creates a status.
    pub fn simple(text: &str) -> Frame {
        Frame::Simple(text.into())
    }

    /// Creates an error. The first word of `text` is the error code.
    pub fn error(text: impl Into<String>) -> Frame {
        Frame::Error(text.into().into_bytes())
    }

    /// Creates a bulk string.
    pub fn bulk(bytes: impl AsRef<[u8]>) -> Frame {
        Frame::Bulk(bytes.as_ref().to_vec())
    }
}
