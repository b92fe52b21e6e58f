//! Moves money between two PostgreSQL databases by two-phase commit.

use anyhow::{Context, Result, bail, ensure};
use std::{env, io, time::Duration};
use tokio::{task::spawn_blocking, time::timeout};
use tokio_postgres::{Client, NoTls, error::SqlState};
use uuid::Uuid;

const CALL_TIMEOUT: Duration = Duration::from_secs(5);
/// The server has its own timeouts, so that a frozen client cannot keep an unprepared row locked.
const OPTIONS: &str =
    "-c statement_timeout=3s -c idle_in_transaction_session_timeout=5s -c synchronous_commit=on";
const TABLES: &str = "
    CREATE SCHEMA IF NOT EXISTS six_patterns;
    CREATE TABLE IF NOT EXISTS six_patterns.decisions (id uuid PRIMARY KEY, commit bool NOT NULL);
    CREATE TABLE IF NOT EXISTS six_patterns.account AS SELECT 100::bigint AS balance";

struct Database {
    url: String,
    /// Begins the names of our prepared transactions. No other database of the server may use it,
    /// and no program that stores its decisions elsewhere.
    prefix: &'static str,
}

impl Database {
    /// Each call has its own connection. An error, a timeout or a cancellation closes it, and
    /// PostgreSQL then rolls back what is neither prepared nor committed.
    async fn call<T>(&self, work: impl AsyncFnOnce(Client) -> Result<T>) -> Result<T> {
        let mut config: tokio_postgres::Config = self.url.parse()?;
        let given = config.get_options().unwrap_or_default();
        config.options(format!("{OPTIONS} {given}"));
        let session = async {
            let connected = config.connect(NoTls).await;
            let (client, connection) = connected.context("cannot use PostgreSQL")?;
            tokio::select! {
                result = work(client) => result,
                Err(error) = connection => Err(error.into()),
            }
        };
        let result = timeout(CALL_TIMEOUT, session).await;
        result.context("cannot use PostgreSQL")?
    }

    async fn prepare(&self, id: Uuid, change: i64) -> Result<()> {
        let sql = "UPDATE six_patterns.account SET balance = balance + $1 WHERE balance + $1 >= 0";
        // This statement takes no parameters. A UUID needs no escaping.
        let prepare = format!("PREPARE TRANSACTION '{}{id}'", self.prefix);
        self.call(async |client| {
            client.batch_execute("BEGIN").await?;
            let rows = client.execute(sql, &[&change]).await?;
            ensure!(rows == 1, "the balance is too low");
            Ok(client.batch_execute(&prepare).await?)
        })
        .await
    }

    /// Proposes a decision, and returns the one that counts: the first that was stored.
    async fn decide(&self, id: Uuid, commit: bool) -> Result<bool> {
        let sql = "INSERT INTO six_patterns.decisions VALUES ($1, $2)
            ON CONFLICT (id) DO UPDATE SET commit = decisions.commit RETURNING commit";
        self.call(async |client| Ok(client.query_one(sql, &[&id, &commit]).await?.try_get(0)?))
            .await
            .with_context(|| format!("the outcome of {id} is unknown: run `recover`"))
    }

    async fn finish(&self, id: Uuid, commit: bool) -> Result<()> {
        let verb = if commit { "COMMIT" } else { "ROLLBACK" };
        let sql = format!("{verb} PREPARED '{}{id}'", self.prefix);
        self.call(async |client| match client.batch_execute(&sql).await {
            // It is not prepared, or another process has finished it by the same decision.
            Err(error) if error.code() == Some(&SqlState::UNDEFINED_OBJECT) => Ok(()),
            result => Ok(result?),
        })
        .await
    }

    /// Finishes our prepared transactions, and aborts those without a decision in `log`.
    async fn recover(&self, log: &Database) -> Result<()> {
        let sql = "SELECT gid FROM pg_prepared_xacts WHERE database = current_database()";
        let rows = self.call(async |client| Ok(client.query(sql, &[]).await?));
        for row in rows.await? {
            let name: &str = row.try_get(0)?;
            if let Some(Ok(id)) = name.strip_prefix(self.prefix).map(Uuid::parse_str) {
                let commit = log.decide(id, false).await?;
                self.finish(id, commit).await?;
                println!("recovered {name}, committed: {commit}");
            }
        }
        Ok(())
    }
}

/// Returns whether the changes are committed. Each call needs a new `id`, also for a retry.
/// After an error or a cancellation the outcome is unknown, and `decide` with `false` settles it.
async fn transfer(log: &Database, id: Uuid, changes: &[(&Database, i64)]) -> Result<bool> {
    let mut commit = true;
    for (database, change) in changes {
        if let Err(error) = database.prepare(id, *change).await {
            eprintln!("cannot prepare: {error:#}");
            commit = false;
            break;
        }
    }
    pause("store the decision").await?;
    commit = log.decide(id, commit).await?;
    for (database, _) in changes {
        pause("tell one database").await?;
        if let Err(error) = database.finish(id, commit).await {
            eprintln!("{id} is decided, but `recover` must finish it: {error:#}");
        }
    }
    Ok(commit)
}

async fn pause(step: &str) -> Result<()> {
    println!("Press Enter to {step}");
    spawn_blocking(|| io::stdin().read_line(&mut String::new())).await??;
    Ok(())
}

#[tokio::main]
async fn main() -> Result<()> {
    let a = Database {
        url: env::var("BANK_A").unwrap_or("postgres://bank@127.0.0.1:5544/bank_a".into()),
        prefix: "six-patterns-a:",
    };
    let b = Database {
        url: env::var("BANK_B").unwrap_or("postgres://bank@127.0.0.1:5544/bank_b".into()),
        prefix: "six-patterns-b:",
    };
    let log = &a; // stores all decisions
    let command = env::args().nth(1);
    match command.as_deref() {
        Some("setup") => {
            let create = async |client: Client| Ok(client.batch_execute(TABLES).await?);
            a.call(create).await?;
            b.call(create).await?;
        }
        Some("transfer") => {
            let id = Uuid::new_v4();
            println!("transfer {id}");
            let committed = transfer(log, id, &[(&a, -10), (&b, 10)]).await?;
            ensure!(committed, "the transfer is aborted");
        }
        Some("recover") => {
            a.recover(log).await?;
            b.recover(log).await?;
        }
        _ => bail!("usage: setup | transfer | recover"),
    }
    let sql = "SELECT balance FROM six_patterns.account";
    let read = async |client: Client| Ok(client.query_one(sql, &[]).await?.try_get(0)?);
    let balances = tokio::try_join!(a.call::<i64>(read), b.call(read));
    println!("balances {:?}", balances.context("done, but no balances")?);
    Ok(())
}
