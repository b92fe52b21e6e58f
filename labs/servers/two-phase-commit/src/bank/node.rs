//! The node at the core of `bank-server`, which all sessions share.
//!
//! It wraps the lab's [`Participant`], which expects a coordinator to identify each transaction. A
//! database has to do that itself, so [`Bank`] hands out transaction IDs, and maps the names in
//! `PREPARE TRANSACTION 'name'` to them.

use dist_commit::{
    Account, Action, Decision, Gid, LOG_FILE, Msg, Participant, ParticipantConfig, Reply, Request,
    Row, Statement, Timer, Vote,
};
use node::{
    Addr, Ctx, LocalTime, Node, OpId, Role, append_record, load, read_records, record, save,
};
use std::collections::BTreeMap;

const PARTICIPANT_DIR: &str = "participant/";
/// The file that counts how many times the bank has started.
pub(super) const EPOCH_FILE: &str = "epoch";
/// The log of the prepared transactions that were rolled back without a trace in the participant's
/// log. It's only created for a participant that doesn't log its aborts.
const ROLLBACK_FILE: &str = "rollbacks";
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
            self.participant.on_op(cx, id, (gid, request));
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

        let log = format!("{PARTICIPANT_DIR}{LOG_FILE}");
        let log_len = cx.disk().len(&log);
        let reply = self.call_participant(cx, id, gid, Request::Finish(decision));
        if decision == Decision::Abort {
            // The lab's participant lets a crash undo an abort, because a coordinator would repeat
            // the decision. A database's users expect a rollback to be final.
            if cx.disk().len(&log) == log_len {
                append_record(&mut cx.disk(), ROLLBACK_FILE, &gid);
                cx.disk().sync(ROLLBACK_FILE);
            } else {
                cx.disk().sync(&log);
            }
        }
        if let Some(reply) = reply {
            cx.ret(id, Answer::Participant(reply));
        }
    }
}

/// Aborts the transactions in [`ROLLBACK_FILE`] that the restart has brought back, and drops the
/// others from the file.
fn repeat_rollbacks(cx: &mut Ctx<'_, Bank>, participant: &mut Participant) {
    if cx.disk().len(ROLLBACK_FILE).is_none() {
        return;
    }
    let found = read_records::<_, Gid>(&cx.disk(), ROLLBACK_FILE);
    assert!(
        !found.damaged,
        "broken disk: the record at byte {} of file {ROLLBACK_FILE:?} is damaged",
        found.good_len
    );

    let mut still_needed = Vec::new();
    for branch in participant.view(cx.now()).branches {
        if found.records.contains(&branch.gid) {
            let abort = (branch.gid, Request::Finish(Decision::Abort));
            let _ = cx.scope(&PARTICIPANT, |cx| {
                participant.on_op(cx, OpId::inner(0), abort)
            });
            still_needed.extend(record(&branch.gid));
        }
    }
    cx.disk().replace(ROLLBACK_FILE, still_needed);
    cx.disk().sync(ROLLBACK_FILE);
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
        let mut participant = cx.scope_boot(&PARTICIPANT);
        repeat_rollbacks(cx, &mut participant);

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

#[cfg(test)]
mod tests {
    use super::*;
    use node::WallTime;
    use node::driver::{self, Files, Input, Moment, Output};

    #[test]
    fn a_rollback_is_final_even_if_the_participant_does_not_log_it() {
        let at = Moment {
            me: Addr(0),
            now: LocalTime::from_micros(0),
            wall: WallTime::from_unix_micros(0),
        };
        // With this limit, the participant's log is empty before and after each request.
        let config = ParticipantConfig {
            log_limit: 0,
            ..ParticipantConfig::of_stage(1, &[])
        };
        let boot = |files: &mut Files| -> Bank {
            driver::boot(at, &config, files, &mut Output::default())
        };
        let ask = |bank: &mut Bank, files: &mut Files, ask| {
            let input = Input::Op(OpId::external(1), ask);
            driver::step(bank, at, &config, files, input, &mut Output::default());
        };
        let gid = Gid {
            epoch: 1,
            seq: 1,
            coordinator: Addr(0),
        };

        let mut files = Files::default();
        let mut bank = boot(&mut files);
        ask(
            &mut bank,
            &mut files,
            Ask::Prepare(gid, Prepared::default()),
        );
        assert_eq!(bank.prepared.len(), 1);
        let before_rollback = files.clone();
        let rollback = Ask::FinishPrepared(String::new(), Decision::Abort);
        ask(&mut bank, &mut files, rollback);

        for _ in 0..2 {
            files.0.extend(before_rollback.0.clone());
            assert!(boot(&mut files).prepared.is_empty());
        }
    }
}
