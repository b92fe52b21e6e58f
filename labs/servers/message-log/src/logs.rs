//! Runs this broker's partitions, each as one of the lab's [`Replica`](dist_message_log::Replica)s
//! on real files.
//!
//! A request, a message or a timer calls the replica's handler directly, on the server's main
//! thread. Its effects then run in order: writes go to the operating system, and responses go to
//! clients. The effects after a `sync` are held until a background thread has finished it, except
//! for appends that can share the next `fsync`.
//!
//! We don't use `node::shell` for this, because it keeps all of a node's files in memory. That
//! suits a table, but not a log. With a data directory, we only keep the tail of each log in
//! memory, and read older records from their segment on demand.
//!
//! | file in `logs/` | contents |
//! |---|---|
//! | `tasks.rs` | background tasks for timers, syncs and retention |
//! | `hosted.rs`, `held.rs` | running one replica's handlers, and ordering their effects |
//! | `producers.rs` | extra rules for idempotent producers |
//! | `reads.rs` | reading records for consumers and followers |
//! | `files.rs`, `files/folder.rs`, `disk.rs` | one partition's files |
//! | `content.rs`, `recent.rs` | one file, and its cached tail |
//! | `opened.rs` | opening a log one segment at a time |
//! | `summary.rs` | the files that save us from reading old segments at startup |
//! | `found.rs` | the layout of the data directory |
//! | `settings.rs` | a topic's settings |
//! | `asked.rs` | the future for a replica's response |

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

/// The address that replicas use for the controller. The local broker stands in for it.
pub const CONTROLLER: Addr = Addr(0);

/// The configuration of [`Logs`].
#[derive(Clone, Debug)]
pub struct LogsConfig {
    /// This broker's ID.
    pub me: Addr,
    /// The data directory, or `None` to keep everything in memory.
    pub data: Option<PathBuf>,
    /// The configuration that every replica starts with.
    pub replica: ReplicaConfig,
}

/// A cloneable handle to this broker's partitions. It must be used inside a
/// [`tokio::task::LocalSet`].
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
    /// When each timer fires.
    timers: BTreeMap<(TopicPartition, Timer), Instant>,
    /// The same timers, earliest first.
    deadlines: BTreeSet<(Instant, (TopicPartition, Timer))>,
    failure: Option<ShellError>,
    /// Keeps other processes out of the data directory.
    lock: Option<FolderLock>,
}

/// A replica's outgoing message, with its partition and its destination.
pub type Outgoing = (TopicPartition, Addr, Msg);

/// The channels from the partitions to the broker and the background tasks.
struct Links {
    outgoing: mpsc::UnboundedSender<Outgoing>,
    /// The partitions that have asked for a sync.
    unsynced: RefCell<BTreeSet<TopicPartition>>,
    sync_requested: Notify,
    timers_changed: Notify,
    failed: Notify,
}

impl Links {
    fn send(&self, partition: &TopicPartition, to: Addr, msg: Msg) {
        // The broker registers on behalf of all its replicas, and already knows their state.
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
    /// Creates an empty set of partitions, and starts the background tasks. Also returns the
    /// receiver for the replicas' outgoing messages.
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

    /// Locks the data directory and opens the partitions in it. Returns the ones that still have
    /// every record that this broker acknowledged, with their topic IDs.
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
        if let Some(err) = self.failure() {
            return Err(err);
        }

        let state = self.inner.state.borrow();
        Ok(state
            .partitions
            .iter()
            .filter(|(_, hosted)| hosted.complete)
            .map(|(partition, hosted)| (partition.clone(), hosted.topic))
            .collect())
    }

    /// Passes the cluster's latest state for a partition to its replica. This creates the partition
    /// if necessary, and replaces one from a deleted topic with the same name.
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
        if let Err(err) = self.mark(partition) {
            return self.fail(&mut state.borrow_mut(), err);
        }

        let msg = state
            .borrow_mut()
            .partitions
            .get_mut(partition)
            .map(|hosted| hosted.update(served));
        if let Some(msg) = msg {
            self.deliver(partition, CONTROLLER, msg);
        }
    }

    /// Removes every partition except these, to clean up after deleted topics.
    pub fn keep(&self, partitions: &BTreeSet<TopicPartition>) {
        let topic_id = |partition: &TopicPartition| {
            Some(self.inner.state.borrow().partitions.get(partition)?.topic)
        };
        let live_topics: BTreeSet<u64> = partitions.iter().filter_map(topic_id).collect();
        for partition in self.partitions().difference(partitions) {
            // If the topic still exists, this is a copy that somebody made, so leave its files
            // alone.
            if topic_id(partition).is_some_and(|id| live_topics.contains(&id)) {
                self.close(partition);
            } else {
                self.delete(partition);
            }
        }
    }

    /// Marks the partition's directory as ours, if it has one.
    fn mark(&self, partition: &TopicPartition) -> Result<(), ShellError> {
        let state = self.inner.state.borrow();
        let dir = state
            .partitions
            .get(partition)
            .and_then(|hosted| hosted.files.dir());
        dir.map_or(Ok(()), |dir| found::mark(dir, partition))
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

    /// Opens the partition in `dir`, or creates it if `dir` is `None`. `topic` is its topic's ID.
    /// Does nothing if the partition is already open.
    fn open(&self, partition: &TopicPartition, topic: u64, dir: Option<PathBuf>) {
        let state = &mut *self.inner.state.borrow_mut();
        if state.failure.is_some() || state.partitions.contains_key(partition) {
            return;
        }

        let dir = dir.or_else(|| {
            let data = self.inner.config.data.as_ref()?;
            let others = state.partitions.keys();
            Some(found::choose_dir(data, partition, topic, others))
        });
        let opened = Files::open(dir, topic).and_then(|files| {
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

    /// Deletes a partition and its files. Its pending requests resolve to `None`.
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

    /// Sends a request to a partition's replica. The request starts right away, even before the
    /// returned future is polled.
    pub fn ask(&self, partition: &TopicPartition, request: Request) -> Asked {
        Asked {
            logs: self.clone(),
            partition: partition.clone(),
            pending: self.start_op(partition, Op::Ask(request)),
        }
    }

    /// Starts an operation on a replica, or returns `None` if the partition isn't here.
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

    fn cancel(&self, partition: &TopicPartition, id: OpId) {
        if let Some(hosted) = self.inner.state.borrow_mut().partitions.get_mut(partition) {
            hosted.clients.remove(&id);
        }
        self.step(partition, Input::Cancel(id));
    }

    /// Delivers a message from another broker, or from the controller.
    pub fn deliver(&self, partition: &TopicPartition, from: Addr, msg: Msg) {
        self.step(partition, Input::Message(from, msg));
    }

    /// Returns the offsets from the start of a partition's log to its high watermark, or `None` if
    /// we don't serve it.
    pub fn readable(&self, partition: &TopicPartition) -> Option<Range<Offset>> {
        let state = self.inner.state.borrow();
        let log = state.partitions.get(partition)?.log()?;
        Some(log.start()..log.high_watermark())
    }

    /// Returns an offset before which every record is older than `time`, or `None` if we don't
    /// serve the partition.
    pub fn first_since(&self, partition: &TopicPartition, time: i64) -> Option<Offset> {
        let state = self.inner.state.borrow();
        let log = state.partitions.get(partition)?.log()?;
        let segment = log.segments().iter().find(|segment| segment.newest >= time);
        Some(segment.map_or(log.end(), |segment| segment.base_offset))
    }

    /// Returns how many bytes have been read from disk since the partitions were opened.
    pub fn bytes_read(&self) -> u64 {
        let state = self.inner.state.borrow();
        state
            .partitions
            .values()
            .map(|hosted| hosted.files.bytes_read())
            .sum()
    }

    /// Runs a replica's handler, unless the partition isn't here or the server has failed.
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

    /// Shuts the partitions down cleanly, so that their records are on disk and the next start
    /// doesn't have to check them.
    ///
    /// This skips a partition whose last crash the controller doesn't know about yet. After a clean
    /// shutdown it would count as complete, and could lead without the records that it lost.
    pub async fn stop(&self) {
        let mut partitions = self.partitions();
        partitions.retain(|partition| {
            !self.inner.state.borrow().partitions[partition].has_unreported_crash()
        });

        let stop = |partition| self.start_op(&partition, Op::Stop);
        let stops: Vec<_> = partitions.into_iter().filter_map(stop).collect();
        for (_, stopped) in stops {
            // An error means that the partition was closed, or that there's a `failure`.
            let _ = stopped.await;
        }
    }

    /// Returns the error that stopped all partitions, if there was one: a broken or full disk, a
    /// file that can't be opened, or a panic.
    pub fn failure(&self) -> Option<ShellError> {
        self.inner.state.borrow().failure.clone()
    }

    /// Waits until there's a [`Logs::failure`], and returns it.
    pub async fn failed(&self) -> ShellError {
        loop {
            let failed = self.inner.links.failed.notified();
            if let Some(err) = self.failure() {
                return err;
            }
            failed.await;
        }
    }

    /// Stops all partitions and drops their pending requests. Only the first error is kept.
    fn fail(&self, state: &mut State, err: ShellError) {
        state.failure.get_or_insert(err);
        for hosted in state.partitions.values_mut() {
            hosted.clients.clear();
        }
        self.inner.links.failed.notify_waiters();
    }
}
