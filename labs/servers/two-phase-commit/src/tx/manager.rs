//! Runs the lab's [`Coordinator`], with a [`Driver`] for each database.
//!
//! Each of them is a node in its own [`Shell`]. Their messages go through a single queue, so that
//! one handler never runs inside another. The coordinator's shell syncs its decisions to the log,
//! in batches if several are waiting.
//!
//! `PREPARE TRANSACTION` has to run on the same connection as the client's statements. A session
//! therefore lends us its connections while it commits, and `COMMIT PREPARED` uses them too. After
//! a crash there's no session, so each driver also has a connection of its own.
//!
//! | file | contents |
//! |---|---|
//! | `manager/commit.rs` | committing one transaction |
//! | `manager/agents.rs` | running a driver's queries on the right connection |
//! | `manager/queue.rs` | the queries that are waiting for a connection |

mod agents;
mod commit;
mod queue;

pub use commit::Decided;

use super::identity::{Identity, LOG, note_epoch};
use super::participant::Participant;
use agents::{Agents, serve_driver};
use dist_commit::{
    Coordinator, CoordinatorConfig, DECISION_FILE, Driver, DriverConfig, EPOCH_FILE, Gid, Msg, Op,
    Outcome, Ret, gid_of, name_of,
};
use node::Addr;
use node::shell::{FolderLock, Route, Shell, ShellConfig, ShellError};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::{JoinSet, spawn_local};
use tokio::time::Instant;

/// The coordinator's address. The drivers are numbered from 1.
const COORDINATOR: Addr = Addr(0);
/// The address that each driver uses for its own database.
const DATABASE: Addr = Addr(u32::MAX);

/// The files that a coordinator of any release keeps in [`LOG`].
const FILES: &[&str] = &[DECISION_FILE, EPOCH_FILE];

/// How long the participants may take to vote. A deferred constraint is checked then, and may wait
/// a minute for a lock.
const VOTE_TIMEOUT: Duration = Duration::from_secs(90);
/// How long a transaction that was started in advance may wait for a session. The coordinator
/// aborts a transaction after 25 hours (1,000 times [`VOTE_TIMEOUT`]), and a session should get
/// nearly all of that time.
const MAX_SPARE_AGE: Duration = Duration::from_hours(1);
/// How often we resend a commit that a participant hasn't acknowledged.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// How often each database is searched for transactions that a crash left behind.
const SWEEP_INTERVAL: Duration = Duration::from_secs(2);
/// How many outcomes we remember after all participants have acknowledged them.
const MAX_OUTCOMES: usize = 100_000;
/// The size at which the log is compacted. It's several times what [`MAX_OUTCOMES`] takes up.
const MAX_LOG_BYTES: u64 = 8 << 20;

/// A message between the coordinator and a driver.
struct Envelope {
    from: Addr,
    to: Addr,
    msg: Msg,
}

/// The coordinator and its drivers. It must be used inside a [`tokio::task::LocalSet`].
pub struct Manager {
    coordinator: Shell<Coordinator>,
    drivers: Vec<Shell<Driver>>,
    /// The address of each driver, in the order of the participants.
    addresses: Vec<Addr>,
    agents: Rc<Agents>,
    owner: String,
    /// Transactions that we started in advance, and when. Starting one on demand can take as long
    /// as a sync, because the coordinator's response waits for any write in progress.
    spare_ids: RefCell<VecDeque<(Gid, Instant)>>,
    /// The data directory, until the first transaction has started and we've called [`note_epoch`].
    unmarked_dir: Cell<Option<PathBuf>>,
    _lock: Option<FolderLock>,
}

impl Manager {
    /// Starts the nodes, which also begin to resolve the transactions that an earlier run left
    /// behind.
    ///
    /// # Errors
    ///
    /// Fails if the data directory can't be used.
    pub fn start(
        participants: &[Rc<Participant>],
        data: Option<&Path>,
    ) -> Result<Rc<Manager>, ShellError> {
        let schemas: Vec<String> = participants
            .iter()
            .map(|participant| participant.schema.clone())
            .collect();
        let (identity, lock) = match data {
            Some(dir) => {
                let (identity, lock) = Identity::open(dir, &schemas)?;
                (identity, Some(lock))
            }
            None => (Identity::new(), None),
        };
        let addresses: Vec<Addr> = schemas
            .iter()
            .enumerate()
            .map(|(index, schema)| identity.number(schema, index))
            .collect();
        let owner = identity.owner;

        let (sender, receiver) = unbounded_channel();
        let mut shell = ShellConfig::new(COORDINATOR);
        shell.data = data.map(|dir| dir.join(LOG));
        let config = CoordinatorConfig {
            patience: VOTE_TIMEOUT,
            recovers: true,
            repeat_every: RETRY_INTERVAL,
            remember: MAX_OUTCOMES,
            log_limit: MAX_LOG_BYTES,
        };
        let routes = addresses.iter().map(|to| route(&sender, COORDINATOR, *to));
        let coordinator = Shell::boot_with_files(shell, Arc::new(config), routes, FILES)?;

        let (agents, queues) = Agents::new(owner.clone(), addresses.clone());
        let agents = Rc::new(agents);
        let mut drivers = Vec::new();
        for ((index, participant), queue) in participants.iter().enumerate().zip(queues) {
            let config = DriverConfig {
                server: DATABASE,
                owner: owner.clone(),
                sweep_every: SWEEP_INTERVAL,
            };
            let address = addresses[index];
            let routes = [route(&sender, address, COORDINATOR), agents.route(index)];
            let driver = Shell::boot_with(ShellConfig::new(address), Arc::new(config), routes)?;
            spawn_local(serve_driver(Rc::clone(participant), driver.clone(), queue));
            drivers.push(driver);
        }

        let manager = Rc::new(Manager {
            coordinator,
            drivers,
            addresses,
            agents,
            owner,
            spare_ids: RefCell::default(),
            unmarked_dir: Cell::new(data.map(Path::to_path_buf)),
            _lock: lock,
        });
        spawn_local(deliver(Rc::clone(&manager), receiver));
        Ok(manager)
    }

    /// Starts a transaction, and returns its ID.
    pub async fn begin(self: &Rc<Self>) -> Result<Gid, ShellError> {
        let manager = Rc::clone(self);
        spawn_local(async move {
            // Start a spare one, so that the next session doesn't have to wait. If the coordinator
            // has stopped, that session finds out for itself.
            let started = Instant::now();
            let next = manager.allocate_id().await.map(|gid| (gid, started));
            manager.spare_ids.borrow_mut().extend(next);
        });

        match self.take_spare_id() {
            Some(gid) => Ok(gid),
            None => self.allocate_id().await,
        }
    }

    /// Takes the oldest spare ID that hasn't expired, because the coordinator forgets outcomes in
    /// the order of their IDs.
    fn take_spare_id(&self) -> Option<Gid> {
        loop {
            let (gid, started) = self.spare_ids.borrow_mut().pop_front()?;
            if started.elapsed() < MAX_SPARE_AGE {
                return Some(gid);
            }
            self.abort(gid);
        }
    }

    async fn allocate_id(&self) -> Result<Gid, ShellError> {
        let begun = self.coordinator.call(Op::Begin).await?;
        // The coordinator only responds once its epoch is on disk.
        if let Some(dir) = self.unmarked_dir.take() {
            note_epoch(&dir)?;
        }
        match begun {
            Ret::Begun(gid) => Ok(gid),
            other => Err(ShellError::Panicked(format!(
                "the coordinator answers \"begin\" with {other:?}"
            ))),
        }
    }

    /// Aborts a transaction that hasn't been prepared anywhere.
    pub fn abort(&self, gid: Gid) {
        // It counts as aborted anyway if the coordinator has stopped.
        let _ = self.coordinator.ask(Op::Abort(gid));
    }

    /// Formats a transaction's ID for a client, as in `tx-1f…:2.17`. It's a prefix of the names
    /// that the transaction is prepared under.
    pub fn id_of(&self, gid: Gid) -> String {
        let name = name_of(&self.owner, COORDINATOR, gid);
        name.split('@').next().unwrap_or_default().to_string()
    }

    /// Looks up a transaction's outcome by its [`Manager::id_of`]. Returns `None` if the ID isn't
    /// one of ours.
    pub async fn outcome(&self, id: &str) -> Result<Option<Outcome>, ShellError> {
        let name = format!("{id}@{}/{}", COORDINATOR.0, COORDINATOR.0);
        let Some(gid) = gid_of(&self.owner, COORDINATOR, &name) else {
            return Ok(None);
        };
        match self.coordinator.call(Op::Outcome(gid)).await? {
            Ret::Outcome(outcome) => Ok(Some(outcome)),
            other => Err(ShellError::Panicked(format!(
                "the coordinator answers a question for an outcome with {other:?}"
            ))),
        }
    }

    /// Waits until any node stops, and returns the reason: a broken or full disk, or a panic.
    pub async fn stopped(&self) -> ShellError {
        let mut nodes = JoinSet::new();
        let coordinator = self.coordinator.clone();
        nodes.spawn_local(async move { coordinator.stopped().await });
        for driver in self.drivers.clone() {
            nodes.spawn_local(async move { driver.stopped().await });
        }
        let first = nodes.join_next().await.and_then(Result::ok);
        first.unwrap_or(ShellError::Stopped)
    }

    /// Stops the nodes, after any pending decisions have reached the disk.
    pub async fn stop(&self) -> Result<(), ShellError> {
        for driver in &self.drivers {
            driver.shutdown().await?;
        }
        self.coordinator.shutdown().await
    }
}

/// Returns a route that queues the messages from `from` to `to`.
fn route(sender: &UnboundedSender<Envelope>, from: Addr, to: Addr) -> (Addr, Route<Coordinator>) {
    let sender = sender.clone();
    let route = move |msg| {
        // This only fails while the program is exiting.
        let _ = sender.send(Envelope { from, to, msg });
    };
    (to, Box::new(route))
}

async fn deliver(manager: Rc<Manager>, mut receiver: UnboundedReceiver<Envelope>) {
    while let Some(Envelope { from, to, msg }) = receiver.recv().await {
        if to == COORDINATOR {
            manager.coordinator.deliver(from, msg);
        } else if let Some(index) = manager.addresses.iter().position(|address| *address == to) {
            manager.drivers[index].deliver(from, msg);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::task::{LocalSet, yield_now};
    use tokio::time::advance;

    #[tokio::test(start_paused = true)]
    async fn an_expired_spare_id_is_not_handed_out() {
        let test = async {
            let manager = Manager::start(&[], None).unwrap();
            let first = manager.begin().await.unwrap();
            while manager.spare_ids.borrow().is_empty() {
                yield_now().await;
            }

            advance(48 * MAX_SPARE_AGE).await;
            let outcome = async |gid| manager.outcome(&manager.id_of(gid)).await.unwrap();
            while outcome(first).await == Some(Outcome::InProgress) {
                advance(RETRY_INTERVAL).await;
            }

            let second = manager.begin().await.unwrap();
            assert_eq!(outcome(second).await, Some(Outcome::InProgress));
        };
        LocalSet::new().run_until(test).await;
    }
}
