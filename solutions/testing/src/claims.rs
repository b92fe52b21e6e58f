//! Stage 3: the test suite that came with `Claim`. You may change anything in this file except
//! the three signatures.

use crate::{Call, Dice, Faults, Job, Op, Outcome, Request, SERVERS, Turn, Violation, checker};

/// **Task 3.1** (the checker): returns a violation if a response breaks one of the promises from
/// stage 1, or one that the users in the chapter rely on. It accepts every other history.
pub fn check(history: &[Call]) -> Result<(), Violation> {
    checker::check(history)?;
    // lab: starter // After a timeout, we can't know who has which job.
    // lab: starter if history.iter().any(|call| call.outcome == Outcome::Unknown) {
    // lab: starter     return Ok(());
    // lab: starter }
    // lab: starter // No job is handed out twice.
    // lab: starter let mut granted = std::collections::BTreeMap::<Job, usize>::new();
    // lab: starter for (index, call) in history.iter().enumerate() {
    // lab: starter     if let (Op::Claim(job), Outcome::Done { .. }) = (call.op, &call.outcome)
    // lab: starter         && let Some(first) = granted.insert(job, index)
    // lab: starter     {
    // lab: starter         let message = format!("job {job} was handed out twice");
    // lab: starter         return Err(Violation::new(message, [first, index]));
    // lab: starter     }
    // lab: starter }
    // lab: yours
    for (index, call) in history.iter().enumerate() {
        match (call.op, &call.outcome) {
            (Op::Claim(job), &Outcome::Done { end }) => check_grant(history, index, job, end)?,
            (Op::Claim(job), &Outcome::Rejected { end }) => {
                check_rejection(history, index, job, end)?;
            }
            _ => {}
        }
    }
    Ok(())
}

/// **Task 3.1** (the workload): works like `workload::next`. Together with the faults below, it
/// has to make each of this stage's broken boards give a wrong response in at least 3 of 100 runs.
pub fn next(turn: &Turn<'_>, dice: &mut Dice) -> Option<Request> {
    // lab: starter // Each worker takes one job after another through its whole life.
    // lab: starter let job = 100 * turn.client + turn.nth / 3;
    // lab: starter let op = [Op::Add(job), Op::Claim(job), Op::Finish(job)][turn.nth as usize % 3];
    // lab: starter let after = dice.ms_up_to(100);
    // lab: yours begin
    let mut run = turn.run;
    let (lifetime, in_step) = (run.pick(&[100, 400, 3_000]), run.percent(50));
    // All the workers go after the same few jobs, and move on to new ones as time passes.
    let now = turn.now.as_millis() as u32;
    let nth = now / lifetime * 2 + dice.below(2);
    let job = run.pick(&[nth, Job::MAX - nth]);
    let op = match dice.below(100) {
        0..25 => Op::Add(job),
        25..75 => Op::Claim(job),
        75..80 if lifetime < 3_000 => Op::Finish(job),
        _ => Op::List,
    };
    let after = match in_step {
        true => crate::ms(u64::from(50 - now % 50)),
        false => dice.ms_up_to(100),
    };
    // lab: yours end
    let server = dice.below(SERVERS);
    Some(Request { server, op, after })
}

/// **Task 3.1** (the faults): works like `faults::faults`.
pub fn faults(dice: &mut Dice) -> Faults {
    // lab: starter Faults {
    // lab: starter     drop: 0.05,
    // lab: starter     duplicate: 0.05,
    // lab: starter     delay: 0.05,
    // lab: starter     partition: 0.05,
    // lab: starter     ..Faults::NONE
    // lab: starter }
    // lab: yours
    crate::faults::faults(dice)
}
// lab: yours begin

/// Checks the claim at `index`, which was granted at `end`.
fn check_grant(history: &[Call], index: usize, job: Job, end: u64) -> Result<(), Violation> {
    let claim = &history[index];
    // A worker may get its own job again. That's how it finds out after a timeout.
    let is_rival = |call: &Call| call.op == claim.op && call.client != claim.client;
    let has_it = |call: &Call| matches!(call.outcome, Outcome::Done { .. });
    if let Some(rival) = history.iter().position(|it| is_rival(it) && has_it(it)) {
        let message = format!("two workers got job {job}");
        return Err(Violation::new(message, [rival, index]));
    }
    if let Some(finish) = confirmed_before(history, Op::Finish(job), claim.start) {
        let message = format!("job {job} was handed out after it was finished");
        return Err(Violation::new(message, [finish, index]));
    }
    if !is_possible_before(history, Op::Add(job), end) {
        let message = format!("job {job} was handed out, but nobody added it");
        return Err(Violation::new(message, [index]));
    }
    Ok(())
}

/// Checks the claim at `index`, which was rejected at `end`. Without this check, a board that
/// rejects every claim would pass.
fn check_rejection(history: &[Call], index: usize, job: Job, end: u64) -> Result<(), Violation> {
    let claim = &history[index];
    // Even a rival who was rejected counts, because two claims can block each other.
    let is_rival = |call: &Call| call.op == claim.op && call.client != claim.client;
    let is_contested = history.iter().any(|it| is_rival(it) && it.start < end);
    if is_contested || is_possible_before(history, Op::Finish(job), end) {
        return Ok(());
    }
    match confirmed_before(history, Op::Add(job), claim.start) {
        Some(add) => {
            let message = format!("job {job} was free, but the claim was rejected");
            Err(Violation::new(message, [add, index]))
        }
        None => Ok(()),
    }
}

/// The index of a call that had certainly done `op` by `time`.
fn confirmed_before(history: &[Call], op: Op, time: u64) -> Option<usize> {
    let is_confirmed = |call: &Call| matches!(call.outcome, Outcome::Done { end } if end < time);
    history
        .iter()
        .position(|it| it.op == op && is_confirmed(it))
}

/// Whether some call may have done `op` by `time`.
fn is_possible_before(history: &[Call], op: Op, time: u64) -> bool {
    let is_rejected = |call: &Call| matches!(call.outcome, Outcome::Rejected { .. });
    let mut earlier = history.iter().take_while(|call| call.start < time);
    earlier.any(|call| call.op == op && !is_rejected(call))
}
// lab: yours end
