//! When a leader may answer a read (§8, thesis §6.4).

use super::call::has_committed_in_term;
use super::followers::Followers;
use super::leases::{NEEDS_LEASE, USES_LEASE};
use super::members::broke_by_counting;
use super::text::{self, role, tally};
use super::{Call, Line, RaftCall, Rule, rule};
use dist_raft::{Index, Membership, Op, Ret, Timer};
use node::{Addr, OpId};
use std::collections::BTreeMap;

const ONLY_LEADER: Rule = rule(
    "4.b",
    "a server that doesn't lead answers every read with NotLeader, and never names itself",
);
const OWN_COMMIT: Rule = rule(
    "4.5 4.b",
    "a leader only knows what's committed once it has committed an entry from its term",
);
const LATER_ROUND: Rule =
    rule("4.5 4.b", "a majority has to answer a round that started after the read arrived");
const COMMIT_INDEX: Rule = rule("4.5 4.b", "ReadAt has the leader's commit index");
const ANSWERS: Rule =
    rule("4.5 4.b", "a read gets ReadAt as soon as a majority has answered a later round");
const NEW_ROUND: Rule =
    rule("4.4 4.b", "a waiting read needs a higher round, with the next heartbeat at the latest");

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
        memberships: &[Membership],
        has_lease: bool,
    ) {
        if let Some((id, Op::Read)) = call.op() {
            let members = call.members();
            let rounds = members
                .servers()
                .filter_map(|server| Some((server, earlier.get(server).sent_round?)));
            judge_lease(call, id);
            self.0.push(Read { id, commit: call.before.commit_index, rounds: rounds.collect() });
        }

        self.0.retain(|read| match call.response(read.id) {
            Some((response, line)) => {
                let is_confirmed = |members: &Membership| {
                    members.is_quorum(|voter| read.is_confirmed_by(voter, call, followers))
                };
                let may_answer = has_lease || memberships.iter().any(is_confirmed);
                read.judge_response(call, followers, may_answer, response, line);
                false
            }
            None if call.canceled(read.id) => false,
            None => {
                read.judge_waiting(call, followers, memberships);
                call.after.leads()
            }
        });
    }
}

fn judge_lease(call: &Call, id: OpId) {
    let Call { before, after, now, .. } = call;
    let has_lease = before.lease_until.is_some_and(|end| end > *now) && after.lease_until.is_some();
    if has_lease && has_committed_in_term(before) && call.response(id).is_none() {
        call.broke(USES_LEASE, "shows a lease and left a new read waiting".into());
    }
}

impl Read {
    fn is_confirmed_by(&self, voter: Addr, call: &Call, followers: &Followers) -> bool {
        voter == call.me || followers.get(voter).answered_round > self.rounds.get(&voter).copied()
    }

    fn judge_response(
        &self,
        call: &Call,
        followers: &Followers,
        may_answer: bool,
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
                let rule = if after.leads() { ANSWERS } else { ONLY_LEADER };
                let reply = text::response(response);
                let deed = format!("is {} and answered a read with {reply}", role(after));
                return call.broke_at(rule, line, deed);
            }
        };

        let committed = after.commit_index;
        if !has_committed_in_term(after) {
            let deed = format!(
                "answered a read in term {} with its commit index still at {committed}",
                after.current_term
            );
            return call.broke_at(OWN_COMMIT, line, deed);
        }
        if !may_answer {
            if call.cfg.lease && call.op().is_some() {
                call.broke_at(
                    NEEDS_LEASE,
                    line,
                    "answered a read right away without a valid lease".into(),
                );
            } else {
                let confirmed =
                    tally(&call.members(), |voter| self.is_confirmed_by(voter, call, followers));
                let deed =
                    format!("answered a read after {}, confirmed by {confirmed}", call.cause());
                broke_by_counting(call, LATER_ROUND, line, deed);
            }
        }
        if !(self.commit..=committed).contains(&index) {
            let deed =
                format!("has committed up to {committed} and answered a read with index {index}");
            call.broke_at(COMMIT_INDEX, line, deed);
        }
    }

    fn judge_waiting(&self, call: &Call, followers: &Followers, memberships: &[Membership]) {
        let Call { after, me, .. } = call;
        if !after.leads() {
            let deed = format!("is {} after {} and left a read waiting", role(after), call.cause());
            return call.broke(ONLY_LEADER, deed);
        }

        let round = self.rounds.values().copied().max();
        let confirms = |voter| {
            let follower = followers.get(voter);
            let answered = follower.appended_round;
            voter == *me || (answered > round && answered <= follower.sent_round)
        };
        if has_committed_in_term(after)
            && memberships.iter().all(|members| members.is_quorum(confirms))
        {
            let deed = format!("left a confirmed read waiting after {}", call.cause());
            broke_by_counting(call, ANSWERS, None, deed);
        }

        let is_stuck = |(server, round): (&Addr, &u64)| {
            call.members().has(*server) && followers.get(*server).sent_round <= Some(*round)
        };
        if call.fired(Timer::Heartbeat) && self.rounds.iter().any(is_stuck) {
            let round = round.unwrap_or_default();
            call.broke(
                NEW_ROUND,
                format!(
                    "got a read during round {round}, and its next heartbeat has that round too"
                ),
            );
        }
    }
}
