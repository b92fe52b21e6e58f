//! A minimal HTTP/1.1 server layer, with only what a learner's own browser needs.
//!
//! Each connection carries one request: call [`Request::read`], and then [`Response::write`].
//! There's no keep-alive and no chunked encoding. Any website can make a browser send requests to
//! localhost, so servers should check [`Request::has_local_host`] and
//! [`Request::is_same_origin_post`].

use percent_encoding::percent_decode_str;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

pub const HTML: &str = "text/html; charset=utf-8";
pub const SCRIPT: &str = "text/javascript; charset=utf-8";
pub const STYLE: &str = "text/css; charset=utf-8";
pub const JSON: &str = "application/json";

const MAX_HEADERS: usize = 100;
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
    ///
    /// Returns `None` if the client doesn't send anything. A browser opens connections ahead of
    /// time, and would take an error on one of those for the response to its next request.
    pub fn read(stream: &TcpStream) -> Result<Option<Self>, Response> {
        let bad_request = |message: &str| Response::text(400, message);
        let _ = stream.set_read_timeout(Some(IO_TIMEOUT));
        let _ = stream.set_write_timeout(Some(IO_TIMEOUT));

        let mut buffer = Vec::new();
        if !read_more(stream, &mut buffer) {
            return Ok(None);
        }
        let (mut request, body_len) = loop {
            if let Some(parsed) = Self::parse(&buffer).map_err(bad_request)? {
                break parsed;
            }
            if !read_more(stream, &mut buffer) {
                return Err(bad_request("the request was cut off"));
            }
            if buffer.len() > MAX_HEAD_BYTES {
                return Err(Response::text(431, "the request's headers are too long"));
            }
        };

        if body_len > MAX_BODY_BYTES {
            return Err(Response::text(413, "the body is too long"));
        }

        while request.body.len() < body_len {
            if !read_more(stream, &mut request.body) {
                return Err(bad_request("the body was cut off"));
            }
        }
        request.body.truncate(body_len);
        Ok(Some(request))
    }

    /// Returns the request at the start of `bytes` and its body's full length, or `None` if its
    /// headers aren't complete. The request has as much of the body as has arrived.
    fn parse(bytes: &[u8]) -> Result<Option<(Self, usize)>, &'static str> {
        let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
        let mut head = httparse::Request::new(&mut headers);
        let status = head
            .parse(bytes)
            .map_err(|_| "this is not an HTTP request")?;
        let httparse::Status::Complete(head_len) = status else {
            return Ok(None);
        };
        let header = |name: &str| {
            let header = head
                .headers
                .iter()
                .find(|header| header.name.eq_ignore_ascii_case(name))?;
            Some(String::from_utf8_lossy(header.value).into_owned())
        };

        let target = head.path.and_then(|target| target.split(['?', '#']).next());
        let path = percent_decode_str(target.unwrap_or_default())
            .decode_utf8()
            .ok()
            .filter(|path| path.starts_with('/') && !path.contains('\0'))
            .ok_or("the path is not valid")?;
        let body_len = header("content-length")
            .map_or(Ok(0), |length| length.parse())
            .map_err(|_| "the body's length is not a number")?;

        let request = Self {
            method: head.method.unwrap_or_default().to_owned(),
            path: path.into_owned(),
            host: header("host").unwrap_or_default(),
            origin: header("origin"),
            body: bytes[head_len..].to_vec(),
        };
        Ok(Some((request, body_len)))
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
    use std::net::TcpListener;

    fn parse_request(lines: &str) -> Request {
        let parsed = Request::parse(format!("{lines}\r\n\r\n").as_bytes());
        parsed.unwrap().expect("the request is complete").0
    }

    fn read_after_sending(bytes: &[u8]) -> Result<Option<Request>, Response> {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut client = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        client.write_all(bytes).unwrap();
        drop(client);
        Request::read(&listener.accept().unwrap().0)
    }

    #[test]
    fn an_unused_connection_gets_no_response() {
        assert!(matches!(read_after_sending(b""), Ok(None)));
        assert!(read_after_sending(b"GET / HT").is_err_and(|response| response.status == 400));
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
        assert_eq!(parse_request("GET /%2525/%zz HTTP/1.1").path, "/%25/%zz");
        for bad in ["/%00", "/%ff", "book.example:80"] {
            assert!(
                Request::parse(format!("GET {bad} HTTP/1.1\r\n\r\n").as_bytes()).is_err(),
                "{bad}"
            );
        }
    }
}
