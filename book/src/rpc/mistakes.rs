//! The mistakes in async Rust that stage 5 shows. The file compiles, except with `--cfg no_await`, `no_mutex` or `long_guard`.

use std::io;
use std::sync::Mutex;

struct Connection;

async fn connect() -> io::Result<Connection> {
    Ok(Connection)
}

#[cfg(no_await)]
async fn open() -> io::Result<Connection> {
    // ANCHOR: no_await
    let connection = connect()?;
    // ANCHOR_END: no_await
    Ok(connection)
}

struct Pool {
    #[cfg(no_mutex)]
    idle: Vec<Connection>,
    #[cfg(not(no_mutex))]
    idle: Mutex<Vec<Connection>>,
}

impl Pool {
    #[cfg(no_mutex)]
    // ANCHOR: no_mutex
    async fn take(&self) -> io::Result<Connection> {
        match self.idle.pop() {
            Some(connection) => Ok(connection),
            None => connect().await,
        }
    }
    // ANCHOR_END: no_mutex

    #[cfg(long_guard)]
    // ANCHOR: long_guard
    async fn take(&self) -> io::Result<Connection> {
        match self.idle.lock().unwrap().pop() {
            Some(connection) => Ok(connection),
            None => connect().await,
        }
    }
    // ANCHOR_END: long_guard

    #[cfg(not(any(no_mutex, long_guard)))]
    // ANCHOR: fixed
    async fn take(&self) -> io::Result<Connection> {
        let idle = self.idle.lock().unwrap().pop();
        match idle {
            Some(connection) => Ok(connection),
            None => connect().await,
        }
    }
    // ANCHOR_END: fixed
}

/// Demands of a future what `tokio::spawn` demands.
fn spawn(_task: impl Future + Send + 'static) {}

fn serve(pool: &'static Pool) {
    spawn(pool.take());
}
