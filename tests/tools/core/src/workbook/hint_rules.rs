//! The rules for how many hints a learner gets, and whether they cost points. A course can set its
//! own under `[hints]` in `tests/graded/catalogue.toml`.

use serde::Deserialize;
use std::sync::OnceLock;

#[derive(Clone, Copy, Debug, Deserialize)]
pub struct HintRules {
    /// How many of a stage's three hints a student gets.
    pub most: u8,
    /// Whether hints can be used without losing points.
    pub free: bool,
}

impl HintRules {
    /// Returns the default rules, under which hints only cost points in a handout.
    pub fn defaults(is_handout: bool) -> HintRules {
        HintRules {
            most: 3,
            free: !is_handout,
        }
    }
}

static RULES: OnceLock<HintRules> = OnceLock::new();

/// Sets the rules for this process. Later calls are ignored, since a process works in one workbook.
pub fn set_rules(rules: HintRules) {
    let _ = RULES.set(rules);
}

/// Returns the rules from [`set_rules`], or a handout's defaults if it hasn't been called.
pub fn rules() -> HintRules {
    let is_handout = true;
    RULES
        .get()
        .copied()
        .unwrap_or(HintRules::defaults(is_handout))
}
