//! The checks of the instances and of the node.
//!
//! Each check is an instance in the catalog, of the service [`CHECKS`], which clients cannot name.
//! So the catalog judges reports and missed heartbeats, and a session can depend on a check. When a
//! check changes, the instance that it checks is registered again with the worst status of all its
//! checks.

use super::answer::{Answer, CheckState, Checked};
use super::node::Turn;
use super::refused::Refused;
use super::request::{CheckKind, CheckSpec, Request, Status};
use super::waits::Topic;
use hash_ring::{By, Instance, Member, Report, Service};
use std::collections::{BTreeMap, BTreeSet};

type Done = Result<Answer, Refused>;

/// The service under which the catalog has all checks.
pub const CHECKS: &str = "";
const NODE_MAINTENANCE: &str = "_node_maintenance";

/// A registered check.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Check {
    /// The check.
    pub spec: CheckSpec,
    /// The instance that it checks; `None` for the node.
    pub of: Option<String>,
    /// Its id in the catalog.
    pub member: Member,
    /// The last status that the catalog has reported.
    pub status: Status,
    /// Its output.
    pub output: String,
    /// The output of the last report.
    said: String,
    /// The index at which its status last changed.
    pub modified: u64,
}

/// The id of a check in the catalog.
pub fn member(check: &str) -> Member {
    Member::new(format!("check/{check}"))
}

impl Turn<'_, '_> {
    /// The checks that count for an instance: its own, and those of the node.
    pub fn checks_of<'n>(&'n self, id: &'n str) -> impl Iterator<Item = &'n Check> {
        let own = self.node.details.get(id);
        let own = own.into_iter().flat_map(|detail| &detail.checks);
        let all = self.node.node_checks.iter().chain(own);
        all.filter_map(|id| self.node.checks.get(id))
    }

    /// The list that contains the checks of an instance, or those of the node.
    fn list_of(&mut self, of: Option<&str>) -> Option<&mut BTreeSet<String>> {
        match of {
            None => Some(&mut self.node.node_checks),
            Some(id) => {
                let detail = self.node.details.get_mut(id);
                detail.map(|detail| &mut detail.checks)
            }
        }
    }

    /// A check, as clients see it.
    pub fn check_shown(&self, check: &Check) -> CheckState {
        let of = check.of.as_ref().and_then(|id| self.node.details.get(id));
        let of = of.map(|detail| Checked {
            id: detail.service.id.clone(),
            name: detail.service.name.clone(),
            tags: detail.service.tags.clone(),
        });
        let created = self.node.catalog.entry(&check.member);
        CheckState {
            spec: check.spec.clone(),
            of: of.unwrap_or_default(),
            status: check.status,
            output: check.output.clone(),
            created: created.map_or(check.modified, |entry| entry.created.0),
            modified: check.modified,
        }
    }

    /// The checks of this agent.
    pub fn agent_checks(&self) -> Answer {
        // Only the answers of the catalog contain indexes.
        let without_index = |check| CheckState {
            created: 0,
            modified: 0,
            ..self.check_shown(check)
        };
        Answer::AgentChecks(self.node.checks.values().map(without_index).collect())
    }

    /// The checks of a node, or of one status.
    pub fn checks(&self, request: &Request) -> Answer {
        let (here, status) = match request {
            Request::NodeChecks(node, _) => (self.is_here(node), None),
            Request::ChecksInState(status, _) => (true, *status),
            _ => (false, None),
        };
        let all = self.node.checks.values();
        let wanted = all.filter(|check| here && status.is_none_or(|s| check.status == s));
        Answer::Checks {
            own: here && status.is_none_or(|status| status == Status::Passing),
            list: wanted.map(|check| self.check_shown(check)).collect(),
        }
    }

    /// Adds a check, or changes it. A check that exists already keeps its status, and the next
    /// heartbeat is due one TTL from now.
    pub fn add_check(&mut self, spec: &CheckSpec, of: Option<&str>) {
        let old = self.node.checks.remove(&spec.id);
        if let Some(old) = &old
            && let Some(list) = self.list_of(old.of.as_deref())
        {
            list.remove(&spec.id);
        }
        let status = old.as_ref().map_or(spec.status, |old| old.status);
        let member = member(&spec.id);
        self.ask(hash_ring::Request::Register {
            instance: Instance {
                id: member.clone(),
                service: Service::new(CHECKS),
                host: String::new(),
                port: 0,
                weight: 0,
                tags: Vec::new(),
                meta: BTreeMap::new(),
            },
            check: Some(for_catalog(spec, of, status)),
            by: By::Program,
        });
        if old.is_some() {
            let (id, report) = (member.clone(), report(status));
            self.ask(hash_ring::Request::Update { id, report });
        }
        // The check may have belonged to another instance before, or to the node.
        let before = old.as_ref().map(|old| old.of.clone());
        let same = old.as_ref().filter(|old| old.spec == *spec);
        let check = Check {
            spec: spec.clone(),
            of: of.map(str::to_string),
            member,
            status,
            modified: match same {
                Some(same) => same.modified,
                None => self.node.catalog.last_index().0,
            },
            output: old.map(|old| old.output).unwrap_or_default(),
            said: String::new(),
        };
        if let Some(list) = self.list_of(of) {
            list.insert(spec.id.clone());
        }
        self.node.checks.insert(spec.id.clone(), check);
        if let Some(before) = before.filter(|before| before.as_deref() != of) {
            self.checks_changed(before.as_deref());
        }
    }

    /// Removes a check. The instance that it has checked is not updated yet.
    pub fn take_check(&mut self, id: &str) -> Option<Check> {
        let check = self.node.checks.remove(id)?;
        let (id, by) = (check.member.clone(), By::Program);
        self.ask(hash_ring::Request::Deregister { id, by });
        if let Some(list) = self.list_of(check.of.as_deref()) {
            list.remove(&check.spec.id);
        }
        Some(check)
    }

    /// Registers a single check.
    pub fn check_register(&mut self, spec: &CheckSpec, of: Option<&str>) -> Done {
        self.room_for(0, usize::from(!self.node.checks.contains_key(&spec.id)))?;
        if let Some(id) = of
            && !self.node.details.contains_key(id)
        {
            let text = format!("ServiceID {id:?} does not exist");
            return Err(Refused::unknown(text));
        }
        self.add_check(spec, of);
        self.checks_changed(of);
        Ok(Answer::Done)
    }

    /// Deregisters a single check.
    pub fn check_deregister(&mut self, id: &str) -> Done {
        let check = self.take_check(id).ok_or_else(|| unknown(id))?;
        self.checks_changed(check.of.as_deref());
        Ok(Answer::Done)
    }

    /// Takes a report about a check.
    pub fn report(&mut self, id: &str, status: Status, output: &str) -> Done {
        let check = self.node.checks.get(id).ok_or_else(|| unknown(id))?;
        if check.spec.kind == CheckKind::Maintenance {
            let text = format!("CheckID {id:?} does not have associated TTL");
            return Err(Refused::failed(text));
        }
        let output = shortened(output, check.spec.longest_output);
        let (member, report) = (check.member.clone(), report(status));
        self.ask(hash_ring::Request::Update { id: member, report });
        if let Some(check) = self.node.checks.get_mut(id) {
            check.said.clone_from(&output);
        }
        self.stands(id, output);
        Ok(Answer::Done)
    }

    /// Takes over the present status of a check from the catalog.
    fn stands(&mut self, id: &str, output: String) {
        let Some(check) = self.node.checks.get_mut(id) else {
            return;
        };
        let entry = self.node.catalog.entry(&check.member);
        let status = entry.map_or(check.status, |entry| entry.status());
        check.output = output;
        if check.status != status {
            check.status = status;
            check.modified = self.node.catalog.last_index().0;
            let of = check.of.clone();
            self.checks_changed(of.as_deref());
        }
    }

    /// Time has passed: heartbeats may have been missed, and checks may have been critical for too
    /// long.
    pub fn time_passed(&mut self) {
        let mut silent = Vec::new();
        let mut dead = Vec::new();
        for (id, check) in &self.node.checks {
            match self.node.catalog.entry(&check.member) {
                Some(entry) if entry.status() == check.status => {}
                Some(_) => silent.push((id.clone(), expired(&check.said))),
                None => dead.push((id.clone(), check.of.clone())),
            }
        }
        for (id, output) in silent {
            self.stands(&id, output);
        }
        for (check, of) in dead {
            self.take_check(&check);
            if let Some(id) = of {
                self.remove_service(&id);
            }
        }
    }

    /// Starts or ends the maintenance of an instance, or of the node.
    pub fn maintenance(&mut self, of: Option<&str>, reason: Option<&str>) -> Done {
        if let Some(id) = of
            && !self.node.details.contains_key(id)
        {
            let text = format!("No service registered with ID {id:?}");
            return Err(Refused::unknown(text));
        }
        let id = match of {
            Some(service) => format!("_service_maintenance:{service}"),
            None => NODE_MAINTENANCE.into(),
        };
        let there = self.node.checks.contains_key(&id);
        match reason {
            Some(reason) if !there => {
                let whose = if of.is_some() { "Service" } else { "Node" };
                let spec = CheckSpec {
                    id,
                    name: format!("{whose} Maintenance Mode"),
                    notes: reason.into(),
                    kind: CheckKind::Maintenance,
                    status: Status::Critical,
                    deregister_after: None,
                    success_before_passing: 0,
                    failures_before_warning: 0,
                    failures_before_critical: 0,
                    longest_output: 0,
                    interval: "",
                };
                self.add_check(&spec, of);
            }
            None if there => {
                self.take_check(&id);
            }
            _ => return Ok(Answer::Done),
        }
        self.checks_changed(of);
        Ok(Answer::Done)
    }

    /// The checks of an instance or of the node have changed.
    pub fn checks_changed(&mut self, of: Option<&str>) {
        match of {
            Some(id) => self.announce(id),
            None => {
                let all: Vec<String> = self.node.details.keys().cloned().collect();
                all.iter().for_each(|id| self.announce(id));
            }
        }
        self.node.checks_index = self.node.catalog.last_index().0;
        self.wake(&Topic::Checks);
    }
}

fn unknown(id: &str) -> Refused {
    Refused::unknown(format!(
        "Unknown check ID {id:?}: give the check's id, not its name; a service's own check is service:ID"
    ))
}

fn shortened(output: &str, longest: usize) -> String {
    if output.len() <= longest {
        return output.into();
    }
    let end = (0..=longest)
        .rfind(|&end| output.is_char_boundary(end))
        .unwrap_or(0);
    let (kept, all) = (&output[..end], output.len());
    format!("{kept} ... (captured {end} of {all} bytes)")
}

/// The output of a check after a missed heartbeat.
fn expired(output: &str) -> String {
    match output {
        "" => "TTL expired".into(),
        output => format!("TTL expired (last output before timeout follows): {output}"),
    }
}

fn report(status: Status) -> Report {
    match status {
        Status::Passing => Report::Pass,
        Status::Warning => Report::Warn,
        Status::Critical => Report::Fail,
    }
}

/// The rules by which the catalog judges a check with this status.
fn for_catalog(spec: &CheckSpec, of: Option<&str>, status: Status) -> hash_ring::CheckSpec {
    hash_ring::CheckSpec {
        ttl: match spec.kind {
            CheckKind::Ttl(ttl) => Some(ttl),
            CheckKind::Maintenance => None,
        },
        initial: status,
        success_before_passing: spec.success_before_passing,
        failures_before_warning: spec.failures_before_warning,
        failures_before_critical: spec.failures_before_critical,
        // A check of the node has no instance that could be removed, so it stays.
        deregister_critical_service_after: spec.deregister_after.filter(|_| of.is_some()),
    }
}
