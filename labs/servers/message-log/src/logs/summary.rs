//! What a log knows of an old segment, in a file beside it: a start reads this file, and not the segment.
//!
//! **How it works.** The segment can have changed since its summary was written: the log was truncated, and grew again. Therefore
//! the summary has the header of the segment's last batch. If this header is still there, everything before it is the same too,
//! because two logs with the same offset of the same leader epoch have the same beginning. Otherwise the segment is read.

use super::files::Files;
use super::reads::BatchHeader;
use dist_message_log::{HEADER, Log, Segment, Summary};

/// Stores the summary of the segment before the last one.
pub(super) fn store(files: &mut Files, log: &Log) {
    if let [.., segment, _] = log.segments()
        && files.are_durable()
        && let Some(last) = last_batch(files, segment)
        && let Some(summary) = log.summary(last)
    {
        let file = Summary::file(&segment.file());
        files.write_best_effort(&file, summary.to_batch().bytes());
    }
}

/// As [`store`], if there is none.
pub(super) fn store_if_missing(files: &mut Files, log: &Log) {
    if let [.., segment, _] = log.segments()
        && !files.contains(&Summary::file(&segment.file()))
    {
        store(files, log);
    }
}

/// The position and the header of a segment's last batch.
fn last_batch(files: &Files, segment: &Segment) -> Option<(u64, Vec<u8>)> {
    let file = segment.file();
    let mut position = segment
        .index
        .entries
        .last()
        .map_or(0, |(_, position)| *position);
    loop {
        let header = files.read_at(&file, position, HEADER as u64);
        let end = position + BatchHeader::parse(&header)?.length as u64;
        if end >= segment.len {
            return Some((position, header.into_owned()));
        }
        position = end;
    }
}

/// The log of one segment; `None` if it has no summary, or has changed since.
pub(super) fn load(files: &mut Files, file: &str) -> Option<Log> {
    let stored = files.read_at(&Summary::file(file), 0, u64::MAX);
    let summary = Summary::from_bytes(&stored).filter(|summary| {
        let (position, header) = &summary.last;
        let actual = files.read_at(file, *position, HEADER as u64);
        *actual == **header && files.len(file) == summary.segment().len
    });

    if summary.is_none() {
        files.drop_summary(file);
    }
    summary.map(Log::from)
}
