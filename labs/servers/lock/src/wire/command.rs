//! Decodes the commands that clients send into a flat buffer, without building frames.
//!
//! A command is either an array of bulk strings, like `*2\r\n$3\r\nGET\r\n$1\r\nk\r\n`, or an
//! *inline* command as a person would type it, like `GET k\r\n`.

use super::{MAX_BULK, MAX_COMMAND, MAX_ELEMENTS, MAX_LENGTH_LINE, MAX_LINE};
use super::{WireError, integer, unexpected};

/// A sequence of commands. All their arguments share one buffer, so they don't each need an
/// allocation.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Pipeline {
    bytes: Vec<u8>,
    /// Where each argument ends in `bytes`.
    arg_ends: Vec<u32>,
    /// Where each command ends in `arg_ends`.
    command_ends: Vec<u32>,
}

/// One command of a [`Pipeline`]. Its name is argument 0.
#[derive(Clone, Copy, Debug)]
pub struct Command<'p> {
    bytes: &'p [u8],
    /// The offset of argument 0 in `bytes`.
    start: usize,
    arg_ends: &'p [u32],
}

impl<'p> Command<'p> {
    /// Returns the number of arguments, counting the name.
    pub fn len(&self) -> usize {
        self.arg_ends.len()
    }

    /// Returns true if the command doesn't even have a name. [`CommandReader`] never produces such
    /// a command.
    pub fn is_empty(&self) -> bool {
        self.arg_ends.is_empty()
    }

    /// Returns the argument at `index`, if there is one.
    pub fn get(&self, index: usize) -> Option<&'p [u8]> {
        let end = *self.arg_ends.get(index)? as usize;
        let start = match index {
            0 => self.start,
            _ => self.arg_ends[index - 1] as usize,
        };
        self.bytes.get(start..end)
    }

    /// Returns the argument at `index`, or an empty slice if there is none.
    pub fn arg(&self, index: usize) -> &'p [u8] {
        self.get(index).unwrap_or_default()
    }

    /// Returns the total length of the arguments, in bytes.
    pub fn size(&self) -> usize {
        self.from(0).map(<[u8]>::len).sum()
    }

    /// Iterates over the arguments, starting at index `first`.
    pub fn from(&self, first: usize) -> impl Iterator<Item = &'p [u8]> + use<'p> {
        let this = *self;
        (first..this.len()).map(move |i| this.arg(i))
    }
}

impl Pipeline {
    /// Creates a pipeline with a single command.
    pub fn of<A: AsRef<[u8]>>(args: impl IntoIterator<Item = A>) -> Pipeline {
        let mut pipeline = Pipeline::default();
        for arg in args {
            pipeline.push(arg.as_ref());
        }
        pipeline.end_command();
        pipeline
    }

    /// Appends a copy of `command`.
    pub fn add(&mut self, command: Command<'_>) {
        for arg in command.from(0) {
            self.push(arg);
        }
        self.end_command();
    }

    /// Returns the number of complete commands.
    pub fn len(&self) -> usize {
        self.command_ends.len()
    }

    /// Returns true if there is no complete command.
    pub fn is_empty(&self) -> bool {
        self.command_ends.is_empty()
    }

    /// Returns the command at `index`, if it's complete.
    pub fn get(&self, index: usize) -> Option<Command<'_>> {
        let last = *self.command_ends.get(index)? as usize;
        let first = match index {
            0 => 0,
            _ => self.command_ends[index - 1] as usize,
        };
        Some(Command {
            bytes: &self.bytes,
            start: self.arg_start(first),
            arg_ends: &self.arg_ends[first..last],
        })
    }

    /// Returns an argument's offset in `bytes`. `arg` counts across all the commands.
    fn arg_start(&self, arg: usize) -> usize {
        match arg {
            0 => 0,
            _ => self.arg_ends[arg - 1] as usize,
        }
    }

    fn push(&mut self, arg: &[u8]) {
        self.bytes.extend_from_slice(arg);
        self.arg_ends.push(self.bytes.len() as u32);
    }

    fn end_command(&mut self) {
        self.command_ends.push(self.arg_ends.len() as u32);
    }

    /// Returns the size of the arguments and their offsets, in bytes.
    pub fn size(&self) -> usize {
        self.bytes.len() + size_of::<u32>() * (self.arg_ends.len() + self.command_ends.len())
    }

    /// Removes and returns the complete commands. The arguments of an incomplete one stay behind.
    pub fn take_complete(&mut self) -> Pipeline {
        let args = self.command_ends.last().map_or(0, |last| *last as usize);
        let mut taken = std::mem::take(self);
        if args < taken.arg_ends.len() {
            let start = taken.arg_start(args);
            self.bytes.extend_from_slice(&taken.bytes[start..]);
            self.arg_ends
                .extend(taken.arg_ends[args..].iter().map(|end| end - start as u32));
            taken.bytes.truncate(start);
            taken.arg_ends.truncate(args);
        }
        taken
    }
}

/// Decodes a stream of commands that arrives in arbitrary chunks.
#[derive(Clone, Debug, Default)]
pub struct CommandReader {
    /// How many arguments the current command still needs, or 0 between commands.
    args_left: usize,
    /// The total length of the current command's arguments so far.
    size: usize,
    /// How many bytes of an incomplete inline command we've already searched for a newline.
    searched: usize,
}

impl CommandReader {
    /// Decodes as much of `input` as possible into `pipeline`, and returns the number of bytes
    /// consumed. The next call's `input` has to start with the remaining bytes.
    pub fn read(&mut self, input: &[u8], pipeline: &mut Pipeline) -> Result<usize, WireError> {
        let mut offset = 0;
        while let Some(used) = self.read_item(&input[offset..], pipeline)? {
            offset += used;
        }
        Ok(offset)
    }

    /// Reads one array header, argument or inline command. Returns its length, or `None` if it's
    /// incomplete.
    fn read_item(
        &mut self,
        input: &[u8],
        pipeline: &mut Pipeline,
    ) -> Result<Option<usize>, WireError> {
        let Some(&kind) = input.first() else {
            return Ok(None);
        };
        if self.args_left > 0 {
            return self.read_argument(kind, input, pipeline);
        }
        if kind != b'*' {
            return self.read_inline(input, pipeline);
        }

        let Some((count, used)) = read_length(&input[1..], "multibulk")? else {
            return Ok(None);
        };
        if count > MAX_ELEMENTS as i64 {
            return Err(WireError::BadLength("multibulk"));
        }
        // Redis ignores an empty or null array.
        self.args_left = usize::try_from(count).unwrap_or(0);
        self.size = 0;
        Ok(Some(1 + used))
    }

    fn read_argument(
        &mut self,
        kind: u8,
        input: &[u8],
        pipeline: &mut Pipeline,
    ) -> Result<Option<usize>, WireError> {
        if kind != b'$' {
            return Err(unexpected("'$'", kind));
        }
        let Some((len, used)) = read_length(&input[1..], "bulk")? else {
            return Ok(None);
        };
        let len = match usize::try_from(len) {
            Ok(len) if len <= MAX_BULK => len,
            _ => return Err(WireError::BadLength("bulk")),
        };
        if self.size + len > MAX_COMMAND {
            return Err(WireError::LongCommand);
        }

        let header_len = b"$".len() + used;
        let total_len = header_len + len + b"\r\n".len();
        let Some(body) = input.get(header_len..total_len) else {
            return Ok(None);
        };
        let (arg, end) = body.split_at(len);
        if end != b"\r\n" {
            return Err(WireError::NoLineEnd);
        }

        pipeline.push(arg);
        self.size += len;
        self.args_left -= 1;
        if self.args_left == 0 {
            pipeline.end_command();
        }
        Ok(Some(total_len))
    }

    fn read_inline(
        &mut self,
        input: &[u8],
        pipeline: &mut Pipeline,
    ) -> Result<Option<usize>, WireError> {
        let from = self.searched.min(input.len());
        let Some(offset) = input[from..].iter().position(|byte| *byte == b'\n') else {
            self.searched = input.len();
            return if input.len() > MAX_LINE {
                Err(WireError::LongLine)
            } else {
                Ok(None)
            };
        };
        let end = from + offset;
        self.searched = 0;
        if end > MAX_LINE {
            return Err(WireError::LongLine);
        }

        let words = split_words(&input[..end]).ok_or(WireError::Quotes)?;
        if words.len() > MAX_ELEMENTS {
            return Err(WireError::BadLength("multibulk"));
        }
        if !words.is_empty() {
            for word in words {
                pipeline.push(&word);
            }
            pipeline.end_command();
        }
        Ok(Some(end + 1))
    }
}

/// Parses the number on the first line of `input`, and returns it with the length of the line,
/// including `\r\n`. `what` names the length in an error.
fn read_length(input: &[u8], what: &'static str) -> Result<Option<(i64, usize)>, WireError> {
    // Most lengths by far have a single digit.
    if let [digit @ b'0'..=b'9', b'\r', b'\n', ..] = input {
        return Ok(Some((i64::from(digit - b'0'), 3)));
    }

    let window = &input[..input.len().min(MAX_LENGTH_LINE)];
    let Some(end) = window.iter().position(|byte| *byte == b'\n') else {
        return if window.len() == MAX_LENGTH_LINE {
            Err(WireError::BadLength(what))
        } else {
            Ok(None)
        };
    };
    let number = window[..end]
        .strip_suffix(b"\r")
        .and_then(integer)
        .ok_or(WireError::BadLength(what))?;
    Ok(Some((number, end + 1)))
}

/// Splits an inline command into words. Returns `None` if a quote is never closed, or is closed in
/// the middle of a word.
///
/// Double quotes allow C's escapes `\n \r \t \b \a \xHH`, and any other escaped character stands
/// for itself. Single quotes only allow `\'`.
fn split_words(line: &[u8]) -> Option<Vec<Vec<u8>>> {
    let mut words = Vec::new();
    let mut rest = line.trim_ascii_start();
    while let Some((&first, after)) = rest.split_first() {
        let (word, tail) = match first {
            b'"' | b'\'' => {
                let (word, tail) = split_quoted(after, first)?;
                if tail.first().is_some_and(|byte| !byte.is_ascii_whitespace()) {
                    return None;
                }
                (word, tail)
            }
            _ => {
                let end = rest
                    .iter()
                    .position(u8::is_ascii_whitespace)
                    .unwrap_or(rest.len());
                (rest[..end].to_vec(), &rest[end..])
            }
        };
        words.push(word);
        rest = tail.trim_ascii_start();
    }
    Some(words)
}

/// Unescapes `text` up to the closing `quote`, and returns it with the bytes after the quote.
fn split_quoted(text: &[u8], quote: u8) -> Option<(Vec<u8>, &[u8])> {
    let mut word = Vec::new();
    let mut rest = text;
    loop {
        match rest {
            [b'\\', b'\'', after @ ..] if quote == b'\'' => {
                word.push(b'\'');
                rest = after;
            }
            [b'\\', b'x', high, low, after @ ..]
                if quote == b'"' && high.is_ascii_hexdigit() && low.is_ascii_hexdigit() =>
            {
                word.push(hex_value(*high) << 4 | hex_value(*low));
                rest = after;
            }
            [b'\\', escaped, after @ ..] if quote == b'"' => {
                word.push(match escaped {
                    b'n' => b'\n',
                    b'r' => b'\r',
                    b't' => b'\t',
                    b'b' => 0x08, // backspace
                    b'a' => 0x07, // bell
                    other => *other,
                });
                rest = after;
            }
            [byte, after @ ..] if *byte == quote => return Some((word, after)),
            [byte, after @ ..] => {
                word.push(*byte);
                rest = after;
            }
            [] => return None,
        }
    }
}

fn hex_value(digit: u8) -> u8 {
    match digit {
        b'0'..=b'9' => digit - b'0',
        _ => digit.to_ascii_lowercase() - b'a' + 10,
    }
}
