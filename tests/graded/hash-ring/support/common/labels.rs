//! The labels that traces use for this lab's messages, operations, timers and states.

use hash_ring::{Answering, By, Cast, GiveUp, Msg, Op, Reply, Report, Request, Ret, Timer, View};
use sim::internal::trace::{Class, in_words};
use sim::{BandLabel, Label, Show};

/// Returns the functions that label this lab's traces.
pub fn show() -> Show<Cast> {
    Show {
        msg: |msg| match msg {
            Msg::Ask(_, request) => label(asked(request), Class::Request),
            Msg::Tell(_, reply) => label(told(reply), class(reply)),
            Msg::Work(_, work) => label(format!("request {}", work.request.0), Class::Request),
            Msg::Worked(_) => label("answer", Class::Reply),
            Msg::Refused(_) => label("connection refused", Class::Refusal),
            Msg::Probe(_) => label("probe", Class::Request),
            Msg::Alive(_) => label("alive", Class::Reply),
            // A message that a learner has added.
            other => label(format!("{other:?}"), Class::Request),
        },
        op: |op| match op {
            Op::Ask(request) => asked(request),
            Op::Watch => "watch".into(),
            Op::Get { key, idempotent: true } => format!("GET · key {}", digits(*key)),
            Op::Get { key, idempotent: false } => format!("POST · key {}", digits(*key)),
            Op::Answering(Answering::Yes) => "answer requests".into(),
            Op::Answering(Answering::Silent) => "stop answering".into(),
            Op::Answering(Answering::Refusing) => "refuse connections".into(),
            Op::Registered(true) => "register".into(),
            Op::Registered(false) => "deregister".into(),
        },
        ret: |ret| match ret {
            Ret::Told(reply) => told(reply),
            Ret::Now(list) => {
                let ids: Vec<_> = list.iter().map(|k| k.instance.id.as_str()).collect();
                format!("list: {}", some(&ids.join(", ")))
            }
            Ret::Served { by, tries: 1 } => format!("answered by {by}"),
            Ret::Served { by, tries } => format!("answered by {by} in try {tries}"),
            Ret::Failed(GiveUp::NoBackend) => "failed: no backend left".into(),
            Ret::Failed(GiveUp::NotIdempotent) => "failed: not idempotent".into(),
            Ret::Failed(GiveUp::NoBudget) => "failed: no retry left".into(),
            Ret::Failed(GiveUp::TooManyTries) => "failed: too many tries".into(),
            Ret::Done => "done".into(),
            Ret::NotHere => "not supported".into(),
        },
        timer: |timer| match timer {
            Timer::Sweep => "check the deadlines".into(),
            Timer::Hold(_) => "time limit of a query".into(),
            Timer::Snapshot => "write a snapshot".into(),
            Timer::Sync => "compare with the registry".into(),
            Timer::Poll => "send the next query".into(),
            Timer::NoAnswer(_) | Timer::Late(_) | Timer::ProbeLate(_) => "no answer in time".into(),
            Timer::Readmit(member) => format!("probe {member}"),
            Timer::Beat => "a heartbeat is due".into(),
            Timer::Check(member) => format!("check {member}"),
            // A timer that a learner has added.
            other => format!("{other:?}"),
        },
        bands,
        dull: |msg| matches!(msg, Msg::Ask(_, Request::Update { .. }) | Msg::Tell(_, Reply::Done)),
    }
}

fn label(text: impl Into<String>, class: Class) -> Label {
    let text = text.into();
    Label { text, class }
}

fn some(text: &str) -> &str {
    if text.is_empty() { "none" } else { text }
}

/// Abbreviates a key to its first four hex digits, which are enough to recognize it.
fn digits(key: u64) -> String {
    format!("{:04x}", key >> 48)
}

fn asked(request: &Request) -> String {
    match request {
        Request::Register { instance, by, .. } => {
            format!("register {}{}", instance.id, incarnation(by))
        }
        Request::Deregister { id, by } => format!("deregister {id}{}", incarnation(by)),
        Request::Update { id, report: Report::Pass } => format!("heartbeat of {id}"),
        Request::Update { id, report: Report::Warn } => format!("{id} reports a problem"),
        Request::Update { id, report: Report::Fail } => format!("{id} reports a failure"),
        Request::Health { service, index, .. } if index.0 == 0 => {
            format!("instances of {service}?")
        }
        Request::Health { service, index, .. } => {
            format!("instances of {service} after index {}?", index.0)
        }
        Request::OfAgent(agent) => format!("instances of {agent}?"),
        Request::CreateSession(_) => "create a session".into(),
        Request::RenewSession(id) => format!("renew {id}"),
        Request::DestroySession(id) => format!("end {id}"),
        Request::Acquire(name, id) => format!("lock {name} for {id}"),
        Request::Release(name, id) => format!("free {name} of {id}"),
        other => in_words(other),
    }
}

/// Formats the incarnation in an agent's message. A program's message doesn't have one.
fn incarnation(by: &By) -> String {
    match by {
        By::Program => String::new(),
        By::Agent(_, number) => format!(" · incarnation {}", number.0),
    }
}

fn told(reply: &Reply) -> String {
    match reply {
        Reply::Done => "done".into(),
        Reply::Unknown => "unknown".into(),
        Reply::Gone(number) => format!("incarnation {} was removed", number.0),
        Reply::Instances { index, list } => {
            let ids: Vec<_> = list.iter().map(|k| k.instance.id.as_str()).collect();
            format!("{} · index {}", some(&ids.join(", ")), index.0)
        }
        Reply::Registered(list) => {
            let ids: Vec<_> = list.iter().map(|r| r.instance.id.as_str()).collect();
            format!("registered: {}", some(&ids.join(", ")))
        }
        Reply::Session(info) => format!("{}", info.id),
        Reply::Held(id) => format!("held by {id}"),
        other => in_words(other),
    }
}

fn class(reply: &Reply) -> Class {
    match reply {
        Reply::Unknown | Reply::Gone(_) | Reply::NotHere => Class::Refusal,
        _ => Class::Reply,
    }
}

fn bands(view: &View) -> Vec<BandLabel> {
    let band = |text: String| BandLabel { text, until: None };
    match view {
        View::Catalog(catalog) => {
            let all = catalog.services.values().flatten();
            all.map(|(id, known)| band(format!("{id} {}", known.status))).collect()
        }
        View::Watcher(watcher) => {
            watcher.list.keys().map(|id| band(format!("knows {id}"))).collect()
        }
        View::Balancer(balancer) => {
            balancer.ejected.iter().map(|id| band(format!("{id} ejected"))).collect()
        }
        View::Agent(agent) => {
            agent.leaving.iter().map(|id| band(format!("{id} is leaving"))).collect()
        }
        View::Backend(_) => Vec::new(),
    }
}
