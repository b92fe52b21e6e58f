//! [`ServiceList`]: the services, and the tags of their instances. Pure.

use super::request::Registration;
use std::collections::{BTreeMap, BTreeSet};

/// Counts the instances of each service and of each tag. A service or a tag is in the list as long
/// as one instance has it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ServiceList {
    /// For each service: the number of its instances, and the number of instances with each tag.
    services: BTreeMap<String, (usize, BTreeMap<String, usize>)>,
}

impl ServiceList {
    /// Adds an instance. Returns whether the list has changed.
    pub fn add(&mut self, instance: &Registration) -> bool {
        let counts = self.services.entry(instance.name.clone()).or_default();
        counts.0 += 1;
        let mut changed = counts.0 == 1;
        for tag in instance.tags.iter().collect::<BTreeSet<_>>() {
            let count = counts.1.entry(tag.clone()).or_default();
            *count += 1;
            changed |= *count == 1;
        }
        changed
    }

    /// Removes an instance that was added. Returns whether the list has changed.
    pub fn remove(&mut self, instance: &Registration) -> bool {
        let Some(counts) = self.services.get_mut(&instance.name) else {
            return false;
        };
        let old_tag_count = counts.1.len();
        for tag in instance.tags.iter().collect::<BTreeSet<_>>() {
            if let Some(count) = counts.1.get_mut(tag) {
                *count -= 1;
                if *count == 0 {
                    counts.1.remove(tag);
                }
            }
        }
        counts.0 -= 1;
        if counts.0 > 0 {
            return counts.1.len() != old_tag_count;
        }
        self.services.remove(&instance.name);
        true
    }

    /// The list: each service with the tags of its instances.
    pub fn list(&self) -> BTreeMap<String, BTreeSet<String>> {
        let services = self.services.iter();
        let listed = services.map(|(name, (_, tags))| (name.clone(), tags.keys().cloned()));
        listed.map(|(name, tags)| (name, tags.collect())).collect()
    }
}
