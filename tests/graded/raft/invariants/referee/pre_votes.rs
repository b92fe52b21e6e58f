//! Leaving a working leader alone: pre-votes, and ignoring candidates (thesis §9.6, §4.2.3).

use super::text::{leader, role, tally, time};
use super::votes::{compare_logs, is_up_to_date};
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Msg, RequestVote, Role, Term, Timer};
use node::{Addr, LocalTime};
use std::collections::BTreeSet;

const IGNORES_CANDIDATE: Rule = rule(
    "6.d",
    "with `check_quorum`, a server that hears a leader doesn't even enter a candidate's term",
);
const HEARS_CANDIDATE: Rule = rule(
    "6.d",
    "a server only ignores a RequestVote while it hears a leader, and never with `transfer`",
);
const ASKS: Rule = rule(
    "6.d",
    "a timeout makes a voter a pre-candidate with no leader, which asks about the next term",
);
const WAITS_FOR_MAJORITY: Rule =
    rule("6.d", "with `pre_vote`, a majority first has to grant a pre-vote for that very term");
const STANDS: Rule = rule("6.d", "a pre-candidate with a majority starts the election");
const ONE_REPLY: Rule = rule("6.3 6.d", "every PreVote gets exactly one PreVoted");
const REPLY_TERM: Rule =
    rule("6.3 6.d", "a yes carries the request's term, and a no carries the server's own");
const LATER_TERM: Rule = rule("6.3 6.d", "a PreVote is only granted for a later term");
const UP_TO_DATE: Rule = rule("6.3 6.d", "a pre-vote needs an up-to-date log, like a vote");
const STAYS_LOYAL: Rule = rule(
    "6.3 6.d",
    "a server says no while it leads, and for the minimum timeout after a leader's request or \
     a restart",
);
const MUST_GRANT: Rule = rule(
    "6.3 6.d",
    "a server that hears no leader says yes if the term is later and the log up-to-date",
);
pub const CHANGES_NOTHING: Rule =
    rule("6.3 6.d", "neither a PreVote nor a yes to one changes the term, the vote or the timer");

#[derive(Clone, Default)]
pub struct Contact {
    /// When the server last led or heard a leader, or booted in a term above 0.
    heard_at: Option<LocalTime>,
    /// The last such event that counts in every design.
    surely_heard: Option<(LocalTime, &'static str)>,
    /// Who has granted a pre-vote for the next term.
    pre_votes: BTreeSet<Addr>,
    /// Those of them that have done so since the last timeout. The others may or may not count.
    fresh_pre_votes: BTreeSet<Addr>,
}

impl Contact {
    pub fn judge(&mut self, call: &Call) {
        match call.received() {
            Some((_, Msg::RequestVote(request))) => self.judge_candidate(call, request),
            Some((from, Msg::PreVote(request))) => self.judge_reply(call, from, request),
            _ => {}
        }
        if call.cfg.pre_vote {
            judge_timeout(call);
            self.judge_count(call);
        }
        self.listen(call);
    }

    fn listen(&mut self, call: &Call) {
        let Call { after, now, .. } = call;
        let boot = call.booted_from().filter(|_| after.current_term > Term(0));
        if call.leader_heard().is_some() || boot.is_some() || call.before.leads() {
            self.heard_at = Some(*now);
        }

        if call.leader_heard().is_some()
            && matches!(call.received(), Some((_, Msg::AppendEntries(_))))
        {
            self.surely_heard = Some((*now, "heard a leader"));
        } else if boot.is_some_and(|files| !files.0.is_empty()) {
            self.surely_heard = Some((*now, "restarted"));
        } else if after.role != Role::Follower {
            self.surely_heard = None;
        }
    }

    /// Says why the server hears a leader, if it does in every design.
    fn find_loyalty(&self, call: &Call) -> Option<String> {
        if call.before.leads() {
            return Some("leads".into());
        }
        let (at, event) = self.surely_heard?;
        let silence = call.now.since(at);
        (silence < call.cfg.election_timeout.start)
            .then(|| format!("{event} {} ago", time(silence)))
    }

    /// Says why the server doesn't hear a leader, if it doesn't in any design.
    fn find_silence(&self, call: &Call) -> Option<String> {
        match self.heard_at.map(|at| call.now.since(at)) {
            _ if call.before.leads() => None,
            Some(silence) if silence <= call.cfg.election_timeout.start => None,
            Some(silence) => Some(format!("hasn't heard a leader for {}", time(silence))),
            None => Some("has never heard a leader".into()),
        }
    }

    fn judge_candidate(&self, call: &Call, request: &RequestVote) {
        let Call { before, after, .. } = call;
        if !call.has_ignored_candidate() {
            let has_acted = call.has_granted_vote() || after.current_term != before.current_term;
            if call.cfg.check_quorum
                && has_acted
                && !request.transfer
                && let Some(loyalty) = self.find_loyalty(call)
            {
                call.broke(IGNORES_CANDIDATE, format!("{loyalty} and acted on {}", call.cause()));
            }
        } else if request.term >= before.current_term && !call.has_stepped_down() {
            if request.transfer {
                call.broke(
                    HEARS_CANDIDATE,
                    format!("ignored {}, which has `transfer` set", call.cause()),
                );
            } else if let Some(silence) = self.find_silence(call) {
                call.broke(HEARS_CANDIDATE, format!("{silence} and ignored {}", call.cause()));
            }
        }
    }

    fn judge_reply(&self, call: &Call, from: Addr, request: &RequestVote) {
        let before = &call.before;
        let reply = call.only_reply(ONE_REPLY, |msg| match msg {
            Msg::PreVoted(vote) => Some(vote),
            _ => None,
        });
        let Some((reply, line)) = reply else { return };
        let (own, asked) = (before.current_term, request.term);
        let verb = if reply.vote_granted { "granted" } else { "refused" };
        let answer = format!("{verb} {from} a pre-vote for term {asked}");
        if reply.term != if reply.vote_granted { asked } else { own } {
            let deed =
                format!("is in term {own} and {answer}, with term {} in the reply", reply.term);
            call.broke_at(REPLY_TERM, line, deed);
        }

        // A yes for the current term is harmless if the real vote is still free.
        let is_taken = asked == own && before.voted_for.is_some_and(|other| other != from);
        let has_log = is_up_to_date(request, before);
        let (rule, deed) = match reply.vote_granted {
            true if asked < own || is_taken => {
                (LATER_TERM, format!("is in term {own} and {answer}"))
            }
            true if !has_log => {
                (UP_TO_DATE, format!("said yes to {from}, {}", compare_logs(request, before)))
            }
            true if let Some(loyalty) = self.find_loyalty(call) => {
                (STAYS_LOYAL, format!("{loyalty} and {answer}"))
            }
            false
                if asked > own
                    && has_log
                    && let Some(silence) = self.find_silence(call) =>
            {
                (MUST_GRANT, format!("{silence} and {answer}"))
            }
            _ => return,
        };
        call.broke_at(rule, line, deed);
    }

    fn judge_count(&mut self, call: &Call) {
        let Call { before, after, me, .. } = call;
        let next = before.current_term.next();
        if before.role != Role::PreCandidate {
            self.pre_votes = [*me].into();
        }
        if call.sent().any(|(_, msg, _)| matches!(msg, Msg::PreVote(_))) {
            self.fresh_pre_votes = [*me].into();
        }
        if let Some((from, Msg::PreVoted(vote))) = call.received()
            && vote.vote_granted
            && vote.term == next
            && before.role == Role::PreCandidate
        {
            self.pre_votes.insert(from);
            self.fresh_pre_votes.insert(from);
        }

        let members = call.members_before();
        let is_majority =
            |votes: &BTreeSet<Addr>| members.is_quorum(|voter| votes.contains(&voter));
        let votes = || tally(&members, |voter| self.pre_votes.contains(&voter));
        let is_told_to = matches!(call.received(), Some((_, Msg::TimeoutNow { .. })));
        if call.has_started_election() && !is_majority(&self.pre_votes) && !is_told_to {
            call.broke(
                WAITS_FOR_MAJORITY,
                format!("started an election for term {next} with a yes from {}", votes()),
            );
        }
        let is_waiting =
            after.role == Role::PreCandidate && after.current_term == before.current_term;
        if is_waiting && is_majority(&self.fresh_pre_votes) {
            call.broke(STANDS, format!("is still a pre-candidate with a yes from {}", votes()));
        }
    }
}

fn judge_timeout(call: &Call) {
    let Call { before, after, me, .. } = call;
    let voters = call.members_before().voters;
    let must_ask = call.fired(Timer::Election) && !before.leads() && voters.contains(me);
    if !must_ask || call.has_started_election() {
        return;
    }

    let next = before.current_term.next();
    let is_asked = |voter| {
        call.has_sent(voter, |msg| matches!(msg, Msg::PreVote(request) if request.term == next))
    };
    if after.role != Role::PreCandidate || after.leader_id.is_some() {
        call.broke(
            ASKS,
            format!("is {} with {} after a timeout", role(after), leader(after.leader_id)),
        );
    } else if let Some(voter) = voters.iter().find(|voter| *voter != me && !is_asked(**voter)) {
        call.broke(ASKS, format!("timed out without sending {voter} a PreVote for term {next}"));
    }
}
