//! The registrars, the clients and the promises of First Come.

use super::support::{empty_scenario, probing};
use challenges::first_come::Registrar;
use challenges::given::first_come::{Config, Name, Op, Ret, User};
use node::Addr;
use sim::explore::Scope;
#[allow(unused_imports)] // unless the learner has removed `Debug`
use sim::internal::WithoutDebug as _;
use sim::judge::{Search, Service};
use sim::linear::Model;
use sim::{Ask, Checker, Event, Retries, Scenario, SimTime, Step, Turn, Violation, ms};
use std::time::Duration;

pub const REGISTRARS: [Addr; 3] = [Addr(1), Addr(2), Addr(3)];

/// Three registrars without clients.
pub fn registrars() -> Scenario<Registrar> {
    let config = Config { registrars: REGISTRARS.to_vec() };
    let add = |run: Scenario<Registrar>, node: Addr| {
        run.node(node, format!("registrar {}", node.0), "registrar", config.clone())
    };
    REGISTRARS
        .into_iter()
        .fold(empty_scenario::<Registrar>("First Come").showing_fields(), add)
        .success(|ret| matches!(ret, Ret::Owner(_)))
}

fn retries() -> Retries<Registrar> {
    Retries::new(|ret| *ret == Ret::TryAgain).among(&REGISTRARS)
}

/// Every 200 ms a new name goes on sale, and three clients ask within 20 ms. In between, they ask
/// for the last few names.
pub fn contested() -> Scenario<Registrar> {
    let client = |turn: &Turn<'_, Registrar>| {
        let slot = turn.now.as_micros() / 100_000 + 1;
        let after =
            Duration::from_micros(slot * 100_000 + turn.draw.below(20_000) - turn.now.as_micros());
        let back = if slot.is_multiple_of(2) { 0 } else { turn.draw.again(1).below(4) };
        let name = (slot / 2).saturating_sub(back) as Name;
        let op = match turn.draw.again(2).chance(0.6) {
            true => Op::Claim { name, user: 100 * (turn.client + 1) + turn.nth as User },
            false => Op::Lookup { name },
        };
        Some(Ask { node: *turn.one_of(3, &REGISTRARS), op, after })
    };
    (0..3)
        .fold(registrars(), |run, number| run.client(format!("client {number}"), client))
        .retrying(retries())
}

/// Four clients keep looking up the name that a fifth is about to claim, so several lookups wait at
/// one registrar.
pub fn watched() -> Scenario<Registrar> {
    let client = |turn: &Turn<'_, Registrar>| {
        let name = (turn.now.as_micros() / 80_000) as Name;
        let op = if turn.client == 0 { Op::Claim { name, user: 7 } } else { Op::Lookup { name } };
        Some(Ask { node: *turn.one_of(1, &REGISTRARS), op, after: ms(turn.draw.below(40)) })
    };
    let run = registrars().lasting(ms(600), ms(2_500)).asking_after_faults(ms(0));
    (0..5)
        .fold(run, |run, number| run.client(format!("client {number}"), client))
        .retrying(retries())
}

fn claim_or_lookup(turn: &Turn<'_, Registrar>, name: Name) -> Op {
    match turn.draw.again(2).chance(0.7) {
        true => Op::Claim { name, user: 1_000 * (turn.client + 1) + turn.nth as User },
        false => Op::Lookup { name },
    }
}

fn last_name(turn: &Turn<'_, Registrar>) -> Name {
    turn.calls().iter().map(|call| Names.key(&call.op)).max().unwrap_or(0)
}

/// The clients wait at most `think` ms between operations, and `name` chooses the name of each
/// operation.
fn with_clients(
    clients: u32,
    think: u64,
    name: fn(&Turn<'_, Registrar>) -> Name,
) -> Scenario<Registrar> {
    let client = move |turn: &Turn<'_, Registrar>| {
        let (node, op) = (*turn.one_of(3, &REGISTRARS), claim_or_lookup(turn, name(turn)));
        Some(Ask { node, op, after: ms(turn.draw.below(think)) })
    };
    (0..clients)
        .fold(registrars(), |run, number| run.client(format!("client {number}"), client))
        .retrying(retries())
}

/// Returns two scenarios: one with many names, where clients come back to old ones, and one where
/// many clients ask for the same name.
pub fn busy() -> [Scenario<Registrar>; 2] {
    [
        with_clients(4, 20, |turn| turn.draw.again(1).below(1 + 3 * turn.nth) as Name),
        with_clients(30, 400, |turn| (turn.now.as_micros() / 500_000) as Name),
    ]
}

/// The clients of a search. They ask for one name until it has an owner, and perhaps a little
/// longer.
pub fn one_name_at_a_time() -> Scenario<Registrar> {
    with_clients(6, 100, |turn| {
        let name = last_name(turn);
        let mut calls = turn.calls().iter().filter(|call| Names.key(&call.op) == name);
        let is_owned = calls.any(|call| matches!(call.answer(), Some(Ret::Owner(_))));
        name + Name::from(is_owned && turn.draw.again(1).chance(0.8))
    })
}

/// All clients ask for the same name.
pub fn one_name() -> Scenario<Registrar> {
    with_clients(8, 100, |_| 0)
}

/// A probe claims the last name, or looks it up.
pub fn search() -> Search<Registrar> {
    probing(|turn, _| Some(claim_or_lookup(turn, last_name(turn)))).without_encoding()
}

/// Answers to an earlier ballot arrive in a later one. These runs ask both sides anyway, so the
/// probe asks nothing.
pub fn old_answers() -> Search<Registrar> {
    probing(|_, _| None).aiming_at_old_answers().without_encoding()
}

/// One client, which claims another name each time.
pub fn uncontested() -> Scenario<Registrar> {
    let client = |turn: &Turn<'_, Registrar>| {
        let op = Op::Claim { name: turn.nth as Name, user: 7 };
        Some(Ask { node: *turn.one_of(1, &REGISTRARS), op, after: ms(turn.draw.below(100)) })
    };
    registrars().client("client", client).retrying(retries())
}

/// The specification: how a single registrar would respond.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Names;

impl Model for Names {
    type Op = Op;
    type Ret = Ret;
    type Key = Name;
    type State = Option<User>;

    fn key(&self, op: &Op) -> Name {
        let (Op::Claim { name, .. } | Op::Lookup { name }) = op;
        *name
    }

    fn start(&self, _: &Name) -> Option<User> {
        None
    }

    fn apply(&self, owner: &Option<User>, op: &Op, ret: Option<&Ret>) -> Option<Option<User>> {
        let owner = match op {
            Op::Claim { user, .. } => owner.or(Some(*user)),
            Op::Lookup { .. } => *owner,
        };
        ret.is_none_or(|ret| *ret == owner.map_or(Ret::Free, Ret::Owner)).then_some(owner)
    }

    fn only_reads(&self, op: &Op, ret: &Ret) -> bool {
        !matches!(op, Op::Claim { user, .. } if *ret == Ret::Owner(*user))
    }
}

impl Service for Names {
    const INVARIANT: &'static str = "Linearizable";

    fn is_try_again(ret: &Ret) -> bool {
        *ret == Ret::TryAgain
    }
}

/// The first try of each claim succeeds within 50 ms, unless its own registrar crashes.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct NoWaiting;

impl Checker<Registrar> for NoWaiting {
    fn after(&mut self, _: &Step<'_, Registrar>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Registrar>) -> Result<(), Violation> {
        for call in
            step.calls().iter().filter(|call| call.retry_of.is_none() && !step.is_gone(call.node))
        {
            let deadline = call.asked + ms(50);
            if call.answered().is_none_or(|at| at > deadline)
                || call.answer() == Some(&Ret::TryAgain)
            {
                let text = format!(
                    "{} didn't decide an uncontested claim within 50 ms: {:?}",
                    call.node, call.op
                );
                return Err(Violation::new("NoWaiting", text)
                    .at([call.node])
                    .about([call.id])
                    .since(deadline));
            }
        }
        Ok(())
    }
}

/// Checks that no message is sent in a run's last second, which starts 1.5 s after the last
/// operation started. The field counts the messages so far.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Silent(pub u64);

impl Checker<Registrar> for Silent {
    fn after(&mut self, step: &Step<'_, Registrar>) -> Result<(), Violation> {
        let before = std::mem::replace(
            &mut self.0,
            REGISTRARS.iter().map(|node| step.counts(*node).messages).sum(),
        );
        if self.0 > before && step.now > SimTime::default() + ms(4_000) {
            let text =
                format!("{} is still sending messages 1.5 s after the last operation", step.node);
            return Err(Violation::new("Silent", text).at([step.node]));
        }
        Ok(())
    }
}

/// Two claims compete. When the second has its answer, a third asks the registrar between them.
pub fn three_claims() -> Scope<Registrar> {
    let claim = |at: usize, user| (REGISTRARS[at], Op::Claim { name: 0, user });
    Scope::new().client([claim(0, 1)]).client([claim(2, 2), claim(1, 3)])
}

/// All answers name the same owner. Unlike linearizability, this needs no history, so the explorer
/// can check it.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct OneOwner(Option<User>);

impl Checker<Registrar> for OneOwner {
    fn after(&mut self, step: &Step<'_, Registrar>) -> Result<(), Violation> {
        let Event::Ret { id, ret: Ret::Owner(user), .. } = step.event else {
            return Ok(());
        };
        let first = *self.0.get_or_insert(*user);
        if first == *user {
            return Ok(());
        }
        let text = format!("the name's owner was user {first}, and now it is user {user}");
        Err(Violation::new("Linearizable", text).at([step.node]).about([id]))
    }
}
