//! Stage 2: what the clients do.

use crate::{Call, Dice, Job, MAX_TURNS, Op, Outcome, RUN_END, Request, SERVERS, Turn, ms};
// lab: yours
use std::time::Duration;

/// **Task 2.1** (the workload): returns this client's next request, or `None` if the client is
/// done for this run. It's called again when the request gets a response or times out, which
/// takes at most 300 ms. The result may only depend on `turn` and `dice`.
///
/// Together with your faults, the requests have to make each broken board give a wrong response
/// in at least 3 of 100 runs.
pub fn next(turn: &Turn<'_>, dice: &mut Dice) -> Option<Request> {
    let style = Style::of(turn.run);
    let op = choose_op(turn, &style, dice);
    let (server, after) = choose_server_and_wait(turn, style.pace, dice);
    Some(Request { server, op, after })
}
// lab: yours begin

/// The choices that last for a whole run. If we made them anew in each turn, they would average
/// out, and every run would look like every other.
struct Style {
    size: Size,
    pace: Pace,
    /// Whether the IDs count down from the largest one, instead of up from 0.
    counts_down: bool,
    /// The percentage of calls that are lists.
    lists: u32,
    /// The percentage of writes that pick a job without regard to its state.
    careless: u32,
    /// Whether a client repeats a call that timed out.
    retries: bool,
}

/// How the number of open jobs develops.
#[derive(Clone, Copy)]
enum Size {
    Small,
    Growing,
    /// The board fills up and drains in turns.
    Waves,
}

#[derive(Clone, Copy)]
enum Pace {
    /// Each client waits for up to this many milliseconds.
    Steady(u32),
    /// All the clients ask the same server at the same moment.
    Bursts,
    /// Everyone takes a long break in the middle of the run.
    Break,
}

impl Style {
    fn of(mut run: Dice) -> Style {
        let paces = [
            Pace::Steady(10),
            Pace::Steady(100),
            Pace::Bursts,
            Pace::Break,
        ];
        Style {
            size: run.pick(&[Size::Small, Size::Growing, Size::Waves]),
            pace: run.pick(&paces),
            counts_down: run.percent(50),
            lists: run.pick(&[5, 30, 50]),
            careless: run.pick(&[0, 0, 40]),
            retries: run.percent(30),
        }
    }

    fn job(&self, nth: u32) -> Job {
        if self.counts_down {
            Job::MAX - nth
        } else {
            nth
        }
    }
}

fn choose_op(turn: &Turn<'_>, style: &Style, dice: &mut Dice) -> Op {
    // Damage only counts once a list shows it, so a run ends with lists.
    if dice.percent(style.lists) || turn.now > RUN_END - ms(300) {
        return Op::List;
    }
    let previous = turn.history.iter().rfind(|call| call.client == turn.client);
    if let Some(call) = previous
        && style.retries
        && call.outcome == Outcome::Unknown
    {
        return call.op;
    }
    if dice.percent(style.careless) {
        // The latest call may have been rejected, or may still be in progress.
        let job = match turn.history.last().map(|call| call.op) {
            Some(Op::Add(job) | Op::Finish(job)) if dice.percent(50) => job,
            _ => style.job(dice.below(10)),
        };
        return dice.pick(&[Op::Add(job), Op::Finish(job)]);
    }
    let adds = match style.size {
        Size::Small => 45,
        Size::Growing => 85,
        Size::Waves if turn.nth % 20 < 6 => 100,
        Size::Waves => 0,
    };
    let open = open_jobs(turn.history);
    if open.is_empty() || dice.percent(adds) {
        // A new ID each time, because a second `Add` would cover up the loss of the first.
        Op::Add(style.job(turn.client * MAX_TURNS + turn.nth))
    } else {
        Op::Finish(dice.pick(&open))
    }
}

/// The jobs that may still be on the board.
fn open_jobs(history: &[Call]) -> Vec<Job> {
    let mut open = Vec::new();
    for call in history {
        match (call.op, &call.outcome) {
            (Op::Add(job), Outcome::Done { .. } | Outcome::Unknown) => open.push(job),
            (Op::Finish(job), Outcome::Done { .. }) => open.retain(|other| *other != job),
            _ => {}
        }
    }
    open
}

fn choose_server_and_wait(turn: &Turn<'_>, pace: Pace, dice: &mut Dice) -> (u32, Duration) {
    let any_server = dice.below(SERVERS);
    match pace {
        Pace::Steady(most) => (any_server, dice.ms_up_to(most)),
        Pace::Bursts => {
            let burst = turn.now.as_millis() as u32 / 50 + 1;
            (burst % SERVERS, ms(50) * burst - turn.now)
        }
        Pace::Break if (ms(500)..ms(1_900)).contains(&turn.now) => {
            (any_server, ms(1_900) - turn.now)
        }
        Pace::Break => (any_server, dice.ms_up_to(50)),
    }
}
// lab: yours end
