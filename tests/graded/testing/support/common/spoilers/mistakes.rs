//! **Spoilers: this file has the bugs that the lab asks you to find.**
//!
//! A broken board is the correct one with a [`Planted`] in front of each replica. It handles the
//! events that its mistake affects, and passes on the rest.
//!
//! A learner who catches a board sees its [`faulty_lines`], so keep each mistake in a statement or
//! a match arm that doesn't mention any other. Every method that sends, responds or syncs has
//! `#[track_caller]`, so that a replay cites `server.rs` instead of leading the learner here.

use super::board::{FINISHED, Jobs, Msg, Query, Replica, Reply, Response, RoundId, SERVERS, VOTES};
use super::lessons::Mistake::{self, *};
use super::notes::{self, faulty_if};
use super::server::Cx;
use dist_testing::{Job, Op};
use node::{Addr, LocalTime, OpId};
use sim::ms;

/// The ID under which a restarted server asks the others what it has lost. No real round has it.
const CATCH_UP: RoundId = (0, 0);

#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Planted {
    mistake: Mistake,
    booted: LocalTime,
    last_query: LocalTime,
    /// The jobs that clients have asked this server to add.
    added_here: Vec<Job>,
    /// The most open jobs that this server has had since it was last empty.
    peak: usize,
    /// When this server gave each of its votes.
    voted_at: Vec<(Job, LocalTime)>,
    /// The servers that haven't yet replied to `CATCH_UP`.
    catching_up_with: Vec<Addr>,
    /// When the first call arrived since another server last replied.
    alone_since: Option<LocalTime>,
    /// The rounds whose query has arrived here.
    seen: Vec<(Addr, RoundId)>,
}

impl Planted {
    #[track_caller]
    pub fn boot(cx: &mut Cx<'_>, replica: &Replica, mistake: Mistake) -> Self {
        // Catching up covers for the missing sync, as long as one server still knows.
        let catches_up = mistake == FinishUnsynced && replica.last_round.0 > 1;
        let others = SERVERS.into_iter().filter(|server| catches_up && *server != cx.me());
        let planted = Planted {
            mistake,
            booted: cx.now(),
            last_query: cx.now(),
            added_here: Vec::new(),
            peak: 0,
            voted_at: Vec::new(),
            catching_up_with: others.collect(),
            alone_since: None,
            seen: Vec::new(),
        };
        planted.ask_to_catch_up(cx);
        planted
    }

    #[track_caller]
    fn ask_to_catch_up(&self, cx: &mut Cx<'_>) {
        for &server in &self.catching_up_with {
            cx.send(server, Msg::Query(CATCH_UP, Query::Read));
        }
    }

    /// Handles a client's call.
    #[track_caller]
    pub fn on_op(
        &mut self,
        cx: &mut Cx<'_>,
        replica: &mut Replica,
        call: OpId,
        worker: u32,
        op: Op,
    ) {
        notes::with(|notes| notes.calls.push((worker, op)));
        self.alone_since.get_or_insert(cx.now());
        if faulty_if(self.drops(cx.now(), replica, op)) {
            return cx.ret(call, Response::Done);
        }
        match (self.mistake, op) {
            (ListsLocally, Op::List) if faulty_if(cx.me() == SERVERS[2]) => {
                let jobs = replica.open.iter().filter(|job| self.added_here.contains(job));
                cx.ret(call, Response::Listed(jobs.copied().collect()));
            }
            (ListsLocally, Op::Add(job)) => {
                self.added_here.push(job);
                replica.on_op(cx, call, worker, op);
            }
            (StoresRejected, Op::Add(job)) if faulty_if(replica.is_full()) => {
                replica.apply(cx, &Query::Store(Jobs { open: vec![job], finished: vec![] }));
                cx.ret(call, Response::Rejected);
            }
            (CutsIds, Op::Add(job)) if faulty_if(job > 0xffff) => {
                replica.on_op(cx, call, worker, Op::Add(job & 0xffff));
            }
            (RejectsClaims, Op::Claim(_)) if faulty_if(true) => cx.ret(call, Response::Rejected),
            (RejectsRetries, Op::Claim(job)) if faulty_if(claims_by(worker, job) > 1) => {
                cx.ret(call, Response::Rejected);
            }
            _ => replica.on_op(cx, call, worker, op),
        }
    }

    /// Whether the server confirms this call without carrying it out.
    fn drops(&mut self, now: LocalTime, replica: &Replica, op: Op) -> bool {
        match (self.mistake, op) {
            (_, Op::List | Op::Claim(_)) => false,
            (IgnoresEarlyFinish, Op::Finish(job)) => adds_of(job) == 0,
            (DropsInBurst, _) => {
                replica.rounds.values().filter(|round| now - round.started < ms(2)).count() >= 3
            }
            (DropsAfterDrain, Op::Add(_)) if replica.open.is_empty() => {
                std::mem::take(&mut self.peak) >= 8
            }
            (LogFillsUp, _) => notes::count(|_, _| true) > 150,
            (BufferOverflows, _) => notes::calls_since_last_list() > 30,
            _ => false,
        }
    }

    #[track_caller]
    pub fn on_message(&mut self, cx: &mut Cx<'_>, replica: &mut Replica, from: Addr, msg: Msg) {
        match msg {
            Msg::Query(id, _) if id != CATCH_UP && !self.catching_up_with.is_empty() => {
                self.ask_to_catch_up(cx);
            }
            Msg::Query(id, mut query) => {
                self.before_query(cx.now(), replica, (from, id), &mut query);
                for file in replica.apply(cx, &query) {
                    if !faulty_if(self.skips_sync(file)) {
                        cx.disk().sync(file);
                    }
                }
                self.peak = self.peak.max(replica.open.len());
                cx.send(from, Msg::Reply(id, self.reply_to(replica, &query)));
            }
            Msg::Reply(CATCH_UP, reply) => {
                replica.apply(cx, &Query::Store(Jobs { open: vec![], ..reply.jobs }));
                self.catching_up_with.retain(|server| *server != from);
            }
            Msg::Reply(mut id, mut reply) => {
                if from != cx.me() {
                    self.alone_since = None;
                }
                self.before_reply(cx.now(), replica, (from, &mut id), &mut reply);
                replica.on_message(cx, from, Msg::Reply(id, reply));
            }
        }
    }

    /// Whether the server replies without syncing the file that it wrote.
    fn skips_sync(&self, file: &str) -> bool {
        match self.mistake {
            FinishUnsynced => file == FINISHED,
            VoteUnsynced => file == VOTES,
            _ => false,
        }
    }

    /// Runs before the server carries out a query.
    fn before_query(
        &mut self,
        now: LocalTime,
        replica: &mut Replica,
        round: (Addr, RoundId),
        query: &mut Query,
    ) {
        let idle_for = now - std::mem::replace(&mut self.last_query, now);
        match (self.mistake, query) {
            (EvictsWhenIdle, _) if faulty_if(idle_for > ms(800)) => replica.open.clear(),
            (AddRevives, Query::Store(jobs)) => {
                let is_added_again = |job| jobs.open.contains(&job) && adds_of(job) > 1;
                replica.finished.retain(|&job| !faulty_if(is_added_again(job)));
            }
            (UndoesDuplicate, Query::Store(jobs)) if !jobs.open.is_empty() => {
                let was_resent = notes::with(|notes| notes.resent.contains(&round));
                if faulty_if(self.seen.contains(&round) && !was_resent) {
                    replica.open.retain(|job| !jobs.open.contains(job));
                    jobs.open.clear();
                }
                self.seen.push(round);
            }
            (VotesExpire, &mut Query::Vote { job, .. }) => {
                let expired = self.voted_at.iter().any(|&(it, at)| it == job && now - at > ms(800));
                if faulty_if(expired) {
                    replica.votes.remove(&job);
                    self.voted_at.retain(|&(it, _)| it != job);
                }
                if !replica.votes.contains_key(&job) {
                    self.voted_at.push((job, now));
                }
            }
            _ => {}
        }
    }

    /// Changes the server's reply to a query.
    fn reply_to(&self, replica: &Replica, query: &Query) -> Reply {
        let mut reply = replica.reply_to(query);
        let Jobs { open, finished } = &mut reply.jobs;
        match (self.mistake, query) {
            (IgnoresVotes, _) if faulty_if(reply.is_taken) => reply.is_taken = false,
            (HidesClaimed, Query::Read) => {
                open.retain(|job| !faulty_if(replica.votes.contains_key(job)));
            }
            (GrantsFinished, Query::Vote { .. }) if faulty_if(!finished.is_empty()) => {
                open.append(finished);
            }
            (GrantsUnknown, &Query::Vote { job, .. })
                if faulty_if(open.is_empty() && finished.is_empty()) =>
            {
                open.push(job);
            }
            _ => {}
        }
        reply
    }

    /// Runs before the server counts a reply toward a majority.
    fn before_reply(
        &self,
        now: LocalTime,
        replica: &mut Replica,
        (from, id): (Addr, &mut RoundId),
        reply: &mut Reply,
    ) {
        // A reply that isn't delayed arrives within 20 ms of the restart.
        let is_from_earlier_boot = id.0 < replica.last_round.0 && now - self.booted > ms(20);
        let newest_round = replica.rounds.keys().last().copied();
        match (self.mistake, replica.rounds.get_mut(id)) {
            (TakesOldReplies, _) if faulty_if(is_from_earlier_boot) => {
                *id = newest_round.unwrap_or(*id);
            }
            (OneVoteWins, Some(round)) => {
                let is_second_vote = !round.replied.is_empty() && !round.replied.contains(&from);
                if faulty_if(is_second_vote && round.heard.is_taken != reply.is_taken) {
                    (round.heard.is_taken, reply.is_taken) = (false, false);
                }
            }
            _ => {}
        }
    }

    /// Runs when a query has waited too long for a majority.
    #[track_caller]
    pub fn on_timer(&self, cx: &mut Cx<'_>, replica: &mut Replica, id: RoundId) {
        notes::with(|notes| notes.resent.push((cx.me(), id)));
        if self.mistake == RejectsOnTimeout
            && let Some(round) = replica.rounds.get(&id)
            && matches!(&round.query, Query::Store(jobs) if !jobs.open.is_empty())
            && faulty_if(self.alone_since.is_some_and(|since| cx.now() - since > ms(400)))
        {
            cx.ret(round.call, Response::Rejected);
            replica.rounds.remove(&id);
        }
        replica.send_query(cx, id);
    }
}

fn adds_of(job: Job) -> usize {
    notes::count(|_, op| matches!(op, Op::Add(it) if it == job))
}

fn claims_by(worker: u32, job: Job) -> usize {
    notes::count(|client, op| client == worker && matches!(op, Op::Claim(it) if it == job))
}

/// The ID that the board really stores when a client adds `job`. A catch needs it to draw the calls
/// about both IDs.
pub fn stored_id(mistake: Mistake, job: Job) -> Job {
    if mistake == CutsIds { job & 0xffff } else { job }
}

/// Quotes the code of one mistake from this file: the first statement or match arm that names it in
/// a documented method, below that method's doc comment.
pub fn faulty_lines(mistake: Mistake) -> String {
    let name = format!("{mistake:?}");
    let mut lines = include_str!("mistakes.rs").lines();
    let mut comment = None;
    let (comment, first) = loop {
        let line = lines.next().expect("a documented method names each mistake");
        match comment {
            _ if line.starts_with("    /// ") => comment = Some(line.trim()),
            _ if matches!(line, "}" | "    }") => comment = None,
            Some(comment) if line.contains(&name) => break (comment, line),
            _ => {}
        }
    };

    let indent = first.len() - first.trim_start().len();
    let mut quoted = comment.to_string();
    for line in [first].into_iter().chain(lines) {
        let line = line.get(indent..).unwrap_or_default();
        quoted += &format!("\n{line}");
        if !line.starts_with(' ') && line.ends_with([',', '}']) {
            break;
        }
    }
    quoted
}
