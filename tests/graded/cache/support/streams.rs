//! Stage 1: streams of requests, and the requests that a decoder finds in them.

use cache::wire::{Command, Decoder, Request};
use sim::Test;
use std::fmt::Display;

/// The longest line and data block of most tests, in bytes.
pub const LONGEST: usize = 300;

/// Formats a request as a client would send it, or says why it was rejected.
fn tell(request: &Request<'_>) -> String {
    let silent = if request.noreply { ", with noreply" } else { "" };
    match &request.command {
        Command::Refused(why) => format!("{why:?}{silent}"),
        Command::TooLarge { mode, key } => format!("too large: {mode:?} {key:?}{silent}"),
        _ => {
            let mut bytes = Vec::new();
            request.write(&mut bytes);
            bytes.escape_ascii().to_string()
        }
    }
}

/// Decodes a stream that arrives in `pieces`. Like a server, this calls the decoder until it needs
/// more input, and passes unused bytes again. Returns the requests, and the most bytes that had to
/// stay buffered.
pub fn decode<'a>(
    t: &mut Test,
    pieces: impl IntoIterator<Item = &'a [u8]>,
) -> (Vec<String>, usize) {
    let mut decoder = Decoder::new(LONGEST);
    let (mut waiting, mut told, mut kept) = (Vec::new(), Vec::new(), 0);
    for piece in pieces {
        waiting.extend_from_slice(piece);
        loop {
            let (used, request) = decoder.advance(&waiting);
            let (have, request) = (waiting.len(), request.as_ref().map(tell));
            t.check(
                used <= have,
                format!("the decoder consumed {used} bytes, but the input only has {have}"),
            );
            waiting.drain(..used);
            let Some(request) = request else { break };
            let over = request == "LongLine";
            let text = format!(
                "the decoder returned {request} without consuming any bytes, so it would return the same request forever"
            );
            t.check(used > 0 || over, text);
            told.push(request);
            if over {
                return (told, kept);
            }
        }
        kept = kept.max(waiting.len());
    }
    (told, kept)
}

/// Checks that the decoded requests, `told`, equal `wanted`. Only reports the first mismatch.
#[track_caller]
pub fn same(t: &mut Test, told: &[String], wanted: &[String], stream: impl Display) {
    let both = told.iter().zip(wanted);
    let alike = both.take_while(|(told, wanted)| told == wanted).count();
    let short = |all: &[String], at: usize| match all.get(at) {
        Some(text) if text.len() > 60 => format!("{:.40}… ({} characters)", text, text.len()),
        Some(text) => text.clone(),
        None => "none".into(),
    };
    let (number, seen, right) = (alike + 1, short(told, alike), short(wanted, alike));
    let counts = format!("{} requests in total instead of {}", told.len(), wanted.len());
    let behind = match alike.checked_sub(1) {
        Some(last) => format!(" (after {})", short(wanted, last)),
        None => String::new(),
    };
    let text =
        format!("{stream}, and request {number}{behind} is {seen} instead of {right}; {counts}");
    t.check(told == wanted, text);
}

/// Decodes a stream that arrives in one piece.
pub fn decode_whole(t: &mut Test, stream: &[u8]) -> Vec<String> {
    decode(t, [stream]).0
}

/// Returns a stream that mixes valid and invalid requests, and what a decoder must find in it.
pub fn conversation() -> (Vec<u8>, Vec<String>) {
    // The data of rejected requests looks like commands.
    let trap = |length: usize| "flush_all\r\n".repeat(length.div_ceil(11))[..length].to_string();
    let requests = [
        ("get a bc d\r\n".to_string(), None),
        ("set a 1 60 8\r\nx\r\nget y\r\n".into(), None),
        ("set a 0 0 0 noreply\r\n\r\n".into(), None),
        (format!("set a 0 0 301\r\n{}\r\n", trap(301)), Some("too large: Set a")),
        (
            format!("add b 0 0 4000 noreply\r\n{}\r\n", trap(4000)),
            Some("too large: Add b, with noreply"),
        ),
        (format!("set a\tb 0 0 22\r\n{}\r\n", trap(22)), Some("BadLine")),
        (format!("append a 0 0 11 11 noreply\r\n{}\r\n", trap(11)), Some("Unknown, with noreply")),
        (format!("set a 0 0 300\r\n{}\r\n", trap(300)), None),
        ("cas a 0 0 3 77\r\nabc\r\n".into(), None),
        ("set a 0 0 3\r\nabcde".into(), Some("BadData")),
        ("delete a noreply\r\n".into(), None),
        ("incr n 1\r\n".into(), None),
        ("touch a 9\r\n".into(), None),
        ("GET a\r\n".into(), Some("Unknown")),
        ("mg a v t\r\n".into(), None),
        ("ms a 4 T0 c\r\n\r\n\r\n\r\n".into(), None),
        ("gats 5 a b\r\n".into(), None),
        ("version\r\n".into(), None),
    ];
    let stream = requests.iter().map(|(bytes, _)| bytes.as_str()).collect::<String>();
    let told = |(bytes, refused): &(String, Option<&str>)| match refused {
        Some(text) => text.to_string(),
        None => bytes.as_bytes().escape_ascii().to_string(),
    };
    (stream.into_bytes(), requests.iter().map(told).collect())
}
