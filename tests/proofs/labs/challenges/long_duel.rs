//! First Come: a long duel does not slow the highest ballot down once the faults have ended.

use crate::support::first_come::{Names, REGISTRARS, registrars};
use challenges::first_come::{Msg, Registrar};
use challenges::given::first_come::Op;
use sim::judge::Linearizable;
use sim::{Script, grade, ms};

/// For 20 s, the network loses each request for a vote, so every ballot meets a higher one.
fn lose_all_accepts(world: &mut Script<Registrar>) {
    let is_accept = |msg: &Msg| matches!(msg, Msg::Accept(..));
    world.hold_all();
    for _ in 0..2_000 {
        world.run_for(ms(10));
        while let Some(&(from, to, msg)) = world.waiting().first() {
            if is_accept(msg) {
                world.lose(from, to, is_accept);
            } else {
                world.deliver(from, to, |_| true);
            }
        }
    }
    world.release_all();
}

#[test]
fn a_claim_is_answered_within_2_s_after_a_long_duel() {
    grade("Progress", |t| {
        t.script(&registrars(), Linearizable(Names), |world| {
            let claims = REGISTRARS.map(|at| world.op(at, Op::Claim { name: 0, user: at.0 }));
            lose_all_accepts(world);
            world.run_for(ms(2_000));
            let is_answered = claims.iter().any(|id| world.answer(*id).is_some());
            world.expect(is_answered, "no registrar knows the owner 2 s after the faults");
        });
    });
}
