//! The tellers, the stores, the oracle, the clients and the promises of Closing Time.

mod journal;

use super::support::{empty_scenario, probing};
use challenges::closing_time::Teller;
use challenges::given::closing_time::{Account, Change, Config, Id, Msg, OPENING, Op, Ret};
use challenges::given::closing_time::{Oracle, Rows, Store, Transfer};
use journal::{Journal, Write};
use node::{Addr, Node};
use sim::internal::{Map, Set};
use sim::judge::{Linearizable, Search, Service};
use sim::linear::Model;
use sim::{Ask, Checker, Event, Retries, Scenario, SimTime, Step, Turn, Violation, ms};
use std::fmt::Display;

pub const TELLERS: [Addr; 3] = [Addr(1), Addr(2), Addr(3)];
pub const STORES: [Addr; 2] = [Addr(4), Addr(5)];
pub const ORACLE: Addr = Addr(6);

node::cast! {
    /// A node of the bank.
    pub enum Bank {
        type Msg = Msg;
        type Timer = <Teller as Node>::Timer;
        type Op = Op;
        type Ret = Ret;
        type View = Option<Rows>;
    }
    /// The role of a node.
    pub enum Role;

    /// The learner's node.
    Teller(Box<Teller>) { node: Teller, config: Config, view: |_| None }
    /// Provided.
    Store(Store<Teller>) { config: Config, view: Some }
    /// Provided.
    Oracle(Oracle<Teller>) { view: |()| None }
}

/// Three tellers, two stores and the oracle, without clients.
pub fn bank(accounts: Account) -> Scenario<Bank> {
    let config = Config { accounts, stores: STORES.to_vec(), oracle: ORACLE };
    let add = |run: Scenario<Bank>, teller: Addr| {
        run.node(teller, format!("teller {}", teller.0), "teller", Role::Teller(config.clone()))
    };
    TELLERS
        .into_iter()
        .fold(empty_scenario::<Bank>("Closing Time").showing_fields(), add)
        .node(STORES[0], "store A", "store", Role::Store(config.clone()))
        .node(STORES[1], "store B", "store", Role::Store(config))
        .node(ORACLE, "oracle", "service", Role::Oracle)
        .lasting(ms(2_000), ms(5_600))
        .success(|ret| *ret != Ret::TryAgain)
}

/// Returns an ID whose leading digits identify the client, and whose last three count its turns.
fn id(turn: &Turn<'_, Bank>) -> Id {
    1_000 * (turn.client + 1) + turn.nth as Id
}

pub fn audit(turn: &Turn<'_, Bank>) -> Op {
    Op::Audit(id(turn))
}

/// Returns a transfer between two accounts in `first..first + count`.
pub fn transfer(turn: &Turn<'_, Bank>, first: Account, count: Account) -> Op {
    let below = |which, end: Account| turn.draw.again(which).below(end.into()) as Account;
    let from = below(1, count);
    let to = (from + 1 + below(2, count - 1)) % count;
    let amount = (1 + below(3, 40)).into();
    Op::Pay(Transfer { id: id(turn), from: first + from, to: first + to, amount })
}

/// Adds a client that begins each operation at one of `tellers`, after at most `think` ms.
pub fn with_client(
    scenario: Scenario<Bank>,
    tellers: &'static [Addr],
    think: u64,
    op: impl Fn(&Turn<'_, Bank>) -> Op + Send + Sync + 'static,
) -> Scenario<Bank> {
    let next = move |turn: &Turn<'_, Bank>| {
        let (node, after) = (*turn.one_of(4, tellers), ms(1 + turn.draw.below(think)));
        (turn.nth < 900).then(|| Ask { node, op: op(turn), after })
    };
    let name = format!("client {}", scenario.clients.len() + 1);
    scenario.client(name, next).retrying(Retries::new(Accounts::is_try_again).among(&TELLERS))
}

/// Returns a bank with clients that pay and audit at any teller, plus a hasty client. That one
/// never retries, and only sends transfers while faults happen.
pub fn with_clients(accounts: Account, clients: u32, think: u64) -> Scenario<Bank> {
    let op = move |turn: &Turn<'_, Bank>| match turn.draw.again(5).chance(0.4) {
        true => audit(turn),
        false => transfer(turn, 0, accounts),
    };
    let scenario =
        (0..clients).fold(bank(accounts), |run, _| with_client(run, &TELLERS, think, op));
    let calm = SimTime(0) + scenario.horizon;
    let hasty = move |turn: &Turn<'_, Bank>| {
        let (node, after) = (*turn.one_of(4, &TELLERS), ms(turn.draw.below(800)));
        // Each unanswered transfer doubles the number of orderings that Linearizable has to try.
        let may_ask = turn.nth < 4 && turn.now + after < calm;
        may_ask.then(|| Ask { node, op: transfer(turn, 0, accounts), after })
    };
    let once = Retries { most: 1, ..Retries::new(Accounts::is_try_again) };
    scenario.client("hasty client", hasty).retrying(once)
}

/// In a probe, the first three clients audit.
pub fn search() -> Search<Bank> {
    probing(|turn, node| (turn.client < 3 && TELLERS.contains(&node)).then(|| audit(turn)))
        .sharing(ORACLE)
        .without_encoding()
}

/// The specification: how a single machine with this many accounts would respond.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Accounts(pub Account);

impl Model for Accounts {
    type Op = Op;
    type Ret = Ret;
    type Key = ();
    type State = Vec<i64>;

    fn key(&self, _: &Op) {}

    fn start(&self, _: &()) -> Vec<i64> {
        vec![OPENING.balance; self.0 as usize]
    }

    fn apply(&self, balances: &Vec<i64>, op: &Op, ret: Option<&Ret>) -> Option<Vec<i64>> {
        match (op, ret) {
            (Op::Pay(transfer), None | Some(Ret::Paid)) => {
                let changed = |(account, balance)| balance + transfer.change_of(account);
                Some((0..).zip(balances).map(changed).collect())
            }
            (Op::Audit(_), None) => Some(balances.clone()),
            (Op::Audit(_), Some(Ret::Balances(seen))) if seen == balances => Some(seen.clone()),
            _ => None,
        }
    }

    fn only_reads(&self, op: &Op, _: &Ret) -> bool {
        matches!(op, Op::Audit(_))
    }
}

impl Service for Accounts {
    const INVARIANT: &'static str = "Linearizable";

    fn is_try_again(ret: &Ret) -> bool {
        *ret == Ret::TryAgain
    }
}

/// All promises but Progress.
pub fn promises(accounts: Account) -> impl Checker<Bank> {
    (Balanced::new(accounts), Conduct::default(), Linearizable(Accounts(accounts)))
}

/// Checks that an audit finds all the money. Linearizable implies this, but its failures are harder
/// to understand.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Balanced {
    money: i64,
    journal: Journal,
}

impl Checker<Bank> for Balanced {
    fn after(&mut self, step: &Step<'_, Bank>) -> Result<(), Violation> {
        note(&mut self.journal, step);
        let Event::Ret { id, ret: Ret::Balances(balances), .. } = step.event else {
            return Ok(());
        };
        let (sum, all) = (balances.iter().sum::<i64>(), self.money);
        if sum == all {
            return Ok(());
        }
        let mut text =
            format!("an audit finds {balances:?}, which adds up to {sum} instead of {all}");
        let began = step.calls().iter().find(|call| call.id == id).map_or(step.now, |it| it.asked);
        let mut transfers = step.calls().iter().filter_map(|call| match call.op {
            Op::Pay(transfer) => Some((call.id, transfer)),
            Op::Audit(_) => None,
        });
        let torn = transfers
            .clone()
            .find_map(|(call, it)| Some((call, self.describe_half(step, began, it, balances)?)))
            .or_else(|| {
                transfers.find_map(|(call, it)| Some((call, self.journal.unequal_commits(it)?)))
            });
        if let Some((_, half)) = &torn {
            text = format!("{half}: {text}");
        }
        let violation = Violation::new("Balanced", text).at([step.node]);
        Err(violation.about(torn.map(|(call, _)| call)).about([id]))
    }

    fn watches_messages(&self) -> bool {
        true
    }
}

impl Balanced {
    pub fn new(accounts: Account) -> Balanced {
        let money = OPENING.balance * i64::from(accounts);
        Balanced { money, journal: Journal::default() }
    }

    /// Describes `transfer` if these balances include it in only one of its rows. Returns `None` if
    /// they don't, or if we can't tell from the stores' versions.
    fn describe_half(
        &self,
        step: &Step<'_, Bank>,
        audit_began: SimTime,
        transfer: Transfer,
        balances: &[i64],
    ) -> Option<String> {
        let examine = |account: Account| {
            let rows = step.view(STORES[account as usize % STORES.len()])?.as_ref()?;
            let added = rows.versions.get(&account);
            let versions =
                Vec::from_iter([&OPENING].into_iter().chain(added.into_iter().flatten()));
            let Some(own) = versions.iter().position(|it| it.transfer == transfer.id) else {
                return Some((false, account, None));
            };
            let balance = *balances.get(account as usize)?;
            let [is_before, is_included] = [&versions[..own], &versions[own..]]
                .map(|part| part.iter().any(|it| it.balance == balance));
            (is_before != is_included).then_some((is_included, account, Some(versions[own].at)))
        };
        let mut halves = [examine(transfer.from)?, examine(transfer.to)?];
        halves.sort();
        let [(false, missed, missed_at), (true, seen, seen_at)] = halves else {
            return None;
        };
        let (journal, id) = (&self.journal, transfer.id);
        let write = match missed_at {
            None => journal.removal(missed, id),
            Some(_) if missed_at != seen_at => journal.commit(missed, id),
            Some(_) => None,
        };
        let read =
            || journal.read(step.node, audit_began, missed, *balances.get(missed as usize)?, id);
        let why_missed = aside(write.map(|it| it.to_string()).or_else(read));
        let why_seen = aside(journal.commit(seen, id));
        Some(format!(
            "transfer {id} appears in account {seen}{why_seen}, but not in account {missed}{why_missed}"
        ))
    }
}

/// Records a step in the journal if the run is traced. The journal only adds detail to failure
/// messages, so other runs don't need it.
fn note(journal: &mut Journal, step: &Step<'_, Bank>) {
    match step.event {
        _ if !step.is_traced() => {}
        Event::Sent { to, msg } => journal.note_sending(step.now, step.node, to, *msg),
        Event::Message { msg: Some(&Msg::Row(tag, row)), .. } => {
            journal.note_row(step.now, step.node, tag, row);
        }
        _ => {}
    }
}

fn aside(fact: Option<impl Display>) -> String {
    fact.map_or(String::new(), |fact| format!(" ({fact})"))
}

/// The promises about what a teller writes: AppliedOnce, GentleAudit and InMemory.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct Conduct {
    /// The tellers to which a store has reported an expired lock.
    saw_expiry: Set<Addr>,
    crashes: Map<Addr, u64>,
    journal: Journal,
}

impl Checker<Bank> for Conduct {
    fn after(&mut self, step: &Step<'_, Bank>) -> Result<(), Violation> {
        note(&mut self.journal, step);
        let node = step.node;
        match step.event {
            Event::Crash => *self.crashes.entry(node).or_default() += 1,
            Event::Sent { to, msg: Msg::Row(_, row) } if row.expired => {
                _ = self.saw_expiry.insert(to)
            }
            Event::Message { from, msg: Some(Msg::Write { tag, account, change, .. }) } => {
                let write = self.journal.write(from, *tag);
                match change {
                    Change::Commit(_) => {
                        check_newest_version(step, *account, &self.journal, write)?
                    }
                    _ => self.check_locker(step, from, change)?,
                }
            }
            _ => {}
        }
        let starts = 1 + self.crashes.get(&node).unwrap_or(&0);
        if TELLERS.contains(&node) && step.counts(node).syncs > starts {
            let text =
                format!("{node} syncs a file, but only Tags::boot may do that, and only once");
            return Err(Violation::new("InMemory", text).at([node]));
        }
        Ok(())
    }

    fn watches_messages(&self) -> bool {
        true
    }
}

impl Conduct {
    fn check_locker(
        &self,
        step: &Step<'_, Bank>,
        teller: Addr,
        change: &Change,
    ) -> Result<(), Violation> {
        let asked = || step.calls().iter().filter(|call| call.node == teller);
        if self.saw_expiry.contains(&teller) || asked().any(|call| matches!(call.op, Op::Pay(_))) {
            return Ok(());
        }
        let text = format!(
            "{teller} is only auditing and hasn't seen an expired lock, but it writes {change:?}"
        );
        let violation = Violation::new("GentleAudit", text).at([teller]);
        Err(violation.about(asked().next_back().map(|call| call.id)))
    }
}

fn check_newest_version(
    step: &Step<'_, Bank>,
    account: Account,
    journal: &Journal,
    commit: Option<Write>,
) -> Result<(), Violation> {
    let versions = step.stepped().and_then(|rows| rows.as_ref()?.versions.get(&account));
    let Some((new, older)) = versions.and_then(|all| all.split_last()) else {
        return Ok(());
    };
    let (id, before, after) = (new.transfer, older.last().unwrap_or(&OPENING).balance, new.balance);
    let asked = step.calls().iter().rev().find_map(|call| match call.op {
        Op::Pay(transfer) if transfer.id == id => Some((call.id, transfer.change_of(account))),
        _ => None,
    });
    let text = match asked {
        None | Some((_, 0)) => {
            format!(
                "transfer {id} has a version in account {account}, which isn't one of its two accounts"
            )
        }
        _ if older.iter().any(|version| version.transfer == id) => {
            format!("transfer {id} has a second version in account {account}")
        }
        Some((_, change)) if after != before + change => {
            format!(
                "transfer {id} must add {change} to account {account}, but changes the balance from {before} to {after}"
            )
        }
        Some(_) => return Ok(()),
    };
    // The store has not confirmed `commit` yet, so a commit in the journal is an earlier one.
    let earlier = journal.commit(account, id).or(journal.last_lock(account, id));
    let writes = earlier.into_iter().chain(commit).map(|it| it.to_string());
    let text = text + &aside(writes.reduce(|earlier, commit| format!("{earlier}, {commit}")));
    Err(Violation::new("AppliedOnce", text).at([step.node]).about(asked.map(|(call, _)| call)))
}
