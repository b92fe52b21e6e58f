//! The offices, the customers and the promises of Vouchers.

use super::support::{empty_scenario, probing};
use challenges::given::vouchers::{Config, Op, Ret};
use challenges::vouchers::Office;
use node::Addr;
use sim::explore::Scope;
#[allow(unused_imports)] // unless the learner has removed `Debug`
use sim::internal::WithoutDebug as _;
use sim::judge::{Operation, Search, operations};
use sim::{Ask, Checker, Event, Retries, Scenario, Step, Turn, Violation, ms};

pub const OFFICES: [Addr; 3] = [Addr(1), Addr(2), Addr(3)];

/// Three offices without customers.
pub fn offices(vouchers: u32) -> Scenario<Office> {
    let config = Config { offices: OFFICES.to_vec(), vouchers };
    let add = |run: Scenario<Office>, office: Addr| {
        run.node(office, format!("office {}", office.0), "office", config.clone())
    };
    OFFICES
        .into_iter()
        .fold(empty_scenario::<Office>("Vouchers").showing_fields(), add)
        .success(|ret| matches!(ret, Ret::Voucher(_)))
}

/// Three queues, each of at most `most` customers. The customers of two queues go to office 1, and
/// those of the third to any office.
pub fn with_customers(mut scenario: Scenario<Office>, most: u64) -> Scenario<Office> {
    for (queue, offices) in [&OFFICES[..1], &OFFICES[..1], &OFFICES].into_iter().enumerate() {
        scenario = scenario.client(format!("queue {queue}"), move |turn: &Turn<'_, Office>| {
            let new = (
                *turn.one_of(1, offices),
                Op::Take { customer: 100 * (queue as u64 + 1) + turn.nth },
            );
            let again = turn
                .past()
                .nth(turn.draw.again(2).below(24) as usize)
                .filter(|_| turn.draw.again(3).chance(0.3));
            let (node, op) = again.map_or(new, |call| (call.node, call.op));
            (turn.nth < most).then(|| Ask { node, op, after: ms(turn.draw.below(250)) })
        });
    }
    scenario.retrying(Retries::new(|ret| *ret == Ret::TryAgain))
}

/// Most customers of these queues go to one office, and wait at most `think` ms between operations.
/// Any earlier customer can come back.
pub fn with_queues(scenario: Scenario<Office>, queues: u32, think: u64) -> Scenario<Office> {
    let queue = move |turn: &Turn<'_, Office>| {
        let busiest = turn.calls().first().filter(|_| turn.draw.again(4).chance(0.6));
        let office = busiest.map_or(*turn.one_of(1, &OFFICES), |call| call.node);
        let back = turn.draw.again(2).below(turn.nth) as usize;
        let again = turn.past().nth(back).filter(|_| turn.draw.again(3).chance(0.2));
        let (node, op) = again.map_or((office, new_customer(turn)), |call| (call.node, call.op));
        (turn.nth < 150).then(|| Ask { node, op, after: ms(turn.draw.below(think)) })
    };
    (0..queues)
        .fold(scenario, |run, number| run.client(format!("queue {number}"), queue))
        .retrying(Retries::new(|ret| *ret == Ret::TryAgain))
}

pub fn new_customer(turn: &Turn<'_, Office>) -> Op {
    Op::Take { customer: 1_000 * (u64::from(turn.client) + 1) + turn.nth }
}

/// A probe takes all remaining vouchers, which reveals any that has two owners or none. Some
/// customers come back.
pub fn search() -> Search<Office> {
    let probe = probing(|turn, office| {
        let back = turn.past().filter(|call| call.node == office).nth(turn.draw.below(6) as usize);
        Some(back.map_or(new_customer(turn), |call| call.op))
    });
    probe.without_encoding().asking_each(3).to_the_end(0.3)
}

/// The three safety promises, for this number of vouchers.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Promises(pub u32);

type Take<'c> = Operation<'c, Op, Ret>;

impl Checker<Office> for Promises {
    fn after(&mut self, step: &Step<'_, Office>) -> Result<(), Violation> {
        let Event::Ret { id, .. } = step.event else {
            return Ok(());
        };
        let all = operations(step.calls(), |ret| *ret == Ret::TryAgain);
        let Some(call) = step.calls().get(id.number() as usize).filter(|call| call.done) else {
            return Ok(());
        };
        let answer = call.rets.last().filter(|ret| ret.value != Ret::TryAgain);
        // In a script, several tries of one operation can get an answer. Each is judged.
        let has_call = |take: &&Take<'_>| {
            take.first.client == call.client && *take.op() == call.op && take.id() <= id
        };
        let Some(take) = all.iter().rfind(has_call).filter(|_| answer.is_some()) else {
            return Ok(());
        };
        let new = &Take { last: call, answer, ..*take };
        all.iter().try_for_each(|earlier| contradiction(earlier, new))?;
        if let Some(Ret::Voucher(voucher)) =
            new.ret().filter(|ret| matches!(ret, Ret::Voucher(it) if *it >= self.0))
        {
            let text =
                format!("there is no voucher {voucher}: voucher numbers must be below {}", self.0);
            return Err(Violation::new("NoVoucherTwice", text).about([new.id()]));
        }
        // Each `NoneLeft` rules out one more customer as a voucher's holder, so it can prove that
        // an earlier `NoneLeft` was wrong.
        let refused = |take: &&Take<'_>| take.ret() == Some(&Ret::NoneLeft);
        if !refused(&new) {
            return Ok(());
        }
        all.iter()
            .filter(refused)
            .min_by_key(|take| take.answer.map(|ret| ret.order))
            .map_or(Ok(()), |first| self.all_taken(&all, first))
    }
}

fn contradiction(earlier: &Take<'_>, new: &Take<'_>) -> Result<(), Violation> {
    let (Op::Take { customer }, Some(before), Some(now)) = (new.op(), earlier.ret(), new.ret())
    else {
        return Ok(());
    };
    let (invariant, text) = match (earlier.op() == new.op(), now) {
        (true, _) if before != now => (
            "SameAnswer",
            format!("customer {customer} was told {before:?} earlier, and is now told {now:?}"),
        ),
        (false, Ret::Voucher(voucher)) if before == now => {
            ("NoVoucherTwice", format!("two customers have voucher {voucher}"))
        }
        _ => return Ok(()),
    };
    Err(Violation::new(invariant, text).at([new.last.node]).about([earlier.id(), new.id()]))
}

impl Promises {
    /// Checks that a `NoneLeft` is justified: enough other customers have a voucher, or are still
    /// waiting and may have one.
    fn all_taken(&self, all: &[Take<'_>], refused: &Take<'_>) -> Result<(), Violation> {
        let before = all.iter().filter(|take| !refused.precedes(take));
        let mut holders: sim::internal::Set<&Op> = before.map(Take::op).collect();
        for take in all.iter().filter(|take| take.ret() == Some(&Ret::NoneLeft)) {
            holders.remove(&take.op());
        }
        if holders.len() >= self.0 as usize {
            return Ok(());
        }
        let (office, count) = (refused.last.node, holders.len());
        let given: sim::internal::Set<Ret> =
            all.iter().filter_map(|take| take.ret().copied()).collect();
        let missing = (0..self.0).filter(|voucher| !given.contains(&Ret::Voucher(*voucher)));
        let mut missing: Vec<String> =
            missing.map(|voucher| format!("voucher {voucher}")).collect();
        if missing.len() > 6 {
            missing.splice(3..missing.len() - 2, ["…".to_string()]);
        }
        let text = format!(
            "{office} answers NoneLeft, but at most {count} of the {} vouchers belong to customers. No customer has received {}",
            self.0,
            missing.join(", ")
        );
        let violation = Violation::new("NoneLeftIsTrue", text).at([office]).about([refused.id()]);
        Err(refused.answer.into_iter().fold(violation, |violation, ret| violation.since(ret.at)))
    }
}

/// Two customers compete. When the second has an answer, a third asks the office between them.
pub fn three_customers() -> Scope<Office> {
    let take = |at: usize, customer| (OFFICES[at], Op::Take { customer });
    Scope::new().client([take(0, 1)]).client([take(2, 2), take(1, 3)])
}

/// NoVoucherTwice for one voucher, and customers who ask once. It needs no history, so the explorer
/// can check it.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct OneHolder(bool);

impl Checker<Office> for OneHolder {
    fn after(&mut self, step: &Step<'_, Office>) -> Result<(), Violation> {
        let Event::Ret { id, ret: Ret::Voucher(_), .. } = step.event else {
            return Ok(());
        };
        if !std::mem::replace(&mut self.0, true) {
            return Ok(());
        }
        let text = "there's only one voucher, but two customers got one";
        Err(Violation::new("NoVoucherTwice", text).at([step.node]).about([id]))
    }
}
