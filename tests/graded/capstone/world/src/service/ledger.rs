//! The ledger: the two-phase commit lab's coordinator, and two of its banks.
//!
//! A receipt is an account at the shop's bank. Its balance is the amount that was paid, or 0 for a
//! voided key.
//!
//! The lab assumes that messages arrive in order. Here, only an abort can overtake another message
//! from its transaction, which is harmless as long as the network doesn't duplicate messages.

use super::core::Core;
use super::{Backend, answer};
use crate::address::Service;
use crate::call::{Call, CallId, Reply};
use crate::machine::{Boot, Cx, Input};
use crate::message::Envelope;
use dist_commit::{
    Action, Coordinator, CoordinatorConfig, Job, Op, Participant, ParticipantConfig, Refused, Ret,
    Statement,
};
use node::{Addr, Answer};
use services::{Account, Bank, Error, Posted, Receipt};
use std::collections::BTreeMap;

fn address(bank: Bank) -> Addr {
    Service::Ledger.inner(1 + bank as u32)
}

pub(super) fn banks(accounts: &BTreeMap<Account, u64>) -> Vec<(Addr, String, Boot)> {
    let bank = |(bank, name): (Bank, &str)| {
        let own = accounts.iter().filter(|(account, _)| account.bank == bank);
        let own = own.map(|(account, balance)| (account.name.as_str().into(), *balance as i64));
        let config = ParticipantConfig::of_stage(4, &own.collect::<Vec<_>>());
        let boot = Boot::new(move |cx| Core::<Participant>::boot(cx, config.clone()));
        (address(bank), name.to_string(), boot)
    };
    let banks = [(Bank::Buyers, "buyers' bank"), (Bank::Shop, "shop's bank")];
    banks.map(bank).into()
}

pub(super) struct Ledger {
    coordinator: Core<Coordinator>,
    /// The calls whose transactions are in progress.
    calls: BTreeMap<CallId, Call>,
}

impl Ledger {
    pub(super) fn boot(cx: &mut Cx<'_>) -> Self {
        Ledger {
            coordinator: Core::boot(cx, CoordinatorConfig::of_stage(4)),
            calls: BTreeMap::new(),
        }
    }

    fn begin(&mut self, cx: &mut Cx<'_>, id: CallId, call: Call) {
        let run = Op::Run(jobs(&call));
        self.calls.insert(id, call);
        let answers = self.coordinator.begin(cx, id.0, run);
        self.conclude(cx, answers);
    }

    fn conclude(&mut self, cx: &mut Cx<'_>, answers: Vec<Answer<Ret>>) {
        for Answer { id, ret, .. } in answers {
            let id = CallId(id.number());
            let call = self.calls.remove(&id).expect("each transaction ends once");
            let outcome = match ret {
                Ret::Committed { rows, .. } => Ok(rows[0].1.balance.unwrap_or_default()),
                Ret::Aborted { why, .. } => Err(why),
                other => unreachable!("a transaction does not end with {other:?}"),
            };
            match (call, outcome) {
                (Call::Void { key }, Err(Some(Refused::Exists))) => {
                    self.begin(cx, id, Call::Receipt { key });
                }
                (call, outcome) => answer(cx, id, reply(&call, outcome).ok_or(Error::NotDone)),
            }
        }
    }
}

/// The transaction of a call. A transfer locks its receipt first and the shop's accounts last, so
/// transfers do not deadlock.
fn jobs(call: &Call) -> Vec<Job> {
    let job = |account: &Account, action| Job {
        participant: address(account.bank),
        statements: vec![Statement { account: account.name.as_str().into(), action }],
    };
    let receipt = Account::new(Bank::Shop, format!("receipt#{}", call.key()));
    match call {
        Call::Post { transfer, .. } => {
            let amount = i64::from(transfer.amount);
            let mut changes = [(&transfer.from, -amount), (&transfer.to, amount)];
            changes.sort();
            let changes = changes.map(|(account, amount)| job(account, Action::Add(amount)));
            [job(&receipt, Action::Open(amount))].into_iter().chain(changes).collect()
        }
        Call::Void { .. } => vec![job(&receipt, Action::Open(0))],
        Call::Receipt { .. } => vec![job(&receipt, Action::Share)],
        Call::Open { account, balance } => vec![job(account, Action::Open((*balance).into()))],
        Call::Balance { account } => vec![job(account, Action::Share)],
        other => unreachable!("{other:?} is no call of the ledger"),
    }
}

/// Converts a transaction's outcome into a reply, or `None` for "not done". `outcome` has the
/// balance of the transaction's first account, or the reason why it aborted.
fn reply(call: &Call, outcome: Result<i64, Option<Refused>>) -> Option<Reply> {
    use Refused::{Exists, NoAccount, Overdrawn};
    Some(match (call, outcome) {
        (Call::Post { .. }, Ok(_)) => Reply::Posted(Posted::Now),
        (Call::Post { .. }, Err(Some(Exists))) => Reply::Posted(Posted::Before),
        (Call::Post { .. }, Err(Some(Overdrawn | NoAccount))) => Reply::Posted(Posted::Refused),
        (Call::Void { .. } | Call::Receipt { .. }, Ok(0)) => Reply::Receipt(Some(Receipt::Void)),
        (Call::Receipt { .. }, Ok(paid)) => Reply::Receipt(Some(Receipt::Paid(paid as u32))),
        (Call::Receipt { .. }, Err(Some(NoAccount))) => Reply::Receipt(None),
        (Call::Open { .. }, Ok(_)) => Reply::Whether(true),
        (Call::Open { .. }, Err(Some(Exists))) => Reply::Whether(false),
        (Call::Balance { .. }, Ok(balance)) => Reply::Balance(Some(balance.unsigned_abs())),
        (Call::Balance { .. }, Err(Some(NoAccount))) => Reply::Balance(None),
        _ => return None,
    })
}

impl Backend for Ledger {
    fn serve(&mut self, cx: &mut Cx<'_>, envelope: Envelope) {
        self.begin(cx, envelope.id, envelope.call);
    }

    fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        let answers = self.coordinator.step(cx, input);
        self.conclude(cx, answers);
    }
}
