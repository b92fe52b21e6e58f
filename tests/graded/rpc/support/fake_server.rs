//! A fake server for the pool's tests, connected by in-memory pipes. Each command tells it how to
//! behave:
//!
//! | command | what the server does |
//! |---|---|
//! | `ECHO word delay…` | replies `+word` after a delay in ms. Its n-th arrival takes the n-th delay, or the last one |
//! | a delay of `never` | never replies, and reads nothing more on this connection |
//! | a delay of `close` | closes the connection |
//! | a delay of `junk` | sends a line that is not a frame, and then the reply |
//! | anything else | replies `-ERR` |

use dist_rpc::pool::Connect;
use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{
    AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader, DuplexStream, ReadBuf,
};

#[derive(Default)]
pub struct Stats {
    /// The number of connections opened so far.
    pub opened: usize,
    /// The number of connections that are open now.
    pub open: usize,
    /// The most connections that were ever open at the same time.
    pub most_open: usize,
    /// The commands that have arrived.
    pub commands: Vec<Vec<String>>,
    /// The server refuses this many connections before it accepts the next.
    pub refusals: usize,
}

#[derive(Clone, Default)]
pub struct FakeServer(Arc<Mutex<Stats>>);

impl FakeServer {
    pub fn stats(&self) -> MutexGuard<'_, Stats> {
        self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    /// Counts `inner` as an open connection until it is dropped.
    pub fn watch<S>(&self, inner: S) -> Watched<S> {
        let mut stats = self.stats();
        stats.opened += 1;
        stats.open += 1;
        stats.most_open = stats.most_open.max(stats.open);
        Watched { inner, server: self.clone(), empty_reads: 0 }
    }

    async fn serve(self, stream: DuplexStream) -> Option<()> {
        let mut stream = BufReader::new(stream);
        loop {
            let command = read_command(&mut stream).await?;
            let earlier = self.stats().commands.iter().filter(|other| **other == command).count();
            self.stats().commands.push(command.clone());
            let reply = match command.as_slice() {
                [echo, word, delays @ ..] if echo == "ECHO" => {
                    match delays.get(earlier).or(delays.last()).map_or("0", String::as_str) {
                        "never" => std::future::pending().await,
                        "close" => return None,
                        "junk" => format!("junk\r\n+{word}\r\n"),
                        delay => {
                            tokio::time::sleep(Duration::from_millis(delay.parse().ok()?)).await;
                            format!("+{word}\r\n")
                        }
                    }
                }
                _ => "-ERR\r\n".to_string(),
            };
            stream.write_all(reply.as_bytes()).await.ok()?;
        }
    }
}

/// Reads one command. Returns `None` at the end of the stream, or if the bytes aren't a command.
async fn read_command(stream: &mut BufReader<DuplexStream>) -> Option<Vec<String>> {
    let mut lines = stream.lines();
    let count: usize = lines.next_line().await.ok()??.strip_prefix('*')?.parse().ok()?;
    let mut command = Vec::new();
    for _ in 0..count {
        let length: usize = lines.next_line().await.ok()??.strip_prefix('$')?.parse().ok()?;
        command.push(lines.next_line().await.ok()?.filter(|word| word.len() == length)?);
    }
    Some(command)
}

impl Connect for FakeServer {
    type Stream = Watched<DuplexStream>;

    async fn connect(&self) -> io::Result<Self::Stream> {
        tokio::task::yield_now().await;
        if self.stats().refusals > 0 {
            self.stats().refusals -= 1;
            return Err(io::ErrorKind::ConnectionRefused.into());
        }
        // The pipe holds 8 bytes, so that a command and a long reply each take several writes.
        let (near, far) = tokio::io::duplex(8);
        tokio::spawn(self.clone().serve(far));
        Ok(self.watch(near))
    }
}

/// A stream that counts as an open connection until it's dropped, and stops a reader that ignores
/// EOF.
pub struct Watched<S> {
    inner: S,
    server: FakeServer,
    empty_reads: u32,
}

impl<S> Drop for Watched<S> {
    fn drop(&mut self) {
        self.server.stats().open -= 1;
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Watched<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        assert!(
            buffer.remaining() > 0,
            "`read` got an empty slice: give it room, or use `read_buf`"
        );
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.inner).poll_read(cx, buffer))?;
        self.empty_reads += u32::from(buffer.filled().len() == before);
        assert!(
            self.empty_reads < 100,
            "`read` returned 0 a hundred times, which means the stream has ended"
        );
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Watched<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_write(cx, bytes)
    }
    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(cx)
    }
    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}
