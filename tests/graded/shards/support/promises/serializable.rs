//! [`StrictlySerializable`] checks the clients' history, and says which balance in a wrong response
//! is impossible.

use super::super::support::{Server, describe};
use super::Ledger;
use shards::given::{Account, Amounts, Op, Ret};
use sim::history::{self, History, Instant, Told};
use sim::judge::{Linearizable, Service, operations};
use sim::linear::{self, Model, Verdict};
use sim::{Checker, Step, Violation};

type Operation<'c> = sim::judge::Operation<'c, Op, Ret>;

/// How many of an account's last writes a failure shows.
const WRITES: usize = 2;

/// The checker for a run with this many accounts.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct StrictlySerializable(pub Account);

impl<N: Server> Checker<N> for StrictlySerializable {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        Linearizable(Ledger(self.0)).after(step).map_err(|found| self.explain(step, found))
    }

    fn so_far(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        self.at_end(step)
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        Linearizable(Ledger(self.0)).at_end(step).map_err(|found| self.explain(step, found))
    }
}

impl StrictlySerializable {
    fn explain<N: Server>(&self, step: &Step<'_, N>, found: Violation) -> Violation {
        if !step.is_traced() {
            return found;
        }
        let all = operations(step.calls(), Ledger::is_try_again);
        let wrong = all.iter().find(|it| found.calls.first() == Some(&it.id()));
        let case = wrong.and_then(|wrong| Case::of(self.0, &all, wrong));
        case.and_then(|case| case.explain(&found)).unwrap_or(found)
    }
}

/// The history up to the first wrong response.
struct Case<'c> {
    accounts: Account,
    begun: &'c [Operation<'c>],
    wrong: &'c Operation<'c>,
    balances: &'c Amounts,
    /// The wrong response's position in the run's order.
    end: u64,
}

impl<'c> Case<'c> {
    /// `None` if the wrong response has no balances.
    fn of(accounts: Account, all: &'c [Operation<'c>], wrong: &'c Operation<'c>) -> Option<Self> {
        let Ret::Balances(balances) = wrong.ret()? else { return None };
        let end = wrong.answer?.order;
        let begun = &all[..all.partition_point(|it| it.first.asked_order < end)];
        Some(Case { accounts, begun, wrong, balances, end })
    }

    fn explain(&self, found: &Violation) -> Option<Violation> {
        let impossible = self.fewest_impossible()?;
        let shown = impossible.iter().map(|it| format!("{} for account {it}", self.balances[it]));
        let (node, op) = (found.nodes.first()?, describe(self.wrong.op()));
        let what = if impossible.len() == 1 { "this balance" } else { "these balances together" };
        let mut explained = found.clone();
        explained.message = format!(
            "{node} answers {op} with {}, and no order of the operations so far gives {what}",
            Vec::from_iter(shown).join(" and ")
        );
        for account in impossible {
            let writes = self.last_writes(account);
            let words = Vec::from_iter(writes.iter().map(|it| self.tell_write(it, account)));
            explained.message += &match words.is_empty() {
                true => format!(". No earlier operation changed account {account}"),
                false => format!(". Last writes to account {account}: {}", words.join(", ")),
            };
            explained.calls.extend(writes.iter().map(|it| it.id()));
        }
        Some(explained)
    }

    /// Returns a minimal set of accounts whose balances in the wrong response are impossible
    /// together, or `None` if the balances aren't the problem.
    fn fewest_impossible(&self) -> Option<Vec<Account>> {
        let mut suspects = Vec::from_iter(self.balances.keys().copied());
        if !self.is_impossible(&suspects) {
            return None;
        }
        // Large groups first, so that an audit of 300 accounts doesn't take 300 searches.
        let mut size = suspects.len().next_power_of_two();
        while size > 0 {
            for group in suspects.clone().chunks(size) {
                let rest =
                    Vec::from_iter(suspects.iter().copied().filter(|it| !group.contains(it)));
                if self.is_impossible(&rest) {
                    suspects = rest;
                }
            }
            size /= 2;
        }
        (!suspects.is_empty()).then_some(suspects)
    }

    /// Whether the history would still be wrong if the wrong response showed only these accounts.
    fn is_impossible(&self, accounts: &[Account]) -> bool {
        let part = Ret::Balances(accounts.iter().map(|it| (*it, self.balances[it])).collect());
        let at = |order| Instant { place: order, at: order };
        let history = self.begun.iter().map(|it| history::Operation {
            id: it.id().number(),
            client: it.first.client.unwrap_or_default(),
            op: it.op().clone(),
            invoked: at(it.first.asked_order),
            returned: self.answer(it).map(|answer| Told {
                when: at(answer.order),
                ret: if answer.order == self.end { part.clone() } else { answer.value.clone() },
            }),
            more: Vec::new(),
        });
        let model = Lenient(Ledger(self.accounts));
        let verdict = linear::check(&model, &History::from_times(history), linear::STEPS);
        matches!(verdict, Verdict::NotLinearizable(_))
    }

    fn answer(&self, operation: &Operation<'c>) -> Option<&'c sim::call::Ret<Ret>> {
        operation.answer.filter(|answer| answer.order <= self.end)
    }

    /// The other operations that changed this account last, or may have changed it, oldest first.
    fn last_writes(&self, account: Account) -> Vec<&'c Operation<'c>> {
        let mut writes = Vec::from_iter(self.begun.iter().filter(|it| {
            let is_refused = self.answer(it).is_some_and(|answer| answer.value == Ret::Refused);
            it.id() != self.wrong.id() && amount(it.op(), account) != 0 && !is_refused
        }));
        writes.sort_by_key(|it| self.answer(it).map_or(it.last.asked_order, |answer| answer.order));
        writes.split_off(writes.len().saturating_sub(WRITES))
    }

    /// Describes a write, as in `c1#2 (+30, leaving 130)`.
    fn tell_write(&self, write: &Operation<'c>, account: Account) -> String {
        let balance = self.answer(write).and_then(|answer| match &answer.value {
            Ret::Balances(balances) => balances.get(&account),
            _ => None,
        });
        let outcome = balance.map_or("no response yet".into(), |it| format!("leaving {it}"));
        format!("{:?} ({:+}, {outcome})", write.op().id(), amount(write.op(), account))
    }
}

fn amount(op: &Op, account: Account) -> i64 {
    match op {
        Op::Add { amounts, .. } => amounts.get(&account).copied().unwrap_or(0),
        Op::Move { .. } => 0,
    }
}

/// A [`Ledger`] that lets a response leave out some of its balances.
struct Lenient(Ledger);

impl Model for Lenient {
    type Op = Op;
    type Ret = Ret;
    type Key = bool;
    type State = Vec<i64>;

    fn key(&self, op: &Op) -> bool {
        self.0.key(op)
    }

    fn start(&self, key: &bool) -> Vec<i64> {
        self.0.start(key)
    }

    fn apply(&self, before: &Vec<i64>, op: &Op, ret: Option<&Ret>) -> Option<Vec<i64>> {
        let (Op::Add { amounts, .. }, Some(Ret::Balances(shown))) = (op, ret) else {
            return self.0.apply(before, op, ret);
        };
        let right = amounts.iter().map(|(it, amount)| (*it, before[*it as usize] + amount));
        let whole = right.chain(shown.clone()).collect();
        self.0.apply(before, op, Some(&Ret::Balances(whole)))
    }

    fn only_reads(&self, op: &Op, ret: &Ret) -> bool {
        self.0.only_reads(op, ret)
    }
}
