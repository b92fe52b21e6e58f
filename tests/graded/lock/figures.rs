//! Computes the data for the book's diagram in stage 2.

use dist_lock::{Cast, CastConfig, Op, ServerConfig, SessionConfig, View};
use live::Figure;
use node::Addr;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sim::{Scenario, Script, ms};
use std::time::Duration;

const A: Addr = Addr(1);
const SERVER: Addr = Addr(10);

pub fn all() -> Vec<Figure> {
    vec![Figure::new("deadline", deadline)]
}

#[derive(Deserialize)]
struct Timing {
    /// How long the grant takes to arrive, in milliseconds.
    delay: u16,
    /// How slow A's clock runs and how fast the server's runs, in thousandths.
    drift: u8,
}

/// An interval of true time, in microseconds.
#[derive(Clone, Copy, Serialize)]
struct Span {
    from: u64,
    until: u64,
}

/// Has A request a lease at 0 ms, and reports how long each side considers it valid before any
/// renewal.
fn deadline(Timing { delay, drift }: Timing) -> Value {
    let session = SessionConfig {
        identity: "A".into(),
        servers: vec![SERVER],
        storage: None,
        drift_ppm: sim::internal::drift::DRIFT_PPM,
        retry_after: ms(300),
        patience: ms(2_000),
    };
    let scenario = Scenario::<Cast>::new("lock")
        .node(A, "A", "session", CastConfig::Session(session))
        .node(SERVER, "server", "server", CastConfig::Server(ServerConfig::default()));
    live::figure::play(&scenario, |w| {
        w.set_rate(A, -1_000 * i32::from(drift));
        w.set_rate(SERVER, 1_000 * i32::from(drift));
        w.delay(SERVER, A, ms(delay.into()));
        w.op(A, Op::Lock { name: "job".into(), ttl: ms(1_000), wait: None });
        w.run_for(ms(1));
        let lease = validity(w, SERVER);
        w.run_for(ms(delay.into()));
        let acting = validity(w, A);

        // A paused session cannot renew, and only its clock can tell it to stop.
        w.pause(A);
        let left = acting.map_or(0, |span| span.until.saturating_sub(w.now().as_micros()));
        w.run_for(Duration::from_micros(left).min(ms(2_000)));
        json!({ "lease": lease, "acting": acting, "stops": validity(w, A).is_none() })
    })
}

/// Returns the interval from now until the node stops considering the lease valid, or `None` if it
/// has no lease.
fn validity(w: &Script<Cast>, node: Addr) -> Option<Span> {
    let until = match w.view(node)? {
        View::Server(server) => server.leases.first()?.until,
        View::Client(client) => client.held.first()?.valid_until,
        _ => return None,
    };
    let until = until.map_or(u64::MAX, |local| w.true_time(node, local).as_micros());
    Some(Span { from: w.now().as_micros(), until })
}
