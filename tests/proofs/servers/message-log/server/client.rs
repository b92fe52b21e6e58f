//! A client that writes requests with `kafka-protocol`, and a server for it.

use bytes::{BufMut, Bytes, BytesMut};
use kafka_protocol::messages::ApiKey;
use kafka_protocol::protocol::{Decodable, Encodable};
use log_server::cluster::Place;
use log_server::net::{NetConfig, Server};
use std::path::Path;
use tempfile::TempDir;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, duplex};
use tokio::net::TcpStream;
use tokio::task::LocalSet;

/// The configuration of a server for tests.
pub fn config(data: Option<&Path>) -> NetConfig {
    NetConfig { data: data.map(Path::to_path_buf), ..NetConfig::default() }
}

/// Runs a test beside a server's tasks.
pub fn with_server<T>(data: Option<&Path>, test: impl AsyncFnOnce(Server) -> T) -> T {
    with(config(data), test)
}

/// Runs a test beside the tasks of a server with this configuration. They end with the test, as if the process were killed.
pub fn with<T>(config: NetConfig, test: impl AsyncFnOnce(Server) -> T) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    LocalSet::new().block_on(&runtime, async {
        let place = Place { host: "127.0.0.1".into(), port: 9092 };
        let server = Server::start(config, place).unwrap();
        server.ready().await;
        test(server).await
    })
}

/// Why a server with this configuration does not start.
pub fn refused(config: NetConfig) -> String {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    LocalSet::new().block_on(&runtime, async {
        let started = Server::start(config, Place::default());
        started.err().expect("the server does not start").to_string()
    })
}

/// A temporary folder, removed with it.
pub struct Folder(TempDir);

impl Folder {
    pub fn new(name: &str) -> Folder {
        Folder(TempDir::with_prefix(format!("workbook-log-{name}-")).unwrap())
    }

    pub fn path(&self) -> &Path {
        self.0.path()
    }
}

/// What a client writes to and reads from.
trait Stream: AsyncRead + AsyncWrite + Unpin {}
impl<S: AsyncRead + AsyncWrite + Unpin> Stream for S {}

pub struct Client {
    stream: Box<dyn Stream>,
    sent: i32,
}

impl Client {
    pub fn new(server: &Server) -> Client {
        let (stream, theirs) = duplex(1 << 16);
        let server = server.clone();
        tokio::task::spawn_local(async move { server.talk(theirs).await });
        Client { stream: Box::new(stream), sent: 0 }
    }

    /// A client of a server in another process, if it listens.
    pub async fn connect(port: u16) -> Option<Client> {
        let stream = TcpStream::connect(("127.0.0.1", port)).await.ok()?;
        Some(Client { stream: Box::new(stream), sent: 0 })
    }

    /// The answer to a request; `None` if the server goes away.
    pub async fn try_call<T: Decodable>(
        &mut self,
        kind: ApiKey,
        version: i16,
        request: &impl Encodable,
    ) -> Option<T> {
        let mut body = BytesMut::new();
        request.encode(&mut body, version).unwrap();
        let request = framed(kind as i16, version, 1, &body);
        self.stream.write_all(&request).await.ok()?;
        let mut answer = self.frame().await?.split_off(4);
        Some(T::decode(&mut answer, version).unwrap())
    }

    /// Sends a request; its answer is read later.
    pub async fn send(&mut self, kind: ApiKey, version: i16, request: &impl Encodable) {
        let mut body = BytesMut::new();
        request.encode(&mut body, version).unwrap();
        self.sent += 1;
        self.write(&framed(kind as i16, version, self.sent, &body)).await;
    }

    pub async fn write(&mut self, bytes: &[u8]) {
        self.stream.write_all(bytes).await.unwrap();
    }

    /// Sends nothing more, and waits until the server has closed too.
    pub async fn close(mut self) {
        self.stream.shutdown().await.unwrap();
        assert_eq!(self.frame().await, None);
    }

    /// The next answer, which must be the one to the last request.
    pub async fn answer<T: Decodable>(&mut self, version: i16) -> T {
        let mut body = self.frame().await.expect("the server has closed");
        let correlation = body.split_to(4);
        assert_eq!(correlation[..], self.sent.to_be_bytes());
        let answer = T::decode(&mut body, version).unwrap();
        assert!(body.is_empty(), "bytes behind the answer: {body:?}");
        answer
    }

    pub async fn call<T: Decodable>(
        &mut self,
        kind: ApiKey,
        version: i16,
        request: &impl Encodable,
    ) -> T {
        self.send(kind, version, request).await;
        self.answer(version).await
    }

    /// The next answer without its length; `None` if the server has closed the connection.
    pub async fn frame(&mut self) -> Option<Bytes> {
        let len = self.stream.read_i32().await.ok()?;
        let mut body = vec![0; usize::try_from(len).unwrap()];
        self.stream.read_exact(&mut body).await.ok()?;
        Some(body.into())
    }
}

/// A request with its header, from a client that calls itself `test`.
pub fn framed(kind: i16, version: i16, correlation: i32, body: &[u8]) -> Vec<u8> {
    let mut out = Vec::new();
    out.put_i32(14 + i32::try_from(body.len()).unwrap());
    out.put_i16(kind);
    out.put_i16(version);
    out.put_i32(correlation);
    out.put_i16(4);
    out.put_slice(b"test");
    out.put_slice(body);
    out
}
