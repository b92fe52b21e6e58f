//! `balance` on sockets, with our registry and with backends of these tests.

use crate::support::{ask, done, with_server};
use hash_ring_server::client::{Client, Told};
use hash_ring_server::proxy::{KeyBy, Mode, ProxyConfig, run};
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot;
use tokio::task::{JoinHandle, spawn_local, yield_now};
use tokio::time::timeout;

/// How a backend handles a request.
#[derive(Clone, Copy, PartialEq)]
enum Does {
    /// Answers with its name.
    Answers,
    /// Reads it and closes the connection.
    Hangs,
    /// Sends half an answer and closes.
    Halves,
    /// Answers with a body that is too long to be read whole.
    Streams,
    /// Answers with its name before the request's body has come.
    Interrupts,
}

pub struct Backend {
    does: Rc<Cell<Does>>,
    /// The heads of its requests, without the probes.
    heard: Rc<RefCell<Vec<String>>>,
    task: JoinHandle<()>,
}

const LONG: usize = 1_000_000;

/// A backend that is registered as an instance of `web`.
pub async fn backend(registry: &mut Client, name: &'static str) -> Backend {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let does = Rc::new(Cell::new(Does::Answers));
    let heard = Rc::new(RefCell::new(Vec::new()));
    let (how, kept) = (Rc::clone(&does), Rc::clone(&heard));
    let task = spawn_local(async move {
        let mut connections = tokio::task::JoinSet::new();
        while let Ok((stream, _)) = listener.accept().await {
            connections.spawn_local(talk(stream, name, Rc::clone(&how), Rc::clone(&kept)));
        }
    });
    let body = format!(r#"{{"Name":"web","ID":"{name}","Address":"127.0.0.1","Port":{port}}}"#);
    done(registry, "PUT", "/v1/agent/service/register", &body).await;
    Backend { does, heard, task }
}

async fn talk(
    mut stream: TcpStream,
    name: &'static str,
    does: Rc<Cell<Does>>,
    heard: Rc<RefCell<Vec<String>>>,
) {
    let mut bytes = Vec::new();
    loop {
        let Some(end) = bytes.windows(4).position(|window| window == b"\r\n\r\n") else {
            match stream.read_buf(&mut bytes).await {
                Ok(1..) => continue,
                _ => return,
            }
        };
        let head = String::from_utf8_lossy(&bytes[..end]).to_lowercase();
        bytes.drain(..end + 4);
        let length = head
            .split("content-length: ")
            .nth(1)
            .and_then(|rest| rest.lines().next());
        let length: usize = match does.get() {
            Does::Interrupts => 0,
            _ => length.and_then(|length| length.parse().ok()).unwrap_or(0),
        };
        while bytes.len() < length {
            if stream.read_buf(&mut bytes).await.unwrap_or(0) == 0 {
                return;
            }
        }
        bytes.drain(..length);
        let probe = head.starts_with("head ");
        if !probe {
            heard.borrow_mut().push(format!("{head}\r\nbody: {length}"));
        }
        let (length, body) = match does.get() {
            Does::Hangs => return,
            Does::Halves => (name.len() + 1, name.to_string()),
            Does::Answers | Does::Interrupts => (name.len(), name.to_string()),
            Does::Streams => (LONG, "x".repeat(LONG)),
        };
        let body = if probe { String::new() } else { body };
        let answer = format!(
            "HTTP/1.1 200 OK\r\nContent-Length: {length}\r\nConnection: keep-alive\r\nX-By: {name}\r\n\r\n{body}"
        );
        if stream.write_all(answer.as_bytes()).await.is_err() || does.get() == Does::Halves {
            return;
        }
    }
}

/// A balancer in front of the registry's `web`.
pub struct Front {
    pub address: String,
    stop: oneshot::Sender<()>,
    task: JoinHandle<()>,
}

pub async fn front(registry: &str, change: impl FnOnce(&mut ProxyConfig)) -> Front {
    let mut config = ProxyConfig::new(registry, "web");
    config.balancer.probe_every = Duration::from_millis(20);
    change(&mut config);
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    let (stop, stopped) = oneshot::channel::<()>();
    let task =
        spawn_local(async move { run(listener, config, stopped).await.expect("a good end") });
    Front {
        address,
        stop,
        task,
    }
}

/// Sends requests until the balancer knows its backends.
pub async fn ready(front: &Front) -> Client {
    let mut client = Client::new(&front.address);
    while ask(&mut client, "GET", "/", "").await.status == 503 {
        yield_now().await;
    }
    client
}

/// The backend that answers for each of many keys.
pub async fn owners(client: &mut Client) -> Vec<String> {
    let mut owners = Vec::new();
    for key in 0..30 {
        owners.push(done(client, "GET", &format!("/key/{key}"), "").await.text());
    }
    owners
}

fn heard(backend: &Backend) -> Vec<String> {
    backend.heard.borrow().clone()
}

#[test]
fn a_key_has_one_backend_and_a_dead_one_costs_no_request() {
    with_server(|registry| async move {
        let mut consul = Client::new(&registry);
        let (a, _b) = (
            backend(&mut consul, "a").await,
            backend(&mut consul, "b").await,
        );
        let _c = backend(&mut consul, "c").await;
        let front = front(&registry, |_| {}).await;
        let mut client = ready(&front).await;
        let mut all = owners(&mut client).await;
        while all.iter().collect::<BTreeSet<_>>().len() < 3 {
            all = owners(&mut client).await;
        }
        assert_eq!(owners(&mut client).await, all);
        a.task.abort();
        let _aborted = a.task.await;
        for (before, now) in all.iter().zip(owners(&mut client).await) {
            assert_ne!(now, "a");
            assert!(
                before == "a" || *before == now,
                "a key of {before} went to {now}"
            );
        }
    });
}

#[test]
fn what_may_not_be_done_twice_is_sent_once() {
    with_server(|registry| async move {
        let mut consul = Client::new(&registry);
        let (a, b) = (
            backend(&mut consul, "a").await,
            backend(&mut consul, "b").await,
        );
        let front = front(&registry, |config| config.balancer.eject_after = 1_000).await;
        let mut client = ready(&front).await;
        for wrong in [Does::Hangs, Does::Halves] {
            for backend in [&a, &b] {
                backend.does.set(wrong);
                backend.heard.borrow_mut().clear();
            }
            let told = ask(&mut client, "POST", "/order", "one").await;
            assert_eq!(told.status, 502, "{}", told.text());
            assert_eq!(heard(&a).len() + heard(&b).len(), 1);
            // A PUT with a small body is sent to the other backend, with its whole body.
            for backend in [&a, &b] {
                backend.heard.borrow_mut().clear();
            }
            assert_eq!(ask(&mut client, "PUT", "/order", "two").await.status, 503);
            let all = [heard(&a), heard(&b)].concat();
            assert_eq!(all.len(), 2);
            assert!(all.iter().all(|head| head.ends_with("body: 3")), "{all:?}");
        }
    });
}

#[test]
fn a_backend_that_fails_is_out_until_it_answers_a_probe() {
    with_server(|registry| async move {
        let mut consul = Client::new(&registry);
        let (a, _b) = (
            backend(&mut consul, "a").await,
            backend(&mut consul, "b").await,
        );
        let front = front(&registry, |_| {}).await;
        let mut client = ready(&front).await;
        while !owners(&mut client).await.contains(&"a".to_string()) {}
        a.does.set(Does::Hangs);
        assert!(!owners(&mut client).await.contains(&"a".to_string()));
        let tried = heard(&a).len();
        owners(&mut client).await;
        assert_eq!(heard(&a).len(), tried, "it is out, and gets no request");
        a.does.set(Does::Answers);
        while !owners(&mut client).await.contains(&"a".to_string()) {}
    });
}

#[test]
fn long_bodies_pass_through_both_ways() {
    with_server(|registry| async move {
        let mut consul = Client::new(&registry);
        let a = backend(&mut consul, "a").await;
        let front = front(&registry, |_| {}).await;
        let mut client = ready(&front).await;
        a.does.set(Does::Streams);
        for _ in 0..3 {
            let told = done(&mut client, "POST", "/up", &"y".repeat(LONG)).await;
            assert_eq!(told.body.len(), LONG);
        }
        let last = heard(&a).pop().expect("a request");
        assert!(last.ends_with(&format!("body: {LONG}")), "{last}");
    });
}

/// The first part of a request with a long body.
async fn upload(front: &Front, path: &str) -> TcpStream {
    let stream = TcpStream::connect(&front.address).await;
    let mut stream = stream.expect("a connection");
    let begins = format!("POST {path} HTTP/1.1\r\nHost: web\r\nContent-Length: {LONG}\r\n\r\nabc");
    stream.write_all(begins.as_bytes()).await.expect("written");
    stream
}

#[test]
fn a_slow_upload_holds_up_nobody_else() {
    with_server(|registry| async move {
        let mut consul = Client::new(&registry);
        let a = backend(&mut consul, "a").await;
        let front = front(&registry, |_| {}).await;
        let mut client = ready(&front).await;
        a.does.set(Does::Interrupts);
        let mut slow = upload(&front, "/up").await;
        let mut answer = [0; 12];
        slow.read_exact(&mut answer).await.expect("an answer");
        assert_eq!(&answer, b"HTTP/1.1 200");
        a.does.set(Does::Answers);
        let other = done(&mut client, "GET", "/", "");
        let other = timeout(Duration::from_secs(20), other).await;
        assert_eq!(other.expect("an answer").text(), "a");
    });
}

#[test]
fn a_client_that_breaks_off_says_nothing_of_the_backend() {
    with_server(|registry| async move {
        let mut consul = Client::new(&registry);
        let (_a, _b) = (
            backend(&mut consul, "a").await,
            backend(&mut consul, "b").await,
        );
        let front = front(&registry, |config| {
            config.balancer.eject_after = 1;
            config.balancer.probe_every = Duration::from_secs(3600);
        })
        .await;
        let mut client = ready(&front).await;
        let all = owners(&mut client).await;
        for key in 0..30 {
            let mut broken_off = upload(&front, &format!("/key/{key}")).await;
            broken_off.shutdown().await.expect("half closed");
            let mut answer = Vec::new();
            // The connection ends when the proxy has noticed this, with an answer or without one.
            let _ = broken_off.read_to_end(&mut answer).await;
        }
        assert_eq!(owners(&mut client).await, all);
    });
}

#[test]
fn what_belongs_to_one_connection_stays_there() {
    with_server(|registry| async move {
        let mut consul = Client::new(&registry);
        let a = backend(&mut consul, "a").await;
        let front = front(&registry, |config| {
            config.key = KeyBy::Field("x-user".into())
        })
        .await;
        ready(&front).await;
        let mut stream = TcpStream::connect(&front.address)
            .await
            .expect("a connection");
        let request = "GET /mine HTTP/1.1\r\nHost: web\r\nConnection: close, X-Own\r\nX-Own: 1\r\nX-User: u\r\n\r\n";
        stream.write_all(request.as_bytes()).await.expect("written");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await.expect("an answer");
        assert!(
            answer.ends_with("\r\n\r\na") && !answer.contains("keep-alive"),
            "{answer}"
        );
        let head = heard(&a).pop().expect("a request");
        assert!(
            head.contains("x-forwarded-for: 127.0.0.1") && head.contains("host: web"),
            "{head}"
        );
        assert!(
            !head.contains("x-own") && !head.contains("connection:"),
            "{head}"
        );
    });
}

#[test]
fn a_deregistered_backend_finishes_what_it_has_and_gets_nothing_new() {
    with_server(|registry| async move {
        let mut consul = Client::new(&registry);
        let (a, _b) = (
            backend(&mut consul, "a").await,
            backend(&mut consul, "b").await,
        );
        let front = front(&registry, |_| {}).await;
        let mut client = ready(&front).await;
        while !owners(&mut client).await.contains(&"a".to_string()) {}
        done(&mut consul, "PUT", "/v1/agent/service/deregister/a", "").await;
        while owners(&mut client).await.contains(&"a".to_string()) {}
        let before = heard(&a).len();
        owners(&mut client).await;
        assert_eq!(heard(&a).len(), before);
        // When the proxy stops, it closes idle connections and accepts no new ones.
        front.stop.send(()).expect("it runs");
        front.task.await.expect("no panic");
        let refused: Result<Told, _> = Client::new(&front.address).ask("GET", "/", "").await;
        assert!(refused.is_err());
    });
}

#[test]
fn bytes_are_carried_without_http_too() {
    with_server(|registry| async move {
        let mut consul = Client::new(&registry);
        let (_a, b) = (
            backend(&mut consul, "a").await,
            backend(&mut consul, "b").await,
        );
        b.task.abort();
        let _aborted = b.task.await;
        let front = front(&registry, |config| config.mode = Mode::Tcp).await;
        // Until the balancer knows the backends, a connection ends without an answer.
        loop {
            let told = Client::new(&front.address).ask("GET", "/", "").await;
            if let Ok(told) = told {
                assert_eq!(told.text(), "a");
                break;
            }
        }
    });
}
