//! Torn and damaged records. These rules only rely on the framing that `node::record` gives a
//! record, and don't look inside.

use super::{Call, Rule, rule};
use node::driver::{DiskOp, Effect, Files, Frame, split_frame};

const STOPS_IF_DAMAGED: Rule =
    rule("3.6 3.c", "a damaged record may have been acknowledged, so the server has to panic");
const CUTS_TORN: Rule = rule("3.6 3.c", "a boot has to cut a torn record off its file");
const REPORTS_TORN: Rule = rule(
    "3.6 3.c",
    "a boot reports how many bytes it cut off, with `cx.note` and in `dropped_bytes`",
);

/// `files` is from before the call.
pub fn judge(call: &Call, files: &Files) {
    if call.input().is_none() {
        for (name, bytes) in &files.0 {
            let (records, _) = split(bytes);
            if records.windows(2).any(|pair| !pair[0].is_intact() && pair[1].is_intact()) {
                call.broke(
                    STOPS_IF_DAMAGED,
                    format!("booted although {name:?} has a damaged record"),
                );
            }
        }
    }

    let mut written = Vec::new();
    for (effect, line) in &call.effects {
        let Effect::Disk { file, op, .. } = effect else { continue };
        let Some(bytes) = files.0.get(&**file).filter(|_| !written.contains(&file)) else {
            continue;
        };
        written.push(file);
        let (_, torn) = split(bytes);
        match op {
            _ if torn == 0 => {}
            DiskOp::Append(new)
                if split(new).0.first().is_some_and(|record| record.is_intact()) =>
            {
                let deed = format!("appended to {file:?}, which still ends in a torn record");
                call.broke_at(CUTS_TORN, *line, deed);
            }
            DiskOp::Truncate(len)
                if *len as usize + torn == bytes.len() && call.input().is_none() =>
            {
                let has_note =
                    call.effects.iter().any(|(effect, _)| matches!(effect, Effect::Note(_)));
                let shown = call.after.dropped_bytes;
                if !has_note || shown == 0 {
                    let omission =
                        if has_note { "with `dropped_bytes` at 0" } else { "without a note" };
                    call.broke(REPORTS_TORN, format!("cut a torn record off {file:?} {omission}"));
                }
            }
            _ => {}
        }
    }
}

/// Returns the complete records, and the number of bytes that follow them.
fn split(mut bytes: &[u8]) -> (Vec<Frame<'_>>, usize) {
    let mut records = Vec::new();
    while let Some((record, rest)) = split_frame(bytes) {
        records.push(record);
        bytes = rest;
    }
    (records, bytes.len())
}
