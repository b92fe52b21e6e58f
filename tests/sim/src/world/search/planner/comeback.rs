//! Plans a *comeback*: a leader leaves work unfinished, loses to a rival, and leads again. Then
//! it's cut off, and old responses arrive.
//!
//! If it counts a response to its first attempt toward its second, it decides without a majority,
//! and the others can decide differently.
//!
//! We can't tell which node really leads. But if only one node's links work, that node is the most
//! likely to gather a majority.

use super::{Planner, RunStream};
use crate::time::ms;
use crate::world::search::node_set::NodeSet;
use crate::world::search::plan::{Action, Plan, StopAfter, Topology};
use crate::world::search::rng::Rng;
use std::time::Duration;

/// One phase of a comeback.
#[derive(Clone, Copy)]
enum Step {
    /// The leader gets an operation and answers it. At the end of a run, this reveals what it
    /// decided on its own.
    Lead,
    /// The leader answers more operations, while the rival's timeout becomes short.
    Work,
    /// The leader starts operations that only the witnesses acknowledge.
    Unfinished,
    /// The rival takes over without the witnesses. The leader receives its messages, and can't
    /// reply.
    Takeover,
    /// The leader gets an operation, and the next step follows almost immediately.
    Propose,
    /// The rival gets an operation too, and can reach a bare majority that includes the leader.
    Challenge,
    /// The leader starts over, without the rival.
    Return,
    /// The leader receives old messages. It can only reach the helpers, which leaves it one short
    /// of a majority.
    OldAnswers,
    /// The other nodes continue without the leader and the helpers.
    Others,
    /// The leader is still cut off, and gets old messages and new requests.
    Deposed,
}

/// The steps for a leader that's elected once for many operations.
const REELECTION: &[Step] = &[
    Step::Lead,
    Step::Work,
    Step::Unfinished,
    Step::Takeover,
    Step::Return,
    Step::OldAnswers,
    Step::Others,
    Step::Deposed,
    Step::Lead,
];
/// The steps for a proposer that starts a ballot for each request.
const DUEL: &[Step] = &[
    Step::Propose,
    Step::Challenge,
    Step::Return,
    Step::OldAnswers,
    Step::Others,
];
/// A duel in which the leader's third ballot finds votes from its first two, which together look
/// like a majority.
const LONG_DUEL: &[Step] = &[
    Step::Propose,
    Step::Challenge,
    Step::Return,
    Step::OldAnswers,
    Step::Return,
    Step::Others,
];
/// The fraction of runs that are duels if there are at most three peers. With so few, an elected
/// leader and one witness are already a majority.
const SMALL_CLUSTER_DUEL_SHARE: f64 = 0.8;
const LARGE_CLUSTER_DUEL_SHARE: f64 = 0.1;

const WORK_OPERATIONS: &[u32] = &[1, 1, 3, 16];
const UNFINISHED_OPERATIONS: &[u32] = &[0, 0, 1, 3, 6, 8];
const HEAD_STARTS: &[Duration] = &[ms(0), ms(1), ms(3)];
/// The choices for which of a node's writes ends a step. The first write often starts a term or a
/// ballot, and by the second or third, the node has won it.
const LAST_WRITES: &[u32] = &[1, 2, 2, 2, 3, 3, 3, 4, 5];
/// The chance that the leader restarts before it returns, which may make it reuse a number. The
/// others have the same chance of restarting in [`Step::Others`].
const RESTART_SHARE: f64 = 0.3;
const REDELIVERY_RATE: f64 = 0.8;
const RETURN_REDELIVERY_RATES: &[f64] = &[0.0, 0.0, REDELIVERY_RATE];
const INITIAL_REDELIVERIES: &[u32] = &[0, 8, 20];
const HANDLERS_PER_PEER: u64 = 100;
/// The time limit for a step that may need an election.
const LONG_TIME: Duration = ms(900);
/// The length of a step in which the leader has no majority: a few round trips.
const SHORT_TIMES: &[Duration] = &[ms(20), ms(60)];

/// The peers' roles in one run. With at least three peers, none has two roles.
struct Roles {
    steps: &'static [Step],
    leader: NodeSet,
    rival: NodeSet,
    /// The peers that acknowledge the leader's unfinished work.
    witnesses: NodeSet,
    /// The peers that stay with the leader when it's cut off.
    helpers: NodeSet,
}

impl Planner {
    pub(super) fn comeback_phase_count(&self) -> u64 {
        self.roles().steps.len() as u64
    }

    pub(super) fn comeback(&self, number: u64, rng: &mut Rng) -> Plan {
        let Roles {
            steps,
            leader,
            rival,
            witnesses,
            helpers,
        } = self.roles();
        let all_but = |nodes| self.peers.difference(nodes);

        match steps[number as usize % steps.len()] {
            Step::Lead => self.led_by(leader, self.peers),
            Step::Work => Plan {
                short_timeouts: Some(rival),
                operations: rng.pick(WORK_OPERATIONS),
                max_gap: ms(20),
                ..self.led_by(leader, self.peers)
            },
            Step::Unfinished => Plan {
                operations: rng.pick(UNFINISHED_OPERATIONS),
                max_time: SHORT_TIMES[0],
                short_timeouts: Some(rival),
                ..self.led_by(leader, witnesses)
            },
            Step::Takeover => self.takeover(leader, rival, all_but(leader.union(witnesses)), rng),
            Step::Propose => Plan {
                max_time: rng.pick(HEAD_STARTS),
                short_timeouts: Some(leader.union(rival)),
                ..self.led_by(leader, self.peers)
            },
            Step::Challenge => Plan {
                topology: Some(Topology::Partition(
                    all_but(rival),
                    rival.union(leader).union(helpers),
                )),
                stop_after: Some(self.last_write(rng)),
                ..self.led_by(rival, self.peers)
            },
            Step::Return => self.returning(leader, all_but(rival), rng),
            Step::OldAnswers | Step::Deposed => Plan {
                redelivery_rate: REDELIVERY_RATE,
                redelivered: Some((all_but(rival), leader)),
                initial_redeliveries: rng.pick(INITIAL_REDELIVERIES),
                operations: 2,
                max_time: rng.pick(SHORT_TIMES),
                short_timeouts: Some(rival),
                ..self.led_by(leader, helpers)
            },
            Step::Others => {
                let minority = leader.union(helpers);
                Plan {
                    topology: Some(Topology::Partition(minority, all_but(minority))),
                    short_timeouts: None,
                    restarted: self.maybe_restart(all_but(minority), rng),
                    operations: 2,
                    ..self.led_by(rival, self.peers)
                }
            }
        }
    }

    fn roles(&self) -> Roles {
        let rng = &mut self.rng(RunStream::Roles);
        // With the leader, a group of this size is one short of a majority.
        let group_size = self.majority().saturating_sub(2);
        let duel_share = if group_size == 0 {
            SMALL_CLUSTER_DUEL_SHARE
        } else {
            LARGE_CLUSTER_DUEL_SHARE
        };
        let steps = if rng.chance(duel_share) {
            rng.pick(&[DUEL, LONG_DUEL])
        } else {
            REELECTION
        };

        let leader = rng.subset(self.peers, 1);
        let rival = self.draw_peers(1, leader, rng);
        let rest = self.peers.difference(leader.union(rival));
        let witnesses = rng.subset(rest, group_size);
        let helpers = rng.subset(rest.difference(witnesses), group_size);
        Roles {
            steps,
            leader,
            rival,
            witnesses,
            helpers,
        }
    }

    /// Returns a base plan in which `hub` gets one operation, times out first, and is the only node
    /// that can reach `members`.
    fn led_by(&self, hub: NodeSet, members: NodeSet) -> Plan {
        Plan {
            short_timeouts: Some(hub),
            targets: hub,
            operations: 1,
            max_handlers: HANDLERS_PER_PEER * self.peers.len() as u64,
            max_time: LONG_TIME,
            ..self.plan_with(Topology::Hub {
                hub,
                senders: members,
                receivers: members,
            })
        }
    }

    /// Plans a takeover, which ends when the rival has responded, has just started an operation, or
    /// has made the leader write.
    fn takeover(&self, leader: NodeSet, rival: NodeSet, voters: NodeSet, rng: &mut Rng) -> Plan {
        // Each ending has the targets, the number of operations, and the handler to stop after.
        let endings = [
            (rival, 1, StopAfter::first(Action::Answer)),
            (rival, 1, StopAfter::first(Action::WriteForClient)),
            (leader, 0, self.last_write(rng)),
        ];
        let (targets, operations, stop) = rng.pick(&endings);
        Plan {
            topology: Some(Topology::Hub {
                hub: rival,
                senders: voters,
                receivers: voters.union(leader),
            }),
            short_timeouts: Some(leader.union(rival)),
            targets,
            operations,
            stop_after: Some(stop),
            linger: LONG_TIME,
            ..self.led_by(rival, voters)
        }
    }

    /// Plans the leader's return, which ends either when it responds or partway through its work.
    fn returning(&self, leader: NodeSet, voters: NodeSet, rng: &mut Rng) -> Plan {
        let endings = [
            (self.last_write(rng), 2),
            (StopAfter::first(Action::Answer), 1),
        ];
        Plan {
            restarted: self.maybe_restart(leader, rng),
            redelivery_rate: rng.pick(RETURN_REDELIVERY_RATES),
            redelivered: Some((voters, leader)),
            stop_after: Some(rng.weighted(&endings)),
            ..self.led_by(leader, voters)
        }
    }

    fn maybe_restart(&self, nodes: NodeSet, rng: &mut Rng) -> NodeSet {
        if rng.chance(RESTART_SHARE) && self.settings.crashes {
            nodes
        } else {
            NodeSet::EMPTY
        }
    }

    /// Picks the write that ends a step. A design needs the same number of writes each time, so
    /// most of a run's steps use the same count.
    fn last_write(&self, rng: &mut Rng) -> StopAfter {
        let usual = self.rng(RunStream::LastWrite).pick(LAST_WRITES);
        let any = rng.pick(LAST_WRITES);
        StopAfter::nth(rng.weighted(&[(usual, 2), (any, 1)]), Action::Write)
    }
}
