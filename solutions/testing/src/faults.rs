//! Stage 2: what goes wrong.

use crate::{Dice, Faults, ms};

/// **Task 2.2** (the faults): returns the faults for one run. It's called once per run, with
/// different dice each time. The correct boards keep their promises under any `Faults`.
pub fn faults(dice: &mut Dice) -> Faults {
    // lab: starter Faults::NONE
    // lab: yours begin
    // Each run gets a lot of one or two faults. With all of them at once, hardly any call would
    // succeed, and a call that doesn't succeed promises nothing.
    dice.pick(&[
        Faults::NONE,
        Faults {
            drop: 0.3,
            duplicate: 0.3,
            ..Faults::NONE
        },
        Faults {
            partition: 0.3,
            partition_for: ms(200)..ms(2_000),
            ..Faults::NONE
        },
        Faults {
            crash: 0.05,
            power_cut_after_response: 0.05,
            down_for: ms(1)..ms(50),
            ..Faults::NONE
        },
        // Both of these can outlast a client's timeout.
        Faults {
            crash: 0.1,
            down_for: ms(100)..ms(1_000),
            delay: 0.2,
            delay_by: ms(100)..ms(800),
            ..Faults::NONE
        },
        // Messages from before a restart arrive after it.
        Faults {
            restart_after_response: 0.5,
            delay: 0.5,
            ..Faults::NONE
        },
    ])
    // lab: yours end
}
