//! The node at the core of `bank-server`, which all sessions share.
//!
//! It wraps the lab's [`Participant`], which expects a coordinator to identify each transaction. A
//! database has to do that itself, so [`Bank`] hands out transaction IDs, and maps the names in
//! `PREPARE TRANSACTION 'name'` to them.

use dist_commit::{
    Account, Action, Caller, Decision, Gid, LOG_FILE, Msg, Participant, ParticipantConfig, Reply,
    Request, Row, Statement, Timer, Vote,
};
use node::{Addr, Ctx, LocalTime, Node, OpId, Role, load, save};
use std::collections::BTreeMap;

const PARTICIPANT_DIR: &str = "participant/";
/// The file that counts how many times the bank has started.
const EPOCH_FILE: &str = "epoch";
/// The files that a bank of any release keeps in its data directory.
pub(super) const FILES: &[&str] = &[
    EPOCH_FILE,
    "participant/begun",
    "participant/checkpoint",
    "participant/log",
];
const PARTICIPANT: Role<Bank, Participant> = Role {
    dir: PARTICIPANT_DIR,
    cfg: |config| config,
    msg: |msg| msg,
    timer: |timer| timer,
};

/// An operation that a session asks the bank to perform.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Ask {
    /// Allocates an ID for a new transaction. Returns [`Answer::Begun`].
    Begin,
    /// Applies one action to several accounts, as the given step of a transaction. Returns
    /// [`Answer::Participant`], with the rows or a rejection.
    Each(Gid, u32, Which, Action),
    /// Executes statements as the given step of a transaction. Returns the same as [`Ask::Each`].
    Work(Gid, u32, Vec<Statement>),
    /// Ends a transaction that isn't prepared. Returns [`Answer::Participant`].
    Finish(Gid, Decision),
    /// Prepares a transaction, or aborts it if that fails. Returns [`Answer::Participant`] with the
    /// vote, or [`Answer::NameTaken`].
    Prepare(Gid, Prepared),
    /// Ends the prepared transaction with this name. Returns [`Answer::Participant`] or
    /// [`Answer::NoSuchName`].
    FinishPrepared(String, Decision),
    /// Lists the prepared transactions. Returns [`Answer::Prepared`].
    List,
}

/// The accounts that [`Ask::Each`] applies to.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Which {
    /// Every account that's visible to the transaction.
    All,
    /// The listed accounts, skipping any that aren't visible to the transaction.
    These(Vec<Account>),
}

/// The bank's response to an [`Ask`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Answer {
    /// The new transaction's ID.
    Begun(Gid),
    /// The participant's reply, unchanged.
    Participant(Reply),
    /// Another transaction is prepared under this name, so this one was aborted.
    NameTaken,
    /// No transaction is prepared under this name.
    NoSuchName,
    /// The prepared transactions, sorted by name.
    Prepared(Vec<(Gid, Prepared)>),
}

/// A prepared transaction's row in `pg_prepared_xacts`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Prepared {
    /// The name that its client gave it.
    pub name: String,
    /// When it was prepared, in microseconds since 1970.
    pub at: i64,
    /// The user who prepared it.
    pub owner: String,
    /// The database that the user was connected to.
    pub database: String,
}

impl Prepared {
    /// Encodes this as the label that the participant stores with the transaction. SQL strings
    /// can't contain a zero byte, so it's safe as a separator.
    fn to_label(&self) -> String {
        let Prepared {
            name,
            at,
            owner,
            database,
        } = self;
        format!("{at}\0{owner}\0{database}\0{name}")
    }

    fn from_label(label: &str) -> Option<Prepared> {
        let mut parts = label.splitn(4, '\0').map(str::to_string);
        Some(Prepared {
            at: parts.next()?.parse().ok()?,
            owner: parts.next()?,
            database: parts.next()?,
            name: parts.next()?,
        })
    }
}

/// The lab's participant, extended with transaction IDs and names for prepared transactions.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Bank {
    participant: Participant,
    /// Increases with every start, so that `(epoch, last_seq)` never repeats.
    epoch: u32,
    last_seq: u32,
    /// The prepared transactions, by name. It's rebuilt from their labels at startup.
    prepared: BTreeMap<String, (Gid, Prepared)>,
}

impl Bank {
    fn begin(&mut self, cx: &mut Ctx<'_, Self>) -> Gid {
        self.last_seq = match self.last_seq.checked_add(1) {
            Some(next) => next,
            None => {
                self.epoch = next_epoch(cx);
                1
            }
        };
        Gid {
            epoch: self.epoch,
            seq: self.last_seq,
            coordinator: Addr(0),
        }
    }

    /// Passes a request to the participant, and returns the reply unless the request has to wait.
    /// If the request unblocks other sessions, this sends them their replies.
    fn call_participant(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        id: OpId,
        gid: Gid,
        request: Request,
    ) -> Option<Reply> {
        let results = cx.scope(&PARTICIPANT, |cx| {
            self.participant.serve(cx, Caller::Client(id), gid, request);
        });

        let mut reply = None;
        for result in results {
            if result.id == id {
                reply = Some(result.ret);
            } else {
                cx.ret(result.id, Answer::Participant(result.ret));
            }
        }
        reply
    }

    /// Passes a request to the participant, and sends the reply to the session if there is one yet.
    fn forward(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, gid: Gid, request: Request) {
        if let Some(reply) = self.call_participant(cx, id, gid, request) {
            cx.ret(id, Answer::Participant(reply));
        }
    }

    fn statements_for(&self, gid: Gid, which: Which, action: Action) -> Vec<Statement> {
        let accounts: Vec<Account> = match which {
            Which::All => self.participant.visible(gid).into_iter().collect(),
            Which::These(mut accounts) => {
                accounts.retain(|account| self.participant.sees(gid, account));
                accounts
            }
        };
        accounts
            .into_iter()
            .map(|account| Statement { account, action })
            .collect()
    }

    fn prepare(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, gid: Gid, prepared: Prepared) {
        if self.prepared.contains_key(&prepared.name) {
            let _ = self.call_participant(cx, id, gid, Request::Finish(Decision::Abort));
            return cx.ret(id, Answer::NameTaken);
        }

        self.participant.label(gid, &prepared.to_label());
        let participants = [cx.me()].into();
        let reply = self.call_participant(cx, id, gid, Request::Prepare { participants });
        if reply == Some(Reply::Vote(Vote::Yes)) {
            self.prepared.insert(prepared.name.clone(), (gid, prepared));
        }
        if let Some(reply) = reply {
            cx.ret(id, Answer::Participant(reply));
        }
    }

    fn finish_prepared(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        id: OpId,
        name: &str,
        decision: Decision,
    ) {
        let Some((gid, _)) = self.prepared.remove(name) else {
            return cx.ret(id, Answer::NoSuchName);
        };

        let reply = self.call_participant(cx, id, gid, Request::Finish(decision));
        if decision == Decision::Abort {
            // The lab's participant lets a crash undo an abort, because a coordinator would repeat
            // the decision. A database's users expect a rollback to be final.
            cx.disk().sync(&format!("{PARTICIPANT_DIR}{LOG_FILE}"));
        }
        if let Some(reply) = reply {
            cx.ret(id, Answer::Participant(reply));
        }
    }
}

/// Increments the stored epoch, syncs it, and returns it.
fn next_epoch(cx: &mut Ctx<'_, Bank>) -> u32 {
    let last: Option<u32> = load(&cx.disk(), EPOCH_FILE);
    let epoch = last.unwrap_or(0) + 1;
    save(&mut cx.disk(), EPOCH_FILE, &epoch);
    cx.disk().sync(EPOCH_FILE);
    epoch
}

impl Node for Bank {
    type Config = ParticipantConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Ask;
    type Ret = Answer;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let epoch = next_epoch(cx);
        let participant = cx.scope_boot(&PARTICIPANT);

        let branches = participant.view(cx.now()).branches.into_iter();
        let prepared = branches.filter(|branch| branch.prepared).map(|branch| {
            // The promise holds even if the label was lost, so let users end the transaction by its
            // ID.
            let unnamed = || Prepared {
                name: branch.gid.to_string(),
                ..Prepared::default()
            };
            let prepared = Prepared::from_label(&branch.label).unwrap_or_else(unnamed);
            (prepared.name.clone(), (branch.gid, prepared))
        });

        Bank {
            prepared: prepared.collect(),
            participant,
            epoch,
            last_seq: 0,
        }
    }

    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, _: Msg) {}

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        let results = cx.scope(&PARTICIPANT, |cx| self.participant.on_timer(cx, timer));
        for result in results {
            cx.ret(result.id, Answer::Participant(result.ret));
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, ask: Ask) {
        match ask {
            Ask::Begin => {
                let gid = self.begin(cx);
                cx.ret(id, Answer::Begun(gid));
            }
            Ask::Each(gid, step, which, action) => {
                // The participant has no read locks before stage 4, so take a write lock instead.
                let action = match action {
                    Action::Share if !cx.cfg().serializable => Action::Add(0),
                    other => other,
                };
                let statements = self.statements_for(gid, which, action);
                self.forward(cx, id, gid, Request::Work { step, statements });
            }
            Ask::Work(gid, step, statements) => {
                self.forward(cx, id, gid, Request::Work { step, statements });
            }
            Ask::Finish(gid, decision) => self.forward(cx, id, gid, Request::Finish(decision)),
            Ask::Prepare(gid, prepared) => self.prepare(cx, id, gid, prepared),
            Ask::FinishPrepared(name, decision) => self.finish_prepared(cx, id, &name, decision),
            Ask::List => cx.ret(
                id,
                Answer::Prepared(self.prepared.values().cloned().collect()),
            ),
        }
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        let results = cx.scope(&PARTICIPANT, |cx| self.participant.on_cancel(cx, id));
        for result in results {
            cx.ret(result.id, Answer::Participant(result.ret));
        }
    }

    fn view(&self, _: LocalTime) {}
}

/// Returns the accounts and balances in a step's result, skipping the accounts that it closed.
pub fn open_rows(rows: Vec<Row>) -> impl Iterator<Item = (Account, i64)> {
    rows.into_iter()
        .filter_map(|row| Some((row.account, row.balance?)))
}
