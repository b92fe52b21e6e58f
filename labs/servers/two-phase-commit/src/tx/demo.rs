//! `tx-server --demo`, which runs two banks in the same process so that you can try a transfer
//! without installing a database. The coordinator still reaches them over TCP, on local ports.

use super::participant::Participant;
use super::{TxConfig, serve};
use crate::bank::{self, BankConfig};
use node::shell::listen;
use std::error::Error;
use std::path::PathBuf;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::{LocalSet, spawn_local};

/// Each bank's schema, and the name and balance of the account that it starts with.
pub const BANKS: [(&str, &str, i64); 2] = [("bank_a", "alice", 100), ("bank_b", "bob", 100)];

/// Like [`super::run`], with one bank for each entry in [`BANKS`]. The banks and the coordinator
/// each get a subdirectory of `data`.
///
/// # Errors
///
/// Fails for the same reasons as [`super::run`], or if a bank fails or can't listen.
pub async fn run(
    listener: TcpListener,
    data: Option<PathBuf>,
    shutdown: impl Future,
) -> Result<(), Box<dyn Error>> {
    let demo = async {
        let (stop, stopping) = watch::channel(false);
        let mut participants = Vec::new();
        let mut banks = Vec::new();
        for (schema, account, balance) in BANKS {
            let listener = listen("127.0.0.1:0").await?;
            participants.push(Participant {
                schema: schema.into(),
                server: listener.local_addr()?.to_string(),
                user: "postgres".into(),
                password: None,
                database: schema.into(),
            });

            let bank = BankConfig {
                data: data.as_ref().map(|dir| dir.join(schema)),
                schema: schema.into(),
                accounts: vec![(account.into(), balance)],
                ..BankConfig::default()
            };
            let mut stopping = stopping.clone();
            let stopped = async move {
                let _ = stopping.wait_for(|is_stopping| *is_stopping).await;
            };
            banks.push(spawn_local(bank::serve(listener, bank, stopped)));
        }

        let mut config = TxConfig::new(participants);
        config.data = data.map(|dir| dir.join("coordinator"));
        serve(listener, config, shutdown).await?;

        // The banks stop last, because the coordinator's remaining statements need them.
        let _ = stop.send(true);
        for bank in banks {
            bank.await??;
        }
        Ok(())
    };
    LocalSet::new().run_until(demo).await
}
