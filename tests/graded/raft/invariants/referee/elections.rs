//! Starting an election, winning it, and following the winner (§5.2).

use super::call::{is_request, last_entry, match_index};
use super::log::broke_with_last_entry;
use super::members::{broke_by_counting, broke_by_omitting};
use super::text::{kind, leader, position, role, tally, vote};
use super::uploads::KEEPS_BEATING;
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Msg, Role, Timer};
use node::Addr;
use std::collections::BTreeSet;

const STANDS: Rule = rule("1.3 1.b", "a timeout makes a server a candidate in the next term");
const STANDS_CLEANLY: Rule =
    rule("1.3 1.b", "a new candidate votes for itself, and has no known leader");
const ASKS_EVERYONE: Rule = rule("1.3 1.b", "a candidate asks every other voter");
const DESCRIBES_LOG: Rule =
    rule("1.3 1.b", "a request for a vote has the index and the term of the last entry");
const NO_TRANSFER: Rule =
    rule("1.3 1.b", "that flag is false unless a leader asked for the election");
const NEEDS_MAJORITY: Rule = rule(
    "1.6 1.d",
    "a candidate needs a yes from a majority in its current term, and each server counts once",
);
const WINS: Rule = rule("1.6 1.d", "a candidate with a majority becomes the leader right away");
const WINS_ONCE: Rule = rule("1.6 1.d", "a vote that arrives after the win changes nothing");
const NAMES_ITSELF: Rule = rule("1.d", "a leader's `leader_id` is its own address");
const HEARTBEATS: Rule =
    rule("1.e", "every other server gets one right after the win, and with each heartbeat");
const ONLY_LEADER_SENDS: Rule = rule("1.e", "only a leader may send that");
const FOLLOWS: Rule =
    rule("2.4 1.e", "a request from the current leader makes a server that leader's follower");
const FOLLOWS_ON_CONFLICT: Rule =
    rule("2.4 2.a", "a server follows the current leader even if its reply is Conflict");
const LEADER_STAYS: Rule = rule("1.3 1.e", "a leader doesn't start elections");
const ROLE_STAYS: Rule = rule(
    "1.1 1.e",
    "within a term, only a win or the winner's request changes the role or the leader",
);

/// The servers that have granted a vote in the current term, including this one.
#[derive(Clone, Default)]
pub struct Ballot(BTreeSet<Addr>);

impl Ballot {
    pub fn judge(&mut self, call: &Call) {
        judge_start(call);
        judge_vote_requests(call);
        self.judge_count(call);
        judge_role(call);
        judge_heartbeats(call);
    }

    fn judge_count(&mut self, call: &Call) {
        let Call { before, after, .. } = call;
        let term = after.current_term;
        if term != before.current_term {
            self.0 = [call.me].into();
        }
        if let Some((from, Msg::Vote(vote))) = call.received() {
            if vote.vote_granted && vote.term == term {
                self.0.insert(from);
            }
            // From stage 2 on, a leader has other reasons to send.
            if before.leads() && after.leads() && !call.cfg.replication && call.sent().count() > 0 {
                let deed = format!("already led, and sent heartbeats again after {}", call.cause());
                call.broke(WINS_ONCE, deed);
            }
        }

        let members = call.members_before();
        let has_majority = members.is_quorum(|voter| self.0.contains(&voter));
        let votes = || tally(&members, |voter| self.0.contains(&voter));
        if call.has_won() && before.role != Role::Candidate && !call.has_started_election() {
            let deed =
                format!("was {}, not a candidate, and won after {}", role(before), call.cause());
            call.broke(NEEDS_MAJORITY, deed);
        } else if call.has_won() && !has_majority {
            let deed = format!("won term {term} with the votes of {}", votes());
            broke_by_counting(call, NEEDS_MAJORITY, None, deed);
        } else if after.role == Role::Candidate && has_majority {
            broke_by_counting(
                call,
                WINS,
                None,
                format!("is still a candidate with the votes of {}", votes()),
            );
        }
    }
}

fn judge_start(call: &Call) {
    let Call { before, after, me, .. } = call;
    let voters = call.members_before().voters;
    let has_timed_out = call.fired(Timer::Election);
    let has_started = call.has_started_election();
    if has_timed_out && before.leads() && (has_started || after.role == Role::PreCandidate) {
        let deed = format!("was the leader, and became {} after {}", role(after), call.cause());
        return call.broke(LEADER_STAYS, deed);
    }

    let must_stand = has_timed_out && !before.leads() && voters.contains(me) && !call.cfg.pre_vote;
    let is_next_term = after.current_term == call.term_on_entry().next();
    if (must_stand && !has_started) || (has_started && !is_next_term) {
        let state = format!("is {} in term {}", role(after), after.current_term);
        let cause = format!("{} in term {}", call.cause(), before.current_term);
        call.broke(STANDS, format!("{state} after {cause}"));
    }
    if !has_started {
        return;
    }

    if after.voted_for != Some(*me) || (!after.leads() && after.leader_id.is_some()) {
        let deed =
            format!("started an election with {} and {}", vote(after), leader(after.leader_id));
        call.broke(STANDS_CLEANLY, deed);
    }
    let is_asked = |voter| call.has_sent(voter, |msg| matches!(msg, Msg::RequestVote(_)));
    if let Some(voter) = voters.iter().find(|voter| *voter != me && !is_asked(**voter))
        && !after.leads()
    {
        let deed = format!("started an election without sending {voter} a RequestVote");
        broke_by_omitting(call, ASKS_EVERYONE, deed);
    }
}

fn judge_vote_requests(call: &Call) {
    let (term, index) = last_entry(&call.before);
    for (to, msg, line) in call.sent() {
        let (Msg::RequestVote(request) | Msg::PreVote(request)) = msg else { continue };
        if (request.last_log_term, request.last_log_index) != (term, index) {
            let claimed = position(request.last_log_term, request.last_log_index);
            let deed = format!(
                "told {to} that its log ends at {claimed} when it ends at {}",
                position(term, index)
            );
            broke_with_last_entry(call, DESCRIBES_LOG, line, deed);
        }
        if request.transfer && !matches!(call.received(), Some((_, Msg::TimeoutNow { .. }))) {
            let deed = format!("set `transfer` in its {} after {}", kind(msg), call.cause());
            call.broke_at(NO_TRANSFER, line, deed);
        }
    }
}

fn judge_role(call: &Call) {
    let Call { before, after, me, .. } = call;
    let state =
        || format!("is {} with {} after {}", role(after), leader(after.leader_id), call.cause());

    if after.leads() && after.leader_id != Some(*me) {
        let deed =
            format!("leads term {} and shows {}", after.current_term, leader(after.leader_id));
        call.broke(NAMES_ITSELF, deed);
    }
    if let Some(sender) = call.leader_heard() {
        if after.role != Role::Follower || after.leader_id != Some(sender) {
            let rule =
                if super::replies::is_conflict(call) { FOLLOWS_ON_CONFLICT } else { FOLLOWS };
            call.broke(rule, state());
        }
        return;
    }

    // Stage 6 has reasons of its own to change roles, and its rules look at those.
    let may_change = call.has_won()
        || after.current_term != before.current_term
        || after.role == Role::PreCandidate
        || before.role == Role::PreCandidate
        || (before.leads() && call.cfg.check_quorum)
        || !call.members().voters.contains(me);
    if !may_change && (after.role, after.leader_id) != (before.role, before.leader_id) {
        call.broke(ROLE_STAYS, format!("{}, while in term {}", state(), before.current_term));
    }
}

fn judge_heartbeats(call: &Call) {
    let Call { before, after, me, .. } = call;
    for (to, msg, line) in call.sent().filter(|(_, msg, _)| is_request(msg)) {
        let has_led = before.leads() && msg.term() == before.current_term;
        if !has_led && !after.leads() {
            let deed = format!("is {} and sent {to} an {}", role(after), kind(msg));
            call.broke_at(ONLY_LEADER_SENDS, line, deed);
        }
    }

    if (call.has_won() || (after.leads() && call.fired(Timer::Heartbeat)))
        && let Some(server) =
            call.members().servers().find(|to| to != me && !call.has_sent(*to, is_request))
    {
        let moment =
            if call.has_won() { "as the new leader" } else { "when its Heartbeat timer fired" };
        let deed = format!("didn't send {server} a request {moment}");
        if !call.has_won()
            && match_index(after, server).is_some_and(|has| has < after.snapshot_index)
        {
            call.broke(KEEPS_BEATING, deed.clone());
        }
        broke_by_omitting(call, HEARTBEATS, deed);
    }
}
