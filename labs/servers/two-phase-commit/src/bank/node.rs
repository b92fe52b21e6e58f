//! [`Bank`]: the node behind the sockets. It wraps the lab's [`Participant`], and adds what a database has besides: numbers for
//! transactions, and names for prepared ones.

use dist_commit::{
    Account, Action, Caller, Decision, Gid, LOG_FILE, Msg, Participant, ParticipantConfig, Reply,
    Request, Row, Statement, Timer, Vote,
};
use node::{Addr, Ctx, LocalTime, Node, OpId, Role, load, save};
use std::collections::BTreeMap;

/// The participant's files are in this folder.
const PARTICIPANT_DIR: &str = "participant/";
/// The number of the last start.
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

/// What a session asks of the bank.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Ask {
    /// A number for a new transaction. Answered with [`Answer::Begun`].
    Begin,
    /// Does the same to some accounts, as a step of a transaction's work. Answered with [`Answer::Participant`]: its rows, or
    /// why it refuses them.
    Each(Gid, u32, Which, Action),
    /// Carries out these statements, as a step of a transaction's work. Answered in the same way.
    Work(Gid, u32, Vec<Statement>),
    /// Ends a transaction that is not prepared. Answered with [`Answer::Participant`].
    Finish(Gid, Decision),
    /// Prepares a transaction, or ends it if that is not possible. Answered with [`Answer::Participant`] and the vote, or
    /// with [`Answer::NameTaken`].
    Prepare(Gid, Prepared),
    /// Ends the prepared transaction of this name. Answered with [`Answer::Participant`], or with [`Answer::NoSuchName`].
    FinishPrepared(String, Decision),
    /// All prepared transactions. Answered with [`Answer::Prepared`].
    List,
}

/// Some accounts.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Which {
    /// All that the transaction sees.
    All,
    /// Of these, the ones that it sees.
    These(Vec<Account>),
}

/// What a session is told.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Answer {
    /// The number of the new transaction.
    Begun(Gid),
    /// The participant's own answer.
    Participant(Reply),
    /// Another transaction is prepared under this name. The one that should have been has ended.
    NameTaken,
    /// No transaction is prepared under this name.
    NoSuchName,
    /// The prepared transactions, by name.
    Prepared(Vec<(Gid, Prepared)>),
}

/// What `pg_prepared_xacts` shows of a prepared transaction.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Prepared {
    /// The name that its client gave it.
    pub name: String,
    /// When it was prepared, in microseconds since 1970.
    pub at: i64,
    /// The user who prepared it.
    pub owner: String,
    /// The database to which that user was connected.
    pub database: String,
}

impl Prepared {
    /// One text, which the participant keeps with the transaction. No text in SQL contains a zero byte.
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

/// A bank.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Bank {
    participant: Participant,
    /// The number of this start, and the last transaction's number in it: no transaction has the number of an earlier one.
    epoch: u32,
    last_seq: u32,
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

    /// Hands a request to the participant. What it answers to other sessions, which have waited, goes to them; what it answers
    /// to this one, if it does so now, is returned.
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
            // For the lab's participant a crash may undo an abort, because a coordinator would say it again. For the users of
            // a database it is final.
            cx.disk().sync(&format!("{PARTICIPANT_DIR}{LOG_FILE}"));
        }
        if let Some(reply) = reply {
            cx.ret(id, Answer::Participant(reply));
        }
    }
}

/// The number of this start, on the disk before anything else happens.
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
            // A participant that has lost the label has still promised: the transaction can be ended by its number.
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
                // Before stage 4, a participant has no locks for readers. Then they take a writer's lock.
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

/// The rows that are left of a step's answer: without the accounts that it has closed.
pub fn open_rows(rows: Vec<Row>) -> impl Iterator<Item = (Account, i64)> {
    rows.into_iter()
        .filter_map(|row| Some((row.account, row.balance?)))
}
