//! **Spoilers: this file lists the bugs that the lab asks you to find.**
//!
//! A broken board is the correct one with a [`Planted`] in front of each replica. It handles the
//! events that its mistake affects, and passes on the rest.

use super::board::{FINISHED, Jobs, Msg, Query, Replica, Reply, Response, RoundId, VOTES};
use super::server::Cx;
use Mistake::*;
use dist_testing::{Job, Op};
use node::{Addr, LocalTime, OpId};
use sim::ms;
use std::cell::Cell;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Mistake {
    ListsLocally,
    AddRevives,
    StoresRejected,
    IgnoresEarlyFinish,
    CutsIds,
    DropsInBurst,
    EvictsWhenIdle,
    DropsAfterDrain,
    FinishUnsynced,
    RejectsOnTimeout,
    CountsTwice,
    ReusesRounds,
    IgnoresVotes,
    HidesClaimed,
    GrantsFinished,
    VoteUnsynced,
    RejectsClaims,
    VotesExpire,
    GrantsUnknown,
    OneVoteWins,
}

/// Board 1 comes first. Each has the lesson that the learner reads after catching it.
pub const BOARDS: [(Mistake, &str); 20] = [
    (
        ListsLocally,
        "It answers a List from one server's copy. Write at one server, read at another.",
    ),
    (AddRevives, "Adding a finished job brings it back. Unique values alone never show that."),
    (StoresRejected, "A full board stores the job that it rejects. Error paths need tests too."),
    (IgnoresEarlyFinish, "It ignores a Finish that comes before the Add. Try the wrong order."),
    (CutsIds, "It stores IDs in 16 bits. Counting up from 0 only tries small values."),
    (DropsInBurst, "It drops a write if three calls just arrived. Random waits rarely line up."),
    (EvictsWhenIdle, "An idle server forgets its jobs. Busy clients keep it from ever being idle."),
    (DropsAfterDrain, "It loses a job after filling up and draining. A fixed mix never does both."),
    (FinishUnsynced, "It doesn't sync a Finish. Replicas hide that until several of them crash."),
    (RejectsOnTimeout, "It rejects an Add that takes too long. A timeout isn't a failure."),
    (
        CountsTwice,
        "It counts one server's reply twice. That only matters if the others are silent.",
    ),
    (ReusesRounds, "After a restart, it takes old replies for new ones. That needs two faults."),
    (IgnoresVotes, "It gives a job to everyone who asks. Workers have to want the same job."),
    (HidesClaimed, "It leaves claimed jobs out of lists. A new operation can break old promises."),
    (GrantsFinished, "It hands out finished jobs. Nobody had turned that promise into a check."),
    (VoteUnsynced, "It doesn't sync who has a job. Network faults never make a server forget."),
    (RejectsClaims, "It rejects every claim. Doing nothing passes any check of successes alone."),
    (VotesExpire, "It forgets a claim after 800 ms. Some jobs have to stay around that long."),
    (GrantsUnknown, "It hands out jobs that nobody added. Ask for things that don't exist."),
    (
        OneVoteWins,
        "One vote is enough to get a job. Only claims at the same moment split the votes.",
    ),
];

thread_local! {
    /// This isn't a field of `Planted`, because it has to survive the server's crashes.
    static HAS_RUN: Cell<bool> = const { Cell::new(false) };
}

/// Whether a faulty line has run on this thread since the last call.
pub fn take_has_run() -> bool {
    HAS_RUN.take()
}

/// Returns `condition`, and notes that the faulty line runs if it's true.
fn faulty_if(condition: bool) -> bool {
    HAS_RUN.set(HAS_RUN.get() || condition);
    condition
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Planted {
    mistake: Mistake,
    last_query: LocalTime,
    /// The most open jobs that this server has had since it was last empty.
    peak: usize,
    /// When this server gave each of its votes.
    voted_at: Vec<(Job, LocalTime)>,
}

impl Planted {
    pub fn boot(cx: &mut Cx<'_>, replica: &mut Replica, mistake: Mistake) -> Self {
        if mistake == ReusesRounds && faulty_if(replica.last_round.0 > 1) {
            replica.last_round.0 = 1;
        }
        Planted { mistake, last_query: cx.now(), peak: 0, voted_at: Vec::new() }
    }

    pub fn on_op(
        &mut self,
        cx: &mut Cx<'_>,
        replica: &mut Replica,
        call: OpId,
        worker: u32,
        op: Op,
    ) {
        let now = cx.now();
        let just_started = replica.rounds.values().filter(|it| now - it.started < ms(2)).count();
        match (self.mistake, op) {
            (ListsLocally, Op::List) if faulty_if(true) => {
                cx.ret(call, Response::Listed(replica.open.iter().copied().collect()));
            }
            (StoresRejected, Op::Add(job)) if faulty_if(replica.is_full()) => {
                replica.apply(cx, &Query::Store(Jobs { open: vec![job], finished: vec![] }));
                cx.ret(call, Response::Rejected);
            }
            (CutsIds, Op::Add(job)) if faulty_if(job > 0xffff) => {
                replica.on_op(cx, call, worker, Op::Add(job & 0xffff));
            }
            (DropsInBurst, Op::Add(_) | Op::Finish(_)) if faulty_if(just_started >= 3) => {
                cx.ret(call, Response::Done);
            }
            (DropsAfterDrain, Op::Add(_))
                if faulty_if(self.peak >= 8 && replica.open.is_empty()) =>
            {
                self.peak = 0;
                cx.ret(call, Response::Done);
            }
            (RejectsClaims, Op::Claim(_)) if faulty_if(true) => cx.ret(call, Response::Rejected),
            _ => replica.on_op(cx, call, worker, op),
        }
    }

    pub fn on_message(&mut self, cx: &mut Cx<'_>, replica: &mut Replica, from: Addr, msg: Msg) {
        match msg {
            Msg::Query(id, mut query) => {
                self.before_query(cx.now(), replica, &mut query);
                for file in replica.apply(cx, &query) {
                    let skips = (self.mistake, file) == (FinishUnsynced, FINISHED)
                        || (self.mistake, file) == (VoteUnsynced, VOTES);
                    if !faulty_if(skips) {
                        cx.disk().sync(file);
                    }
                }
                self.peak = self.peak.max(replica.open.len());
                cx.send(from, Msg::Reply(id, self.reply_to(replica, &query)));
            }
            Msg::Reply(id, mut reply) => {
                self.before_reply(replica, from, id, &mut reply);
                replica.on_message(cx, from, Msg::Reply(id, reply));
            }
        }
    }

    fn before_query(&mut self, now: LocalTime, replica: &mut Replica, query: &mut Query) {
        let idle_for = now - std::mem::replace(&mut self.last_query, now);
        match (self.mistake, query) {
            (EvictsWhenIdle, _) if faulty_if(idle_for > ms(800)) => replica.open.clear(),
            (AddRevives, Query::Store(jobs)) => {
                replica.finished.retain(|job| !faulty_if(jobs.open.contains(job)));
            }
            (IgnoresEarlyFinish, Query::Store(jobs)) => {
                let is_known =
                    |job: Job| replica.open.contains(&job) || replica.finished.contains(&job);
                jobs.finished.retain(|&job| !faulty_if(!is_known(job)));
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

    fn before_reply(&self, replica: &mut Replica, from: Addr, id: RoundId, reply: &mut Reply) {
        let Some(round) = replica.rounds.get_mut(&id) else { return };
        let is_second_vote = !round.replied.is_empty() && !round.replied.contains(&from);
        match self.mistake {
            // The round keeps its count of replies, but forgets who sent the first one.
            CountsTwice if faulty_if(round.replied.contains(&from)) => round.replied[0] = Addr(99),
            OneVoteWins if faulty_if(is_second_vote && round.heard.is_taken != reply.is_taken) => {
                (round.heard.is_taken, reply.is_taken) = (false, false);
            }
            _ => {}
        }
    }

    pub fn on_timer(&self, cx: &mut Cx<'_>, replica: &mut Replica, id: RoundId) {
        if self.mistake == RejectsOnTimeout
            && let Some(round) = replica.rounds.get(&id)
            && matches!(&round.query, Query::Store(jobs) if !jobs.open.is_empty())
            && faulty_if(cx.now() - round.started > ms(200))
        {
            cx.ret(round.call, Response::Rejected);
            replica.rounds.remove(&id);
        }
        replica.send_query(cx, id);
    }
}
