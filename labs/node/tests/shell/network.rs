//! Messages between nodes over TCP.

use crate::toy::{Hello, Op, Toy, boot, on_disk};
use crate::{folder, local};
use node::Addr;
use node::shell::{Shell, ShellConfig};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

pub const MAX_FRAME: usize = 1024;

pub async fn listener() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("binds");
    let socket = listener.local_addr().expect("has one").to_string();
    (listener, socket)
}

pub fn node_at(me: u32, peers: &[(u32, &String)]) -> Shell<Toy> {
    let mut config = ShellConfig::new(Addr(me));
    config.peers = peers
        .iter()
        .map(|(a, s)| (Addr(*a), (*s).clone()))
        .collect();
    boot(config).expect("boots")
}

#[test]
fn messages_to_an_address_in_this_process_take_no_socket() {
    local(async {
        let one = node_at(1, &[]);
        let (queue, mut routed) = tokio::sync::mpsc::unbounded_channel();
        one.route(Addr(2), move |msg: Hello| {
            queue.send(msg).expect("is taken")
        });
        assert_eq!(one.call(Op::Greet(Addr(2), 7)).await, Ok(7));
        assert_eq!(routed.recv().await, Some(Hello(7)));
    });
}

pub async fn until(mut done: impl FnMut() -> bool) {
    let started = std::time::Instant::now();
    while !done() {
        assert!(started.elapsed().as_secs() < 10, "it never happened");
        tokio::task::yield_now().await;
    }
}

#[test]
fn messages_arrive_in_order_and_a_node_may_write_to_itself() {
    local(async {
        let (listener, socket) = listener().await;
        let one = node_at(1, &[(2, &socket)]);
        let two = node_at(2, &[]);
        let serving = two.clone();
        tokio::task::spawn_local(async move { serving.listen(listener, MAX_FRAME).await });
        for n in 0..100 {
            assert_eq!(one.call(Op::Greet(Addr(2), n)).await, Ok(n));
        }
        assert_eq!(one.call(Op::Greet(Addr(1), 7)).await, Ok(7));
        until(|| two.view().heard.len() == 100 && one.view().heard.len() == 1).await;
        let expected: Vec<_> = (0..100).map(|n| (Addr(1), n)).collect();
        assert_eq!(two.view().heard, expected);
    });
}

#[test]
fn a_peer_that_comes_back_is_reached_again() {
    local(async {
        let (first, socket) = listener().await;
        let one = node_at(1, &[(2, &socket)]);
        let (mut stream, _) = first.accept().await.expect("one connects");
        let mut hello = [0; 8];
        stream.read_exact(&mut hello).await.expect("a hello comes");
        drop((stream, first));
        let again = TcpListener::bind(&socket).await.expect("binds again");
        let two = node_at(2, &[]);
        let serving = two.clone();
        tokio::task::spawn_local(async move { serving.listen(again, MAX_FRAME).await });
        until(|| {
            assert!(one.ask(Op::Greet(Addr(2), 1)).is_ok());
            !two.view().heard.is_empty()
        })
        .await;
    });
}

#[test]
fn what_does_not_fit_a_queue_is_dropped_and_nobody_waits() {
    local(async {
        let (_nobody_accepts, socket) = listener().await;
        let one = node_at(1, &[(2, &socket)]);
        for n in 0..100_000 {
            assert_eq!(one.call(Op::Greet(Addr(2), n)).await, Ok(n));
        }
    });
}

#[test]
fn a_frame_that_is_too_long_or_no_message_ends_its_connection_only() {
    local(async {
        let (listener, socket) = listener().await;
        let two = node_at(2, &[]);
        let serving = two.clone();
        tokio::task::spawn_local(async move { serving.listen(listener, MAX_FRAME).await });
        let bad: [&[u8]; 3] = [
            b"GET / HTTP/1.1\r\n\r\n",
            b"ndw2\x01\0\0\0\xfe\xff\xff\xff",
            {
                // Two bytes where one is a whole message.
                b"ndw2\x01\0\0\0\x02\0\0\0\x01\x01"
            },
        ];
        for bytes in bad {
            let mut stream = TcpStream::connect(&socket).await.expect("connects");
            stream.write_all(bytes).await.expect("writes");
            let mut rest = Vec::new();
            let end = stream.read_to_end(&mut rest).await;
            assert!(rest.iter().all(|byte| *byte == 0), "only acks: {end:?}");
        }
        let mut good = TcpStream::connect(&socket).await.expect("connects");
        for byte in b"ndw2\x01\0\0\0\x01\0\0\0\x2a" {
            good.write_all(&[*byte]).await.expect("writes");
        }
        until(|| two.view().heard == [(Addr(1), 42)]).await;
    });
}

/// Plays a peer: accepts the next connection, and reads its hello.
async fn hello_on(listener: &TcpListener) -> (TcpStream, [u8; 8]) {
    let (mut stream, _) = listener.accept().await.expect("the node connects");
    let mut hello = [0; 8];
    stream.read_exact(&mut hello).await.expect("a hello comes");
    (stream, hello)
}

/// Plays a peer: accepts the next connection, and responds to its hello.
pub async fn welcome(listener: &TcpListener) -> TcpStream {
    let (mut stream, hello) = hello_on(listener).await;
    assert_eq!(&hello, b"ndw2\x01\0\0\0");
    stream.write_u8(0).await.expect("writes");
    stream
}

/// Reads a status or a message, without its length.
pub async fn next_frame(stream: &mut TcpStream) -> Vec<u8> {
    let len = stream
        .read_u32_le()
        .await
        .expect("the connection stays open");
    let mut frame = vec![0; if len == u32::MAX { 9 } else { len as usize }];
    stream.read_exact(&mut frame).await.expect("reads");
    frame
}

#[test]
fn a_silent_connection_is_replaced_as_soon_as_a_new_one_works() {
    local(async {
        let (listener, socket) = listener().await;
        let one = node_at(1, &[(2, &socket)]);
        // It stays open, like a connection whose packets are lost.
        let _silent = welcome(&listener).await;
        let mut new = welcome(&listener).await;
        next_frame(&mut new).await;
        assert_eq!(one.call(Op::Greet(Addr(2), 7)).await, Ok(7));
        while next_frame(&mut new).await != [7] {}
    });
}

#[test]
fn a_connection_that_echoes_the_hello_is_closed() {
    local(async {
        let (listener, socket) = listener().await;
        let _one = node_at(1, &[(2, &socket)]);
        // This is what a socket hears if it's connected to itself.
        let (mut echo, hello) = hello_on(&listener).await;
        echo.write_all(&hello).await.expect("writes");
        assert!(echo.read_u8().await.is_err(), "it's closed unused");
    });
}

#[test]
fn a_slow_peer_keeps_its_connection() {
    local(async {
        let (listener, socket) = listener().await;
        let one = node_at(1, &[(2, &socket)]);
        let mut first = welcome(&listener).await;
        // The peer wakes up after the node has tried a second connection, and responds on both.
        let (mut second, _) = hello_on(&listener).await;
        first.write_u8(0).await.expect("writes");
        second.write_u8(0).await.expect("writes");
        assert!(second.read_u8().await.is_err(), "it's closed unused");
        assert_eq!(one.call(Op::Greet(Addr(2), 7)).await, Ok(7));
        while next_frame(&mut first).await != [7] {}
    });
}

#[test]
fn a_peer_gets_receipts_while_its_bytes_arrive() {
    local(async {
        let (listener, socket) = listener().await;
        let two = node_at(2, &[]);
        tokio::task::spawn_local(async move { two.listen(listener, MAX_FRAME).await });
        let mut stream = TcpStream::connect(&socket).await.expect("connects");
        // The hello, a length, and then a message that trickles in.
        for part in [&b"ndw2\x01\0\0\0"[..], b"\x09\0\0\0", b"\x01", b"\x01"] {
            stream.write_all(part).await.expect("writes");
            assert_eq!(stream.read_u8().await.expect("a receipt comes"), 0);
        }
    });
}

#[test]
fn a_peer_that_hung_up_gets_another_hello() {
    local(async {
        let (listener, socket) = listener().await;
        let _one = node_at(1, &[(2, &socket)]);
        drop(hello_on(&listener).await);
        next_frame(&mut welcome(&listener).await).await;
    });
}

#[test]
fn messages_for_peers_do_not_pile_up_behind_a_hung_disk() {
    let folder = folder();
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().max_blocking_threads(1).build();
    tokio::task::LocalSet::new().block_on(&runtime.expect("starts"), async {
        let (listener, socket) = listener().await;
        let (mut config, two) = (on_disk(folder.path()), node_at(2, &[]));
        config.peers.insert(Addr(2), socket);
        let (one, serving) = (boot(config).expect("boots"), two.clone());
        // The disk needs the only thread, so it's stuck until we let go.
        let (unblock, blocked) = std::sync::mpsc::channel();
        let blocker = tokio::task::spawn_blocking(move || blocked.recv());
        let ask = |op| drop(one.ask(op).expect("it runs"));
        ask(Op::Append(0));
        // The sync leaves the queue when the disk takes its batch.
        until(|| is_ready(one.room(2))).await;
        ask(Op::Greet(Addr(2), 1));
        tokio::time::pause();
        tokio::time::advance(std::time::Duration::from_secs(10)).await;
        tokio::time::resume();
        ask(Op::Greet(Addr(2), 2));
        ask(Op::Greet(Addr(0), 2));
        unblock.send(()).expect("it waits");
        blocker.await.expect("no panic").expect("it was told");
        assert_eq!(one.call(Op::Echo(0)).await, Ok(0));
        ask(Op::Greet(Addr(2), 3));

        tokio::task::spawn_local(async move { serving.listen(listener, MAX_FRAME).await });
        until(|| two.view().heard.contains(&(Addr(0), 3))).await;
        assert_eq!(two.view().heard, [(Addr(0), 1), (Addr(0), 3)]);
        until(|| one.view().heard == [(Addr(0), 2)]).await;
    });
}

fn is_ready(future: impl Future) -> bool {
    let mut cx = std::task::Context::from_waker(std::task::Waker::noop());
    std::pin::pin!(future).poll(&mut cx).is_ready()
}
