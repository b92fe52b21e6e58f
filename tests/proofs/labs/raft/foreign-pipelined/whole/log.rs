//! The entries in memory.

use crate::{Entry, Index, Membership, Payload, Term};

/// The log. Its first entry comes right after `base`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Log {
    base: Index,
    base_term: Term,
    entries: Vec<Entry>,
    /// The members as of `base`.
    pub base_members: Membership,
    /// A cache of the memberships among `entries`, in order.
    configs: Vec<(Index, Membership)>,
}

impl Log {
    pub fn base(&self) -> Index {
        self.base
    }

    pub fn base_term(&self) -> Term {
        self.base_term
    }

    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    pub fn last_index(&self) -> Index {
        self.base + self.entries.len() as u64
    }

    pub fn last_term(&self) -> Term {
        self.entries.last().map_or(self.base_term, |e| e.term)
    }

    pub fn get(&self, index: Index) -> Option<&Entry> {
        let offset = (index - self.base).checked_sub(1)?;
        self.entries.get(offset as usize)
    }

    pub fn term_at(&self, index: Index) -> Option<Term> {
        if index == self.base {
            return Some(self.base_term);
        }
        self.get(index).map(|e| e.term)
    }

    /// The members as of `index`.
    pub fn members_at(&self, index: Index) -> &Membership {
        let config = self.configs.iter().rfind(|(at, _)| *at <= index);
        config.map_or(&self.base_members, |(_, members)| members)
    }

    /// The index of the latest membership, or `base` if it's no longer in the log.
    pub fn members_index(&self) -> Index {
        self.configs.last().map_or(self.base, |(at, _)| *at)
    }

    /// The first index whose term is `term` or later. Terms never decrease along a log.
    pub fn start_of(&self, term: Term) -> Index {
        self.base.next() + self.entries.partition_point(|e| e.term < term) as u64
    }

    /// The last index with this term, if there is one.
    pub fn end_of(&self, term: Term) -> Option<Index> {
        let index = self.start_of(term.next()).prev();
        (self.term_at(index) == Some(term)).then_some(index)
    }

    /// The entries after `prev` that fit in one request.
    pub fn batch(&self, prev: Index, max_entries: usize, max_bytes: usize) -> Vec<Entry> {
        let mut batch = Vec::new();
        let mut bytes = 0;
        for entry in &self.entries[(prev - self.base) as usize..] {
            batch.push(entry.clone());
            if let Payload::Command(command) = &entry.payload {
                bytes += command.bytes().len();
            }
            if batch.len() >= max_entries || bytes >= max_bytes {
                break;
            }
        }
        batch
    }

    pub fn push(&mut self, entry: Entry) {
        if let Payload::Config(members) = &entry.payload {
            self.configs
                .push((self.last_index().next(), members.clone()));
        }
        self.entries.push(entry);
    }

    /// Deletes the entries up to `index`. The later ones only stay if they follow that very entry.
    pub fn start_after(&mut self, index: Index, term: Term) {
        if self.term_at(index) == Some(term) {
            self.entries.drain(..(index - self.base) as usize);
            self.configs.retain(|(at, _)| *at > index);
        } else {
            self.entries.clear();
            self.configs.clear();
        }
        (self.base, self.base_term) = (index, term);
    }

    /// Deletes the entry at `from` and all later ones.
    pub fn truncate(&mut self, from: Index) {
        self.entries.truncate((from.prev() - self.base) as usize);
        self.configs.retain(|(at, _)| *at < from);
    }
}
