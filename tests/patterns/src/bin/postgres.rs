//! Moves money between two PostgreSQL databases with two-phase commit.

use anyhow::{Context, Result, anyhow, bail, ensure};
use std::{env, io, sync::LazyLock, thread, time::Duration};
use tokio::time::timeout;
use tokio_postgres::error::{DbError, Severity, SqlState};
use tokio_postgres::{Client, Config, NoTls};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

const CALL_TIMEOUT: Duration = Duration::from_secs(5);
/// Sets timeouts on the server too, so that a client that freezes before it prepares can't keep a
/// row locked.
const OPTIONS: &str =
    "-c statement_timeout=3s -c idle_in_transaction_session_timeout=5s -c synchronous_commit=on";
const TABLES: &str = "
    CREATE SCHEMA IF NOT EXISTS six_patterns;
    CREATE TABLE IF NOT EXISTS six_patterns.decisions (id uuid PRIMARY KEY, commit bool NOT NULL);
    CREATE TABLE IF NOT EXISTS six_patterns.account AS SELECT 100::bigint AS balance";

/// Ctrl-C and SIGTERM cancel this token.
static STOP: LazyLock<CancellationToken> = LazyLock::new(CancellationToken::new);

struct Database {
    config: Config,
    /// The prefix for the names of our prepared transactions. It must not be used by another
    /// database on the same server, or by a program that stores its decisions somewhere else.
    prefix: &'static str,
}

impl Database {
    fn from_env(variable: &str, database: &str, prefix: &'static str) -> Result<Self> {
        let local = format!("postgres://bank@127.0.0.1:5544/{database}");
        let parsed = env::var(variable).unwrap_or(local).parse();
        // Leave the error's source out of the message, because it can contain the password.
        let mut config: Config = parsed.map_err(|error| anyhow!("{variable}: {error}"))?;
        if let (None, Ok(password)) = (config.get_password(), env::var("PGPASSWORD")) {
            config.password(password);
        }
        let given = config.get_options().unwrap_or_default();
        config.options(format!("{OPTIONS} {given}"));
        Ok(Self { config, prefix })
    }

    /// Runs `work` on a new connection, which closes on an error, a timeout or a cancellation.
    /// PostgreSQL then rolls back anything that hasn't been prepared or committed.
    async fn call<T>(&self, work: impl AsyncFnOnce(Client) -> Result<T>) -> Result<T> {
        let session = async {
            let connected = self.config.connect(NoTls).await;
            let (client, connection) = connected.context("cannot use PostgreSQL")?;
            tokio::select! {
                result = work(client) => result,
                Err(error) = connection => Err(error.into()),
            }
        };
        let result = timeout(CALL_TIMEOUT, session).await;
        result.context("cannot use PostgreSQL")?
    }

    /// Sets `txid` to PostgreSQL's number for the transaction, right before asking it to prepare.
    /// If this call fails without setting `txid`, nothing was prepared.
    async fn prepare(&self, id: Uuid, change: i64, txid: &mut Option<i64>) -> Result<()> {
        let sql = "UPDATE six_patterns.account SET balance = balance + $1 WHERE balance + $1 >= 0
            RETURNING txid_current()";
        // This statement can't take parameters. Formatting is safe, as a UUID needs no escaping.
        let prepare = format!("PREPARE TRANSACTION '{}{id}'", self.prefix);
        self.call(async |client| {
            client.batch_execute("BEGIN").await?;
            let row = client.query_opt(sql, &[&change]).await?;
            let row = row.context("the account is missing, or its balance is too low")?;
            *txid = Some(row.try_get(0)?);
            Ok(client.batch_execute(&prepare).await?)
        })
        .await
    }

    /// Returns a random ID for a transfer whose decision will be stored in this database. The ID
    /// starts with the current timeline, so that `decide` can notice a failover.
    async fn new_id(&self) -> Result<Uuid> {
        let timeline = self.call(async |client| timeline(&client).await).await?;
        let random = Uuid::new_v4();
        let (_, second, third, rest) = random.as_fields();
        Ok(Uuid::from_fields(timeline, second, third, rest))
    }

    /// Proposes a decision, and returns the one that counts, which is whichever was stored first.
    /// If this database has failed over since `new_id`, only an existing decision counts, because
    /// the old primary may have stored one that never reached its replica.
    async fn decide(&self, id: Uuid, commit: bool) -> Result<bool> {
        let sql = "INSERT INTO six_patterns.decisions SELECT $1, $2
            WHERE $3 OR EXISTS (SELECT FROM six_patterns.decisions WHERE id = $1)
            ON CONFLICT (id) DO UPDATE SET commit = decisions.commit RETURNING commit";
        let mut sent = false;
        let stored = self.call(async |client| {
            let no_failover = timeline(&client).await? == id.as_fields().0;
            sent = true;
            Ok(client.query_opt(sql, &[&id, &commit, &no_failover]).await?)
        });
        let row = stored.await.map_err(|error| {
            let answer = error.chain().find_map(|cause| cause.downcast_ref());
            // An ERROR means that the statement was rolled back. A FATAL error or a timeout can
            // happen after it has committed.
            if sent && answer.and_then(DbError::parsed_severity) != Some(Severity::Error) {
                error.context(format!("the outcome of {id} is unknown: run `recover`"))
            } else {
                error.context(format!("cannot store a decision on {id}: run `recover`"))
            }
        })?;
        let Some(row) = row else {
            bail!(
                "a failover may have lost the decision on {id}. Stop every running copy of this \
                 program, and find out whether a database has its part committed now. Then insert \
                 the ID into six_patterns.decisions, with true if one has and false if none has"
            );
        };
        Ok(row.try_get(0)?)
    }

    /// Commits or rolls back the prepared transaction. Returns false if there isn't one.
    async fn finish(&self, id: Uuid, commit: bool) -> Result<bool> {
        let verb = if commit { "COMMIT" } else { "ROLLBACK" };
        let sql = format!("{verb} PREPARED '{}{id}'", self.prefix);
        self.call(async |client| match client.batch_execute(&sql).await {
            Err(error) if error.code() == Some(&SqlState::UNDEFINED_OBJECT) => {
                if commit {
                    eprintln!("another client has finished {id}. Unless by `recover`, check it");
                }
                Ok(false)
            }
            result => Ok(result.map(|()| true)?),
        })
        .await
    }

    async fn has_committed(&self, txid: i64) -> Result<bool> {
        let sql = "SELECT txid_status($1) = 'committed'";
        self.call(async |client| Ok(client.query_one(sql, &[&txid]).await?.try_get(0)?))
            .await
    }

    /// Finishes our prepared transactions. Any that have no decision in `log` are aborted, unless
    /// `log` has failed over since they began.
    async fn recover(&self, log: &Database) -> Result<()> {
        let sql = "SELECT gid FROM pg_prepared_xacts WHERE database = current_database()";
        let rows = self.call(async |client| Ok(client.query(sql, &[]).await?));
        let (mut found, mut failed) = (0, 0);
        for row in rows.await? {
            ensure!(!STOP.is_cancelled(), "stopped before the end");
            let name: &str = row.try_get(0)?;
            let Some(id) = name.strip_prefix(self.prefix) else {
                continue;
            };
            found += 1;
            let settle = async {
                let id = Uuid::parse_str(id)?;
                let commit = log.decide(id, false).await?;
                self.finish(id, commit).await.map(|_| commit)
            };
            match settle.await {
                Ok(commit) => println!("recovered {name}, committed: {commit}"),
                Err(error) => {
                    eprintln!("cannot recover {name}: {error:#}");
                    failed += 1;
                }
            }
        }
        if found == 0 {
            println!("no prepared transaction begins with {}", self.prefix);
        }
        ensure!(failed == 0, "{failed} of {found} are not recovered");
        Ok(())
    }
}

/// Returns the server's timeline, a number that goes up when a replica is promoted to primary.
async fn timeline(client: &Client) -> Result<u32> {
    // The name of a write-ahead log file starts with its timeline, in hexadecimal.
    let sql = "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)";
    let row = client.query_one(sql, &[]).await?;
    Ok(u32::from_str_radix(row.try_get(0)?, 16)?)
}

/// Returns whether the changes were committed. Every call needs its own `id` from `log.new_id`,
/// even a retry. After an error or a cancellation, the outcome is unknown. To settle it, call
/// `decide` with `false`.
async fn transfer(log: &Database, id: Uuid, changes: &[(&Database, i64)]) -> Result<bool> {
    let mut commit = true;
    let mut asked = Vec::new(); // the databases that may have prepared
    for &(database, change) in changes {
        let mut txid = None;
        let prepared = database.prepare(id, change, &mut txid).await;
        asked.extend(txid.map(|txid| (database, txid)));
        if let Err(error) = prepared {
            eprintln!("cannot prepare: {error:#}");
            commit = false;
            break;
        }
    }
    pause("store the decision").await?;
    // This is the last point at which a signal aborts the transfer. We don't need to store an
    // abort, because no other process ever proposes to commit.
    commit &= !STOP.is_cancelled();
    if commit {
        commit = log.decide(id, commit).await?;
    }
    let mut missing = Vec::new();
    for (database, txid) in asked {
        pause("tell one database").await?;
        match database.finish(id, commit).await {
            Ok(false) if commit => missing.push((database, txid)),
            Ok(_) => {}
            Err(error) => eprintln!("{id} is decided, but `recover` must finish it: {error:#}"),
        }
    }
    // `recover` may have committed these before we could, but a person may have rolled them back.
    for (database, txid) in missing {
        let committed = database.has_committed(txid).await;
        ensure!(
            committed.with_context(|| format!("the outcome of {id} is unknown"))?,
            "someone rolled back a part of {id} after its commit: correct the balances by hand"
        );
    }
    Ok(commit)
}

/// Waits for Enter or a signal. This uses a plain thread, because `spawn_blocking` would keep the
/// program from exiting until someone pressed Enter.
async fn pause(step: &str) -> Result<()> {
    println!("Press Enter to {step}");
    let (sender, enter) = tokio::sync::oneshot::channel();
    thread::spawn(|| sender.send(io::stdin().read_line(&mut String::new())));
    if let Some(line) = STOP.run_until_cancelled(enter).await {
        line??;
    }
    Ok(())
}

fn handle_signals() -> io::Result<()> {
    #[cfg(unix)]
    let signals = {
        use tokio::signal::unix::{SignalKind, signal};
        [SignalKind::interrupt(), SignalKind::terminate()].map(signal)
    };
    #[cfg(windows)]
    let signals = [tokio::signal::windows::ctrl_c()];
    for signal in signals {
        let mut signal = signal?;
        tokio::spawn(async move { signal.recv().await.inspect(|()| STOP.cancel()) });
    }
    Ok(())
}

#[tokio::main]
async fn main() -> Result<()> {
    handle_signals()?;
    let a = Database::from_env("BANK_A", "bank_a", "six-patterns-a:")?;
    let b = Database::from_env("BANK_B", "bank_b", "six-patterns-b:")?;
    let log = &a; // stores all decisions
    let command = env::args().nth(1);
    match command.as_deref() {
        Some("setup") => {
            let create = async |client: Client| Ok(client.batch_execute(TABLES).await?);
            a.call(create).await?;
            b.call(create).await?;
        }
        Some("transfer") => {
            let id = log.new_id().await?;
            println!("transfer {id}");
            let committed = transfer(log, id, &[(&a, -10), (&b, 10)]).await?;
            ensure!(committed, "the transfer is aborted");
        }
        Some("recover") => {
            let mut complete = true;
            for (name, database) in [("BANK_A", &a), ("BANK_B", &b)] {
                if let Err(error) = database.recover(log).await {
                    eprintln!("{name}: {error:#}");
                    complete = false;
                }
            }
            ensure!(complete, "rows may still be locked: run `recover` again");
        }
        _ => bail!("usage: setup | transfer | recover"),
    }
    let sql = "SELECT balance FROM six_patterns.account";
    let read = async |client: Client| Ok(client.query_one(sql, &[]).await?.try_get(0)?);
    match tokio::try_join!(a.call::<i64>(read), b.call(read)) {
        Ok(balances) => println!("balances {balances:?}"),
        // Don't fail here, or whoever ran us might repeat a transfer that has already committed.
        Err(error) => eprintln!("done, but cannot read the balances: {error:#}"),
    }
    Ok(())
}
