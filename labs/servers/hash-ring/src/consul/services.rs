//! Handles the requests that register, deregister and list the instances of services.
//!
//! The node stores each full registration. The lab's catalog gets a summary with the instance's
//! overall status, and keeps each service's index.

use super::answer::{Answer, Instance, Reply};
use super::node::{InstanceState, Turn};
use super::refused::Refused;
use super::request::{Blocking, CheckSpec, OfAgent, Registration, Request};
use super::waits::{Topic, Version};
use hash_ring::{By, Index, Known, Member, Service, Status};
use node::OpId;
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::net::IpAddr;
use xxhash_rust::xxh3::Xxh3;

type Outcome = Result<Answer, Refused>;

/// Returns an instance's ID in the catalog. The prefix keeps it apart from
/// [`super::checks::member`].
fn member(id: &str) -> Member {
    Member::new(format!("service/{id}"))
}

/// Returns a service's name in the catalog. Service names are case-insensitive.
pub fn service(name: &str) -> Service {
    Service::new(name.to_lowercase())
}

/// Returns the `ContentHash` of a registration, which a client can block on.
pub fn content_hash(service: &Registration) -> String {
    format!("{:x}", hash_of(service))
}

fn hash_of(content: &impl Hash) -> u64 {
    let mut hasher = Xxh3::new();
    content.hash(&mut hasher);
    hasher.finish()
}

impl Turn<'_, '_> {
    /// Fails if adding this many instances and checks would exceed the limit.
    pub fn check_capacity(&self, instances: usize, checks: usize) -> Result<(), Refused> {
        let max = self.cx.cfg().max_entries;
        let instance_count = self.node.instances.len();
        let check_count = self.node.checks.len();
        if instance_count + instances > max || check_count + checks > max {
            return Err(Refused::failed(format!(
                "more than {max} instances, or checks: deregister some first"
            )));
        }
        Ok(())
    }

    /// Registers or updates an instance. It keeps its existing checks unless `replace` is true.
    pub fn register(&mut self, new: &Registration, checks: &[CheckSpec], replace: bool) -> Outcome {
        let exists = self.node.instances.contains_key(&new.id);
        let is_new = |check: &&CheckSpec| !self.node.checks.contains_key(&check.id);
        self.check_capacity(usize::from(!exists), checks.iter().filter(is_new).count())?;

        let mut new = new.clone();
        add_default_tagged_addresses(&mut new);
        let id = new.id.clone();
        let old = self.node.instances.remove(&id);
        // Add before removing, so that a service or a tag that stays doesn't count as a change.
        let mut list_changed = self.node.service_list.add(&new);
        list_changed |= old
            .as_ref()
            .is_some_and(|old| self.node.service_list.remove(&old.service));

        let unchanged = old.as_ref().filter(|old| old.service == new);
        let modified = unchanged.map_or(self.next_index(), |unchanged| unchanged.modified);
        let old_checks = old.map(|old| old.checks).unwrap_or_default();
        let state = InstanceState {
            service: new,
            modified,
            checks: old_checks.clone(),
        };
        self.node.instances.insert(id.clone(), state);

        for check in checks {
            self.add_check(check, Some(&id));
        }
        if replace {
            for old in &old_checks {
                if !checks.iter().any(|check| check.id == *old) {
                    self.remove_check(old);
                }
            }
        }

        self.checks_changed(Some(&id));
        if list_changed {
            self.services_changed();
        }
        self.wake(&Topic::Definition(id));
        Ok(Answer::Done)
    }

    /// Copies an instance's current state to the catalog, which wakes the queries for its service
    /// if anything changed.
    pub fn sync_instance(&mut self, id: &str) {
        let Some(state) = self.node.instances.get(id) else {
            return;
        };
        let registered = &state.service;
        let checks: Vec<_> = self.checks_of(id).collect();
        let check_states: Vec<_> = checks
            .iter()
            .map(|check| (&check.spec, check.status))
            .collect();
        let status = checks.iter().map(|check| check.status).max();
        let (passing_weight, _) = registered.weights;

        let instance = hash_ring::Instance {
            id: member(id),
            service: service(&registered.name),
            host: registered.address.clone(),
            port: registered.port,
            weight: passing_weight,
            tags: Vec::new(),
            // The catalog only needs to know whether the other fields changed, so a hash is enough.
            meta: BTreeMap::from([(
                "content".into(),
                hash_of(&(registered, check_states)).to_string(),
            )]),
        };
        let check = hash_ring::CheckSpec {
            initial: status.unwrap_or(Status::Passing),
            ..hash_ring::CheckSpec::reported()
        };
        self.call_catalog(hash_ring::Request::Register {
            instance,
            check: Some(check),
            by: By::Program,
        });
    }

    pub fn deregister(&mut self, id: &str) -> Outcome {
        if self.remove_service(id) {
            Ok(Answer::Done)
        } else {
            Err(Refused::unknown(format!(
                "Unknown service ID {id:?}: give the id of the instance, not the service's name"
            )))
        }
    }

    /// Removes an instance and its checks. Returns whether it existed.
    pub fn remove_service(&mut self, id: &str) -> bool {
        let Some(state) = self.node.instances.get(id) else {
            return false;
        };

        for check in state.checks.clone() {
            self.remove_check(&check);
        }
        let state = self.node.instances.remove(id);
        self.call_catalog(hash_ring::Request::Deregister {
            id: member(id),
            by: By::Program,
        });

        self.checks_changed(Some(id));
        if state.is_some_and(|state| self.node.service_list.remove(&state.service)) {
            self.services_changed();
        }
        self.wake(&Topic::Definition(id.into()));
        true
    }

    pub fn agent_health(&self, of: &OfAgent, text: bool) -> Answer {
        let found = match of {
            OfAgent::Instance(id) => self.instance(id).into_iter().collect(),
            OfAgent::Service(name) => self
                .node
                .instances
                .iter()
                .filter(|(_, state)| *name == state.service.name)
                .filter_map(|(id, _)| self.instance(id))
                .collect(),
        };
        Answer::AgentHealth {
            of: of.clone(),
            found,
            text,
        }
    }

    /// Lists all the instances, since this is the only agent.
    pub fn agent_services(&self) -> Answer {
        Answer::AgentServices(
            self.node
                .instances
                .values()
                .map(|state| state.service.clone())
                .collect(),
        )
    }

    pub fn agent_service(&self, id: &str) -> Outcome {
        let state = self
            .node
            .instances
            .get(id)
            .ok_or_else(|| Refused::unknown(format!("unknown service ID: {id}")))?;
        let hash = content_hash(&state.service);
        Ok(Answer::AgentService(state.service.clone().into(), hash))
    }

    pub fn node_services(&self, node: &str, list: bool) -> Answer {
        if !self.is_this_node(node) {
            return Answer::NoNode { list };
        }
        let instances = self
            .node
            .instances
            .keys()
            .filter_map(|id| self.instance(id))
            .collect();
        Answer::NodeServices { instances, list }
    }

    /// Returns true if `node` is this server's name, ignoring case.
    pub fn is_this_node(&self, node: &str) -> bool {
        let own = &self.cx.cfg().identity.node;
        own.to_lowercase() == node.to_lowercase()
    }

    fn instance(&self, id: &str) -> Option<Instance> {
        let known = self.node.catalog.entry(&member(id))?.known();
        self.to_instance(&known)
    }

    /// Replies to a query for a service's instances, or makes it wait if the client is up to date.
    pub fn query_instances(&mut self, op: OpId, request: &Request) {
        let (name, passing, blocking) = match request {
            Request::Health {
                name,
                passing,
                blocking,
                ..
            } => (name, *passing, *blocking),
            Request::Service { name, blocking, .. } | Request::HealthChecks { name, blocking } => {
                (name, false, *blocking)
            }
            _ => return,
        };

        let Blocking { index, wait } = blocking;
        let service = service(name);
        if self.node.catalog.would_hold(&service, Index(index)) {
            let topic = Topic::Instances(service.clone());
            self.start_wait(op, topic, Version::Index(index), wait);
            return self.watch(&service);
        }

        let reply = self.instances_reply(request, service, passing);
        self.cx.ret(op, reply);
    }

    /// Returns the catalog's current index and list for `service`, or `None` if the learner's
    /// catalog doesn't answer with those right away.
    pub fn read_service(&mut self, service: Service, passing: bool) -> Option<(Index, Vec<Known>)> {
        let query = hash_ring::Request::Health {
            service,
            passing,
            index: Index::NONE,
            wait: None,
        };
        match self.call_catalog(query)? {
            hash_ring::Reply::Instances { index, list } => Some((index, list)),
            _ => None,
        }
    }

    fn instances_reply(&mut self, request: &Request, service: Service, passing: bool) -> Reply {
        let Some((index, list)) = self.read_service(service, passing) else {
            let answer = Err(Refused::failed(
                "the catalog didn't answer with a list of instances",
            ));
            return Reply {
                index: None,
                answer,
            };
        };

        let list: Vec<Instance> = list
            .iter()
            .filter_map(|known| self.to_instance(known))
            .collect();
        let answer = match request {
            Request::Health { tags, .. } => Answer::Health(with_tags(tags, list)),
            Request::Service { tags, .. } => Answer::Service(with_tags(tags, list)),
            _ => {
                let service_checks = list
                    .into_iter()
                    .flat_map(|instance| instance.checks)
                    .filter(|check| !check.of.id.is_empty());
                Answer::Checks {
                    own: false,
                    list: service_checks.collect(),
                }
            }
        };
        Reply {
            index: Some(index.0),
            answer: Ok(answer),
        }
    }

    /// Combines an entry of the catalog with the registration and the checks that we store.
    fn to_instance(&self, known: &Known) -> Option<Instance> {
        let id = known.instance.id.as_str().strip_prefix("service/")?;
        let state = self.node.instances.get(id)?;
        let checks = self.checks_of(id).map(|check| self.check_state(check));
        Some(Instance {
            service: state.service.clone(),
            checks: checks.collect(),
            created: known.created.0,
            modified: state.modified.max(known.created.0),
        })
    }

    fn services_changed(&mut self) {
        self.node.services_index = self.node.catalog.last_index().0;
        self.wake(&Topic::Services);
    }
}

/// Keeps the instances that have all of `tags`, ignoring case.
fn with_tags(tags: &[String], mut instances: Vec<Instance>) -> Vec<Instance> {
    instances.retain(|instance| {
        tags.iter().all(|wanted| {
            let wanted = wanted.to_lowercase();
            instance
                .service
                .tags
                .iter()
                .any(|tag| tag.to_lowercase() == wanted)
        })
    });
    instances
}

/// If the service's address is an IP address, uses it as the LAN and WAN address too, unless the
/// client set those.
fn add_default_tagged_addresses(service: &mut Registration) {
    let names = match service.address.parse() {
        Ok(IpAddr::V4(_)) => ["lan_ipv4", "wan_ipv4"],
        Ok(IpAddr::V6(_)) => ["lan_ipv6", "wan_ipv6"],
        Err(_) => return,
    };
    for name in names {
        let address = (service.address.clone(), service.port);
        service.addresses.entry(name.into()).or_insert(address);
    }
}
