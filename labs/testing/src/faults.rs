//! Stage 2: what goes wrong.

use crate::{Dice, Faults, ms};

/// **Task 2.2** (the faults): returns the faults for one run. It's called once per run, with
/// different dice each time. The correct boards keep their promises under any `Faults`.
pub fn faults(dice: &mut Dice) -> Faults {
    Faults::NONE
}
