//! Handles health checks, which belong either to an instance or to the whole node. Throughout this
//! file, an `instance_id` of `None` means the node.
//!
//! In the lab's catalog, each check is an instance of its own, under the hidden service [`CHECKS`].
//! That way the catalog handles reports and missed heartbeats, and a session can depend on a check.
//! Whenever a check changes, we register the real instance again with the worst status of all its
//! checks.

use super::answer::{Answer, CheckState, Checked};
use super::node::Turn;
use super::refused::Refused;
use super::request::{CheckKind, CheckSpec, Request, Status};
use super::waits::Topic;
use hash_ring::{By, Instance, Member, Report, Service};
use std::collections::{BTreeMap, BTreeSet};

type Outcome = Result<Answer, Refused>;

/// The catalog service that holds all the checks. Clients can't use the empty name.
pub const CHECKS: &str = "";
const NODE_MAINTENANCE: &str = "_node_maintenance";

/// A registered check.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Check {
    pub spec: CheckSpec,
    pub instance_id: Option<String>,
    /// Its ID in the catalog.
    pub member: Member,
    /// The last status that we read from the catalog.
    pub status: Status,
    /// The output that clients see.
    pub output: String,
    /// The output of the last report, which `output` quotes after a missed heartbeat.
    reported_output: String,
    /// The index at which its status or its definition last changed.
    pub modified: u64,
}

/// Returns a check's ID in the catalog.
pub fn member(check: &str) -> Member {
    Member::new(format!("check/{check}"))
}

impl Turn<'_, '_> {
    /// Iterates over the checks that apply to an instance: the node's, and then its own.
    pub fn checks_of<'n>(&'n self, id: &'n str) -> impl Iterator<Item = &'n Check> {
        let own = self
            .node
            .instances
            .get(id)
            .into_iter()
            .flat_map(|state| &state.checks);
        self.node
            .node_checks
            .iter()
            .chain(own)
            .filter_map(|id| self.node.checks.get(id))
    }

    /// Returns the IDs of the checks that belong to an instance, or to the node.
    fn check_ids_mut(&mut self, instance_id: Option<&str>) -> Option<&mut BTreeSet<String>> {
        match instance_id {
            None => Some(&mut self.node.node_checks),
            Some(id) => self
                .node
                .instances
                .get_mut(id)
                .map(|state| &mut state.checks),
        }
    }

    /// Returns a check as clients see it.
    pub fn check_state(&self, check: &Check) -> CheckState {
        let checked = check
            .instance_id
            .as_ref()
            .and_then(|id| self.node.instances.get(id))
            .map(|state| Checked {
                id: state.service.id.clone(),
                name: state.service.name.clone(),
                tags: state.service.tags.clone(),
            });
        let entry = self.node.catalog.entry(&check.member);
        CheckState {
            spec: check.spec.clone(),
            of: checked.unwrap_or_default(),
            status: check.status,
            output: check.output.clone(),
            created: entry.map_or(check.modified, |entry| entry.created.0),
            modified: check.modified,
        }
    }

    pub fn agent_checks(&self) -> Answer {
        // Only the catalog's endpoints report indexes.
        let without_index = |check| CheckState {
            created: 0,
            modified: 0,
            ..self.check_state(check)
        };
        Answer::AgentChecks(self.node.checks.values().map(without_index).collect())
    }

    /// Lists the checks on a node, or the checks that have a given status.
    pub fn checks(&self, request: &Request) -> Answer {
        let (is_this_node, status) = match request {
            Request::NodeChecks(node, _) => (self.is_this_node(node), None),
            Request::ChecksInState(status, _) => (true, *status),
            _ => (false, None),
        };
        let wanted = self
            .node
            .checks
            .values()
            .filter(|check| is_this_node && status.is_none_or(|status| check.status == status));
        Answer::Checks {
            own: is_this_node && status.is_none_or(|status| status == Status::Passing),
            list: wanted.map(|check| self.check_state(check)).collect(),
        }
    }

    /// Adds or updates a check. An existing check keeps its status, and its next heartbeat is due
    /// one TTL from now. The caller has to call [`Self::checks_changed`] afterward.
    pub fn add_check(&mut self, spec: &CheckSpec, instance_id: Option<&str>) {
        let old = self.node.checks.remove(&spec.id);
        if let Some(old) = &old
            && let Some(list) = self.check_ids_mut(old.instance_id.as_deref())
        {
            list.remove(&spec.id);
        }

        // After a restart, only the catalog knows a check that a session depends on. Starting that
        // check over as critical would end the session.
        let member = member(&spec.id);
        let known = self.node.catalog.entry(&member).map(|entry| entry.status());
        let old_status = old.as_ref().map(|old| old.status).or(known);
        let status = old_status.unwrap_or(spec.status);
        self.call_catalog(hash_ring::Request::Register {
            instance: Instance {
                id: member.clone(),
                service: Service::new(CHECKS),
                host: String::new(),
                port: 0,
                weight: 0,
                tags: Vec::new(),
                meta: BTreeMap::new(),
            },
            check: Some(catalog_check_spec(spec, instance_id, status)),
            by: By::Program,
        });
        if old_status.is_some() {
            self.call_catalog(hash_ring::Request::Update {
                id: member.clone(),
                report: to_report(status),
            });
        }

        if old.as_ref().is_some_and(|old| old.spec.kind != spec.kind) {
            // A session that depends on this check has to get the new TTL after a restart.
            self.save_catalog_sessions();
        }

        // The check may have belonged to another instance before, or to the node.
        let previous_owner = old.as_ref().map(|old| old.instance_id.clone());
        let unchanged = old.as_ref().filter(|old| old.spec == *spec);
        let check = Check {
            spec: spec.clone(),
            instance_id: instance_id.map(str::to_string),
            member,
            status,
            modified: match unchanged {
                Some(unchanged) => unchanged.modified,
                None => self.node.catalog.last_index().0,
            },
            output: old.map(|old| old.output).unwrap_or_default(),
            reported_output: String::new(),
        };

        if let Some(list) = self.check_ids_mut(instance_id) {
            list.insert(spec.id.clone());
        }
        self.node.checks.insert(spec.id.clone(), check);
        if let Some(owner) = previous_owner
            && owner.as_deref() != instance_id
        {
            self.checks_changed(owner.as_deref());
        }
    }

    /// Removes a check. The caller has to call [`Self::checks_changed`] afterward.
    pub fn remove_check(&mut self, id: &str) -> Option<Check> {
        let check = self.node.checks.remove(id)?;
        self.call_catalog(hash_ring::Request::Deregister {
            id: check.member.clone(),
            by: By::Program,
        });
        if let Some(list) = self.check_ids_mut(check.instance_id.as_deref()) {
            list.remove(&check.spec.id);
        }
        Some(check)
    }

    pub fn register_check(&mut self, spec: &CheckSpec, instance_id: Option<&str>) -> Outcome {
        self.check_capacity(0, usize::from(!self.node.checks.contains_key(&spec.id)))?;
        if let Some(id) = instance_id
            && !self.node.instances.contains_key(id)
        {
            return Err(Refused::unknown(format!("ServiceID {id:?} does not exist")));
        }

        self.add_check(spec, instance_id);
        self.checks_changed(instance_id);
        Ok(Answer::Done)
    }

    pub fn deregister_check(&mut self, id: &str) -> Outcome {
        let check = self.remove_check(id).ok_or_else(|| unknown_check(id))?;
        self.checks_changed(check.instance_id.as_deref());
        Ok(Answer::Done)
    }

    /// Handles a heartbeat, which reports a check's status and output.
    pub fn report(&mut self, id: &str, status: Status, output: &str) -> Outcome {
        let check = self.node.checks.get(id).ok_or_else(|| unknown_check(id))?;
        if check.spec.kind == CheckKind::Maintenance {
            return Err(Refused::failed(format!(
                "CheckID {id:?} does not have associated TTL"
            )));
        }

        let output = truncate_output(output, check.spec.longest_output);
        let member = check.member.clone();
        let report = to_report(status);
        self.call_catalog(hash_ring::Request::Update { id: member, report });
        if let Some(check) = self.node.checks.get_mut(id) {
            check.reported_output.clone_from(&output);
        }
        self.sync_status(id, output);
        Ok(Answer::Done)
    }

    /// Sets a check's output, and copies its status from the catalog.
    fn sync_status(&mut self, id: &str, output: String) {
        let Some(check) = self.node.checks.get_mut(id) else {
            return;
        };
        let entry = self.node.catalog.entry(&check.member);
        let status = entry.map_or(check.status, |entry| entry.status());
        check.output = output;
        if check.status != status {
            check.status = status;
            check.modified = self.node.catalog.last_index().0;
            let instance_id = check.instance_id.clone();
            self.checks_changed(instance_id.as_deref());
        }
    }

    /// Catches up with what the catalog's timers did: a check may have missed its heartbeat, or
    /// been critical for so long that its instance has to be deregistered.
    pub fn sync_expired_checks(&mut self) {
        let mut expired = Vec::new();
        let mut deregistered = Vec::new();
        for (id, check) in &self.node.checks {
            match self.node.catalog.entry(&check.member) {
                Some(entry) if entry.status() == check.status => {}
                Some(_) => expired.push((id.clone(), expired_output(&check.reported_output))),
                None => deregistered.push((id.clone(), check.instance_id.clone())),
            }
        }

        for (id, output) in expired {
            self.sync_status(&id, output);
        }
        for (check, instance_id) in deregistered {
            self.remove_check(&check);
            if let Some(id) = instance_id {
                self.remove_service(&id);
            }
        }
    }

    /// Starts maintenance mode by adding a critical check, or ends it if `reason` is `None`.
    pub fn maintenance(&mut self, instance_id: Option<&str>, reason: Option<&str>) -> Outcome {
        if let Some(id) = instance_id
            && !self.node.instances.contains_key(id)
        {
            return Err(Refused::unknown(format!(
                "No service registered with ID {id:?}"
            )));
        }

        let id = match instance_id {
            Some(service) => format!("_service_maintenance:{service}"),
            None => NODE_MAINTENANCE.into(),
        };
        let is_active = self.node.checks.contains_key(&id);
        match reason {
            Some(reason) if !is_active => {
                self.add_check(&maintenance_check(id, instance_id, reason), instance_id);
            }
            None if is_active => {
                self.remove_check(&id);
            }
            _ => return Ok(Answer::Done),
        }
        self.checks_changed(instance_id);
        Ok(Answer::Done)
    }

    /// Updates the affected instances after a change to their checks, and wakes the blocking
    /// queries.
    pub fn checks_changed(&mut self, instance_id: Option<&str>) {
        match instance_id {
            Some(id) => self.sync_instance(id),
            None => {
                let ids: Vec<String> = self.node.instances.keys().cloned().collect();
                for id in &ids {
                    self.sync_instance(id);
                }
            }
        }
        self.node.checks_index = self.node.catalog.last_index().0;
        self.wake(&Topic::Checks);
    }
}

/// Returns the critical check that keeps an instance, or the node, in maintenance mode.
fn maintenance_check(id: String, instance_id: Option<&str>, reason: &str) -> CheckSpec {
    let scope = if instance_id.is_some() {
        "Service"
    } else {
        "Node"
    };
    CheckSpec {
        id,
        name: format!("{scope} Maintenance Mode"),
        notes: reason.into(),
        kind: CheckKind::Maintenance,
        status: Status::Critical,
        deregister_after: None,
        success_before_passing: 0,
        failures_before_warning: 0,
        failures_before_critical: 0,
        longest_output: 0,
        interval: "",
    }
}

fn unknown_check(id: &str) -> Refused {
    Refused::unknown(format!(
        "Unknown check ID {id:?}: give the check's id, not its name; a service's own check is \
         service:ID"
    ))
}

fn truncate_output(output: &str, max_len: usize) -> String {
    if output.len() <= max_len {
        return output.into();
    }
    let end = output.floor_char_boundary(max_len);
    let kept = &output[..end];
    let total = output.len();
    format!("{kept} ... (captured {end} of {total} bytes)")
}

/// Returns the output of a check that missed its heartbeat.
fn expired_output(output: &str) -> String {
    match output {
        "" => "TTL expired".into(),
        output => format!("TTL expired (last output before timeout follows): {output}"),
    }
}

fn to_report(status: Status) -> Report {
    match status {
        Status::Passing => Report::Pass,
        Status::Warning => Report::Warn,
        Status::Critical => Report::Fail,
    }
}

fn catalog_check_spec(
    spec: &CheckSpec,
    instance_id: Option<&str>,
    status: Status,
) -> hash_ring::CheckSpec {
    hash_ring::CheckSpec {
        ttl: match spec.kind {
            CheckKind::Ttl(ttl) => Some(ttl),
            CheckKind::Maintenance => None,
        },
        initial: status,
        success_before_passing: spec.success_before_passing,
        failures_before_warning: spec.failures_before_warning,
        failures_before_critical: spec.failures_before_critical,
        // A node's check has no instance to deregister.
        deregister_critical_service_after: spec.deregister_after.filter(|_| instance_id.is_some()),
    }
}
