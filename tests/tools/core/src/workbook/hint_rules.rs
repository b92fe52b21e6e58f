//! What hints cost. A course can state its own rules in `tests/graded/catalogue.toml`.

use serde::Deserialize;
use std::sync::OnceLock;

#[derive(Clone, Copy, Debug, Deserialize)]
pub struct HintRules {
    /// How many of a stage's three hints a student gets.
    pub most: u8,
    /// Whether they cost no points.
    pub free: bool,
}

impl HintRules {
    /// The rules of a workbook that states none: hints cost points only in a handout.
    pub fn usual(is_handout: bool) -> HintRules {
        HintRules {
            most: 3,
            free: !is_handout,
        }
    }
}

static RULES: OnceLock<HintRules> = OnceLock::new();

/// Sets the rules for this process.
pub fn set_rules(rules: HintRules) {
    // A process opens one workbook to work in.
    let _ = RULES.set(rules);
}

/// The rules that [`set_rules`] has set, or else those of a handout.
pub fn rules() -> HintRules {
    RULES.get().copied().unwrap_or(HintRules::usual(true))
}
