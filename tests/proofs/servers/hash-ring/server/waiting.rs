//! Queries that wait: the changes that wake them, and the end of the server.

use crate::support::{ask, done, json, register, with, with_server, with_then};
use hash_ring_server::client::Client;
use hash_ring_server::net::NetConfig;
use std::time::Duration;
use tokio::task::{JoinSet, yield_now};

const WAITERS: usize = 1_000;
const LONG: &str = "/v1/health/service/web?passing=1&wait=10m&index=";

/// Starts clients that wait for the service to change from this index on.
fn waiters(address: &str, index: u64, count: usize) -> JoinSet<u64> {
    let mut waiting = JoinSet::new();
    for _ in 0..count {
        let mut client = Client::new(address);
        waiting.spawn_local(async move {
            let told = ask(&mut client, "GET", &format!("{LONG}{index}"), "").await;
            assert_eq!(told.status, 200, "{}", told.text());
            told.index.expect("an index")
        });
    }
    waiting
}

#[test]
fn a_thousand_are_woken_by_a_real_change_and_by_nothing_else() {
    with_server(|address| async move {
        let mut client = Client::new(&address);
        register(&mut client, "web-1").await;
        let index = done(&mut client, "GET", "/v1/health/service/web", "")
            .await
            .index;
        let index = index.expect("an index");
        let mut waiting = waiters(&address, index, WAITERS);
        // Writes that do not change the instances of `web`, until all queries wait.
        for round in 0..WAITERS {
            let note = format!("/v1/agent/check/pass/service:web-1?note={round}");
            done(&mut client, "PUT", &note, "").await;
            let key = format!("/v1/kv/key-{}", round % 7);
            done(&mut client, "PUT", &key, &round.to_string()).await;
            assert!(waiting.try_join_next().is_none(), "woken for nothing");
        }
        let other = r#"{"Name":"other"}"#;
        done(&mut client, "PUT", "/v1/agent/service/register", other).await;
        yield_now().await;
        assert!(
            waiting.try_join_next().is_none(),
            "woken by another service"
        );
        register(&mut client, "web-2").await;
        let mut woken = 0;
        while let Some(told) = waiting.join_next().await {
            assert!(told.expect("no panic") > index);
            woken += 1;
        }
        assert_eq!(woken, WAITERS);
    });
}

#[test]
fn a_wait_ends_after_its_time_with_the_same_index() {
    with_server(|address| async move {
        let mut client = Client::new(&address);
        register(&mut client, "web-1").await;
        let first = done(&mut client, "GET", "/v1/health/service/web", "").await;
        let index = first.index.expect("an index");
        let target = format!("/v1/health/service/web?index={index}&wait=20ms");
        let told = done(&mut client, "GET", &target, "").await;
        assert_eq!((told.index, &told.body), (first.index, &first.body));
        // An index from before a restart of the server: the query waits, and its answer has the smaller index.
        let target = format!("/v1/health/service/web?index={}&wait=20ms", index + 1_000);
        let told = done(&mut client, "GET", &target, "").await;
        assert_eq!((told.index, &told.body), (first.index, &first.body));
    });
}

#[test]
fn a_query_with_the_most_parameters_allowed_gets_its_response_after_a_wait() {
    with_server(|address| async move {
        let mut client = Client::new(&address);
        register(&mut client, "web-1").await;
        let first = done(&mut client, "GET", "/v1/health/service/web", "").await;
        let index = first.index.expect("an index");

        let padding = "&unused".repeat(62);
        let target = format!("/v1/health/service/web?index={index}&wait=20ms{padding}");
        let after_wait = done(&mut client, "GET", &target, "").await;
        assert_eq!(after_wait.body, first.body);

        let too_many = ask(&mut client, "GET", &format!("{target}&unused"), "").await;
        assert_eq!(too_many.status, 400);
    });
}

#[test]
fn a_key_wakes_those_who_wait_for_it_or_for_its_folder() {
    with_server(|address| async move {
        let mut client = Client::new(&address);
        done(&mut client, "PUT", "/v1/kv/dir/a", "1").await;
        let index = done(&mut client, "GET", "/v1/kv/dir/a", "").await.index;
        let index = index.expect("an index");
        let mut waiting = JoinSet::new();
        for target in ["dir/a?", "dir/b?", "dir?recurse&", "?keys&", "elsewhere?"] {
            let (address, target) = (
                address.clone(),
                format!("/v1/kv/{target}index={index}&wait=10m"),
            );
            waiting.spawn_local(async move {
                let mut client = Client::new(address);
                let told = ask(&mut client, "GET", &target, "").await;
                (target, told.status)
            });
        }
        // The same value again is not a change.
        for _ in 0..100 {
            done(&mut client, "PUT", "/v1/kv/dir/a", "1").await;
        }
        assert!(waiting.try_join_next().is_none(), "woken for nothing");
        done(&mut client, "PUT", "/v1/kv/dir/b", "2").await;
        let mut woken = Vec::new();
        for _ in 0..3 {
            woken.push(waiting.join_next().await.expect("one").expect("no panic"));
        }
        woken.sort();
        let of = |n: usize| {
            (
                woken[n].0.split("index").next().unwrap_or_default(),
                woken[n].1,
            )
        };
        assert_eq!(of(0), ("/v1/kv/?keys&", 200));
        assert_eq!(of(1), ("/v1/kv/dir/b?", 200));
        assert_eq!(of(2), ("/v1/kv/dir?recurse&", 200));
        done(&mut client, "DELETE", "/v1/kv/dir/a", "").await;
        let (target, status) = waiting.join_next().await.expect("one").expect("no panic");
        assert_eq!((target.starts_with("/v1/kv/dir/a?"), status), (true, 404));
        waiting.shutdown().await;
    });
}

#[test]
fn the_list_of_services_and_the_sessions_can_be_waited_for() {
    with_server(|address| async move {
        let mut client = Client::new(&address);
        register(&mut client, "web-1").await;
        let index = done(&mut client, "GET", "/v1/catalog/services", "")
            .await
            .index;
        let target = format!(
            "/v1/catalog/services?wait=10m&index={}",
            index.expect("an index")
        );
        let mut other = Client::new(&address);
        let (told, ()) = tokio::join!(done(&mut other, "GET", &target, ""), async {
            // A second instance of the same service changes nothing here, but a new service does.
            register(&mut client, "web-2").await;
            let body = r#"{"Name":"db","Tags":["primary"]}"#;
            done(&mut client, "PUT", "/v1/agent/service/register", body).await;
        });
        assert_eq!(json(&told)["db"][0], "primary");
        let index = done(&mut client, "GET", "/v1/session/list", "").await.index;
        let target = format!(
            "/v1/session/list?wait=10m&index={}",
            index.expect("an index")
        );
        let (told, _) = tokio::join!(
            done(&mut other, "GET", &target, ""),
            done(
                &mut client,
                "PUT",
                "/v1/session/create",
                r#"{"Name":"mine"}"#
            ),
        );
        assert_eq!(json(&told)[0]["Name"], "mine");
    });
}

/// A query under way.
struct Waiting(tokio::task::JoinHandle<hash_ring_server::client::Told>);

#[test]
fn who_waits_when_the_server_stops_is_told_so() {
    let test = |address: String| async move {
        let mut client = Client::new(&address);
        register(&mut client, "web-1").await;
        let mut other = Client::new(&address);
        let waiting = tokio::task::spawn_local(async move {
            ask(&mut other, "GET", &format!("{LONG}1000"), "").await
        });
        // Lets the query arrive. In the meantime, requests on another connection are answered.
        for _ in 0..100 {
            done(&mut client, "GET", "/v1/status/leader", "").await;
        }
        Waiting(waiting)
    };
    with_then(NetConfig::default(), test, async |Waiting(waiting)| {
        let told = waiting.await.expect("no panic");
        assert_eq!(
            (told.status, told.text().as_str()),
            (503, "this server is stopping")
        );
    });
}

#[test]
fn more_than_may_wait_are_refused_and_told_so() {
    let mut config = NetConfig::default();
    config.consul.max_waiting = 3;
    config.body_timeout = Duration::from_secs(1);
    with(config, |address| async move {
        let mut client = Client::new(&address);
        register(&mut client, "web-1").await;
        let mut waiting = JoinSet::new();
        for _ in 0..4 {
            let mut client = Client::new(&address);
            waiting.spawn_local(async move {
                ask(&mut client, "GET", &format!("{LONG}1000"), "")
                    .await
                    .status
            });
        }
        assert_eq!(
            waiting.join_next().await.expect("one").expect("no panic"),
            429
        );
        // Clients that close their connections make room for others.
        waiting.shutdown().await;
        for _ in 0..3 {
            let target = "/v1/health/service/web?index=1000&wait=1ms";
            let mut status = 429;
            while status == 429 {
                status = ask(&mut client, "GET", target, "").await.status;
            }
            assert_eq!(status, 200);
        }
    });
}

#[test]
fn a_check_that_goes_over_to_another_instance_wakes_those_who_wait_for_the_first() {
    with_server(|address| async move {
        let mut client = Client::new(&address);
        for name in ["one", "two"] {
            let body = format!(r#"{{"Name":"{name}"}}"#);
            done(&mut client, "PUT", "/v1/agent/service/register", &body).await;
        }
        let check = |of: &str| {
            format!(r#"{{"ID":"c","Name":"c","ServiceID":"{of}","TTL":"1m","Status":"passing"}}"#)
        };
        let register = "/v1/agent/check/register";
        done(&mut client, "PUT", register, &check("one")).await;
        let first = done(&mut client, "GET", "/v1/health/service/one", "").await;
        let index = first.index.expect("an index");
        let target = format!("/v1/health/service/one?wait=10m&index={index}");
        let (mut other, body) = (Client::new(&address), check("two"));
        let (told, _) = tokio::join!(
            ask(&mut other, "GET", &target, ""),
            done(&mut client, "PUT", register, &body),
        );
        let checks = json(&told)[0]["Checks"].clone();
        assert_eq!(checks.as_array().map(Vec::len), Some(1), "{checks}");
    });
}

#[test]
fn a_check_that_moves_from_the_node_to_an_instance_counts_only_there() {
    with_server(|address| async move {
        let mut client = Client::new(&address);
        for name in ["web", "db"] {
            let body = format!(r#"{{"Name":"{name}"}}"#);
            done(&mut client, "PUT", "/v1/agent/service/register", &body).await;
        }
        for (of, passing) in [("", 0), (r#","ServiceID":"web""#, 1)] {
            let check = format!(r#"{{"Name":"c","TTL":"1m"{of}}}"#);
            done(&mut client, "PUT", "/v1/agent/check/register", &check).await;
            let found = done(&mut client, "GET", "/v1/health/service/db?passing", "").await;
            assert_eq!(json(&found).as_array().map(Vec::len), Some(passing));
        }
    });
}
