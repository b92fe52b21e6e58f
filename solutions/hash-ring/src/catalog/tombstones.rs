//! Provided: keeps a tombstone for each agent that has had an instance. No task needs this module.
//!
//! An instance that moves can have a tombstone from each of its agents, but `Entries::gone` only
//! has room for one. The catalog therefore keeps them all in [`Catalog::tombstones`]. Before it
//! calls `Entries`, it puts the caller's tombstone into `gone`, and afterward it takes back
//! whatever is there.

use super::{Catalog, Registration, Tombstone};
use crate::Member;
use crate::instance::{AgentName, By, CheckSpec, Instance, Service};
use crate::message::Index;
use node::{Ctx, LocalTime};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// An instance, and an agent that has had it.
type Key = (Member, AgentName);

/// The tombstone of each agent for each instance.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Tombstones {
    all: BTreeMap<Key, Tombstone>,
    /// The same keys, oldest first, so that forgetting doesn't have to go through all of them.
    by_age: BTreeSet<(LocalTime, Key)>,
}

impl Tombstones {
    pub(super) fn iter(&self) -> impl Iterator<Item = (&Member, &Tombstone)> {
        self.all.iter().map(|((id, _), tombstone)| (id, tombstone))
    }

    /// Adds a tombstone. If it replaces one from the same agent, the later incarnation counts.
    pub(super) fn add(&mut self, id: Member, mut tombstone: Tombstone) {
        let key = (id, tombstone.agent.clone());
        if let Some(older) = self.take(&key) {
            tombstone.incarnation = tombstone.incarnation.max(older.incarnation);
        }
        self.by_age.insert((tombstone.since, key.clone()));
        self.all.insert(key, tombstone);
    }

    fn take(&mut self, key: &Key) -> Option<Tombstone> {
        let tombstone = self.all.remove(key)?;
        self.by_age.remove(&(tombstone.since, key.clone()));
        Some(tombstone)
    }

    fn forget(&mut self, now: LocalTime, age: Duration) {
        while let Some((since, key)) = self.by_age.first()
            && *since + age <= now
        {
            self.all.remove(key);
            self.by_age.pop_first();
        }
    }
}

impl Catalog {
    /// Like `Entries::register`. If an agent loses the instance, the catalog keeps a tombstone for
    /// that agent. Otherwise the agent would restore the old address every time it synced, and the
    /// heartbeats from the new address would keep the old one passing.
    pub(super) fn register_or_move(
        &mut self,
        cx: &Ctx<'_, Self>,
        instance: Instance,
        spec: Option<CheckSpec>,
        by: By,
    ) -> Registration {
        let (id, now, index) = (instance.id.clone(), cx.now(), self.next());
        // A late message can take the instance from the agent where it really runs. Its next report
        // then tells the program to register again. Without a check there are no reports, so that
        // agent must stay free to repeat the registration.
        let known = self.entries.all.get(&id);
        let checked = known.filter(|entry| entry.check.is_some());
        let before = checked.map(|entry| entry.by.clone());
        self.put_in_tombstone(cx, &id, &by);
        let registration = self.entries.register(now, index, instance, spec, by);
        self.take_back_tombstones();
        if let Some(By::Agent(agent, incarnation)) = before {
            let after = self.entries.all.get(&id).map(|entry| &entry.by);
            if !matches!(after, Some(By::Agent(owner, _)) if *owner == agent) {
                self.entries.bury(now, &id, &agent, incarnation);
                self.take_back_tombstones();
            }
        }
        registration
    }

    /// Like `Entries::deregister`, but every agent keeps its tombstone.
    pub(super) fn deregister_instance(
        &mut self,
        cx: &Ctx<'_, Self>,
        id: &Member,
        by: &By,
    ) -> Option<Service> {
        self.put_in_tombstone(cx, id, by);
        let service = self.entries.deregister(cx.now(), id, by);
        self.take_back_tombstones();
        service
    }

    /// Like `Entries::sweep`, but every agent keeps its tombstone.
    pub(super) fn sweep_instances(&mut self, now: LocalTime, index: Index) -> BTreeSet<Service> {
        let services = self.entries.sweep(now, index);
        self.take_back_tombstones();
        services
    }

    /// Removes the tombstones that are older than [`super::CatalogConfig::forget_after`].
    pub(super) fn forget_tombstones(&mut self, cx: &Ctx<'_, Self>) {
        self.tombstones.forget(cx.now(), cx.cfg().forget_after);
    }

    /// If `by` has a tombstone for `id`, moves it into `gone`.
    fn put_in_tombstone(&mut self, cx: &Ctx<'_, Self>, id: &Member, by: &By) {
        // Sweeps forget them too, but a registry without any deadline never sweeps.
        self.forget_tombstones(cx);
        if let By::Agent(agent, _) = by
            && let Some(tombstone) = self.tombstones.take(&(id.clone(), agent.clone()))
        {
            self.entries.gone.insert(id.clone(), tombstone);
        }
    }

    /// Moves all tombstones out of `gone`.
    fn take_back_tombstones(&mut self) {
        for (id, tombstone) in std::mem::take(&mut self.entries.gone) {
            self.tombstones.add(id, tombstone);
        }
    }
}
