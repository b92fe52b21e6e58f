//! Closing Time: tellers without disks move money between rows, and audit all rows while the bank stays open.

use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::time::Duration;

/// A lock expires after this time on its store's clock, or earlier if the store restarts. It stays in its row even then.
pub const LOCK_TTL: Duration = Duration::from_millis(100);
/// The first version of every row.
pub const OPENING: Version = Version {
    at: 0,
    balance: 100,
    transfer: 0,
};

/// The number of an account, and of its row.
pub type Account = u32;
/// The name of one transfer or audit, which is never 0. All its tries have the same name.
pub type Id = u32;
/// A number from the [`Oracle`], at least 1. It orders events, and measures no time.
pub type Timestamp = u64;

/// What every teller knows from the start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    /// The accounts have the numbers from 0 up to, but not including, this one.
    pub accounts: Account,
    /// Each row is at one [`Store`].
    pub stores: Vec<Addr>,
    /// The [`Oracle`].
    pub oracle: Addr,
}

impl Config {
    /// The node that answers this request: the store of its account, or else the oracle.
    pub fn receiver(&self, request: &Msg) -> Addr {
        match request {
            Msg::Read { account, .. } | Msg::Write { account, .. } => {
                self.stores[*account as usize % self.stores.len()]
            }
            _ => self.oracle,
        }
    }
}

/// Moves money between two different accounts. A balance may become negative, so no transfer is refused.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Transfer {
    /// Its name.
    pub id: Id,
    /// The account that pays.
    pub from: Account,
    /// The account that receives.
    pub to: Account,
    /// At least 1.
    pub amount: i64,
}

impl Transfer {
    /// What this transfer adds to the balance of an account.
    pub fn change_of(&self, account: Account) -> i64 {
        match account {
            _ if account == self.from => -self.amount,
            _ if account == self.to => self.amount,
            _ => 0,
        }
    }
}

/// What a client asks a teller.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Op {
    /// Makes a transfer, once for all tries. If its client leaves without an answer, it happens completely or not at all.
    Pay(Transfer),
    /// Reads all balances as of one moment.
    Audit(Id),
}

/// What the teller answers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Ret {
    /// Every audit that begins from now on includes the transfer.
    Paid,
    /// The balance of account 0, of account 1, and so on.
    Balances(Vec<i64>),
    /// The client retries at the next teller. This promises nothing.
    TryAgain,
}

/// A balance, as one transfer has left it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Version {
    /// The commit timestamp.
    pub at: Timestamp,
    /// The balance of the row's previous version, changed by the transfer.
    pub balance: i64,
    /// A row may have only one version for each transfer. The judge checks that, but the store does not.
    pub transfer: Id,
}

/// A note in a row for the other tellers. The store keeps it, and does not enforce it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Lock {
    /// The transfer that wants to change the row.
    pub transfer: Transfer,
    /// Any number, such as the timestamp at which this attempt began.
    pub start: Timestamp,
}

/// The version that a read looks for. If several fit, it finds the one that was added last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Find {
    /// A version whose timestamp is at most this one. There is always one.
    At(Timestamp),
    /// The version of this transfer.
    Of(Id),
}

/// A row at the moment of a read. Only `found` depends on the read's [`Find`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Row {
    /// The row's account.
    pub account: Account,
    /// The number of successful writes to this row.
    pub revision: u64,
    /// The balance of the version that was added last.
    pub balance: i64,
    /// The version that the read has looked for.
    pub found: Option<Version>,
    /// The row's lock, also if it has expired.
    pub lock: Option<Lock>,
    /// Whether there is a lock, and it has expired.
    pub expired: bool,
}

/// What a write does, whichever lock the row has. Each raises the row's revision by 1, even if nothing else changes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Change {
    /// Sets or replaces the lock, and starts its [`LOCK_TTL`].
    Lock(Lock),
    /// Removes the lock.
    Unlock,
    /// Adds a version forever, and removes the lock.
    Commit(Version),
}

/// Names a request, and returns in its reply. A trace shows `t2_7` for tag 7 after the teller's second start.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Tag(u32, u64);

impl fmt::Debug for Tag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "t{}_{}", self.0, self.1)
    }
}

/// A teller's source of tags.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Tags(Tag);

impl Tags {
    /// Counts this start in a file, which is the only one that a teller may have. Call it once, in `boot`.
    pub fn boot<N: Node>(cx: &mut Ctx<'_, N>) -> Tags {
        let starts = node::load(&cx.disk(), "starts").unwrap_or(0u32) + 1;
        node::save(&mut cx.disk(), "starts", &starts);
        cx.disk().sync("starts");
        Tags(Tag(starts, 0))
    }

    /// A tag that this teller has never used, not even before a restart.
    pub fn fresh(&mut self) -> Tag {
        self.0.1 += 1;
        self.0
    }
}

/// The counter changes in nearly every step, and would crowd a replay.
impl fmt::Debug for Tags {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Tags")
    }
}

/// All messages on the network. The stores and the oracle remember no tags, so they treat each copy of a request as a new request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// Asks the oracle for a timestamp.
    Now(Tag),
    /// Answers `Now`, with a timestamp above all that the oracle has handed out before.
    Time(Tag, Timestamp),
    /// Reads a row, also a locked one.
    Read {
        /// The request's name.
        tag: Tag,
        /// The row.
        account: Account,
        /// The version to look for.
        find: Find,
    },
    /// Answers `Read`.
    Row(Tag, Row),
    /// Changes a row, on one condition.
    Write {
        /// The request's name.
        tag: Tag,
        /// The row.
        account: Account,
        /// The row must have exactly this revision.
        if_revision: u64,
        /// What happens then.
        change: Change,
    },
    /// Answers `Write`: the change is on the store's disk, as revision `if_revision + 1`.
    Written(Tag),
    /// Answers `Write`: the row has another revision, perhaps because a copy of this very write has succeeded.
    Conflict(Tag),
}

impl Msg {
    /// The tag of this request or reply.
    pub fn tag(&self) -> Tag {
        match *self {
            Msg::Now(tag) | Msg::Read { tag, .. } | Msg::Write { tag, .. } => tag,
            Msg::Time(tag, _) | Msg::Row(tag, _) | Msg::Written(tag) | Msg::Conflict(tag) => tag,
        }
    }
}

/// For the judge: the versions of each row after [`OPENING`], in the order in which they were added.
pub type Versions = BTreeMap<Account, Vec<Version>>;

/// A storage node for tellers of the type `T`. It answers each request once, and never sends anything else.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Store<T> {
    versions: Versions,
    locks: BTreeMap<Account, Lock>,
    revisions: BTreeMap<Account, u64>,
    /// When each row was last written, if that was since the last restart.
    written: BTreeMap<Account, LocalTime>,
    teller: PhantomData<T>,
}

const CHANGES: &str = "changes";

impl<T> Store<T> {
    fn revision(&self, account: Account) -> u64 {
        self.revisions.get(&account).copied().unwrap_or(0)
    }

    fn read(&self, account: Account, find: Find, now: LocalTime) -> Row {
        let versions = self.versions.get(&account).map_or(&[][..], Vec::as_slice);
        let fits = |version: &Version| match find {
            Find::At(time) => version.at <= time,
            Find::Of(id) => version.transfer == id,
        };
        let lock = self.locks.get(&account).copied();
        let is_old = |written: &LocalTime| now.since(*written) >= LOCK_TTL;
        Row {
            account,
            revision: self.revision(account),
            balance: versions.last().unwrap_or(&OPENING).balance,
            found: versions.iter().rev().copied().chain([OPENING]).find(fits),
            lock,
            expired: lock.is_some() && self.written.get(&account).is_none_or(is_old),
        }
    }

    fn apply(&mut self, account: Account, change: Change) {
        *self.revisions.entry(account).or_default() += 1;
        self.locks.remove(&account);
        match change {
            Change::Lock(lock) => _ = self.locks.insert(account, lock),
            Change::Unlock => {}
            Change::Commit(version) => self.versions.entry(account).or_default().push(version),
        }
    }
}

impl<T: Node> Node for Store<T> {
    type Config = Config;
    type Msg = Msg;
    type Timer = T::Timer;
    type Op = Op;
    type Ret = Ret;
    type View = Versions;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let found = node::read_records::<_, (Account, Change)>(&cx.disk(), CHANGES);
        cx.disk().truncate(CHANGES, found.good_len);
        let mut store = Store {
            versions: Versions::new(),
            locks: BTreeMap::new(),
            revisions: BTreeMap::new(),
            written: BTreeMap::new(),
            teller: PhantomData,
        };
        for (account, change) in found.records {
            store.apply(account, change);
        }
        store
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let (Msg::Read { account, .. } | Msg::Write { account, .. }) = msg else {
            panic!("a store answers only Read and Write, but has received {msg:?}");
        };
        assert!(
            account < cx.cfg().accounts && cx.cfg().receiver(&msg) == cx.me(),
            "this store has no account {account}: see Config::accounts and Config::receiver"
        );
        let reply = match msg {
            Msg::Read { tag, find, .. } => Msg::Row(tag, self.read(account, find, cx.now())),
            Msg::Write {
                tag,
                if_revision,
                change,
                ..
            } if if_revision == self.revision(account) => {
                self.apply(account, change);
                self.written.insert(account, cx.now());
                node::append_record(&mut cx.disk(), CHANGES, &(account, change));
                cx.disk().sync(CHANGES);
                Msg::Written(tag)
            }
            _ => Msg::Conflict(msg.tag()),
        };
        cx.send(from, reply);
    }

    fn on_timer(&mut self, _cx: &mut Ctx<'_, Self>, _timer: T::Timer) {}

    /// Clients ask the tellers only.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, _op: Op) {
        cx.ret(id, Ret::TryAgain);
    }

    fn view(&self, _now: LocalTime) -> Versions {
        self.versions.clone()
    }
}

/// The timestamp oracle for tellers of the type `T`. Its timestamps grow, also across its restarts.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Oracle<T> {
    last: Timestamp,
    teller: PhantomData<T>,
}

const RESERVED: &str = "reserved";
/// One sync reserves this many timestamps. A restart skips the rest of them.
const BATCH: Timestamp = 20;

impl<T: Node> Node for Oracle<T> {
    type Config = ();
    type Msg = Msg;
    type Timer = T::Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        Oracle {
            last: node::load(&cx.disk(), RESERVED).unwrap_or(0),
            teller: PhantomData,
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let Msg::Now(tag) = msg else {
            panic!("the oracle answers only Now, but has received {msg:?}");
        };
        if self.last.is_multiple_of(BATCH) {
            node::save(&mut cx.disk(), RESERVED, &(self.last + BATCH));
            cx.disk().sync(RESERVED);
        }
        self.last += 1;
        cx.send(from, Msg::Time(tag, self.last));
    }

    fn on_timer(&mut self, _cx: &mut Ctx<'_, Self>, _timer: T::Timer) {}

    /// Clients ask the tellers only.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, _op: Op) {
        cx.ret(id, Ret::TryAgain);
    }

    fn view(&self, _now: LocalTime) {}
}
