//! Requests that are too large, and input that is not a request.

use crate::support::{ask, done, register, with, with_server};
use hash_ring_server::client::Client;
use hash_ring_server::net::NetConfig;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// Sends bytes, and reads until the server closes the connection.
async fn raw(address: &str, bytes: &[u8]) -> String {
    let mut stream = TcpStream::connect(address).await.expect("a connection");
    stream.write_all(bytes).await.expect("written");
    let mut answer = Vec::new();
    // A reset after the answer also ends the connection.
    let _ = stream.read_to_end(&mut answer).await;
    String::from_utf8_lossy(&answer).into_owned()
}

fn status(answer: &str) -> &str {
    answer.split(' ').nth(1).unwrap_or("none")
}

#[test]
fn a_body_that_is_too_long_is_refused() {
    with_server(|address| async move {
        let mut client = Client::new(&address);
        let most = "x".repeat(hash_ring_server::consul::MAX_VALUE);
        done(&mut client, "PUT", "/v1/kv/a", &most).await;
        let told = client.ask("PUT", "/v1/kv/b", format!("{most}x")).await;
        if let Ok(told) = told {
            assert_eq!(told.status, 413, "{}", told.text());
        }
        let mut client = Client::new(&address);
        assert_eq!(ask(&mut client, "GET", "/v1/kv/b", "").await.status, 404);
        done(&mut client, "GET", "/v1/kv/a", "").await;
    });
}

#[test]
fn what_is_no_http_is_refused_and_the_others_are_served() {
    with_server(|address| async move {
        for wrong in [
            "nonsense\r\n\r\n".to_string(),
            "GET / HTTP/9.9\r\n\r\n".into(),
            "GET /v1/status/leader HTTP/1.1\r\nbad header\r\n\r\n".into(),
            "PUT /v1/kv/a HTTP/1.1\r\nContent-Length: x\r\n\r\n".into(),
            format!("GET /{} HTTP/1.1\r\n\r\n", "x".repeat(100_000)),
            format!("GET / HTTP/1.1\r\n{}\r\n", "a: b\r\n".repeat(65)),
        ] {
            let answer = raw(&address, wrong.as_bytes()).await;
            let status = status(&answer);
            let refused = ["400", "414", "431"].contains(&status);
            assert!(refused, "{:.40}: {answer:.80}", wrong);
        }
        register(&mut Client::new(&address), "web-1").await;
    });
}

#[test]
fn what_takes_too_long_to_come_is_given_up() {
    let config = NetConfig {
        head_timeout: Duration::from_millis(50),
        body_timeout: Duration::from_millis(50),
        ..NetConfig::default()
    };
    with(config, |address| async move {
        let answer = raw(&address, b"GET /v1/status/leader HTTP/1.1\r\n").await;
        assert!(answer.is_empty() || status(&answer) == "408", "{answer}");
        let answer = raw(
            &address,
            b"PUT /v1/kv/a HTTP/1.1\r\nContent-Length: 5\r\n\r\nab",
        )
        .await;
        assert_eq!(status(&answer), "408", "{answer}");
    });
}

#[test]
fn a_client_that_takes_no_answer_is_closed() {
    let config = NetConfig {
        write_timeout: Duration::from_millis(50),
        ..NetConfig::default()
    };
    with(config, |address| async move {
        let mut client = Client::new(&address);
        done(&mut client, "PUT", "/v1/kv/large", &"x".repeat(500_000)).await;
        let mut stream = TcpStream::connect(&address).await.expect("a connection");
        let question = b"GET /v1/kv/large?raw HTTP/1.1\r\n\r\n".repeat(100);
        let mut sent = Ok(());
        // The client sends requests and never reads, until the server closes the connection.
        while sent.is_ok() {
            sent = stream.write_all(&question).await;
        }
        done(&mut client, "GET", "/v1/status/leader", "").await;
    });
}

#[test]
fn one_connection_too_many_is_told_so() {
    let config = NetConfig {
        max_clients: 1,
        ..NetConfig::default()
    };
    with(config, |address| async move {
        let mut client = Client::new(&address);
        done(&mut client, "GET", "/v1/status/leader", "").await;
        assert_eq!(status(&raw(&address, b"").await), "503");
        done(&mut client, "GET", "/v1/status/leader", "").await;
    });
}

#[test]
fn what_consul_takes_from_the_head_is_served_or_refused() {
    with_server(|address| async move {
        register(&mut Client::new(&address), "web-1").await;
        let ask = async |field: &str| {
            let target = "GET /v1/agent/health/service/id/web-1 HTTP/1.1";
            let request = format!("{target}\r\nConnection: close\r\n{field}\r\n\r\n");
            raw(&address, request.as_bytes()).await
        };
        assert!(ask("Accept: text/plain").await.ends_with("\r\n\r\npassing"));
        assert!(ask("Accept: application/json").await.ends_with('}'));
        for field in ["X-Consul-Namespace: a", "X-Consul-Partition: a"] {
            let answer = ask(field).await;
            assert_eq!(status(&answer), "400");
            assert!(answer.contains(&field[..18]), "{answer}");
        }
    });
}

#[test]
fn the_accept_header_does_not_count_as_a_parameter() {
    with_server(|address| async move {
        register(&mut Client::new(&address), "web-1").await;
        let query = "a=b&".repeat(64);
        let request = format!(
            "GET /v1/agent/health/service/id/web-1?{query} HTTP/1.1\r\n\
             Connection: close\r\nAccept: text/plain\r\n\r\n"
        );

        let response = raw(&address, request.as_bytes()).await;
        assert!(response.ends_with("\r\n\r\npassing"), "{response}");
    });
}
