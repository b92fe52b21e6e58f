//! Handles one HTTP request to the registry: reads its body, has the node run it, and builds the
//! response.

use super::unread::{MAX_UNCOUNTED_BYTES, UnreadLimit};
use crate::consul::{
    ConsulConfig, ConsulNode, Encoded, Filter, Refused, Reply, decode, encode, longest_body,
};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::{Body, Incoming};
use hyper::header::{ACCEPT, CONTENT_TYPE, HeaderName, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Request, Response, StatusCode};
use node::shell::{Asked, Shell};
use std::borrow::Cow;
use std::mem::take;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, watch};
use tokio::time::timeout;

const INDEX: HeaderName = HeaderName::from_static("x-consul-index");
const KNOWN_LEADER: HeaderName = HeaderName::from_static("x-consul-knownleader");
const LAST_CONTACT: HeaderName = HeaderName::from_static("x-consul-lastcontact");

/// The state that all connections share.
pub(super) struct Handler {
    pub shell: Shell<ConsulNode>,
    pub config: Arc<ConsulConfig>,
    pub body_timeout: Duration,
    pub unread: UnreadLimit,
    /// One permit for each byte of large request bodies that we're willing to read at a time.
    pub incoming: Semaphore,
    /// Becomes true when the server starts to shut down.
    pub stopping: watch::Receiver<bool>,
}

impl Handler {
    pub async fn handle(&self, request: Request<Incoming>) -> Response<Full<Bytes>> {
        let query = request.uri().query().unwrap_or_default();
        let parameter = |name: &str| {
            form_urlencoded::parse(query.as_bytes())
                .find_map(|(key, value)| (key == name).then(|| value.into_owned()))
        };
        let path = request.uri().path().trim_start_matches("/v1/");
        let filter = parameter("filter");
        let pretty = parameter("pretty").is_some();
        let result = match Filter::of(path, filter.as_deref()) {
            Ok(filter) => self.run_request(request).await.map(|reply| (reply, filter)),
            Err(err) => Err(err),
        };

        let identity = &self.config.identity;
        let encode_error = |err| {
            let reply = Reply {
                index: None,
                answer: Err(err),
            };
            encode(identity, &reply, None, false)
        };
        let mut encoded = match result {
            Ok((reply, filter)) => encode(identity, &reply, filter.as_ref(), pretty),
            Err(err) => encode_error(err),
        };

        if let Some(body) = self.unread.admit(take(&mut encoded.body)) {
            return to_response(encoded, body);
        }
        let mut overloaded = encode_error(Refused::new(
            503,
            "too many large responses are waiting for slow clients: try again later",
        ));
        let body = take(&mut overloaded.body).into();
        to_response(overloaded, body)
    }

    /// Decodes `request` and waits for the node's reply, or for the server to shut down.
    async fn run_request(&self, request: Request<Incoming>) -> Result<Reply, Refused> {
        let (head, body) = request.into_parts();
        let path = head.uri.path();
        let query = query_string(&head)?;
        let body = match head.method {
            Method::GET | Method::HEAD | Method::DELETE => Bytes::new(),
            _ => self.read_body(path, body).await?,
        };
        let op = decode(head.method.as_str(), path, &query, &body)?;

        let stopped = || Refused::new(503, "this server is stopping");
        match self.shell.ask(op).map_err(|_| stopped())? {
            Asked::Answered(reply) => Ok(reply),
            Asked::Waits(mut answers) => {
                let mut stopping = self.stopping.clone();
                tokio::select! {
                    biased;
                    answer = answers.next() => match answer {
                        Ok(Some(reply)) => Ok(reply),
                        _ => Err(stopped()),
                    },
                    _ = stopping.wait_for(|stop| *stop) => Err(stopped()),
                }
            }
        }
    }

    /// Reads a whole request body. One that may be large first waits for its permits, and that wait
    /// counts toward the timeout.
    async fn read_body(&self, path: &str, body: Incoming) -> Result<Bytes, Refused> {
        let limit = longest_body(path);
        let announced = body.size_hint().upper().unwrap_or(u64::MAX);
        let max_len = announced.min(limit as u64) as u32;
        let read_all = async {
            let _permit = if max_len as usize > MAX_UNCOUNTED_BYTES {
                self.incoming.acquire_many(max_len).await.ok()
            } else {
                None
            };
            Limited::new(body, limit).collect().await
        };

        match timeout(self.body_timeout, read_all).await {
            Ok(Ok(body)) => Ok(body.to_bytes()),
            Ok(Err(err)) if err.is::<LengthLimitError>() => Err(Refused::too_large(limit)),
            Ok(Err(err)) => Err(Refused::bad(format!(
                "the body has not arrived completely: {err}"
            ))),
            Err(_) => Err(Refused::new(408, "the body did not arrive in time")),
        }
    }
}

/// Returns the query string, taking into account the headers that Consul treats as parameters.
fn query_string(head: &Parts) -> Result<Cow<'_, str>, Refused> {
    for (name, feature) in [
        ("X-Consul-Namespace", "Namespaces"),
        ("X-Consul-Partition", "Partitions"),
    ] {
        if head
            .headers
            .get(name)
            .is_some_and(|value| !value.is_empty())
        {
            return Err(Refused::bad(format!(
                "Invalid header: {name:?} - {feature} are a Consul Enterprise feature"
            )));
        }
    }

    let query = head.uri.query().unwrap_or_default();
    let accepted = head.headers.get(ACCEPT).map(HeaderValue::as_bytes);
    let wants_text = accepted.is_some_and(|types| types.starts_with(b"text/plain"));
    // If a parameter appears twice, the first one wins.
    Ok(if wants_text {
        format!("format=text&{query}").into()
    } else {
        query.into()
    })
}

fn to_response(encoded: Encoded, body: Bytes) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::new(body));
    *response.status_mut() = StatusCode::from_u16(encoded.status).unwrap_or_default();

    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(encoded.kind));
    if let Some(index) = encoded.index {
        headers.insert(INDEX, HeaderValue::from(index));
        headers.insert(KNOWN_LEADER, HeaderValue::from_static("true"));
        headers.insert(LAST_CONTACT, HeaderValue::from_static("0"));
    }
    for (name, value) in encoded.fields {
        if let Ok(value) = HeaderValue::try_from(value) {
            headers.insert(name, value);
        }
    }
    response
}
