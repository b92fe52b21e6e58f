//! Stage 4: the registered instances, and the tombstones that removed instances leave behind.

use crate::Member;
use crate::check::{Check, Fate};
use crate::instance::{AgentName, By, CheckSpec, Incarnation, Instance, Report, Service, Status};
use crate::message::{Index, Known, OfAgent};
use node::LocalTime;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// A registered instance.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Entry {
    /// The instance.
    pub instance: Instance,
    /// Its check. An instance without a check is always passing.
    pub check: Option<Check>,
    /// Who registered it last.
    pub by: By,
    /// The index at which it was first registered.
    pub created: Index,
    /// The index at which the instance or its status last changed.
    pub modified: Index,
}

impl Entry {
    /// Its status.
    pub fn status(&self) -> Status {
        let check = self.check.as_ref();
        check.map_or(Status::Passing, |check| check.status)
    }

    /// The entry as clients see it.
    pub fn known(&self) -> Known {
        Known {
            instance: self.instance.clone(),
            status: self.status(),
            created: self.created,
            modified: self.modified,
        }
    }
}

/// A record of a removed registration. It lets the registry tell whether a message about the
/// instance is older than the removal.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Tombstone {
    /// The agent that had registered it. Each agent counts its incarnations separately.
    pub agent: AgentName,
    /// The newest incarnation of this agent that was removed.
    pub incarnation: Incarnation,
    /// The time of the removal.
    pub since: LocalTime,
}

/// The result of a registration.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Registration {
    /// The message is old, because this registration has since been removed. Contains the
    /// tombstone's incarnation.
    Gone(Incarnation),
    /// Nothing changed that clients can see.
    Same,
    /// These services changed.
    Changed(Vec<Service>),
}

/// The registered instances, by ID.
///
/// Invariant: `of` lists each instance of `all` under its service, and no others. [`Entries::put`]
/// and [`Entries::remove`] take care of that.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Entries {
    /// The instances, by ID.
    pub all: BTreeMap<Member, Entry>,
    /// The IDs of each service's instances. A service with no instances has no entry.
    pub of: BTreeMap<Service, BTreeSet<Member>>,
    /// The tombstones: registrations that were removed, but that an agent might send again.
    pub gone: BTreeMap<Member, Tombstone>,
}

impl Entries {
    /// **Task 4.3** (register an instance): registers `instance` on behalf of `by`. The instance
    /// gets a check that follows `spec`, or no check if `spec` is `None`. If anything changes,
    /// `index` is the number of that change.
    ///
    /// Agents repeat their registrations, and the network can deliver them late. A registration
    /// from an agent is *old* in two cases, and an old registration changes nothing:
    ///
    /// - The instance has a tombstone from this agent, with the same incarnation or a later one.
    ///   Return [`Registration::Gone`] with the tombstone's incarnation.
    /// - This agent was also the last to register the instance, and it did so with a later
    ///   incarnation. Return [`Registration::Same`].
    ///
    /// For example, a tombstone for incarnation 4 makes that agent's incarnations 3 and 4 old, but
    /// not its incarnation 5.
    ///
    /// Every other registration takes effect, and from then on the entry belongs to `by`. If the ID
    /// is already registered, it's still the same instance:
    ///
    /// - The entry keeps its `created` index.
    /// - If `spec` is unchanged, the check keeps all of its state. If `spec` is different, a new
    ///   check starts.
    /// - `modified` changes only if the instance or its status is now different, and only then is
    ///   the result [`Registration::Changed`]. That result lists every service whose instances
    ///   changed. If the instance switched services, this includes the service that it left.
    ///
    /// A later incarnation from the same agent removes that agent's tombstone. Every other
    /// registration leaves the tombstone in place, because old messages from its agent can still
    /// arrive.
    pub fn register(
        &mut self,
        now: LocalTime,
        index: Index,
        instance: Instance,
        spec: Option<CheckSpec>,
        by: By,
    ) -> Registration {
        let id = &instance.id;
        // Each agent counts for itself. One agent's tombstone for 4 must not refuse an instance
        // that has moved to another machine, and is incarnation 1 there.
        if let (By::Agent(agent, life), Some(tombstone)) = (&by, self.gone.get(id))
            && *agent == tombstone.agent
        {
            // Equal is old too: anti-entropy repeats the very incarnation that was removed.
            if *life <= tombstone.incarnation {
                return Registration::Gone(tombstone.incarnation);
            }
            self.gone.remove(id);
        }
        let known = self.all.get(id);
        // Incarnation 4 can arrive after 5, and would bring back the old address.
        if let (By::Agent(agent, life), Some(By::Agent(owner, newest))) =
            (&by, known.map(|entry| &entry.by))
            && agent == owner
            && life < newest
        {
            return Registration::Same;
        }
        // With a new check each time, a program that registers every minute would erase its
        // failures, and might never be removed.
        let kept = known.and_then(|entry| entry.check.as_ref());
        let check = spec.map(|spec| match kept {
            Some(check) if check.spec == spec => check.clone(),
            _ => Check::new(spec, now),
        });
        let mut entry = Entry {
            created: known.map_or(index, |entry| entry.created),
            modified: index,
            instance,
            check,
            by,
        };
        let mut services = vec![entry.instance.service.clone()];
        if let Some(old) = known {
            if old.instance == entry.instance && old.status() == entry.status() {
                entry.modified = old.modified;
                services.clear();
            } else if old.instance.service != entry.instance.service {
                // Otherwise the old service's watchers would keep the instance until their time
                // limit.
                services.push(old.instance.service.clone());
            }
        }
        // Even if clients see no change: the incarnation may be higher, and a later tombstone must
        // carry it.
        self.put(entry);
        if services.is_empty() {
            Registration::Same
        } else {
            Registration::Changed(services)
        }
    }

    /// **Task 4.4** (let time pass for all instances): brings every check up to date at the time
    /// `now` ([`Check::elapse`]), and applies the results to the entries. It doesn't matter who
    /// registered an instance.
    ///
    /// - If an instance's status changed, its `modified` index becomes `index`.
    /// - If an instance must be removed, it leaves the registry. Messages from its agent that
    ///   arrive later must not bring it back.
    ///
    /// Returns the services of all instances that changed or were removed.
    pub fn sweep(&mut self, now: LocalTime, index: Index) -> BTreeSet<Service> {
        let mut services = BTreeSet::new();
        let mut reaped = Vec::new();
        for (id, entry) in &mut self.all {
            match entry.check.as_mut().map(|check| check.elapse(now)) {
                None | Some(Fate::Stays) => continue,
                Some(Fate::Changed) => entry.modified = index,
                Some(Fate::Reaped) => reaped.push(id.clone()),
            }
            services.insert(entry.instance.service.clone());
        }
        for id in reaped {
            // This leaves a tombstone. Without it, the agent would register its dead instance
            // again.
            self.remove(now, &id);
        }
        services
    }

    /// Stores an entry, and replaces an older one with the same ID.
    pub fn put(&mut self, entry: Entry) {
        let (id, service) = (entry.instance.id.clone(), entry.instance.service.clone());
        self.take(&id);
        self.of.entry(service).or_default().insert(id.clone());
        self.all.insert(id, entry);
    }

    /// Removes an entry, without a tombstone.
    fn take(&mut self, id: &Member) -> Option<Entry> {
        let entry = self.all.remove(id)?;
        let service = &entry.instance.service;
        if let Some(ids) = self.of.get_mut(service) {
            ids.remove(id);
            if ids.is_empty() {
                self.of.remove(service);
            }
        }
        Some(entry)
    }

    /// Removes an instance. If an agent registered it, this leaves a tombstone.
    pub fn remove(&mut self, now: LocalTime, id: &Member) -> Option<Entry> {
        let entry = self.take(id)?;
        if let By::Agent(agent, incarnation) = &entry.by {
            self.bury(now, id, agent, *incarnation);
        }
        Some(entry)
    }

    pub(super) fn bury(
        &mut self,
        now: LocalTime,
        id: &Member,
        agent: &AgentName,
        incarnation: Incarnation,
    ) {
        let older = self.gone.get(id).filter(|older| older.agent == *agent);
        let incarnation = older.map_or(incarnation, |older| older.incarnation.max(incarnation));
        let tombstone = Tombstone {
            agent: agent.clone(),
            incarnation,
            since: now,
        };
        self.gone.insert(id.clone(), tombstone);
    }

    /// Removes an instance at the request of `by`. Returns its service, or `None` if it was not
    /// registered or if someone else has registered it since.
    pub fn deregister(&mut self, now: LocalTime, id: &Member, by: &By) -> Option<Service> {
        if let By::Agent(agent, life) = by {
            let is_another = match self.all.get(id).map(|entry| &entry.by) {
                // This message is older than the registration.
                Some(By::Agent(owner, newest)) if agent == owner && newest > life => return None,
                Some(By::Agent(owner, _)) => agent != owner,
                Some(By::Program) => true,
                None => false,
            };
            // The agent's registration may still be on its way, so it gets a tombstone. But a
            // tombstone of the agent that had the instance before stays.
            let replaces = self.gone.get(id).is_some_and(|older| older.agent != *agent);
            if !is_another || !replaces {
                self.bury(now, id, agent, *life);
            }
            if is_another {
                return None;
            }
        }
        Some(self.remove(now, id)?.instance.service)
    }

    /// Counts a report. `None` if there is no such instance, or if it has no check. Otherwise the
    /// result contains the service if the status has changed.
    pub fn update(
        &mut self,
        now: LocalTime,
        index: Index,
        id: &Member,
        report: Report,
    ) -> Option<Option<Service>> {
        let entry = self.all.get_mut(id)?;
        if !entry.check.as_mut()?.report(now, report) {
            return Some(None);
        }
        entry.modified = index;
        Some(Some(entry.instance.service.clone()))
    }

    /// The next time at which [`Entries::sweep`] has something to do.
    pub fn deadline(&self) -> Option<LocalTime> {
        let checks = self.all.values().filter_map(|entry| entry.check.as_ref());
        checks.filter_map(Check::deadline).min()
    }

    /// Removes the tombstones that are older than `age`.
    pub fn forget(&mut self, now: LocalTime, age: Duration) {
        self.gone.retain(|_, tombstone| now < tombstone.since + age);
    }

    /// The instances of `service`, sorted by ID. If `passing` is true, only the passing ones are
    /// included.
    pub fn offer(&self, service: &Service, passing: bool) -> Vec<Known> {
        let entry = |id: &Member| {
            self.all.get(id).unwrap_or_else(|| {
                panic!("{id} was removed, but {service} still lists it: use `remove` (task 4.4)")
            })
        };
        let ids = self.of.get(service).into_iter().flatten();
        ids.map(entry)
            .filter(|entry| !passing || entry.status() == Status::Passing)
            .map(Entry::known)
            .collect()
    }

    /// Whether the instance is registered, and listed under its service.
    pub(super) fn is_listed(&self, id: &Member) -> bool {
        let entry = self.all.get(id);
        let ids = entry.and_then(|entry| self.of.get(&entry.instance.service));
        ids.is_some_and(|ids| ids.contains(id))
    }

    /// The instances that `agent` has registered.
    pub fn of_agent(&self, agent: &AgentName) -> Vec<OfAgent> {
        let mine = |entry: &Entry| match &entry.by {
            By::Agent(owner, incarnation) if owner == agent => Some(OfAgent {
                instance: entry.instance.clone(),
                check: entry.check.as_ref().map(|check| check.spec.clone()),
                incarnation: *incarnation,
            }),
            _ => None,
        };
        self.all.values().filter_map(mine).collect()
    }

    /// Whether the instance is registered and not critical.
    pub fn is_well(&self, id: &Member) -> bool {
        let status = self.all.get(id).map(Entry::status);
        status.is_some_and(|status| status != Status::Critical)
    }
}
