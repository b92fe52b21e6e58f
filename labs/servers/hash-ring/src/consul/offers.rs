//! Keeps the list for `/v1/catalog/services` up to date, so that we can tell when it changes
//! without scanning all the instances.

use super::request::Registration;
use std::collections::{BTreeMap, BTreeSet};

/// The registered services and their tags. A service or a tag is listed as long as at least one
/// instance has it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ServiceList {
    services: BTreeMap<String, Counts>,
}

/// How many instances a service has, in total and with each tag.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Counts {
    instances: usize,
    tags: BTreeMap<String, usize>,
}

impl ServiceList {
    /// Adds an instance, and returns true if that changed the list.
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

    /// Removes an instance that was added earlier, and returns true if that changed the list.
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

    /// Returns each service's name with the tags of all its instances.
    pub fn list(&self) -> BTreeMap<String, BTreeSet<String>> {
        self.services
            .iter()
            .map(|(name, counts)| (name.clone(), counts.tags.keys().cloned().collect()))
            .collect()
    }
}
