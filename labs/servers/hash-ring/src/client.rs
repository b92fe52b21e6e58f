//! A minimal HTTP client for a registry, which can be `ring-server` or a real Consul.

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::header::{HOST, HeaderMap};
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use std::fmt;
use tokio::net::TcpStream;

const MAX_RESPONSE_BYTES: usize = 64 << 20;

/// A complete HTTP response.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Told {
    /// The HTTP status.
    pub status: u16,
    /// The value of `X-Consul-Index`, if the response has one.
    pub index: Option<u64>,
    /// The header fields.
    pub fields: HeaderMap,
    /// The body.
    pub body: Bytes,
}

impl Told {
    /// Returns a header's value, unless it's missing or isn't text.
    pub fn field(&self, name: &str) -> Option<&str> {
        self.fields.get(name)?.to_str().ok()
    }

    /// Returns the body as text, replacing any invalid UTF-8.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }
}

/// A failure to get a response. An error status isn't one of these.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ClientError(String);

impl fmt::Display for ClientError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ClientError {}

fn error(context: &str, err: impl fmt::Display) -> ClientError {
    ClientError(format!("{context}: {err}"))
}

/// A client that sends requests to one server, one at a time, over a connection that it reuses.
pub struct Client {
    address: String,
    token: Option<String>,
    /// The idle connection. A request takes it out, and only puts it back after a complete
    /// response.
    connection: Option<SendRequest<Full<Bytes>>>,
}

impl Client {
    /// Creates a client for the server at `host:port`. It doesn't connect until the first request.
    pub fn new(address: impl Into<String>) -> Client {
        Client {
            address: address.into(),
            token: None,
            connection: None,
        }
    }

    /// Sets the token to send as `X-Consul-Token`.
    pub fn with_token(mut self, token: Option<&str>) -> Client {
        self.token = token.map(str::to_string);
        self
    }

    /// Returns the server's `host:port`.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Sends a request and waits for the complete response. Dropping the future closes the
    /// connection.
    pub async fn ask(
        &mut self,
        method: &str,
        target: &str,
        body: impl Into<Bytes>,
    ) -> Result<Told, ClientError> {
        let mut request = Request::builder()
            .method(method)
            .uri(target)
            .header(HOST, &self.address);
        if let Some(token) = &self.token {
            request = request.header("X-Consul-Token", token);
        }
        let request = request
            .body(Full::new(body.into()))
            .map_err(|err| error("no such request", err))?;

        let mut sender = match self.connection.take() {
            Some(sender) if !sender.is_closed() => sender,
            _ => self.connect().await?,
        };
        sender
            .ready()
            .await
            .map_err(|err| error("the connection ended", err))?;

        let response = match sender.try_send_request(request).await {
            Ok(response) => response,
            // If we get the request back, the connection closed before it was sent, so it's safe to
            // retry.
            Err(mut err) => match err.take_message() {
                Some(request) => {
                    sender = self.connect().await?;
                    sender
                        .send_request(request)
                        .await
                        .map_err(|err| error("no answer", err))?
                }
                None => return Err(error("no answer", err.into_error())),
            },
        };

        let response = read_response(response).await?;
        self.connection = Some(sender);
        Ok(response)
    }

    async fn connect(&self) -> Result<SendRequest<Full<Bytes>>, ClientError> {
        let address = &self.address;
        let stream = TcpStream::connect(address)
            .await
            .map_err(|err| error(&format!("cannot reach {address}"), err))?;
        let _ = stream.set_nodelay(true);

        let (sender, connection) = handshake(TokioIo::new(stream))
            .await
            .map_err(|err| error("no connection", err))?;
        // This task ends when the sender is dropped, or when the server closes the connection.
        tokio::spawn(connection);
        Ok(sender)
    }
}

async fn read_response(response: Response<Incoming>) -> Result<Told, ClientError> {
    let status = response.status().as_u16();
    let index = response
        .headers()
        .get("x-consul-index")
        .and_then(|index| index.to_str().ok()?.parse().ok());

    let (head, body) = response.into_parts();
    let body = Limited::new(body, MAX_RESPONSE_BYTES)
        .collect()
        .await
        .map_err(|err| error("the answer has not arrived completely", err))?;
    Ok(Told {
        status,
        index,
        fields: head.headers,
        body: body.to_bytes(),
    })
}
