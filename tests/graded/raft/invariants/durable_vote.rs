use super::{acknowledged, changed, handled, leaders_term, sent};
use dist_raft::{Index, Msg, RequestVote, Term, View, Vote};
use node::{Addr, Node};
use sim::internal::Map;
use sim::{Checker, Step, Violation};

const NAME: &str = "G-I7 DurableVote";

/// **G-I7 DurableVote**, as defined in `invariants.md`.
///
/// We detect votes in messages: a reply to a candidate, or a candidate's request, which implies a
/// vote for itself. A server may only delete an acknowledged entry after a message from a later
/// leader.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct DurableVote {
    /// The last vote of each server.
    votes: Map<Addr, (u64, Addr)>,
    /// The entry that each server has acknowledged (or, as a leader, counted as its own copy): the
    /// leader's term, the entry's index, and the entry's term.
    kept: Map<Addr, (u64, u64, u64)>,
}

impl<N: Node<Msg = Msg, View: AsRef<View>>> Checker<N> for DurableVote {
    fn watches_messages(&self) -> bool {
        true
    }

    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let addr = step.node;
        if let Some(term) = handled(step).and_then(|(_, msg)| leaders_term(msg)) {
            self.kept.retain(|a, (in_term, _, _)| *a != addr || *in_term >= term.0);
        }
        if let Some((to, msg)) = sent(step) {
            match msg {
                Msg::Vote(Vote { term, vote_granted: true }) => self.voted(addr, term.0, to)?,
                Msg::RequestVote(RequestVote { term, .. }) => self.voted(addr, term.0, addr)?,
                _ => {}
            }
            if let Some((term, index)) = acknowledged(msg) {
                self.acknowledged(step, term, index);
            }
        }
        let Some(view) = changed(step) else {
            return Ok(());
        };
        self.stands_to(addr, view)?;
        if view.leads() {
            let own = view.match_index.iter().find(|(server, _)| *server == addr);
            if let Some((_, index)) = own
                && let Some(term) = view.term_at(*index)
            {
                self.keep(addr, view.current_term, *index, term);
            }
        }
        Ok(())
    }
}

impl DurableVote {
    fn voted(&mut self, voter: Addr, term: u64, candidate: Addr) -> Result<(), Violation> {
        let (last, whom) = *self.votes.entry(voter).or_insert((term, candidate));
        if term < last || (term == last && whom != candidate) {
            let message = format!(
                "{voter} voted for {candidate} in term {term}, but it had already voted for \
                 {whom} in term {last}"
            );
            return Err(Violation::new(NAME, message).at([voter]));
        }
        self.votes.insert(voter, (term, candidate));
        Ok(())
    }

    /// Records an acknowledgment. Looks up the entry's term in the server's own log, or in the
    /// leader's if the server has no view right now.
    fn acknowledged<N>(&mut self, step: &Step<'_, N>, term: Term, index: Index)
    where
        N: Node<Msg = Msg, View: AsRef<View>>,
    {
        let own = step.stepped().map(AsRef::as_ref);
        let mut others = super::views(step).map(|(_, view)| view);
        let leader = || others.find(|v| v.leads() && v.current_term.0 == term.0);
        let log = own
            .filter(|v| v.current_term.0 == term.0)
            .or_else(leader)
            .and_then(|v: &View| v.term_at(index));
        if let Some(of) = log {
            self.keep(step.node, term, index, of);
        }
    }

    fn keep(&mut self, addr: Addr, term: Term, index: Index, of: Term) {
        let now = (term.0, index.0, of.0);
        let kept = self.kept.entry(addr).or_insert(now);
        if (kept.0, kept.1) < (now.0, now.1) {
            *kept = now;
        }
    }

    fn stands_to(&self, addr: Addr, view: &View) -> Result<(), Violation> {
        if let Some((term, whom)) = self.votes.get(&addr)
            && view.current_term.0 == *term
            && view.voted_for != Some(*whom)
        {
            let message =
                format!("{addr} voted for {whom} in term {term}, but it has forgotten that vote");
            return Err(Violation::new(NAME, message).at([addr]));
        }
        if let Some((term, index, of)) = self.kept.get(&addr)
            && *index >= view.snapshot_index.0
            && view.term_at(Index(*index)).map(|term| term.0) != Some(*of)
        {
            let message = format!(
                "{addr} acknowledged entry {index} to the leader of term {term}, but it no longer \
                 has that entry"
            );
            return Err(Violation::new(NAME, message).at([addr]));
        }
        Ok(())
    }
}
