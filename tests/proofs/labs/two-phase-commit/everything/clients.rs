//! The users of the lab.

use super::transfers::{COUNT, PLACES, Transfer};
use super::{COORDINATORS, HORIZON, SETTLED};
use crate::support::*;
use dist_commit::{Action, Cast, Decision, Gid, Job, Msg, Op, Reply, Request, Ret};
use node::Addr;
use sim::{Ask, Scenario, SimTime, Turn, ms};

/// The clients that move money. They are the scenario's first ones, and share the transfers'
/// numbers.
const MOVERS: u32 = 4;

/// What the clients of a mix do.
#[derive(Clone, Copy)]
pub struct Habits {
    /// How they read an account under a lock.
    pub lock: Action,
    /// They only transfer money, and read nothing.
    pub plain: bool,
    pub one_job_per_bank: bool,
    /// One of them sends the work to the banks itself.
    pub sessions: bool,
}

pub fn add_all(mut scene: Scenario<Cast>, habits: Habits) -> Scenario<Cast> {
    if habits.sessions {
        scene = scene.client("session", during_faults(session)).patience(ms(150));
    }
    for number in scene.clients.len() as u32..MOVERS {
        scene =
            scene.client(format!("mover {number}"), during_faults(move |turn| run(turn, habits)));
    }
    scene.client("inquirer", during_faults(inquire)).client("last auditor", last_audit)
}

fn during_faults(
    next: impl Fn(&Turn<'_, Cast>) -> Option<Ask<Cast>>,
) -> impl Fn(&Turn<'_, Cast>) -> Option<Ask<Cast>> {
    move |turn| next(turn).filter(|_| turn.now.since(SimTime(0)) < HORIZON)
}

/// Asks one of the coordinators, after a pause.
fn later(turn: &Turn<'_, Cast>, op: Op) -> Ask<Cast> {
    Ask { node: *turn.one_of(1, &COORDINATORS), op, after: ms(turn.draw.below(120)) }
}

/// The `nth` transfer of this client, as long as there are numbers left.
fn own_transfer(turn: &Turn<'_, Cast>, nth: u32) -> Option<Transfer> {
    Some(Transfer(nth * MOVERS + turn.client)).filter(|transfer| transfer.0 < COUNT)
}

fn one_per_bank(mut jobs: Vec<Job>) -> Vec<Job> {
    jobs.dedup_by(|next, job| {
        let is_same_bank = next.participant == job.participant;
        if is_same_bank {
            job.statements.append(&mut next.statements);
        }
        is_same_bank
    });
    jobs
}

fn audit(lock: Action) -> Vec<Job> {
    PLACES.map(|(bank, which)| on(bank, which, lock)).into()
}

/// An audit or a transfer. A transfer may go on to read another account, or to overdraw it.
fn run(turn: &Turn<'_, Cast>, habits: Habits) -> Option<Ask<Cast>> {
    let mut jobs = own_transfer(turn, turn.nth as u32)?.jobs();
    let (bank, which) = *turn.one_of(2, &PLACES);
    match turn.draw.again(3).below(10) {
        _ if habits.plain => {}
        0 | 1 => jobs = audit(habits.lock),
        2..=4 => jobs.push(on(bank, which, habits.lock)),
        5 => jobs.push(on(bank, which, Action::Add(-i64::MAX))),
        _ => {}
    }
    if habits.one_job_per_bank {
        jobs = one_per_bank(jobs);
    }
    Some(later(turn, Op::Run(jobs)))
}

/// Begins a transaction, sends its work to the banks, and ends it. Within one bank, it commits in
/// one phase.
fn session(turn: &Turn<'_, Cast>) -> Option<Ask<Cast>> {
    let begun = turn.past().filter(|call| call.op == Op::Begin).count() as u32;
    let transfer = own_transfer(turn, begun.saturating_sub(1))?;
    let jobs = one_per_bank(transfer.jobs());
    let now = |node: Addr, op: Op| Ask { node, op, after: ms(1) };
    let ask = |bank, gid, request| now(CLIENT, Op::Ask(bank, Msg::Request(gid, request)));
    let do_job = |gid, at: usize| ask(jobs[at].participant, gid, work(1, &jobs[at..=at]));
    let end = |gid: Gid| {
        let commit = Op::Commit(gid, jobs.iter().map(|job| job.participant).collect());
        let ends = [commit.clone(), commit, Op::Abort(gid)];
        now(gid.coordinator, turn.one_of(2, &ends).clone())
    };
    let next = match (turn.past().next().map(|call| &call.op), turn.last_answer()) {
        (_, Some(Ret::Begun(_))) if jobs.len() == 1 => do_job(tx(begun), 0),
        (_, Some(Ret::Begun(gid))) => do_job(*gid, 0),
        (Some(Op::Ask(bank, _)), Some(Ret::Heard(Msg::Reply(gid, Reply::Rows { .. })))) => {
            if gid.coordinator == CLIENT {
                ask(*bank, *gid, Request::Finish(Decision::Commit))
            } else if *bank == jobs[0].participant {
                do_job(*gid, 1)
            } else {
                end(*gid)
            }
        }
        (Some(Op::Commit(gid, _)), None) => end(*gid),
        _ => later(turn, Op::Begin),
    };
    Some(next)
}

/// The transaction that an answer names.
pub fn named_in(ret: &Ret) -> Option<Gid> {
    match ret {
        Ret::Begun(gid) | Ret::Committed { gid, .. } | Ret::Aborted { gid, .. } => Some(*gid),
        _ => None,
    }
}

/// Asks either coordinator about a transaction that a client knows of.
fn inquire(turn: &Turn<'_, Cast>) -> Option<Ask<Cast>> {
    let known: Vec<Gid> = turn.calls().iter().filter_map(|call| named_in(call.answer()?)).collect();
    let op = if known.is_empty() { Op::Begin } else { Op::Outcome(*turn.one_of(2, &known)) };
    Some(later(turn, op))
}

/// Locks all accounts when everything has settled. Its coordinator is the one that always restarts.
fn last_audit(turn: &Turn<'_, Cast>) -> Option<Ask<Cast>> {
    let op = Op::Run(one_per_bank(audit(Action::Add(0))));
    (turn.nth == 0).then_some(Ask { node: COORDINATORS[1], op, after: SETTLED })
}
