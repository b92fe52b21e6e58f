//! Starting an election, winning it, and following the winner (§5.2).

use super::call::{is_request, last_entry};
use super::text::{kind, list, role, who};
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Msg, Role, Timer};
use node::Addr;
use std::collections::BTreeSet;

const STANDS: Rule =
    rule("1.3 1.b", "the Election timer makes a server a candidate in the next term");
const STANDS_CLEANLY: Rule =
    rule("1.3 1.b", "a new candidate votes for itself, and has no known leader");
const ASKS_EVERYONE: Rule = rule("1.3 1.b", "a candidate asks every other voter");
const DESCRIBES_LOG: Rule = rule("1.3 1.b", "a request for a vote names the sender's last entry");
const NEEDS_MAJORITY: Rule = rule(
    "1.6 1.d",
    "only a candidate can win, with votes from a majority of the servers in its current term",
);
const WINS: Rule = rule("1.6 1.d", "a candidate with a majority becomes the leader right away");
const NAMES_ITSELF: Rule = rule("1.d", "a leader's `leader_id` is its own address");
const HEARTBEATS: Rule = rule(
    "1.e",
    "a leader sends every other server a request when it wins, and on each Heartbeat timer",
);
const ONLY_LEADER_SENDS: Rule = rule("1.e", "only a leader sends AppendEntries and snapshots");
const FOLLOWS: Rule =
    rule("2.4 1.e", "a request from the current term makes a server a follower of its sender");
const LEADER_STAYS: Rule = rule("1.3 1.e", "a leader doesn't start elections");
const ROLE_STAYS: Rule = rule("1.1 1.e", "that's no reason to change the role or the known leader");
const ONLY_VOTERS: Rule = rule("6.c", "only a voter starts an election when its timer fires");

/// The servers that have granted a vote in the current term, including this one.
#[derive(Clone, Default)]
pub struct Ballot(BTreeSet<Addr>);

impl Ballot {
    pub fn judge(&mut self, call: &Call) {
        judge_start(call);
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
        if let Some((from, Msg::Vote(vote))) = call.received()
            && vote.vote_granted
            && vote.term == term
        {
            self.0.insert(from);
        }

        let members = call.members_before();
        let has_majority = members.is_quorum(|voter| self.0.contains(&voter));
        let tally = || {
            let votes = list(self.0.intersection(&members.voters).copied());
            format!("the votes of {votes} out of {} servers", members.voters.len())
        };
        let was_standing = before.role == Role::Candidate || call.has_started_election();
        if call.has_won() && !(has_majority && was_standing) {
            let deed = format!("was {}, and became the leader of term {term}", role(before));
            call.broke(NEEDS_MAJORITY, format!("{deed} with {}", tally()));
        }
        if after.role == Role::Candidate && has_majority {
            call.broke(WINS, format!("is still a candidate with {}", tally()));
        }
    }
}

fn judge_start(call: &Call) {
    let Call { before, after, me, .. } = call;
    let members = call.members_before();
    let has_timed_out = call.fired(Timer::Election);
    let has_started = call.has_started_election();
    let is_next_term = after.current_term == call.term_on_entry().next();

    if has_timed_out && before.leads() && has_started {
        return call
            .broke(LEADER_STAYS, "led, and started an election when its timer fired".into());
    }
    let must_stand = has_timed_out && !before.leads() && members.voters.contains(me);
    if (must_stand && !call.cfg.pre_vote && !has_started) || (has_started && !is_next_term) {
        let state = format!("is {} in term {}", role(after), after.current_term);
        call.broke(
            STANDS,
            format!("{state} after {} in term {}", call.cause(), before.current_term),
        );
    }
    // A voter whose removal isn't committed still stands, and so may a learner that blocks others.
    let is_outsider = !members.has(*me) && before.membership_index <= before.commit_index;
    if has_timed_out && !before.leads() && after.role != Role::Follower && is_outsider {
        call.broke(ONLY_VOTERS, format!("isn't a member, and became {}", role(after)));
    }
    if !has_started {
        return;
    }

    if after.voted_for != Some(*me) || (!after.leads() && after.leader_id.is_some()) {
        let state = format!(
            "a vote for {} and {} as its leader",
            who(after.voted_for),
            who(after.leader_id)
        );
        call.broke(STANDS_CLEANLY, format!("started an election with {state}"));
    }
    let is_asked =
        |voter| call.sent().any(|(to, msg, _)| to == voter && matches!(msg, Msg::RequestVote(_)));
    if let Some(voter) = members.voters.iter().find(|voter| *voter != me && !is_asked(**voter))
        && !after.leads()
    {
        call.broke(ASKS_EVERYONE, format!("started an election, and sent {voter} no RequestVote"));
    }
}

fn judge_role(call: &Call) {
    let Call { before, after, me, .. } = call;
    let state = || {
        format!(
            "is {} with {} as its leader after {}",
            role(after),
            who(after.leader_id),
            call.cause()
        )
    };

    if after.leads() && after.leader_id != Some(*me) {
        call.broke(NAMES_ITSELF, state());
    }
    if let Some(leader) = call.leader_heard() {
        if after.role != Role::Follower || after.leader_id != Some(leader) {
            call.broke(FOLLOWS, state());
        }
        return;
    }

    // Stage 6 has reasons of its own to change roles, and its rules look at those.
    let members = call.members();
    let may_change = call.has_won()
        || after.current_term != before.current_term
        || after.role == Role::PreCandidate
        || (before.leads() && call.cfg.check_quorum)
        || !members.voters.contains(me);
    if !may_change && (after.role, after.leader_id) != (before.role, before.leader_id) {
        call.broke(ROLE_STAYS, format!("was {}, and {}", role(before), state()));
    }
}

fn judge_heartbeats(call: &Call) {
    let Call { before, after, me, .. } = call;
    for (to, msg, line) in call.sent() {
        if is_request(msg) && !before.leads() && !after.leads()
            || is_request(msg) && msg.term() != before.current_term && !after.leads()
        {
            let deed = format!("sent {to} {} as {}", kind(msg), role(after));
            call.broke_at(ONLY_LEADER_SENDS, line, deed);
        }
        if let Msg::RequestVote(request) | Msg::PreVote(request) = msg
            && (request.last_log_term, request.last_log_index) != last_entry(before)
        {
            let (term, index) = last_entry(before);
            let deed = format!(
                "told {to} that its log ends at index {} (term {}) when it ends at {index} (term {term})",
                request.last_log_index, request.last_log_term
            );
            call.broke_at(DESCRIBES_LOG, line, deed);
        }
    }

    if call.has_won() || (after.leads() && call.fired(Timer::Heartbeat)) {
        let members = call.members();
        if let Some(server) = members.servers().find(|to| to != me && !call.has_sent_request(*to)) {
            let moment = if call.has_won() { "it won" } else { "its Heartbeat timer fired" };
            call.broke(HEARTBEATS, format!("sent {server} no request when {moment}"));
        }
    }
}
