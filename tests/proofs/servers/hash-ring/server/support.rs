//! A server in this process, and its clients.

use hash_ring_server::client::{Client, Told};
use hash_ring_server::net::{NetConfig, run};
use serde_json::Value;
use std::future::Future;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::LocalSet;

/// Runs a test with a server. Then it stops the server, and checks that it ends without an error.
pub fn with<F: Future<Output = ()>>(config: NetConfig, test: impl FnOnce(String) -> F) {
    with_then(config, test, async |()| {});
}

/// The same as [`with`]. The result of the test is checked after the server has stopped.
pub fn with_then<T, F: Future<Output = T>>(
    config: NetConfig,
    test: impl FnOnce(String) -> F,
    then: impl AsyncFnOnce(T),
) {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    let runtime = runtime.expect("a runtime");
    LocalSet::new().block_on(&runtime, async {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address").to_string();
        let (stop, stopped) = oneshot::channel::<()>();
        let server = tokio::task::spawn_local(async move { run(listener, config, stopped).await });
        let given = test(address).await;
        stop.send(()).expect("the server runs");
        server.await.expect("no panic").expect("a good end");
        then(given).await;
    });
}

/// The same as [`with`], with the usual configuration.
pub fn with_server<F: Future<Output = ()>>(test: impl FnOnce(String) -> F) {
    with(NetConfig::default(), test);
}

/// Sends a request. If the connection fails, the test fails too.
pub async fn ask(client: &mut Client, method: &str, target: &str, body: &str) -> Told {
    let told = client.ask(method, target, body.as_bytes().to_vec()).await;
    told.unwrap_or_else(|why| panic!("{method} {target}: {why}"))
}

/// The same as [`ask`]. The request must succeed.
pub async fn done(client: &mut Client, method: &str, target: &str, body: &str) -> Told {
    let told = ask(client, method, target, body).await;
    assert_eq!(told.status, 200, "{method} {target}: {}", told.text());
    told
}

pub fn json(told: &Told) -> Value {
    serde_json::from_slice(&told.body).expect("JSON")
}

/// Registers an instance of `web` with a check, and sends a good report.
pub async fn register(client: &mut Client, id: &str) {
    let body = format!(r#"{{"Name":"web","ID":"{id}","Port":80,"Check":{{"TTL":"60s"}}}}"#);
    done(client, "PUT", "/v1/agent/service/register", &body).await;
    let pass = format!("/v1/agent/check/pass/service:{id}");
    done(client, "PUT", &pass, "").await;
}
