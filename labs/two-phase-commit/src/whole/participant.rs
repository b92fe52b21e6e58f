//! A bank. It does a transaction's work, promises to commit it, and carries out the decision.

use crate::{
    Account, Accounts, BranchView, Decision, Gid, Msg, ParticipantConfig, ParticipantView, Refused,
    Reply, Request, Row, Statement, Timer, Vote,
};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::{BTreeMap, BTreeSet};

/// A bank.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Participant {
    // Add your state.
}

impl Node for Participant {
    type Config = ParticipantConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = (Gid, Request);
    type Ret = Reply;
    type View = ParticipantView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        todo!("task 1.a")
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        todo!("task 1.a")
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        todo!("task 3.a")
    }

    /// Handles a request from the server that wraps this bank. It works like a [`Msg::Request`],
    /// but the reply goes to `cx.ret`, and an abort gets a reply too.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, (gid, request): (Gid, Request)) {
        todo!("task 1.e")
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        // There's nothing to cancel until work can wait, in stage 4.
    }

    fn view(&self, _now: LocalTime) -> ParticipantView {
        todo!("task 1.a")
    }
}

// `bank-server` needs these to run SQL on the bank.
impl Participant {
    /// Stores `text` with the transaction, as its [`BranchView::label`]. If the transaction hasn't
    /// done any work here, this starts it. Once it's prepared, the text survives a crash.
    pub fn label(&mut self, gid: Gid, text: &str) {
        todo!("task 1.e")
    }

    /// Whether the account exists, as this transaction sees it. The bank may not know `gid` yet.
    pub fn sees(&self, gid: Gid, account: &Account) -> bool {
        todo!("task 1.e")
    }

    /// All the accounts that this transaction [sees](Participant::sees).
    pub fn visible(&self, gid: Gid) -> BTreeSet<Account> {
        todo!("task 1.e")
    }
}
