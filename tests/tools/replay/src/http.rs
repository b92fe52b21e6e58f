//! A minimal HTTP/1.1 server layer, with only what a learner's own browser needs.
//!
//! Each connection carries one request: call [`Request::read`], and then [`Response::write`].
//! There's no keep-alive and no chunked encoding. Any website can make a browser send requests to
//! localhost, so servers should check [`Request::has_local_host`] and
//! [`Request::is_same_origin_post`].

use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

pub const HTML: &str = "text/html; charset=utf-8";
pub const SCRIPT: &str = "text/javascript; charset=utf-8";
pub const STYLE: &str = "text/css; charset=utf-8";
pub const JSON: &str = "application/json";

/// The blank line between the headers and the body.
const END_OF_HEAD: &[u8] = b"\r\n\r\n";
/// The size limit for the request line and the headers.
const MAX_HEAD_BYTES: usize = 16 * 1024;
/// The size limit for a body. A path in the explorer can have a few hundred steps.
const MAX_BODY_BYTES: usize = 256 * 1024;
/// How long a single read or write can block.
const IO_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub struct Request {
    pub method: String,
    /// The percent-decoded path, without the query. It can still contain `..`.
    pub path: String,
    /// The `Host` header, or an empty string if there's none.
    pub host: String,
    pub origin: Option<String>,
    pub body: Vec<u8>,
}

#[derive(Debug)]
pub struct Response {
    pub status: u16,
    /// The `Content-Type`.
    pub content_type: &'static str,
    pub body: Vec<u8>,
    /// Send the headers without the body, in response to a `HEAD` request.
    pub head_only: bool,
}

impl Request {
    /// Reads one request. For a malformed or overlong request, the error is the response to send.
    pub fn read(stream: &TcpStream) -> Result<Self, Response> {
        let bad_request = |message: &str| Response::text(400, message);
        let _ = stream.set_read_timeout(Some(IO_TIMEOUT));
        let _ = stream.set_write_timeout(Some(IO_TIMEOUT));

        let mut buffer = Vec::new();
        let head_len = loop {
            if let Some(offset) = buffer
                .windows(END_OF_HEAD.len())
                .position(|bytes| bytes == END_OF_HEAD)
            {
                break offset;
            }
            if !read_more(stream, &mut buffer) {
                return Err(bad_request("the request was cut off"));
            }
            if buffer.len() > MAX_HEAD_BYTES {
                return Err(Response::text(431, "the request's headers are too long"));
            }
        };

        let head = std::str::from_utf8(&buffer[..head_len])
            .map_err(|_| bad_request("the request is not text"))?;
        let mut request =
            Self::parse(head).ok_or_else(|| bad_request("this is not an HTTP request"))?;
        let body_len: usize = header(head, "content-length")
            .map_or(Ok(0), str::parse)
            .map_err(|_| bad_request("the body's length is not a number"))?;
        if body_len > MAX_BODY_BYTES {
            return Err(Response::text(413, "the body is too long"));
        }

        // Part of the body may have arrived together with the headers.
        request.body = buffer[head_len + END_OF_HEAD.len()..].to_vec();
        while request.body.len() < body_len {
            if !read_more(stream, &mut request.body) {
                return Err(bad_request("the body was cut off"));
            }
        }
        request.body.truncate(body_len);
        Ok(request)
    }

    /// Parses the request line and the headers, and leaves the body empty.
    fn parse(head: &str) -> Option<Self> {
        let mut request_line = head.lines().next()?.split(' ');
        let method = request_line.next()?;
        let target = request_line.next()?;
        let version = request_line.next()?;
        if !version.starts_with("HTTP/1.") || !target.starts_with('/') {
            return None;
        }

        Some(Self {
            method: method.to_owned(),
            path: percent_decode(target.split(['?', '#']).next()?)?,
            host: header(head, "host").unwrap_or_default().to_owned(),
            origin: header(head, "origin").map(str::to_owned),
            body: Vec::new(),
        })
    }

    /// Returns true if the `Host` header names this machine. Any port is fine, since a tunnel can
    /// change it.
    pub fn has_local_host(&self) -> bool {
        let name = match self.host.rsplit_once(':') {
            Some((name, port)) if port.chars().all(|ch| ch.is_ascii_digit()) => name,
            _ => &self.host,
        };
        matches!(name, "127.0.0.1" | "localhost" | "[::1]")
    }

    /// Returns true if this is a `POST` from one of this server's own pages, not from another site.
    pub fn is_same_origin_post(&self) -> bool {
        self.method == "POST" && self.origin.as_deref() == Some(&format!("http://{}", self.host))
    }
}

/// Appends the next chunk of `stream` to `buffer`. Returns false if the stream ended or failed.
fn read_more(mut stream: &TcpStream, buffer: &mut Vec<u8>) -> bool {
    let mut chunk = [0; 4096];
    let len = stream.read(&mut chunk).unwrap_or(0);
    buffer.extend_from_slice(&chunk[..len]);
    len > 0
}

fn header<'h>(head: &'h str, name: &str) -> Option<&'h str> {
    head.lines().skip(1).find_map(|line| {
        let (key, value) = line.split_once(':')?;
        key.eq_ignore_ascii_case(name).then(|| value.trim())
    })
}

/// Decodes `%XX` escapes. Returns `None` if one is malformed, or if the result isn't UTF-8 or
/// contains a NUL.
fn percent_decode(text: &str) -> Option<String> {
    let mut decoded = Vec::with_capacity(text.len());
    let mut bytes = text.bytes();
    while let Some(byte) = bytes.next() {
        if byte == b'%' {
            let high = char::from(bytes.next()?).to_digit(16)?;
            let low = char::from(bytes.next()?).to_digit(16)?;
            decoded.push(u8::try_from(high * 16 + low).ok()?);
        } else {
            decoded.push(byte);
        }
    }
    String::from_utf8(decoded)
        .ok()
        .filter(|path| !path.contains('\0'))
}

impl Response {
    pub fn new(status: u16, content_type: &'static str, body: impl Into<Vec<u8>>) -> Self {
        Self {
            status,
            content_type,
            body: body.into(),
            head_only: false,
        }
    }

    pub fn text(status: u16, message: &str) -> Self {
        Self::new(status, "text/plain; charset=utf-8", format!("{message}\n"))
    }

    /// Sends the response. Errors are ignored, because the browser is free to disconnect.
    pub fn write(&self, mut stream: &TcpStream) {
        let head = head(
            self.status,
            self.content_type,
            &format!("Content-Length: {}\r\n", self.body.len()),
        );
        let body: &[u8] = if self.head_only { &[] } else { &self.body };
        let _ = stream
            .write_all(head.as_bytes())
            .and_then(|()| stream.write_all(body));
        let _ = stream.flush();
    }
}

/// Formats a response's status line and headers. Each line in `extra_headers` must end in `\r\n`.
/// The content security policy keeps pages from loading anything from another host.
pub fn head(status: u16, content_type: &str, extra_headers: &str) -> String {
    let reason = match status {
        200 => "OK",
        400 => "Bad Request",
        403 => "Forbidden",
        404 => "Not Found",
        405 => "Method Not Allowed",
        413 => "Content Too Large",
        421 => "Misdirected Request",
        431 => "Request Header Fields Too Large",
        502 => "Bad Gateway",
        _ => "Service Unavailable",
    };
    format!(
        "HTTP/1.1 {status} {reason}\r\n\
         Content-Type: {content_type}\r\n\
         {extra_headers}\
         Cache-Control: no-cache\r\n\
         X-Content-Type-Options: nosniff\r\n\
         Referrer-Policy: no-referrer\r\n\
         Content-Security-Policy: default-src 'self' 'unsafe-inline' data:; \
         frame-ancestors 'self'; form-action 'self'\r\n\
         Connection: close\r\n\r\n"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_request(lines: &str) -> Request {
        Request::parse(lines).expect("it is a request")
    }

    #[test]
    fn accepts_only_local_host_names() {
        for (host, is_local) in [
            ("127.0.0.1:4173", true),
            ("localhost:8080", true),
            ("localhost", true),
            ("[::1]:4173", true),
            ("book.example:4173", false),
            ("127.0.0.1.book.example", false),
            ("localhost:80@book.example", false),
            ("", false),
        ] {
            assert_eq!(
                parse_request(&format!("GET / HTTP/1.1\r\nHost: {host}")).has_local_host(),
                is_local,
                "{host}"
            );
        }
    }

    #[test]
    fn rejects_a_post_from_another_origin() {
        let own = parse_request(
            "POST /.lab/hint HTTP/1.1\r\nHost: localhost:1\r\nOrigin: http://localhost:1",
        );
        assert!(own.is_same_origin_post());
        for other in ["http://book.example", "http://localhost:2", "null"] {
            let post = parse_request(&format!(
                "POST / HTTP/1.1\r\nHost: localhost:1\r\nOrigin: {other}"
            ));
            assert!(!post.is_same_origin_post(), "{other}");
        }
        assert!(!parse_request("POST / HTTP/1.1\r\nHost: localhost:1").is_same_origin_post());
    }

    #[test]
    fn a_path_is_decoded_once() {
        assert_eq!(
            parse_request("GET /a%20b/%2e%2e?x=1 HTTP/1.1").path,
            "/a b/.."
        );
        for bad in ["/%", "/%zz", "/%00", "/%ff"] {
            assert!(
                Request::parse(&format!("GET {bad} HTTP/1.1")).is_none(),
                "{bad}"
            );
        }
    }
}
