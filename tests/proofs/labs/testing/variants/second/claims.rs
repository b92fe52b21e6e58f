//! The workers move through the jobs together, and often go back to an old one.

use crate::checker::{self, may_precede, must_precede};
use crate::{Call, Dice, Faults, Op, Outcome, Request, SERVERS, Turn, Violation, ms};

pub fn check(history: &[Call]) -> Result<(), Violation> {
    for (index, call) in history.iter().enumerate() {
        let Op::Claim(job) = call.op else { continue };
        let mut rivals = history.iter().filter(|it| it.op == call.op && it.client != call.client);
        let is_fine = match call.outcome {
            Outcome::Done { end } => {
                may_precede(history, Op::Add(job), end)
                    && !must_precede(history, Op::Finish(job), call.start)
                    && !rivals.any(|it| matches!(it.outcome, Outcome::Done { .. }))
            }
            Outcome::Rejected { end } => {
                !must_precede(history, Op::Add(job), call.start)
                    || may_precede(history, Op::Finish(job), end)
                    || rivals.any(|it| it.start < end)
            }
            _ => true,
        };
        if !is_fine {
            return Err(Violation::new("this claim got the wrong response", [index]));
        }
    }
    checker::check(history)
}

pub fn next(turn: &Turn<'_>, dice: &mut Dice) -> Option<Request> {
    let now = turn.now.as_millis() as u32;
    let mut run = turn.run;
    // At the faster pace, jobs pile up until the board is full.
    let newest = now / run.pick(&[200, 200, 60]);
    let job = if dice.percent(30) { dice.below(newest + 3) } else { newest };
    let job = run.pick(&[job, u32::MAX - job]);
    let (add, claim) = (Op::Add(job), Op::Claim(job));
    let op = dice.pick(&[add, add, add, claim, claim, claim, claim, Op::Finish(job), Op::List]);
    Some(Request { server: dice.below(SERVERS), op, after: ms((60 - now % 60).into()) })
}

pub fn faults(dice: &mut Dice) -> Faults {
    crate::faults::faults(dice)
}
