//! Proxies WebSocket connections. The handshake is forwarded like any other request, and if the
//! backend accepts it, both connections become a tunnel for raw bytes.

use super::answer::Body;
use super::exchange::InFlight;
use bytes::Bytes;
use hash_ring::Outcome;
use http_body_util::{Either, Full};
use hyper::body::Incoming;
use hyper::header::{CONNECTION, HeaderMap, HeaderValue, UPGRADE};
use hyper::upgrade::OnUpgrade;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use tokio::io::copy_bidirectional;

const WEBSOCKET: HeaderValue = HeaderValue::from_static("websocket");
const CONNECTION_UPGRADE: HeaderValue = HeaderValue::from_static("upgrade");

/// A client's pending request to switch to WebSocket.
pub(super) struct Upgrade {
    client: OnUpgrade,
}

impl Upgrade {
    /// Returns the upgrade if `request` asks for WebSocket. We ignore upgrades to other protocols
    /// and respond over HTTP, as RFC 9110 allows.
    pub fn from_request(request: &mut Request<Incoming>) -> Option<Upgrade> {
        let has_token = |name, token: &str| {
            request
                .headers()
                .get_all(name)
                .iter()
                .filter_map(|value| value.to_str().ok())
                .flat_map(|value| value.split(','))
                .any(|item| item.trim().eq_ignore_ascii_case(token))
        };
        let is_websocket = has_token(CONNECTION, "upgrade") && has_token(UPGRADE, "websocket");
        is_websocket.then(|| Upgrade {
            client: hyper::upgrade::on(request),
        })
    }

    /// Adds the upgrade headers back to a request or a response. They're hop-by-hop, so they were
    /// stripped.
    pub fn set_headers(headers: &mut HeaderMap) {
        headers.insert(CONNECTION, CONNECTION_UPGRADE);
        headers.insert(UPGRADE, WEBSOCKET);
    }

    /// Takes the backend's `101 Switching Protocols`, and returns the response for the client. A
    /// new task then copies bytes in both directions until both sides have closed.
    pub fn tunnel(self, response: Response<Incoming>, mut in_flight: InFlight) -> Response<Body> {
        let (mut head, _body) = response.into_parts();
        // hyper keeps the handle for the upgrade in the response's extensions.
        let mut upgradable = Response::new(());
        std::mem::swap(upgradable.extensions_mut(), &mut head.extensions);
        let backend = hyper::upgrade::on(&mut upgradable);

        tokio::task::spawn_local(async move {
            if let (Ok(client), Ok(backend)) = tokio::join!(self.client, backend) {
                let mut client = TokioIo::new(client);
                let mut backend = TokioIo::new(backend);
                // An error ends this connection, but doesn't show that the backend is at fault.
                let _ = copy_bidirectional(&mut client, &mut backend).await;
            }
            in_flight.report(Outcome::Answered);
        });

        Upgrade::set_headers(&mut head.headers);
        Response::from_parts(head, Either::Left(Full::new(Bytes::new())))
    }
}
