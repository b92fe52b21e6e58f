//! Chooses the field that a sentence names after "It had".

use crate::describe::Describer;
use crate::format::Kind;
use crate::look::Finding;
use crate::prior_state::{Part, PriorState};

/// What the node could have decided by. A step that goes as usual has none.
pub(super) fn field(describer: Describer<'_>, finding: &Finding) -> Option<Part> {
    let (run, step) = (describer.run, finding.step);
    if !run.has_fields(step) || finding.is_plain_response || run.is_provided_node(run.node(step)?) {
        return None;
    }
    let prior_state = PriorState::before(run, step, describer.subject.key());
    let changes = run.changes(step);
    let is_resend = run.head(step).kind() == Kind::Timer && run.has(step, Kind::Send);
    if is_resend && !finding.is_decision {
        return None;
    }
    let is_idle = !run.is_fault_or_start(step) && !run.changes_state(step);
    let is_repeated = run.head(step).of.is_some() && run.has(step, Kind::Ret);
    let mut fields = if run.is_about_news() {
        let mut entries = prior_state.entries();
        entries.retain(|_| run.has(step, Kind::Ret));
        entries
    } else if let Some(ahead) = prior_state.ahead() {
        return Some(ahead);
    } else if run.is_fault_or_start(step) && finding.is_decision {
        prior_state.entries()
    } else if is_idle || finding.is_decision || is_repeated {
        prior_state.telling()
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
    // A vote compares logs. Elsewhere, a list of records says little.
    let is_vote = !is_idle && run.cause(step).is_some();
    fields.retain(|it| is_vote || !it.value.ends_with("}]"));
    fields.sort_by_key(|it| is_list(it) != is_vote);
    let found = finding.path.as_ref().filter(|_| is_idle);
    found
        .and_then(|it| prior_state.at(it))
        .or(fields.into_iter().next())
}
