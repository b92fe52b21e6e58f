//! Chooses the fields that a sentence names after "while".

use crate::describe::Describer;
use crate::format::Kind;
use crate::look::Finding;
use crate::standing::{Part, Standing};
use crate::words::values_of;

/// A list with more bytes takes the room of several other fields.
const SHORT: usize = 30;
/// Such a list is still worth that room if it can be shown whole.
const FEW_ITEMS: usize = 3;

/// What the node could have decided by, the most telling first. A step that goes as usual has none.
pub(super) fn fields(describer: Describer<'_>, finding: &Finding) -> Vec<Part> {
    let (run, step) = (describer.run, finding.step);
    if !run.shows_state(step) || finding.is_told || run.node(step).is_none() {
        return Vec::new();
    }
    let standing = Standing::before(run, step, describer.subject.key());
    let changes = run.changes(step);
    let is_idle = !run.is_fault(step) && !run.changes_state(step);
    let is_stale = run
        .message(run.head(step))
        .is_some_and(|it| it.is_late_or_copy());
    let is_repeated = run.head(step).of.is_some() && run.has(step, Kind::Ret);
    let mut fields = if run.is_about_news() {
        let mut entries = standing.entries();
        entries.retain(|_| run.has(step, Kind::Ret));
        entries
    } else if let Some(ahead) = standing.ahead() {
        return vec![ahead];
    } else if run.is_fault(step) && finding.is_decision {
        standing.entries()
    } else if is_idle || finding.is_decision || is_repeated {
        standing.telling()
    } else if is_stale
        || changes
            .iter()
            .any(|it| it.is_of_variant() && it.keys().next().is_some())
    {
        let mut entries = standing.entries();
        entries.retain(|field| {
            changes.iter().any(|it| it.touches(&field.path)) && !field.value.contains("call#")
        });
        entries
    } else if run.has(step, Kind::Ret) {
        // An answer on one node's acknowledgement: how far are the others?
        let mut counters = changes
            .iter()
            .filter(|it| it.values().all(|it| it.parse::<u64>().is_ok()));
        return Vec::from_iter(counters.find_map(|it| standing.around(&it.path)));
    } else {
        Vec::new()
    };
    fields.retain(|field| field.value != "{}" || !run.has(step, Kind::Ret));
    // These are the values from before the crash.
    if run.is_restart(step) {
        fields.retain(|field| {
            !run.omits_changes(step) && !changes.iter().any(|it| it.touches(&field.path))
        });
    }
    // A change shows its old value itself.
    fields.retain(|field| changes.iter().all(|it| it.path != field.path));
    let is_list =
        |it: &Part| it.value.starts_with('[') && it.value != "[]" && !it.value.starts_with("[n");
    let is_log = |it: &Part| is_list(it) && it.value.len() > SHORT;
    if is_idle || run.cause(step).is_none() {
        fields.retain(|it| !is_log(it) || values_of(&it.value).count() <= FEW_ITEMS);
        fields.sort_by_key(|it| (is_log(it), run.cause(step).is_none() || !is_list(it)));
    } else {
        // A vote compares logs.
        fields.sort_by_key(|it| !is_list(it));
    }
    if let Some(found) = finding
        .path
        .as_ref()
        .filter(|_| is_idle)
        .and_then(|it| standing.at(it))
    {
        fields.retain(|it| it.path != found.path);
        fields.insert(0, found);
    }
    fields
}
