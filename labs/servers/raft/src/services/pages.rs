//! The plain HTTP endpoints on the client port: `/health`, `/version` and `/metrics`, in etcd's
//! formats.

use super::super::api::{KeyRange, Range};
use super::super::config::VERSION;
use super::super::request::{Answer, Header, Request, Status};
use super::Service;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::time::timeout;
use tonic::body::Body;
use tonic::codegen::http::{Method, Response, StatusCode, Version, header, request::Parts};
use tonic::service::AxumBody;

/// A member is unhealthy if a read takes longer than this.
const HEALTH_READ_TIMEOUT: Duration = Duration::from_secs(1);
const TEXT: &str = "text/plain; charset=utf-8";

/// Serves the HTTP endpoints, and counts the results of `/health` for `/metrics`.
#[derive(Clone)]
pub struct Pages {
    service: Service,
    health_successes: Arc<AtomicU64>,
    health_failures: Arc<AtomicU64>,
}

impl Pages {
    /// Creates the endpoints for the member behind `service`.
    pub fn new(service: Service) -> Self {
        Pages {
            service,
            health_successes: Arc::default(),
            health_failures: Arc::default(),
        }
    }

    /// Responds to a request that isn't gRPC.
    pub async fn answer(&self, head: &Parts) -> Response<Body> {
        let is_missing_host =
            head.version == Version::HTTP_11 && !head.headers.contains_key(header::HOST);
        if is_missing_host {
            let mut response = page(
                StatusCode::BAD_REQUEST,
                TEXT,
                "400 Bad Request: missing required Host header".into(),
            );
            let close = header::HeaderValue::from_static("close");
            response.headers_mut().insert(header::CONNECTION, close);
            return response;
        }

        let path = head.uri.path();
        if head.method != Method::GET && matches!(path, "/health" | "/version") {
            let mut response = page(
                StatusCode::METHOD_NOT_ALLOWED,
                TEXT,
                "Method Not Allowed\n".into(),
            );
            let get = header::HeaderValue::from_static("GET");
            response.headers_mut().insert(header::ALLOW, get);
            return response;
        }

        match path {
            "/health" => self.health().await,
            "/version" => {
                let text =
                    format!("{{\"etcdserver\":\"{VERSION}\",\"etcdcluster\":\"{VERSION}\"}}");
                page(StatusCode::OK, "application/json", text)
            }
            "/metrics" => self.metrics().await,
            _ => page(StatusCode::NOT_FOUND, TEXT, not_found_text(path)),
        }
    }

    async fn health(&self) -> Response<Body> {
        if self.is_healthy().await {
            self.health_successes.fetch_add(1, Ordering::Relaxed);
            return page(StatusCode::OK, TEXT, "{\"health\":\"true\"}".into());
        }
        self.health_failures.fetch_add(1, Ordering::Relaxed);
        page(
            StatusCode::SERVICE_UNAVAILABLE,
            TEXT,
            "{\"health\":\"false\"}\n".into(),
        )
    }

    /// Returns true if there are no alarms, a leader is known, and a read succeeds in time.
    async fn is_healthy(&self) -> bool {
        let Some((_, status)) = self.status().await else {
            return false;
        };
        let read = Range {
            keys: KeyRange::one("health"),
            // A learner rejects linearizable reads.
            serializable: status.is_learner,
            ..Range::default()
        };
        let read = timeout(HEALTH_READ_TIMEOUT, self.service.ask(Request::Range(read)));
        status.alarms.is_empty() && status.leader != 0 && matches!(read.await, Ok(Ok(_)))
    }

    async fn status(&self) -> Option<(Header, Status)> {
        match self.service.ask(Request::Status).await {
            Ok((header, Answer::Status(status))) => Some((header, status)),
            _ => None,
        }
    }

    async fn metrics(&self) -> Response<Body> {
        let Some((header, status)) = self.status().await else {
            return page(
                StatusCode::SERVICE_UNAVAILABLE,
                TEXT,
                "the server is stopping\n".into(),
            );
        };

        let successes = self.health_successes.load(Ordering::Relaxed);
        let failures = self.health_failures.load(Ordering::Relaxed);
        page(
            StatusCode::OK,
            "text/plain; version=0.0.4; charset=utf-8",
            render_metrics(header, &status, successes, failures),
        )
    }
}

/// Returns each gauge's name, help text and value. The names are etcd's, without the prefix
/// `etcd_`.
fn gauges(header: Header, status: &Status) -> [(&'static str, &'static str, u64); 11] {
    let is_leader = status.leader == header.member;
    let revision = header.revision as u64;
    let compacted = status.compacted as u64;
    [
        (
            "server_has_leader",
            "1 if a leader is known",
            u64::from(status.leader != 0),
        ),
        (
            "server_is_leader",
            "1 if this member leads",
            u64::from(is_leader),
        ),
        (
            "server_is_learner",
            "1 if this member has no vote",
            u64::from(status.is_learner),
        ),
        (
            "server_proposals_committed_total",
            "The last committed entry",
            status.committed,
        ),
        (
            "server_proposals_applied_total",
            "The last applied entry",
            status.applied,
        ),
        (
            "server_quota_backend_bytes",
            "Bytes that the keys may take",
            status.quota,
        ),
        (
            "mvcc_db_total_size_in_bytes",
            "Bytes that the keys take",
            status.size,
        ),
        (
            "mvcc_db_total_size_in_use_in_bytes",
            "Bytes that the keys take",
            status.size,
        ),
        (
            "debugging_mvcc_keys_total",
            "Keys, deleted ones included",
            status.keys,
        ),
        (
            "debugging_mvcc_current_revision",
            "The last change",
            revision,
        ),
        (
            "debugging_mvcc_compact_revision",
            "The first revision that can be read",
            compacted,
        ),
    ]
}

/// Renders all the metrics in Prometheus's text format.
fn render_metrics(
    header: Header,
    status: &Status,
    health_successes: u64,
    health_failures: u64,
) -> String {
    let counters = [
        (
            "server_health_success",
            "How often the member was healthy when asked",
            health_successes,
        ),
        (
            "server_health_failures",
            "How often it was not",
            health_failures,
        ),
    ];

    let mut text = String::new();
    let mut add = |kind: &str, name: &str, help: &str, label: &str, value: u64| {
        let name = format!("etcd_{name}");
        text += &format!("# HELP {name} {help}.\n# TYPE {name} {kind}\n{name}{label} {value}\n");
    };
    for (name, help, value) in gauges(header, status) {
        add("gauge", name, help, "", value);
    }
    for (name, help, value) in counters {
        add("counter", name, help, "", value);
    }

    // These two carry their information in a label, and always have the value 1.
    let version = format!("{{server_version=\"{VERSION}\"}}");
    add(
        "gauge",
        "server_version",
        "The version of the API",
        &version,
        1,
    );
    let id = format!("{{server_id=\"{:x}\"}}", header.member);
    add(
        "gauge",
        "server_id",
        "This member's id in hexadecimal digits",
        &id,
        1,
    );
    text
}

fn not_found_text(path: &str) -> String {
    let mut text = String::from("404 page not found\n");
    // etcd does serve these paths, so explain why we don't.
    if ["/v3", "/debug/", "/config/"]
        .iter()
        .any(|prefix| path.starts_with(prefix))
    {
        text += &format!(
            "raft-server does not serve {path}: over HTTP it has /health, /version and /metrics, \
             and keys over gRPC only\n"
        );
    }
    text
}

fn page(status: StatusCode, content_type: &'static str, text: String) -> Response<Body> {
    let mut response = Response::new(Body::new(AxumBody::from(text)));
    *response.status_mut() = status;
    let content_type = header::HeaderValue::from_static(content_type);
    response
        .headers_mut()
        .insert(header::CONTENT_TYPE, content_type);
    response
}
