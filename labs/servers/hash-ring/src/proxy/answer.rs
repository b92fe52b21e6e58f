//! Relays a backend's response to the client. A small response is buffered first, so that the
//! request can still be retried if the backend fails. A larger one is streamed.

use super::Proxy;
use super::ahead::{self, ReadAhead, Streaming};
use super::exchange::InFlight;
use super::pool::Connection;
use bytes::Bytes;
use hash_ring::{Instance, Outcome};
use http_body_util::{Either, Full};
use hyper::body::{Body as HttpBody, Frame, Incoming, SizeHint};
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::{Response, StatusCode};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

/// A response body, either buffered or streamed.
pub(super) type Body = Either<Full<Bytes>, StreamedResponse>;

/// Creates a plain-text response that comes from the proxy itself.
pub(super) fn error_response(status: StatusCode, text: &'static str) -> Response<Body> {
    let mut response = Response::new(Either::Left(Full::new(Bytes::from_static(text.as_bytes()))));
    *response.status_mut() = status;
    let plain = HeaderValue::from_static("text/plain; charset=utf-8");
    response.headers_mut().insert(CONTENT_TYPE, plain);
    response
}

/// Turns a backend's response into the client's. If the body fails while we're still buffering it,
/// gives `in_flight` back, so that the caller can report the failure and retry.
pub(super) async fn relay(
    proxy: &Rc<Proxy>,
    response: Response<Incoming>,
    connection: Connection,
    backend: Instance,
    mut in_flight: InFlight,
) -> Result<Response<Body>, InFlight> {
    let (head, body) = response.into_parts();
    let is_event_stream = head
        .headers
        .get(CONTENT_TYPE)
        .is_some_and(|value| value.as_bytes().starts_with(b"text/event-stream"));
    let hold = if is_event_stream {
        Duration::ZERO
    } else {
        proxy.config.hold
    };

    let bytes = match ahead::read(body, proxy.config.answer_timeout, hold).await {
        ReadAhead::Complete(bytes) => bytes,
        ReadAhead::Streaming(body) => {
            let attempt = Some(Attempt {
                proxy: Rc::clone(proxy),
                connection,
                backend,
                in_flight,
            });
            return Ok(Response::from_parts(
                head,
                Either::Right(StreamedResponse { body, attempt }),
            ));
        }
        ReadAhead::Broken | ReadAhead::TimedOut => {
            proxy.pool.close_idle(&backend.id);
            return Err(in_flight);
        }
    };

    proxy.pool.put_idle(&backend, connection);
    in_flight.report(Outcome::Answered);
    Ok(Response::from_parts(head, Either::Left(Full::new(bytes))))
}

/// A response body that's being streamed. When it ends, it reports the outcome to the balancer, and
/// returns the connection to the pool unless it failed.
pub(super) struct StreamedResponse {
    body: Streaming,
    /// `None` once the outcome has been reported.
    attempt: Option<Attempt>,
}

/// What a request holds on to until its response has ended.
struct Attempt {
    proxy: Rc<Proxy>,
    connection: Connection,
    backend: Instance,
    in_flight: InFlight,
}

impl StreamedResponse {
    fn report_success(&mut self) {
        if let Some(mut attempt) = self.attempt.take() {
            attempt
                .proxy
                .pool
                .put_idle(&attempt.backend, attempt.connection);
            attempt.in_flight.report(Outcome::Answered);
        }
    }

    fn report_failure(&mut self) {
        if let Some(Attempt {
            proxy,
            connection: _broken,
            backend,
            mut in_flight,
        }) = self.attempt.take()
        {
            // The client already has the head, so we can't retry. If the balancer offers another
            // attempt, dropping `in_flight` abandons it.
            proxy.pool.close_idle(&backend.id);
            in_flight.report(Outcome::Failed);
        }
    }
}

impl HttpBody for StreamedResponse {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(cx));
        match &frame {
            Some(Ok(_)) if self.body.is_end_stream() => self.report_success(),
            Some(Ok(_)) => {}
            Some(Err(_)) => self.report_failure(),
            None => self.report_success(),
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
