use super::{changed, sent};
use dist_raft::{Msg, View};
use node::{Addr, Node};
use sim::internal::Map;
use sim::{Checker, Event, Step, Violation};

/// **G-I6 Monotonic**, as defined in `invariants.md`.
///
/// After a restart, the term must not be earlier than that of any message that the server has sent.
/// A later term may have been lost, because no other server knew of it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Monotonic {
    /// The latest term in the messages of each server.
    spoken: Map<Addr, u64>,
    /// Each running server's last known term, commit index and applied index.
    shown: Map<Addr, (u64, u64, u64)>,
}

impl<N: Node<Msg = Msg, View: AsRef<View>>> Checker<N> for Monotonic {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        if matches!(step.event, Event::Crash | Event::Boot) {
            self.shown.remove(&step.node);
        }
        if let Some((_, msg)) = sent(step) {
            // These two contain a term that no server has entered yet.
            if !matches!(msg, Msg::PreVote(_) | Msg::PreVoted(_)) {
                let term = self.spoken.entry(step.node).or_default();
                *term = msg.term().0.max(*term);
            }
        }
        let Some(view) = changed(step) else {
            return Ok(());
        };
        let addr = step.node;
        let (term, commit, applied) = self.shown.get(&addr).copied().unwrap_or_default();
        let spoken = self.spoken.get(&addr).copied().unwrap_or_default();
        let now = (view.current_term.0, view.commit_index.0, view.last_applied.0);
        let what = if now.0 < term.max(spoken) {
            let (now, before) = (now.0, term.max(spoken));
            format!("the term of {addr} went down from {before} to {now}")
        } else if now.1 < commit {
            let now = now.1;
            format!("the commit index of {addr} went down from {commit} to {now} without a restart")
        } else if now.2 < applied && !watches_anew(step) {
            let now = now.2;
            format!(
                "the applied index of {addr} went down from {applied} to {now} without a restart"
            )
        } else {
            self.shown.insert(addr, now);
            return Ok(());
        };
        Err(Violation::new("G-I6 Monotonic", what).at([addr]))
    }
}

/// Returns true if this step may start a new watch, which gets all entries again from the
/// beginning.
fn watches_anew<N: Node>(step: &Step<'_, N>) -> bool {
    matches!(step.event, Event::Op { .. } | Event::Cancel(_))
}
