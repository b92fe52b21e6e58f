//! Converts the explorer's internal steps, which are indices into a state, to the self-contained
//! [`Choice`]s of a schedule.

use super::choice::{Act, Choice};
use super::execution::Execution;
use super::expand::Pick;
use super::state::{Setup, State};
use node::Node;

impl<N: Node> Setup<N> {
    /// Describes the step `pick`. `state` has to be the state from before that step.
    pub(super) fn choice<C>(
        &self,
        state: &State<N, C>,
        pick: Pick,
        execution: &Execution,
    ) -> Choice {
        let describe_packet = |packet: usize| {
            let message = &state.net[packet];
            (
                message.from,
                self.addrs[message.to],
                format!("{:?}", message.msg),
            )
        };

        let act = match pick {
            Pick::Deliver { packet, stays } => {
                let (from, to, msg) = describe_packet(packet);
                Act::Deliver {
                    from,
                    to,
                    msg,
                    stays,
                }
            }
            Pick::Lose { packet } => {
                let (from, to, msg) = describe_packet(packet);
                Act::Lose { from, to, msg }
            }
            Pick::Fire { host, timer } => Act::Fire {
                node: self.addrs[host],
                timer: format!("{:?}", state.hosts[host].timers[timer].timer),
            },
            Pick::Tick => Act::Tick,
            Pick::Ask { client } => {
                let asked = usize::from(state.counters.clients[client].asked);
                let (node, op) = &self.scope.clients[client][asked];
                Act::Ask {
                    client,
                    node: *node,
                    op: format!("{op:?}"),
                }
            }
            Pick::Cancel { client } => Act::Cancel { client },
            Pick::Crash { host } => Act::Crash(self.addrs[host]),
            Pick::Restart {
                host,
                erased: false,
            } => Act::Restart(self.addrs[host]),
            Pick::Restart { host, erased: true } => Act::Amnesia(self.addrs[host]),
            Pick::Pause { host } => Act::Pause(self.addrs[host]),
            Pick::Resume { host } => Act::Resume(self.addrs[host]),
            Pick::FinishSync { host } => Act::FinishSync(self.addrs[host]),
        };

        Choice {
            act,
            execution: execution.clone(),
        }
    }
}
