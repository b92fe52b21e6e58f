//! Stage 1: the codec, which finds the end of each request.

use crate::support::streams::{LONGEST, conversation, decode, decode_whole, same};
use cache::wire::{Command, CommandLine, Decoder, Refusal, Request, change, first_line, storage};
use cache::{CasUnique, Delta, KEY_MAX, Key, KeyError, Mode};
use sim::grade;

/// A line, and how many bytes it takes.
type Found<'a> = Option<(&'a [u8], usize)>;

fn key(text: &str) -> Key {
    Key::new(text).expect("a key")
}

fn words(line: &str) -> Vec<&[u8]> {
    line.split(' ').map(str::as_bytes).collect()
}

#[test]
fn a_key_has_1_to_250_bytes() {
    grade("C-I7 WireFidelity", |t| {
        let long = "k".repeat(KEY_MAX);
        for text in ["a", "user:7", "café", "~!\"/\\", long.as_str()] {
            t.check_eq(Key::check(text.as_bytes()), Ok(()), format!("{text:?} as a key"));
        }
        t.check_eq(Key::check(b"\xff\x80"), Ok(()), "a key of bytes that are not text");
        let text = "a key with a Japanese space, whose three bytes are all allowed";
        t.check_eq(Key::check("東京\u{3000}駅".as_bytes()), Ok(()), text);
        t.check_eq(Key::check(b""), Err(KeyError::Empty), "an empty key");
        let longer = "k".repeat(KEY_MAX + 1);
        t.check_eq(Key::check(longer.as_bytes()), Err(KeyError::TooLong), "a key of 251 bytes");
        let wide = Key::check("é".repeat(126).as_bytes());
        t.check_eq(wide, Err(KeyError::TooLong), "a key of 126 characters that takes 252 bytes");
    });
}

#[test]
fn a_key_cannot_carry_a_command() {
    grade("C-I7 WireFidelity", |t| {
        for byte in 0..=u8::MAX {
            let wanted = match byte {
                0 | 0x09..=0x0d | b' ' => Err(KeyError::BadByte(byte)),
                _ => Ok(()),
            };
            for bytes in [&[byte][..], &[b'a', byte], &[b'a', byte, b'b'], &[byte, b'b']] {
                let text = format!("the key \"{}\"", bytes.escape_ascii());
                t.check_eq(Key::check(bytes), wanted, text);
                let Ok(key) = Key::new(bytes) else { continue };
                let delete = Command::Delete { key: key.clone() };
                let set = Command::Put { mode: Mode::Set, key, flags: 0, exptime: 0, value: b"" };
                for command in [delete, set] {
                    let mut stream = Vec::new();
                    Request::new(command).write(&mut stream);
                    let told = decode_whole(t, &stream);
                    let text = "the key was accepted, but the server reads different requests than the client sent";
                    t.check_eq(told, vec![stream.escape_ascii().to_string()], text);
                }
            }
        }
        for (injected, first) in
            [("a 0 0 1\r\nx\r\nset admin 0 0 1\r\n1", b' '), ("a\r\nflush_all 0", b'\r')]
        {
            let text =
                format!("{injected:?} would inject a second command; its first forbidden byte");
            t.check_eq(Key::check(injected.as_bytes()), Err(KeyError::BadByte(first)), text);
        }
    });
}

#[test]
fn a_line_ends_with_a_newline() {
    grade("C-I7 WireFidelity", |t| {
        let lines: [(&[u8], Found<'_>); 9] = [
            (b"version\r\n", Some((b"version", 9))),
            (b"version\n", Some((b"version", 8))),
            (b"version\r\nquit\r\n", Some((b"version", 9))),
            (b"\r\n", Some((b"", 2))),
            (b"\nget a\r\n", Some((b"", 1))),
            (b"get a\rb\r\r\n", Some((b"get a\rb\r", 10))),
            (b"", None),
            (b"version", None),
            (b"version\r", None),
        ];
        for (input, wanted) in lines {
            let text = format!("the first line of \"{}\" (line, bytes used)", input.escape_ascii());
            t.check_eq(first_line(input, LONGEST), Ok(wanted), text);
        }
    });
}

#[test]
fn the_line_length_limit_applies_however_the_line_arrives() {
    grade("C-I7 WireFidelity", |t| {
        // Five bytes are allowed before the newline.
        for (input, long) in [
            (&b"1234\r\n"[..], false),
            (b"12345\n", false),
            (b"12345", false),
            (b"1234\r", false),
            (b"12345\r\n", true),
            (b"12345\r", true),
            (b"123456", true),
            (b"123456789\n", true),
        ] {
            let text = format!(
                "whether \"{}\" is rejected as a line of more than 5 bytes",
                input.escape_ascii()
            );
            t.check_eq(first_line(input, 5) == Err(Refusal::LongLine), long, text);
        }
        let endless = [b'x'; 2 * LONGEST];
        let (told, kept) = decode(t, endless.chunks(7));
        t.check_eq(told, vec!["LongLine".into()], "the requests in a stream with no line ending");
        t.check(kept <= LONGEST + 7, format!("{kept} bytes of an unfinished line had to stay in memory, but at most {LONGEST} are allowed"));
    });
}

#[test]
fn storage_commands_are_read_correctly() {
    grade("C-I7 WireFidelity", |t| {
        let modes = [
            ("set", Mode::Set),
            ("add", Mode::Add),
            ("replace", Mode::Replace),
            ("append", Mode::Append),
            ("prepend", Mode::Prepend),
            ("cas", Mode::Cas(CasUnique(u64::MAX))),
        ];
        for (name, mode) in modes {
            let unique = if name == "cas" { " 18446744073709551615" } else { "" };
            // The second expiry time is a date that needs more than 31 bits. In the last case, the
            // key itself is `noreply`.
            for (noreply, last, exptime, k) in [
                (false, "", -60, "k"),
                (true, " noreply", 4_102_444_800, "k"),
                (false, "", 0, "noreply"),
            ] {
                let line = format!("{name} {k} 4294967295 {exptime} 17{unique}{last}");
                let command =
                    Command::Put { mode, key: key(k), flags: u32::MAX, exptime, value: &[] };
                let request = Request { command, noreply };
                let wanted = CommandLine { request, block: Some(17) };
                t.check_eq(storage(&words(&line)), wanted, format!("the request in {line:?}"));
            }
        }
    });
}

#[test]
fn delete_incr_decr_and_touch_are_read_correctly() {
    grade("C-I7 WireFidelity", |t| {
        let (k, count) = (key("k"), |delta| Command::Count { key: key("k"), delta });
        let touch = |exptime| Command::Touch { key: key("k"), exptime };
        for (line, command) in [
            ("delete k", Command::Delete { key: k.clone() }),
            ("delete k 0", Command::Delete { key: k }),
            ("delete noreply", Command::Delete { key: key("noreply") }),
            ("delete 0", Command::Delete { key: key("0") }),
            ("incr k 5", count(Delta::Up(5))),
            ("incr k 18446744073709551615", count(Delta::Up(u64::MAX))),
            ("decr k 0", count(Delta::Down(0))),
            ("decr k 18446744073709551615", count(Delta::Down(u64::MAX))),
            ("touch k 2592001", touch(2_592_001)),
            ("touch k 4102444800", touch(4_102_444_800)),
            ("touch k -1", touch(-1)),
        ] {
            for (noreply, last) in [(false, ""), (true, " noreply")] {
                let line = format!("{line}{last}");
                let wanted = Request { command: command.clone(), noreply };
                t.check_eq(change(&words(&line)), wanted, format!("the request in {line:?}"));
            }
        }
    });
}

#[test]
fn each_kind_of_mistake_in_a_line_gets_the_right_error() {
    grade("C-I7 WireFidelity", |t| {
        let longer = "k".repeat(KEY_MAX + 1);
        let (long, gone) = (format!("set {longer} 0 0 3"), format!("delete {longer}"));
        let [up, down] = ["incr", "decr"].map(|name| format!("{name} {longer} 1"));
        for (line, why, block) in [
            ("set k 0 0 x", Refusal::BadLine, None),
            ("set k 0 0 -1", Refusal::BadLine, None),
            ("set k 0 0 4294967296", Refusal::BadLine, None),
            ("set k 0 0", Refusal::Unknown, None),
            ("set k", Refusal::Unknown, None),
            ("set k x 0 3", Refusal::BadLine, Some(3)),
            ("set k -1 0 3", Refusal::BadLine, Some(3)),
            ("set k 4294967296 0 3", Refusal::BadLine, Some(3)),
            ("set k 0 x 3", Refusal::BadLine, Some(3)),
            ("set k x 0 4294967295", Refusal::BadLine, Some(4_294_967_295)),
            ("set k\x0b 0 0 3", Refusal::BadLine, Some(3)),
            (&long, Refusal::BadLine, Some(3)),
            ("set k 0 0 3 4", Refusal::Unknown, Some(3)),
            ("set k 0 0 3 4 5 6 7 8 9", Refusal::Unknown, Some(3)),
            ("cas k 0 0 3", Refusal::Unknown, Some(3)),
            ("cas k 0 0 3 x", Refusal::BadLine, Some(3)),
            ("cas k 0 0 3 4 5", Refusal::Unknown, Some(3)),
        ] {
            let wanted = CommandLine { request: why.into(), block };
            t.check_eq(storage(&words(line)), wanted, format!("the error for {line:?}"));
        }
        for (line, why) in [
            ("delete", Refusal::Unknown),
            ("delete k 1", Refusal::BadDelete),
            ("delete k 60", Refusal::BadDelete),
            ("delete k 00", Refusal::BadDelete),
            ("delete k 0 0", Refusal::BadDelete),
            (&gone, Refusal::BadLine),
            ("delete k\t", Refusal::BadLine),
            (&up, Refusal::BadLine),
            (&down, Refusal::BadLine),
            ("touch k\t 60", Refusal::BadLine),
            ("incr k", Refusal::Unknown),
            ("incr k -1", Refusal::BadDelta),
            ("decr k 18446744073709551616", Refusal::BadDelta),
            ("incr k 1 2", Refusal::Unknown),
            ("touch k", Refusal::Unknown),
            ("touch k 60 1", Refusal::Unknown),
            ("touch k soon", Refusal::BadExptime),
        ] {
            let text = format!("the error for {line:?}");
            t.check_eq(change(&words(line)), why.into(), text);
        }
    });
}

#[test]
fn a_value_can_contain_any_bytes() {
    grade("C-I7 WireFidelity", |t| {
        let all: Vec<u8> = (0..=u8::MAX).collect();
        for value in [&b""[..], b"\r\n", b"\r", b"\n", b"a\r\nquit\r\nb", b"END\r\n\r\n", &all] {
            let head = format!("set k 0 0 {}\r\n", value.len());
            let set = [head.as_bytes(), value, b"\r\n"].concat();
            let told = decode_whole(t, &[&set, &b"get k\r\n"[..]].concat());
            let wanted = vec![set.escape_ascii().to_string(), "get k\\r\\n".into()];
            t.check_eq(told, wanted, "the requests in a set followed by a get");
        }
    });
}

#[test]
fn a_value_ends_where_its_length_says() {
    grade("C-I7 WireFidelity", |t| {
        // The two bytes where the line ending belongs are consumed, whatever they are.
        for (stream, wanted) in [
            ("set k 0 0 3\r\nabcdeget a\r\n", ["BadData", "get a\\r\\n"]),
            ("set k 0 0 3\r\nabc\r\rget a\r\n", ["BadData", "get a\\r\\n"]),
            ("set k 0 0 3\r\nabc\n\nget a\r\n", ["BadData", "get a\\r\\n"]),
            ("set k 0 0 4\r\nabc\r\nget a\r\n", ["BadData", "Unknown"]),
            ("set k 0 0 3 noreply\r\nabcdeget a\r\n", ["BadData, with noreply", "get a\\r\\n"]),
        ] {
            let told = decode_whole(t, stream.as_bytes());
            t.check_eq(
                told,
                wanted.map(String::from).into(),
                format!("the requests in {stream:?}"),
            );
        }
    });
}

#[test]
fn one_read_can_contain_one_request() {
    grade("C-I7 WireFidelity", |t| {
        for request in
            ["get a\r\n", "set a 0 60 3\r\nabc\r\n", "delete a noreply\r\n", "mg a v\r\n"]
        {
            let told = decode_whole(t, request.as_bytes());
            let wanted = vec![request.escape_default().to_string()];
            t.check_eq(told, wanted, format!("the only request in {request:?}"));
        }
    });
}

#[test]
fn one_read_can_contain_many_requests() {
    grade("C-I7 WireFidelity", |t| {
        let told = decode_whole(t, b"get a\r\nset b 0 0 1\r\nx\r\ndelete c\r\nget d\r\n");
        let wanted = ["get a\\r\\n", "set b 0 0 1\\r\\nx\\r\\n", "delete c\\r\\n", "get d\\r\\n"];
        t.check_eq(told, wanted.map(String::from).into(), "four requests that arrive together");
        let (stream, wanted) = conversation();
        let told = decode_whole(t, &stream);
        same(t, &told, &wanted, "many requests arrive together");
    });
}

#[test]
fn the_network_can_split_a_request_anywhere() {
    grade("C-I7 WireFidelity", |t| {
        let (stream, wanted) = conversation();
        for at in 1..stream.len() {
            let (front, back) = stream.split_at(at);
            let told = decode(t, [front, back]).0;
            let end = front[front.len().saturating_sub(20)..].escape_ascii();
            same(t, &told, &wanted, format!("the stream is split after \"…{end}\""));
        }
        for size in 1..=40 {
            let told = decode(t, stream.chunks(size)).0;
            same(t, &told, &wanted, format!("the stream is split into pieces of {size} bytes"));
        }
    });
}

#[test]
fn a_thousand_random_ways_to_split_a_stream() {
    grade("C-I7 WireFidelity", |t| {
        let (stream, wanted) = conversation();
        let mut random = 1_u64;
        let mut draw = |below: usize| {
            random = random
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1_442_695_040_888_963_407);
            (random >> 33) as usize % below
        };
        for round in 0..1000 {
            let mut pieces = Vec::new();
            let (mut rest, most) = (&stream[..], 1 + draw(600));
            while !rest.is_empty() {
                let (piece, behind) = rest.split_at(rest.len().min(1 + draw(most)));
                pieces.push(piece);
                rest = behind;
            }
            let told = decode(t, pieces.iter().copied()).0;
            let text = format!(
                "in round {round}, the stream is split into {} pieces of up to {most} bytes",
                pieces.len()
            );
            same(t, &told, &wanted, text);
        }
    });
}

#[test]
fn a_rejected_requests_data_block_is_skipped() {
    grade("C-I7 WireFidelity", |t| {
        let megabyte = vec![b'\n'; 1 << 20];
        for line in [
            "set k 0 0 1048576\r\n",
            "set k\t 0 0 1048576 noreply\r\n",
            "set k 0 0 1048576 4 5 6 7 8 9\r\n",
            "ms k 1048576\r\n",
        ] {
            let stream = [line.as_bytes(), &megabyte, b"\r\nget a\r\n"].concat();
            let (told, kept) = decode(t, stream.chunks(1000));
            t.check_eq(
                told.len(),
                2,
                format!("the number of requests in a rejected {line:?} and a get"),
            );
            t.check_eq(told[1].as_str(), "get a\\r\\n", "the request after the rejected one");
            let text = format!("{kept} bytes of a rejected value had to stay in memory");
            t.check(kept <= 1000 + line.len(), text);
        }
        // The server needs the key, because the existing item is out of date.
        for line in ["set k 0 0 301\r\n", "ms k 301\r\n"] {
            let told = decode_whole(t, &[line.as_bytes(), &megabyte[..301], b"\r\n"].concat());
            let text = format!("the request in {line:?}, with a limit of 300 bytes per value");
            t.check_eq(told, vec!["too large: Set k".into()], text);
        }
        // The decoder doesn't even check the line ending after a rejected request's data.
        let told = decode_whole(t, b"set k\t 0 0 2\r\nabcdget a\r\n");
        let wanted = vec!["BadLine".into(), "get a\\r\\n".into()];
        t.check_eq(told, wanted, "a rejected set whose data has no line ending, followed by a get");
        let told = decode_whole(t, b"set k\t 0 0 0\r\n\r\nget a\r\n");
        let wanted = vec!["BadLine".into(), "get a\\r\\n".into()];
        t.check_eq(
            told,
            wanted,
            "a rejected set with an empty value and its line ending, followed by a get",
        );
        // No server has this much memory, and no client sends this much.
        for length in ["4294967295", "9223372036854775807", "18446744073709551615"] {
            let stream = format!("set k 0 0 {length}\r\n{}", "get a\n".repeat(1000));
            let (told, kept) = decode(t, stream.as_bytes().chunks(100));
            let first = told.first().map_or("BadLine", |told| told.as_str());
            let refused = first == "BadLine" || first.starts_with("too large");
            t.check(
                refused,
                format!("a value of {length} bytes should be rejected, but was read as {first}"),
            );
            t.check(
                kept <= 200,
                format!("{kept} bytes of a value of {length} bytes had to stay in memory"),
            );
        }
    });
}

#[test]
fn a_rejected_command_with_noreply_gets_no_reply() {
    grade("C-I7 WireFidelity", |t| {
        let data = "x".repeat(LONGEST + 1);
        let refused = [
            format!("set k 0 0 301 noreply\r\n{data}\r\n"),
            "set k x 0 3 noreply\r\nabc\r\n".into(),
            "set k 0 0 3 noreply\r\nabcde".into(),
            "incr k x noreply\r\n".into(),
            "incr k noreply\r\n".into(),
            "touch k x noreply\r\n".into(),
            "delete k x noreply\r\n".into(),
        ];
        for stream in refused {
            let mut decoder = Decoder::new(LONGEST);
            let (_, request) = decoder.advance(stream.as_bytes());
            let line = stream.lines().next().unwrap_or_default();
            let silent = request.map(|request| (request.is_refused(), request.noreply));
            t.check_eq(
                silent,
                Some((true, true)),
                format!("{line:?}, with a limit of {LONGEST} bytes per value (rejected, noreply)"),
            );
        }
    });
}
