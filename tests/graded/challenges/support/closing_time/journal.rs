//! [`Journal`] records the reads and writes that led to a broken promise. It describes each one as
//! `{teller} at {time}`, which lets a report point to that step.

use challenges::given::closing_time::{Account, Change, Find, Id, Msg, Row, Tag, Transfer};
use node::Addr;
use sim::SimTime;
use std::collections::BTreeMap;
use std::fmt;

/// What the tellers have read and written.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct Journal {
    /// Each write, as it was first sent.
    writes: BTreeMap<(Addr, Tag), Write>,
    /// The writes that a store has confirmed, in order.
    confirmed: Vec<Write>,
    /// What each read looks for.
    finds: BTreeMap<(Addr, Tag), Find>,
    /// The first reply to each read, and when it reached its teller.
    reads: BTreeMap<(Addr, Tag), (SimTime, Row)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Write {
    teller: Addr,
    sent: SimTime,
    account: Account,
    if_revision: u64,
    change: Change,
}

impl fmt::Display for Write {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.change {
            Change::Commit(version) => write!(f, "Commit with timestamp {}", version.at)?,
            Change::Lock(lock) => write!(f, "lock of {}", lock.transfer.id)?,
            Change::Unlock => f.write_str("Unlock")?,
        }
        write!(f, " sent by {} at {}", self.teller, self.sent)
    }
}

impl Journal {
    pub fn note_sending(&mut self, now: SimTime, from: Addr, to: Addr, msg: Msg) {
        match msg {
            Msg::Write { tag, account, if_revision, change } => {
                let write = Write { teller: from, sent: now, account, if_revision, change };
                self.writes.entry((from, tag)).or_insert(write);
            }
            Msg::Read { tag, find, .. } => _ = self.finds.insert((from, tag), find),
            Msg::Written(tag) => self.confirmed.extend(self.write(to, tag)),
            _ => {}
        }
    }

    pub fn note_row(&mut self, now: SimTime, teller: Addr, tag: Tag, row: Row) {
        self.reads.entry((teller, tag)).or_insert((now, row));
    }

    pub fn write(&self, teller: Addr, tag: Tag) -> Option<Write> {
        self.writes.get(&(teller, tag)).copied()
    }

    fn last(&self, account: Account, fits: impl Fn(&Write) -> bool) -> Option<Write> {
        self.confirmed.iter().copied().rfind(|it| it.account == account && fits(it))
    }

    pub fn commit(&self, account: Account, id: Id) -> Option<Write> {
        self.last(account, |it| matches!(it.change, Change::Commit(new) if new.transfer == id))
    }

    /// Describes the transfer's two commits, if their timestamps differ.
    pub fn unequal_commits(&self, Transfer { id, from, to, .. }: Transfer) -> Option<String> {
        let debit = self.commit(from, id)?;
        let credit = self.commit(to, id)?;
        match (debit.change, credit.change) {
            (Change::Commit(one), Change::Commit(other)) if one.at != other.at => {
                Some(format!("transfer {id} has two timestamps ({debit}, {credit})"))
            }
            _ => None,
        }
    }

    pub fn last_lock(&self, account: Account, id: Id) -> Option<Write> {
        self.last(account, |it| matches!(it.change, Change::Lock(new) if new.transfer.id == id))
    }

    /// The write that has removed or replaced the transfer's last lock.
    pub fn removal(&self, account: Account, id: Id) -> Option<Write> {
        let lock = self.last_lock(account, id)?;
        self.last(account, |it| it.if_revision == lock.if_revision + 1)
    }

    /// Describes how far transfer `id` had gotten in the last row where the teller read this
    /// balance. Returns `None` if the teller has read the balance for several timestamps `since`
    /// the audit started, because the last row may then belong to another audit.
    pub fn read(
        &self,
        teller: Addr,
        since: SimTime,
        account: Account,
        balance: i64,
        id: Id,
    ) -> Option<String> {
        let fits =
            |row: &Row| row.account == account && row.found.is_some_and(|it| it.balance == balance);
        let own =
            self.reads.iter().filter(|((reader, _), (_, row))| *reader == teller && fits(row));
        let (last, (time, row)) = own.clone().max_by_key(|(_, read)| *read)?;
        let mut recent = own.filter(|(_, (time, _))| *time >= since);
        if recent.any(|(other, _)| self.finds.get(other) != self.finds.get(last)) {
            return None;
        }
        let state = if self.commit(account, id).is_some_and(|it| it.if_revision < row.revision) {
            "an older version is found"
        } else if row.lock.is_some_and(|it| it.transfer.id == id) {
            "it still has its lock"
        } else {
            "it has no lock"
        };
        Some(format!("{state} in the Row that reaches {teller} at {time}"))
    }
}
