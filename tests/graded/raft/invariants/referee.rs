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
mod images;
mod leases;
mod log;
mod members;
mod pre_votes;
mod quorum;
mod reads;
mod records;
mod replies;
mod reports;
mod requests;
mod terms;
mod text;
mod timers;
mod transfers;
mod uploads;
mod votes;

use call::{Call, RaftCall};
use dist_raft::{Config, Msg, Op, Ret, Timer, View};
use followers::Followers;
use images::Images;
use sim::internal::referee::{Line, Rule, Rules};

/// Defines a rule. `tasks` has the guided route's task, if any, and then the whole route's.
const fn rule(tasks: &'static str, requires: &'static str) -> Rule {
    Rule { tasks, requires }
}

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
    contact: pre_votes::Contact,
    quorum: quorum::Quorum,
    transfer: transfers::Transfer,
}

impl Rules for RaftRules {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = View;

    /// If one mistake breaks several rules, the one that's closest to it has to come first.
    fn judge(&mut self, call: &Call) {
        self.images.note_compaction(call);
        members::judge(call, &self.images);
        terms::judge(call);
        self.contact.judge(call);
        votes::judge(call);
        self.ballot.judge(call);
        self.timers.judge(call);
        if !call.cfg.replication {
            return;
        }

        let earlier = self.followers.clone();
        self.followers.update(call);
        members::judge_stranger(call, &earlier);
        replies::judge(call);
        log::judge(call, &self.watch, &self.transfer);
        self.download.judge(call, &mut self.images);
        uploads::judge(call, &earlier, &self.followers, &self.images);
        requests::judge(call, &earlier, &self.followers);
        commits::judge(call, &self.followers);
        self.watch.judge(call, &self.images);
        self.disk.judge(call, &self.images);

        self.changes.judge(call, &self.transfer);
        self.quorum.judge(call, &self.followers);
        self.transfer.judge(call, &self.followers);
        match members::for_reads(call, &self.images) {
            Some(memberships) => {
                let has_lease = leases::judge(call, &self.followers, &memberships, &self.transfer);
                self.reads.judge(call, &earlier, &self.followers, &memberships, has_lease);
            }
            None => self.reads = reads::Reads::default(),
        }
    }
}
