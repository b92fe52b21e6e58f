//! [`ServiceList`]: the services, and the tags of their instances. Pure.

use super::request::Registration;
use std::collections::{BTreeMap, BTreeSet};

/// Counts the instances of each service and of each tag. A service or a tag is in the list as long
/// as one instance has it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ServiceList {
    /// For each service: the number of its instances, and the number of instances with each tag.
    services: BTreeMap<String, Counts>,
}

/// How many instances a service has, in total and with each tag.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Counts {
    instances: usize,
    tags: BTreeMap<String, usize>,
}

impl ServiceList {
    /// Adds an instance. Returns whether the list has changed.
    pub fn add(&mut self, instance: &Registration) -> bool {
        let counts = self.services.entry(instance.name.clone()).or_default();
        counts.instances += 1;
        let mut changed = counts.instances == 1;

        for tag in instance.tags.iter().collect::<BTreeSet<_>>() {
            let count = counts.tags.entry(tag.clone()).or_default();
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

        let old_tag_count = counts.tags.len();
        for tag in instance.tags.iter().collect::<BTreeSet<_>>() {
            if let Some(count) = counts.tags.get_mut(tag) {
                *count -= 1;
                if *count == 0 {
                    counts.tags.remove(tag);
                }
            }
        }

        counts.instances -= 1;
        if counts.instances > 0 {
            return counts.tags.len() != old_tag_count;
        }
        self.services.remove(&instance.name);
        true
    }

    /// The list: each service with the tags of its instances.
    pub fn list(&self) -> BTreeMap<String, BTreeSet<String>> {
        self.services
            .iter()
            .map(|(name, counts)| (name.clone(), counts.tags.keys().cloned().collect()))
            .collect()
    }
}
