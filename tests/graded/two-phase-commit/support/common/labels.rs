//! The labels that traces use for this lab's messages, operations and timers.

use dist_commit::{
    Action, Cast, Decision, Gid, Job, Msg, Op, Query, Refused, Reply, Request, Ret, Row, SqlResult,
    Statement, Timer, View, Vote,
};
use sim::internal::trace::{Class, in_words};
use sim::{BandLabel, Label, Show};

/// Returns the functions that label this lab's traces.
pub fn show() -> Show<Cast> {
    Show { msg, op, ret, timer, bands, dull }
}

fn label(text: impl Into<String>, class: Class) -> Label {
    let text = text.into();
    Label { text, class }
}

/// Formats a transaction's ID without its coordinator, since a trace only has one.
fn short(gid: &Gid) -> String {
    format!("{}.{}", gid.epoch, gid.seq)
}

fn msg(msg: &Msg) -> Label {
    match msg {
        Msg::Request(gid, request) => {
            label(format!("{} · {}", request_text(request), short(gid)), Class::Request)
        }
        Msg::Reply(gid, reply) => {
            let class = match reply {
                Reply::Refused(_) | Reply::Vote(Vote::No) => Class::Refusal,
                _ => Class::Reply,
            };
            label(format!("{} · {}", reply_text(reply), short(gid)), class)
        }
        Msg::Inquiry(gid) => label(format!("commit or abort? · {}", short(gid)), Class::Request),
        Msg::Query(_, query) => label(query_text(query), Class::Request),
        Msg::Result(_, _, SqlResult::Error(code)) => label(format!("error {code}"), Class::Refusal),
        Msg::Result(_, _, result) => label(result_text(result), Class::Reply),
        // A message that a learner has added.
        other => label(format!("{other:?}"), Class::Request),
    }
}

fn request_text(request: &Request) -> String {
    match request {
        Request::Work { statements, .. } => statements_text(statements),
        Request::Prepare { .. } => "prepare".into(),
        Request::Finish(decision) => decision_text(*decision).into(),
    }
}

fn decision_text(decision: Decision) -> &'static str {
    match decision {
        Decision::Commit => "commit",
        Decision::Abort => "abort",
    }
}

fn reply_text(reply: &Reply) -> String {
    match reply {
        Reply::Rows { rows, .. } => rows_text(rows),
        Reply::Refused(why) => refused_text(why),
        Reply::Vote(vote) => in_words(vote),
        Reply::Finished(Decision::Commit) => "committed".into(),
        Reply::Finished(Decision::Abort) => "aborted".into(),
    }
}

fn statements_text(statements: &[Statement]) -> String {
    let all: Vec<_> = statements.iter().map(statement_text).collect();
    if all.is_empty() { "begin".into() } else { all.join(", ") }
}

fn statement_text(Statement { account, action }: &Statement) -> String {
    match action {
        Action::Read => format!("read {account}"),
        Action::Share => format!("read and lock {account}"),
        Action::Add(0) => format!("lock {account}"),
        Action::Add(amount) => format!("{account} {amount:+}"),
        Action::Set(balance) => format!("{account} = {balance}"),
        Action::Open(balance) => format!("open {account} with {balance}"),
        Action::Close => format!("close {account}"),
    }
}

fn rows_text<'r>(rows: impl IntoIterator<Item = &'r Row>) -> String {
    let text = |row: &Row| match row.balance {
        Some(balance) => format!("{} has {balance}", row.account),
        None => format!("{} is closed", row.account),
    };
    let all: Vec<_> = rows.into_iter().map(text).collect();
    if all.is_empty() { "done".into() } else { all.join(", ") }
}

fn refused_text(why: &Refused) -> String {
    match why {
        Refused::Database(code) => format!("refused: error {code}"),
        other => format!("refused: {}", in_words(other)),
    }
}

fn query_text(query: &Query) -> String {
    match query {
        Query::Run(statement) => statement_text(statement),
        Query::Prepare(name) => format!("PREPARE TRANSACTION '{name}'"),
        Query::CommitPrepared(name) => format!("COMMIT PREPARED '{name}'"),
        Query::RollbackPrepared(name) => format!("ROLLBACK PREPARED '{name}'"),
        Query::Rollback => "ROLLBACK".into(),
        Query::PreparedXacts => "prepared transactions?".into(),
    }
}

fn result_text(result: &SqlResult) -> String {
    match result {
        SqlResult::Row(row) => rows_text([row]),
        SqlResult::Tag(tag) => tag.clone(),
        SqlResult::Prepared(names) if names.is_empty() => "none".into(),
        SqlResult::Prepared(names) => names.join(", "),
        SqlResult::Error(code) => format!("error {code}"),
        SqlResult::Lost => "the connection broke".into(),
    }
}

fn op(op: &Op) -> String {
    match op {
        Op::Run(jobs) => {
            let texts = jobs.iter().map(|job: &Job| statements_text(&job.statements));
            texts.collect::<Vec<_>>().join(", ")
        }
        Op::Begin => "begin".into(),
        Op::Commit(gid, _) => format!("commit · {}", short(gid)),
        Op::Abort(gid) => format!("abort · {}", short(gid)),
        Op::Outcome(gid) => format!("outcome? · {}", short(gid)),
        Op::Ask(to, message) | Op::Say(to, message) => format!("{} → {to}", msg(message).text),
    }
}

fn ret(ret: &Ret) -> String {
    match ret {
        Ret::Committed { gid, .. } => format!("committed · {}", short(gid)),
        Ret::Aborted { gid, why: Some(why) } => {
            format!("aborted, {} · {}", refused_text(why), short(gid))
        }
        Ret::Aborted { gid, why: None } => format!("aborted · {}", short(gid)),
        Ret::Begun(gid) => format!("begun · {}", short(gid)),
        Ret::Outcome(outcome) => in_words(outcome),
        Ret::Heard(message) => msg(message).text,
        Ret::Said => "sent".into(),
        Ret::NotHere => "not here".into(),
    }
}

fn timer(timer: &Timer) -> String {
    match timer {
        Timer::Undecided(gid) => format!("no decision in time · {}", short(gid)),
        Timer::Repeat => "repeat the commits".into(),
        Timer::Silence(gid) => format!("no message for a while · {}", short(gid)),
        Timer::LockWait(gid) => format!("still waits for a lock · {}", short(gid)),
        Timer::Sweep => "look for prepared transactions".into(),
        Timer::Idle(gid) => format!("the connection was idle for too long · {}", short(gid)),
        #[allow(unreachable_patterns, reason = "a learner may add timers")]
        other => format!("{other:?}"),
    }
}

fn bands(view: &View) -> Vec<BandLabel> {
    let band = |text: String| BandLabel { text, until: None };
    match view {
        View::Participant(bank) => {
            let changed = bank.branches.iter().filter(|branch| !branch.writes.is_empty());
            let text = changed.map(|branch| {
                let accounts: Vec<_> = branch.writes.iter().map(ToString::to_string).collect();
                let state = if branch.prepared { "prepared" } else { "works" };
                format!("{} {state} · {} locked", short(&branch.gid), accounts.join(", "))
            });
            text.map(band).collect()
        }
        View::Database(database) => database.prepared.iter().cloned().map(band).collect(),
        _ => Vec::new(),
    }
}

/// Returns true for a message that a trace leaves out unless it changed something.
fn dull(msg: &Msg) -> bool {
    match msg {
        Msg::Query(_, Query::PreparedXacts) => true,
        Msg::Result(_, _, SqlResult::Prepared(names)) => names.is_empty(),
        _ => false,
    }
}
