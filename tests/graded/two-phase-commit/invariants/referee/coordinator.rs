//! What the rules know about a coordinator's transactions, and what each input means for them.

use super::call::AnyCall;
use super::decisions;
use super::text::id;
use super::{CoordinatorRules, Judgment, Rule, broke, jobs, rule};
use dist_commit::{CoordinatorView, Decision, Gid, Job, Msg, Op, Reply, Ret, Row, Vote};
use node::driver::Input;
use node::{Addr, LocalTime, OpId};
use std::collections::{BTreeMap, BTreeSet};

const NEW_ID: Rule =
    rule("2.a", "a new ID has the coordinator's address, its epoch, and the next number from 1 up");
const LISTS: Rule = rule("2.a", "the view lists a transaction in `undecided` from its start");

pub type Call<'a> = super::Call<'a, CoordinatorRules>;

/// What an undecided transaction is waiting for.
#[derive(Clone, Copy, PartialEq)]
pub enum Phase {
    /// Its client's `Op::Commit`.
    Open,
    /// The reply to the job with this index.
    Working(usize),
    Voting,
}

#[derive(Clone)]
pub struct Transaction {
    pub phase: Phase,
    pub client: Option<OpId>,
    /// When its `Op::Begin` came, if it had one.
    pub begun: Option<LocalTime>,
    pub jobs: Vec<Job>,
    pub rows: Vec<(Addr, Row)>,
    pub participants: BTreeSet<Addr>,
    /// Each participant's first vote.
    pub votes: BTreeMap<Addr, Vote>,
    /// Only a bank that voted yes sends an inquiry, so a design may count one as a yes.
    pub inquirers: BTreeSet<Addr>,
}

#[derive(Clone, Default)]
pub struct Ledger {
    started: u32,
    pub undecided: BTreeMap<Gid, Transaction>,
    /// The commits since the boot, each with whether any participant had to hear it.
    pub commits: BTreeMap<Gid, bool>,
    /// What the latest call has decided.
    pub just_decided: Vec<(Gid, Decision)>,
    /// The transaction for which the latest call has started the work or the vote.
    pub just_started: Option<Gid>,
}

impl Ledger {
    pub fn judge(&mut self, call: &Call) -> Judgment {
        self.just_decided.clear();
        self.just_started = None;

        let advanced = self.advance(call)?;
        for (gid, transaction) in &mut self.undecided {
            let verdict = decisions::verdict(call, *gid, transaction);
            let Some(decision) = decisions::judge(call, *gid, transaction, verdict)? else {
                jobs::judge(call, *gid, transaction, advanced == Some(*gid))?;
                continue;
            };
            self.just_decided.push((*gid, decision));
            if decision == Decision::Commit {
                self.commits.insert(*gid, unacknowledged(&call.after, *gid).is_some());
            }
        }
        for (gid, _) in &self.just_decided {
            self.undecided.remove(gid);
        }
        decisions::judge_finality(call, self)
    }

    /// Notes the input. Returns the transaction that now has to send a job or ask for the votes.
    fn advance(&mut self, call: &Call) -> Judgment<Option<Gid>> {
        let Some(input) = call.input() else { return Ok(None) };
        match input {
            Input::Op(op, Op::Begin) => {
                let gid = self.begin(call, Phase::Open)?;
                if !matches!(call.response(*op), Some((Ret::Begun(named), _)) if *named == gid) {
                    return broke(NEW_ID, format!("didn't answer Op::Begin with {}", id(gid)));
                }
            }
            Input::Op(op, Op::Run(jobs)) => {
                let phase = if jobs.is_empty() { Phase::Voting } else { Phase::Working(0) };
                let gid = self.begin(call, phase)?;
                let transaction = self.undecided.get_mut(&gid).expect("it has just begun");
                transaction.client = Some(*op);
                transaction.jobs.clone_from(jobs);
                transaction.participants.extend(jobs.first().map(|job| job.participant));
                self.just_started = Some(gid);
                return Ok(Some(gid));
            }
            Input::Op(op, Op::Commit(gid, participants)) => {
                if let Some(open) =
                    self.undecided.get_mut(gid).filter(|entry| entry.phase == Phase::Open)
                {
                    (open.phase, open.client) = (Phase::Voting, Some(*op));
                    open.participants.clone_from(participants);
                    self.just_started = Some(*gid);
                    return Ok(Some(*gid));
                }
            }
            Input::Message(from, Msg::Reply(gid, Reply::Rows { step, rows })) => {
                if let Some(transaction) = self.undecided.get_mut(gid)
                    && transaction.take_rows(*from, *step, rows)
                {
                    self.just_started = (transaction.phase == Phase::Voting).then_some(*gid);
                    return Ok(Some(*gid));
                }
            }
            Input::Cancel(op) => {
                for transaction in self.undecided.values_mut() {
                    transaction.client.take_if(|client| client == op);
                }
            }
            _ => {}
        }
        Ok(None)
    }

    fn begin(&mut self, call: &Call, phase: Phase) -> Judgment<Gid> {
        self.started += 1;
        let gid = Gid { epoch: call.after.epoch, seq: self.started, coordinator: call.me };
        let mut listed = call.after.undecided.iter().map(|transaction| transaction.gid);
        match listed.find(|listed| !is_undecided(&call.before, *listed)) {
            Some(new) if new != gid => {
                return broke(NEW_ID, format!("began {new} instead of {gid}"));
            }
            None if phase != Phase::Voting => {
                return broke(LISTS, format!("shows no new transaction after {}", call.cause()));
            }
            _ => {}
        }

        let transaction = Transaction {
            phase,
            client: None,
            begun: (phase == Phase::Open).then_some(call.now),
            jobs: Vec::new(),
            rows: Vec::new(),
            participants: BTreeSet::new(),
            votes: BTreeMap::new(),
            inquirers: BTreeSet::new(),
        };
        self.undecided.insert(gid, transaction);
        Ok(gid)
    }
}

impl Transaction {
    /// Returns the job whose reply is due, with its step.
    pub fn current_job(&self) -> Option<(&Job, u32)> {
        let Phase::Working(index) = self.phase else { return None };
        let job = &self.jobs[index];
        let steps = self.jobs[..=index].iter().filter(|other| other.participant == job.participant);
        Some((job, steps.count() as u32))
    }

    /// Moves on to the next job or the vote, and returns true, if these are the rows that are due.
    fn take_rows(&mut self, from: Addr, step: u32, rows: &[Row]) -> bool {
        let due = self.current_job().map(|(job, step)| (job.participant, step));
        let (Phase::Working(index), true) = (self.phase, due == Some((from, step))) else {
            return false;
        };
        self.rows.extend(rows.iter().map(|row| (from, row.clone())));
        let next = self.jobs.get(index + 1);
        self.phase = if next.is_some() { Phase::Working(index + 1) } else { Phase::Voting };
        self.participants.extend(next.map(|job| job.participant));
        true
    }

    /// Says what it's waiting for, as in "while n2's vote was missing".
    pub fn state(&self) -> String {
        let missing = self.participants.iter().find(|bank| !self.votes.contains_key(bank));
        match (self.phase, self.current_job(), missing) {
            (Phase::Open, ..) => "before its Op::Commit".into(),
            (_, Some((job, step)), _) => format!("while {} owed step {step}", job.participant),
            (_, _, Some(bank)) => format!("while {bank}'s vote was missing"),
            _ => "with all the votes in".into(),
        }
    }
}

pub fn is_undecided(view: &CoordinatorView, gid: Gid) -> bool {
    view.undecided.iter().any(|transaction| transaction.gid == gid)
}

/// Returns the participants that have yet to acknowledge `gid`, if it's in `committed`.
pub fn unacknowledged(view: &CoordinatorView, gid: Gid) -> Option<BTreeSet<Addr>> {
    let commit = view.committed.iter().find(|commit| commit.gid == gid)?;
    Some(commit.unacknowledged.iter().copied().collect())
}

pub fn shows_commit(view: &CoordinatorView, gid: Gid) -> bool {
    unacknowledged(view, gid).is_some() || view.past.contains(&gid)
}
