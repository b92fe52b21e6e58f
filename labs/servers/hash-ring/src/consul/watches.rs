//! Finds out when a service's instances change, through the blocking queries of the lab's catalog.
//!
//! The catalog answers each of its queries with a separate copy of the instances. So however many
//! clients wait on a service, we only keep one query there, which we call the service's *watch*.
//! When the catalog answers it, we wake the clients in `waits.rs`.

use super::node::Turn;
use super::waits::Topic;
use hash_ring::{Index, MAX_WAIT, Reply, Request, Service};
use node::{Answer, Node, OpId};
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Watch {
    /// The catalog's operation.
    op: OpId,
    /// The service's index, as the catalog last reported it.
    index: Index,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Watches {
    by_service: BTreeMap<Service, Watch>,
    by_op: BTreeMap<OpId, Service>,
}

impl Watches {
    /// Returns the latest index of a watched service, or [`Index::NONE`] for any other.
    pub fn index(&self, service: &Service) -> Index {
        let watch = self.by_service.get(service);
        watch.map_or(Index::NONE, |watch| watch.index)
    }
}

impl Turn<'_, '_> {
    /// Starts a watch for `service` if clients are waiting on it and it doesn't have one yet.
    pub fn watch(&mut self, service: &Service) {
        let is_wanted = self
            .node
            .waits
            .has_topic(&Topic::Instances(service.clone()));
        if !is_wanted || self.node.watches.by_service.contains_key(service) {
            return;
        }

        // A client's own index won't do, because it's too high if the server has restarted since.
        if let Some((index, _)) = self.read_service(service.clone(), false) {
            self.start_watch(service.clone(), index);
        }
    }

    fn start_watch(&mut self, service: Service, index: Index) {
        let op = self.next_catalog_op();
        let query = Request::Health {
            service: service.clone(),
            passing: false,
            index,
            wait: Some(MAX_WAIT),
        };
        // `None` means that the query is waiting. A faulty catalog may answer right away instead.
        // Asking again would never end, so we leave the service's clients to time out.
        if self.start_catalog_op(op, query).is_none() {
            let watches = &mut self.node.watches;
            watches.by_op.insert(op, service.clone());
            watches.by_service.insert(service, Watch { op, index });
        }
    }

    /// Handles the catalog's answer to a watch, which comes after a change or after [`MAX_WAIT`].
    pub fn watch_answered(&mut self, answer: Answer<Reply>) {
        let Some(service) = self.node.watches.by_op.remove(&answer.id) else {
            return;
        };
        if let Reply::Instances { index, .. } = answer.ret {
            let watch = Watch {
                op: answer.id,
                index,
            };
            self.node.watches.by_service.insert(service.clone(), watch);
            self.wake(&Topic::Instances(service.clone()));
        }

        // Any clients that are still waiting need a new watch.
        self.node.watches.by_service.remove(&service);
        self.watch(&service);
    }

    /// Cancels the watch behind `topic`, if there is one and the last client has stopped waiting.
    pub fn unwatch_if_unused(&mut self, topic: &Topic) {
        if let Topic::Instances(service) = topic
            && !self.node.waits.has_topic(topic)
            && let Some(watch) = self.node.watches.by_service.remove(service)
        {
            self.node.watches.by_op.remove(&watch.op);
            self.run_catalog(|catalog, cx| catalog.on_cancel(cx, watch.op));
        }
    }
}
