//! Checks and rewrites the heads of the messages that the proxy forwards.

use hyper::header::{
    CONNECTION, EXPECT, HOST, HeaderMap, HeaderName, HeaderValue, PROXY_AUTHENTICATE,
    PROXY_AUTHORIZATION, TE, TRAILER, TRANSFER_ENCODING, UPGRADE,
};
use hyper::http::request;
use hyper::{Method, Uri, Version};
use std::net::IpAddr;

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
/// The headers that only apply to one connection, which we don't forward.
const HOP_BY_HOP: [HeaderName; 10] = [
    CONNECTION,
    PROXY_AUTHENTICATE,
    PROXY_AUTHORIZATION,
    TE,
    TRAILER,
    TRANSFER_ENCODING,
    UPGRADE,
    EXPECT,
    HeaderName::from_static("keep-alive"),
    HeaderName::from_static("proxy-connection"),
];

/// Removes the [`HOP_BY_HOP`] headers, and any others that `Connection` names.
pub(super) fn strip_hop_by_hop(headers: &mut HeaderMap) {
    if headers.contains_key(CONNECTION) {
        let named: Vec<HeaderName> = headers
            .get_all(CONNECTION)
            .iter()
            .filter_map(|value| value.to_str().ok())
            .flat_map(|value| value.split(','))
            .filter_map(|name| name.trim().parse().ok())
            .collect();
        for name in named {
            headers.remove(name);
        }
    }
    for name in &HOP_BY_HOP {
        headers.remove(name);
    }
}

/// Returns true if the request has exactly one `Host` header, or has none and is HTTP/1.0 (RFC
/// 9112, section 3.2).
pub(super) fn has_valid_host(head: &request::Parts) -> bool {
    match head.headers.get_all(HOST).iter().count() {
        0 => head.version < Version::HTTP_11,
        count => count == 1,
    }
}

/// Prepares a client's request for a backend, and appends `client_ip` to `X-Forwarded-For`.
pub(super) fn rewrite_for_backend(head: &mut request::Parts, client_ip: IpAddr) {
    let chunked = head.headers.contains_key(TRANSFER_ENCODING);
    strip_hop_by_hop(&mut head.headers);
    if chunked {
        // Without this header, hyper assumes that a GET has no body.
        let chunked = HeaderValue::from_static("chunked");
        head.headers.insert(TRANSFER_ENCODING, chunked);
    }
    head.version = Version::HTTP_11;

    // A request to a proxy may have an absolute URL. The backend gets only the path, with the host
    // in `Host`.
    if let Some(authority) = head.uri.authority() {
        let host = authority.as_str().rsplit('@').next().unwrap_or_default();
        if let Ok(host) = HeaderValue::from_str(host) {
            head.headers.insert(HOST, host);
        }
        let path = head.uri.path_and_query().cloned();
        head.uri = path.map_or_else(|| Uri::from_static("/"), Uri::from);
    }

    let client_ip = client_ip.to_string();
    let addresses: Vec<&str> = head
        .headers
        .get_all(FORWARDED_FOR)
        .iter()
        .filter_map(|value| value.to_str().ok())
        .chain([client_ip.as_str()])
        .collect();
    if let Ok(addresses) = HeaderValue::try_from(addresses.join(", ")) {
        head.headers.insert(FORWARDED_FOR, addresses);
    }
}

/// Returns true if the method is idempotent (RFC 9110, section 9.2.2).
pub(super) fn is_idempotent(method: &Method) -> bool {
    matches!(
        *method,
        Method::GET | Method::HEAD | Method::PUT | Method::DELETE | Method::OPTIONS | Method::TRACE
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rewriting_strips_hop_by_hop_headers_and_adds_the_client() {
        let request = hyper::Request::builder()
            .uri("http://me@elsewhere/path?query")
            .header("Connection", "close, X-Mine")
            .header("Keep-Alive", "timeout=5")
            .header("X-Mine", "1")
            .header("X-Kept", "2")
            .header("X-Forwarded-For", "10.0.0.1")
            .header("X-Forwarded-For", "10.0.0.2");
        let (mut head, ()) = request.body(()).expect("a request").into_parts();
        rewrite_for_backend(&mut head, IpAddr::from([127, 0, 0, 1]));

        assert_eq!(head.uri, "/path?query");
        let names: Vec<&str> = head.headers.keys().map(HeaderName::as_str).collect();
        assert_eq!(names, ["x-kept", "x-forwarded-for", "host"]);
        assert_eq!(head.headers[HOST], "elsewhere");
        let expected = "10.0.0.1, 10.0.0.2, 127.0.0.1";
        assert_eq!(head.headers[FORWARDED_FOR], expected);
    }

    #[test]
    fn a_request_names_its_host_once() {
        let is_valid = |version, hosts: &[&str]| {
            let mut request = hyper::Request::get("/").version(version);
            for host in hosts {
                request = request.header("Host", *host);
            }
            let (head, ()) = request.body(()).expect("a request").into_parts();
            has_valid_host(&head)
        };
        assert!(is_valid(Version::HTTP_11, &["a"]) && is_valid(Version::HTTP_10, &[]));
        assert!(!is_valid(Version::HTTP_11, &[]) && !is_valid(Version::HTTP_11, &["a", "b"]));
    }

    #[test]
    fn a_chunked_request_stays_chunked() {
        let request = hyper::Request::get("/").header("Transfer-Encoding", "chunked");
        let (mut head, ()) = request.body(()).expect("a request").into_parts();
        rewrite_for_backend(&mut head, IpAddr::from([127, 0, 0, 1]));
        assert_eq!(head.headers[TRANSFER_ENCODING], "chunked");
    }

    #[test]
    fn post_patch_and_connect_are_not_idempotent() {
        assert!(is_idempotent(&Method::GET) && is_idempotent(&Method::PUT));
        assert!(!is_idempotent(&Method::POST) && !is_idempotent(&Method::PATCH));
        assert!(!is_idempotent(&Method::CONNECT));
    }
}
