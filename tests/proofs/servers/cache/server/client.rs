//! A server in this process, and a small client for it.

use cache_server::net::{NetConfig, Server};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};

/// Runs a test with a clock that jumps ahead when all tasks wait.
pub fn paused(test: impl Future<Output = ()>) {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .start_paused(true)
        .build();
    runtime.expect("a runtime starts").block_on(test);
}

/// With this clock, all other tasks run until they wait. Then the time passes at once.
pub async fn pass(time: Duration) {
    let never = std::future::pending::<()>();
    let _ = tokio::time::timeout(time, never).await;
}

/// A server without a socket.
pub fn server(config: NetConfig) -> Arc<Server> {
    Arc::new(Server::new(config))
}

/// A connection to it that buffers 64 KiB before the other side has to read.
pub fn connect(server: &Arc<Server>) -> Client<DuplexStream> {
    let (near, far) = duplex(64 << 10);
    let server = Arc::clone(server);
    tokio::spawn(async move { server.talk(far).await });
    Client { stream: near }
}

pub struct Client<S> {
    pub stream: S,
}

impl<S: AsyncReadExt + AsyncWriteExt + Unpin> Client<S> {
    pub async fn send(&mut self, bytes: impl AsRef<[u8]>) {
        let sent = self.stream.write_all(bytes.as_ref()).await;
        sent.expect("the server takes it");
    }

    /// Sends a request, and expects an answer.
    pub async fn ask(&mut self, bytes: impl AsRef<[u8]>, expected: impl AsRef<[u8]>) {
        self.send(bytes).await;
        self.hear(expected).await;
    }

    /// Reads as many bytes as are expected.
    pub async fn hear(&mut self, expected: impl AsRef<[u8]>) {
        let expected = expected.as_ref();
        let mut heard = vec![0; expected.len()];
        let whole = self.stream.read_exact(&mut heard).await;
        whole.expect("the server answers");
        assert!(heard == expected, "{}", heard.escape_ascii());
    }

    /// All bytes that arrive until the server closes the connection.
    pub async fn rest(&mut self) -> Vec<u8> {
        let mut heard = Vec::new();
        let ended = self.stream.read_to_end(&mut heard).await;
        ended.expect("the connection ends in order");
        heard
    }
}

/// A request that stores a value of this length.
pub fn set(key: &str, bytes: usize) -> Vec<u8> {
    let value = vec![b'x'; bytes];
    let line = format!("set {key} 0 0 {bytes}\r\n").into_bytes();
    [line, value, b"\r\n".to_vec()].concat()
}
