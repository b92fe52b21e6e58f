//! The questions that several rules ask about a handler call.

use dist_raft::{Config, Index, Membership, Msg, Payload, Role, Term, Timer, View};
use node::Addr;
use node::driver::Input;

pub type Call<'a> = sim::internal::referee::Call<'a, super::RaftRules>;

pub trait RaftCall {
    /// Names the input, as in "n2's Vote of term 3".
    fn cause(&self) -> String;
    /// Returns the members that the server should go by after the call.
    fn members(&self) -> Membership;
    /// Returns the members that the server should go by before the call.
    fn members_before(&self) -> Membership;
    /// Returns the sender, if the input is a request from a leader whose term isn't over.
    fn leader_heard(&self) -> Option<Addr>;
    /// Returns the term that the server is in once it has looked at the input's term.
    fn term_on_entry(&self) -> Term;
    fn has_started_election(&self) -> bool;
    fn has_won(&self) -> bool;
    fn has_stepped_down(&self) -> bool;
    /// Returns true if the input is a `RequestVote`, and the server has made use of `check_quorum`
    /// to ignore it.
    fn has_ignored_candidate(&self) -> bool;
    fn has_sent_request(&self, to: Addr) -> bool;
}

impl RaftCall for Call<'_> {
    fn cause(&self) -> String {
        match self.input() {
            None => "its boot".into(),
            Some(Input::Message(from, msg)) => {
                format!("{from}'s {} of term {}", super::text::kind(msg), msg.term())
            }
            Some(Input::Timer(timer)) => format!("its {} timer", super::text::variant(timer)),
            Some(Input::Op(_, op)) => format!("Op::{}", super::text::variant(op)),
            Some(Input::Cancel(_)) => "a cancellation".into(),
        }
    }

    fn members(&self) -> Membership {
        members_up_to(&self.after, self.after.last_index(), self.cfg)
    }

    fn members_before(&self) -> Membership {
        members_up_to(&self.before, self.before.last_index(), self.cfg)
    }

    fn leader_heard(&self) -> Option<Addr> {
        let (from, msg) = self.received()?;
        (is_request(msg) && msg.term() >= self.before.current_term).then_some(from)
    }

    fn term_on_entry(&self) -> Term {
        let current = self.before.current_term;
        match self.received() {
            Some((_, Msg::PreVote(_))) => current,
            Some((_, Msg::PreVoted(vote))) if vote.vote_granted => current,
            Some((_, msg)) if !self.has_ignored_candidate() => current.max(msg.term()),
            _ => current,
        }
    }

    fn has_started_election(&self) -> bool {
        let is_standing = matches!(self.after.role, Role::Candidate | Role::Leader);
        is_standing && self.after.current_term > self.term_on_entry()
    }

    fn has_won(&self) -> bool {
        self.after.leads() && !leads_same_term(&self.before, &self.after)
    }

    fn has_stepped_down(&self) -> bool {
        self.before.leads() && !leads_same_term(&self.before, &self.after)
    }

    fn has_ignored_candidate(&self) -> bool {
        self.cfg.check_quorum
            && matches!(self.received(), Some((_, Msg::RequestVote(_))))
            && self.after.current_term == self.before.current_term
            && !self.sent().any(|(_, msg, _)| matches!(msg, Msg::Vote(_)))
    }

    fn has_sent_request(&self, to: Addr) -> bool {
        self.sent().any(|(recipient, msg, _)| recipient == to && is_request(msg))
    }
}

fn leads_same_term(a: &View, b: &View) -> bool {
    a.leads() && b.leads() && a.current_term == b.current_term
}

/// Returns true for the messages that only a leader sends.
pub fn is_request(msg: &Msg) -> bool {
    matches!(msg, Msg::AppendEntries(_) | Msg::InstallSnapshot(_))
}

/// Returns the last membership in the log up to `last`, with its index.
pub fn last_change(view: &View, last: Index) -> Option<(Index, &Membership)> {
    let changes = view.entries().filter_map(|(index, entry)| match &entry.payload {
        Payload::Config(members) if index <= last => Some((index, members)),
        _ => None,
    });
    changes.last()
}

/// Only the view can tell us which members a snapshot has.
fn members_up_to(view: &View, last: Index, cfg: &Config) -> Membership {
    match last_change(view, last) {
        Some((_, members)) => members.clone(),
        None if view.snapshot_index > Index(0) => view.membership.clone(),
        None => cfg.initial.clone(),
    }
}

/// Returns the term and the index of the last entry. Comparing two of these says which log is more
/// up-to-date.
pub fn last_entry(view: &View) -> (Term, Index) {
    (view.log.last().map_or(view.snapshot_term, |entry| entry.term), view.last_index())
}

pub fn has_same_log(a: &View, b: &View) -> bool {
    (a.snapshot_index, a.snapshot_term) == (b.snapshot_index, b.snapshot_term) && a.log == b.log
}
