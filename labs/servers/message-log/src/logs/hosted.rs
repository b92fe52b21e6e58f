//! The driver for one partition: it runs the replica's handlers and executes their effects in
//! order.
//!
//! There are two kinds of failure. A damaged segment only takes this partition offline, while a
//! [`ShellError`], such as a failed write or a panic, stops the whole server.

use super::files::{Files, Unsynced};
use super::held::HeldEffects;
use super::reads::{Readers, can_hide_segments, is_duplicate_response};
use super::{CONTROLLER, Links, Served, Settings, opened, producers, summary};
use dist_message_log::{
    CLEAN_FILE, Damaged, Log, Msg, Offset, Op, Refusal, Replica, ReplicaConfig, Reply, Request,
    Ret, Timer, TopicPartition,
};
use node::driver::{DiskOp, Effect, FileName, Input, Moment, Output, boot, step};
use node::shell::ShellError;
use node::{Node, OpId};
use std::any::Any;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use tokio::sync::oneshot;
use tokio::time::Instant;

/// One partition on this broker.
pub(super) struct Hosted {
    partition: TopicPartition,
    /// `None` if the partition is offline because of a damaged segment.
    pub replica: Option<Replica>,
    config: ReplicaConfig,
    settings: Settings,
    /// See [`Served::first_new_producer`].
    first_new_producer: u64,
    /// The topic's ID.
    pub topic: u64,
    /// Whether the log still had every acknowledged record when we opened it.
    pub complete: bool,
    /// The replica's incarnation number, until we've confirmed its registration.
    unregistered_life: Option<u64>,
    pub files: Files,
    readers: Readers,
    /// The effects and timer changes from the last handler.
    pub out: Output<Replica>,
    held: HeldEffects,
    /// A file to sync in the background, even though nobody is waiting for it.
    early_sync: Option<FileName>,
    /// Where to send the result of each pending operation.
    pub clients: BTreeMap<OpId, oneshot::Sender<Ret>>,
    /// The base offset of the last segment, if the next batch should start a new one.
    segment_to_roll: Option<Offset>,
    /// The offset before which a leader has deleted all records.
    leader_start: Offset,
    opened_at: Instant,
}

impl Hosted {
    /// Creates a partition without a replica. Call [`Hosted::open`] next.
    pub fn new(partition: TopicPartition, topic: u64, files: Files, config: ReplicaConfig) -> Self {
        Hosted {
            topic,
            complete: config.intact || files.contains(CLEAN_FILE),
            unregistered_life: None,
            files,
            readers: Readers::default(),
            partition,
            replica: None,
            config,
            settings: Settings::default(),
            first_new_producer: 0,
            out: Output::default(),
            held: HeldEffects::default(),
            early_sync: None,
            clients: BTreeMap::new(),
            segment_to_roll: None,
            leader_start: Offset(0),
            opened_at: Instant::now(),
        }
    }

    /// Boots the replica. If its files are damaged, this prints the reason and leaves the partition
    /// offline.
    pub fn open(mut self, at: Moment, links: &Links) -> Result<Hosted, ShellError> {
        let booted = catch_unwind(AssertUnwindSafe(|| self.boot(at)));
        // Damage takes precedence over a panic, because a failed read may have caused the panic.
        let result = match self.files.damage()? {
            Some(reason) => Err(reason),
            None => booted.map_err(panic_error)?,
        };

        self.unregistered_life = self.replica.as_ref().map(Replica::life);
        if let Err(reason) = result {
            self.complete = false;
            self.out = Output::default();
            self.replica = None;
            let partition = &self.partition;
            eprintln!("log-server: partition {partition} is not served: {reason}");
        }

        self.warn_about_torn_batches();
        self.run_effects(links)?;
        self.files.unload();
        Ok(self)
    }

    /// Boots the replica on the last segment, and then attaches the sealed ones.
    fn boot(&mut self, at: Moment) -> Result<(), String> {
        let describe = |damaged: Damaged| damaged.to_string();
        let sealed =
            opened::open_sealed(&mut self.files, &self.config.log, at).map_err(describe)?;
        let mut replica = self.boot_last_segment(at);

        // If the machine went down with unsynced records, later writes may have reached the disk
        // without the earlier ones.
        if replica.view(at.now).offline.is_some()
            && !self.complete
            && let Some(backup) = opened::cut_at_gap(&mut self.files)?
        {
            eprintln!(
                "log-server: partition {}: a power failure left a gap in the last segment. The \
                 records after the gap aren't served; {} has a copy of the whole segment",
                self.partition,
                backup.display()
            );
            replica = self.boot_last_segment(at);
        }
        if let Some(reason) = replica.view(at.now).offline {
            return Err(reason);
        }

        if let Some(sealed) = sealed {
            if sealed.end() != replica.log().start() {
                let file = replica.log().segments()[0].file();
                return Err(describe(Damaged { file, at: 0 }));
            }
            replica.put_before(sealed);
            summary::store_if_missing(&mut self.files, replica.log());
        }
        self.replica = Some(replica);
        Ok(())
    }

    fn boot_last_segment(&mut self, at: Moment) -> Replica {
        self.files.hides_sealed = true;
        let replica = boot(at, &self.config, &mut self.files, &mut self.out);
        self.files.hides_sealed = false;
        replica
    }

    /// Adopts the cluster's state for this partition, and returns the message that passes it on to
    /// the replica.
    pub fn update(&mut self, served: Served) -> Msg {
        self.settings = served.settings;
        self.first_new_producer = served.first_new_producer;
        let mut partition = served.state;
        // As in Kafka, a leader never waits for more replicas than there are.
        partition.min_insync = partition.min_insync.min(partition.replicas.len());
        match self.unregistered_life.take() {
            Some(life) => Msg::Registered { life, partition },
            None => Msg::Changed(partition),
        }
    }

    /// Returns true if we may have lost records, and the controller hasn't confirmed that it knows.
    pub fn has_unreported_crash(&self) -> bool {
        !self.complete && self.unregistered_life.is_some()
    }

    /// Prints a warning for each file that recovery is about to truncate.
    fn warn_about_torn_batches(&self) {
        for effect in &self.out.effects {
            if let Effect::Disk { file, op, .. } = effect
                && let DiskOp::Truncate(len) = op
                && let torn @ 1.. = self.files.len_on_disk(file).saturating_sub(*len)
            {
                eprintln!(
                    "log-server: partition {}: {file} ended in a torn batch: {torn} bytes have \
                     been cut off",
                    self.partition
                );
            }
        }
    }

    /// Runs one handler, and then the effects that don't have to wait for a sync.
    pub fn step(
        &mut self,
        at: Moment,
        mut input: Input<Msg, Timer, Op>,
        links: &Links,
    ) -> Result<(), ShellError> {
        let Some(replica) = &mut self.replica else {
            if let Input::Op(id, _) = input {
                self.refuse(id, Refusal::Offline);
            }
            return Ok(());
        };

        if is_duplicate_response(&input, replica.log()) {
            return Ok(());
        }
        if let Input::Op(id, Op::Ask(Request::Produce { batch, .. })) = &input {
            if self.held.is_full() {
                self.refuse(*id, Refusal::Offline);
                return Ok(());
            }
            if !producers::admit(replica, at.now, batch, self.first_new_producer) {
                self.refuse(*id, Refusal::OutOfOrderSequence);
                return Ok(());
            }
        }

        let mut should_roll = self.segment_to_roll.is_some() && matches!(input, Input::Op(..));
        if let Input::Message(_, Msg::Fetched(fetched)) = &mut input {
            // Check the epoch to ignore a late response from a deleted topic with the same name.
            if fetched.start > self.leader_start
                && fetched.leader_epoch == replica.view(at.now).leader_epoch
            {
                self.leader_start = fetched.start;
            }
            if self.segment_to_roll.is_some() {
                // Otherwise every batch would start a segment. The replica fetches the rest next.
                fetched.batches.truncate(1);
                should_roll = true;
            }
        }
        // A size limit of 0 makes the log start a new segment.
        self.config.log.segment_bytes = if should_roll {
            0
        } else {
            self.settings.segment()
        };

        let config = &self.config;
        let files = &mut self.files;
        let out = &mut self.out;
        self.readers.track(&input);
        let old_segment = last_base_offset(replica.log());
        files.hides_segments = can_hide_segments(&input, at.me);
        let result = catch_unwind(AssertUnwindSafe(|| {
            step(replica, at, config, files, input, out);
        }));
        files.hides_segments = false;

        // Damage takes precedence over a panic, because a failed read may have caused the panic.
        if files.damage()?.is_none() {
            result.map_err(panic_error)?;
            self.readers
                .fill(&mut out.effects, replica.log(), files, config);
            let new_segment = last_base_offset(replica.log());
            if new_segment != old_segment {
                summary::store(files, replica.log());
            }
            self.segment_to_roll = self
                .segment_to_roll
                .filter(|segment| *segment == new_segment);
            // If a leader has lost its log, new records reuse offsets that were deleted earlier.
            self.leader_start = self.leader_start.min(replica.log().end());
        }

        // Check again, because filling in the records also reads from the disk.
        match self.files.damage()? {
            Some(reason) => self.take_offline(&reason, links),
            None => self.run_effects(links)?,
        }
        self.files.unload();
        Ok(())
    }

    /// Stops serving a partition whose files are damaged. Pending effects are dropped, as in a
    /// crash. We tell the controller that we've lost records, so that another replica takes over.
    fn take_offline(&mut self, reason: &str, links: &Links) {
        eprintln!(
            "log-server: partition {} is no longer served: {reason}. Start the broker again: it \
             checks the whole file, and says what to do",
            self.partition
        );

        self.out = Output::default();
        self.held = HeldEffects::default();
        let life = self.replica.take().map_or(0, |replica| replica.life());
        for client in std::mem::take(&mut self.clients).into_values() {
            let _ = client.send(Ret::Reply(Reply::Refused(Refusal::Offline)));
        }

        let report = Msg::Register { life, clean: false };
        let _ = links
            .outgoing
            .send((self.partition.clone(), CONTROLLER, report));
    }

    /// Returns the log, or `None` if the partition is offline.
    pub fn log(&self) -> Option<&Log> {
        self.replica.as_ref().map(Replica::log)
    }

    /// Executes the last handler's effects, and holds back those that have to wait for a sync.
    fn run_effects(&mut self, links: &Links) -> Result<(), ShellError> {
        let mut effects = std::mem::take(&mut self.out.effects);
        for effect in effects.drain(..) {
            if self.held.effects.is_empty() || self.held.can_overtake(&effect) {
                self.execute(effect, links)?;
            } else {
                self.held.push(effect);
            }
        }
        self.out.effects = effects;
        Ok(())
    }

    fn execute(&mut self, effect: Effect<Msg, Ret>, links: &Links) -> Result<(), ShellError> {
        match effect {
            Effect::Disk { file, op, .. } => {
                self.files.write(&file, &op)?;
                if self.files.take_early_sync() {
                    self.early_sync = Some(file);
                    links.request_sync(&self.partition);
                }
            }
            Effect::Sync { .. } if !self.files.are_durable() => {}
            Effect::Sync { .. } => {
                self.held.push(effect);
                links.request_sync(&self.partition);
            }
            Effect::Ret { id, ret, .. } => self.respond(id, ret),
            Effect::Send { to, msg } => links.send(&self.partition, to, msg),
            Effect::Note(_) => {}
        }
        Ok(())
    }

    fn refuse(&mut self, id: OpId, reason: Refusal) {
        self.respond(id, Ret::Reply(Reply::Refused(reason)));
    }

    fn respond(&mut self, id: OpId, ret: Ret) {
        if let Some(client) = self.clients.remove(&id) {
            let _ = client.send(ret);
        }
    }

    /// Returns the paths to sync. Call [`Hosted::on_synced`] when they're done.
    pub fn take_syncs(&mut self) -> Vec<Unsynced> {
        let mut files = self.held.start_sync();
        files.extend(self.early_sync.take());
        files
            .iter()
            .flat_map(|file| self.files.take_syncs(file))
            .collect()
    }

    /// Executes the effects that were waiting for [`Hosted::take_syncs`], up to the next sync that
    /// it didn't cover.
    pub fn on_synced(&mut self, links: &Links) -> Result<(), ShellError> {
        let covered = std::mem::take(&mut self.held.covered);
        let released: Vec<_> = self.held.effects.drain(..covered).collect();
        for effect in released {
            if !matches!(effect, Effect::Sync { .. }) {
                self.execute(effect, links)?;
            }
        }

        while let Some(effect) = self.held.effects.pop_front() {
            if matches!(effect, Effect::Sync { .. }) {
                self.held.effects.push_front(effect);
                links.request_sync(&self.partition);
                break;
            }
            self.execute(effect, links)?;
        }

        self.held.recount();
        self.files.unload();
        Ok(())
    }

    /// Returns the end of the first segment if that segment can be deleted. Also decides whether
    /// the next batch should start a new segment.
    pub fn check_retention(&mut self) -> Option<Offset> {
        let log = self.replica.as_ref()?.log();
        let first = log.segments().first()?;
        let last = log.segments().last()?;

        let unchanged = self.files.unchanged_for(&first.file());
        // Delete what the leader has deleted, or it would come back if this replica took over.
        let is_expired = first.end <= self.leader_start
            || self
                .settings
                .is_first_segment_expired(log, unchanged, self.opened_at.elapsed());
        let can_delete = is_expired && first.len > 0 && first.end <= log.high_watermark();

        let is_too_old =
            last.len > 0 && self.files.age(&last.file()) > self.settings.max_segment_age();
        if is_too_old || (can_delete && log.segments().len() == 1) {
            self.segment_to_roll = Some(last.base_offset);
        }
        can_delete.then_some(first.end)
    }
}

fn last_base_offset(log: &Log) -> Offset {
    log.segments()
        .last()
        .map_or(log.end(), |segment| segment.base_offset)
}

fn panic_error(panic: Box<dyn Any + Send>) -> ShellError {
    let message = panic
        .downcast_ref::<&str>()
        .map(ToString::to_string)
        .or_else(|| panic.downcast_ref::<String>().cloned());
    ShellError::Panicked(message.unwrap_or_else(|| "with no message".into()))
}
