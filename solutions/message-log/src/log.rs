//! A partition's log: its segments on disk, and the state that we derive from them.

mod given;
mod summary;

pub use given::{read_segment, segment_files};
pub use summary::Summary;

use crate::batch::Batch;
use crate::config::{Flush, LogConfig};
use crate::epochs::Epochs;
use crate::names::{Offset, ProducerId};
use crate::producers::Producers;
use crate::segment::{Segment, recover, walk};
use crate::view::Shown;
use node::{Ctx, Node};
use std::fmt;

/// The file that [`Log::close`] writes to show that the segments are intact. Its contents don't
/// matter.
pub const CLEAN_FILE: &str = "clean";

/// A partition's log, in which start ≤ high watermark ≤ end. If a provided method finds that this
/// doesn't hold, it tells you which task to check.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Log {
    /// There's always at least one segment. We only append to the last one.
    pub(crate) segments: Vec<Segment>,
    pub(crate) high_watermark: Offset,
    /// From stage 4 on.
    pub(crate) epochs: Epochs,
    /// From stage 5 on.
    pub(crate) producers: Producers,
    /// The producer table as it was at the start of the last segment.
    pub(crate) producers_before: Producers,
    /// See [`Log::producers_from`].
    pub(crate) producers_from: Offset,
    /// The largest ID that [`Log::forget_producers`] has removed. IDs are handed out in order, so a
    /// producer with a larger ID hasn't been forgotten.
    pub(crate) forgotten: Option<ProducerId>,
    pub(crate) shown: Shown,
}

/// Why a log cannot be used.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Damaged {
    /// The segment's file.
    pub file: String,
    /// The position of the first invalid byte.
    pub at: u64,
}

impl fmt::Display for Damaged {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} is damaged at byte {}, so records may be lost. A bad disk can cause this, and in \
             rare cases so can a crash. Stop the broker. If another replica is in sync, delete the \
             partition's directory. Only restore an old copy of the file as a last resort, because \
             it may be missing acknowledged records",
            self.file, self.at
        )
    }
}
impl std::error::Error for Damaged {}

impl Log {
    /// **Task 1.4** (append a batch): adds `batch` to the end of the log. The batch already has its
    /// offsets, so it starts at [`Log::end`].
    ///
    /// Write the batch's bytes to the segment's file ([`node::DiskRef`]). `Log::add` then records
    /// the batch in memory, which updates the end of the log, the index, and everything else that
    /// is derived from the batches.
    ///
    /// - If the last segment isn't empty and the batch would make it larger than
    ///   [`LogConfig::segment_bytes`], the batch starts a new segment (`Log::roll`).
    /// - Whenever the machine crashes, only the last segment may lose data. A segment must be
    ///   safely on disk before the next segment gets its first batch.
    /// - With [`crate::Flush::Synced`], any message that the caller sends after this call must wait
    ///   until the batch is on disk.
    pub fn append<N: Node>(&mut self, cx: &mut Ctx<'_, N>, cfg: &LogConfig, batch: Batch) {
        let (file, len) = self.last_file();
        // We sync the full segment even with `Flush::Written`. Otherwise a power failure could tear
        // it and keep the next one, which leaves a hole in the middle of the log.
        if len > 0 && len + batch.bytes().len() as u64 > cfg.segment_bytes {
            cx.disk().sync(&file);
            self.roll();
        }
        let (file, _) = self.last_file();
        cx.disk().append(&file, batch.bytes());
        if cfg.flush == Flush::Synced {
            cx.disk().sync(&file);
        }
        self.add(cfg, &batch);
    }

    /// **Task 1.6** (start with what is there): opens the log that is stored in this node's files
    /// ([`segment_files`], [`read_segment`]). If there are no files, returns an empty log that
    /// starts at offset 0.
    ///
    /// How to read a segment depends on how the broker last stopped:
    ///
    /// - If [`CLEAN_FILE`] exists, the broker shut down cleanly. Read the segments with
    ///   [`crate::walk`].
    /// - Otherwise the machine crashed. The last segment may be torn ([`crate::recover`]), but the
    ///   others can't be.
    ///
    /// `Log::load` takes the batches of one segment. By the time this call returns a log, all of
    /// the following must be true:
    ///
    /// - The segment files hold the valid batches and nothing else, and that state is durable.
    /// - No later start can find [`CLEAN_FILE`], unless the broker shuts down cleanly again. The
    ///   file only describes the shutdown that wrote it.
    /// - Everything in the log is derived from the segment files, including the high watermark
    ///   ([`Log::commit_to`]). Only committed records are ever deleted, so all records before the
    ///   first segment are committed. We don't know yet whether the others are.
    ///
    /// Return an error if a segment is damaged, or if it doesn't start where the previous segment
    /// ends. An error must leave every file as it was, including the damaged segment and
    /// [`CLEAN_FILE`].
    pub fn open<N: Node>(cx: &mut Ctx<'_, N>, cfg: &LogConfig) -> Result<Log, Damaged> {
        let clean = Log::was_closed(cx);
        let files = segment_files(cx);
        let start = files.first().map_or(Offset(0), |(base, _)| *base);
        let mut log = Log::new(start);
        for (n, (base, file)) in files.iter().enumerate() {
            let torn = !clean && n + 1 == files.len();
            let bytes = read_segment(cx, file);
            let scan = if torn {
                recover(&bytes, *base)
            } else {
                walk(&bytes, *base)
            };
            if scan.damaged || *base != log.end() {
                let (file, at) = (file.clone(), scan.good_len);
                return Err(Damaged { file, at });
            }
            if torn {
                // The next append would land after the fragment, where no reader finds it.
                cx.disk().truncate(file, scan.good_len);
                cx.disk().sync(file);
            }
            log.load(cfg, *base, &scan.batches);
        }
        // The marker goes only after the last possible error. Otherwise the next start could
        // mistake the damage that we found for a torn end, and cut it off.
        if clean {
            // Without the sync, a crash could bring the marker back beside a torn end.
            cx.disk().remove(CLEAN_FILE);
            cx.disk().sync(CLEAN_FILE);
        }
        // After old segments were deleted, a high watermark of 0 would lie before the log.
        log.commit_to(start);
        Ok(log)
    }
}
