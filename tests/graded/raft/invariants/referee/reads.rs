//! When a leader may answer a read (§8, thesis §6.4).

use super::followers::Followers;
use super::text::{list, role};
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Index, Op, Ret, Timer};
use node::{Addr, OpId};
use sim::internal::referee::Line;
use std::collections::BTreeMap;

const ONLY_LEADER: Rule = rule(
    "4.b",
    "a server that doesn't lead answers every read with NotLeader, and not with itself as the hint",
);
const OWN_COMMIT: Rule = rule(
    "4.5 4.b",
    "a leader only knows the commit index once it has committed an entry of its own term",
);
const LATER_ROUND: Rule =
    rule("4.5 4.b", "a majority has to answer a round that started after the read arrived");
const LEASE_OR_ROUND: Rule =
    rule("6.6 6.g", "without a valid lease, a read has to wait for a round of replies");
const COMMIT_INDEX: Rule = rule("4.5 4.b", "ReadAt has the leader's commit index");
const ANSWERS: Rule = rule("4.5 4.b", "a read is answered as soon as a majority has confirmed it");
const NEW_ROUND: Rule =
    rule("4.4 4.b", "a waiting read needs a new round with the next heartbeat at the latest");

/// The reads that are waiting for their response.
#[derive(Clone, Default)]
pub struct Reads(Vec<Read>);

#[derive(Clone)]
struct Read {
    id: OpId,
    /// The commit index when it arrived.
    commit: Index,
    /// The last round that each server had been sent by then.
    rounds: BTreeMap<Addr, u64>,
}

impl Reads {
    /// `earlier` is from before the call, and `followers` from after it.
    pub fn judge(
        &mut self,
        call: &Call,
        earlier: &Followers,
        followers: &Followers,
        has_lease: bool,
    ) {
        if let Some((id, Op::Read)) = call.op() {
            let members = call.members();
            let rounds = members
                .servers()
                .filter_map(|server| Some((server, earlier.get(server).sent_round?)));
            self.0.push(Read { id, commit: call.before.commit_index, rounds: rounds.collect() });
        }

        self.0.retain(|read| match call.response(read.id) {
            Some((response, line)) => {
                read.judge_response(call, followers, has_lease, response, line);
                false
            }
            None if call.canceled(read.id) => false,
            None => {
                read.judge_waiting(call, followers);
                call.after.leads()
            }
        });
    }
}

fn has_committed_in_term(call: &Call) -> bool {
    call.after.term_at(call.after.commit_index) == Some(call.after.current_term)
}

impl Read {
    fn judge_response(
        &self,
        call: &Call,
        followers: &Followers,
        has_lease: bool,
        response: &Ret,
        line: Line,
    ) {
        let Call { before, after, me, .. } = call;
        // A leader that has removed itself may confirm reads in the call in which it steps down.
        let has_led =
            after.leads() || (before.leads() && after.current_term == before.current_term);
        let index = match response {
            Ret::ReadAt { index } if has_led => *index,
            Ret::NotLeader { hint } if !after.leads() && *hint != Some(*me) => return,
            _ => {
                let deed = format!("is {}, and answered a read with {response:?}", role(after));
                return call.broke_at(
                    if after.leads() { ANSWERS } else { ONLY_LEADER },
                    line,
                    deed,
                );
            }
        };

        if !has_committed_in_term(call) {
            let deed = format!(
                "answered a read in term {} with only entry {} committed",
                after.current_term, after.commit_index
            );
            return call.broke_at(OWN_COMMIT, line, deed);
        }
        let confirms = |voter| {
            voter == *me || followers.get(voter).answered_round > self.rounds.get(&voter).copied()
        };
        let members = call.members();
        if !members.is_quorum(confirms) && !call.members_before().is_quorum(confirms) && !has_lease
        {
            let rule =
                if call.cfg.lease && call.op().is_some() { LEASE_OR_ROUND } else { LATER_ROUND };
            let confirmed = list(members.voters.iter().copied().filter(|voter| confirms(*voter)));
            let deed = format!(
                "answered a read that only {confirmed} out of {} servers had confirmed",
                members.voters.len()
            );
            call.broke_at(rule, line, deed);
        }
        if !(self.commit..=after.commit_index).contains(&index) {
            let deed = format!(
                "has committed up to {}, and answered a read with index {index}",
                after.commit_index
            );
            call.broke_at(COMMIT_INDEX, line, deed);
        }
    }

    fn judge_waiting(&self, call: &Call, followers: &Followers) {
        let Call { after, me, .. } = call;
        if !after.leads() {
            return call.broke(
                ONLY_LEADER,
                format!("is {} after {}, and left a read waiting", role(after), call.cause()),
            );
        }

        let round = self.rounds.values().copied().max();
        let confirms = |voter| {
            let follower = followers.get(voter);
            voter == *me
                || (follower.answered_round > round
                    && follower.answered_round <= follower.sent_round)
        };
        let members = call.members();
        let is_settled = members == call.members_before();
        if has_committed_in_term(call) && members.is_quorum(confirms) && is_settled {
            call.broke(ANSWERS, format!("left a read waiting after {}", call.cause()));
        }

        let is_stuck = |(server, round): (&Addr, &u64)| {
            members.has(*server) && followers.get(*server).sent_round <= Some(*round)
        };
        if call.fired(Timer::Heartbeat) && self.rounds.iter().any(is_stuck) {
            call.broke(
                NEW_ROUND,
                format!(
                    "sent round {} again, during which a read had arrived",
                    round.unwrap_or_default()
                ),
            );
        }
    }
}
