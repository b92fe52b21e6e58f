//! Stage 1: tests how a broker handles the files that it finds at startup.

use crate::support::batches::*;
use crate::support::files::start_and_effects;
use crate::support::*;
use dist_message_log::{CLEAN_FILE, ReplicaConfig, ReplicaView};
use node::driver::{Effect, Files};
use node::{LocalTime, Node};
use sim::Test;
use std::sync::Arc;

fn name(base: u64) -> String {
    format!("{base:020}.log")
}

/// Returns the base offset and bytes of a segment with one batch per offset, followed by `rest`.
fn segment(offsets: std::ops::Range<u64>, rest: &[u8]) -> (u64, Vec<u8>) {
    let batches: Vec<_> = offsets.clone().map(|n| batch(n, 1)).collect();
    (offsets.start, [&joined(&batches), rest].concat())
}

fn files_of(segments: &[(u64, Vec<u8>)], clean: bool) -> Files {
    let segments = segments.iter().map(|(base, bytes)| (name(*base), Arc::new(bytes.clone())));
    let closed = clean.then(|| (CLEAN_FILE.to_owned(), Arc::new(b"1".to_vec())));
    Files(segments.chain(closed).collect())
}

/// The state of a broker and its files after startup.
struct Started {
    view: ReplicaView,
    /// The segments' files and `CLEAN_FILE`.
    files: Files,
    /// The files that the broker synced, and hasn't changed since.
    synced: Vec<String>,
}

/// Starts a broker. It's left waiting for its controller, so it only knows what's in its files.
fn started(mut files: Files) -> Started {
    let cfg = ReplicaConfig::of_stage(1, Some(CONTROLLER));
    let (broker, effects) = start_and_effects(S1, &cfg, &mut files);
    let mut synced = Vec::new();
    for effect in effects {
        match effect {
            Effect::Sync { file } => synced.push(file.to_string()),
            Effect::Disk { file, .. } => synced.retain(|other| **other != *file),
            _ => {}
        }
    }
    files.0.retain(|file, _| file.ends_with(".log") || file == CLEAN_FILE);
    Started { view: broker.view(LocalTime::from_micros(1_000_000)), files, synced }
}

/// Checks that after startup, the valid batches are durable, and only offsets before the first
/// segment count as committed.
pub fn what_counts_is_durable(t: &mut Test) {
    let torn = &batch(15, 1).bytes()[..40].to_vec();
    let cases = [
        (segment(13..15, &[]), 15, true, "the log was closed cleanly"),
        (segment(13..15, &[]), 15, false, "the last segment is intact, but may not be synced"),
        (segment(13..15, torn), 15, false, "the last segment has a torn end"),
        (segment(13..13, torn), 13, false, "the last segment has only a torn batch"),
    ];
    for (last, end, clean, what) in cases {
        let first = segment(11..13, &[]);
        let Started { view, mut files, synced } = started(files_of(&[first.clone(), last], clean));
        let seen = (view.offline, view.log_start.0, view.high_watermark.0, view.log_end.0);
        let text = format!("{what}: (error, log start, high watermark, log end)");
        t.check_eq(seen, (None, 11, 11, end), text);
        // An empty segment needs no file.
        files.0.entry(name(13)).or_default();
        let right = files == files_of(&[first, segment(13..end, &[])], false);
        t.check(right, format!("{what}: the files should hold only the valid batches"));
        let file = if clean { CLEAN_FILE.to_owned() } else { name(13) };
        t.check(synced.contains(&file), format!("{what}: `open` should sync {file} at the end"));
    }
    let empty = started(files_of(&[], true));
    let gone = !empty.files.0.contains_key(CLEAN_FILE) && empty.synced.contains(&CLEAN_FILE.into());
    t.check(gone, "a log with no segments was closed: `open` should durably remove `CLEAN_FILE`");
    let view = started(files_of(&[segment(11..11, &[])], false)).view;
    let seen = (view.log_start.0, view.high_watermark.0, view.log_end.0);
    let text = "the only segment is empty and starts at 11: (log start, high watermark, log end)";
    t.check_eq(seen, (11, 11, 11), text);
}

/// Checks that gaps, overlaps and damage are errors, with or without a clean shutdown, and that an
/// error leaves the files untouched.
pub fn an_error_changes_no_file(t: &mut Test) {
    let torn = &batch(9, 1).bytes()[..40].to_vec();
    let one = batch(0, 1).bytes().len();
    let (base, mut damaged) = segment(2..5, &[]);
    damaged[one + 7] ^= 0x40;
    let cases = [
        (vec![segment(0..2, &[]), segment(3..4, &[])], "offset 2 is missing between two segments"),
        (vec![segment(0..2, &[]), segment(1..3, &[])], "two segments both contain offset 1"),
        (vec![segment(0..2, &[]), segment(3..3, &[])], "an empty segment follows a gap"),
        (vec![segment(0..2, &[]), segment(3..4, torn)], "a torn segment follows a gap"),
        (vec![segment(0..2, &[]), (base, damaged.clone())], "the last segment is damaged"),
        (vec![(base, damaged), segment(5..6, torn)], "the first segment is damaged"),
    ];
    for ((segments, what), clean) in cases.iter().flat_map(|case| [(case, false), (case, true)]) {
        let what = format!("{what}, after {}", if clean { "a clean shutdown" } else { "a crash" });
        let before = files_of(segments, clean);
        let Started { view, files, .. } = started(before.clone());
        let said = view.offline.unwrap_or_default();
        t.check(!said.is_empty(), format!("{what}: `open` should return an error"));
        t.check(files == before, format!("{what}: an error should not change any file"));
        let place = format!("{} is damaged at byte {one},", name(base));
        let right = !what.contains("damaged") || said.starts_with(&place);
        t.check(right, format!("{what}: the error should say `{place} …`, but says: {said}"));
    }
    let cases = [
        (vec![segment(0..1, torn), segment(2..3, &[])], false, "a segment before the last is torn"),
        (vec![segment(0..2, torn)], true, "a closed log has extra bytes after its last batch"),
    ];
    for (segments, clean, what) in cases {
        let refused = started(files_of(&segments, clean)).view.offline.is_some();
        t.check(refused, format!("{what}: `open` should return an error"));
    }
}
