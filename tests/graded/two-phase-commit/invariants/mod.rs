//! One checker for each of the lab's invariants. They only look at `View`s, messages and results,
//! so a correct solution passes however it's structured.

#![allow(dead_code, unused_imports, unreachable_patterns)]

mod agreement;
mod client_truth;
mod conservation;
mod promise;
mod referee;
mod resolve;
mod safe_forget;
mod serializable;
mod validity;

pub use agreement::Agreement;
pub use client_truth::ClientTruth;
pub use conservation::Conservation;
pub use promise::Promise;
pub use referee::{BankRules, CoordinatorRules};
pub use resolve::Resolve;
pub use safe_forget::SafeForget;
pub use serializable::Serializable;
pub use validity::Validity;

use dist_commit::{Cast, Gid, Msg, ParticipantView, Reply, View, Vote};
use node::{Addr, Node};
use sim::internal::{Map, Set};
use sim::{Event, Step};

/// Returns the view of the node that just took a step, or `None` if it isn't a bank or has no view.
pub fn bank<'a>(step: &Step<'a, impl Node<View = View>>) -> Option<&'a ParticipantView> {
    match step.stepped() {
        Some(View::Participant(bank)) => Some(bank),
        _ => None,
    }
}

/// How each transaction ended at each bank, inferred from the banks' views.
///
/// When a transaction with writes disappears from a bank's view, it has ended there. It committed
/// if it's an account's last writer, and aborted otherwise. We can't miss a commit, because the
/// bank only responds to the next transaction's work once the commit is durable, and its view is
/// available at that point.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Fates {
    open: Set<(Gid, Addr)>,
    committed: Map<Gid, Set<Addr>>,
    aborted: Map<Gid, Set<Addr>>,
}

impl Fates {
    /// Observes a step, and returns the transactions that ended at a bank during it.
    pub fn learn(&mut self, step: &Step<'_, impl Node<View = View>>) -> Vec<Gid> {
        let Some(bank) = bank(step) else { return Vec::new() };
        let (node, mut news) = (step.node, Vec::new());
        for gid in bank.accounts.iter().filter_map(|row| row.writer) {
            if self.committed.entry(gid).or_default().insert(node) {
                news.push(gid);
            }
        }
        let shown = |gid: &Gid| bank.branches.iter().any(|branch| branch.gid == *gid);
        let is_over = |(gid, at): &&(Gid, Addr)| *at == node && !shown(gid);
        let over: Vec<_> = self.open.iter().filter(is_over).copied().collect();
        for (gid, _) in over {
            self.open.remove(&(gid, node));
            if !self.has_committed(gid, node) {
                self.aborted.entry(gid).or_default().insert(node);
                news.push(gid);
            }
        }
        let changed = bank.branches.iter().filter(|branch| !branch.writes.is_empty());
        self.open.extend(changed.map(|branch| (branch.gid, node)));
        news
    }
    /// Whether `bank` has committed the transaction.
    pub fn has_committed(&self, gid: Gid, bank: Addr) -> bool {
        self.committed.get(&gid).is_some_and(|banks| banks.contains(&bank))
    }
    /// A bank that has committed the transaction.
    pub fn committer(&self, gid: Gid) -> Option<Addr> {
        self.committed.get(&gid)?.first().copied()
    }
    /// A bank that has aborted the transaction.
    pub fn aborter(&self, gid: Gid) -> Option<Addr> {
        self.aborted.get(&gid)?.first().copied()
    }
}

/// Returns the recipient and the message, if this step sent one. This only works in checkers that
/// watch messages.
pub fn sent<'a>(step: &Step<'a, Cast>) -> Option<(Addr, &'a Msg)> {
    match step.event {
        Event::Sent { to, msg } => Some((to, msg)),
        _ => None,
    }
}

/// Returns the transaction that the sender is ready to commit, if `msg` is a vote in favor or an
/// inquiry from a participant in doubt.
pub fn can_commit(msg: &Msg) -> Option<Gid> {
    match msg {
        Msg::Reply(gid, Reply::Vote(Vote::Yes | Vote::ReadOnly)) | Msg::Inquiry(gid) => Some(*gid),
        _ => None,
    }
}
