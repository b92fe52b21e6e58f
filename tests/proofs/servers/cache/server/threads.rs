//! The server on real sockets, with threads.

use crate::client::{Client, pass, paused};
use cache::wire::Decoder;
use cache::{Clock, Store, StoreConfig, Tick};
use cache_server::net::{NetConfig, run};
use cache_server::serve;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot;

/// Runs a test with a server in the background.
fn beside(config: NetConfig, test: impl AsyncFnOnce(SocketAddr)) {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    let runtime = runtime.expect("a runtime starts");
    runtime.block_on(with_server(config, test));
}

async fn with_server(config: NetConfig, test: impl AsyncFnOnce(SocketAddr)) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("binds");
    let at = listener.local_addr().expect("has one");
    let (stop, stopped) = oneshot::channel::<()>();
    let server = tokio::spawn(async { run(listener, config, stopped).await });
    test(at).await;
    stop.send(()).expect("the server runs");
    server.await.expect("no panic").expect("no error");
}

async fn tcp(at: SocketAddr) -> Client<TcpStream> {
    let stream = TcpStream::connect(at).await.expect("connects");
    Client { stream }
}

#[test]
fn what_one_thread_stores_all_threads_find() {
    beside(NetConfig::default(), async |at| {
        let mut clients = Vec::new();
        for number in 0..6 {
            let mut client = tcp(at).await;
            let set = format!("set key{number} 0 0 1\r\n{number}\r\n");
            client.ask(set, "STORED\r\n").await;
            clients.push(client);
        }
        for client in &mut clients {
            for number in 0..6 {
                let found = format!("VALUE key{number} 0 1\r\n{number}\r\nEND\r\n");
                client.ask(format!("get key{number}\r\n"), found).await;
            }
        }
        clients[0].ask("flush_all\r\n", "OK\r\n").await;
        clients[1].ask("get key0 key1 key2\r\n", "END\r\n").await;
    });
}

#[test]
fn a_thread_that_comes_a_second_late_is_answered() {
    let mut store = Store::new(StoreConfig::default());
    let mut ask = |line: &[u8], now: u32| {
        let (_, request) = Decoder::new(100).advance(line);
        let mut request = request.expect("it is whole");
        let clock = Clock {
            now: Tick(now),
            began: 0,
        };
        let mut answer = Vec::new();
        let _then = serve(&mut request, &mut store, clock, &mut answer);
        answer
    };
    assert_eq!(ask(b"set k 0 0 1\r\nx\r\n", 6), b"STORED\r\n");
    // It read the clock, and then waited for the store.
    assert_eq!(ask(b"mg k l\r\n", 5), b"HD l0\r\n");
    assert!(ask(b"me k\r\n", 4).starts_with(b"ME k exp=-1 la=0 "));
}

#[test]
fn its_seconds_pass() {
    // Whenever this test waits for an answer, the clock jumps ahead by some seconds as well.
    paused(with_server(NetConfig::default(), async |at| {
        let mut client = tcp(at).await;
        let sets = "set short 0 1 1\r\nx\r\nset long 0 0 1\r\ny\r\n";
        client.ask(sets, "STORED\r\nSTORED\r\n").await;
        pass(Duration::from_secs(3)).await;
        let found = "VALUE long 0 1\r\ny\r\nEND\r\n";
        client.ask("get short long\r\n", found).await;
    }));
}

#[test]
fn a_stop_ends_idle_connections_in_order() {
    let mut client = None;
    beside(NetConfig::default(), async |at| {
        let mut idle = tcp(at).await;
        idle.ask("mn\r\n", "MN\r\n").await;
        client = Some(idle);
    });
    let client = client.expect("it was served");
    let stream = client.stream.into_std().expect("has a socket");
    stream.set_nonblocking(false).expect("can wait");
    let read = std::io::Read::read(&mut &stream, &mut [0; 8]);
    assert_eq!(read.expect("ends in order"), 0);
}

#[test]
fn beyond_the_limit_of_clients_one_is_told_and_closed() {
    let config = NetConfig {
        clients_max: 2,
        ..NetConfig::default()
    };
    beside(config, async |at| {
        let (mut a, mut b) = (tcp(at).await, tcp(at).await);
        a.ask("mn\r\n", "MN\r\n").await;
        b.ask("mn\r\n", "MN\r\n").await;
        let mut c = tcp(at).await;
        assert_eq!(c.rest().await, b"ERROR Too many open connections\r\n");
        drop(a);
        // The server notices it soon.
        loop {
            let mut d = tcp(at).await;
            // A rejected connection may be closed already.
            let _ = tokio::io::AsyncWriteExt::write_all(&mut d.stream, b"quit\r\n").await;
            let mut heard = Vec::new();
            let ended = tokio::io::AsyncReadExt::read_to_end(&mut d.stream, &mut heard).await;
            if ended.is_ok() && heard.is_empty() {
                break;
            }
        }
    });
}
