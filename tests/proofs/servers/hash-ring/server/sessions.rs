//! Sessions, and their keys after their end.

use crate::support::{done, json, register, with_server};
use hash_ring_server::client::Client;

pub async fn create(client: &mut Client, body: &str) -> String {
    let told = done(client, "PUT", "/v1/session/create", body).await;
    json(&told)["ID"].as_str().expect("an id").to_string()
}

#[test]
fn a_session_ends_with_the_check_that_it_named() {
    with_server(|address| async move {
        let mut client = Client::new(&address);
        register(&mut client, "web-1").await;
        let body =
            r#"{"Behavior":"delete","LockDelay":"0s","ServiceChecks":[{"ID":"service:web-1"}]}"#;
        let session = create(&mut client, body).await;
        let taken = done(
            &mut client,
            "PUT",
            &format!("/v1/kv/lock?acquire={session}"),
            "me",
        )
        .await;
        assert_eq!(taken.text(), "true");
        let read = done(&mut client, "GET", "/v1/kv/lock", "").await;
        let target = format!(
            "/v1/kv/lock?wait=10m&index={}",
            read.index.expect("an index")
        );
        let mut other = Client::new(&address);
        let (gone, _) = tokio::join!(
            other.ask("GET", &target, ""),
            done(&mut client, "PUT", "/v1/agent/check/fail/service:web-1", ""),
        );
        assert_eq!(gone.expect("an answer").status, 404);
        let list = done(&mut client, "GET", "/v1/session/list", "").await;
        assert_eq!(json(&list), serde_json::json!([]));
    });
}

#[test]
fn a_session_of_an_earlier_life_of_the_server_holds_nothing() {
    let (sender, receiver) = std::sync::mpsc::channel();
    with_server(|address| async move {
        let mut client = Client::new(&address);
        let _ = sender.send(create(&mut client, "").await);
    });
    let earlier = receiver.try_recv().expect("a session");
    with_server(|address| async move {
        let mut client = Client::new(&address);
        let session = create(&mut client, "").await;
        assert_ne!(session, earlier);
        let target = format!("/v1/kv/lock?acquire={earlier}");
        let refused = client.ask("PUT", &target, "x").await.expect("an answer");
        assert_eq!(refused.status, 500, "{}", refused.text());
        let renewed = client
            .ask("PUT", &format!("/v1/session/renew/{earlier}"), "")
            .await;
        assert_eq!(renewed.expect("an answer").status, 404);
    });
}
