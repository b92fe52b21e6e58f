//! The benchmark question of two-phase commit: how long a client waits for a commit that 1, 2, 4 or 8 participants take part in.
//!
//! A coordinator and eight participants, a thread each. Their files are in `target/tables`, so it
//! measures the workbook's disk. One transaction runs at a time, and begins when the one before it
//! has ended at every participant. The kinds of commits take turns, so that a slow moment of the
//! machine falls on all of them. Each run has new files, and of its runs each figure is the middle
//! one.
//!
//! The reference's nodes run on the kit's files; with `--features mine` the learner's, from stage 2 on. `--write` puts the
//! table into the book. On Linux it ends with 1 and without a table if other programs keep the processors busy: a thread that
//! was waiting for the disk then waits for a processor, for much longer, and even two participants can be faster than one.
//! It also ends with 1 if eight participants that are asked one after the other do not take twice as long as
//! eight that are asked at once, or if they take less time than fewer participants.

mod shared;

#[cfg(not(feature = "mine"))]
use dist_commit as measured;
#[cfg(feature = "mine")]
use mine_commit as measured;

use measured::{
    Action, Coordinator, CoordinatorConfig, Gid, Msg, Op, Participant, ParticipantConfig, Reply,
    Request, Ret, Statement,
};
use node::Addr;
use node::shell::{Asked, Route, Shell, ShellConfig};
use shared::{Findings, Run, Table};
use std::collections::{BTreeSet, VecDeque};
use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::LocalSet;
use tokio::time::timeout;

const COORDINATOR: Addr = Addr(0);
const ACCOUNT: &str = "alice";
const RUNS: usize = 5;
const WARM_UP: usize = 3;
/// Commits that show whether the processors are free.
const LOOKS: usize = 20;
/// The part of its time for which such a commit may wait for a processor.
const MOST_WAITING: f64 = 0.5;
/// Commits of each kind in a run.
const ROUNDS: usize = 50;
/// Nothing takes longer, or something is wrong.
const PATIENCE: Duration = Duration::from_secs(10);
/// How many times as long eight participants take one after the other.
const WANTED: f64 = 2.0;

/// How many participants take part, and how many of them may be voting at one time.
///
/// Their number is a prime: see [`Bench::measure`].
const KINDS: [(usize, usize); 7] = [(1, 1), (2, 1), (4, 1), (8, 1), (2, 2), (4, 4), (8, 8)];
/// The rows of the table: the places in [`KINDS`] for "one after the other" and for "all at once".
const ROWS: [(usize, usize); 4] = [(0, 0), (1, 4), (2, 5), (3, 6)];
const MOST: u32 = 8;

type Done<T> = Result<T, Box<dyn Error>>;
/// A message, with the participant that it goes to or comes from.
type Letter = (Addr, Msg);

fn on_this_thread<T>(work: impl Future<Output = Done<T>>) -> Done<T> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    LocalSet::new().block_on(&runtime, work)
}

/// A participant, until nobody can send it a message any more.
fn participate(
    me: Addr,
    data: PathBuf,
    mut requests: UnboundedReceiver<Msg>,
    replies: UnboundedSender<Letter>,
) -> Done<()> {
    on_this_thread(async {
        let mut place = ShellConfig::new(me);
        place.data = Some(data);
        let config = ParticipantConfig::of_stage(1, &[(ACCOUNT.into(), 0)]);
        let reply: Route<Participant> = Box::new(move |msg| {
            // Nobody listens any more if the measurement has failed.
            let _ended = replies.send((me, msg));
        });
        let shell: Shell<Participant> =
            Shell::boot_with(place, Arc::new(config), [(COORDINATOR, reply)])?;
        while let Some(request) = requests.recv().await {
            shell.deliver(COORDINATOR, request);
        }
        Ok(shell.shutdown().await?)
    })
}

/// The coordinator, and the way between it and the participants.
struct Bench {
    coordinator: Shell<Coordinator>,
    requests: UnboundedReceiver<Letter>,
    participants: Vec<UnboundedSender<Msg>>,
    replies: UnboundedReceiver<Letter>,
}

impl Bench {
    fn start(
        data: PathBuf,
        participants: Vec<UnboundedSender<Msg>>,
        replies: UnboundedReceiver<Letter>,
    ) -> Done<Bench> {
        let mut place = ShellConfig::new(COORDINATOR);
        place.data = Some(data);
        let config = CoordinatorConfig {
            patience: PATIENCE,
            ..CoordinatorConfig::of_stage(2)
        };
        let (sender, requests) = unbounded_channel();
        let routes = (1..=MOST).map(|number| {
            let (to, sender) = (Addr(number), sender.clone());
            let route: Route<Coordinator> = Box::new(move |msg| {
                let _ended = sender.send((to, msg));
            });
            (to, route)
        });
        Ok(Bench {
            coordinator: Shell::boot_with(place, Arc::new(config), routes)?,
            requests,
            participants,
            replies,
        })
    }

    fn send(&self, (to, msg): Letter) {
        // One that has stopped is noticed because its answer is missing.
        let _stopped = self.participants[to.0 as usize - 1].send(msg);
    }

    /// The participants change an account each, in this transaction.
    async fn work(&mut self, gid: Gid, participants: &BTreeSet<Addr>) -> Done<()> {
        for participant in participants {
            let statement = Statement {
                account: ACCOUNT.into(),
                action: Action::Add(1),
            };
            let work = Request::Work {
                step: 1,
                statements: vec![statement],
            };
            self.send((*participant, Msg::Request(gid, work)));
        }
        for _ in participants {
            match timeout(PATIENCE, self.replies.recv()).await? {
                Some((_, Msg::Reply(_, Reply::Rows { .. }))) => {}
                other => return Err(format!("a participant didn't do its work: {other:?}").into()),
            }
        }
        Ok(())
    }

    /// One transaction, until it has ended at every participant. Returns how long its client has waited for the commit.
    async fn commit(&mut self, (count, at_once): (usize, usize)) -> Done<Duration> {
        let Ret::Begun(gid) = self.coordinator.call(Op::Begin).await? else {
            return Err("the coordinator didn't start a transaction".into());
        };
        let participants: BTreeSet<Addr> = (1..=count as u32).map(Addr).collect();
        self.work(gid, &participants).await?;
        let begun = Instant::now();
        let Asked::Waits(mut answers) = self.coordinator.ask(Op::Commit(gid, participants))? else {
            return Err("the coordinator decided without a vote".into());
        };
        let (mut waiting, mut voting, mut ended, mut took) = (VecDeque::new(), 0, 0, None);
        while took.is_none() || ended < count {
            while voting < at_once
                && let Some(prepare) = waiting.pop_front()
            {
                self.send(prepare);
                voting += 1;
            }
            tokio::select! {
                biased;
                answer = answers.next(), if took.is_none() => match answer? {
                    Some(Ret::Committed { .. }) => took = Some(begun.elapsed()),
                    other => return Err(format!("a transaction didn't commit: {other:?}").into()),
                },
                Some(letter) = self.requests.recv() => match letter.1 {
                    Msg::Request(_, Request::Prepare { .. }) => waiting.push_back(letter),
                    _ => self.send(letter),
                },
                Some((from, reply)) = self.replies.recv() => {
                    voting -= usize::from(matches!(reply, Msg::Reply(_, Reply::Vote(_))));
                    ended += usize::from(matches!(reply, Msg::Reply(_, Reply::Finished(_))));
                    self.coordinator.deliver(from, reply);
                }
                () = tokio::time::sleep(PATIENCE) => {
                    return Err(format!("no message in {PATIENCE:?}: a participant has stopped").into());
                }
            }
        }
        took.ok_or_else(|| "the client got no response".into())
    }

    /// Fails if a commit mostly waits for a processor.
    async fn look_around(&mut self) -> Done<()> {
        let (before, started) = (waited(), Instant::now());
        for _ in 0..LOOKS {
            self.commit(KINDS[0]).await?;
        }
        let waited = waited().saturating_sub(before).as_secs_f64();
        let part = waited / started.elapsed().as_secs_f64();
        if part > MOST_WAITING {
            let why = "other programs are keeping the CPUs busy, so a commit spends most of its time waiting for one. \
                       Try again when the machine is idle";
            return Err(why.into());
        }
        Ok(())
    }

    /// The median of each of [`KINDS`]. They take turns; in each round the step from one to the next is another one, so that
    /// each of them follows each other one equally often.
    async fn measure(&mut self) -> Done<Vec<Duration>> {
        let mut times = vec![Vec::new(); KINDS.len()];
        for round in 0..WARM_UP + ROUNDS {
            let step = 1 + round % (KINDS.len() - 1);
            for turn in 0..KINDS.len() {
                let kind = (round + turn * step) % KINDS.len();
                let took = self.commit(KINDS[kind]).await?;
                if round >= WARM_UP {
                    times[kind].push(took);
                }
            }
        }
        let median = |times: Vec<Duration>| {
            let all = times.iter().sum();
            Run::of(times, all).median
        };
        Ok(times.into_iter().map(median).collect())
    }
}

/// For how long the threads of this program have been ready and waited for a processor. Only Linux tells.
fn waited() -> Duration {
    let threads = fs::read_dir("/proc/self/task").into_iter().flatten();
    let nanoseconds = threads.flatten().filter_map(|thread| {
        let said = fs::read_to_string(thread.path().join("schedstat")).ok()?;
        said.split_whitespace().nth(1)?.parse::<u64>().ok()
    });
    Duration::from_nanos(nanoseconds.sum())
}

/// One run, with new files in `dir`.
fn run(dir: &Path) -> Done<Vec<Duration>> {
    let data = |name: u32| dir.join(name.to_string());
    let (sender, replies) = unbounded_channel();
    std::thread::scope(|threads| {
        let start = |number: u32| {
            let (requests, arriving) = unbounded_channel();
            let (data, replies) = (data(number), sender.clone());
            threads.spawn(move || {
                if let Err(why) = participate(Addr(number), data, arriving, replies) {
                    eprintln!("participant {number}: {why}");
                }
            });
            requests
        };
        let participants = (1..=MOST).map(start).collect();
        on_this_thread(async {
            let mut bench = Bench::start(data(COORDINATOR.0), participants, replies)?;
            bench.look_around().await?;
            let medians = bench.measure().await?;
            bench.coordinator.shutdown().await?;
            Ok(medians)
        })
    })
}

/// For each of [`KINDS`] the median of the run in the middle, in milliseconds.
fn medians(dir: &Path) -> Done<Vec<f64>> {
    let mut runs = Vec::new();
    for _ in 0..RUNS {
        if dir.exists() {
            fs::remove_dir_all(dir)?;
        }
        runs.push(run(dir)?);
        fs::remove_dir_all(dir)?;
    }
    let middle = |kind: usize| {
        let mut of_kind: Vec<Duration> = runs.iter().map(|run| run[kind]).collect();
        of_kind.sort_unstable();
        of_kind[RUNS / 2].as_secs_f64() * 1e3
    };
    Ok((0..KINDS.len()).map(middle).collect())
}

fn table(times: &[f64]) -> Table {
    let mut table = Table::new(&["participants", "one after the other", "all at once"]);
    for (in_turn, at_once) in ROWS {
        let cell = |kind: usize| format!("{:.2}", times[kind]);
        table.row(&[&KINDS[in_turn].0, &cell(in_turn), &cell(at_once)]);
    }
    table
}

fn measure(found: &mut Findings) -> Done<()> {
    let synced = medians(&shared::data_dir())?;
    let eight = ROWS[3];
    let (in_turn, at_once) = (synced[eight.0], synced[eight.1]);
    found.holds(
        in_turn >= WANTED * at_once,
        format!(
            "eight participants take {in_turn:.2} ms one after the other, which is less than {WANTED} times {at_once:.2} ms"
        ),
    );
    for fewer in ROWS.windows(2) {
        let (few, more) = (fewer[0].0, fewer[1].0);
        found.holds(
            synced[more] > synced[few],
            format!(
                "one after the other, {} participants are faster than {}",
                KINDS[more].0, KINDS[few].0
            ),
        );
    }
    found.table("tx-participants", table(&synced));
    Ok(())
}

fn main() -> ExitCode {
    Findings::of(measure)
}
