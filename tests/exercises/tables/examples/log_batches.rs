//! The benchmark question of the message log: records in a batch, fsync, and how long a batch waits for more records.
//!
//! A producer sends records of 200 bytes to a broker over loopback, and each has its own thread.
//! The broker's files are in `target/tables`, so this measures the workbook's disk. Each figure is
//! the median of three runs.
//!
//! The reference's producer and log run on the kit's sockets and files; with `--features mine` the learner's. `--write` puts
//! the tables into the book. Ends with 1 if fifty records in a batch give less than four times the single one.

mod shared;

#[cfg(not(feature = "mine"))]
use dist_message_log as measured;
#[cfg(feature = "mine")]
use mine_log as measured;

use measured::{
    Acks, Batching, Flush, Op, Producer, ProducerConfig, Record, Replica, ReplicaConfig, Ret,
};
use node::shell::{Shell, ShellConfig};
use node::{Addr, Node};
use shared::{Findings, Run, Table};
use std::cell::RefCell;
use std::error::Error;
use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::ExitCode;
use std::rc::Rc;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::task::LocalSet;

const BROKER: Addr = Addr(1);
const PRODUCER: Addr = Addr(2);
const BYTES: usize = 200;
const BATCHES: [usize; 4] = [1, 10, 50, 200];
/// Batches that are without an answer, as Kafka's producer has them.
const IN_FLIGHT: usize = 5;
/// Programs that send one record after the other: enough to fill all batches in flight.
const PROGRAMS: u32 = 1_200;
/// Programs, and records a second of each, where the load is light.
const LIGHT: (u32, u32) = (100, 20);
const LINGERS: [u64; 4] = [0, 1, 5, 20];
const RUNS: usize = 3;
const WARM_UP: Duration = Duration::from_millis(300);
const MEASURED: Duration = Duration::from_millis(1_000);
/// What fifty records in a batch must give over one.
const WANTED: f64 = 4.0;

type Done<T> = Result<T, Box<dyn Error>>;

#[derive(Clone, Copy)]
struct Setup {
    batch: usize,
    linger: Duration,
    flush: Flush,
    /// Programs, and the time from one record of a program to its next, if it takes its time.
    programs: (u32, Option<Duration>),
}

/// Runs `work` with a node on this thread, which others reach on `listener`.
fn on_this_thread<N: Node, T>(
    shell: ShellConfig,
    config: N::Config,
    listener: TcpListener,
    work: impl AsyncFnOnce(&Shell<N>) -> Done<T>,
) -> Done<T> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    LocalSet::new().block_on(&runtime, async {
        listener.set_nonblocking(true)?;
        let listener = tokio::net::TcpListener::from_std(listener)?;
        let max_frame = shell.max_frame;
        let shell: Shell<N> = Shell::boot(shell, Arc::new(config))?;
        // Kafka's policy without fsync: the operating system has the record.
        shell.write_through();
        let listening = shell.clone();
        tokio::task::spawn_local(async move { listening.listen(listener, max_frame).await });
        let done = work(&shell).await;
        shell.shutdown().await?;
        done
    })
}

fn broker(setup: Setup) -> ReplicaConfig {
    let mut config = ReplicaConfig::of_stage(2, None);
    config.log.flush = setup.flush;
    config.log.shown = false;
    config.log.segment_bytes = 64 << 20;
    config
}

fn producer(setup: Setup) -> ProducerConfig {
    ProducerConfig {
        brokers: vec![vec![BROKER]],
        partitions: 1,
        acks: Acks::All,
        batching: Batching {
            records: setup.batch,
            linger: setup.linger,
            in_flight: IN_FLIGHT,
        },
        retry_after: Duration::from_secs(10),
        idempotent: None,
    }
}

/// A program: one record after the other, until the end; the times of those that began after the warm-up.
async fn program(
    shell: Shell<Producer>,
    pace: Option<(Duration, Duration)>,
    times: Rc<RefCell<Vec<Duration>>>,
) -> Result<(), String> {
    let start = Instant::now();
    let window = WARM_UP..WARM_UP + MEASURED;
    let record = Record::of(&"r".repeat(BYTES));
    let mut next = pace.map(|(first, _)| start + first);
    loop {
        if let (Some(at), Some((_, every))) = (&mut next, pace) {
            tokio::time::sleep_until((*at).into()).await;
            *at += every;
        }
        let begun = Instant::now();
        if begun - start >= window.end {
            return Ok(());
        }
        match shell.call(Op::Send(record.clone())).await {
            Ok(Ret::Sent { .. }) => {}
            other => return Err(format!("a record was not sent: {other:?}")),
        }
        if window.contains(&(begun - start)) {
            times.borrow_mut().push(begun.elapsed());
        }
    }
}

/// Lets the programs send, and takes their times.
async fn load(shell: &Shell<Producer>, setup: Setup) -> Done<Run> {
    let (count, every) = setup.programs;
    let times = Rc::default();
    let programs: Vec<_> = (0..count)
        .map(|n| {
            // They do not all send at the same moment.
            let pace = every.map(|every| (every * n / count, every));
            tokio::task::spawn_local(program(shell.clone(), pace, Rc::clone(&times)))
        })
        .collect();
    for program in programs {
        program.await??;
    }
    Ok(Run::of(times.take(), MEASURED))
}

fn run(setup: Setup, dir: &Path) -> Done<Run> {
    if dir.exists() {
        fs::remove_dir_all(dir)?;
    }
    let listeners = [
        TcpListener::bind("127.0.0.1:0")?,
        TcpListener::bind("127.0.0.1:0")?,
    ];
    let [broker_at, producer_at] = [listeners[0].local_addr()?, listeners[1].local_addr()?];
    let [for_broker, for_producer] = listeners;
    let (stop, mut stopped) = watch::channel(());
    let run = std::thread::scope(|threads| {
        threads.spawn(move || {
            let mut shell = ShellConfig::new(BROKER);
            shell.data = Some(dir.into());
            shell.peers = [(PRODUCER, producer_at.to_string())].into();
            let wait = async |_: &Shell<Replica>| {
                // Ends with an error when the sender is gone: that is the signal.
                let _ = stopped.changed().await;
                Ok(())
            };
            if let Err(why) = on_this_thread(shell, broker(setup), for_broker, wait) {
                eprintln!("the broker: {why}");
            }
        });
        let mut shell = ShellConfig::new(PRODUCER);
        shell.peers = [(BROKER, broker_at.to_string())].into();
        let work = async |shell: &Shell<Producer>| load(shell, setup).await;
        let run = on_this_thread(shell, producer(setup), for_producer, work);
        drop(stop);
        run
    })?;
    fs::remove_dir_all(dir)?;
    Ok(run)
}

/// The run in the middle.
fn middle(setup: Setup, dir: &Path) -> Done<Run> {
    let mut runs = Vec::new();
    for _ in 0..RUNS {
        runs.push(run(setup, dir)?);
    }
    runs.sort_by(|a, b| a.per_second.total_cmp(&b.per_second));
    Ok(runs[RUNS / 2])
}

fn in_ms(time: Duration) -> String {
    format!("{:.1}", time.as_secs_f64() * 1e3)
}

/// Many programs send as fast as they can.
fn batches(found: &mut Findings, dir: &Path) -> Done<()> {
    let mut rates = Table::new(&["records per batch", "written", "fsync"]);
    let mut written = Vec::new();
    for batch in BATCHES {
        let with = |flush| Setup {
            batch,
            linger: Duration::ZERO,
            flush,
            programs: (PROGRAMS, None),
        };
        let runs = [
            middle(with(Flush::Written), dir)?,
            middle(with(Flush::Synced), dir)?,
        ];
        let [a, b] = runs.map(|run| format!("{:.0}", run.per_second));
        rates.row(&[&batch, &a, &b]);
        written.push(runs[0].per_second);
    }
    let (one, fifty) = (written[0], written[2]);
    found.holds(
        fifty >= WANTED * one,
        format!(
            "batches of fifty reach {fifty:.0} records/s, less than {WANTED} times the {one:.0} for batches of one"
        ),
    );
    found.table("log-batches", rates);
    Ok(())
}

/// Few records come, and a batch waits for more of them.
fn lingers(found: &mut Findings, dir: &Path) -> Done<()> {
    let mut table = Table::new(&["linger (ms)", "median (ms)", "99th percentile (ms)"]);
    let (programs, each) = LIGHT;
    for linger in LINGERS {
        let setup = Setup {
            batch: 200,
            linger: Duration::from_millis(linger),
            flush: Flush::Written,
            programs: (programs, Some(Duration::from_secs(1) / each)),
        };
        let run = middle(setup, dir)?;
        found.holds(
            run.median >= setup.linger / 2,
            format!("half of the records waited less than half of {linger} ms"),
        );
        table.row(&[&linger, &in_ms(run.median), &in_ms(run.p99)]);
    }
    found.table("log-linger", table);
    Ok(())
}

fn main() -> ExitCode {
    Findings::of(|found| {
        let dir = shared::data_dir();
        batches(found, &dir)?;
        lingers(found, &dir)
    })
}
