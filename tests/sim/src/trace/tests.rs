//! Tests how a trace is stored, narrated and rendered.

use serde_json::json;

use super::*;

fn lanes() -> Vec<Lane> {
    [(0, "server"), (1, "client A")]
        .map(|(id, name)| Lane {
            id,
            name: name.to_owned(),
            role: "node".to_owned(),
        })
        .to_vec()
}

/// Returns a trace in which a request is duplicated, the copy is lost, and the server crashes and
/// restarts. The request's label has characters that need escaping in the book.
fn sample() -> Trace {
    let mut up = Event::new(Kind::Up, 0, 0);
    up.s.insert("holder".to_owned(), json!(null));

    let mut send = Event::new(Kind::Send, 1_500, 1);
    send.id = Some(7);
    send.to = Some(0);
    send.c = Some(Class::Request);
    send.m = "acquire <a> {{#x}}".to_owned();

    let mut copy = Event::new(Kind::Dup, 1_600, 1);
    copy.id = Some(8);
    copy.of = Some(7);

    let mut recv = Event::new(Kind::Recv, 2_000, 0);
    recv.id = Some(7);
    recv.s.insert("holder".to_owned(), json!("A"));
    recv.b = Some(vec![Band {
        l: "lease → A".to_owned(),
        u: Some(1_002_000),
    }]);

    let mut lost = Event::new(Kind::Drop, 2_100, 1);
    lost.id = Some(8);

    let events = vec![
        up,
        send,
        copy,
        recv,
        lost,
        Event::new(Kind::Crash, 1_250_000, 0),
        Event::new(Kind::Up, 3_000_000, 0),
    ];
    let violation = Violation {
        t: 3_000_000,
        invariant: "D-I1 ServiceMutex".to_owned(),
        message: "two holders".to_owned(),
        nodes: vec![0],
        calls: Vec::new(),
        is_about_load: false,
        is_about_news: false,
    };
    Trace {
        v: VERSION,
        lab: "lock".to_owned(),
        title: "A lease".to_owned(),
        seed: None,
        kept: Vec::new(),
        nodes: lanes(),
        violation: Some(violation),
        events,
        left_out: 2,
        ..Trace::default()
    }
}

#[test]
fn a_trace_round_trips_through_json() {
    let trace = sample();
    assert_eq!(Trace::from_json(&trace.to_json()), Ok(trace.clone()));

    let empty = Trace {
        events: Vec::new(),
        ..trace
    };
    assert_eq!(Trace::from_json(&empty.to_json()), Ok(empty));
}

#[test]
fn an_unsupported_version_is_rejected() {
    let other = Trace { v: 2, ..sample() };
    assert_eq!(
        Trace::from_json(&other.to_json()),
        Err(TraceError::Version(2))
    );
}

#[test]
fn every_event_has_one_sentence() {
    let trace = sample();
    let sentences = Narrator::sentences(&trace);
    let expected = [
        "Server starts.",
        "Client A asks server: “acquire <a> {{#x}}”.",
        "The network copies “acquire <a> {{#x}}” from client A to server: it will arrive once \
         more.",
        "Server receives “acquire <a> {{#x}}” from client A.",
        "The network loses “acquire <a> {{#x}}” from client A to server.",
        "Server crashes and loses what was not safely on disk.",
        "Server starts again, with what its disk kept.",
    ];
    assert_eq!(sentences, expected);
}

#[test]
fn a_view_change_includes_the_previous_value() {
    let trace = sample();
    let mut narrator = Narrator::new(&trace);
    let changes: Vec<_> = trace
        .events
        .iter()
        .map(|event| narrator.tell(event).1)
        .collect();
    assert_eq!(
        changes[3],
        [ViewChange {
            field: "holder".to_owned(),
            before: Some(json!(null)),
            now: json!("A")
        }]
    );
}

#[test]
fn a_figure_is_one_block_of_escaped_html() {
    let html = figure(&sample(), "lock/d1-bug");
    assert!(!html.contains("\n\n"), "a blank line would end the block");
    assert!(!html.contains("{{"), "the book would look for an include");
    assert!(
        html.contains("acquire &lt;a&gt; &#123;&#123;#x}}"),
        "{html}"
    );
    assert!(
        html.contains("D-I1 ServiceMutex is broken at 3000.000 ms:"),
        "{html}"
    );
}

#[test]
fn a_figure_shows_quoted_names_as_code() {
    let mut trace = sample();
    trace.violation.as_mut().unwrap().message = "`<a>` wrote to `job` twice".to_owned();

    let html = figure(&trace, "lock/d1-bug");
    assert!(
        html.contains("<code>&lt;a&gt;</code> wrote to <code>job</code> twice</p>"),
        "{html}"
    );
}

#[test]
fn formats_times_and_view_values() {
    let times = [0, 402_500, 999_999, 1_000_000, 12_004_000].map(clock_text);
    let expected = [
        "0.000 ms",
        "402.500 ms",
        "999.999 ms",
        "1000.000 ms",
        "12004.000 ms",
    ];
    assert_eq!(times, expected);

    assert_eq!(
        value_text(&json!({"a": [1, {"b": true}], "c": null, "d": []})),
        "a [1; b yes] · c – · d none"
    );
    assert_eq!(value_text(&json!([[1, 0], [2, 7]])), "1: 0; 2: 7");
    let lease = json!([{"owner": "A", "token": 33, "until": 1_250_198, "valid_until": null}]);
    assert_eq!(
        value_text(&lease),
        "A · token 33 · until 1250.198 ms on its clock · valid until –"
    );
}
