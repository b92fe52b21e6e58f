//! What has to be on the disk, and when (Figure 2, thesis §3.8).
//!
//! These rules don't know the format. They boot a second copy of the server from its files, and
//! look at that copy's view. If that differs, they can't tell whether the writing or the reading is
//! at fault, so they go by the order of the writes, the syncs and the messages instead.

use super::call::has_same_log;
use super::text::{self, kind};
use super::{Call, Images, Line, RaftCall, Rule, records, rule};
use dist_raft::{AppendResult, Entry, Index, Msg, Op, Payload, Ret, SnapshotResult, View};
use node::Addr;
use node::driver::{DiskOp, Effect, Env, Files};

/// Each check boots from all of the files, so larger ones would take too long.
const MAX_CHECKED_BYTES: usize = 32 << 10;

/// More than one sync for each of a design's files means one for each entry.
const MAX_SYNCS: usize = 6;

/// A shorter command could turn up in a file by chance.
const MIN_TRACEABLE_BYTES: usize = 4;

const ONLY_IF_DURABLE: Rule = rule("3.a", "a server only does that if `durable` is set");
const SAVES_VOTE: Rule =
    rule("3.1 3.a", "the term and the vote have to be saved whenever they change");
const SAVES_LOG: Rule = rule("3.2 3.a", "every new entry has to be saved");
const APPENDS: Rule =
    rule("3.2 3.a", "new entries are appended, because rewriting gets slower with every entry");
const SYNCS_VOTE: Rule =
    rule("3.1 3.a", "the term and the vote have to be synced before a message that relies on them");
const SYNCS_ENTRIES: Rule =
    rule("3.2 3.a", "entries have to be synced before the Match that confirms them");
const SYNCS_ONCE: Rule =
    rule("3.2 3.a", "a request only gets one sync, however many entries it has");
const RESTORES_VOTE: Rule =
    rule("3.5 3.b", "the term and the vote have to be both saved and read back");
const RESTORES_LOG: Rule =
    rule("3.6 3.b", "every change to the log has to be both saved and read back");
const SURVIVES_CRASH: Rule =
    rule("3.1 3.b", "whenever a crash comes, a boot has to find what was synced");
const FORGETS_COMMITS: Rule = rule("3.b", "a boot can't assume that a saved entry is committed");
const SYNCS_AT_BOOT: Rule =
    rule("3.b", "a boot has to sync, because what it reads may only be in the page cache");
const ANNOUNCES: Rule =
    rule("3.3 3.d", "a leader syncs a new entry, and then sends itself Persisted");
const SAVES_SNAPSHOT: Rule =
    rule("5.2 5.b", "a boot has to find the snapshot, the entries after it, and the vote");
const COMPACTS_SAFELY: Rule =
    rule("5.2 5.b", "whenever a crash comes, each entry has to be in the saved log or snapshot");
const FREES_DISK: Rule =
    rule("5.2 5.b", "deleted entries have to leave the files too, or the disk fills up");
const BOOTS_COMMITTED: Rule = rule("5.b", "everything in a snapshot is committed");
const SAVES_DOWNLOAD: Rule =
    rule("5.5 5.c", "a leader's snapshot has to be on the disk before the reply");

#[derive(Clone, Default)]
pub struct Disk {
    written: Files,
    synced: Files,
    /// The view after a boot from `synced`.
    safe: Option<View>,
    /// Whether a boot can't find the server's state, and therefore can't tell us anything.
    is_unreadable: bool,
    /// Whether the files have become too large to check, or the disk has been full.
    is_too_large: bool,
    /// The highest index in a `Persisted` that the leader has sent itself and not yet received.
    awaited: Option<Index>,
}

impl Disk {
    pub fn judge(&mut self, call: &Call, images: &Images) {
        if !call.cfg.durable {
            if let Some((.., line)) = writes(call).next() {
                call.broke_at(ONLY_IF_DURABLE, line, "wrote to its disk".into());
            }
            // If a test sets `durable` later, the files lack what a first boot may have to write.
            self.is_unreadable = true;
            return;
        }
        if let Some(files) = call.booted_from() {
            *self = Disk { written: files.clone(), synced: files.clone(), ..Disk::default() };
        }

        let bytes: usize = self.written.0.values().map(|file| file.len()).sum();
        let is_full = call
            .effects
            .iter()
            .any(|(effect, _)| matches!(effect, Effect::Disk { fits: false, .. }));
        self.is_too_large |= bytes > MAX_CHECKED_BYTES || is_full;
        if self.is_too_large {
            return;
        }

        records::judge(call, &self.written);
        let mut written = self.written.clone();
        for (_, file, op, _) in writes(call) {
            written.apply(&file.into(), op);
        }
        let mismatch =
            if self.is_unreadable { None } else { find_mismatch(call, &written, images) };
        self.is_unreadable |= mismatch.is_some();
        if self.is_unreadable {
            judge_without_boot(call);
        } else {
            self.judge_crash_points(call);
        }
        if let Some((rule, deed)) = mismatch {
            call.broke(rule, deed);
        }

        match call.booted_from() {
            Some(files) => judge_boot(call, files),
            None => judge_cost(call, &written, images),
        }
        self.judge_announcement(call);
        self.written = written;
    }

    /// Goes through the effects in order, and asks at each what a crash would leave.
    fn judge_crash_points(&mut self, call: &Call) {
        if self.safe.is_none() && call.input().is_some() {
            self.safe = call.view_after_boot(&self.synced);
        }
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
                Effect::Send { to, msg } if let Some(safe) = &self.safe => {
                    judge_promise(call, safe, *to, msg, *line);
                }
                _ => {}
            }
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
            let deed =
                format!("appended entry {} without sending itself a message", after.last_index());
            call.broke(ANNOUNCES, deed);
        }
    }
}

/// Returns each write of the call, with its position among the effects.
fn writes<'c>(call: &'c Call) -> impl Iterator<Item = (usize, &'c str, &'c DiskOp, Line)> {
    call.effects.iter().enumerate().filter_map(|(position, (effect, line))| match effect {
        Effect::Disk { file, op, .. } => Some((position, &**file, op, *line)),
        _ => None,
    })
}

fn count_syncs(call: &Call) -> usize {
    call.effects.iter().filter(|(effect, _)| matches!(effect, Effect::Sync { .. })).count()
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

/// Returns the entry's command, if it's long enough to look for in a file.
fn traceable(entry: &Entry) -> Option<&[u8]> {
    match &entry.payload {
        Payload::Command(command) => {
            Some(command.bytes()).filter(|bytes| bytes.len() >= MIN_TRACEABLE_BYTES)
        }
        _ => None,
    }
}

fn contains(bytes: &[u8], part: &[u8]) -> bool {
    bytes.windows(part.len()).any(|window| window == part)
}

fn describe_vote(view: &View) -> String {
    format!("term {} and {}", view.current_term, text::vote(view))
}

fn has_same_vote(a: &View, b: &View) -> bool {
    (a.current_term, a.voted_for) == (b.current_term, b.voted_for)
}

fn judge_boot(call: &Call, files: &Files) {
    let view = &call.after;
    if view.commit_index < view.snapshot_index {
        let deed =
            format!("booted with {} and commit index {}", text::log(view), view.commit_index);
        call.broke(BOOTS_COMMITTED, deed);
    }
    if !files.0.is_empty() && view.current_term.0 > 0 && count_syncs(call) == 0 {
        call.broke(SYNCS_AT_BOOT, "booted from its files without syncing them".into());
    }
}

/// Says how a boot from `files` differs from the state that the server is in.
fn find_mismatch(call: &Call, files: &Files, images: &Images) -> Option<(Rule, String)> {
    let Call { before, after, .. } = call;
    let is_unchanged = has_same_vote(before, after) && has_same_log(before, after);
    if is_unchanged && writes(call).next().is_none() && call.input().is_some() {
        return None;
    }

    let has_new_snapshot = after.snapshot_index != before.snapshot_index;
    let log_rule = match call.received() {
        Some((_, Msg::InstallSnapshot(_))) if has_new_snapshot => SAVES_DOWNLOAD,
        _ if after.snapshot_index > Index(0) => SAVES_SNAPSHOT,
        _ => RESTORES_LOG,
    };
    let Some(saved) = call.view_after_boot(files) else {
        return Some((
            log_rule,
            format!("would panic if it booted from its files after {}", call.cause()),
        ));
    };

    let compare = |describe: fn(&View) -> String| {
        format!("has {}, while a boot from its files gives {}", describe(after), describe(&saved))
    };
    if !has_same_vote(&saved, after) {
        let rule = if has_new_snapshot { SAVES_SNAPSHOT } else { RESTORES_VOTE };
        return Some((rule, compare(describe_vote)));
    }
    if !has_same_log(&saved, after) {
        return Some((log_rule, compare(text::log)));
    }
    if saved.commit_index > after.commit_index {
        return Some((
            FORGETS_COMMITS,
            compare(|view| format!("commit index {}", view.commit_index)),
        ));
    }

    let image = images.bytes(after.snapshot_index).filter(|_| has_new_snapshot)?;
    let responses = call.responses_after_boot(files, Op::Watch)?;
    let is_other = |ret: &Ret| matches!(ret, Ret::Install { image: found, .. } if found != image);
    let deed = format!(
        "saved a snapshot up to {}, and a boot finds a different image",
        after.snapshot_index
    );
    responses.iter().any(is_other).then_some((log_rule, deed))
}

/// What a message says about the sender's disk.
struct Promise {
    vote: Option<Addr>,
    /// The last entry that it confirms.
    index: Index,
    /// The rule that requires those entries to be synced.
    rule: Rule,
}

impl Promise {
    fn new(me: Addr, to: Addr, msg: &Msg) -> Option<Promise> {
        let (vote, index, rule) = match msg {
            Msg::RequestVote(_) => (Some(me), Index(0), SYNCS_VOTE),
            Msg::Vote(vote) if vote.vote_granted => (Some(to), Index(0), SYNCS_VOTE),
            Msg::Appended(reply) if let AppendResult::Match(index) = reply.result => {
                (None, index, SYNCS_ENTRIES)
            }
            Msg::SnapshotTaken(reply) if reply.result == SnapshotResult::Installed => {
                (None, reply.last_included_index, SAVES_DOWNLOAD)
            }
            Msg::Persisted { index, .. } => (None, *index, ANNOUNCES),
            _ => return None,
        };
        Some(Promise { vote, index, rule })
    }
}

/// `safe` is what a crash would leave when the message is sent.
fn judge_promise(call: &Call, safe: &View, to: Addr, msg: &Msg, line: Line) {
    let Some(Promise { vote, index, rule }) = Promise::new(call.me, to, msg) else { return };
    let (kind, term) = (kind(msg), msg.term());
    let lacks_vote = vote.is_some() && safe.current_term == term && safe.voted_for != vote;
    if safe.current_term < term || lacks_vote {
        let deed =
            format!("sent {kind} in term {term} when a crash would leave {}", describe_vote(safe));
        call.broke_at(SYNCS_VOTE, line, deed);
    }
    if !has_entries(safe, &call.after, index) {
        let deed =
            format!("sent {kind} for index {index} when a crash would leave {}", text::log(safe));
        call.broke_at(rule, line, deed);
    }
}

/// Checks that the call writes what it changes, and syncs that before it relies on it.
fn judge_without_boot(call: &Call) {
    let Call { before, after, .. } = call;
    let has_written = writes(call).next().is_some();
    let has_new_vote = !has_same_vote(before, after);
    if has_new_vote && !has_written {
        let deed = format!(
            "has {} after {} and didn't write anything",
            describe_vote(after),
            call.cause()
        );
        call.broke(SAVES_VOTE, deed);
    }

    let has_entry = |op: &DiskOp, entry| match (op, traceable(entry)) {
        (DiskOp::Append(bytes) | DiskOp::Replace(bytes), Some(command)) => contains(bytes, command),
        _ => false,
    };
    let new_entries =
        || after.entries().filter(|(index, entry)| before.entry(*index) != Some(entry));
    let is_unsaved = |entry| {
        !has_written
            || traceable(entry).is_some() && !writes(call).any(|(_, _, op, _)| has_entry(op, entry))
    };
    if let Some((index, _)) = new_entries().find(|(_, entry)| is_unsaved(entry)) {
        call.broke(SAVES_LOG, format!("stored entry {index} without writing it to a file"));
    }

    for (sent_at, (effect, line)) in call.effects.iter().enumerate() {
        let Effect::Send { to, msg } = effect else { continue };
        let Some(promise) = Promise::new(call.me, *to, msg) else { continue };
        let is_relied_on = |op| match promise.vote {
            Some(_) => has_new_vote,
            None => {
                new_entries().any(|(index, entry)| index <= promise.index && has_entry(op, entry))
            }
        };
        let is_synced = |written_at, name: &str| {
            let between = call.effects.get(written_at..sent_at).unwrap_or_default();
            between
                .iter()
                .any(|(effect, _)| matches!(effect, Effect::Sync { file } if **file == *name))
        };
        if let Some((_, file, ..)) =
            writes(call).find(|(at, file, op, _)| is_relied_on(op) && !is_synced(*at, file))
        {
            call.broke_at(
                promise.rule,
                *line,
                format!("sent {} before it had synced {file:?}", kind(msg)),
            );
        }
    }
}

/// `safe` is what a crash would have left before the call, and `left` is what it leaves after this
/// change to `file`.
fn judge_crash(call: &Call, safe: &View, left: Option<&View>, file: &str, line: Line) {
    let Call { before, after, .. } = call;
    let is_compacting = after.snapshot_index != before.snapshot_index;
    let rule = if is_compacting { COMPACTS_SAFELY } else { SURVIVES_CRASH };
    let broke = |loss| {
        call.broke_at(
            rule,
            line,
            format!("would {loss} if it crashed right after this change to {file:?}"),
        )
    };
    let Some(left) = left else { return broke("panic in its boot".into()) };

    let keeps_vote = safe.voted_for.is_none() || left.voted_for == safe.voted_for;
    if left.current_term < safe.current_term
        || (left.current_term == safe.current_term && !keeps_vote)
    {
        broke(format!("go from {} back to {}", describe_vote(safe), describe_vote(left)));
    }

    let is_still_wanted = |index: &Index| {
        let term = safe.term_at(*index);
        before.term_at(*index) == term
            && (after.term_at(*index) == term || *index <= before.commit_index)
    };
    let mut saved = (safe.snapshot_index.0..=safe.last_index().0).map(Index);
    let wanted = saved.rfind(is_still_wanted).unwrap_or_default();
    if !has_entries(left, safe, wanted) {
        broke(format!("lose entry {wanted}"));
    }
}

/// Checks that the disk's time and space don't grow with the log. `files` is from after the call.
fn judge_cost(call: &Call, files: &Files, images: &Images) {
    let Call { before, after, .. } = call;
    let syncs = count_syncs(call);
    if syncs > MAX_SYNCS {
        call.broke(SYNCS_ONCE, format!("synced {syncs} times after {}", call.cause()));
    }

    if after.snapshot_index == before.snapshot_index {
        let has_grown = after.log.len() > before.log.len() && after.log.starts_with(&before.log);
        if has_grown
            && !writes(call).any(|(_, _, op, _)| matches!(op, DiskOp::Append(_)))
            && let Some((_, file, _, line)) = writes(call).last()
        {
            call.broke_at(
                APPENDS,
                line,
                format!("rewrote {file:?} to add entry {}", after.last_index()),
            );
        }
    } else if let Some(command) = before.log.first().and_then(traceable)
        && let Some(image) = images.bytes(after.snapshot_index)
        && !contains(image.bytes(), command)
        && !after.log.iter().filter_map(traceable).any(|kept| contains(kept, command))
        && let Some((file, _)) = files.0.iter().find(|(_, bytes)| contains(bytes, command))
    {
        let first = before.snapshot_index.next();
        let deed = format!(
            "has a snapshot up to {} and still keeps entry {first} in {file:?}",
            after.snapshot_index
        );
        call.broke(FREES_DISK, deed);
    }
}
