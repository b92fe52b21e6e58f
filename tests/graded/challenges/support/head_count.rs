//! The doors, the sensors and the promises of Head Count.

use super::support::{empty_scenario, probing};
use challenges::given::head_count::{Config, Op, Ret};
use challenges::head_count::Door;
use node::{Addr, OpId};
#[allow(unused_imports)] // unless the learner has removed `Debug`
use sim::internal::{Map, WithoutDebug as _};
use sim::judge::Search;
use sim::{Ask, Call, Checker, Event, Retries, Scenario, SimTime, Step, Turn, Violation, ms};
use std::time::Duration;

pub const DOORS: [Addr; 3] = [Addr(1), Addr(2), Addr(3)];
/// People pass until this time.
const LAST_PASSAGE: Duration = ms(2_400);
/// Then each sensor reads once more, at this time.
const LAST_READ: Duration = ms(4_500);

/// Three doors without sensors.
pub fn doors() -> Scenario<Door> {
    let config = Config { doors: DOORS.to_vec() };
    let add = |run: Scenario<Door>, door: Addr| {
        run.node(door, format!("door {}", door.0), "door", config.clone())
    };
    DOORS
        .into_iter()
        .fold(empty_scenario::<Door>("Head Count").showing_fields(), add)
        .lasting(ms(2_000), ms(3_600))
        .asking_after_faults(ms(2_600))
        .success(|_| true)
}

/// How the sensors behave.
#[derive(Clone, Copy)]
pub struct Sensors {
    /// The longest time between two operations of a sensor.
    pub think_ms: u64,
    /// The share of reads among the operations.
    pub reads: f64,
    /// The chance that a sensor repeats a confirmed passage instead of reporting a new one.
    pub repeats: f64,
    /// The changes to the count that a new passage picks from.
    pub changes: &'static [i64],
}

impl Sensors {
    pub fn operation(self, turn: &Turn<'_, Door>) -> Op {
        if turn.draw.again(1).chance(self.reads) {
            return Op::Read;
        }
        let mut confirmed = turn.past().filter(|call| call.answer() == Some(&Ret::Counted));
        let back = *turn.one_of(2, &[0, 1, turn.draw.again(3).below(turn.nth + 1) as usize]);
        if turn.draw.again(4).chance(self.repeats)
            && let Some(call) = confirmed.nth(back)
        {
            return call.op;
        }
        Op::Pass { seq: turn.nth + 1, change: *turn.one_of(5, self.changes) }
    }
}

/// One sensor for each door.
pub fn with_sensors(sensors: Sensors) -> Scenario<Door> {
    let sensor = move |turn: &Turn<'_, Door>| {
        let node = DOORS[turn.client as usize];
        let (now, after) = (turn.now.since(SimTime(0)), ms(1 + turn.draw.below(sensors.think_ms)));
        if now + after < LAST_PASSAGE {
            return Some(Ask { node, op: sensors.operation(turn), after });
        }
        (now < LAST_READ).then(|| Ask { node, op: Op::Read, after: LAST_READ - now })
    };
    DOORS
        .into_iter()
        .fold(doors(), |run, door| run.client(format!("sensor {}", door.0), sensor))
        .retrying(Retries::new(|_| false))
}

/// In a probe, each sensor reads.
pub fn search() -> Search<Door> {
    probing(|turn, door| (door == DOORS[turn.client as usize]).then_some(Op::Read))
        .without_encoding()
        .to_the_end(0.5)
}

/// All tries of one passage.
struct Passage {
    door: Addr,
    change: i64,
    /// When it was first confirmed, if that was before the read began.
    confirmed: Option<SimTime>,
}

/// The passages that began before a read was answered.
fn passages(calls: &[Call<Op, Ret>], read: &Call<Op, Ret>) -> Vec<Passage> {
    let end = read.rets.last().map_or(u64::MAX, |ret| ret.order);
    let mut all = Map::new();
    for call in calls.iter().take_while(|call| call.asked_order < end) {
        if let Op::Pass { seq, change } = call.op {
            let new = Passage { door: call.node, change, confirmed: None };
            let passage = all.entry((seq, call.node)).or_insert(new);
            let answer = call.rets.last().filter(|ret| ret.order < read.asked_order);
            passage.confirmed = passage.confirmed.or(answer.map(|ret| ret.at));
        }
    }
    all.into_iter().map(|(_, passage)| passage).collect()
}

/// Checks that a read includes the passages that its own door confirmed, and those that other doors
/// confirmed by the time `spread`. It may include any others.
fn check_read(
    invariant: &str,
    calls: &[Call<Op, Ret>],
    read: &Call<Op, Ret>,
    spread: Option<SimTime>,
) -> Result<(), Violation> {
    let (Some(&Ret::Inside(count)), Some(answered)) = (read.answer(), read.answered()) else {
        return Ok(());
    };
    let (door, passages) = (read.node, passages(calls, read));
    let (mut least, mut most) = (0, 0);
    for it in &passages {
        let is_due = it.confirmed.is_some() && (it.door == door || it.confirmed <= spread);
        least += if is_due { it.change } else { it.change.min(0) };
        most += if is_due { it.change } else { it.change.max(0) };
    }
    if (least..=most).contains(&count) {
        return Ok(());
    }
    let right = if least == most { least.to_string() } else { format!("from {least} to {most}") };
    let entered = passages.iter().filter(|it| it.change > 0).count();
    let left = passages.len() - entered;
    let text = format!(
        "{door} answers Inside({count}), but the count must be {right} by now ({entered} in, {left} out)"
    );
    let earlier = calls.iter().filter(|it| it.op != Op::Read && it.asked <= answered);
    let newest = earlier.rev().take(4).map(|it| it.id);
    Err(Violation::new(invariant, text).at([door]).about(newest).about([read.id]).since(answered))
}

/// FittingAnswer and CountedOnce.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Promises;

impl Checker<Door> for Promises {
    fn after(&mut self, step: &Step<'_, Door>) -> Result<(), Violation> {
        let Event::Ret { id, ret, .. } = step.event else {
            return Ok(());
        };
        let Some(call) = step.calls().get(id.number() as usize).filter(|call| !call.gone) else {
            return Ok(());
        };
        match (call.op, ret) {
            (Op::Pass { .. }, Ret::Counted) => Ok(()),
            (Op::Read, Ret::Inside(_)) => check_read("CountedOnce", step.calls(), call, None),
            (op, ret) => {
                let text = format!("{ret:?} isn't a valid answer to {op:?}");
                Err(Violation::new("FittingAnswer", text).at([call.node]).about([id]))
            }
        }
    }
}

/// MonotonicReads, for runs without crashes. A count doesn't say which passages it includes, so
/// this only notices one that drops before anyone has left, or rises before anyone has entered.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct MonotonicReads {
    last_reads: Map<Addr, (OpId, i64)>,
}

impl Checker<Door> for MonotonicReads {
    fn after(&mut self, step: &Step<'_, Door>) -> Result<(), Violation> {
        let Event::Ret { id, ret: &Ret::Inside(count), .. } = step.event else {
            return Ok(());
        };
        if step.calls().get(id.number() as usize).is_none_or(|call| call.gone) {
            return Ok(());
        }
        let door = step.node;
        let Some((earlier, before)) = self.last_reads.insert(door, (id, count)) else {
            return Ok(());
        };

        let direction = count.cmp(&before) as i64;
        let explains = |op| matches!(op, Op::Pass { change, .. } if change == direction);
        if count == before || step.calls().iter().any(|call| explains(call.op)) {
            return Ok(());
        }
        let verb = if count < before { "left" } else { "entered" };
        let text = format!(
            "{door} falls back from Inside({before}) to Inside({count}), although nobody has {verb}"
        );
        Err(Violation::new("MonotonicReads", text).at([door]).about([earlier, id]))
    }
}

/// SameCount. A passage has `within` to reach all doors, counted from its confirmation or from
/// `calm`, whichever is later.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Convergence {
    pub calm: Duration,
    pub within: Duration,
}

impl Checker<Door> for Convergence {
    fn after(&mut self, _: &Step<'_, Door>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Door>) -> Result<(), Violation> {
        for call in step.calls() {
            let asked = call.asked.since(SimTime(0));
            if asked >= self.calm + self.within {
                let spread = SimTime(0) + (asked - self.within);
                check_read("SameCount", step.calls(), call, Some(spread))?;
            }
        }
        Ok(())
    }
}

/// Every operation is answered within this time. For runs in which only the network fails.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Offline(pub Duration);

impl Checker<Door> for Offline {
    fn after(&mut self, _: &Step<'_, Door>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Door>) -> Result<(), Violation> {
        let is_late = |it: &&Call<Op, Ret>| it.answered().unwrap_or(step.now) > it.asked + self.0;
        let Some(call) = step.calls().iter().find(is_late) else {
            return Ok(());
        };
        let text = format!("{:?} got no answer within {:?}", call.op, self.0);
        let violation = Violation::new("WorksOffline", text).at([call.node]);
        Err(violation.about([call.id]).since(call.asked + self.0))
    }
}
