//! Runs a [`Range`] request: finds the keys at the requested revision, and then filters, sorts and
//! limits them.

use super::super::api::{KeyValue, Range, Ranged, Revision, SortOrder, SortTarget};
use super::super::error::EtcdError;
use super::mvcc::{Found, Mvcc};
use std::cmp::Ordering;

impl Mvcc {
    /// Fails if `revision` is in the future or has been compacted. 0 or less means the latest.
    pub fn check_revision(&self, revision: Revision) -> Result<(), EtcdError> {
        if revision > self.read_revision() {
            Err(EtcdError::FutureRevision)
        } else if revision > 0 && revision < self.compacted {
            Err(EtcdError::Compacted)
        } else {
            Ok(())
        }
    }

    pub fn query(&self, range: &Range) -> Result<Ranged, EtcdError> {
        self.check_revision(range.revision)?;
        let at = match range.revision {
            at if at > 0 => at,
            _ => self.read_revision(),
        };

        let mut result = Ranged::default();
        if range.count_only {
            result.count = self.range(&range.keys, at).count() as i64;
            return Ok(result);
        }

        let limit = usize::try_from(range.limit).unwrap_or(0);
        // The map yields its keys in ascending order.
        let descending = range.sort_order == SortOrder::Descend;
        let needs_sort = descending || range.sort_target != SortTarget::Key;
        let mut matches = Vec::new();
        for entry in self.range(&range.keys, at) {
            result.count += 1;
            if !is_within_revision_bounds(range, entry) {
                continue;
            }
            // Unless we have to sort, one key beyond the limit is enough to set `more`.
            if needs_sort || limit == 0 || matches.len() <= limit {
                matches.push(entry);
            }
        }

        if needs_sort {
            matches.sort_by(|a, b| {
                let ordering = compare(range.sort_target, *a, *b);
                if descending {
                    ordering.reverse()
                } else {
                    ordering
                }
            });
        }
        if limit > 0 && matches.len() > limit {
            result.more = true;
            matches.truncate(limit);
        }

        result.kvs = matches.into_iter().map(Found::key_value).collect();
        if range.keys_only {
            for kv in &mut result.kvs {
                kv.value = KeyValue::default().value;
            }
        }
        Ok(result)
    }
}

fn is_within_revision_bounds(range: &Range, found: Found<'_>) -> bool {
    let at_least = |min: Revision, revision: Revision| min == 0 || revision >= min;
    let at_most = |max: Revision, revision: Revision| max == 0 || revision <= max;
    let created = found.version.create;
    let modified = found.version.revision;
    at_least(range.min_mod_revision, modified)
        && at_most(range.max_mod_revision, modified)
        && at_least(range.min_create_revision, created)
        && at_most(range.max_create_revision, created)
}

fn compare(target: SortTarget, a: Found<'_>, b: Found<'_>) -> Ordering {
    match target {
        SortTarget::Key => a.key.cmp(b.key),
        SortTarget::Version => a.version.version.cmp(&b.version.version),
        SortTarget::Create => a.version.create.cmp(&b.version.create),
        SortTarget::Mod => a.version.revision.cmp(&b.version.revision),
        SortTarget::Value => a.version.value.cmp(&b.version.value),
    }
}
