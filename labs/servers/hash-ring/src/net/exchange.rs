//! Handles one HTTP request to the registry: reads its body, has the node run it, and builds the
//! response.

use super::shared::SharedResponses;
use super::unread::{MAX_UNCOUNTED_BYTES, UnreadLimit};
use crate::consul::{
    self, Answer, ConsulConfig, ConsulNode, Encoded, Filter, Refused, Reply, decode,
    decode_without_waiting, encode, longest_body,
};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::{Body, Incoming};
use hyper::header::{ACCEPT, CONTENT_TYPE, HeaderName, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Request, Response, StatusCode, Uri};
use node::shell::{Asked, Shell};
use std::mem::take;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Semaphore, watch};
use tokio::time::timeout;

const INDEX: HeaderName = HeaderName::from_static("x-consul-index");
const KNOWN_LEADER: HeaderName = HeaderName::from_static("x-consul-knownleader");
const LAST_CONTACT: HeaderName = HeaderName::from_static("x-consul-lastcontact");

/// New requests wait while this many writes and replies are queued behind the disk.
const MAX_QUEUED_EFFECTS: usize = 1024;

/// The state that all connections share.
pub(super) struct Handler {
    pub shell: Shell<ConsulNode>,
    pub config: Arc<ConsulConfig>,
    pub body_timeout: Duration,
    pub unread: UnreadLimit,
    pub shared: SharedResponses,
    /// One permit for each byte of large request bodies that we're willing to read at a time.
    pub incoming: Semaphore,
    /// Becomes true when the server starts to shut down.
    pub stopping: watch::Receiver<bool>,
}

/// The parameters that say how to encode a reply.
#[derive(Default)]
struct Format {
    filter: Option<Filter>,
    pretty: bool,
}

impl Format {
    fn parse(uri: &Uri) -> Result<Format, Refused> {
        let query = uri.query().unwrap_or_default();
        let parameter = |name: &str| {
            form_urlencoded::parse(query.as_bytes())
                .find_map(|(key, value)| (key == name).then(|| value.into_owned()))
        };
        let path = uri.path().trim_start_matches("/v1/");
        Ok(Format {
            filter: Filter::of(path, parameter("filter").as_deref())?,
            pretty: parameter("pretty").is_some(),
        })
    }
}

impl Handler {
    pub async fn handle(&self, request: Request<Incoming>) -> Response<Full<Bytes>> {
        let result = self.run_request(request).await;
        result.unwrap_or_else(|err| self.reject(err))
    }

    /// Decodes `request` and waits for the node's reply, or for the server to shut down.
    async fn run_request(
        &self,
        request: Request<Incoming>,
    ) -> Result<Response<Full<Bytes>>, Refused> {
        let (head, body) = request.into_parts();
        let format = Format::parse(&head.uri)?;
        let path = head.uri.path();
        let query = head.uri.query().unwrap_or_default();
        reject_enterprise_headers(&head)?;
        let body = match head.method {
            Method::GET | Method::HEAD | Method::DELETE => Bytes::new(),
            _ => self.read_body(path, body).await?,
        };

        let mut op = decode(head.method.as_str(), path, query, &body)?;
        if let consul::Request::AgentHealth { text, .. } = &mut op {
            // `Accept: text/plain` selects plain text, whatever the `format` parameter says.
            *text |= accepts_plain_text(&head);
        }

        self.shell.room(MAX_QUEUED_EFFECTS).await;
        let mut answers = match self.shell.ask(op).map_err(|_| stopped())? {
            Asked::Answered(reply) => return Ok(self.respond(&reply, &format)),
            Asked::Waits(answers) => answers,
        };

        let share = self.shared.join(&head.uri);
        let mut stopping = self.stopping.clone();
        let reply = tokio::select! {
            biased;
            answer = answers.next() => answer.ok().flatten().ok_or_else(stopped)?,
            _ = stopping.wait_for(|stop| *stop) => return Err(stopped()),
        };

        let read_again = async || match self.read_now(path, query).await {
            Ok(reply) => self.respond(&reply, &format),
            Err(err) => self.reject(err),
        };
        Ok(match reply.answer {
            Ok(Answer::WaitEnded { has_changed: true }) => share.response(read_again).await,
            // This query timed out. It mustn't share its response, because any identical queries
            // are still waiting for something newer.
            Ok(Answer::WaitEnded { has_changed: false }) => read_again().await,
            _ => self.respond(&reply, &format),
        })
    }

    /// Returns the current reply to a blocking query, without waiting for a change.
    async fn read_now(&self, path: &str, query: &str) -> Result<Reply, Refused> {
        let op = decode_without_waiting(path, query)?;
        match self.shell.ask(op).map_err(|_| stopped())? {
            Asked::Answered(reply) => Ok(reply),
            // The reply may show a change that isn't on disk yet.
            Asked::Waits(mut answers) => answers.next().await.ok().flatten().ok_or_else(stopped),
        }
    }

    fn respond(&self, reply: &Reply, format: &Format) -> Response<Full<Bytes>> {
        let identity = &self.config.identity;
        let mut encoded = encode(identity, reply, format.filter.as_ref(), format.pretty);
        match self.unread.admit(take(&mut encoded.body)) {
            Some(body) => to_response(encoded, body),
            // This message is too short to count toward the limit.
            None => self.reject(Refused::new(
                503,
                "too many large responses are waiting for slow clients: try again later",
            )),
        }
    }

    fn reject(&self, err: Refused) -> Response<Full<Bytes>> {
        let reply = Reply {
            index: None,
            answer: Err(err),
        };
        self.respond(&reply, &Format::default())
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

fn stopped() -> Refused {
    Refused::new(503, "this server is stopping")
}

fn reject_enterprise_headers(head: &Parts) -> Result<(), Refused> {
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
    Ok(())
}

/// Returns true if plain text is the first type in the `Accept` header.
fn accepts_plain_text(head: &Parts) -> bool {
    let accepted = head.headers.get(ACCEPT).map(HeaderValue::as_bytes);
    accepted.is_some_and(|types| types.starts_with(b"text/plain"))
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
