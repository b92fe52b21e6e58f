//! The snapshots that a server has been given since its boot. This file has no rules, but several
//! others rely on it.

use super::Call;
use super::call::last_change;
use dist_raft::{Command, Config, Index, Membership, Op, Term, View};
use std::collections::BTreeMap;

/// An image, and the label that it should have.
#[derive(Clone)]
pub struct Image {
    pub bytes: Command,
    pub term: Term,
    /// `None` if they come from a snapshot that the server found on its disk.
    pub members: Option<Membership>,
}

/// The images by their last index.
#[derive(Clone, Default)]
pub struct Images(pub BTreeMap<Index, Image>);

impl Images {
    pub fn note_compaction(&mut self, call: &Call) {
        let before = &call.before;
        if let Some((_, Op::Compact { index, image })) = call.op()
            && let Some(entry) = before.entry(*index)
        {
            let members = self.members_up_to(before, *index, call.cfg);
            let image = Image { bytes: image.clone(), term: entry.term, members: members.cloned() };
            self.0.insert(*index, image);
        }
    }

    /// Returns the members as of the entry `last`, if we know them.
    pub fn members_up_to<'a>(
        &'a self,
        view: &'a View,
        last: Index,
        cfg: &'a Config,
    ) -> Option<&'a Membership> {
        match last_change(view, last) {
            Some((_, members)) => Some(members),
            None if view.snapshot_index == Index(0) => Some(&cfg.initial),
            None => self.members(view.snapshot_index),
        }
    }

    pub fn bytes(&self, index: Index) -> Option<&Command> {
        Some(&self.0.get(&index)?.bytes)
    }

    pub fn members(&self, index: Index) -> Option<&Membership> {
        self.0.get(&index)?.members.as_ref()
    }
}
