//! Keeping a working leader, and dropping a useless one: PreVote and CheckQuorum (thesis §9.6, §6.2).

use super::followers::Followers;
use super::text::{role, who};
use super::votes::{compare_logs, is_up_to_date};
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Msg, RequestVote, Role, Term, Timer};
use node::{Addr, LocalTime};
use std::collections::BTreeSet;

const IGNORES_CANDIDATE: Rule =
    rule("6.d", "with `check_quorum`, a server ignores a RequestVote while it hears a leader");
const HEARS_CANDIDATE: Rule = rule(
    "6.d",
    "a server only ignores a RequestVote while it hears a leader, and never one with `transfer`",
);
const ASKS_FIRST: Rule = rule(
    "6.d",
    "with `pre_vote`, a server only starts an election once a majority has granted a PreVote for that term",
);
const STANDS_AFTER_PRE_VOTE: Rule =
    rule("6.d", "a pre-candidate with a majority starts the election");
const ASKS_ABOUT_NEXT_TERM: Rule = rule(
    "6.d",
    "a timeout makes a voter a pre-candidate with no known leader, which asks every voter about the next term",
);
const PRE_VOTE: Rule = rule(
    "6.3 6.d",
    "a PreVote is granted exactly if its term is later, its log is up-to-date, and no leader is heard",
);
const PRE_VOTE_REPLY: Rule = rule(
    "6.3 6.d",
    "a PreVote gets one reply, which has the request's term for a yes and the server's for a no",
);
const STEPS_DOWN: Rule = rule(
    "6.4 6.e",
    "with `check_quorum`, a leader without a majority steps down within two minimum timeouts",
);
const FORGETS_ITSELF: Rule = rule("6.4 6.e", "a leader that steps down has no known leader");

#[derive(Clone, Default)]
pub struct Contact {
    /// When the server last heard a leader, or booted in a term above 0.
    heard_at: Option<LocalTime>,
    /// Whether something has happened since then that designs may handle differently.
    is_uncertain: bool,
    /// Who has granted a pre-vote for the next term.
    pre_votes: BTreeSet<Addr>,
    /// When the leader won, or its voters last changed.
    counting_since: Option<LocalTime>,
    /// How many heartbeats in a row it should have stepped down by.
    overdue_heartbeats: u32,
}

impl Contact {
    pub fn judge(&mut self, call: &Call, followers: &Followers) {
        match call.received() {
            Some((_, Msg::RequestVote(request))) => self.judge_candidate(call, request),
            Some((from, Msg::PreVote(request))) => self.judge_pre_vote(call, from, request),
            _ => {}
        }
        if call.cfg.pre_vote {
            self.judge_pre_election(call);
        }
        if call.cfg.check_quorum {
            self.judge_quorum(call, followers);
        }

        let has_rebooted = call.input().is_none() && call.after.current_term > Term(0);
        if call.leader_heard().is_some() || has_rebooted {
            self.heard_at = Some(call.now);
            self.is_uncertain = false;
        } else if call.after.role != Role::Follower {
            self.is_uncertain = true;
        }
        if call.after.leads() {
            self.heard_at = Some(call.now);
        }
    }

    /// Returns `None` if designs may disagree.
    fn hears_leader(&self, call: &Call) -> Option<bool> {
        let timeout = call.cfg.election_timeout.start;
        match self.heard_at.map(|time| call.now.since(time)) {
            _ if call.before.leads() => Some(true),
            Some(silence) if silence < timeout && !self.is_uncertain => Some(true),
            Some(silence) if silence <= timeout => None,
            _ => Some(false),
        }
    }

    fn describe_silence(&self, call: &Call) -> String {
        match self.heard_at {
            _ if call.before.leads() => "leads".into(),
            Some(time) => format!("heard a leader or booted {:?} ago", call.now.since(time)),
            None => "has never heard a leader".into(),
        }
    }

    fn judge_candidate(&self, call: &Call, request: &RequestVote) {
        let hears = self.hears_leader(call);
        let silence = self.describe_silence(call);
        let is_current = request.term >= call.before.current_term;
        if call.has_ignored_candidate() {
            if is_current && (request.transfer || hears == Some(false)) && !call.has_stepped_down()
            {
                call.broke(HEARS_CANDIDATE, format!("{silence}, and ignored {}", call.cause()));
            }
        } else if call.cfg.check_quorum && !request.transfer && hears == Some(true) {
            let has_granted =
                call.sent().any(|(_, msg, _)| matches!(msg, Msg::Vote(vote) if vote.vote_granted));
            if has_granted || call.after.current_term != call.before.current_term {
                call.broke(IGNORES_CANDIDATE, format!("{silence}, and acted on {}", call.cause()));
            }
        }
    }

    fn judge_pre_vote(&self, call: &Call, from: Addr, request: &RequestVote) {
        let before = &call.before;
        let replies = call.sent().filter_map(|(to, msg, line)| match msg {
            Msg::PreVoted(vote) if to == from => Some((vote, line)),
            _ => None,
        });
        let replies: Vec<_> = replies.collect();
        let [(vote, line)] = replies[..] else {
            return call.broke(
                PRE_VOTE_REPLY,
                format!("sent {} replies to {}", replies.len(), call.cause()),
            );
        };
        let verb = if vote.vote_granted { "granted" } else { "refused" };
        if vote.term != if vote.vote_granted { request.term } else { before.current_term } {
            let deed = format!(
                "is in term {}, and {verb} {} with term {}",
                before.current_term,
                call.cause(),
                vote.term
            );
            call.broke_at(PRE_VOTE_REPLY, line, deed);
        }

        let is_eligible = request.term > before.current_term && is_up_to_date(request, before);
        let wanted =
            if is_eligible { self.hears_leader(call).map(|hears| !hears) } else { Some(false) };
        if wanted == Some(!vote.vote_granted) {
            let state =
                format!("is in term {} and {}", before.current_term, self.describe_silence(call));
            call.broke_at(
                PRE_VOTE,
                line,
                format!("{state}, and {verb} {} {}", call.cause(), compare_logs(request, before)),
            );
        }
    }

    fn judge_pre_election(&mut self, call: &Call) {
        let Call { before, after, me, .. } = call;
        let members = call.members_before();
        let next = before.current_term.next();
        let is_asking = call.sent().any(|(_, msg, _)| matches!(msg, Msg::PreVote(_)));
        if before.role != Role::PreCandidate {
            self.pre_votes = [*me].into();
        }
        // A yes for the same term still counts after another timeout, but it doesn't have to.
        let is_new_yes = match call.received() {
            Some((from, Msg::PreVoted(vote))) if vote.vote_granted && vote.term == next => {
                self.pre_votes.insert(from)
            }
            _ => false,
        };
        let has_majority = members.is_quorum(|voter| self.pre_votes.contains(&voter));

        let is_told_to = matches!(call.received(), Some((_, Msg::TimeoutNow { .. })));
        if call.has_started_election() && !has_majority && !is_told_to {
            call.broke(
                ASKS_FIRST,
                format!("was {}, and started an election on {}", role(before), call.cause()),
            );
        }
        if is_new_yes
            && has_majority
            && after.role == Role::PreCandidate
            && members.voters.len() <= 3
            && !is_asking
            && members.voters.contains(me)
        {
            call.broke(
                STANDS_AFTER_PRE_VOTE,
                format!("is still a pre-candidate after {}", call.cause()),
            );
        }

        let must_ask =
            call.fired(Timer::Election) && !before.leads() && members.voters.contains(me);
        let is_asked = |voter| {
            call.sent().any(|(to, msg, _)| {
                to == voter && matches!(msg, Msg::PreVote(request) if request.term == next)
            })
        };
        let has_asked = members.voters.iter().all(|voter| voter == me || is_asked(*voter));
        let is_ready = after.role == Role::PreCandidate && after.leader_id.is_none() && has_asked;
        if must_ask && !is_ready && !call.has_started_election() {
            let state = format!("is {} with {} as its leader", role(after), who(after.leader_id));
            let asked = if has_asked { "" } else { ", and hasn't asked everyone" };
            call.broke(
                ASKS_ABOUT_NEXT_TERM,
                format!("{state} after its timeout in term {}{asked}", before.current_term),
            );
        }
    }

    fn judge_quorum(&mut self, call: &Call, followers: &Followers) {
        let Call { before, after, me, .. } = call;
        if call.has_stepped_down()
            && after.current_term == before.current_term
            && after.leader_id.is_some()
        {
            call.broke(
                FORGETS_ITSELF,
                format!("stepped down with {} as its leader", who(after.leader_id)),
            );
        }
        let members = call.members();
        if call.has_won() || members.voters != call.members_before().voters {
            self.counting_since = Some(call.now);
            self.overdue_heartbeats = 0;
        }
        if !after.leads() || !call.fired(Timer::Heartbeat) {
            return;
        }

        let answered_at =
            |voter| if voter == *me { Some(call.now) } else { followers.get(voter).answered_at };
        let Some(last) = members.reached_by_quorum(answered_at).max(self.counting_since) else {
            return;
        };
        let silence = call.now.since(last);
        // After a pause, the heartbeat may fire before the timer that checks the majority.
        let is_overdue = silence > 2 * call.cfg.election_timeout.start;
        self.overdue_heartbeats = if is_overdue { self.overdue_heartbeats + 1 } else { 0 };
        if self.overdue_heartbeats > 1 {
            call.broke(
                STEPS_DOWN,
                format!("still leads {silence:?} after a majority last answered"),
            );
        }
    }
}
