//! The proxy's TCP mode, which sends each connection to a backend chosen by the client's IP
//! address.

use super::Proxy;
use super::exchange::InFlight;
use hash_ring::{Outcome, Routed, hash_key};
use std::net::SocketAddr;
use std::rc::Rc;
use tokio::io::copy_bidirectional;
use tokio::net::TcpStream;

/// Copies bytes in both directions until both sides have closed, or one fails. We only try another
/// backend if connecting fails, because after that the backend may have acted on the client's
/// bytes.
pub(super) async fn tunnel(proxy: Rc<Proxy>, mut client: TcpStream, peer: SocketAddr) {
    let key = hash_key(peer.ip().to_string().as_bytes());
    let idempotent = false;
    let (mut in_flight, mut routed) = InFlight::begin(&proxy, key, idempotent);
    while let Some(Routed::Try { backend, .. }) = routed {
        let Ok(mut stream) = proxy.pool.open(&backend).await else {
            routed = in_flight.report(Outcome::NotSent);
            continue;
        };

        let _ = stream.set_nodelay(true);
        // An error ends this connection, but doesn't show that the backend is at fault.
        let _ = copy_bidirectional(&mut client, &mut stream).await;
        in_flight.report(Outcome::Answered);
        return;
    }
}
