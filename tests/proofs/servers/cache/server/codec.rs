//! The codec and the answers, tested with random bytes and requests.

use cache::wire::{Command, Decoder, Refusal, Request};
use cache::{CasUnique, Clock, Delta, Key, Mode, Store, StoreConfig, Tick};
use cache_server::{Then, serve};
use proptest::prelude::*;

const LONGEST: usize = 200;

/// A server without its sockets, and one connection to it.
struct Server {
    store: Store,
    decoder: Decoder,
    waiting: Vec<u8>,
    answers: Vec<u8>,
    closed: bool,
}

impl Server {
    fn new() -> Server {
        Server {
            store: Store::new(StoreConfig::default()),
            decoder: Decoder::new(LONGEST),
            waiting: Vec::new(),
            answers: Vec::new(),
            closed: false,
        }
    }

    fn read(&mut self, bytes: &[u8]) {
        let clock = Clock {
            now: Tick(100),
            began: 1_800_000_000,
        };
        self.waiting.extend_from_slice(bytes);
        while !self.closed {
            let (used, request) = self.decoder.advance(&self.waiting);
            let ended = request.is_none();
            if let Some(mut request) = request {
                self.closed = loop {
                    match serve(&mut request, &mut self.store, clock, &mut self.answers) {
                        Then::Again => {}
                        then => break then == Then::Close,
                    }
                };
            }
            self.waiting.drain(..used);
            if ended {
                break;
            }
        }
    }
}

fn key() -> impl Strategy<Value = Key> {
    let text = prop::collection::vec(prop_oneof![1..=8_u8, 14..=31_u8, 33..=255_u8], 1..20);
    text.prop_map(|bytes| Key::new(bytes).expect("no white space and no zero"))
}

fn mode() -> impl Strategy<Value = Mode> {
    prop_oneof![
        Just(Mode::Set),
        Just(Mode::Add),
        Just(Mode::Replace),
        Just(Mode::Append),
        Just(Mode::Prepend),
        any::<u64>().prop_map(|unique| Mode::Cas(CasUnique(unique))),
    ]
}

/// Commands without a value.
fn command() -> impl Strategy<Value = Command<'static>> {
    prop_oneof![
        key().prop_map(|key| Command::Delete { key }),
        (key(), any::<u64>()).prop_map(|(key, by)| Command::Count {
            key,
            delta: Delta::Up(by)
        }),
        (key(), any::<u64>()).prop_map(|(key, by)| Command::Count {
            key,
            delta: Delta::Down(by)
        }),
        (key(), any::<i64>()).prop_map(|(key, exptime)| Command::Touch { key, exptime }),
        any::<i64>().prop_map(|exptime| Command::FlushAll { exptime }),
        Just(Command::Verbosity),
    ]
}

fn written(request: &Request<'_>) -> Vec<u8> {
    let mut bytes = Vec::new();
    request.write(&mut bytes);
    bytes
}

/// Parts of the protocol, and nonsense.
fn piece() -> impl Strategy<Value = Vec<u8>> {
    let words = [
        "get ",
        "gets ",
        "gat 5 ",
        "set ",
        "cas ",
        "append ",
        "delete ",
        "incr ",
        "touch ",
        "mg ",
        "ms ",
        "md ",
        "ma ",
        "me ",
        "mn",
        "flush_all",
        "stats",
        "a",
        "b",
        "noreply",
        " ",
        " 0 0 3",
        " 3",
        " v",
        " t",
        " c",
        " N30",
        " T-1",
        " C1",
        " I",
        " q",
        " b",
        " O1",
        "\r\n",
        "\r\n",
        "\r\n",
        "\n",
        "abc",
        "99999999999",
        "-1",
    ];
    prop_oneof![
        9 => prop::sample::select(words.to_vec()).prop_map(|word| word.as_bytes().to_vec()),
        1 => prop::collection::vec(any::<u8>(), 0..5),
    ]
}

proptest! {
    #[test]
    fn what_is_written_is_read(
        command in command(),
        noreply: bool,
        (mode, key) in (mode(), key()),
        (flags, exptime) in any::<(u32, i64)>(),
        value in prop::collection::vec(any::<u8>(), 0..LONGEST),
    ) {
        let put = Command::Put { mode, key, flags, exptime, value: &value };
        for request in [Request { command, noreply }, Request { command: put, noreply }] {
            let bytes = written(&request);
            let (used, read) = Decoder::new(LONGEST).advance(&bytes);
            prop_assert_eq!(used, bytes.len());
            prop_assert_eq!(read, Some(request));
        }
    }

    #[test]
    fn any_bytes_are_answered_the_same_in_any_pieces(pieces in prop::collection::vec(piece(), 1..60)) {
        let stream = pieces.concat();
        let (mut whole, mut cut, mut bytewise) = (Server::new(), Server::new(), Server::new());
        whole.read(&stream);
        pieces.iter().for_each(|piece| cut.read(piece));
        stream.chunks(1).for_each(|byte| bytewise.read(byte));
        for other in [cut, bytewise] {
            prop_assert_eq!(whole.answers.escape_ascii().to_string(), other.answers.escape_ascii().to_string());
            prop_assert_eq!(whole.closed, other.closed);
        }
    }
}

#[test]
fn a_long_answer_comes_in_parts() {
    let mut store = Store::new(StoreConfig::default());
    let clock = Clock::default();
    let (value, mut out) = (vec![b'x'; 50_000], Vec::new());
    let (mut set, mut get) = (Vec::new(), b"get".to_vec());
    for n in 0..20 {
        let key = Key::new(format!("key-{n}")).expect("a key");
        get.extend_from_slice(format!(" key-{n}").as_bytes());
        let (mode, flags, exptime, value) = (Mode::Set, 0, 0, &value[..]);
        set.push(Request::new(Command::Put {
            mode,
            key,
            flags,
            exptime,
            value,
        }));
    }
    for request in &mut set {
        assert_eq!(serve(request, &mut store, clock, &mut out), Then::Continue);
    }
    get.extend_from_slice(b"\r\n");
    let (_, request) = Decoder::new(LONGEST).advance(&get);
    let (mut request, mut all, mut parts) = (request.expect("a request"), Vec::new(), 0);
    loop {
        out.clear();
        let then = serve(&mut request, &mut store, clock, &mut out);
        assert!(out.len() < 200_000, "{} bytes at once", out.len());
        all.extend_from_slice(&out);
        parts += 1;
        if then == Then::Continue {
            break;
        }
    }
    assert!(parts > 5, "{parts} parts");
    assert_eq!(all.windows(6).filter(|six| six == b"VALUE ").count(), 20);
    assert!(all.ends_with(b"x\r\nEND\r\n"));
}

#[test]
fn who_sends_a_line_without_end_is_told_so_and_left() {
    let mut server = Server::new();
    server.read(&[b'a'; LONGEST + 1]);
    assert_eq!(
        server.answers,
        format!("{}\r\n", Refusal::LongLine.as_str()).as_bytes()
    );
    assert!(server.closed);
}
