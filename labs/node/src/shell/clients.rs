//! A server's accept loop, with a limit on the number of clients.

use super::{ShellError, accept};
use std::pin::pin;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

/// How many connections over the limit may stay open while they're being rejected.
const MAX_REFUSED: usize = 100;

/// Spawns a local task for each connection until `shutdown` completes. Then it closes the listener
/// and returns the tasks that are still running, so that the server can decide how to end them.
///
/// `welcome` creates a connection's task. Its second argument is true if `max_clients` connections
/// are already open, in which case the task should reject the client in the server's protocol.
/// Those connections don't count toward the limit, and they're closed on shutdown. If 100 of them
/// are open, further ones are closed without calling `welcome`.
///
/// # Errors
/// If `failed` completes before `shutdown`, this closes all connections and returns that error.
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
