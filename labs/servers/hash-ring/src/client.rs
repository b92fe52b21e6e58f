//! [`Client`]: sends requests to a registry, ours or a real Consul, over one connection that it
//! keeps.

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http1::{SendRequest, handshake};
use hyper::header::{HOST, HeaderMap};
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use std::fmt;
use tokio::net::TcpStream;

/// The longest accepted answer, in bytes.
const MAX_RESPONSE_BYTES: usize = 64 << 20;

/// An answer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Told {
    /// The HTTP status.
    pub status: u16,
    /// `X-Consul-Index`, if the answer has it.
    pub index: Option<u64>,
    /// The header fields.
    pub fields: HeaderMap,
    /// The body.
    pub body: Bytes,
}

impl Told {
    /// A header field, if the answer has it and it is text.
    pub fn field(&self, name: &str) -> Option<&str> {
        self.fields.get(name)?.to_str().ok()
    }

    /// The body as text.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }
}

/// Why there is no answer.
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

/// A client of one server. It sends one request after the other.
pub struct Client {
    address: String,
    token: Option<String>,
    connection: Option<SendRequest<Full<Bytes>>>,
}

impl Client {
    /// For the server at `host:port`. It connects with the first request.
    pub fn new(address: impl Into<String>) -> Client {
        Client {
            address: address.into(),
            token: None,
            connection: None,
        }
    }

    /// Sends this as `X-Consul-Token` from now on.
    pub fn with_token(mut self, token: Option<&str>) -> Client {
        self.token = token.map(str::to_string);
        self
    }

    /// The address of the server.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Sends a request, and waits for the whole answer. If the future is dropped, the connection is
    /// closed.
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
            // The server had closed the kept connection, so it has not received the request.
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
