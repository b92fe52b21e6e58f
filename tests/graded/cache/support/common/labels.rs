//! The labels that traces use for this lab's messages, operations, timers and copies.

use cache::{
    CacheReply, CacheRequest, Cast, CopyView, Look, Msg, Op, Page, Ret, RowRequest, Timer, View,
};
use sim::internal::trace::Class;
use sim::{BandLabel, Label, Show};

/// Returns the functions that label this lab's traces.
pub fn show() -> Show<Cast> {
    Show {
        msg: |msg| match msg {
            Msg::ToCache(_, request) => label(request_text(request), Class::Request),
            Msg::FromCache(_, reply) => reply_label(reply),
            Msg::ToDatabase(_, RowRequest::Read { key }) => {
                label(format!("read {key:?}"), Class::Request)
            }
            Msg::ToDatabase(_, RowRequest::Write { key }) => {
                label(format!("write {key:?}"), Class::Request)
            }
            Msg::FromDatabase(_, version) => label(format!("the row is {version}"), Class::Reply),
            Msg::ToLog(_, Some(from)) => label(format!("commits from {}?", from.0), Class::Request),
            Msg::ToLog(_, None) => label("where does the log end?", Class::Request),
            Msg::FromLog(_, page) => label(page_text(page), Class::Reply),
            // A variant that a learner has added.
            other => label(format!("{other:?}"), Class::Request),
        },
        op: |op| match op {
            Op::Read { key, stale_ok: false } => format!("read {key:?}"),
            Op::Read { key, stale_ok: true } => format!("read {key:?}, stale accepted"),
            Op::Write { key } => format!("write {key:?}"),
        },
        ret: |ret| match ret {
            Ret::Row(version) => format!("the row is {version}"),
            Ret::Stale(version) => format!("stale: {version}"),
            Ret::Written(version) => format!("written: {version}"),
            Ret::NotHere => "not here".into(),
        },
        timer: |timer| match timer {
            Timer::NoAnswer(_) => "no answer in time".into(),
            Timer::AskAgain(..) => "ask again".into(),
            Timer::Ready(_) => "the answer is ready".into(),
            Timer::Follow => "ask for new commits".into(),
            // A variant that a learner has added.
            other => format!("{other:?}"),
        },
        bands: |view| match view {
            View::Server(server) => copies(&server.copies),
            View::Follower(follower) => copies(&follower.copies),
            View::Database(database) => {
                let row = |(key, version): &(_, _)| format!("{key:?} is {version}");
                database.rows.iter().map(row).map(band).collect()
            }
            View::Client(client) => {
                client.out.iter().map(|server| band(format!("{server} is out"))).collect()
            }
            View::Frontend(_) => Vec::new(),
        },
        // Most polls of the log return no commits.
        dull: |msg| matches!(msg, Msg::ToLog(..) | Msg::FromLog(..)),
    }
}

fn page_text(page: &Page) -> String {
    let keys: Vec<String> = page.keys.iter().map(|key| format!("{key:?}")).collect();
    match keys.is_empty() {
        true => format!("the log ends at {}", page.end.0),
        false => {
            format!("from {}: {}; the log ends at {}", page.from.0, keys.join(", "), page.end.0)
        }
    }
}

fn band(text: String) -> BandLabel {
    BandLabel { text, until: None }
}

fn copies(copies: &[CopyView]) -> Vec<BandLabel> {
    let copy = |copy: &CopyView| {
        let old = if copy.stale { ", stale" } else { "" };
        format!("{:?} = {}{old}", copy.key, copy.version)
    };
    copies.iter().map(copy).map(band).collect()
}

fn label(text: impl Into<String>, class: Class) -> Label {
    let text = text.into();
    Label { text, class }
}

fn request_text(request: &CacheRequest) -> String {
    match request {
        CacheRequest::Get { key } => format!("get {key:?}"),
        CacheRequest::Fill { version, token, .. } => format!("fill {version} · token {token}"),
        CacheRequest::Set { version, .. } => format!("set {version}"),
        CacheRequest::Delete { key } => format!("delete {key:?}"),
        // A variant that a learner has added.
        other => format!("{other:?}"),
    }
}

fn reply_label(reply: &CacheReply) -> Label {
    let (text, class) = match reply {
        CacheReply::Look(Look::Hit(version)) => (format!("hit: {version}"), Class::Reply),
        CacheReply::Look(Look::Miss { token, stale }) => {
            let old = stale.map_or(String::new(), |version| format!(", stale {version}"));
            match token {
                Some(token) => (format!("miss · token {token}{old}"), Class::Reply),
                None => (format!("miss, no token{old}"), Class::Refusal),
            }
        }
        CacheReply::Stored => ("stored".into(), Class::Reply),
        CacheReply::Refused => ("rejected".into(), Class::Refusal),
        CacheReply::Deleted => ("deleted".into(), Class::Reply),
        CacheReply::Behind { .. } => ("behind: use another server".into(), Class::Refusal),
        // A variant that a learner has added.
        other => (format!("{other:?}"), Class::Reply),
    };
    label(text, class)
}
