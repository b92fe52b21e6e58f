//! **Spoilers: this file lists what a workload and its faults have to reach.**
//!
//! The broken boards only cover the bugs that we thought of. This table comes from the board's
//! contract instead: each operation meets each server, outcome, state of its job, and fault.

use super::board::CAPACITY;
use super::drawing::{CLIENTS, end_of};
use super::long::job_of;
use super::runs::{FAULTS_END, Run, Suite, correct_version};
use Kind::*;
use dist_testing::{Call, Faults, Job, Op, Outcome};
use sim::internal::Set;
use sim::ms;
use std::ops::Range;
use std::time::Duration;

#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Kind {
    Add,
    Finish,
    List,
    Claim,
}

const ANY: &[Kind] = &[Add, Finish, List, Claim];
const WRITES: &[Kind] = &[Add, Finish, Claim];

/// The operations that have to get into the situation, its description, and how to recognize it.
type Row = (&'static [Kind], &'static str, fn(&Moment<'_>) -> bool);

#[rustfmt::skip]
const SITUATIONS: &[Row] = &[
    (ANY, "at server 0", |it| it.server() == 0),
    (ANY, "at server 1", |it| it.server() == 1),
    (ANY, "at server 2", |it| it.server() == 2),
    (ANY, "from a client whose previous call went to another server", |it| it.has_moved()),
    (ANY, "in a run in which all four clients make calls", |it| it.has_all_clients()),

    (ANY, "that succeeds", |it| has_succeeded(it.call())),
    (&[Add, Claim], "that's rejected", |it| is_rejected(it.call())),
    (ANY, "that times out", |it| has_timed_out(it.call())),
    (WRITES, "that a client retries after a timeout", |it| it.repeats(has_timed_out)),
    (&[Claim], "that a client retries after a rejection", |it| it.repeats(is_rejected)),
    (WRITES, "that a client repeats at another server", |it| it.repeats_elsewhere()),

    (WRITES, "of job 0", |it| job_of(it.call()) == Some(0)),
    (WRITES, "of job `u32::MAX`", |it| job_of(it.call()) == Some(Job::MAX)),
    (WRITES, "of a job that nobody has added", |it| it.earlier(Add).next().is_none()),
    (WRITES, "of a job whose `Add` was rejected", |it| it.only_adds(is_rejected)),
    (WRITES, "of a job whose `Add` timed out", |it| it.only_adds(has_timed_out)),
    (WRITES, "of an open job", |it| it.is_open() && it.confirmed(Claim).next().is_none()),
    (WRITES, "of a finished job", |it| it.confirmed(Finish).next().is_some()),

    (ANY, "that overlaps an `Add` of the same job", |it| it.overlaps(Add)),
    (ANY, "that overlaps a `Finish` of the same job", |it| it.overlaps(Finish)),
    (ANY, "on an empty board", |it| it.open_jobs == 0),
    (ANY, "on a full board", |it| it.open_jobs >= CAPACITY),

    (ANY, "in a run without any faults", |it| it.is_calm()),
    (ANY, "at least 300 ms after a run's faults have ended", |it| it.is_after_faults()),
    (ANY, "in a run with `drop` at 0.01 or more", |it| is_on(it.faults().drop)),
    (ANY, "in a run with `duplicate` at 0.01 or more", |it| is_on(it.faults().duplicate)),
    (ANY, "in a run with `restart_after_response` at 0.01 or more",
        |it| is_on(it.faults().restart_after_response)),
    (ANY, "in a run with `power_cut_after_response` at 0.01 or more",
        |it| is_on(it.faults().power_cut_after_response)),
    (ANY, "in a run with `delay` at 0.01 or more, and `delay_by` starting at 200 ms or less",
        |it| is_on(it.faults().delay) && can_be_short(&it.faults().delay_by)),
    (ANY, "in a run with `delay` at 0.01 or more, and `delay_by` reaching 400 ms",
        |it| is_on(it.faults().delay) && can_be_long(&it.faults().delay_by)),
    (ANY, "in a run with `partition` at 0.01 or more, and `partition_for` starting at 200 ms or \
           less",
        |it| is_on(it.faults().partition) && can_be_short(&it.faults().partition_for)),
    (ANY, "in a run with `partition` at 0.01 or more, and `partition_for` reaching 400 ms",
        |it| is_on(it.faults().partition) && can_be_long(&it.faults().partition_for)),
    (ANY, "in a run with `crash` at 0.01 or more, and `down_for` starting at 200 ms or less",
        |it| is_on(it.faults().crash) && can_be_short(&it.faults().down_for)),
    (ANY, "in a run with `crash` at 0.01 or more, and `down_for` reaching 400 ms",
        |it| is_on(it.faults().crash) && can_be_long(&it.faults().down_for)),
];

/// Once there are claims, the other operations have to meet them too.
const AROUND_CLAIMS: &[Row] = &[
    (WRITES, "of an open job that this worker has claimed", |it| it.is_held(true)),
    (WRITES, "of an open job that another worker has claimed", |it| it.is_held(false)),
    (ANY, "that overlaps a `Claim` of the same job", |it| it.overlaps(Claim)),
];

/// One operation in one situation, and the number of runs in which that happened.
pub struct Reach {
    pub kind: Kind,
    pub situation: &'static str,
    pub runs: u64,
    happens: fn(&Moment<'_>) -> bool,
}

/// Returns the situations that happen in fewer than `enough` of `runs` runs on the correct boards.
/// If `with_claims` is set, only those that involve a claim count, because stage 2 covers the rest.
pub fn rare(suite: Suite, with_claims: bool, runs: u64, enough: u64) -> Vec<Reach> {
    let reaches = |&(kinds, situation, happens): &Row| {
        kinds.iter().map(move |&kind| Reach { kind, situation, runs: 0, happens })
    };
    let mut rare = Vec::from_iter(SITUATIONS.iter().flat_map(reaches));
    rare.retain(|reach| (reach.kind == Claim) == with_claims);
    if with_claims {
        rare.extend(AROUND_CLAIMS.iter().flat_map(reaches));
    }
    for number in 0..runs {
        let run = suite.run(correct_version(number), number);
        let moments = moments(&run);
        for reach in &mut rare {
            let counts = |it: &Moment<'_>| kind_of(it.call()) == reach.kind && (reach.happens)(it);
            reach.runs += u64::from(moments.iter().any(counts));
        }
        rare.retain(|reach| reach.runs < enough);
        if rare.is_empty() {
            break;
        }
    }
    rare
}

/// The start of one call.
struct Moment<'a> {
    run: &'a Run,
    index: usize,
    /// How many jobs the earlier calls have added and not finished.
    open_jobs: usize,
}

/// The calls up to the last list that got a response. Nobody would see what a later one broke.
fn moments(run: &Run) -> Vec<Moment<'_>> {
    let last_list = run.history.iter().rposition(|it| kind_of(it) == List && has_succeeded(it));
    let (mut open, mut finished) = (Set::new(), Set::new());
    let mut moments = Vec::new();
    for index in 0..last_list.map_or(0, |last| last + 1) {
        moments.push(Moment { run, index, open_jobs: open.len() });
        let call = &run.history[index];
        match call.op {
            Op::Add(job) if has_succeeded(call) && !finished.contains(&job) => _ = open.insert(job),
            Op::Finish(job) => {
                open.remove(&job);
                finished.insert(job);
            }
            _ => {}
        }
    }
    moments
}

impl Moment<'_> {
    fn call(&self) -> &Call {
        &self.run.history[self.index]
    }

    fn faults(&self) -> &Faults {
        &self.run.faults
    }

    fn server(&self) -> u32 {
        self.run.servers[self.index]
    }

    /// The calls of this kind, about the same job, that started before this one.
    fn earlier(&self, kind: Kind) -> impl DoubleEndedIterator<Item = &Call> {
        let calls = self.run.history[..self.index].iter();
        calls.filter(move |it| kind_of(it) == kind && job_of(it) == job_of(self.call()))
    }

    fn confirmed(&self, kind: Kind) -> impl Iterator<Item = &Call> {
        self.earlier(kind).filter(|it| has_succeeded(it) && end_of(it) < Some(self.call().start))
    }

    /// Whether the job has an `Add` that ended this way, and nothing else has settled its state.
    fn only_adds(&self, ended: fn(&Call) -> bool) -> bool {
        self.earlier(Add).any(|it| ended(it) && end_of(it) < Some(self.call().start))
            && self.confirmed(Add).chain(self.confirmed(Finish)).next().is_none()
    }

    fn is_open(&self) -> bool {
        self.confirmed(Add).next().is_some() && self.earlier(Finish).next().is_none()
    }

    fn is_held(&self, by_caller: bool) -> bool {
        let is_holder = |claim: &Call| (claim.client == self.call().client) == by_caller;
        self.is_open() && self.confirmed(Claim).any(is_holder)
    }

    /// The index of the last time that this client asked for the same thing.
    fn last_attempt(&self) -> Option<usize> {
        let (call, mut earlier) = (self.call(), self.run.history[..self.index].iter());
        earlier.rposition(|it| it.client == call.client && it.op == call.op)
    }

    fn repeats(&self, ended: fn(&Call) -> bool) -> bool {
        self.last_attempt().is_some_and(|last| ended(&self.run.history[last]))
    }

    fn repeats_elsewhere(&self) -> bool {
        self.last_attempt().is_some_and(|last| self.run.servers[last] != self.server())
    }

    /// Returns true if another client makes a concurrent call of this kind about the same job, and
    /// neither call times out. If this call is a list, any job counts.
    fn overlaps(&self, kind: Kind) -> bool {
        let call = self.call();
        self.run.history.iter().any(|other| {
            let is_same_job = job_of(call).is_none_or(|job| job_of(other) == Some(job));
            let is_concurrent =
                Some(other.start) < end_of(call) && Some(call.start) < end_of(other);
            kind_of(other) == kind && other.client != call.client && is_same_job && is_concurrent
        })
    }

    fn has_moved(&self) -> bool {
        let mut earlier = self.run.history[..self.index].iter();
        let previous = earlier.rposition(|it| it.client == self.call().client);
        previous.is_some_and(|previous| self.run.servers[previous] != self.server())
    }

    fn has_all_clients(&self) -> bool {
        (0..CLIENTS.len() as u32)
            .all(|client| self.run.history.iter().any(|it| it.client == client))
    }

    fn is_calm(&self) -> bool {
        let it = self.faults();
        let network = it.drop + it.duplicate + it.delay + it.partition;
        network + it.crash + it.restart_after_response + it.power_cut_after_response == 0.0
    }

    fn is_after_faults(&self) -> bool {
        !self.is_calm() && self.run.times[self.index] >= FAULTS_END + ms(300)
    }
}

fn kind_of(call: &Call) -> Kind {
    match call.op {
        Op::Add(_) => Add,
        Op::Finish(_) => Finish,
        Op::List => List,
        Op::Claim(_) => Claim,
    }
}

fn has_succeeded(call: &Call) -> bool {
    matches!(call.outcome, Outcome::Done { .. } | Outcome::Listed { .. })
}

fn is_rejected(call: &Call) -> bool {
    matches!(call.outcome, Outcome::Rejected { .. })
}

fn has_timed_out(call: &Call) -> bool {
    matches!(call.outcome, Outcome::Unknown)
}

fn is_on(rate: f64) -> bool {
    rate >= 0.01
}

/// Whether the fault can end well before a client's timeout of 300 ms.
fn can_be_short(length: &Range<Duration>) -> bool {
    length.start <= ms(200)
}

fn can_be_long(length: &Range<Duration>) -> bool {
    length.end >= ms(400)
}
