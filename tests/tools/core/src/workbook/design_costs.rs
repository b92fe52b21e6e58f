//! Reads `tests/graded/<lab>/costs.toml`, which records the costs of our designs, such as messages
//! per operation. A design is the reference solution or a correct variant. We show their costs next
//! to the learner's.

use crate::protocol::Cost;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The file's name. `cargo lab check --write` generates it.
pub const FILE: &str = "costs.toml";

/// The name of the reference among the designs.
pub const REFERENCE: &str = "reference";

/// The figures of one design in one test, by the name of the cost.
pub type Figures = BTreeMap<String, f64>;

/// The figures by test, and then by design.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(transparent)]
pub struct DesignCosts(pub BTreeMap<String, BTreeMap<String, Figures>>);

impl DesignCosts {
    /// Adds our designs' figures to the `costs` that `test` reported, with the reference first. A
    /// cost that already has figures to compare with is left alone.
    pub fn add_to(&self, test: &str, costs: &mut [Cost]) {
        for cost in costs.iter_mut().filter(|cost| cost.designs.is_empty()) {
            for (design, figures) in self.0.get(test).into_iter().flatten() {
                if let Some(figure) = figures.get(&cost.name) {
                    cost.designs.push((design.clone(), *figure));
                }
            }
            cost.designs.sort_by_key(|(design, _)| design != REFERENCE);
        }
    }
}
