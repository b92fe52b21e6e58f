//! Opens a log that may be larger than memory.
//!
//! The lab's [`Log::open`] reads each segment as a whole, and [`Files`] would keep them all loaded
//! until it returned. We therefore open the *sealed* segments, which are all but the last, one at a
//! time and join the results. The replica itself only boots on the last segment.

use super::files::Files;
use super::settings::PRODUCER_EXPIRY;
use super::summary;
use dist_message_log::{CLEAN_FILE, Damaged, Log, LogConfig, Offset, recover};
use node::driver::{DiskOp, Env, FileName, Moment, Output, boot};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

/// Truncates the last segment at its first invalid byte, if there are valid batches after that.
/// Returns the path of a backup of the whole segment, or `None` if there's no such gap.
pub(super) fn cut_at_gap(files: &mut Files) -> Result<Option<PathBuf>, String> {
    let Some(file) = files.last_segment() else {
        return Ok(None);
    };
    let Some(base) = file.strip_suffix(".log").and_then(|base| base.parse().ok()) else {
        return Ok(None);
    };

    let scan = recover(&files.read_at(&file, 0, u64::MAX), Offset(base));
    if !scan.damaged {
        return Ok(None);
    }
    files
        .back_up_and_truncate(&file, scan.good_len)
        .map(Some)
        .map_err(|err| format!("{file} has a gap, and cannot be copied: {err}"))
}

/// Returns the sealed segments as one log, or `None` if there aren't any. Segments with a valid
/// summary aren't scanned. Fails if a segment is corrupt or doesn't start where the previous one
/// ends.
pub(super) fn open_sealed(
    files: &mut Files,
    config: &LogConfig,
    at: Moment,
) -> Result<Option<Log>, Damaged> {
    let mut joined: Option<Log> = None;
    for file in files.sealed_segments() {
        let log = match summary::load(files, &file) {
            Some(log) => log,
            None => scan_segment(files, config, at, &file)?,
        };
        match &mut joined {
            None => joined = Some(log),
            Some(earlier) if earlier.end() == log.start() => earlier.join(log),
            Some(_) => return Err(Damaged { file, at: 0 }),
        }

        if let Some(joined) = &mut joined {
            if files.unchanged_for(&file) > PRODUCER_EXPIRY {
                joined.forget_producers(joined.end());
            }
            summary::store_if_missing(files, joined);
        }
    }
    Ok(joined)
}

/// Reads an entire segment, and returns it as a log of its own.
fn scan_segment(files: &Files, config: &LogConfig, at: Moment, file: &str) -> Result<Log, Damaged> {
    let mut env = SingleSegment {
        file: file.to_owned(),
        bytes: files.read_at(file, 0, u64::MAX).into_owned(),
    };
    let LogOpener(log) = boot(at, config, &mut env, &mut Output::default());
    log
}

/// A fake disk that holds one sealed segment and ignores writes.
struct SingleSegment {
    file: String,
    bytes: Vec<u8>,
}

impl Env for SingleSegment {
    fn read(&self, file: &str) -> Option<&[u8]> {
        match file {
            // A sealed segment was closed when the next one started. Without this marker, the log
            // would take damage at its end for a torn write.
            CLEAN_FILE => Some(&[]),
            file if file == self.file => Some(&self.bytes),
            _ => None,
        }
    }

    fn list(&self, prefix: &str) -> Vec<String> {
        if self.file.starts_with(prefix) {
            vec![self.file.clone()]
        } else {
            Vec::new()
        }
    }

    fn free_bytes(&self) -> u64 {
        0
    }

    fn apply(&mut self, _: &FileName, _: &DiskOp) {}

    fn choose(&mut self, _: u32) -> u32 {
        0
    }

    fn within(&mut self, range: Range<Duration>) -> Duration {
        range.start
    }
}

/// A dummy node that opens a log when it boots. [`Log::open`] needs a [`Ctx`], which only a node's
/// handlers get.
#[derive(Clone, PartialEq, Eq, Hash)]
struct LogOpener(Result<Log, Damaged>);

impl Node for LogOpener {
    type Config = LogConfig;
    type Msg = ();
    type Timer = ();
    type Op = ();
    type Ret = ();
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let config = cx.cfg();
        LogOpener(Log::open(cx, config))
    }

    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, (): ()) {}
    fn on_timer(&mut self, _: &mut Ctx<'_, Self>, (): ()) {}
    fn on_op(&mut self, _: &mut Ctx<'_, Self>, _: OpId, (): ()) {}
    fn view(&self, _: LocalTime) {}
}
