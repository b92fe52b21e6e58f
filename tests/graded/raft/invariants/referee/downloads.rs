//! What a follower does with a chunk of a snapshot (§7, Figure 13).

use super::call::has_same_log;
use super::log::describe_change;
use super::text::entry_at;
use super::{Call, Images, RaftCall, Rule, rule};
use dist_raft::{Index, InstallSnapshot, Msg, SnapshotResult, Term};
use sim::internal::referee::Line;

const ONE_REPLY: Rule = rule(
    "5.4 5.c",
    "every chunk gets exactly one SnapshotTaken, which repeats its `round` and its index",
);
const OLD_TERM: Rule = rule(
    "5.4 5.c",
    "a chunk from an earlier term gets OldTerm and changes nothing, and no other does",
);
const NOT_NEEDED: Rule = rule(
    "5.4 5.c",
    "a server that has the snapshot's last entry keeps its log, commits that far, and replies Installed",
);
const IN_SEQUENCE: Rule = rule(
    "5.3 5.c",
    "a server only appends a chunk that starts where the same leader's same snapshot ends, and replies with its length",
);
const INSTALLS: Rule = rule(
    "5.5 5.c",
    "the last chunk replaces the whole log with the snapshot, which is then committed",
);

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
        let Some((from, Msg::InstallSnapshot(chunk))) = call.received() else { return };
        let replies = call.sent().filter_map(|(to, msg, line)| match msg {
            Msg::SnapshotTaken(reply) if to == from => Some((reply, line)),
            _ => None,
        });
        let replies: Vec<_> = replies.collect();
        let [(reply, line)] = replies[..] else {
            return call
                .broke(ONE_REPLY, format!("sent {} replies to {}", replies.len(), call.cause()));
        };
        let index = chunk.last_included_index;
        if (reply.round, reply.last_included_index) != (chunk.round, index) {
            let deed = format!(
                "answered round {} for index {index} with round {} for index {}",
                chunk.round, reply.round, reply.last_included_index
            );
            call.broke_at(ONE_REPLY, line, deed);
        }

        let Call { before, after, .. } = call;
        let result = &reply.result;
        let is_old = chunk.term < before.current_term;
        let is_unchanged = has_same_log(before, after);
        if is_old || *result == SnapshotResult::OldTerm {
            if !is_old || *result != SnapshotResult::OldTerm || !is_unchanged {
                let deed = format!(
                    "was in term {}, replied {result:?} to {}, and {}",
                    before.current_term,
                    call.cause(),
                    describe_change(call)
                );
                call.broke_at(OLD_TERM, line, deed);
            }
        } else if index <= before.commit_index
            || before.term_at(index) == Some(chunk.last_included_term)
        {
            self.may_be_dropped = true;
            let is_committed = after.commit_index == before.commit_index.max(index);
            if *result != SnapshotResult::Installed || !is_unchanged || !is_committed {
                let deed = format!(
                    "replied {result:?} to a snapshot up to {index}, {}, and has committed up to {}",
                    describe_change(call),
                    after.commit_index
                );
                call.broke_at(NOT_NEEDED, line, deed);
            }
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
        let index = chunk.last_included_index;
        let source = (chunk.term, index);
        let from_scratch =
            SnapshotResult::Received(if chunk.offset == 0 { chunk.data.len() as u64 } else { 0 });
        let was_dropped = std::mem::take(&mut self.may_be_dropped) && *result == from_scratch;
        if source != self.source || was_dropped {
            *self = Download { source, ..Download::default() };
        }

        let had = self.bytes.len() as u64;
        let is_next = chunk.offset == had;
        if is_next {
            self.bytes.extend(&chunk.data);
        }
        let is_complete = is_next && chunk.done;
        let wanted = if is_complete {
            SnapshotResult::Installed
        } else {
            SnapshotResult::Received(self.bytes.len() as u64)
        };
        if *result != wanted {
            let deed = format!(
                "has {} at index {index} and {had} bytes of that snapshot, and replied {result:?} to {} bytes at offset {}",
                entry_at(before, index),
                chunk.data.len(),
                chunk.offset
            );
            return call.broke_at(IN_SEQUENCE, line, deed);
        }

        let is_installed = (after.snapshot_index, after.snapshot_term)
            == (index, chunk.last_included_term)
            && after.log.is_empty()
            && after.commit_index == index;
        let is_unchanged = has_same_log(before, after) && after.commit_index == before.commit_index;
        let is_right = if is_complete { is_installed } else { is_unchanged };
        if !is_right {
            let which = if is_complete { "the last" } else { "an earlier" };
            let deed = format!(
                "{} on {which} chunk of a snapshot up to {index}, and has committed up to {}",
                describe_change(call),
                after.commit_index
            );
            call.broke(INSTALLS, deed);
        }
        if is_complete {
            images.insert(index, (chunk.last_included_term, std::mem::take(self).bytes.into()));
        }
    }
}
