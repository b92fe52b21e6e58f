//! Summary files, which let us open a sealed segment (any but the last) without scanning it. Each
//! one sits next to its segment, and holds what the log would learn from a scan.
//!
//! A summary can be stale, because the log may have been truncated and then grown again. To detect
//! that, it includes the header of the segment's last batch. If that header is still in place,
//! everything before it is unchanged too, because two logs that have the same leader epoch at an
//! offset are identical up to there.

use super::files::Files;
use super::reads::BatchHeader;
use dist_message_log::{HEADER, Log, Segment, Summary};

/// Writes the summary of the most recently sealed segment, which is the second to last. Failures
/// are ignored, because we can always scan the segment instead.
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

/// Calls [`store`], unless that segment already has a summary.
pub(super) fn store_if_missing(files: &mut Files, log: &Log) {
    if let [.., segment, _] = log.segments()
        && !files.contains(&Summary::file(&segment.file()))
    {
        store(files, log);
    }
}

/// Returns the position and header of a segment's last batch, by walking forward from its last
/// index entry.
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

/// Builds the log for the segment `file` from its summary. Returns `None` if the summary is missing
/// or invalid, and deletes an invalid one.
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
