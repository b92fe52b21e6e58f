//! After the faults, each partition has a leader, its replicas agree, and no producer waits.

use super::{LONE, is_stopped};
use dist_message_log::{Cast, Op, ReplicaView, View};
use sim::{Checker, Step, Violation};

/// Holds also after records were lost. It demands nothing while an operator keeps a broker stopped.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Progress;

impl Checker<Cast> for Progress {
    fn after(&mut self, _: &Step<'_, Cast>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        if step.views().any(|(_, view)| is_stopped(view)) {
            return Ok(());
        }
        let stuck = |text: String| Err(Violation::new("E-I12 Progress", text));
        let mut replicas: Vec<&ReplicaView> = Vec::new();
        for (addr, view) in step.views() {
            match view {
                View::Replica(ReplicaView { offline: Some(why), .. }) => {
                    return stuck(format!("{addr} is offline: {why}"));
                }
                View::Replica(replica) if addr != LONE => replicas.push(replica),
                View::Producer(producer) if producer.waiting + producer.in_flight > 0 => {
                    return stuck(format!("{addr} still has batches to send"));
                }
                _ => {}
            }
        }
        let Some(leader) = replicas.iter().find(|replica| replica.leads) else {
            return stuck("no replica leads".into());
        };
        let end = leader.log_end;
        if replicas.iter().any(|it| (it.log_end, it.high_watermark) != (end, end)) {
            return stuck(format!("not every replica has committed the log up to {end}"));
        }
        let mut open = step.calls().iter().filter(|call| !call.done && !call.gone);
        match open.find(|call| matches!(call.op, Op::Send(_))) {
            Some(call) => stuck(format!("{} never answers {:?}", call.node, call.op)),
            None => Ok(()),
        }
    }
}
