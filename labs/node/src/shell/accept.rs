//! A listening socket, and connections as they come.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::net::{TcpListener, TcpSocket, TcpStream, lookup_host};

/// How long to wait when no socket can be had.
const NO_SOCKETS: Duration = Duration::from_millis(50);
/// Connections that may wait for [`accept`].
const BACKLOG: u32 = 1024;

/// Listens at `HOST:PORT`. The error says what to do.
///
/// The system asks clients that say nothing whether they are still there: one whose machine is gone would count as a
/// connection for ever. Connections have this from their listener.
pub async fn listen(address: &str) -> io::Result<TcpListener> {
    let listener = async {
        let mut last_err = io::Error::new(
            io::ErrorKind::NotFound,
            "this name doesn't resolve to an address",
        );
        for at in lookup_host(address).await? {
            match listen_at(at) {
                Ok(listener) => return Ok(listener),
                Err(err) => last_err = err,
            }
        }
        Err(last_err)
    };
    listener.await.map_err(|why: io::Error| {
        let text = format!("cannot listen on {address}: {why}; choose another HOST:PORT");
        io::Error::new(why.kind(), text)
    })
}

fn listen_at(at: SocketAddr) -> io::Result<TcpListener> {
    let socket = match at {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => TcpSocket::new_v6()?,
    };
    // Or a server could not start again while connections of the one before it are forgotten. On Windows it means more.
    if cfg!(not(windows)) {
        socket.set_reuseaddr(true)?;
    }
    socket.set_keepalive(true)?;
    socket.bind(at)?;
    socket.listen(BACKLOG)
}

/// The next connection of a listener, and whose it is. It may be cancelled: no connection is lost.
///
/// A failure is not told, for there is nothing to do about it: usually no file descriptor is left, and it waits for some to come
/// back.
pub async fn accept(listener: &TcpListener) -> (TcpStream, SocketAddr) {
    let (stream, from) = keep_trying(|| listener.accept()).await;
    // Without it a small answer may wait for 40 ms; a failure costs only that.
    let _slower = stream.set_nodelay(true);
    (stream, from)
}

/// Keeps clients from using up the files that the process may open. A server has to stop if it
/// can't open its own files, so it's better to turn a client away.
#[derive(Debug, Default)]
pub struct SpareFiles {
    /// Whether the last client was turned away, which means that the operator already knows.
    are_missing: bool,
    /// The lowest of the descriptors that we keep spare, or 0 if we haven't found enough.
    #[cfg(unix)]
    first: i32,
}

impl SpareFiles {
    /// Whether the process can keep `client`, and still have 32 descriptors for its own files. If
    /// it can't, this says so on standard error, and the caller should close the connection.
    pub fn allow(&mut self, client: &TcpStream) -> bool {
        let are_missing = !self.are_left_by(client);
        if are_missing && !self.are_missing {
            eprintln!(
                "turning away new clients, because this process is running out of open files: \
                 raise the limit with `ulimit -n`, and restart the server"
            );
        }
        self.are_missing = are_missing;
        !are_missing
    }

    /// A new file always gets the lowest free descriptor. So we look ahead for free ones, keep the
    /// highest of them spare, and only look again when a client gets one of those.
    #[cfg(unix)]
    fn are_left_by(&mut self, client: &TcpStream) -> bool {
        use std::os::fd::{AsFd, AsRawFd};
        const SPARE: usize = 32;
        if client.as_raw_fd() >= self.first {
            let free: Vec<_> = (0..2 * SPARE)
                .map_while(|_| client.as_fd().try_clone_to_owned().ok())
                .collect();
            let spare = free.last_chunk::<SPARE>();
            self.first = spare.map_or(0, |spare| spare[0].as_raw_fd());
        }
        self.first > 0
    }

    /// Windows doesn't have a limit that a server would reach.
    #[cfg(not(unix))]
    fn are_left_by(&mut self, _client: &TcpStream) -> bool {
        true
    }
}

async fn keep_trying<T, F: Future<Output = io::Result<T>>>(mut accept: impl FnMut() -> F) -> T {
    loop {
        if let Ok(accepted) = accept().await {
            return accepted;
        }
        tokio::time::sleep(NO_SOCKETS).await;
    }
}

#[cfg(test)]
mod tests {
    use super::keep_trying;
    use std::io::{Error, ErrorKind};

    #[tokio::test(start_paused = true)]
    async fn without_sockets_it_waits_and_does_not_spin() {
        let started = tokio::time::Instant::now();
        let mut tries = 0;
        let accepted = keep_trying(|| {
            tries += 1;
            let free = tries > 3;
            async move {
                free.then_some("a client")
                    .ok_or(Error::from(ErrorKind::Other))
            }
        });
        assert_eq!(accepted.await, "a client");
        assert_eq!((tries, started.elapsed()), (4, 3 * super::NO_SOCKETS));
    }

    #[cfg(unix)]
    #[tokio::test]
    async fn it_only_looks_for_spare_files_when_a_client_has_reached_them() {
        use std::os::fd::AsRawFd;
        let listener = super::listen("127.0.0.1:0").await.unwrap();
        let client = super::TcpStream::connect(listener.local_addr().unwrap());
        let client = client.await.unwrap();
        for (ahead, looks) in [(1, false), (0, true)] {
            let first = client.as_raw_fd() + ahead;
            let mut spare = super::SpareFiles {
                are_missing: false,
                first,
            };
            assert!(spare.allow(&client));
            assert_eq!(spare.first != first, looks);
        }
    }
}
