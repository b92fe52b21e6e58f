//! Our `tx-server` beside Narayana, a transaction manager for Java: the same transfers between the same two PostgreSQL
//! servers. All of them force their writes, and so do both managers with their decisions.
//!
//! Pairs of runs, the one right after the other and in turns. Each client has an account of its own at each bank, and makes
//! one transfer after the other. Narayana is a library, so its process contains the clients, too; those of `tx-server` are in
//! this one.

use crate::block_on::block_on;
use crate::measure::{processor_time, spread};
use crate::outcome::{Checked, Outcome, ensure, fail, run_all};
use crate::servers::{Build, Folder, Process};
use crate::tools::{install, workplace};
use crate::tx::ours;
use crate::tx::postgres::Postgres;
use crate::tx::sql::{Client, Place};
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};
use tokio_postgres::NoTls;

const SCHEMAS: [&str; 2] = ["bank_a", "bank_b"];
/// How many clients there are.
const CLIENTS: [usize; 2] = [1, 16];

/// Runs the comparison. With `quick`, two pairs of two seconds each.
pub fn run(quick: bool) -> ExitCode {
    let check: fn() -> Checked = if quick {
        || all(2, Duration::from_secs(2))
    } else {
        || all(7, Duration::from_secs(4))
    };
    run_all([("bench", check)])
}

fn all(pairs: usize, time: Duration) -> Checked {
    let banks = [bank(SCHEMAS[0])?, bank(SCHEMAS[1])?];
    let places = [banks[0].place("bank"), banks[1].place("bank")];
    let mut managers = [narayana(&places)?, ours(&places)?];
    println!(
        "transfers between two databases; median (least to most) of {pairs} pairs of {time:?}\n"
    );
    println!(
        "| clients | manager | transfers a second | ours / Narayana | p50, p99 | its processor time for a transfer |"
    );
    println!("|---|---|---|---|---|---|");
    for clients in CLIENTS {
        for manager in &mut managers {
            manager.measure(clients, Duration::from_secs(2))?;
        }
        let mut runs = [Vec::new(), Vec::new()];
        for pair in 0..pairs {
            for turn in 0..2 {
                let at = (pair + turn) % 2;
                runs[at].push(managers[at].measure(clients, time)?);
            }
        }
        let ratios = runs[1]
            .iter()
            .zip(&runs[0])
            .map(|(ours, theirs)| ours.per_second / theirs.per_second);
        let ratios = spread(ratios, 2);
        for (manager, runs) in managers.iter().zip(&runs) {
            let of =
                |figure: fn(&Measurement) -> f64, digits| spread(runs.iter().map(figure), digits);
            println!(
                "| {clients} | {} | {} | {} | {}, {} ms | {} ms |",
                manager.name,
                of(|run| run.per_second, 0),
                if manager.name == "Narayana" {
                    ""
                } else {
                    &ratios
                },
                of(|run| run.p50, 1),
                of(|run| run.p99, 1),
                of(|run| run.processor, 2),
            );
        }
    }
    for (place, schema) in places.iter().zip(SCHEMAS) {
        let left = block_on(async {
            Client::connect(place)
                .await?
                .number("select count(*) from pg_prepared_xacts")
                .await
        })?;
        ensure(left == 0, || {
            format!("{left} transactions are still prepared at {schema}")
        })?;
    }
    Ok(format!("{pairs} pairs with {CLIENTS:?} clients"))
}

/// A PostgreSQL with an account for each client.
fn bank(schema: &str) -> Result<Postgres, Outcome> {
    let postgres = Postgres::start("bank", &[])?;
    let accounts = format!("{schema}.accounts");
    let last = CLIENTS[1] - 1;
    block_on(async {
        let mut client = Client::connect(&postgres.place("bank")).await?;
        client.run(&format!("create schema {schema}")).await?;
        client
            .run(&format!(
                "create table {accounts} (id text primary key, balance bigint check (balance >= 0))"
            ))
            .await?;
        let rows = format!("select 'c' || n, 1000000000 from generate_series(0, {last}) n");
        client.run(&format!("insert into {accounts} {rows}")).await
    })?;
    Ok(postgres)
}

/// One run.
struct Measurement {
    per_second: f64,
    p50: f64,
    p99: f64,
    processor: f64,
}

/// Where the clients are, and how they reach the manager.
enum Clients {
    /// In the manager's process, which is told to run them.
    Inside {
        child: Child,
        said: BufReader<std::process::ChildStdout>,
    },
    /// In this process.
    Here(Process),
}

struct Manager {
    name: &'static str,
    clients: Clients,
    _folder: Folder,
}

fn ours(places: &[Place; 2]) -> Result<Manager, Outcome> {
    let folder = Folder::new()?;
    let server = ours::tx_server(
        Build::Release,
        folder.path(),
        SCHEMAS.into_iter().zip(places),
    )?;
    Ok(Manager {
        name: "tx-server",
        clients: Clients::Here(server),
        _folder: folder,
    })
}

fn narayana(places: &[Place; 2]) -> Result<Manager, Outcome> {
    let sources = workplace("postgres-narayana")?;
    let get = "install a JDK (25 or newer) and Maven, and let Maven reach a registry";
    if !sources.join("lib").exists() {
        let mut packages = Command::new("mvn");
        packages.args([
            "-q",
            "dependency:copy-dependencies",
            "-DoutputDirectory=lib",
        ]);
        install(packages.current_dir(&sources), "Narayana", get)?;
    }
    let folder = Folder::new()?;
    let urls = places.each_ref().map(|place| {
        format!(
            "jdbc:postgresql://127.0.0.1:{}/{}",
            place.port, place.database
        )
    });
    let mut command = Command::new("java");
    command
        .args(["-cp", "lib/*", "Transfers.java"])
        .arg(folder.path())
        .args(urls)
        .current_dir(&sources);
    let log = std::fs::File::create(folder.path().join("log"))?;
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(log)
        .spawn()?;
    let Some(said) = child.stdout.take().map(BufReader::new) else {
        return fail("Narayana's process has no output");
    };
    Ok(Manager {
        name: "Narayana",
        clients: Clients::Inside { child, said },
        _folder: folder,
    })
}

impl Manager {
    fn measure(&mut self, clients: usize, time: Duration) -> Result<Measurement, Outcome> {
        let pid = match &self.clients {
            Clients::Inside { child, .. } => child.id(),
            Clients::Here(server) => server.pid(),
        };
        let before = processor_time(pid)?;
        let started = Instant::now();
        let mut times = match &mut self.clients {
            Clients::Here(server) => block_on(transfers(server.port, clients, time))?,
            Clients::Inside { child, said } => {
                if let Some(input) = &mut child.stdin {
                    writeln!(input, "{clients} {}", time.as_millis())?;
                }
                let mut line = String::new();
                said.read_line(&mut line)?;
                line.split_whitespace()
                    .map(|micros| micros.parse::<f64>().map(|micros| micros / 1e3))
                    .collect::<Result<_, _>>()?
            }
        };
        let wall = started.elapsed().as_secs_f64();
        let after = processor_time(pid)?;
        ensure(times.len() > 10, || {
            format!(
                "{}: {} transfers, which is too few to measure",
                self.name,
                times.len()
            )
        })?;
        times.sort_by(f64::total_cmp);
        let at = |part: f64| times[((times.len() - 1) as f64 * part) as usize];
        Ok(Measurement {
            per_second: times.len() as f64 / wall,
            p50: at(0.5),
            p99: at(0.99),
            processor: (after.0 + after.1 - before.0 - before.1) * 1e3 / times.len() as f64,
        })
    }
}

impl Drop for Clients {
    fn drop(&mut self) {
        if let Clients::Inside { child, .. } = self {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

/// Clients of `tx-server`. Returns how many milliseconds each transfer took.
async fn transfers(port: u16, clients: usize, time: Duration) -> Result<Vec<f64>, Outcome> {
    let url = Place {
        port,
        database: "bank".into(),
    }
    .url();
    let mut connected = Vec::new();
    for number in 0..clients {
        let (client, connection) = tokio_postgres::connect(&url, NoTls).await?;
        tokio::task::spawn_local(connection);
        let update = |schema, sign| {
            format!(
                "update {schema}.accounts set balance = balance {sign} 1 where id = 'c{number}'"
            )
        };
        let take = client.prepare(&update(SCHEMAS[0], '-')).await?;
        let give = client.prepare(&update(SCHEMAS[1], '+')).await?;
        connected.push((client, take, give));
    }
    let end = Instant::now() + time;
    let mut running = tokio::task::JoinSet::new();
    for (mut client, take, give) in connected {
        running.spawn_local(async move {
            let mut times = Vec::new();
            while Instant::now() < end {
                let begun = Instant::now();
                let transaction = client.transaction().await?;
                let changed = transaction.execute(&take, &[]).await?
                    + transaction.execute(&give, &[]).await?;
                transaction.commit().await?;
                if changed != 2 {
                    return fail(format!("{changed} rows have changed, and not 2"));
                }
                times.push(begun.elapsed().as_secs_f64() * 1e3);
            }
            Ok(times)
        });
    }
    let mut all = Vec::new();
    while let Some(ended) = running.join_next().await {
        all.extend(ended??);
    }
    Ok(all)
}
