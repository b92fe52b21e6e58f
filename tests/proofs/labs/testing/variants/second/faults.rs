//! Each kind of fault is either off or frequent.

use crate::{Dice, Faults, ms};

pub fn faults(dice: &mut Dice) -> Faults {
    let mut sometimes = |percent, rate| if dice.percent(percent) { rate } else { 0.0 };
    Faults {
        drop: sometimes(25, 0.4),
        duplicate: sometimes(40, 0.3),
        delay: sometimes(50, 0.5),
        partition: sometimes(25, 0.2),
        restart_after_response: sometimes(40, 0.5),
        power_cut_after_response: sometimes(25, 0.05),
        crash: sometimes(20, 0.1),
        down_for: ms(1)..ms(dice.pick(&[30, 30, 600])),
        delay_by: ms(1)..ms(dice.pick(&[200, 200, 600])),
        ..Faults::NONE
    }
}
