//! Keeps other web sites away from a server on loopback.

use axum::extract::Request;
use axum::http::StatusCode;
use axum::http::header::{HOST, ORIGIN};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

/// Refuses a `Host` that is not this machine, because another site can point its own name at 127.0.0.1. Also refuses an `Origin`
/// that is not this server. The port may be any, because an SSH tunnel or `balance` may be in front.
pub async fn local_only(request: Request, next: Next) -> Response {
    let headers = request.headers();
    let host = headers.get(HOST).and_then(|host| host.to_str().ok());
    let host = host.unwrap_or_default().to_ascii_lowercase();
    let name = match host.rsplit_once(':') {
        Some((name, port)) if port.parse::<u16>().is_ok() => name,
        _ => &host,
    };
    let refusal = match headers.get(ORIGIN) {
        _ if !["127.0.0.1", "localhost", "[::1]"].contains(&name) => {
            "This server answers only at 127.0.0.1 or localhost."
        }
        Some(origin) if *origin != format!("http://{host}") => {
            "This server takes requests only from its own page."
        }
        _ => return next.run(request).await,
    };
    (StatusCode::FORBIDDEN, refusal).into_response()
}
