//! Stage 5: frames over a byte stream, and a connection pool. Time is paused: it jumps ahead
//! whenever all tasks wait.

use crate::support::fake_server::FakeServer;
use dist_rpc::frame::{Frame, MAX_LEN, parse};
use dist_rpc::pool::{Connection, Pool};
use sim::{Test, grade, ms};
use std::io::{self, ErrorKind};
use std::pin::Pin;
use tokio::time::{Instant, sleep, timeout};
use tokio_test::io::Builder;

const REPLY_FIDELITY: &str = "A-I2 ReplyFidelity";
const COMPLETION: &str = "A-I3 Completion";
const CHUNK_INVARIANCE: &str = "A-I7 ChunkInvariance";
const BOUNDED_POOL: &str = "A-I8 BoundedPool";

/// Runs a graded test on a runtime with paused time. That needs tokio's `test-util` feature, which
/// `full` doesn't include.
#[track_caller]
fn grade_async(invariant: &'static str, body: impl AsyncFnOnce(&mut Test)) {
    grade(invariant, |t| {
        let ended = ends(Box::pin(body(t)));
        let text = "a call is stuck. It may be waiting for bytes that it already has, for a reply \
                    that never comes, or for a slot in the pool that an earlier call didn't free";
        t.check(ended, text);
    });
}

/// Returns whether the future finishes within an hour. It's boxed so that the runtime is only
/// compiled once for all the tests.
fn ends(body: Pin<Box<dyn Future<Output = ()> + '_>>) -> bool {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_time().start_paused(true).build().expect("a runtime");
    runtime.block_on(async { timeout(ms(3_600_000), body).await }).is_ok()
}

/// Reduces an I/O error to its kind, so that results can be compared.
fn kind<T>(result: io::Result<T>) -> Result<T, ErrorKind> {
    result.map_err(|error| error.kind())
}

fn simple(word: &str) -> Result<Frame, ErrorKind> {
    Ok(Frame::Simple(word.to_owned()))
}

/// Formats the first 40 bytes as a quoted, escaped string.
fn shown(bytes: &[u8]) -> String {
    let more = if bytes.len() > 40 { "…" } else { "" };
    format!("\"{}{more}\"", bytes[..bytes.len().min(40)].escape_ascii())
}

fn examples() -> Vec<(&'static [u8], Frame)> {
    vec![
        (b"+OK\r\n", Frame::Simple("OK".into())),
        (b":42\r\n", Frame::Integer(42)),
        (b"$5\r\nhello\r\n", Frame::Bulk(b"hello".into())),
        (b"-ERR no such key\r\n", Frame::Error("ERR no such key".into())),
        (b":-9223372036854775808\r\n", Frame::Integer(i64::MIN)),
        (b"$-1\r\n", Frame::Null),
        (b"$0\r\n\r\n", Frame::Bulk(Vec::new())),
        (b"$6\r\n\xff\r\n:1\r\r\n", Frame::Bulk(b"\xff\r\n:1\r".into())),
        (b"+\r\n", Frame::Simple(String::new())),
        (b"+caf\xc3\xa9\r\n", Frame::Simple("café".into())),
    ]
}

#[test]
fn each_type_of_frame_is_parsed() {
    grade(CHUNK_INVARIANCE, |t| {
        for (bytes, frame) in examples() {
            for behind in [&b""[..], b"+next\r\n", b"\xff"] {
                let input = [bytes, behind].concat();
                let wanted = Ok(Some((frame.clone(), bytes.len())));
                let text = format!("parse({}) (frame, bytes used)", shown(&input));
                t.check_eq(kind(parse(&input)), wanted, text);
            }
        }
    });
}

#[test]
fn an_incomplete_frame_isnt_an_error() {
    grade(CHUNK_INVARIANCE, |t| {
        for (bytes, _) in examples() {
            for part in (0..bytes.len()).map(|length| &bytes[..length]) {
                let text = format!("{} is only the start of {}", shown(part), shown(bytes));
                t.check_eq(kind(parse(part)), Ok(None), text);
            }
        }
    });
}

#[test]
fn invalid_and_oversized_frames_are_rejected() {
    grade(CHUNK_INVARIANCE, |t| {
        let line = |length: usize| format!("+{}\r\n", "x".repeat(length - 3)).into_bytes();
        let bulk = format!("${MAX_LEN}\r\n{}\r\n", "x".repeat(MAX_LEN)).into_bytes();
        for largest in [line(MAX_LEN), bulk] {
            let length = kind(parse(&largest)).map(|frame| frame.map(|(_, length)| length));
            let text = format!("{} is just within MAX_LEN; its length", shown(&largest));
            t.check_eq(length, Ok(Some(largest.len())), text);
        }
        let too_long = format!("${}\r\n", MAX_LEN + 1);
        let invalid: [(&[u8], &str); 12] = [
            (b"?1\r\n", "has an unknown first byte"),
            (b"\r\n", "has an unknown first byte"),
            (b"\xc3\xa9\r\n", "has an unknown first byte"),
            (b"+\xff\r\n", "is not UTF-8"),
            (b":12a\r\n", "has no number"),
            (b"$\r\n", "has no number"),
            (b"$-2\r\n", "has a length below -1"),
            (too_long.as_bytes(), "has a length above MAX_LEN"),
            (b"$18446744073709551615\r\n", "has a length above MAX_LEN"),
            (b"$2\r\nabcd\r\n", "has no line ending after its content"),
            (&line(MAX_LEN + 1), "has no line ending in its first MAX_LEN bytes"),
            (&line(MAX_LEN + 2)[..MAX_LEN], "has no line ending in its first MAX_LEN bytes"),
        ];
        for (bytes, why) in invalid {
            let length = kind(parse(bytes)).map(|frame| frame.map(|(_, length)| length));
            t.check_eq(length, Err(ErrorKind::InvalidData), format!("{} {why}", shown(bytes)));
        }
    });
}

/// Checks that a connection receives the frames `wanted` from a stream whose reads return `chunks`.
async fn expect_frames(t: &mut Test, chunks: &[&[u8]], wanted: &[Frame]) {
    let mut stream = Builder::new();
    for chunk in chunks {
        stream.read(chunk);
    }
    let mut connection = Connection::new(FakeServer::default().watch(stream.build()));
    let reads: Vec<String> = chunks.iter().take(3).map(|chunk| shown(chunk)).collect();
    for (index, frame) in wanted.iter().enumerate() {
        let text = format!("the first reads return {}; reply {}", reads.join(", "), index + 1);
        t.check_eq(kind(connection.receive().await), Ok(frame.clone()), text);
    }
}

#[test]
fn a_reply_may_arrive_in_pieces() {
    grade_async(CHUNK_INVARIANCE, async |t| {
        for (bytes, frame) in examples() {
            let wanted = [frame];
            for cut in 1..bytes.len() {
                expect_frames(t, &[&bytes[..cut], &bytes[cut..]], &wanted).await;
            }
            expect_frames(t, &bytes.chunks(1).collect::<Vec<_>>(), &wanted).await;
        }
        let large = format!("${MAX_LEN}\r\n{}\r\n", "x".repeat(MAX_LEN));
        expect_frames(t, &[large.as_bytes()], &[Frame::Bulk(vec![b'x'; MAX_LEN])]).await;
    });
}

#[test]
fn one_read_may_contain_several_replies() {
    grade_async(CHUNK_INVARIANCE, async |t| {
        let (parts, frames): (Vec<&[u8]>, Vec<Frame>) = examples().into_iter().unzip();
        let bytes = parts.concat();
        for size in (1..=bytes.len()).rev() {
            expect_frames(t, &bytes.chunks(size).collect::<Vec<_>>(), &frames).await;
        }
    });
}

#[test]
fn a_broken_stream_is_an_error() {
    grade_async(COMPLETION, async |t| {
        let reset = || io::Error::from(ErrorKind::ConnectionReset);
        let streams = [
            (Builder::new().build(), ErrorKind::UnexpectedEof, "ends right away"),
            (
                Builder::new().read(b"$5\r\nhe").build(),
                ErrorKind::UnexpectedEof,
                "ends in the middle of a frame",
            ),
            (
                Builder::new().read(b"?\r\n").build(),
                ErrorKind::InvalidData,
                "contains an invalid frame",
            ),
            (Builder::new().read_error(reset()).build(), ErrorKind::ConnectionReset, "is reset"),
        ];
        for (stream, wanted, what) in streams {
            let mut connection = Connection::new(FakeServer::default().watch(stream));
            t.check_eq(kind(connection.receive().await), Err(wanted), format!("the stream {what}"));
        }
    });
}

fn pool(size: usize) -> (Pool<FakeServer>, FakeServer) {
    let server = FakeServer::default();
    (Pool::new(server.clone(), size), server)
}

/// Makes a call that the server answers immediately, and checks that it gets its own reply without
/// waiting.
async fn expect_echo(t: &mut Test, pool: &Pool<FakeServer>, word: &str, after: &str) {
    let reply = timeout(ms(5), pool.call(&["ECHO", word])).await;
    t.check(reply.is_ok(), format!("after {after}, the next call had to wait"));
    if let Ok(reply) = reply {
        t.check_eq(kind(reply), simple(word), format!("after {after}, the reply to ECHO {word}"));
    }
}

#[test]
fn a_connection_is_reused() {
    grade_async(BOUNDED_POOL, async |t| {
        let (pool, server) = pool(3);
        expect_echo(t, &pool, "alice", "the start").await;
        let refusal = Ok(Frame::Error("ERR".into()));
        t.check_eq(
            kind(pool.call(&["DANCE"]).await),
            refusal,
            "an error reply should be returned like any other reply",
        );
        expect_echo(t, &pool, "bob", "an error reply").await;
        let opened = server.stats().opened;
        t.check_eq(opened, 1, "connections opened for three calls in a row");
    });
}

#[test]
fn calls_wait_when_all_the_connections_are_busy() {
    grade_async(BOUNDED_POOL, async |t| {
        let (pool, server) = pool(2);
        let start = Instant::now();
        let call = async |word| (kind(pool.call(&["ECHO", word, "100"]).await), word);
        let replies = tokio::join!(call("a"), call("b"), call("c"), call("d"), call("e"));
        for (reply, word) in <[_; 5]>::from(replies) {
            t.check_eq(reply, simple(word), format!("the reply to ECHO {word}"));
        }
        let most = server.stats().most_open;
        t.check_eq(
            most,
            2,
            "five callers share a pool of size 2; connections open at the same time",
        );
        let text = "five calls of 100 ms on two connections; simulated time until the last reply";
        t.check_eq(start.elapsed(), ms(300), text);
    });
}

#[test]
fn an_error_closes_the_connection_and_frees_its_place() {
    grade_async(BOUNDED_POOL, async |t| {
        let (pool, server) = pool(1);
        server.stats().refusals = 1;
        let refused = kind(pool.call(&["ECHO", "alice"]).await);
        t.check_eq(refused, Err(ErrorKind::ConnectionRefused), "the server refuses the connection");
        expect_echo(t, &pool, "bob", "a refused connection").await;
        for (fault, wanted) in
            [("close", ErrorKind::UnexpectedEof), ("junk", ErrorKind::InvalidData)]
        {
            let reply = kind(pool.call(&["ECHO", "carol", fault]).await);
            t.check_eq(
                reply,
                Err(wanted),
                "the server closes the connection or sends an invalid frame",
            );
            expect_echo(t, &pool, "dave", &format!("the error {wanted:?}")).await;
        }
        let commands = server.stats().commands.len();
        let most = server.stats().most_open;
        t.check_eq(commands, 5, "`call` sends each command once; commands that reached the server");
        t.check_eq(most, 1, "the pool has size 1; connections open at the same time");
    });
}

#[test]
fn a_canceled_calls_reply_doesnt_reach_the_next_call() {
    grade_async(REPLY_FIDELITY, async |t| {
        for (delay, pause) in [("50", 100), ("50", 0), ("never", 0)] {
            let (pool, _) = pool(1);
            let cancelled = timeout(ms(10), pool.call(&["ECHO", "alice", delay])).await;
            t.check(cancelled.is_err(), "the call returned before the server had replied");
            sleep(ms(pause)).await;
            expect_echo(t, &pool, "bob", "the canceled call ECHO alice").await;
        }
    });
}

#[test]
fn a_call_can_be_canceled_at_any_await() {
    grade_async(REPLY_FIDELITY, async |t| {
        for polls in 0..20 {
            let (pool, server) = pool(1);
            let mut call = tokio_test::task::spawn(pool.call(&["ECHO", "a long word for alice"]));
            for _ in 0..polls {
                if call.poll().is_ready() {
                    break;
                }
                tokio::task::yield_now().await;
            }
            drop(call);
            expect_echo(t, &pool, "bob", &format!("a call that was dropped after {polls} polls"))
                .await;
            let most = server.stats().most_open;
            t.check_eq(most, 1, "the pool has size 1; connections open at the same time");
        }
    });
}

#[test]
fn a_caller_may_give_up_while_it_waits_for_a_connection() {
    grade_async(BOUNDED_POOL, async |t| {
        let (pool, server) = pool(1);
        let later = async |word, patience| {
            sleep(ms(1)).await;
            timeout(patience, pool.call(&["ECHO", word])).await.ok().map(kind)
        };
        let slow = pool.call(&["ECHO", "alice", "100"]);
        let (alice, bob, carol) = tokio::join!(slow, later("bob", ms(10)), later("carol", ms(200)));
        t.check_eq(kind(alice), simple("alice"), "alice has the only connection; her reply");
        t.check_eq(bob, None, "bob gives up before the connection is free; his reply");
        t.check_eq(carol, Some(simple("carol")), "carol waits behind bob; her reply");
        let commands = server.stats().commands.len();
        t.check_eq(
            commands,
            2,
            "bob's command should never be sent; commands that reached the server",
        );
    });
}

#[test]
fn an_attempt_that_fails_is_retried() {
    grade_async(COMPLETION, async |t| {
        let cases: [(&[&str], _, usize, u64); 5] = [
            (&["ECHO", "a", "20"], simple("a"), 1, 20),
            (&["ECHO", "b", "never", "close", "20"], simple("b"), 3, 120),
            (&["ECHO", "c", "close", "never"], Err(ErrorKind::TimedOut), 3, 200),
            (&["ECHO", "d", "never", "close"], Err(ErrorKind::UnexpectedEof), 3, 100),
            (&["DANCE"], Ok(Frame::Error("ERR".into())), 1, 0),
        ];
        for (command, wanted, attempts, millis) in cases {
            let (pool, server) = pool(1);
            let start = Instant::now();
            let reply = kind(pool.call_with_retries(command, ms(100), 3).await);
            let case = format!("3 attempts of 100 ms for {command:?}");
            t.check_eq(reply, wanted, format!("{case}; the result"));
            let arrived = server.stats().commands.len();
            t.check_eq(arrived, attempts, format!("{case}; commands that reached the server"));
            t.check_eq(
                start.elapsed(),
                ms(millis),
                format!("{case}; simulated time until the result"),
            );
        }
    });
}

#[test]
fn the_timeout_includes_the_wait_for_a_connection() {
    grade_async(COMPLETION, async |t| {
        let (pool, _) = pool(1);
        let impatient = async {
            sleep(ms(1)).await;
            kind(pool.call_with_retries(&["ECHO", "bob"], ms(100), 2).await)
        };
        let (_, bob) = tokio::join!(pool.call(&["ECHO", "alice", "500"]), impatient);
        let text = "the only connection is busy for 500 ms; the result of 2 attempts of 100 ms";
        t.check_eq(bob, Err(ErrorKind::TimedOut), text);
    });
}

#[test]
fn the_reply_to_a_retry_does_not_reach_the_next_caller() {
    grade_async(REPLY_FIDELITY, async |t| {
        let (pool, _) = pool(1);
        let reply = pool.call_with_retries(&["ECHO", "alice", "150", "0"], ms(100), 3).await;
        t.check_eq(kind(reply), simple("alice"), "the first attempt is slow; the result");
        expect_echo(t, &pool, "bob", "a retried ECHO alice").await;
    });
}
