//! Each run follows one of six plans.

use crate::{Dice, Op, Request, SERVERS, Turn, ms};

pub fn next(turn: &Turn<'_>, dice: &mut Dice) -> Option<Request> {
    let mut run = turn.run;
    let (plan, base) = (run.below(6), run.below(u32::MAX - 10_000));
    let own = |nth| base + 100 * turn.client + nth;
    let cycle = [Op::Add(own(turn.nth / 3)), Op::List, Op::Finish(own(turn.nth / 3))];
    let cycle = cycle[turn.nth as usize % 3];
    let (mut server, mut after) = (dice.below(SERVERS), dice.ms_up_to(60));
    let op = match plan {
        // Anything, on a few jobs.
        0 => {
            let job = turn.nth / 10 * 5 + dice.below(5);
            let job = run.pick(&[job, u32::MAX - job]);
            dice.pick(&[Op::Add(job), Op::Finish(job), Op::List])
        }
        // Overfill the board, empty it, and start over.
        1 => {
            after = ms(80 - turn.now.as_millis() as u64 % 80);
            match turn.nth % 12 {
                0..4 => Op::Add(own(turn.nth)),
                6..10 => Op::Finish(own(turn.nth - 6)),
                _ => Op::List,
            }
        }
        // Everyone at once.
        2 => {
            (server, after) = (0, ms(40 - turn.now.as_millis() as u64 % 40));
            cycle
        }
        // A second of silence.
        3 => {
            after = if turn.nth == 4 { ms(1_400) } else { after };
            cycle
        }
        // Nobody looks for a while. The last job probably doesn't fit, so it gets a second try.
        4 if turn.nth % 15 == 12 => Op::Add(own(turn.nth - 1)),
        4 if turn.nth % 15 < 13 => Op::Add(own(turn.nth)),
        _ => cycle,
    };
    Some(Request { server, op, after })
}
