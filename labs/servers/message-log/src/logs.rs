//! [`Logs`]: the partitions of this broker, each a [`Replica`](dist_message_log::Replica) on real files. Provided.
//!
//! **How it works.** A client's request, another broker's message or a timer runs the replica's handler at once, on the
//! server's one thread. Then the effects are carried out in order: a write goes to the operating system, an answer to its
//! client. Effects behind a `sync` wait until a thread of the disk has done it, and one `fsync` serves all that wait for it.
//!
//! **Trade-offs.** `node::shell` keeps a node's files in memory, which suits a table and no log. Here memory holds the end of each
//! log, and older records are read from their segment when a consumer or a follower asks for them.
//!
//! | file | what is there |
//! |---|---|
//! | `logs.rs` | [`Logs`]: open, ask, delete |
//! | `logs/tasks.rs` | timers, the disk's thread, the search for old records |
//! | `logs/hosted.rs`, `logs/held.rs` | one partition: a step of its replica, and the effects in order |
//! | `logs/producers.rs` | which batches of idempotent producers it is given |
//! | `logs/reads.rs` | the records for its consumers and followers |
//! | `logs/files.rs`, `logs/files/folder.rs`, `logs/disk.rs` | its files, as handlers see them and on the disk |
//! | `logs/content.rs`, `logs/recent.rs` | one file, and its end in memory |
//! | `logs/opened.rs` | opening a log one segment at a time |
//! | `logs/summary.rs` | what a start reads in place of an old segment |
//! | `logs/found.rs` | what an earlier run has left in the folder |
//! | `logs/settings.rs` | a topic's settings |
//! | `logs/asked.rs` | an answer that comes later |

mod asked;
mod content;
mod disk;
mod files;
mod found;
mod held;
mod hosted;
mod opened;
mod producers;
mod reads;
mod recent;
mod settings;
mod summary;
mod tasks;

pub use asked::Asked;
pub use found::{BROKER_FOLDER, claim, is_intact, note_boot};
pub use settings::{Served, Settings};

use asked::PendingOp;
use dist_message_log::{Msg, Offset, Op, ReplicaConfig, Request, Timer, TopicPartition};
use files::Files;
use hosted::Hosted;
use node::driver::{Input, Moment};
use node::shell::{FolderLock, ShellError};
use node::{Addr, LocalTime, OpId, WallTime};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::{Duration, UNIX_EPOCH};
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::time::Instant;

/// The controller, to the replicas. The broker in this process speaks for it.
pub const CONTROLLER: Addr = Addr(0);

/// How partitions are run.
#[derive(Clone, Debug)]
pub struct LogsConfig {
    /// This broker.
    pub me: Addr,
    /// The folder above those of the partitions; `None` keeps everything in memory.
    pub data: Option<PathBuf>,
    /// Each partition's replica.
    pub replica: ReplicaConfig,
}

/// The partitions of this broker. Clones are handles to the same ones; they live inside a [`tokio::task::LocalSet`].
#[derive(Clone)]
pub struct Logs {
    inner: Rc<Inner>,
}

struct Inner {
    config: LogsConfig,
    booted: Instant,
    links: Links,
    state: RefCell<State>,
}

#[derive(Default)]
struct State {
    partitions: BTreeMap<TopicPartition, Hosted>,
    next_op: u64,
    /// Each partition's timers, and all of them in order.
    timers: BTreeMap<(TopicPartition, Timer), Instant>,
    deadlines: BTreeSet<(Instant, (TopicPartition, Timer))>,
    failure: Option<ShellError>,
    /// Held while this process uses the folder.
    lock: Option<FolderLock>,
}

/// A message of a replica to another broker.
pub type Outgoing = (TopicPartition, Addr, Msg);

/// What a partition gives work to.
struct Links {
    outgoing: mpsc::UnboundedSender<Outgoing>,
    unsynced: RefCell<BTreeSet<TopicPartition>>,
    sync_requested: Notify,
    timers_changed: Notify,
    failed: Notify,
}

impl Links {
    fn send(&self, partition: &TopicPartition, to: Addr, msg: Msg) {
        // The broker registers for all its replicas, and knows the state of each.
        if to == CONTROLLER && !matches!(msg, Msg::AlterPartition(_)) {
            return;
        }
        let _ = self.outgoing.send((partition.clone(), to, msg));
    }

    fn request_sync(&self, partition: &TopicPartition) {
        self.unsynced.borrow_mut().insert(partition.clone());
        self.sync_requested.notify_one();
    }
}

impl Logs {
    /// No partition yet. The messages of the replicas come out of the other end.
    pub fn new(config: LogsConfig) -> (Logs, mpsc::UnboundedReceiver<Outgoing>) {
        let (outgoing, messages) = mpsc::unbounded_channel();
        let links = Links {
            outgoing,
            unsynced: RefCell::default(),
            sync_requested: Notify::new(),
            timers_changed: Notify::new(),
            failed: Notify::new(),
        };
        let logs = Logs {
            inner: Rc::new(Inner {
                config,
                booted: Instant::now(),
                links,
                state: RefCell::default(),
            }),
        };
        tasks::start(&logs);
        (logs, messages)
    }

    /// Opens what an earlier run has left in the folder. Returns the partitions of which every record is there that this
    /// broker has acknowledged, with the ids of their topics.
    pub fn find(&self) -> Result<BTreeMap<TopicPartition, u64>, ShellError> {
        let Some(data) = &self.inner.config.data else {
            return Ok(BTreeMap::new());
        };
        let (lock, found) = found::scan(data)?;
        found::prepare(data, &found, self.inner.config.replica.log.flush)?;
        self.inner.state.borrow_mut().lock = Some(lock);

        for entry in found {
            self.open(&entry.partition, entry.topic, Some(entry.dir));
        }
        self.failure().map_or(Ok(()), Err)?;

        let state = self.inner.state.borrow();
        Ok(state
            .partitions
            .iter()
            .filter(|(_, hosted)| hosted.complete)
            .map(|(partition, hosted)| (partition.clone(), hosted.topic))
            .collect())
    }

    /// All brokers agree on this state of a partition: serves it accordingly.
    pub fn serve(&self, partition: &TopicPartition, served: Served) {
        let state = &self.inner.state;
        let known = state
            .borrow()
            .partitions
            .get(partition)
            .map(|hosted| hosted.topic);
        if known.is_some_and(|known| known != served.topic) {
            self.delete(partition);
        }
        self.open(partition, served.topic, None);

        let msg = state
            .borrow_mut()
            .partitions
            .get_mut(partition)
            .map(|hosted| hosted.update(served));
        if let Some(msg) = msg {
            self.deliver(partition, CONTROLLER, msg);
        }
    }

    /// Deletes all partitions but these: their topics were deleted.
    pub fn keep(&self, partitions: &BTreeSet<TopicPartition>) {
        let topic_id = |partition: &TopicPartition| {
            Some(self.inner.state.borrow().partitions.get(partition)?.topic)
        };
        let live_topics: BTreeSet<u64> = partitions.iter().filter_map(topic_id).collect();
        for partition in self.partitions().difference(partitions) {
            // If its topic still exists, somebody has copied a directory to this name.
            if topic_id(partition).is_some_and(|id| live_topics.contains(&id)) {
                self.close(partition);
            } else {
                self.delete(partition);
            }
        }
    }

    fn partitions(&self) -> BTreeSet<TopicPartition> {
        self.inner
            .state
            .borrow()
            .partitions
            .keys()
            .cloned()
            .collect()
    }

    /// Opens a partition that was found in a folder, or makes it. What is there of an earlier topic of this name goes first: `topic`
    /// is its id.
    fn open(&self, partition: &TopicPartition, topic: u64, dir: Option<PathBuf>) {
        let state = &mut *self.inner.state.borrow_mut();
        if state.failure.is_some() || state.partitions.contains_key(partition) {
            return;
        }

        let data = self.inner.config.data.as_ref();
        let new_dir = || {
            Some(found::choose_dir(
                data?,
                partition,
                topic,
                state.partitions.keys(),
            ))
        };
        let opened = Files::open(dir.or_else(new_dir), topic).and_then(|files| {
            let config = self.inner.config.replica.clone();
            let hosted = Hosted::new(partition.clone(), topic, files, config);
            hosted.open(self.moment(), &self.inner.links)
        });
        match opened {
            Ok(hosted) => {
                state.partitions.insert(partition.clone(), hosted);
                self.update_timers(state, partition);
            }
            Err(err) => self.fail(state, err),
        }
    }

    /// Deletes a partition and its files. Whoever waits for a record of it is told that it is gone.
    fn delete(&self, partition: &TopicPartition) {
        if let Some(Err(err)) = self.close(partition).map(found::delete) {
            self.fail(&mut self.inner.state.borrow_mut(), err);
        }
    }

    /// Stops serving a partition, and returns its directory if it has one.
    fn close(&self, partition: &TopicPartition) -> Option<PathBuf> {
        let state = &mut *self.inner.state.borrow_mut();
        let hosted = state.partitions.remove(partition)?;
        state.timers.retain(|(owner, _), _| owner != partition);
        state.deadlines.retain(|(_, (owner, _))| owner != partition);
        hosted.files.dir().map(Path::to_path_buf)
    }

    /// Asks a partition's replica, now.
    pub fn ask(&self, partition: &TopicPartition, request: Request) -> Asked {
        Asked {
            logs: self.clone(),
            partition: partition.clone(),
            pending: self.start_op(partition, Op::Ask(request)),
        }
    }

    fn start_op(&self, partition: &TopicPartition, op: Op) -> Option<PendingOp> {
        let (sender, receiver) = oneshot::channel();
        let id = {
            let state = &mut *self.inner.state.borrow_mut();
            state.next_op += 1;
            let id = OpId::external(state.next_op);
            state
                .partitions
                .get_mut(partition)?
                .clients
                .insert(id, sender);
            id
        };
        self.step(partition, Input::Op(id, op));
        Some((id, receiver))
    }

    /// The client of an open request went away.
    fn cancel(&self, partition: &TopicPartition, id: OpId) {
        if let Some(hosted) = self.inner.state.borrow_mut().partitions.get_mut(partition) {
            hosted.clients.remove(&id);
        }
        self.step(partition, Input::Cancel(id));
    }

    /// A message of another broker, or of the controller.
    pub fn deliver(&self, partition: &TopicPartition, from: Addr, msg: Msg) {
        self.step(partition, Input::Message(from, msg));
    }

    /// A partition's records from the first one to the high watermark; `None` if it is not served here.
    pub fn readable(&self, partition: &TopicPartition) -> Option<Range<Offset>> {
        let state = self.inner.state.borrow();
        let log = state.partitions.get(partition)?.log()?;
        Some(log.start()..log.high_watermark())
    }

    /// An offset before which no record of a partition has this timestamp or a later one; `None` if it is not served here.
    pub fn first_since(&self, partition: &TopicPartition, time: i64) -> Option<Offset> {
        let state = self.inner.state.borrow();
        let log = state.partitions.get(partition)?.log()?;
        let segment = log.segments().iter().find(|segment| segment.newest >= time);
        Some(segment.map_or(log.end(), |segment| segment.base_offset))
    }

    /// Bytes that were read from the disk since the partitions were opened.
    pub fn bytes_read(&self) -> u64 {
        let state = self.inner.state.borrow();
        state
            .partitions
            .values()
            .map(|hosted| hosted.files.bytes_read())
            .sum()
    }

    /// Runs a handler, if the partition is here.
    fn step(&self, partition: &TopicPartition, input: Input<Msg, Timer, Op>) {
        let state = &mut *self.inner.state.borrow_mut();
        if state.failure.is_some() {
            return;
        }
        let Some(hosted) = state.partitions.get_mut(partition) else {
            return;
        };
        match hosted.step(self.moment(), input, &self.inner.links) {
            Ok(()) => self.update_timers(state, partition),
            Err(err) => self.fail(state, err),
        }
    }

    fn moment(&self) -> Moment {
        let micros = |time: Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
        let wall = micros(UNIX_EPOCH.elapsed().unwrap_or_default());
        Moment {
            me: self.inner.config.me,
            now: LocalTime::from_micros(micros(self.inner.booted.elapsed())),
            wall: WallTime::from_unix_micros(i64::try_from(wall).unwrap_or(i64::MAX)),
        }
    }

    /// Stops all partitions in an orderly way: what they have is on the disk, and the next start needs no checks.
    ///
    /// A partition whose crash the controller does not know yet is left as it is. After an orderly
    /// stop it would count as complete, and could lead without the records that it has lost.
    pub async fn stop(&self) {
        let mut partitions = self.partitions();
        partitions.retain(|partition| {
            !self.inner.state.borrow().partitions[partition].has_unreported_crash()
        });

        let stop = |partition| self.start_op(&partition, Op::Stop);
        let stops: Vec<_> = partitions.into_iter().filter_map(stop).collect();
        for (_, stopped) in stops {
            // An error means that a disk has failed: `stopped` says it.
            let _ = stopped.await;
        }
    }

    /// Why no partition is served any more, if it is so: a broken or a full disk, a file that cannot be opened, or a panic.
    pub fn failure(&self) -> Option<ShellError> {
        self.inner.state.borrow().failure.clone()
    }

    /// Waits for [`Logs::failure`].
    pub async fn failed(&self) -> ShellError {
        loop {
            let failed = self.inner.links.failed.notified();
            if let Some(err) = self.failure() {
                return err;
            }
            failed.await;
        }
    }

    fn fail(&self, state: &mut State, err: ShellError) {
        state.failure.get_or_insert(err);
        for hosted in state.partitions.values_mut() {
            hosted.clients.clear();
        }
        self.inner.links.failed.notify_waiters();
    }
}
