//! Listens for TCP connections and accepts them. A server can use [`SpareFiles`] to keep clients
//! from using up all of the process's file descriptors.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::net::{TcpListener, TcpSocket, TcpStream, lookup_host};

/// How long to wait after a failed accept.
const RETRY_DELAY: Duration = Duration::from_millis(50);
/// The number of connections that the kernel may queue for [`accept`].
const BACKLOG: u32 = 1024;

/// Listens on `address`, which has the form `HOST:PORT`. An error's message is ready to show to the
/// user.
///
/// Accepted connections inherit TCP keepalive from the listener. Without it, a client whose machine
/// disappeared would count as connected forever.
pub async fn listen(address: &str) -> io::Result<TcpListener> {
    let listener = async {
        let mut last_err = io::Error::new(
            io::ErrorKind::NotFound,
            "this name doesn't resolve to an address",
        );
        for addr in lookup_host(address).await? {
            match listen_at(addr) {
                Ok(listener) => return Ok(listener),
                Err(err) => last_err = err,
            }
        }
        Err(last_err)
    };
    listener.await.map_err(|err: io::Error| {
        let message = format!("cannot listen on {address}: {err}; choose another HOST:PORT");
        io::Error::new(err.kind(), message)
    })
}

fn listen_at(addr: SocketAddr) -> io::Result<TcpListener> {
    let socket = match addr {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => TcpSocket::new_v6()?,
    };
    // This lets a server restart while its old connections are still in TIME_WAIT. On Windows, the
    // option would also allow binding a port that's in use.
    if cfg!(not(windows)) {
        socket.set_reuseaddr(true)?;
    }
    socket.set_keepalive(true)?;
    socket.bind(addr)?;
    socket.listen(BACKLOG)
}

/// Waits for the next connection, and returns it with the client's address. This is cancel-safe.
///
/// Errors are retried instead of returned. They usually mean that we're out of file descriptors, so
/// all we can do is wait for some to be closed.
pub async fn accept(listener: &TcpListener) -> (TcpStream, SocketAddr) {
    let (stream, from) = retry(|| listener.accept()).await;
    // Nagle's algorithm can delay a small response by 40 ms. If we can't turn it off, the
    // connection is slower but still works.
    let _ = stream.set_nodelay(true);
    (stream, from)
}

/// Keeps clients from using up the files that the process may open. A server has to stop if it
/// can't open its own files, so it's better to turn a client away.
#[derive(Debug, Default)]
pub struct SpareFiles {
    /// Whether the last client was turned away, which means that the operator already knows.
    is_rejecting: bool,
    /// The lowest of the descriptors that we keep spare, or 0 if we haven't found enough.
    #[cfg(unix)]
    first_spare_fd: i32,
}

impl SpareFiles {
    /// Returns true if the process can keep `client` and still have 32 descriptors for its own
    /// files. Otherwise the caller should close the connection. The first in a series of rejections
    /// is reported on standard error.
    pub fn allow(&mut self, client: &TcpStream) -> bool {
        let is_rejecting = !self.has_spares(client);
        if is_rejecting && !self.is_rejecting {
            eprintln!(
                "turning away new clients, because this process is running out of open files: \
                 raise the limit with `ulimit -n`, and restart the server"
            );
        }
        self.is_rejecting = is_rejecting;
        !is_rejecting
    }

    /// A new file always gets the lowest free descriptor. So we look ahead for free ones, keep the
    /// highest of them spare, and only look again when a client gets one of those.
    #[cfg(unix)]
    fn has_spares(&mut self, client: &TcpStream) -> bool {
        use std::os::fd::{AsFd, AsRawFd};
        const SPARE_FDS: usize = 32;
        if client.as_raw_fd() >= self.first_spare_fd {
            let free: Vec<_> = (0..2 * SPARE_FDS)
                .map_while(|_| client.as_fd().try_clone_to_owned().ok())
                .collect();
            let spare = free.last_chunk::<SPARE_FDS>();
            self.first_spare_fd = spare.map_or(0, |spare| spare[0].as_raw_fd());
        }
        self.first_spare_fd > 0
    }

    /// Windows doesn't have a limit that a server would reach.
    #[cfg(not(unix))]
    fn has_spares(&mut self, _client: &TcpStream) -> bool {
        true
    }
}

async fn retry<T, F: Future<Output = io::Result<T>>>(mut accept: impl FnMut() -> F) -> T {
    loop {
        if let Ok(accepted) = accept().await {
            return accepted;
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
}

#[cfg(test)]
mod tests {
    use super::retry;
    use std::io::{Error, ErrorKind};

    #[tokio::test(start_paused = true)]
    async fn without_sockets_it_waits_and_does_not_spin() {
        let started = tokio::time::Instant::now();
        let mut tries = 0;
        let accepted = retry(|| {
            tries += 1;
            let free = tries > 3;
            async move {
                free.then_some("a client")
                    .ok_or(Error::from(ErrorKind::Other))
            }
        });
        assert_eq!(accepted.await, "a client");
        assert_eq!((tries, started.elapsed()), (4, 3 * super::RETRY_DELAY));
    }

    #[cfg(unix)]
    #[tokio::test]
    async fn it_only_looks_for_spare_files_when_a_client_has_reached_them() {
        use std::os::fd::AsRawFd;
        let listener = super::listen("127.0.0.1:0").await.unwrap();
        let client = super::TcpStream::connect(listener.local_addr().unwrap());
        let client = client.await.unwrap();
        for (ahead, looks) in [(1, false), (0, true)] {
            let first_spare_fd = client.as_raw_fd() + ahead;
            let mut spare = super::SpareFiles {
                is_rejecting: false,
                first_spare_fd,
            };
            assert!(spare.allow(&client));
            assert_eq!(spare.first_spare_fd != first_spare_fd, looks);
        }
    }
}
