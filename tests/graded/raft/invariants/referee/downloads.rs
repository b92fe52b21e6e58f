//! What a follower does with a chunk of a snapshot (§7, Figure 13).

use super::call::has_same_log;
use super::images::Image;
use super::text::{self, log_change};
use super::{Call, Images, Line, RaftCall, Rule, rule};
use dist_raft::{Index, InstallSnapshot, Msg, SnapshotResult, Term};

const ONE_REPLY: Rule = rule("5.c", "every chunk gets exactly one SnapshotTaken");
const REPEATS_CHUNK: Rule =
    rule("5.c", "a reply repeats its chunk's `round` and `last_included_index`");
const OLD_TERM: Rule = rule(
    "5.c",
    "a chunk gets OldTerm, and changes nothing, if and only if it's from an earlier term",
);
const NOT_NEEDED: Rule = rule(
    "5.4 5.c",
    "a server that has those entries keeps its log, commits them, and replies Installed",
);
const ONE_SOURCE: Rule =
    rule("5.3 5.c", "a server starts over when a chunk is from another snapshot or another term");
const IN_SEQUENCE: Rule = rule(
    "5.3 5.c",
    "a chunk only counts if it starts where the bytes end, and Received has their length",
);
const INSTALLS: Rule =
    rule("5.5 5.c", "exactly the last chunk replaces the whole log and commits the snapshot");

/// The chunks that a follower should have collected.
#[derive(Clone, Default)]
pub struct Download {
    /// The leader's term, and the snapshot's last index.
    source: (Term, Index),
    bytes: Vec<u8>,
    /// Whether something has happened since the last chunk after which a server may drop them.
    may_be_dropped: bool,
}

impl Download {
    pub fn judge(&mut self, call: &Call, images: &mut Images) {
        let Call { before, after, .. } = call;
        let is_unchanged = has_same_log(before, after);
        let Some((_, Msg::InstallSnapshot(chunk))) = call.received() else {
            self.may_be_dropped |= !is_unchanged || after.leader_id != before.leader_id;
            return;
        };
        let reply = call.only_reply(ONE_REPLY, |msg| match msg {
            Msg::SnapshotTaken(reply) => Some(reply),
            _ => None,
        });
        let Some((reply, line)) = reply else { return };
        let index = chunk.last_included_index;
        if (reply.round, reply.last_included_index) != (chunk.round, index) {
            let answer = format!("round {} and index {}", reply.round, reply.last_included_index);
            let deed = format!("answered round {} and index {index} with {answer}", chunk.round);
            call.broke_at(REPEATS_CHUNK, line, deed);
        }

        let result = &reply.result;
        let is_old = chunk.term < before.current_term;
        if is_old != (*result == SnapshotResult::OldTerm) || (is_old && !is_unchanged) {
            let answer = format!("replied {result:?} to {}", call.cause());
            call.broke_at(
                OLD_TERM,
                line,
                format!("was in term {} and {answer}", before.current_term),
            );
        } else if is_old {
            // The chunks of the current leader stay.
        } else if index <= before.commit_index
            || before.term_at(index) == Some(chunk.last_included_term)
        {
            self.may_be_dropped = true;
            let facts = if !is_unchanged {
                format!("replaced {} with", text::log(before))
            } else if *result != SnapshotResult::Installed {
                format!("has {} and replied {result:?} to", text::log(before))
            } else if after.commit_index != before.commit_index.max(index) {
                format!("has commit index {} after", after.commit_index)
            } else {
                return;
            };
            let snapshot = format!("a snapshot up to {index} (term {})", chunk.last_included_term);
            call.broke_at(NOT_NEEDED, line, format!("{facts} {snapshot}"));
        } else {
            self.judge_needed_chunk(call, chunk, result, line, images);
        }
    }

    fn judge_needed_chunk(
        &mut self,
        call: &Call,
        chunk: &InstallSnapshot,
        result: &SnapshotResult,
        line: Line,
        images: &mut Images,
    ) {
        let Call { before, after, .. } = call;
        let (index, term) = (chunk.last_included_index, chunk.last_included_term);
        let (offset, size) = (chunk.offset, chunk.data.len() as u64);
        let source = (chunk.term, index);
        let has_other_bytes = source != self.source && !self.bytes.is_empty();
        let from_scratch = SnapshotResult::Received(if offset == 0 { size } else { 0 });
        let was_dropped = std::mem::take(&mut self.may_be_dropped) && *result == from_scratch;
        if source != self.source || was_dropped {
            *self = Download { source, ..Download::default() };
        }

        let had = self.bytes.len() as u64;
        if offset == had {
            self.bytes.extend(&chunk.data);
        }
        let is_complete = offset == had && chunk.done;
        let wanted = if is_complete {
            SnapshotResult::Installed
        } else {
            SnapshotResult::Received(self.bytes.len() as u64)
        };
        if *result != wanted {
            let (rule, state) = if has_other_bytes {
                (ONE_SOURCE, "only had bytes of a different snapshot".into())
            } else {
                (IN_SEQUENCE, format!("had {had} bytes of a snapshot that it needs"))
            };
            let deed =
                format!("{state}, and replied {result:?} to {size} bytes at offset {offset}");
            return call.broke_at(rule, line, deed);
        }

        let (has_right_log, commit) = if is_complete {
            let is_replaced = (after.snapshot_index, after.snapshot_term) == (index, term);
            (is_replaced && after.log.is_empty(), index)
        } else {
            (has_same_log(before, after), before.commit_index)
        };
        let which = if is_complete { "the last" } else { "an early" };
        let cause = || format!("after {which} chunk of a snapshot up to {index} (term {term})");
        if !has_right_log {
            call.broke(INSTALLS, format!("{} {}", log_change(call), cause()));
        } else if after.commit_index != commit {
            call.broke(INSTALLS, format!("has commit index {} {}", after.commit_index, cause()));
        }
        if is_complete {
            let bytes = std::mem::take(self).bytes.into();
            images.0.insert(index, Image { bytes, term, members: Some(chunk.membership.clone()) });
        }
    }
}
