//! How a leader sends its snapshot (§7, Figure 13).

use super::followers::{Followers, News, Request, news};
use super::members::LABEL_MEMBERS;
use super::text::{self, position};
use super::{Call, Images, Line, RaftCall, Rule, rule};
use dist_raft::{InstallSnapshot, Msg};
use node::Addr;

/// A leader may wait for a round or two before it assumes that a chunk was lost.
const MAX_REPEATS: u32 = 2;

pub const SENDS_SNAPSHOT: Rule =
    rule("5.d", "a follower that needs a deleted entry gets the snapshot instead");
const TRUE_LABEL: Rule =
    rule("5.1 5.d", "a chunk's label has the index, the term and the members of its snapshot");
const LIMITED_CHUNK: Rule = rule("5.d", "a chunk has at most `chunk_bytes`");
const TRUE_CHUNK: Rule = rule("5.d", "a chunk has the image's bytes from its `offset` on");
const LAST_CHUNK: Rule = rule("5.d", "the last chunk is marked `done`, and no other");
const NEXT_CHUNK: Rule =
    rule("5.d", "Received says where to continue right away, even if that's further back");
pub const KEEPS_BEATING: Rule =
    rule("5.d", "every follower gets one with each heartbeat, even if it needs the snapshot");
pub const RESUMES: Rule =
    rule("5.d", "heartbeats have to be enough to get the snapshot across after a lost message");

/// `earlier` is from before the call, and `followers` from after it.
pub fn judge(call: &Call, earlier: &Followers, followers: &Followers, images: &Images) {
    for (to, msg, line) in call.sent() {
        if let Msg::InstallSnapshot(chunk) = msg {
            judge_label(call, to, chunk, images, line);
            judge_bytes(call, to, chunk, images, line);
        }
    }
    if call.after.leads() {
        judge_next_chunk(call, earlier, followers);
    }
}

fn judge_label(call: &Call, to: Addr, chunk: &InstallSnapshot, images: &Images, line: Line) {
    let after = &call.after;
    let index = chunk.last_included_index;
    let term = images.0.get(&index).map(|image| image.term).or(after.term_at(index));
    if index > after.snapshot_index || term.is_some_and(|term| term != chunk.last_included_term) {
        let own = position(after.snapshot_term, after.snapshot_index);
        let label = position(chunk.last_included_term, index);
        call.broke_at(
            TRUE_LABEL,
            line,
            format!("has a snapshot up to {own} and labeled a chunk for {to} with {label}"),
        );
    } else if let Some(members) = images.members(index).filter(|own| **own != chunk.membership) {
        let rule = if call.members() == call.cfg.initial { TRUE_LABEL } else { LABEL_MEMBERS };
        let (label, own) = (text::members(&chunk.membership), text::members(members));
        call.broke_at(rule, line, format!("sent {to} a snapshot with {label} instead of {own}"));
    }
}

fn judge_bytes(call: &Call, to: Addr, chunk: &InstallSnapshot, images: &Images, line: Line) {
    let start = chunk.offset as usize;
    let size = chunk.data.len();
    let end = start + size;
    let (rule, facts) = match images.bytes(chunk.last_included_index).map(|image| image.bytes()) {
        _ if size > call.cfg.chunk_bytes => (LIMITED_CHUNK, "in one chunk".into()),
        Some(image) if image.get(start..end) != Some(&chunk.data) => {
            (TRUE_CHUNK, "that differ from its image".into())
        }
        // A leader may finish with an empty chunk.
        Some(image) if chunk.done != (end == image.len()) && (chunk.done || size == 0) => {
            (LAST_CHUNK, format!("of {}, with `done` set to {}", image.len(), chunk.done))
        }
        _ => return,
    };
    call.broke_at(rule, line, format!("sent {to} {size} bytes at offset {start} {facts}"));
}

fn judge_next_chunk(call: &Call, earlier: &Followers, followers: &Followers) {
    let Some((from, _, News::HasBytes(index, bytes))) = news(call) else { return };
    let follower = earlier.get(from);
    if !call.members().has(from) || follower.has >= index {
        return;
    }

    // A leader may ignore a reply that could be late or a duplicate.
    if let Some(last @ Request::Chunk { .. }) = follower.last_request
        && follower.unanswered == 1
    {
        let cause = format!("after its Received({bytes})");
        match call.sent().find(|(to, ..)| *to == from) {
            Some((_, Msg::InstallSnapshot(chunk), line))
                if chunk.last_included_index == index && chunk.offset != bytes =>
            {
                let deed = format!("sent {from} the chunk at offset {} {cause}", chunk.offset);
                call.broke_at(NEXT_CHUNK, line, deed);
            }
            None if last == (Request::Chunk { index, end: bytes }) => {
                call.broke(NEXT_CHUNK, format!("didn't send {from} a chunk {cause}"));
            }
            _ => {}
        }
    }

    if let Some(wish) = followers.get(from).wish.filter(|wish| wish.repeats > MAX_REPEATS) {
        let asked = format!("got Received({bytes}) from {from} in {} rounds", wish.repeats + 1);
        call.broke(NEXT_CHUNK, format!("{asked} without sending the chunk that starts there"));
    }
}
