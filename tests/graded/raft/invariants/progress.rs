use super::views;
use dist_raft::{Msg, View};
use node::Node;
use sim::{Checker, Step, Violation};

const NAME: &str = "G-I13 Progress";

/// **G-I13 Progress**, as defined in `invariants.md`. Checked at the end of a run.
///
/// The leader only has to commit its log if the last entry is from its own term. Older entries need
/// such an entry after them (§5.4.2), and before stage 4 a leader doesn't append one by itself.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Progress;

impl<N: Node<Msg = Msg, View: AsRef<View>>> Checker<N> for Progress {
    fn after(&mut self, _step: &Step<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let leads = views(step).filter(|(_, view)| view.leads());
        let Some((leader, of)) = leads.max_by_key(|(_, view)| view.current_term.0) else {
            return Err(Violation::new(NAME, "there is no leader at the end of the run"));
        };
        let last = of.last_index();
        let term_of = |view: &View| view.term_at(last).map(|term| term.0);
        let own = term_of(of) == Some(of.current_term.0);
        if own && of.commit_index.0 < last.0 {
            let message = format!(
                "{leader} leads and nothing is failing, but entry {last} from its own term still \
                 isn't committed (commit index {})",
                of.commit_index
            );
            return Err(Violation::new(NAME, message).at([leader]));
        }
        for addr in step.addrs().iter().copied() {
            let Some(view) = step.view(addr).map(AsRef::as_ref) else {
                return Err(Violation::new(
                    NAME,
                    format!("{addr} is not running at the end of the run"),
                ));
            };
            let (ends, commit): (_, _) = (view.last_index(), view.commit_index);
            let member = of.membership.has(addr);
            // A follower may have more entries than the leader, until a new one replaces them.
            let same = term_of(view) == term_of(of) && (ends.0 == last.0 || !own);
            if member && (!same || commit.0 < of.commit_index.0) {
                let message = format!(
                    "{leader} leads and nothing is failing. Its log ends at entry {last} with \
                     commit index {}, but the log of {addr} ends at entry {ends} with commit \
                     index {commit}",
                    of.commit_index
                );
                return Err(Violation::new(NAME, message).at([leader, addr]));
            }
        }
        Ok(())
    }
}
