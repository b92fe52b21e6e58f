//! Keeps a member that lost its data directory from voting as if it had never run.
//!
//! Suppose members 1 and 2 acknowledge a write while 3 is down, and then 2 loses its disk. If 2
//! came back empty and voted for 3, the write would be gone. But a member can't tell a lost
//! directory from its first start, so it has to ask the others:
//!
//! - Before a member handles a peer's first Raft message, it records that the peer has started.
//!   Whoever counted one of the peer's votes or acknowledgments therefore has that record.
//! - A member with a new directory takes no part in Raft until *every* other member has sent it a
//!   [`Report`]. A majority wouldn't do, because the only record may be on the member that's down.
//!
//! If a report names it, `raft-server` exits, because the operator can add a member with a new ID.
//! `log-server` has fixed IDs, so it makes up for what it forgot. It moves past every term in which
//! it may have voted, and only helps elect a log that's as up-to-date as the best one reported.
//! That log has every entry that the member once helped commit.

use dist_raft::{Index, Raft, Term, Timer, View, Vote};
use node::shell::Shell;
use node::{Addr, Ctx, LocalTime, Node, load, save};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::time::Duration;

/// The file with the [`Record`]. It's next to Raft's files, so that they get lost together.
pub const FILE: &str = "raft/started";

/// How long a member waits for reports before it tells the operator.
const QUIET_WAIT: Duration = Duration::from_secs(3);

/// The term and index of a log's last entry. The greater one is more up-to-date.
type LogEnd = (Term, Index);

/// A message between members.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// Asks for a report. The number is the time of the sender's boot.
    Ask(i64),
    /// The reply, which repeats the number so that it can't be mistaken for a later one.
    Report(i64, Report),
    /// The sender has been admitted. Followers exchange no Raft messages, so without this, one that
    /// lost its directory would often have to wait for the leader to reject it.
    Started,
}

/// What a member knows about the cluster's past.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Report {
    started: BTreeSet<Addr>,
    /// The members that have left the cluster, so that nobody waits for them.
    removed: BTreeSet<Addr>,
    term: Term,
    log_end: LogEnd,
}

/// The durable part of [`Admission`]. The default is that of a new directory.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Record {
    /// The members that are known to have been admitted, including this one once it has.
    started: BTreeSet<Addr>,
    /// This member doesn't help elect a log that ends before this, not even its own.
    min_log_end: LogEnd,
}

impl Record {
    /// Writes and syncs [`FILE`].
    pub fn save<N: Node>(&self, cx: &mut Ctx<'_, N>) {
        save(&mut cx.disk(), FILE, self);
        cx.disk().sync(FILE);
    }
}

/// Decides which messages and timers reach a member's Raft.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Admission {
    me: Addr,
    boot: i64,
    record: Record,
    /// The other members, as of the boot.
    peers: BTreeSet<Addr>,
    /// The members whose reports we still need.
    missing: BTreeSet<Addr>,
    /// The reports so far, merged into one.
    reports: Report,
}

impl Admission {
    /// Loads the record. If the directory is new, the member will need reports from `peers`.
    pub fn boot<N: Node>(cx: &mut Ctx<'_, N>, raft: &Raft, mut peers: BTreeSet<Addr>) -> Self {
        let me = cx.me();
        let record = load(&cx.disk(), FILE).unwrap_or_else(|| {
            let mut record = Record::default();
            // A directory from release 0.7.1 or earlier has no record, so any member may have run.
            let view = raft.view(cx.now());
            if view.current_term > Term(0) {
                record.started = view.membership.servers().chain([me]).collect();
            }
            record.save(cx);
            record
        });

        peers.remove(&me);
        let missing = if record.started.contains(&me) {
            BTreeSet::new()
        } else {
            peers.clone()
        };
        Admission {
            me,
            boot: cx.wall().as_unix_micros(),
            record,
            peers,
            missing,
            reports: Report::default(),
        }
    }

    fn is_admitted(&self) -> bool {
        self.record.started.contains(&self.me)
    }

    /// Returns true if this member started with a new directory, but a report says that it ran
    /// before.
    pub fn has_lost_data(&self) -> bool {
        self.reports.started.contains(&self.me)
    }

    /// Asks for the missing reports, or admits this member if it has them all. Call this after the
    /// boot, and then periodically.
    pub fn tick<N: Node<Msg: From<Msg>>>(&mut self, cx: &mut Ctx<'_, N>) {
        if self.is_admitted() {
            return;
        }
        if !self.missing.is_empty() {
            return cx.send_all(&self.missing, Msg::Ask(self.boot).into());
        }

        if self.has_lost_data() {
            self.record.min_log_end = self.reports.log_end;
        }
        // The members that made these records may be removed later, so we keep a copy.
        self.record.started.extend(&self.reports.started);
        self.record.started.insert(self.me);
        self.record.save(cx);
        cx.send_all(&self.peers, Msg::Started.into());
    }

    /// Handles a message. If that returns one for Raft, deliver it before the next tick.
    pub fn on_message<N: Node<Msg: From<Msg>>>(
        &mut self,
        cx: &mut Ctx<'_, N>,
        raft: &Raft,
        from: Addr,
        msg: Msg,
    ) -> Option<dist_raft::Msg> {
        match msg {
            Msg::Ask(boot) => {
                let view = raft.view(cx.now());
                let report = Report {
                    started: self.record.started.clone(),
                    term: view.current_term,
                    log_end: log_end(&view),
                    removed: view.membership.removed,
                };
                cx.send(from, Msg::Report(boot, report).into());
            }
            Msg::Report(boot, report) if boot == self.boot && self.missing.remove(&from) => {
                self.merge(report);
                // A rejected vote does nothing but move Raft to its term. The current leader then
                // steps down, and its successor doesn't rely on what we acknowledged earlier.
                return self.has_lost_data().then(|| {
                    dist_raft::Msg::Vote(Vote {
                        term: self.reports.term.next(),
                        vote_granted: false,
                    })
                });
            }
            Msg::Report(..) => {}
            Msg::Started => self.record_start(cx, from),
        }
        None
    }

    fn merge(&mut self, report: Report) {
        self.missing.retain(|peer| !report.removed.contains(peer));
        self.reports.started.extend(report.started);
        self.reports.term = self.reports.term.max(report.term);
        self.reports.log_end = self.reports.log_end.max(report.log_end);
    }

    fn record_start<N: Node>(&mut self, cx: &mut Ctx<'_, N>, peer: Addr) {
        if self.record.started.insert(peer) {
            self.record.save(cx);
        }
    }

    /// Returns true if Raft may handle `msg`, after recording that its sender has started.
    pub fn admit_message<N: Node>(
        &mut self,
        cx: &mut Ctx<'_, N>,
        from: Addr,
        msg: &dist_raft::Msg,
    ) -> bool {
        if !self.is_admitted() {
            return false;
        }

        self.record_start(cx, from);
        match msg {
            dist_raft::Msg::PreVote(request) | dist_raft::Msg::RequestVote(request) => {
                (request.last_log_term, request.last_log_index) >= self.record.min_log_end
            }
            _ => true,
        }
    }

    /// Returns true if `timer` would start an election that this member must not stand in. Call
    /// [`postpone_election`] instead of Raft's handler then.
    pub fn blocks_timer(&self, raft: &Raft, now: LocalTime, timer: &Timer) -> bool {
        let min_log_end = self.record.min_log_end;
        // A view copies the log, so we only take one if the directory was ever lost.
        let is_behind =
            || min_log_end > LogEnd::default() && log_end(&raft.view(now)) < min_log_end;
        *timer == Timer::Election && (!self.is_admitted() || is_behind())
    }
}

/// Restarts Raft's election timer.
pub fn postpone_election(_: &mut Raft, cx: &mut Ctx<'_, Raft>) {
    cx.set_timer_within(Timer::Election, cx.cfg().election_timeout.clone());
}

fn log_end(view: &View) -> LogEnd {
    let term = view.log.last().map_or(view.snapshot_term, |last| last.term);
    (term, view.last_index())
}

/// Tells the operator which members this one is waiting for, if that takes a while.
pub async fn explain_wait<N: Node>(
    program: &str,
    shell: Shell<N>,
    admission: fn(&N) -> &Admission,
) {
    tokio::time::sleep(QUIET_WAIT).await;
    let missing = shell.inspect(|node| admission(node).missing.clone());
    if !missing.is_empty() {
        let ids: Vec<u32> = missing.iter().map(|peer| peer.0).collect();
        eprintln!(
            "{program}: waiting for {ids:?} in --peers to start. The data directory is new, so \
             this server has to ask all the others whether it has run before"
        );
    }
}
