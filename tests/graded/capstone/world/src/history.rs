//! [`History`] records the parts of a run that a judge is allowed to see.

use crate::call::{Call, CallId, Reply};
use crate::trap::Fault;
use node::{Addr, OpId};
use services::shop::{Answer, Request};
use services::{Account, Posted, Record};
use sim::SimTime;
use std::collections::BTreeMap;

/// A buyer's request.
#[derive(Clone, Debug)]
pub struct Asked {
    /// The request's ID, for `Violation::about`.
    pub id: OpId,
    /// The shop that was asked, or the balancer.
    pub to: Addr,
    /// What the buyer asked.
    pub request: Request,
    /// When the buyer asked.
    pub at: SimTime,
    /// The answer, and when it came.
    pub answer: Option<(SimTime, Answer)>,
}

/// A call that a process has sent to a service.
#[derive(Clone, Debug)]
pub struct Sent {
    /// The call's ID, for `Violation::about`.
    pub id: CallId,
    /// The shop, the balancer or the tester.
    pub by: Addr,
    /// When the call was sent.
    pub at: SimTime,
    /// The call.
    pub call: Call,
    /// The request whose own task made the call. It's `None` for a task that the shop spawned, and
    /// for the balancer and the tester.
    pub request: Option<OpId>,
    /// The fault that a script injected into the call.
    pub fault: Option<Fault>,
    /// Whether the call has ended with an error.
    pub failed: bool,
}

/// A call that a service has carried out, whether or not the caller has received the reply.
#[derive(Clone, Debug)]
pub struct Effect {
    /// The call's ID, for `Violation::about`.
    pub id: CallId,
    /// The shop, the balancer or the tester.
    pub by: Addr,
    /// When the call took effect.
    pub at: SimTime,
    /// The call.
    pub call: Call,
    /// Its result.
    pub reply: Reply,
}

/// The requests and the calls of a run so far.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// The simulator's time, without any clock skew.
    pub now: SimTime,
    /// Whether the run has ended.
    pub is_over: bool,
    /// In the order in which the buyers asked.
    pub requests: Vec<Asked>,
    /// In the order in which they were sent.
    pub sent: Vec<Sent>,
    /// In the order in which they took effect. Reads are among them, and so are writes whose
    /// condition did not hold.
    pub effects: Vec<Effect>,
    pub(crate) balances: BTreeMap<Account, u64>,
    values: BTreeMap<String, String>,
    log: Vec<Record>,
}

impl History {
    /// The account's balance now; `None` if there is no such account.
    pub fn balance(&self, account: &Account) -> Option<u64> {
        self.balances.get(account).copied()
    }

    /// The value that the store has under `key` now.
    pub fn value(&self, key: &str) -> Option<&str> {
        self.values.get(key).map(String::as_str)
    }

    /// All records of the log.
    pub fn log(&self) -> Vec<Record> {
        self.log.clone()
    }

    pub(crate) fn add(&mut self, effect: Effect) {
        match (&effect.call, &effect.reply) {
            (Call::Put { key, value }, _)
            | (Call::Swap { key, to: value, .. }, Reply::Whether(true)) => {
                self.values.insert(key.clone(), value.clone());
            }
            (Call::Open { account, balance }, Reply::Whether(true)) => {
                self.balances.insert(account.clone(), (*balance).into());
            }
            (Call::Post { transfer, .. }, Reply::Posted(Posted::Now)) => {
                let amount = u64::from(transfer.amount);
                *self.balances.entry(transfer.from.clone()).or_default() -= amount;
                *self.balances.entry(transfer.to.clone()).or_default() += amount;
            }
            (Call::Publish { key, value }, Reply::Published(offset)) => {
                self.log.push(Record { offset: *offset, key: key.clone(), value: value.clone() })
            }
            _ => {}
        }
        self.effects.push(effect);
    }
}
