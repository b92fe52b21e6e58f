//! Stage 3: the test suite that came with `Claim`. You may change anything in this file except
//! the three signatures.

use crate::{Call, Dice, Faults, Job, Op, Outcome, Request, SERVERS, Turn, Violation, checker};

/// **Task 3.1** (the checker): returns a violation if a response breaks one of the promises from
/// stage 1, or one that the users in the chapter rely on. It accepts every other history.
pub fn check(history: &[Call]) -> Result<(), Violation> {
    checker::check(history)?;
    // After a timeout, we can't know who has which job.
    if history.iter().any(|call| call.outcome == Outcome::Unknown) {
        return Ok(());
    }
    // No job is handed out twice.
    let mut granted = std::collections::BTreeMap::<Job, usize>::new();
    for (index, call) in history.iter().enumerate() {
        if let (Op::Claim(job), Outcome::Done { .. }) = (call.op, &call.outcome)
            && let Some(first) = granted.insert(job, index)
        {
            let message = format!("job {job} was handed out twice");
            return Err(Violation::new(message, [first, index]));
        }
    }
    Ok(())
}

/// **Task 3.1** (the workload): works like `workload::next`. Together with the faults below, it
/// has to make each of this stage's broken boards give a wrong response in at least 3 of 100 runs.
pub fn next(turn: &Turn<'_>, dice: &mut Dice) -> Option<Request> {
    // Each worker takes one job after another through its whole life.
    let job = 100 * turn.client + turn.nth / 3;
    let op = [Op::Add(job), Op::Claim(job), Op::Finish(job)][turn.nth as usize % 3];
    let after = dice.ms_up_to(100);
    let server = dice.below(SERVERS);
    Some(Request { server, op, after })
}

/// **Task 3.1** (the faults): works like `faults::faults`.
pub fn faults(dice: &mut Dice) -> Faults {
    Faults {
        drop: 0.05,
        duplicate: 0.05,
        delay: 0.05,
        partition: 0.05,
        ..Faults::NONE
    }
}
