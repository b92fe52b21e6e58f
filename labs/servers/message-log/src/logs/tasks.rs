//! The three background tasks behind [`Logs`]: one syncs files, one fires the replicas' timers, and
//! one deletes expired segments.

use super::files::Unsynced;
use super::{Logs, State, disk, producers};
use dist_message_log::{Offset, Op, TopicPartition};
use node::driver::{Input, TimerChange};
use node::shell::ShellError;
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout_at};

/// How often we look for expired segments.
const RETENTION_INTERVAL: Duration = Duration::from_secs(1);

/// Spawns the tasks on the current `LocalSet`.
pub(super) fn start(logs: &Logs) {
    tokio::task::spawn_local(logs.clone().run_syncs());
    tokio::task::spawn_local(logs.clone().run_timers());
    let expiring = logs.clone();
    tokio::task::spawn_local(async move {
        loop {
            sleep(RETENTION_INTERVAL).await;
            expiring.expire().await;
        }
    });
}

impl Logs {
    /// Sets and cancels the timers that the last step of a partition asked for.
    pub(super) fn update_timers(&self, state: &mut State, partition: &TopicPartition) {
        let Some(hosted) = state.partitions.get_mut(partition) else {
            return;
        };
        for change in hosted.out.timers.drain(..) {
            let (TimerChange::Set(timer, _) | TimerChange::Cancel(timer)) = &change;
            let key = (partition.clone(), timer.clone());
            if let Some(deadline) = state.timers.remove(&key) {
                state.deadlines.remove(&(deadline, key.clone()));
            }
            if let TimerChange::Set(_, delay) = change {
                let deadline = Instant::now() + delay;
                state.deadlines.insert((deadline, key.clone()));
                state.timers.insert(key, deadline);
                self.inner.links.timers_changed.notify_one();
            }
        }
    }

    /// Fires each timer when it's due, and sleeps until the next deadline or a new timer.
    async fn run_timers(self) {
        let state = &self.inner.state;
        let changed = &self.inner.links.timers_changed;
        loop {
            let first = state.borrow().deadlines.first().cloned();
            match first {
                Some((deadline, key)) if deadline <= Instant::now() => {
                    state.borrow_mut().deadlines.pop_first();
                    state.borrow_mut().timers.remove(&key);
                    let (partition, timer) = key;
                    self.step(&partition, Input::Timer(timer));
                }
                Some((deadline, _)) => drop(timeout_at(deadline, changed.notified()).await),
                None => changed.notified().await,
            }
        }
    }

    /// Syncs files in rounds on a blocking thread, and releases the effects that were waiting for
    /// each round. Only returns after a failure.
    async fn run_syncs(self) {
        loop {
            // Let the other ready tasks run first, so that their syncs join this round.
            tokio::task::yield_now().await;
            let partitions = std::mem::take(&mut *self.inner.links.unsynced.borrow_mut());
            if partitions.is_empty() {
                self.inner.links.sync_requested.notified().await;
                continue;
            }

            let files = self.take_syncs(&partitions);
            let result = tokio::task::spawn_blocking(move || sync(files))
                .await
                .unwrap_or_else(|err| Err(ShellError::Panicked(err.to_string())));

            let state = &mut *self.inner.state.borrow_mut();
            let released = result.and_then(|()| {
                state
                    .partitions
                    .iter_mut()
                    .filter(|(name, _)| partitions.contains(name))
                    .try_for_each(|(_, hosted)| hosted.on_synced(&self.inner.links))
            });
            if let Err(err) = released {
                self.fail(state, err);
                return;
            }
        }
    }

    /// Deletes the segments that are past their topic's retention limits, and forgets expired
    /// producers. A background task calls this every second.
    ///
    /// A partition's segments are deleted one at a time, so that a crash can't leave a gap. Later
    /// effects queue up behind a deletion, so we only start the next one when it's done. That way,
    /// a response never waits for more than one.
    pub async fn expire(&self) {
        for hosted in self.inner.state.borrow_mut().partitions.values_mut() {
            producers::forget_expired(hosted);
        }

        let mut previous = Vec::new();
        loop {
            let expired = self.expired_segments();
            // Stop when there's no progress, because a stopped partition doesn't delete anything.
            if expired == previous {
                return;
            }

            let delete = |(partition, end): &(TopicPartition, Offset)| {
                self.start_op(partition, Op::DeleteBefore(*end))
            };
            let deletions: Vec<_> = expired.iter().filter_map(delete).collect();
            for (_, deleted) in deletions {
                let _ = deleted.await;
            }
            previous = expired;
        }
    }

    /// Returns each partition whose first segment can be deleted, with that segment's end.
    fn expired_segments(&self) -> Vec<(TopicPartition, Offset)> {
        let mut state = self.inner.state.borrow_mut();
        state
            .partitions
            .iter_mut()
            .filter_map(|(partition, hosted)| Some((partition.clone(), hosted.check_retention()?)))
            .collect()
    }

    fn take_syncs(&self, partitions: &BTreeSet<TopicPartition>) -> Vec<Unsynced> {
        let mut state = self.inner.state.borrow_mut();
        partitions
            .iter()
            .filter_map(|partition| Some(state.partitions.get_mut(partition)?.take_syncs()))
            .flatten()
            .collect()
    }
}

/// Syncs files and directories. It opens them one at a time, because there may be more partitions
/// than the process has file handles.
fn sync(files: Vec<Unsynced>) -> Result<(), ShellError> {
    for (path, handle) in files {
        let synced = match handle {
            Some(file) => file.sync_all(),
            None => disk::sync(&path),
        };
        match synced {
            // The file was deleted, and syncing its directory makes that durable.
            Err(err) if err.kind() == ErrorKind::NotFound => {}
            synced => synced.map_err(|err| disk::disk_error(path, &err))?,
        }
    }
    Ok(())
}
