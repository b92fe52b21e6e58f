//! Our answers beside those of a real Consul 1.12.9, which are kept in `recorded.json`; that file is made by
//! `cargo run -p real -- hash-ring record --write`. Each difference that remains is listed in `differences.txt`.

use crate::support::with_server;
use crate::transcript::play;
use serde_json::Value;

/// The differences between two values, as lines.
fn differences(at: &str, real: &Value, ours: &Value, found: &mut Vec<String>) {
    match (real, ours) {
        (Value::Object(real), Value::Object(ours)) => {
            for (key, value) in real {
                match ours.get(key) {
                    Some(own) => differences(&format!("{at}.{key}"), value, own, found),
                    None => found.push(format!("{at}.{key}: {value} there, missing here")),
                }
            }
            for (key, value) in ours.iter().filter(|(key, _)| !real.contains_key(*key)) {
                found.push(format!("{at}.{key}: missing there, {value} here"));
            }
        }
        (Value::Array(real), Value::Array(ours)) if real.len() == ours.len() => {
            for (real, ours) in real.iter().zip(ours) {
                differences(at, real, ours, found);
            }
        }
        _ if real == ours => {}
        _ => found.push(format!("{at}: {real} there, {ours} here")),
    }
}

/// A line of `differences.txt`: part of a request, part of what differs (empty: anything), and behind them the reason.
struct Listed {
    request: &'static str,
    what: &'static str,
    seen: bool,
}

fn listed() -> Vec<Listed> {
    let lines = include_str!("differences.txt").lines();
    let lines = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    let parts = lines.map(|line| {
        let mut parts = line.split('|').map(str::trim);
        let mut part = || parts.next().unwrap_or_default();
        let (request, what, reason) = (part(), part(), part());
        assert!(!reason.is_empty(), "no reason: {line}");
        Listed {
            request,
            what,
            seen: false,
        }
    });
    parts.collect()
}

#[test]
fn every_recorded_answer_is_ours_too_or_its_difference_is_listed() {
    let recorded: Vec<Value> =
        serde_json::from_str(include_str!("recorded.json")).expect("the recording");
    assert!(recorded.len() >= 300, "a recording of all requests");
    with_server(|address| async move {
        let ours = play(&address, include_str!("requests.txt")).await;
        let ours = ours.expect("an answer to each request");
        assert_eq!(ours.len(), recorded.len(), "record it again");
        let (mut found, mut listed) = (Vec::new(), listed());
        for (real, ours) in recorded.iter().zip(&ours) {
            let request = real["request"].as_str().unwrap_or_default();
            assert_eq!(ours["request"], real["request"], "record it again");
            let mut here = Vec::new();
            let refused = |answer: &Value| answer["status"].as_u64() >= Some(400);
            if refused(real) && refused(ours) {
                // The two errors may have different texts.
                assert!(ours["status"] == 404 || ours["body"] != "", "{request}");
                differences("status", &real["status"], &ours["status"], &mut here);
                for field in ["allow", "x-consul-reason"] {
                    let (real, ours) = (&real["head"][field], &ours["head"][field]);
                    differences(field, real, ours, &mut here);
                }
            } else {
                differences("", real, ours, &mut here);
            }
            for what in here {
                let mut known = listed.iter_mut();
                let known = known.find(|l| request.contains(l.request) && what.contains(l.what));
                match known {
                    Some(known) => known.seen = true,
                    None => found.push(format!("{request}\n    {what}")),
                }
            }
        }
        let gone = listed.iter().filter(|listed| !listed.seen);
        found.extend(gone.map(|l| format!("no longer there: {} | {}", l.request, l.what)));
        assert!(
            found.is_empty(),
            "{} differences:\n{}",
            found.len(),
            found.join("\n")
        );
    });
}
