//! What has to be on the disk, and when (Figure 2, thesis §3.8).
//!
//! These rules don't know the format. They boot a second copy of the server from its files, and
//! look at that copy's view. They can't tell whether the writing or the reading is at fault.

use super::call::has_same_log;
use super::text::{self, kind, who};
use super::{Call, Images, RaftCall, Rule, rule};
use dist_raft::{AppendResult, Index, Msg, Op, Ret, SnapshotResult, View};
use node::Addr;
use node::driver::{DiskOp, Effect, Env, Files};
use sim::internal::referee::Line;

/// Each check boots from all of the files, so larger ones would take too long.
const MAX_CHECKED_BYTES: usize = 32 << 10;

/// More than one sync for each of a design's files means one for each entry.
const MAX_SYNCS: usize = 6;

const ONLY_IF_DURABLE: Rule = rule("3.a", "a server only uses the disk if `durable` is set");
const SYNCS_VOTE: Rule =
    rule("3.1 3.a", "the term and the vote have to be synced before a message that relies on them");
const SYNCS_ENTRIES: Rule =
    rule("3.2 3.a", "entries have to be synced before a message that confirms them");
const SYNCS_ONCE: Rule = rule("3.2 3.a", "one sync for the whole request is enough");
const SAVES_VOTE: Rule = rule("3.1 3.a", "the term and the vote are saved whenever they change");
const SAVES_LOG: Rule = rule("3.2 3.a", "entries are saved whenever the log changes");
const RESTORES_VOTE: Rule =
    rule("3.5 3.b", "the term and the vote have to be both saved and read back by `boot`");
const RESTORES_LOG: Rule =
    rule("3.6 3.b", "each change to the log has to be both saved and read back by `boot`");
const SURVIVES_CRASH: Rule =
    rule("3.1 3.a", "a crash between two writes mustn't lose what was safe before");
const ANNOUNCES: Rule =
    rule("3.3 3.d", "a leader sends itself Persisted once it has synced a new entry");
const SAVES_SNAPSHOT: Rule =
    rule("5.2 5.b", "a boot has to find the snapshot, and the entries that follow it");
const COMPACTS_SAFELY: Rule = rule(
    "5.2 5.b",
    "each saved entry has to be in the saved log or snapshot, whenever a crash comes",
);
const BOOTS_COMMITTED: Rule =
    rule("5.b", "after a boot, exactly the snapshot is known to be committed");

#[derive(Clone, Default)]
pub struct Disk {
    is_checked: bool,
    written: Files,
    synced: Files,
    /// The view after a boot from `synced`.
    safe: Option<View>,
    /// The highest index in a `Persisted` that the leader has sent itself, if it hasn't arrived yet.
    awaited: Option<Index>,
}

impl Disk {
    pub fn judge(&mut self, call: &Call, images: &Images) {
        if let Some(files) = call.booted_from() {
            *self = Disk {
                is_checked: call.cfg.durable,
                written: files.clone(),
                synced: files.clone(),
                ..Disk::default()
            };
            let view = &call.after;
            if view.commit_index != view.snapshot_index {
                call.broke(
                    BOOTS_COMMITTED,
                    format!(
                        "booted with {}, committed up to {}",
                        text::log(view),
                        view.commit_index
                    ),
                );
            }
        }

        let uses = call
            .effects
            .iter()
            .filter(|(effect, _)| matches!(effect, Effect::Disk { .. } | Effect::Sync { .. }));
        if !call.cfg.durable
            && let Some((_, line)) = uses.clone().next()
        {
            call.broke_at(ONLY_IF_DURABLE, *line, "used its disk".into());
        }
        let bytes: usize = self.written.0.values().map(|file| file.len()).sum();
        let is_full =
            uses.clone().any(|(effect, _)| matches!(effect, Effect::Disk { fits: false, .. }));
        self.is_checked &= bytes <= MAX_CHECKED_BYTES && !is_full;
        if !self.is_checked {
            return;
        }

        // If a boot can't even find what was written, it can't tell us what was synced.
        let mut written = self.written.clone();
        for (effect, _) in &call.effects {
            if let Effect::Disk { file, op, .. } = effect {
                written.apply(file, op);
            }
        }
        self.is_checked = judge_saved_state(call, &written, images);
        if !self.is_checked {
            return;
        }
        self.judge_effects(call);

        let syncs = uses.filter(|(effect, _)| matches!(effect, Effect::Sync { .. })).count();
        if syncs > MAX_SYNCS && call.input().is_some() {
            call.broke(SYNCS_ONCE, format!("synced {syncs} times for {}", call.cause()));
        }
        self.judge_announcement(call);
    }

    /// Goes through the effects in order, and asks at each what a crash would leave.
    fn judge_effects(&mut self, call: &Call) {
        let safe_before = self.safe.clone();
        for (effect, line) in &call.effects {
            match effect {
                Effect::Disk { file, op, .. } => {
                    self.written.apply(file, op);
                    // A crash can keep this write, and lose the unsynced ones to other files.
                    if !matches!(op, DiskOp::Append(_))
                        && let Some(safe) = &safe_before
                    {
                        let files = with_file(&self.synced, &self.written, file);
                        judge_crash(call, safe, call.view_after_boot(&files).as_ref(), file, *line);
                    }
                }
                Effect::Sync { file } => {
                    self.synced = with_file(&self.synced, &self.written, file);
                    self.safe = call.view_after_boot(&self.synced);
                    if let Some(safe) = &safe_before {
                        judge_crash(call, safe, self.safe.as_ref(), file, *line);
                    }
                }
                Effect::Send { to, msg } => {
                    if let Some(safe) = &self.safe {
                        judge_promise(call, safe, *to, msg, *line);
                    }
                }
                _ => {}
            }
        }
        if call.input().is_none() {
            self.safe = call.view_after_boot(&self.synced);
        }
    }

    /// A leader may wait with its next sync until the previous one is done.
    fn judge_announcement(&mut self, call: &Call) {
        let Call { before, after, .. } = call;
        if let Some((_, Msg::Persisted { index, .. })) = call.received() {
            self.awaited.take_if(|awaited| *awaited <= *index);
        }
        for (_, msg, _) in call.sent() {
            if let Msg::Persisted { index, .. } = msg {
                self.awaited = Some(*index);
            }
        }
        if after.leads() && after.last_index() > before.last_index() && self.awaited.is_none() {
            call.broke(
                ANNOUNCES,
                format!("appended entry {}, and sent itself nothing", after.last_index()),
            );
        }
    }
}

/// Returns `files` with the version of `file` that `source` has.
fn with_file(files: &Files, source: &Files, file: &str) -> Files {
    let mut files = files.clone();
    files.0.remove(file);
    files.0.extend(source.0.get(file).map(|bytes| (file.to_string(), bytes.clone())));
    files
}

/// Returns true if `saved` has the entries of `view` up to `index`, in its log or its snapshot.
fn has_entries(saved: &View, view: &View, index: Index) -> bool {
    let is_same = view.term_at(index).is_none_or(|term| saved.term_at(index) == Some(term));
    index <= saved.snapshot_index || (index <= saved.last_index() && is_same)
}

fn describe_vote(view: &View) -> String {
    format!("term {} and a vote for {}", view.current_term, who(view.voted_for))
}

/// Returns true if a boot from `files` gives the state that the server is in.
fn judge_saved_state(call: &Call, files: &Files, images: &Images) -> bool {
    let Call { before, after, .. } = call;
    let has_written = call.effects.iter().any(|(effect, _)| matches!(effect, Effect::Disk { .. }));
    let has_new_vote = describe_vote(before) != describe_vote(after);
    let has_new_log = !has_same_log(before, after);
    if !has_written && !has_new_vote && !has_new_log && call.input().is_some() {
        return true;
    }

    let cause = call.cause();
    let Some(saved) = call.view_after_boot(files) else {
        call.broke(RESTORES_LOG, format!("left files after {cause} on which its own boot panics"));
        return false;
    };
    let mismatch = |own: String, found: String| {
        let boot =
            if has_written { "a boot from its files" } else { "it wrote nothing, so a boot" };
        format!("has {own} after {cause}, and {boot} gives {found}")
    };

    // The reading can only be ruled out if the call changed something and wrote nothing.
    if describe_vote(&saved) != describe_vote(after) {
        let rule = if has_new_vote && !has_written { SAVES_VOTE } else { RESTORES_VOTE };
        call.broke(rule, mismatch(describe_vote(after), describe_vote(&saved)));
        return false;
    }
    if !has_same_log(&saved, after) {
        let rule = if after.snapshot_index > Index(0) {
            SAVES_SNAPSHOT
        } else if has_new_log && !has_written {
            SAVES_LOG
        } else {
            RESTORES_LOG
        };
        call.broke(rule, mismatch(text::log(after), text::log(&saved)));
        return false;
    }

    if after.snapshot_index != before.snapshot_index
        && let Some((_, image)) = images.get(&after.snapshot_index)
        && let Some(responses) = call.responses_after_boot(files, Op::Watch)
        && responses
            .iter()
            .any(|ret| matches!(ret, Ret::Install { image: found, .. } if found != image))
    {
        let deed = format!(
            "saved a snapshot up to {}, and a boot finds another image",
            after.snapshot_index
        );
        call.broke(SAVES_SNAPSHOT, deed);
    }
    true
}

/// `safe` is what a crash would leave when the message is sent.
fn judge_promise(call: &Call, safe: &View, to: Addr, msg: &Msg, line: Line) {
    let (vote, index) = match msg {
        Msg::RequestVote(_) => (Some(call.me), Index(0)),
        Msg::Vote(vote) if vote.vote_granted => (Some(to), Index(0)),
        Msg::Appended(reply) if let AppendResult::Match(index) = reply.result => (None, index),
        Msg::SnapshotTaken(reply) if reply.result == SnapshotResult::Installed => {
            (None, reply.last_included_index)
        }
        Msg::Persisted { index, .. } => (None, *index),
        _ => return,
    };

    let sent = format!("sent {to} {} in term {}", kind(msg), msg.term());
    if safe.current_term < msg.term()
        || (vote.is_some() && safe.current_term == msg.term() && safe.voted_for != vote)
    {
        call.broke_at(
            SYNCS_VOTE,
            line,
            format!("{sent} when a crash would leave {}", describe_vote(safe)),
        );
    }
    if !has_entries(safe, &call.after, index) {
        call.broke_at(
            SYNCS_ENTRIES,
            line,
            format!("{sent} for index {index} when a crash would leave {}", text::log(safe)),
        );
    }
}

/// `safe` is what a crash would have left before the call, and `left` is what it leaves after this
/// change to `file`.
fn judge_crash(call: &Call, safe: &View, left: Option<&View>, file: &str, line: Line) {
    let Call { before, after, .. } = call;
    let is_compacting = after.snapshot_index != before.snapshot_index;
    let rule = if is_compacting { COMPACTS_SAFELY } else { SURVIVES_CRASH };
    let deed = format!("changed {file:?} so that a crash right there would leave");
    let Some(left) = left else {
        return call.broke_at(rule, line, format!("{deed} files on which its boot panics"));
    };

    let keeps_vote = safe.voted_for.is_none() || left.voted_for == safe.voted_for;
    if left.current_term < safe.current_term
        || (left.current_term == safe.current_term && !keeps_vote)
    {
        call.broke_at(
            rule,
            line,
            format!("{deed} {} instead of {}", describe_vote(left), describe_vote(safe)),
        );
    }

    let is_still_wanted = |index: &Index| {
        let term = safe.term_at(*index);
        before.term_at(*index) == term
            && (after.term_at(*index) == term || *index <= before.commit_index)
    };
    let mut saved = (safe.snapshot_index.0..=safe.last_index().0).map(Index);
    let wanted = saved.rfind(is_still_wanted).unwrap_or_default();
    if !has_entries(left, safe, wanted) {
        call.broke_at(
            rule,
            line,
            format!("{deed} {} instead of the entries up to {wanted}", text::log(left)),
        );
    }
}
