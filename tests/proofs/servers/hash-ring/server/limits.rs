//! The registry at its limits.

use crate::gateway::head;
use crate::support::{ask, done, register, with};
use hash_ring_server::client::Client;
use hash_ring_server::consul::{Answer, ConsulConfig, ConsulNode, MAX_VALUE, Request, decode};
use hash_ring_server::net::NetConfig;
use node::Addr;
use node::shell::{Asked, Shell, ShellConfig};
use serde_json::json;
use std::sync::Arc;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpSocket, TcpStream};
use tokio::task::{JoinSet, LocalSet};

async fn connect_with_small_buffer(address: &str) -> TcpStream {
    let socket = TcpSocket::new_v4().expect("a socket");
    socket.set_recv_buffer_size(4096).expect("it can be set");
    let stream = socket.connect(address.parse().expect("an address")).await;
    stream.expect("connects")
}

#[test]
fn a_full_registry_accepts_a_registration_that_it_already_has() {
    let mut config = NetConfig::default();
    config.consul.max_entries = 1;
    with(config, |address| async move {
        let mut client = Client::new(&address);
        register(&mut client, "a").await;
        register(&mut client, "a").await;
        let other = r#"{"Name":"web","ID":"b"}"#;
        let told = ask(&mut client, "PUT", "/v1/agent/service/register", other).await;
        assert_eq!(told.status, 500, "{}", told.text());
    });
}

/// This would take hours if every request went through all instances or all sessions.
#[tokio::test(start_paused = true)]
async fn the_registry_can_be_filled_to_its_limits() {
    let fill = async {
        let config = Arc::new(ConsulConfig::default());
        let most = config.max_entries;
        let shell = Shell::<ConsulNode>::boot(ShellConfig::new(Addr(0)), config).expect("boots");
        let session = decode("PUT", "/v1/session/create", "", br#"{"TTL":"1h"}"#);
        let body = br#"{"Name":"web","Check":{"TTL":"1h","Status":"passing"}}"#;
        let mut instance = decode("PUT", "/v1/agent/service/register", "", body);
        for number in 0..=most {
            if let Ok(Request::Register {
                service, checks, ..
            }) = &mut instance
            {
                (service.id, checks[0].id) = (number.to_string(), number.to_string());
            }
            for request in [&session, &instance] {
                let reply = shell.call(request.clone().expect("it's valid")).await;
                assert_eq!(reply.expect("it runs").answer.is_ok(), number < most);
            }
        }
    };
    LocalSet::new().run_until(fill).await;
}

#[test]
fn waiting_queries_leave_room_for_other_connections() {
    let config = NetConfig::default();
    assert!(config.max_clients > config.consul.max_waiting);
}

#[test]
fn large_unread_responses_have_a_common_limit() {
    let config = NetConfig {
        max_unread: 1 << 20,
        write_timeout: std::time::Duration::from_secs(3600),
        ..NetConfig::default()
    };
    with(config, |address| async move {
        let mut client = Client::new(&address);
        // Together, they're far more than the socket's buffers can hold.
        for key in 0..32 {
            let value = "x".repeat(MAX_VALUE);
            done(&mut client, "PUT", &format!("/v1/kv/{key}"), &value).await;
        }
        let mut slow = connect_with_small_buffer(&address).await;
        let request = b"GET /v1/kv/?recurse HTTP/1.1\r\nHost: consul\r\n\r\n";
        slow.write_all(request).await.expect("written");
        assert!(head(&mut slow).await.expect("a head").contains("200 ok"));

        assert_eq!(ask(&mut client, "GET", "/v1/kv/0", "").await.status, 503);
        register(&mut client, "small-requests-still-work").await;
        drop(slow);
        while ask(&mut client, "GET", "/v1/kv/0?raw", "").await.status == 503 {}
    });
}

#[test]
fn the_queries_that_one_change_wakes_share_their_response() {
    const WATCHERS: usize = 8;
    let mut config = NetConfig {
        max_unread: 1 << 20,
        write_timeout: std::time::Duration::from_secs(3600),
        ..NetConfig::default()
    };
    config.consul.max_waiting = WATCHERS;
    with(config, |address| async move {
        let mut client = Client::new(&address);
        let list = "/v1/health/service/web";
        let index = done(&mut client, "GET", list, "").await.index;
        let query = format!("{list}?index={}", index.expect("an index"));

        // One of these is rejected, which tells us that the others are waiting.
        let mut heads = JoinSet::new();
        for number in 0..=WATCHERS {
            let request = format!(
                "GET {query}&wait={}s HTTP/1.1\r\nHost: c\r\n\r\n",
                500 + number
            );
            let mut slow = connect_with_small_buffer(&address).await;
            slow.write_all(request.as_bytes()).await.expect("written");
            heads.spawn_local(async move { (head(&mut slow).await.expect("a head"), slow) });
        }
        let (rejected, _) = heads.join_next().await.expect("one").expect("no panic");
        assert!(rejected.contains(" 429 "), "{rejected}");

        // Each check repeats the instance's tag, so the list is far larger than the limit, and than
        // a socket's buffers. Nobody reads it, which means that a second copy would get status 503.
        let checks = vec![json!({ "TTL": "1h" }); 40];
        let large = json!({ "Name": "web", "Tags": ["t".repeat(400_000)], "Checks": checks });
        let register = "/v1/agent/service/register";
        done(&mut client, "PUT", register, &large.to_string()).await;
        for (head, _) in &heads.join_all().await {
            assert!(head.contains("200 ok"), "{head}");
        }
    });
}

#[tokio::test(start_paused = true)]
async fn the_catalog_holds_one_query_for_all_clients_of_a_service_until_the_last_leaves() {
    let test = async {
        let config = Arc::new(ConsulConfig::default());
        let shell = Shell::<ConsulNode>::boot(ShellConfig::new(Addr(0)), config).expect("boots");
        let wait = |query: &str| {
            let request = decode("GET", "/v1/health/service/web", query, b"");
            match shell.ask(request.expect("it's valid")) {
                Ok(Asked::Waits(answers)) => answers,
                _ => panic!("`{query}` didn't wait"),
            }
        };
        let held = || shell.view().catalog.held;
        let ended = |has_changed| Ok(Answer::WaitEnded { has_changed });

        let mut impatient = wait("index=1&wait=1s");
        let mut current = wait("index=1&tag=blue");
        let from_before_a_restart = wait("index=1000");
        assert_eq!(held(), 1);

        let reply = impatient.next().await.expect("it runs").expect("a reply");
        assert_eq!(reply.answer, ended(false));

        let register = decode(
            "PUT",
            "/v1/agent/service/register",
            "",
            br#"{"Name":"web"}"#,
        );
        let registered = shell.call(register.expect("it's valid")).await;
        assert_eq!(registered.expect("it runs").answer, Ok(Answer::Done));
        let reply = current.next().await.expect("it runs").expect("a reply");
        assert_eq!(reply.answer, ended(true));
        assert_eq!(held(), 1);

        drop(from_before_a_restart);
        assert_eq!(held(), 0);
    };
    LocalSet::new().run_until(test).await;
}

#[test]
fn large_request_bodies_wait_for_room() {
    let config = NetConfig {
        max_incoming: 100_000,
        ..NetConfig::default()
    };
    with(config, |address| async move {
        let put = "PUT /v1/kv/k HTTP/1.1\r\nHost: consul\r\nContent-Length: 70000\r\n";
        let send = async |text: String| {
            let mut stream = TcpStream::connect(&address).await.expect("connects");
            stream.write_all(text.as_bytes()).await.expect("written");
            stream
        };
        let mut slow = send(format!("{put}Expect: 100-continue\r\n\r\n")).await;
        assert!(head(&mut slow).await.expect("a head").contains("100"));
        let mut fast = send(format!("{put}\r\n{}", "f".repeat(70_000))).await;
        let mut client = Client::new(&address);
        register(&mut client, "small-requests-still-work").await;
        assert_eq!(ask(&mut client, "GET", "/v1/kv/k", "").await.status, 404);

        slow.write_all(&[b's'; 70_000]).await.expect("written");
        for stream in [&mut slow, &mut fast] {
            assert!(head(stream).await.expect("a head").contains("200 ok"));
        }
    });
}

#[test]
fn a_header_can_have_exactly_64_kib() {
    with(NetConfig::default(), |address| async move {
        let start = "GET /v1/status/leader HTTP/1.1\r\nHost: consul\r\nA: ";
        for (length, status) in [(64 << 10, " 200 "), ((64 << 10) + 1, " 431 ")] {
            let request = format!("{start}{}\r\n\r\n", "b".repeat(length - start.len() - 4));
            let mut stream = TcpStream::connect(&address).await.expect("connects");
            stream.write_all(request.as_bytes()).await.expect("written");
            let head = head(&mut stream).await.expect("a head");
            assert!(head.contains(status), "{length}: {head}");
        }
    });
}
