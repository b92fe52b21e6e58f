//! What a program can rely on, as checkers. They know nothing about leases, renewals or the
//! register.

use crate::support::{OneHolder, TTL};
use dist_lock::{Cast, Name, Op, Ret, Token, Value, View};
use node::{Addr, OpId};
use sim::internal::Map;
use sim::{Call, Checker, Event, SimTime, Step, Violation};

/// The title of a scenario that meets the book's conditions for one holder at a time.
pub const ONE_HOLDER: &str = "servers that remember or wait, and clients that act at once";

fn name_of(op: &Op) -> Option<&Name> {
    match op {
        Op::Lock { name, .. } | Op::Unlock { name } | Op::Act { name } | Op::Write { name, .. } => {
            Some(name)
        }
        Op::Lead => None,
    }
}

fn call_of<'a>(step: &Step<'a, Cast>, id: OpId) -> &'a Call<Op, Ret> {
    step.calls().iter().rfind(|call| call.id == id).expect("an answer belongs to a call")
}

/// Each lock protects a counter. A program reads it when it gets the lock. Then, and with each
/// action, it adds 1 to its own copy and writes that back.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct NoLostUpdate {
    asked: Map<OpId, Name>,
    counters: Map<Name, u64>,
    copies: Map<(Addr, Name), u64>,
}

impl Checker<Cast> for NoLostUpdate {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        if let Event::Op { id, op: Op::Lock { name, .. } | Op::Act { name } } = step.event {
            self.asked.insert(id, name.clone());
        }
        let Event::Ret { id, ret, .. } = step.event else { return Ok(()) };
        let Some(name) = self.asked.remove(&id) else { return Ok(()) };
        let counter = self.counters.entry(name.clone()).or_default();
        let copy = self.copies.entry((step.node, name.clone())).or_default();
        match ret {
            Ret::Locked { .. } => *copy = *counter,
            Ret::Acted => {}
            _ => return Ok(()),
        }
        if copy != counter {
            let text = format!("{} adds 1 to {copy}, but `{name}` is at {counter}", step.node);
            return Err(Violation::new("NoLostUpdate", text).at([step.node]));
        }
        *copy += 1;
        *counter = *copy;
        Ok(())
    }
}

/// A program that has just got a lock is not told that it has lost it.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
struct NoFalseLoss {
    /// Until when each lock is certainly held, even if no renewal succeeds.
    certain: Map<(Addr, Name), SimTime>,
    /// The same for the lock of each action and unlock.
    asked: Map<OpId, SimTime>,
}

impl Checker<Cast> for NoFalseLoss {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        match step.event {
            Event::Crash | Event::Cancel(_) => self.certain.retain(|(at, _), _| *at != step.node),
            Event::Ret { id, ret: Ret::Locked { .. }, .. } => {
                let call = call_of(step, id);
                let name = name_of(&call.op).expect("a lock has a name").clone();
                self.certain.insert((step.node, name), call.asked + TTL / 2);
            }
            Event::Op { id, op: Op::Act { name } } => {
                let until = self.certain.get(&(step.node, name.clone()));
                self.asked.extend(until.map(|until| (id, *until)));
            }
            Event::Op { id, op: Op::Unlock { name } } => {
                let until = self.certain.remove(&(step.node, name.clone()));
                // `Ret::NotHeld` says that a copy of the release may have freed the lock.
                if step.scenario().is_some_and(|it| it.faults.duplicate == 0.0) {
                    self.asked.extend(until.map(|until| (id, until)));
                }
            }
            Event::Ret { id, ret, .. } => {
                let is_certain = self.asked.remove(&id).is_some_and(|until| step.now < until);
                if is_certain && *ret == Ret::NotHeld {
                    let text = "a lock is called lost within half a TTL of its request";
                    return Err(Violation::new("NoFalseLoss", text).about([id]));
                }
            }
            _ => {}
        }
        Ok(())
    }
}

/// The promises that hold in a scenario with the title [`ONE_HOLDER`].
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct Exclusion((NoLostUpdate, OneHolder, NoFalseLoss));

impl Checker<Cast> for Exclusion {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let is_promised = step.scenario().is_some_and(|it| it.title == ONE_HOLDER);
        if is_promised { self.0.after(step) } else { Ok(()) }
    }
}

/// A program that asks for a lock after another one has got it receives a larger token.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct TokensGrow;

impl Checker<Cast> for TokensGrow {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let Event::Ret { id, ret: Ret::Locked { token }, .. } = step.event else { return Ok(()) };
        if *token == Token::NONE {
            return Ok(());
        }
        let call = call_of(step, id);
        let contradicts = |other: &&Call<Op, Ret>| {
            let Some(Ret::Locked { token: others }) = other.answer() else { return false };
            let is_earlier = other.answered() < Some(call.asked);
            let is_in_order = others < token || (others > token && !is_earlier);
            !is_in_order && other.id != id && name_of(&other.op) == name_of(&call.op)
        };
        let Some(other) = step.calls().iter().find(contradicts) else { return Ok(()) };
        let text = format!("token {token} is not larger than that of an earlier grant");
        Err(Violation::new("TokensGrow", text).about([other.id, id]))
    }
}

/// The order of a cell's writes: by their holders, and for one holder as its program asked.
type Rank = (Token, OpId);

/// The token that the program had received when it asked for `write`.
fn token_before(step: &Step<'_, Cast>, write: &Call<Op, Ret>) -> Token {
    let is_same_lock =
        |it: &&Call<Op, Ret>| it.node == write.node && name_of(&it.op) == name_of(&write.op);
    let tokens = step.calls().iter().filter(is_same_lock).filter_map(|it| match it.answer() {
        Some(Ret::Locked { token }) if it.answered() < Some(write.asked) => Some(*token),
        _ => None,
    });
    tokens.max().unwrap_or(Token::NONE)
}

/// From a write's confirmation on, the cell contains that write or a later one. A refused write
/// never takes effect. Each write must have a value of its own.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct WritesLast {
    /// The values that each cell has had.
    stored: Map<(Name, Value), Rank>,
    /// The newest confirmed write of each cell.
    confirmed: Map<Name, Rank>,
}

impl WritesLast {
    fn look_at_the_cells(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let Some(View::Storage(storage)) = step.stepped() else { return Ok(()) };
        let mut present = Map::new();
        for cell in &storage.cells {
            let op = Op::Write { name: cell.name.clone(), value: cell.value.clone() };
            let call = step.calls().iter().rfind(|it| it.op == op).expect("a program wrote it");
            if matches!(call.answer(), Some(Ret::Stale | Ret::NotHeld)) {
                let text = format!("the refused write of {} has taken effect", cell.value);
                return Err(Violation::new("WritesLast", text).about([call.id]));
            }
            present.insert(&cell.name, (cell.token, call.id));
            self.stored.insert((cell.name.clone(), cell.value.clone()), (cell.token, call.id));
        }
        if let Event::Boot = step.event {
            // The crash has undone the writes that were not durable yet.
            self.stored.retain(|(name, _), rank| Some(&*rank) <= present.get(name));
        }
        match self.confirmed.iter().find(|(name, rank)| present.get(name) < Some(rank)) {
            Some((name, (_, id))) => {
                let text = format!("`{name}` has gone back behind a confirmed write");
                Err(Violation::new("WritesLast", text).about([*id]))
            }
            None => Ok(()),
        }
    }
}

impl Checker<Cast> for WritesLast {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let Event::Ret { id, ret, .. } = step.event else { return self.look_at_the_cells(step) };
        let call = call_of(step, id);
        let Op::Write { name, value } = &call.op else { return Ok(()) };
        let write = (name.clone(), value.clone());
        match ret {
            Ret::Written => {
                let rank = (token_before(step, call), id);
                let newest = self.confirmed.entry(name.clone()).or_insert(rank);
                *newest = rank.max(*newest);
            }
            Ret::Stale | Ret::NotHeld if self.stored.contains_key(&write) => {
                let text = format!("the write of {value} is refused, but has taken effect");
                return Err(Violation::new("WritesLast", text).about([id]));
            }
            _ => {}
        }
        Ok(())
    }
}

/// Whether these calls of one program, newest first, get a lock and use it after the faults' end.
pub fn has_had_a_turn<'a>(calls: impl Iterator<Item = &'a Call<Op, Ret>>, end: SimTime) -> bool {
    let mut answers = calls.take_while(|call| call.asked >= end).filter_map(Call::answer);
    answers.any(|ret| matches!(ret, Ret::Acted | Ret::Written))
        && answers.any(|ret| matches!(ret, Ret::Locked { .. }))
}

/// When the faults have ended, each program whose client still exists gets its lock and uses it.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct EveryProgramGetsATurn;

impl Checker<Cast> for EveryProgramGetsATurn {
    fn after(&mut self, _: &Step<'_, Cast>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let scenario = step.scenario().expect("only random runs have programs");
        for (number, program) in (0..).zip(&scenario.clients) {
            let calls = || step.calls().iter().rev().filter(|call| call.client == Some(number));
            let Some(last) = calls().next() else { continue };
            let wants_a_turn = last.op != Op::Lead && !step.is_gone(last.node);
            // A shrunk run must not blame the lock for a program that it has cut short.
            let is_still_asking = step.now.since(last.asked) < TTL * 5;
            let end = SimTime(0) + scenario.horizon;
            if wants_a_turn && is_still_asking && !has_had_a_turn(calls(), end) {
                let text = format!("{} has had no turn since the faults ended", program.name);
                return Err(Violation::new("EveryProgramGetsATurn", text).about([last.id]));
            }
        }
        Ok(())
    }
}
