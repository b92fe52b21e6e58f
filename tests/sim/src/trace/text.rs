//! Renders a trace as plain text. This is deprecated in favor of the debugger.

mod keys;

use std::fmt::Write as _;

use super::narrate::field_name;
use super::{Narrator, Trace, clock_text, value_text};
use keys::fault_text;

/// Renders the trace's title, nodes and faults, then each event with its changes, and finally the
/// violation. All times are true times.
#[deprecated(note = "use `Narrator::sentences`, or replay the run in the debugger")]
pub fn text(trace: &Trace) -> String {
    let mut out = format!("  {}\n", trace.title);
    let mut narrator = Narrator::new(trace);
    let label = |id: u32| format!("{} (n{id})", narrator.name(id));
    let nodes: Vec<_> = trace.nodes.iter().map(|lane| label(lane.id)).collect();
    out += &format!("  nodes: {}\n", nodes.join(", "));

    // A focused trace skips many operations, and listing those wouldn't explain anything.
    let is_listed = |kept: &&String| trace.folded == 0 || !kept.starts_with("skip:");
    for kept in trace.kept.iter().filter(is_listed) {
        let description = kept
            .parse()
            .map(|key| fault_text(key, |id| narrator.name(id)));
        out += &format!("  kept: {kept}  {}\n", description.unwrap_or_default());
    }

    if trace.left_out > 0 {
        let count = trace.left_out;
        out +=
            &format!("  left out: messages that changed nothing, such as heartbeats ({count})\n");
    }
    if trace.folded > 0 {
        let count = trace.folded;
        out += &format!(
            "  hidden: {count} events that are periodic or far from the violation; --whole shows \
             them\n"
        );
    }

    let mut line = |text: String| writeln!(out, "{text}").expect("a String takes every write");
    for event in &trace.events {
        let (sentence, changes) = narrator.tell(event);
        line(format!("  {:>12}  {sentence}", clock_text(event.t)));
        for change in changes {
            let field = field_name(&change.field);
            let now = value_text(&change.now);
            line(format!("  {:>12}    {field} = {now}", ""));
        }
    }

    if let Some(violation) = &trace.violation {
        let at = clock_text(violation.t);
        let invariant = &violation.invariant;
        line(format!(
            "  {at:>12}  BROKEN: {invariant}: {}",
            violation.message
        ));
    }
    out
}
