//! Runs a broker without the simulator, for tests that have to call it directly.

use dist_message_log::{Msg, Replica, ReplicaConfig, Ret};
use node::driver::{self, Effect, Files, Input, Moment, Output};
use node::{Addr, LocalTime, WallTime};

fn moment(me: Addr) -> Moment {
    Moment { me, now: LocalTime::from_micros(1_000_000), wall: WallTime::from_unix_micros(0) }
}

/// Starts a broker with these files. No other node answers it.
pub fn start(broker: Addr, cfg: &ReplicaConfig, files: &mut Files) -> Replica {
    start_and_effects(broker, cfg, files).0
}

/// Like [`start`], but also returns the effects that the broker requested during startup.
pub fn start_and_effects(
    broker: Addr,
    cfg: &ReplicaConfig,
    files: &mut Files,
) -> (Replica, Vec<Effect<Msg, Ret>>) {
    let mut out = Output::default();
    let replica = driver::boot(moment(broker), cfg, files, &mut out);
    (replica, out.effects)
}

/// Delivers a message to a broker.
pub fn receives(
    (broker, replica): (Addr, &mut Replica),
    cfg: &ReplicaConfig,
    files: &mut Files,
    from: Addr,
    msg: Msg,
) {
    let input = Input::Message(from, msg);
    driver::step(replica, moment(broker), cfg, files, input, &mut Output::default());
}
