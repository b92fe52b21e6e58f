//! [`serve_clients`]: a server's connections, until it stops.

use super::{ShellError, accept};
use std::pin::pin;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

/// Connections beyond a server's limit that can be open at one time.
const MAX_REFUSED: usize = 100;

/// Serves each connection of `listener` in a task of its own on this thread, until `shutdown` is ready. Then it closes the
/// listener, and returns the tasks that still run: the server decides how they end.
///
/// `welcome` makes the task of a connection. Its second argument is true if `max_clients` connections are open already, so that
/// the server can refuse this one in its own protocol. Such a connection does not count, and it is closed when `shutdown` is
/// ready. At most 100 of them are open; further ones are closed at once.
///
/// # Errors
/// What `failed` returns, if it is ready before `shutdown`. All connections are closed then.
pub async fn serve_clients<T>(
    listener: TcpListener,
    max_clients: usize,
    mut welcome: impl FnMut(TcpStream, bool) -> T,
    failed: impl Future<Output = ShellError>,
    shutdown: impl Future,
) -> Result<JoinSet<()>, ShellError>
where
    T: Future<Output = ()> + 'static,
{
    let mut clients = JoinSet::new();
    let mut refused = JoinSet::new();
    let mut failed = pin!(failed);
    let mut shutdown = pin!(shutdown);

    loop {
        tokio::select! {
            biased;
            err = &mut failed => return Err(err),
            _ = &mut shutdown => return Ok(clients),
            Some(_) = clients.join_next() => {}
            Some(_) = refused.join_next() => {}
            (stream, _) = accept(&listener) => {
                if clients.len() < max_clients {
                    clients.spawn_local(welcome(stream, false));
                } else if refused.len() < MAX_REFUSED {
                    refused.spawn_local(welcome(stream, true));
                }
            }
        }
    }
}
