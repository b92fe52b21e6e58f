//! What a leader's `AppendEntries` contain, and when it owes a follower one (§5.3).

use super::call::has_payload;
use super::followers::{Followers, News, Request, news};
use super::text::{entry_at, terms};
use super::uploads::{RESUMES, SENDS_SNAPSHOT};
use super::{Call, Line, RaftCall, Rule, rule};
use dist_raft::{AppendEntries, Entry, Index, Msg, Op, Payload, Term, Timer};
use node::Addr;

/// A leader may wait for a few heartbeats before it assumes that a request was lost.
const MAX_IDLE_HEARTBEATS: u32 = 3;

const TRUE_PREVIOUS: Rule =
    rule("2.c", "`prev_log_term` is the term of the entry at `prev_log_index`");
const TRUE_ENTRIES: Rule = rule("2.c", "a request's entries start right after `prev_log_index`");
const TRUE_COMMIT: Rule = rule("2.c", "every request carries the leader's commit index");
const LIMITED_BYTES: Rule =
    rule("2.c", "a request takes no more entries once its commands reach `max_bytes`");
const SENDS_NEW_ENTRY: Rule =
    rule("2.c", "a follower that has answered everything gets a new entry right away");
const CONTINUES: Rule =
    rule("2.6 2.c", "a follower that needs more gets at least one entry right away");
const BACKS_UP: Rule =
    rule("2.5 2.c", "after a Conflict, a leader tries again right away from an earlier index");
const RECOVERS: Rule = rule(
    "2.6 2.c",
    "heartbeats and their replies have to be enough to bring a follower up to date",
);

/// `earlier` is from before the call, and `followers` from after it.
pub fn judge(call: &Call, earlier: &Followers, followers: &Followers) {
    for (to, msg, line) in call.sent() {
        if let Msg::AppendEntries(request) = msg {
            judge_contents(call, to, request, line);
        }
    }
    if call.before.leads() && !call.has_stepped_down() {
        judge_new_entry(call, earlier);
        judge_next_request(call, earlier);
        judge_stalls(call, followers);
    }
}

fn judge_contents(call: &Call, to: Addr, request: &AppendEntries, line: Line) {
    let Call { before, after, .. } = call;
    let AppendEntries { prev_log_index: prev, prev_log_term, ref entries, leader_commit, .. } =
        *request;
    // The call may have compacted the log after it sent the request.
    let view = if prev < after.snapshot_index { before } else { after };

    // Index 0 with term 0 matches every log, so a heartbeat may name it even after a compaction.
    let names_origin = (prev, prev_log_term) == (Index(0), Term(0)) && entries.is_empty();
    if prev < view.snapshot_index && !names_origin {
        let deed = format!("sent {to} a request after index {prev}, which is inside its snapshot");
        return call.broke_at(SENDS_SNAPSHOT, line, deed);
    }
    if view.term_at(prev) != Some(prev_log_term) && !names_origin {
        let own = entry_at(view, prev);
        let deed = format!(
            "has {own} at index {prev} and sent {to} `prev_log_term` {prev_log_term} for it"
        );
        call.broke_at(TRUE_PREVIOUS, line, deed);
    }
    let mut numbered = (prev.next().0..).map(Index).zip(entries);
    if let Some((index, _)) = numbered.find(|(index, entry)| view.entry(*index) != Some(entry)) {
        let sent = format!("sent {to} the entries {} after index {prev}", terms(entries));
        call.broke_at(TRUE_ENTRIES, line, format!("{sent}, which differ from its log at {index}"));
    }
    if !(before.commit_index..=after.commit_index).contains(&leader_commit) {
        let own = after.commit_index;
        let deed =
            format!("has committed up to {own} and sent {to} `leader_commit` {leader_commit}");
        call.broke_at(TRUE_COMMIT, line, deed);
    }

    let size = |entry: &Entry| match &entry.payload {
        Payload::Command(command) => command.bytes().len(),
        _ => 0,
    };
    let bytes: usize = entries.iter().rev().skip(1).map(size).sum();
    if bytes > call.cfg.max_bytes {
        let deed = format!("added an entry to a request for {to} that already had {bytes} bytes");
        call.broke_at(LIMITED_BYTES, line, deed);
    }
}

fn judge_new_entry(call: &Call, earlier: &Followers) {
    let last = call.before.last_index();
    if !matches!(call.op(), Some((_, Op::Propose(_)))) || call.after.last_index() == last {
        return;
    }
    for server in call.members().servers().filter(|server| *server != call.me) {
        let follower = earlier.get(server);
        let is_idle =
            follower.unanswered == 0 && follower.answered_at.is_some() && follower.has == last;
        if is_idle && !call.has_sent(server, has_payload) {
            let deed = format!("appended entry {} and didn't send it to {server}", last.next());
            call.broke(SENDS_NEW_ENTRY, deed);
        }
    }
}

/// Only judges a reply that can't be late or a duplicate, because a leader may ignore those.
fn judge_next_request(call: &Call, earlier: &Followers) {
    let Some((from, _, news)) = news(call) else { return };
    let follower = earlier.get(from);
    let Some(Request::Entries { prev, last }) = follower.last_request else { return };
    if !call.members().has(from) {
        return;
    }

    let end = call.after.last_index();
    let is_earlier = |msg: &Msg| match msg {
        Msg::AppendEntries(request) => request.prev_log_index < prev,
        _ => matches!(msg, Msg::InstallSnapshot(_)),
    };
    match news {
        News::Has(index) if index == last && index > follower.has && index >= follower.sent => {
            if index < end && !call.has_sent(from, has_payload) {
                let deed = format!(
                    "didn't send {from} any entries after {from} confirmed {index} of {end}"
                );
                call.broke(CONTINUES, deed);
            }
        }
        News::Lacks(index) if index == prev && index > follower.has => {
            let is_news = follower.unanswered == 1 || follower.lowest_prev == Some(prev);
            if is_news && !call.has_sent(from, is_earlier) {
                let rule =
                    if prev <= call.after.snapshot_index { SENDS_SNAPSHOT } else { BACKS_UP };
                let deed = format!(
                    "didn't send {from} anything earlier after {from} rejected index {prev}"
                );
                call.broke(rule, deed);
            }
        }
        _ => {}
    }
}

fn judge_stalls(call: &Call, followers: &Followers) {
    if !call.fired(Timer::Heartbeat) {
        return;
    }
    for server in call.members().servers() {
        let follower = followers.get(server);
        let heartbeats = follower.stall.heartbeats;
        if heartbeats > MAX_IDLE_HEARTBEATS {
            let rule = if follower.has < call.after.snapshot_index { RESUMES } else { RECOVERS };
            let lag = format!(
                "has only confirmed {} of {} entries",
                follower.has,
                call.after.last_index()
            );
            let stall =
                format!("went {heartbeats} heartbeats without sending {server} what it lacks");
            call.broke(rule, format!("{stall}, although {server} answers and {lag}"));
        }
    }
}
