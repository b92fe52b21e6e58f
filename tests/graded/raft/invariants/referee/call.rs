//! The questions that several rules ask about a handler call.

use super::text::{kind, variant};
use super::{Line, Rule};
use dist_raft::{Config, Index, Membership, Msg, Payload, Role, Term, View};
use node::Addr;
use node::driver::Input;
use std::time::Duration;

pub type Call<'a> = sim::internal::referee::Call<'a, super::RaftRules>;

/// Designs round times differently, and so do the simulator's drifting clocks.
pub const ROUNDING: Duration = Duration::from_micros(10);

pub trait RaftCall {
    /// Describes the input so that it can follow "after", as in "n2's Vote from term 3".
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
    fn has_granted_vote(&self) -> bool;
    /// Returns true if the input is a `RequestVote`, and the server has made use of `check_quorum`
    /// to ignore it.
    fn has_ignored_candidate(&self) -> bool;
    fn has_sent(&self, to: Addr, is_wanted: impl Fn(&Msg) -> bool) -> bool;
    /// Returns the one message to the input's sender that `pick` accepts. If there isn't exactly
    /// one, that breaks `rule`.
    fn only_reply<T>(&self, rule: Rule, pick: fn(&Msg) -> Option<&T>) -> Option<(&T, Line)>;
}

impl RaftCall for Call<'_> {
    fn cause(&self) -> String {
        match self.input() {
            None => "its boot".into(),
            Some(Input::Message(from, msg)) if *from == self.me => {
                format!("its own {} from term {}", kind(msg), msg.term())
            }
            Some(Input::Message(from, msg @ (Msg::PreVote(_) | Msg::PreVoted(_)))) => {
                format!("{from}'s {} with term {}", kind(msg), msg.term())
            }
            Some(Input::Message(from, msg)) => {
                format!("{from}'s {} from term {}", kind(msg), msg.term())
            }
            Some(Input::Timer(timer)) => format!("its {} timer fired", variant(timer)),
            Some(Input::Op(_, op)) => format!("Op::{}", variant(op)),
            Some(Input::Cancel(_)) => "a cancellation".into(),
        }
    }

    fn members(&self) -> Membership {
        latest_members(&self.after, self.cfg)
    }

    fn members_before(&self) -> Membership {
        latest_members(&self.before, self.cfg)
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

    fn has_granted_vote(&self) -> bool {
        self.sent().any(|(_, msg, _)| matches!(msg, Msg::Vote(vote) if vote.vote_granted))
    }

    fn has_ignored_candidate(&self) -> bool {
        self.cfg.check_quorum
            && matches!(self.received(), Some((_, Msg::RequestVote(_))))
            && self.after.current_term == self.before.current_term
            && !self.sent().any(|(_, msg, _)| matches!(msg, Msg::Vote(_)))
    }

    fn has_sent(&self, to: Addr, is_wanted: impl Fn(&Msg) -> bool) -> bool {
        self.sent().any(|(recipient, msg, _)| recipient == to && is_wanted(msg))
    }

    fn only_reply<T>(&self, rule: Rule, pick: fn(&Msg) -> Option<&T>) -> Option<(&T, Line)> {
        let (from, _) = self.received()?;
        let to_sender = self.sent().filter(|(to, ..)| *to == from);
        let replies: Vec<_> =
            to_sender.filter_map(|(_, msg, line)| Some((pick(msg)?, line))).collect();
        match replies[..] {
            [reply] => return Some(reply),
            [] => self.broke(rule, format!("didn't reply to {}", self.cause())),
            _ => self.broke(rule, format!("sent {} replies to {}", replies.len(), self.cause())),
        }
        None
    }
}

fn leads_same_term(a: &View, b: &View) -> bool {
    a.leads() && b.leads() && a.current_term == b.current_term
}

/// Returns true for the messages that only a leader sends.
pub fn is_request(msg: &Msg) -> bool {
    matches!(msg, Msg::AppendEntries(_) | Msg::InstallSnapshot(_))
}

/// Returns true for a request that isn't only a heartbeat.
pub fn has_payload(msg: &Msg) -> bool {
    match msg {
        Msg::AppendEntries(request) => !request.entries.is_empty(),
        _ => matches!(msg, Msg::InstallSnapshot(_)),
    }
}

/// Returns the last membership in the log up to `last`, with its index.
pub fn last_change(view: &View, last: Index) -> Option<(Index, &Membership)> {
    let changes = view.entries().filter_map(|(index, entry)| match &entry.payload {
        Payload::Config(members) if index <= last => Some((index, members)),
        _ => None,
    });
    changes.last()
}

/// Returns the index of the latest membership, unless it's committed.
pub fn pending_change(view: &View) -> Option<Index> {
    let (index, _) = last_change(view, view.last_index())?;
    (index > view.commit_index).then_some(index)
}

/// Only the view can tell us which members a snapshot has.
fn latest_members(view: &View, cfg: &Config) -> Membership {
    match last_change(view, view.last_index()) {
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

pub fn has_committed_in_term(view: &View) -> bool {
    view.term_at(view.commit_index) == Some(view.current_term)
}

pub fn match_index(view: &View, server: Addr) -> Option<Index> {
    view.match_index.iter().find(|(other, _)| *other == server).map(|(_, index)| *index)
}
