//! The rules that each server has to follow in each handler, whatever its design.
//!
//! The invariants decide whether a test passes. After a test has failed, the simulator's referee
//! runs it again, and reports the first call that breaks one of these rules. Each file starts with
//! its rules, and with the tasks that state them.
//!
//! A false accusation is worse than silence. Where the pages leave a choice, or where we can't tell
//! from the outside, a rule allows both.

mod call;
mod changes;
mod commits;
mod disk;
mod downloads;
mod elections;
mod followers;
mod leases;
mod log;
mod reads;
mod replies;
mod reports;
mod requests;
mod stable_leader;
mod terms;
mod text;
mod timers;
mod transfers;
mod votes;

use call::{Call, RaftCall};
use dist_raft::{Command, Config, Index, Msg, Op, Ret, Term, Timer, View};
use followers::Followers;
use sim::internal::referee::{Rule, Rules};
use std::collections::BTreeMap;

/// Defines a rule. `tasks` has the guided route's task, if there is one, and then the whole route's.
const fn rule(tasks: &'static str, requires: &'static str) -> Rule {
    Rule { tasks, requires }
}

/// The snapshots that a server has been given since its boot, by their last index.
type Images = BTreeMap<Index, (Term, Command)>;

/// What the rules remember about one server.
#[derive(Clone, Default)]
pub struct RaftRules {
    ballot: elections::Ballot,
    timers: timers::Timers,
    followers: Followers,
    watch: reports::Watch,
    disk: disk::Disk,
    reads: reads::Reads,
    download: downloads::Download,
    images: Images,
    changes: changes::Changes,
    contact: stable_leader::Contact,
    transfer: transfers::Transfer,
}

impl Rules for RaftRules {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = View;

    fn judge(&mut self, call: &Call) {
        terms::judge(call);
        votes::judge(call);
        self.ballot.judge(call);
        self.timers.judge(call);
        if !call.cfg.replication {
            return;
        }

        let earlier = self.followers.clone();
        self.followers.update(call);
        replies::judge(call);
        log::judge(call, &self.watch, &self.transfer, &mut self.images);
        self.download.judge(call, &mut self.images);
        requests::judge(call, &earlier, &self.images);
        requests::judge_stalls(call, &self.followers);
        commits::judge(call, &self.followers);
        self.watch.judge(call, &self.images);
        self.disk.judge(call, &self.images);

        self.changes.judge(call, &self.transfer);
        self.contact.judge(call, &self.followers);
        self.transfer.judge(call, &self.followers);
        let has_lease = leases::judge(call, &self.followers, &self.transfer);
        self.reads.judge(call, &earlier, &self.followers, has_lease);
    }
}
