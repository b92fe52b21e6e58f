//! Provided: the connections of the cache server.
//!
//! **How it works.** Each new connection is assigned to one of the threads, and stays there. Each
//! thread has its own event loop, and all threads use one [`SharedStore`]. A connection reads the
//! bytes that have arrived, carries out all complete requests in them, and writes the answers
//! together: sixteen requests that arrive at once need one read and one write.
//!
//! **Limits.** The items need at most [`StoreConfig::memory`], including all overhead. A connection
//! that waits for its client has no buffer. Incomplete requests and unread answers of all
//! connections together need at most [`NetConfig::buffers_max`]. A connection that makes no
//! progress with one of them for [`NetConfig::patience`] is closed.
//!
//! | file | what it contains |
//! |---|---|
//! | `net.rs` | [`run`]: accepts connections, assigns them to threads, and stops the server; [`Server`] |
//! | `net/connection.rs` | one client: reads, carries out, writes |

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
    /// The store, which all threads use.
    pub store: StoreConfig,
    /// The number of threads that serve clients.
    pub threads: usize,
    /// The maximum number of connections at one time.
    pub clients_max: usize,
    /// How long a client may pause within a long request, or leave an answer unread.
    pub patience: Duration,
    /// The memory for incomplete requests and unread answers, of all connections together, in
    /// bytes.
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

/// How long a shutdown waits for answers that are being written.
const FINAL_WRITE_TIMEOUT: Duration = Duration::from_secs(1);

/// Serves clients of `listener` until `shutdown` is ready. Then it sends the answers that were
/// already started. Fails if the system cannot create the threads.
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
    // All threads are notified before the first one is awaited.
    let threads: Vec<_> = workers.into_iter().map(Worker::stop).collect();
    for thread in threads {
        // A thread that has panicked has ended too.
        let _ = thread.join();
    }
    Ok(())
}

async fn accept(listener: &TcpListener, server: &Arc<Server>, workers: &[Worker]) {
    for worker in workers.iter().cycle() {
        let (stream, _) = node::shell::accept(listener).await;
        // A socket that cannot be moved to another thread is closed.
        let Ok(stream) = stream.into_std() else {
            continue;
        };

        let server = Arc::clone(server);
        worker.handle.spawn(async move {
            // From now on, the socket belongs to this thread's event loop.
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
                    // Clients that still have not read their answers lose them.
                    let _ = timeout(FINAL_WRITE_TIMEOUT, server.wait_for_writers()).await;
                });
            })?;
        Ok(Worker {
            handle,
            stop,
            thread,
        })
    }

    fn stop(self) -> JoinHandle<()> {
        // An error means that the thread has ended already.
        let _ = self.stop.send(());
        self.thread
    }
}

/// A server without a socket. [`run`] and the tests pass streams to it.
pub struct Server {
    config: NetConfig,
    store: SharedStore,
    /// The current [`Tick`].
    now: AtomicU32,
    /// The date at tick 0, in seconds since 1970.
    start_time: i64,
    open_connections: AtomicUsize,
    total_connections: AtomicU64,
    /// The bytes that [`NetConfig::buffers_max`] limits.
    buffered: AtomicUsize,
    /// The number of connections with an unread answer.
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

    /// Serves one client, unless there are too many.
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

    /// Counts the seconds. Each request needs the time, and a system call for it would take longer
    /// than finding a key. [`run`] calls this; without it, the store's time stands still.
    pub async fn keep_time(&self) {
        let started = Instant::now();
        let mut ticker = interval(Duration::from_secs(1));
        loop {
            ticker.tick().await;
            self.now.store(started.elapsed().as_secs() as u32, Relaxed);
        }
    }

    /// Waits until all clients have read their answers.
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

/// The date, in seconds since 1970.
#[allow(clippy::disallowed_types)] // A real server has no simulator to ask for the time.
fn unix_time() -> i64 {
    std::time::UNIX_EPOCH
        .elapsed()
        .map_or(0, |elapsed| elapsed.as_secs() as i64)
}

/// Adds to a counter as long as this value exists, however the task that owns it ends.
struct CounterGuard<'c> {
    counter: &'c AtomicUsize,
    count: usize,
}

impl<'c> CounterGuard<'c> {
    fn new(counter: &'c AtomicUsize, count: usize) -> CounterGuard<'c> {
        counter.fetch_add(count, Relaxed);
        CounterGuard { counter, count }
    }

    /// Changes the amount. Returns the new total.
    fn set(&mut self, count: usize) -> usize {
        let previous = std::mem::replace(&mut self.count, count);
        // This wraps around if the amount becomes smaller, and the total is still right.
        let change = count.wrapping_sub(previous);
        self.counter.fetch_add(change, Relaxed).wrapping_add(change)
    }
}

impl Drop for CounterGuard<'_> {
    fn drop(&mut self) {
        self.counter.fetch_sub(self.count, Relaxed);
    }
}
