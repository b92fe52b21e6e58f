//! What a leader's requests contain, and when it owes a follower one (§5.3, §7).

use super::followers::{Followers, News, news};
use super::text::entry_at;
use super::{Call, Images, RaftCall, Rule, rule};
use dist_raft::{AppendEntries, Index, InstallSnapshot, Msg, Op, Payload, Term};
use node::Addr;
use sim::internal::referee::Line;

/// A leader may wait for a round or two before it assumes that a chunk was lost.
const MAX_REPEATS: u32 = 3;

const TRUE_PREVIOUS: Rule =
    rule("2.c", "`prev_log_index` and `prev_log_term` name an entry in the leader's log");
const TRUE_ENTRIES: Rule = rule("2.c", "a request has the entries that follow `prev_log_index`");
const TRUE_COMMIT: Rule = rule("2.c", "`leader_commit` is the leader's commit index");
const LIMITED_BYTES: Rule = rule("2.c", "a request takes no more entries once it has `max_bytes`");
const SENDS_NEW_ENTRY: Rule =
    rule("2.c", "a follower that has answered everything gets a new entry right away");
const CONTINUES: Rule =
    rule("2.6 2.c", "a reply that shows that a follower needs more entries gets them right away");
const BACKS_UP: Rule =
    rule("2.5 2.c", "after a Conflict, a leader tries again right away from an earlier entry");
const SENDS_SNAPSHOT: Rule =
    rule("5.d", "a follower that needs a deleted entry gets the snapshot instead");
const TRUE_CHUNK: Rule =
    rule("5.d", "a chunk has up to `chunk_bytes` of the image, and only the last one is `done`");
const TRUE_LABEL: Rule = rule("5.1 5.d", "a chunk names the last entry of its snapshot");
const NEXT_CHUNK: Rule =
    rule("5.d", "Received says where to continue, even if that's further back");

/// `followers` is from before the call.
pub fn judge(call: &Call, followers: &Followers, images: &Images) {
    for (to, msg, line) in call.sent() {
        match msg {
            Msg::AppendEntries(request) => judge_entries(call, to, request, line),
            Msg::InstallSnapshot(chunk) => judge_chunk(call, to, chunk, images, line),
            _ => {}
        }
    }
    if call.before.leads() && !call.has_stepped_down() {
        judge_new_entry(call, followers);
        judge_next_request(call, followers);
    }
}

fn judge_entries(call: &Call, to: Addr, request: &AppendEntries, line: Line) {
    let Call { before, after, .. } = call;
    let prev = request.prev_log_index;
    // The call may have compacted the log after it sent the request.
    let view = if prev < after.snapshot_index { before } else { after };

    // Index 0 with term 0 matches every log, so a heartbeat may name it even after a compaction.
    let names_origin =
        (prev, request.prev_log_term) == (Index(0), Term(0)) && request.entries.is_empty();
    if prev < view.snapshot_index && !names_origin {
        let deed = format!("sent {to} a request after index {prev}, which is inside its snapshot");
        return call.broke_at(SENDS_SNAPSHOT, line, deed);
    }
    if view.term_at(prev) != Some(request.prev_log_term) && !names_origin {
        let deed = format!(
            "has {} at index {prev}, and told {to} term {}",
            entry_at(view, prev),
            request.prev_log_term
        );
        call.broke_at(TRUE_PREVIOUS, line, deed);
    }
    let mut entries = (prev.next().0..).map(Index).zip(&request.entries);
    if let Some((index, entry)) = entries.find(|(index, entry)| view.entry(*index) != Some(entry)) {
        let own = view.entry(index).map_or("nothing".into(), |own| format!("{own:?}"));
        call.broke_at(
            TRUE_ENTRIES,
            line,
            format!("has {own} at index {index}, and sent {to} {entry:?} for it"),
        );
    }
    if !(before.commit_index..=after.commit_index).contains(&request.leader_commit) {
        let deed = format!(
            "has committed up to {}, and told {to} {}",
            after.commit_index, request.leader_commit
        );
        call.broke_at(TRUE_COMMIT, line, deed);
    }

    let all_but_last = request.entries.iter().rev().skip(1);
    let bytes: usize = all_but_last
        .map(|entry| match &entry.payload {
            Payload::Command(command) => command.bytes().len(),
            _ => 0,
        })
        .sum();
    if bytes > call.cfg.max_bytes {
        let deed = format!("added an entry to a request for {to} that already had {bytes} bytes");
        call.broke_at(LIMITED_BYTES, line, deed);
    }
}

fn judge_chunk(call: &Call, to: Addr, chunk: &InstallSnapshot, images: &Images, line: Line) {
    let index = chunk.last_included_index;
    let known = images.get(&index);
    let term = known.map(|(term, _)| *term).or(call.after.term_at(index));
    if index > call.after.snapshot_index
        || term.is_some_and(|term| term != chunk.last_included_term)
    {
        let deed = format!(
            "has a snapshot up to {} (term {}), and sent {to} a chunk labeled {index} (term {})",
            call.after.snapshot_index, call.after.snapshot_term, chunk.last_included_term
        );
        return call.broke_at(TRUE_LABEL, line, deed);
    }

    let start = chunk.offset as usize;
    let end = start + chunk.data.len();
    let sent = format!("sent {to} the bytes from {start} to {end}");
    let problem = match known.map(|(_, image)| image.bytes()) {
        _ if chunk.data.len() > call.cfg.chunk_bytes => " in one chunk".into(),
        Some(image) if image.get(start..end) != Some(&chunk.data) => {
            ", which differ from its image's".into()
        }
        Some(image) if chunk.done != (end == image.len()) && (chunk.done || start == end) => {
            format!(" of {}, with `done` set to {}", image.len(), chunk.done)
        }
        _ => return,
    };
    call.broke_at(TRUE_CHUNK, line, sent + &problem);
}

/// `followers` is from after the call.
pub fn judge_stalls(call: &Call, followers: &Followers) {
    if let Some((from, ..)) = news(call)
        && let Some(wish) = followers.get(from).wish
        && wish.repeats >= MAX_REPEATS
        && call.members().has(from)
    {
        let offset = wish.offset;
        let asked = format!("was told Received({offset}) by {from} in {} rounds", wish.repeats + 1);
        call.broke(NEXT_CHUNK, format!("{asked}, and hasn't sent the chunk that starts there"));
    }
}

fn judge_new_entry(call: &Call, followers: &Followers) {
    let last = call.before.last_index();
    if !matches!(call.op(), Some((_, Op::Propose(_)))) || call.after.last_index() == last {
        return;
    }
    for server in call.members().servers().filter(|server| *server != call.me) {
        let follower = followers.get(server);
        let is_idle =
            follower.unanswered == 0 && follower.answered_at.is_some() && follower.has == last;
        if is_idle && !call.has_sent_request(server) {
            call.broke(
                SENDS_NEW_ENTRY,
                format!("appended entry {}, and sent {server} nothing", last.next()),
            );
        }
    }
}

/// Only judges a reply that can't be late or a duplicate, because a leader may ignore those.
fn judge_next_request(call: &Call, followers: &Followers) {
    let Some((from, _, news)) = news(call) else { return };
    let follower = followers.get(from);
    let after = &call.after;
    if !call.members().has(from) {
        return;
    }

    let mut sent = call.sent().filter(|(to, ..)| *to == from).map(|(_, msg, line)| (msg, line));
    match news {
        News::Has(index)
            if index > follower.has && index == follower.sent && index < after.last_index() =>
        {
            if !call.has_sent_request(from) {
                let deed = format!(
                    "has entries up to {}, and sent {from} nothing after it confirmed {index}",
                    after.last_index()
                );
                call.broke(CONTINUES, deed);
            }
        }
        News::Lacks(prev)
            if follower.unanswered == 1
                && follower.last_prev == Some(prev)
                && prev > follower.has =>
        {
            let is_earlier = |(msg, _): (&Msg, Line)| match msg {
                Msg::AppendEntries(request) => request.prev_log_index < prev,
                _ => matches!(msg, Msg::InstallSnapshot(_)),
            };
            if !sent.any(is_earlier) {
                let rule = if prev <= after.snapshot_index { SENDS_SNAPSHOT } else { BACKS_UP };
                call.broke(
                    rule,
                    format!("sent {from} nothing earlier after it rejected index {prev}"),
                );
            }
        }
        News::HasBytes(index, bytes)
            if follower.unanswered == 1 && follower.last_prev.is_none() =>
        {
            if let Some((Msg::InstallSnapshot(chunk), line)) = sent.next()
                && chunk.last_included_index == index
                && chunk.offset != bytes
            {
                let deed = format!(
                    "sent {from} the chunk at byte {} after its Received({bytes})",
                    chunk.offset
                );
                call.broke_at(NEXT_CHUNK, line, deed);
            }
        }
        _ => {}
    }
}
