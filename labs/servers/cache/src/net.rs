//! The cache server's threads and sockets.
//!
//! Each worker thread has its own event loop, and they all share one [`SharedStore`]. [`run`] hands
//! new connections to the workers in turn, and a connection never moves. It reads whatever has
//! arrived, executes every complete request, and writes the responses together, so sixteen
//! pipelined requests cost one read and one write. That loop is in `net/connection.rs`.
//!
//! # Limits
//!
//! The items use at most [`StoreConfig::memory`], including all overhead. An idle connection has no
//! buffer. Incomplete requests and unread responses share a budget of [`NetConfig::buffers_max`]. A
//! connection that stalls in a long request or a response for [`NetConfig::patience`] is closed.

mod connection;

use crate::serve::Shelf;
use crate::shared::SharedStore;
use cache::{Clock, Key, PolicyKind, Stats, Store, StoreConfig, Tick};
use connection::Connection;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, AtomicUsize, Ordering::Relaxed};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;
use tokio::time::{Instant, interval, sleep, timeout};

/// The configuration of the server.
#[derive(Clone, Debug)]
pub struct NetConfig {
    /// The configuration of the store that all threads share.
    pub store: StoreConfig,
    /// The number of threads that serve clients.
    pub threads: usize,
    /// The maximum number of open connections.
    pub clients_max: usize,
    /// How long a client may stall in the middle of a long request, or leave a response unread.
    pub patience: Duration,
    /// How many bytes incomplete requests and unread responses may use, across all connections.
    pub buffers_max: usize,
}

impl Default for NetConfig {
    fn default() -> Self {
        NetConfig {
            store: StoreConfig {
                policy: PolicyKind::S3Fifo,
                ..StoreConfig::default()
            },
            threads: 2,
            clients_max: 10_100,
            patience: Duration::from_secs(10),
            buffers_max: 64 << 20,
        }
    }
}

/// How long we wait for a write at shutdown, or when we turn a client away.
const FINAL_WRITE_TIMEOUT: Duration = Duration::from_secs(1);

/// Serves the clients of `listener` until `shutdown` completes, and then gives them a second to
/// read any partly written responses. Fails if the worker threads can't be created.
pub async fn run(
    listener: TcpListener,
    config: NetConfig,
    shutdown: impl Future,
) -> io::Result<()> {
    let threads = config.threads.max(1);
    let server = Arc::new(Server::new(config));
    let workers: Vec<Worker> = (0..threads)
        .map(|_| Worker::start(&server))
        .collect::<io::Result<_>>()?;

    tokio::select! {
        biased;
        _ = shutdown => {}
        () = server.keep_time() => {}
        () = accept(&listener, &server, &workers) => {}
    }

    drop(listener);
    // Signal every thread before waiting for any of them.
    let threads: Vec<_> = workers.into_iter().map(Worker::stop).collect();
    for thread in threads {
        // An error means that the thread panicked, so it has stopped either way.
        let _ = thread.join();
    }
    Ok(())
}

/// Accepts connections forever, and assigns them to the workers round-robin.
async fn accept(listener: &TcpListener, server: &Arc<Server>, workers: &[Worker]) {
    for worker in workers.iter().cycle() {
        let (stream, _) = node::shell::accept(listener).await;
        // If we can't move the socket to another thread, we close it.
        let Ok(stream) = stream.into_std() else {
            continue;
        };

        let server = Arc::clone(server);
        worker.handle.spawn(async move {
            // Register the socket with the worker's event loop.
            if let Ok(stream) = TcpStream::from_std(stream) {
                server.admit(stream).await;
            }
        });
    }
}

/// A thread with an event loop.
struct Worker {
    handle: Handle,
    stop: oneshot::Sender<()>,
    thread: JoinHandle<()>,
}

impl Worker {
    fn start(server: &Arc<Server>) -> io::Result<Worker> {
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let handle = runtime.handle().clone();
        let (stop, stopped) = oneshot::channel();
        let server = Arc::clone(server);

        let thread = std::thread::Builder::new()
            .name("cache-worker".into())
            .spawn(move || {
                runtime.block_on(async {
                    let _ = stopped.await;
                    // A client that hasn't read its responses by then loses them.
                    let _ = timeout(FINAL_WRITE_TIMEOUT, server.wait_for_writers()).await;
                });
            })?;
        Ok(Worker {
            handle,
            stop,
            thread,
        })
    }

    /// Tells the thread to stop, and returns a handle for joining it.
    fn stop(self) -> JoinHandle<()> {
        // This only fails if the thread has already exited.
        let _ = self.stop.send(());
        self.thread
    }
}

/// The state that all connections share. It has no listener, because [`run`] and the tests pass it
/// streams.
pub struct Server {
    config: NetConfig,
    store: SharedStore,
    /// The current [`Tick`].
    now: AtomicU32,
    /// The Unix time at tick 0, in seconds.
    start_time: i64,
    open_connections: AtomicUsize,
    total_connections: AtomicU64,
    /// The bytes that [`NetConfig::buffers_max`] limits.
    buffered: AtomicUsize,
    /// The number of connections that are waiting for their client to read a response.
    blocked_writers: AtomicUsize,
}

impl Server {
    /// Creates a server with an empty cache.
    pub fn new(config: NetConfig) -> Server {
        Server {
            store: SharedStore::new(config.store, config.threads),
            config,
            now: AtomicU32::new(0),
            start_time: unix_time(),
            open_connections: AtomicUsize::new(0),
            total_connections: AtomicU64::new(0),
            buffered: AtomicUsize::new(0),
            blocked_writers: AtomicUsize::new(0),
        }
    }

    /// Serves one client until it leaves or is disconnected.
    pub async fn talk(&self, stream: impl AsyncRead + AsyncWrite + Unpin) {
        self.total_connections.fetch_add(1, Relaxed);
        Connection::new(stream, self).run().await;
    }

    /// Serves one client, or sends it an error if there are too many connections.
    async fn admit(&self, mut stream: TcpStream) {
        let _open = CounterGuard::new(&self.open_connections, 1);
        if self.open_connections.load(Relaxed) > self.config.clients_max {
            let error = b"ERROR Too many open connections\r\n";
            let _ = timeout(FINAL_WRITE_TIMEOUT, stream.write_all(error)).await;
        } else {
            self.talk(stream).await;
        }
    }

    fn clock(&self) -> Clock {
        Clock {
            now: Tick(self.now.load(Relaxed)),
            began: self.start_time,
        }
    }

    /// Advances the store's clock once a second, and never returns. Unless something polls this, as
    /// [`run`] does, time stands still.
    ///
    /// We cache the time because every request needs it, and a system call would take longer than
    /// looking up a key.
    pub async fn keep_time(&self) {
        let started = Instant::now();
        let mut ticker = interval(Duration::from_secs(1));
        loop {
            ticker.tick().await;
            self.now.store(started.elapsed().as_secs() as u32, Relaxed);
        }
    }

    /// Waits until no connection is blocked on a write.
    async fn wait_for_writers(&self) {
        while self.blocked_writers.load(Relaxed) > 0 {
            sleep(Duration::from_millis(1)).await;
        }
    }
}

impl Shelf for &Server {
    fn with<R>(&mut self, key: &Key, work: impl FnOnce(&mut Store) -> R) -> R {
        (&self.store).with(key, work)
    }

    fn flush(&mut self, at: Tick, clock: Clock) {
        (&self.store).flush(at, clock);
    }

    fn stats(&mut self) -> Stats {
        (&self.store).stats()
    }

    fn facts(&mut self) -> Vec<(&'static str, String)> {
        vec![
            ("pid", std::process::id().to_string()),
            ("threads", self.config.threads.to_string()),
            ("max_connections", self.config.clients_max.to_string()),
            (
                "curr_connections",
                self.open_connections.load(Relaxed).to_string(),
            ),
            (
                "total_connections",
                self.total_connections.load(Relaxed).to_string(),
            ),
        ]
    }
}

/// Returns the number of seconds since 1970.
#[allow(clippy::disallowed_types)] // A real server has no simulator to ask for the time.
fn unix_time() -> i64 {
    std::time::UNIX_EPOCH
        .elapsed()
        .map_or(0, |elapsed| elapsed.as_secs() as i64)
}

/// Adds `count` to a shared counter until it's dropped, so that the counter stays correct no matter
/// how the owning task ends.
struct CounterGuard<'c> {
    counter: &'c AtomicUsize,
    count: usize,
}

impl<'c> CounterGuard<'c> {
    fn new(counter: &'c AtomicUsize, count: usize) -> CounterGuard<'c> {
        counter.fetch_add(count, Relaxed);
        CounterGuard { counter, count }
    }

    /// Changes this guard's share, and returns the counter's new total.
    fn set(&mut self, count: usize) -> usize {
        let previous = std::mem::replace(&mut self.count, count);
        // If the share shrinks, the difference wraps around, which still gives the right total.
        let change = count.wrapping_sub(previous);
        self.counter.fetch_add(change, Relaxed).wrapping_add(change)
    }
}

impl Drop for CounterGuard<'_> {
    fn drop(&mut self) {
        self.counter.fetch_sub(self.count, Relaxed);
    }
}
