//! Proxies one HTTP request: asks the balancer for a backend, sends the request there, and retries
//! for as long as the balancer says to. The probes of ejected backends are here too.

use super::ahead::{self, ReadAhead};
use super::answer::{Body, error_response};
use super::head::{has_valid_host, is_idempotent, rewrite_for_backend, strip_hop_by_hop};
use super::pool::{Connection, RequestBody};
use super::upgrade::Upgrade;
use super::upload::{Progress, Upload};
use super::{KeyBy, Proxy};
use bytes::Bytes;
use hash_ring::{GiveUp, Instance, Member, Outcome, RequestId, Route, Routed, hash_key};
use http_body_util::{Either, Full};
use hyper::body::Incoming;
use hyper::header::{HOST, HeaderValue};
use hyper::http::request;
use hyper::{Method, Request, Response, StatusCode, Version};
use node::shell::Asked;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;
use tokio::time::timeout;

/// A request that the balancer counts toward a backend's load until we report its outcome.
pub(super) struct InFlight {
    proxy: Rc<Proxy>,
    request: RequestId,
    /// True if the balancer has ordered an attempt whose outcome we haven't reported yet.
    is_pending: bool,
}

impl InFlight {
    /// Asks the balancer for the first backend.
    pub fn begin(proxy: &Rc<Proxy>, key: u64, idempotent: bool) -> (InFlight, Option<Routed>) {
        let request = proxy.new_request_id();
        let routed = proxy.decide(Route::Begin {
            request,
            key,
            idempotent,
        });
        let is_pending = matches!(routed, Some(Routed::Try { .. }));
        let in_flight = InFlight {
            proxy: Rc::clone(proxy),
            request,
            is_pending,
        };
        (in_flight, routed)
    }

    /// Reports the outcome of an attempt, and returns the balancer's next decision.
    pub fn report(&mut self, outcome: Outcome) -> Option<Routed> {
        let request = self.request;
        let routed = self.proxy.decide(Route::Ended { request, outcome });
        self.is_pending = matches!(routed, Some(Routed::Try { .. }));
        routed
    }
}

impl Drop for InFlight {
    /// Abandons the pending attempt, because the client disconnected or we can't retry.
    fn drop(&mut self) {
        if self.is_pending {
            self.report(Outcome::Abandoned);
        }
    }
}

/// A client's request, in a form that we can build each attempt from.
struct Outgoing {
    head: request::Parts,
    /// A streamed body. An attempt takes it, and only puts it back if nothing was sent.
    body: Option<RequestBody>,
    /// A buffered body, which can be sent any number of times.
    buffered: Option<Bytes>,
    progress: Progress,
    /// Set if the client asked for a WebSocket.
    upgrade: Option<Upgrade>,
}

impl Outgoing {
    /// Builds the request for the next attempt. Returns `None` if a streamed body is used up, or if
    /// there's no valid `Host` to send.
    fn next_request(&mut self, backend: &Instance) -> Option<Request<RequestBody>> {
        let body = match &self.buffered {
            Some(bytes) => Either::Left(Full::new(bytes.clone())),
            None => self.body.take()?,
        };
        let mut request = Request::from_parts(self.head.clone(), body);
        // An HTTP/1.0 client may omit `Host`, but HTTP/1.1 requires it (RFC 9112, section 3.2).
        if !request.headers().contains_key(HOST) {
            request.headers_mut().insert(HOST, host_header(backend)?);
        }
        Some(request)
    }
}

/// Proxies a client's request. Every failure becomes an error response.
pub(super) async fn handle(
    proxy: Rc<Proxy>,
    peer: SocketAddr,
    mut request: Request<Incoming>,
) -> Response<Body> {
    let upgrade = Upgrade::from_request(&mut request);
    let (mut head, body) = request.into_parts();
    if head.method == Method::CONNECT {
        return error_response(
            StatusCode::NOT_IMPLEMENTED,
            "this proxy does not support CONNECT",
        );
    }
    if !has_valid_host(&head) {
        return error_response(
            StatusCode::BAD_REQUEST,
            "a request must have exactly one Host field",
        );
    }

    let key = ring_key(&proxy.config.key, &head);
    rewrite_for_backend(&mut head, peer.ip());
    if upgrade.is_some() {
        Upgrade::set_headers(&mut head.headers);
    }

    // There's no point in holding back a stream that we can't send again anyway.
    let hold = if is_idempotent(&head.method) {
        proxy.config.hold
    } else {
        Duration::ZERO
    };
    let progress = Progress::new();
    let (buffered, body) = match ahead::read(body, proxy.config.head_timeout, hold).await {
        ReadAhead::Complete(bytes) => (Some(bytes), None),
        ReadAhead::Streaming(body) => (None, Some(Either::Right(Upload::new(body, &progress)))),
        ReadAhead::Broken => {
            return error_response(
                StatusCode::BAD_REQUEST,
                "the body has not arrived completely",
            );
        }
        ReadAhead::TimedOut => {
            return error_response(
                StatusCode::REQUEST_TIMEOUT,
                "the body did not arrive in time",
            );
        }
    };

    // A streamed body can't be sent twice, whatever the method.
    let idempotent = buffered.is_some() && is_idempotent(&head.method);
    let (in_flight, routed) = InFlight::begin(&proxy, key, idempotent);
    let outgoing = Outgoing {
        head,
        body,
        buffered,
        progress,
        upgrade,
    };
    send_with_retries(proxy, in_flight, routed, outgoing).await
}

fn ring_key(key_by: &KeyBy, head: &request::Parts) -> u64 {
    let header = match key_by {
        KeyBy::Path => None,
        KeyBy::Field(name) if name.eq_ignore_ascii_case("host") => head.headers.get(HOST),
        KeyBy::Field(name) => head.headers.get(name),
    };
    hash_key(header.map_or(head.uri.path().as_bytes(), |value| value.as_bytes()))
}

/// Follows the balancer's decisions, starting with `routed`, until there's a response.
async fn send_with_retries(
    proxy: Rc<Proxy>,
    mut in_flight: InFlight,
    mut routed: Option<Routed>,
    mut outgoing: Outgoing,
) -> Response<Body> {
    loop {
        let backend = match routed {
            Some(Routed::Try { backend, .. }) => backend,
            Some(Routed::GiveUp(reason)) => return give_up(reason),
            // We only get this after abandoning an attempt because of the client's body.
            Some(Routed::Finished) => {
                return error_response(
                    StatusCode::BAD_REQUEST,
                    "the body has not arrived completely",
                );
            }
            _ => {
                return error_response(StatusCode::SERVICE_UNAVAILABLE, "the balancer has stopped");
            }
        };

        let outcome = match attempt(&proxy, &backend, &mut outgoing).await {
            Ok((response, _)) if response.status() == StatusCode::SWITCHING_PROTOCOLS => {
                return match outgoing.upgrade.take() {
                    Some(upgrade) => upgrade.tunnel(response, in_flight),
                    None => {
                        error_response(StatusCode::BAD_GATEWAY, "the backend changed the protocol")
                    }
                };
            }
            Ok((response, connection)) => {
                match super::answer::relay(&proxy, response, connection, backend, in_flight).await {
                    Ok(response) => return response,
                    Err(returned) => in_flight = returned,
                }
                Outcome::Failed
            }
            Err(outcome) => outcome,
        };
        routed = in_flight.report(outcome);
    }
}

/// Sends the request to `backend`, and returns as soon as the response's head arrives. If a pooled
/// connection turns out to be unusable, moves on to the next one, and finally to a new one.
async fn attempt(
    proxy: &Proxy,
    backend: &Instance,
    outgoing: &mut Outgoing,
) -> Result<(Response<Incoming>, Connection), Outcome> {
    let mut request = outgoing.next_request(backend).ok_or(Outcome::Failed)?;
    loop {
        let idle = proxy.pool.take_idle(backend);
        let is_new = idle.is_none();
        let connection = match idle {
            Some(connection) => Ok(connection),
            None => proxy.pool.connect(backend).await,
        };
        let Ok(mut connection) = connection else {
            return Err(keep_unsent_body(outgoing, request));
        };

        // A response can arrive before its request is fully sent, so a pooled connection may still
        // be busy.
        let ready = timeout(proxy.config.connect_timeout, connection.ready()).await;
        if !matches!(ready, Ok(Ok(()))) {
            if is_new {
                return Err(keep_unsent_body(outgoing, request));
            }
            continue;
        }

        let send = connection.try_send_request(request);
        let stall_timeout = proxy.config.answer_timeout;
        match outgoing
            .progress
            .run_unless_stalled(stall_timeout, send)
            .await
        {
            Some(Ok(mut response)) => {
                strip_hop_by_hop(response.headers_mut());
                // The HTTP version is hop-by-hop too.
                *response.version_mut() = Version::HTTP_11;
                return Ok((response, connection));
            }
            Some(Err(mut err)) => match err.take_message() {
                // If we get the request back, the connection closed before it was sent.
                Some(unsent) if is_new => return Err(keep_unsent_body(outgoing, unsent)),
                Some(unsent) => request = unsent,
                None => {
                    // It isn't the backend's fault if the client didn't send its whole body.
                    let client_failed = outgoing.buffered.is_none() && err.into_error().is_user();
                    return Err(if client_failed {
                        Outcome::Abandoned
                    } else {
                        handle_backend_failure(proxy, backend)
                    });
                }
            },
            // It's the client that stalled. The backend has taken everything so far.
            None if outgoing.progress.waits_for_client() => return Err(Outcome::Abandoned),
            None => return Err(handle_backend_failure(proxy, backend)),
        }
    }
}

/// Formats the backend's address for a `Host` header, with brackets around an IPv6 address.
fn host_header(backend: &Instance) -> Option<HeaderValue> {
    let host = &backend.host;
    let port = backend.port;
    let host = if host.contains(':') {
        format!("[{host}]:{port}")
    } else {
        format!("{host}:{port}")
    };
    HeaderValue::try_from(host).ok()
}

/// Puts an unsent request's streamed body back for the next attempt.
fn keep_unsent_body(outgoing: &mut Outgoing, request: Request<RequestBody>) -> Outcome {
    if outgoing.buffered.is_none() {
        outgoing.body = Some(request.into_body());
    }
    Outcome::NotSent
}

/// Handles a failure after the backend may have received the request. If it crashed, all its pooled
/// connections would fail too, so we close them instead of trying each one.
fn handle_backend_failure(proxy: &Proxy, backend: &Instance) -> Outcome {
    proxy.pool.close_idle(&backend.id);
    Outcome::Failed
}

fn give_up(reason: GiveUp) -> Response<Body> {
    match reason {
        GiveUp::NoBackend => error_response(
            StatusCode::SERVICE_UNAVAILABLE,
            "there is no backend for this request",
        ),
        GiveUp::NotIdempotent => error_response(
            StatusCode::BAD_GATEWAY,
            "the backend failed, and may have handled the request",
        ),
        GiveUp::NoBudget => error_response(
            StatusCode::SERVICE_UNAVAILABLE,
            "the backend failed, and too many requests are being repeated already",
        ),
        GiveUp::TooManyTries => {
            error_response(StatusCode::BAD_GATEWAY, "several backends have failed")
        }
    }
}

/// Probes the ejected backends whenever the balancer asks for it.
pub(super) async fn run_probes(proxy: Rc<Proxy>) {
    let Ok(Asked::Waits(mut probes)) = proxy.shell.ask(Route::Serve) else {
        return;
    };
    while let Ok(Some(routed)) = probes.next().await {
        if let Routed::Probe(backend) = routed {
            let proxy = Rc::clone(&proxy);
            tokio::task::spawn_local(async move {
                let alive = is_reachable(&proxy, &backend).await;
                let backend: Member = backend.id;
                proxy.decide(Route::Probed { backend, alive });
            });
        }
    }
}

/// Returns true if the backend responds within the connect timeout, with any status. In TCP mode,
/// it only has to accept a connection.
async fn is_reachable(proxy: &Proxy, backend: &Instance) -> bool {
    if proxy.config.mode == super::Mode::Tcp {
        return proxy.pool.open(backend).await.is_ok();
    }

    let probe = async {
        let mut connection = proxy.pool.connect(backend).await.ok()?;
        let request = Request::head("/")
            .header(HOST, host_header(backend)?)
            .body(Either::Left(Full::default()))
            .ok()?;
        connection.send_request(request).await.ok()
    };
    timeout(proxy.config.connect_timeout, probe)
        .await
        .is_ok_and(|response| response.is_some())
}
