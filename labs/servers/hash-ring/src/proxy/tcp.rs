//! Without HTTP: a connection goes to one backend, which the address of its client determines.

use super::Proxy;
use super::exchange::InFlight;
use hash_ring::{Outcome, Routed, hash_key};
use std::net::SocketAddr;
use std::rc::Rc;
use tokio::io::copy_bidirectional;
use tokio::net::TcpStream;

/// Copies bytes in both directions until both sides have ended. The backend may have handled the
/// bytes that the client has sent. So another backend is tried only if no connection was
/// established.
pub(super) async fn tunnel(proxy: Rc<Proxy>, mut client: TcpStream, peer: SocketAddr) {
    let key = hash_key(peer.ip().to_string().as_bytes());
    let (mut in_flight, mut routed) = InFlight::begin(&proxy, key, false);
    while let Some(Routed::Try { backend, .. }) = routed {
        let Ok(mut stream) = proxy.pool.open(&backend).await else {
            routed = in_flight.report(Outcome::NotSent);
            continue;
        };

        let _ = stream.set_nodelay(true);
        // An error ends this connection, and says little about the backend.
        let _ = copy_bidirectional(&mut client, &mut stream).await;
        in_flight.report(Outcome::Answered);
        return;
    }
}
