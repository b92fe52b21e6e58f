//! Script steps for stage 4's replicated lock services, and random runs that count how often a
//! service loses a lock.

use super::*;
use dist_lock::{Ret, Token, View};
use node::OpId;
use sim::internal::RunSpec;
use sim::{Checker, FaultKind, Faults, Script};

/// Makes `addr` the leader.
pub fn leads(w: &mut Script<Cast>, addr: Addr) {
    w.op(addr, Op::Lead);
    w.run_for(ms(10));
}

/// Returns how many leases `server` has, and whether it considers itself the leader.
pub fn shows(w: &Script<Cast>, server: Addr) -> (usize, bool) {
    match w.view(server) {
        Some(View::Server(s)) => (s.leases.len(), s.leads),
        _ => (0, false),
    }
}

/// Checks that the replica has the same holder as the primary.
#[track_caller]
pub fn replica_agrees(w: &mut Script<Cast>, why: &str) {
    let holder = |server| match w.view(server) {
        Some(View::Server(s)) => s.leases.first().map(|l| l.owner.to_string()),
        _ => None,
    };
    let (one, two) = (holder(ONE), holder(TWO));
    let text =
        format!("{why}: the primary says the holder is {one:?}, but the replica says {two:?}");
    w.expect(one == two, text);
}

/// Has `by` request the lock, and runs for `time`, which can be long enough to try another server.
pub fn asks_for(w: &mut Script<Cast>, by: Addr, time: Duration) -> OpId {
    let id = w.op(by, lock());
    w.run_for(time);
    id
}

/// Counts the runs in which two clients held the lock at the same time.
pub fn violations(scene: &Scenario<Cast>) -> u64 {
    let fails = |seed: &u64| {
        let spec = RunSpec { seed: *seed, ..RunSpec::default() };
        let failure = sim::internal::run(scene, OneHolder, &spec).failure;
        failure.is_some_and(|f| f.violation.invariant.starts_with("D-I1"))
    };
    (0..RUNS).filter(fails).count() as u64
}

/// Makes three clients repeatedly lock and unlock.
pub fn turns(scene: Scenario<Cast>) -> Scenario<Cast> {
    [A, B, C].into_iter().fold(scene, locks_and_unlocks)
}

/// How many runs we use to find out whether a design loses locks. Their seeds are fixed.
pub const RUNS: u64 = 100;

/// The smallest Redlock cluster.
pub const THREE: [Addr; 3] = [FIVE[0], FIVE[1], FIVE[2]];

/// Has A take the lock on servers 1 and 2 out of three, and restarts server 2, which forgets the
/// lease. Then B asks servers 2 and 3. Returns B's operation.
pub fn amnesia(w: &mut Script<Cast>) -> OpId {
    w.run_for(TTL + ms(100));
    w.cut_link(A, THREE[2]);
    w.cut_link(B, THREE[0]);
    let first = asks_for(w, A, ms(150));
    granted(w, first, "servers 1 and 2 are a majority of the three");
    w.crash(THREE[1]);
    w.restart(THREE[1]);
    asks_for(w, B, ms(150))
}

/// Sets up Redlock on servers that crash at random.
pub fn forgetful(silent_for: Duration) -> Scenario<Cast> {
    let faults = Faults {
        crash: 0.05,
        down_for: ms(10)..ms(100),
        drift: 1.0,
        pause: 0.01,
        ..Faults::network()
    };
    turns(redlock(&[A, B, C], &THREE, silent_for))
        .with_faults(faults.only(FaultKind::Crash, &THREE))
        .lasting(ms(5_000), ms(2_500))
}

/// Makes server 1 the leader, and has A take the lock there. Returns A's token.
pub fn a_holds_at_one(w: &mut Script<Cast>) -> Token {
    leads(w, ONE);
    takes(w, A, FREE)
}

/// Returns the lock's holder according to the register.
pub fn registered_owner(w: &Script<Cast>) -> Option<String> {
    let Some(View::Register(register)) = w.view(REGISTER) else {
        return None;
    };
    let record = register.records.into_iter().find(|r| r.name == name())?;
    record.owner.map(|owner| owner.to_string())
}
