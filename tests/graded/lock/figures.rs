//! The figure of stage 2.

use dist_lock::{Cast, CastConfig, Op, ServerConfig, SessionConfig, View};
use live::Figure;
use node::Addr;
use serde::Deserialize;
use serde_json::{Value, json};
use sim::{Scenario, Script, ms};

const A: Addr = Addr(1);
const SERVER: Addr = Addr(10);

pub fn all() -> Vec<Figure> {
    vec![Figure::new("deadline", deadline)]
}

#[derive(Deserialize)]
struct Timing {
    /// Of the grant, in milliseconds.
    delay: u16,
    /// By how many percent A's clock is slow.
    slow: i8,
}

/// A asks for a lease at 0 ms. The result has true times in milliseconds, before any renewal.
fn deadline(Timing { delay, slow }: Timing) -> Value {
    let session = SessionConfig {
        identity: "A".into(),
        servers: vec![SERVER],
        storage: None,
        drift_ppm: sim::drift::DRIFT_PPM,
        retry_after: ms(300),
        patience: ms(2_000),
    };
    let scenario = Scenario::<Cast>::new("lock")
        .node(A, "A", "session", CastConfig::Session(session))
        .node(SERVER, "server", "server", CastConfig::Server(ServerConfig::default()));
    live::figure::play(&scenario, |w| {
        w.set_rate(A, -10_000 * i32::from(slow));
        w.delay(SERVER, A, ms(delay.into()));
        w.op(A, Op::Lock { name: "job".into(), ttl: ms(1_000), wait: None });
        w.run_for(ms(1));
        let lease = validity(w, SERVER);
        w.run_for(ms(delay.into()));
        json!({ "lease": lease, "acting": validity(w, A) })
    })
}

/// From now until when the node considers the lease valid. `None` if it knows no lease. A lease
/// that never expires has no `until`.
fn validity(w: &Script<Cast>, node: Addr) -> Option<Value> {
    let until = match w.view(node)? {
        View::Server(server) => server.leases.first()?.until,
        View::Client(client) => client.held.first()?.valid_until,
        _ => return None,
    };
    let until = until.map(|local| w.true_time(node, local).as_micros() / 1_000);
    Some(json!({ "from": w.now().as_micros() / 1_000, "until": until }))
}
