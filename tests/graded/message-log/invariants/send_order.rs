use dist_message_log::{Cast, Op, Ret, View};
use node::OpId;
use sim::internal::{Map, Set};
use sim::{Checker, Event, Step, Violation};

/// Checks **E-I11 SendOrder** of `invariants.md`.
/// Reads the order of sending from the records' values, which end with a number: `order 017`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct SendOrder {
    /// The values whose sends haven't returned yet.
    asked: Map<OpId, String>,
}

/// The number at the end of a record's value.
fn number(value: &str) -> u32 {
    value.rsplit(' ').next().and_then(|n| n.parse().ok()).unwrap_or(0)
}

/// The values in a broker's log.
fn values(view: &View) -> Vec<String> {
    let View::Replica(broker) = view else { return Vec::new() };
    let records = broker.log.iter().flat_map(|batch| batch.records().unwrap_or_default());
    records.map(|record| record.value.map(|v| v.to_string()).unwrap_or_default()).collect()
}

impl Checker<Cast> for SendOrder {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let broken = |text| Err(Violation::new("E-I11 SendOrder", text).at([step.node]));
        match step.event {
            Event::Op { id, op: Op::Send(record) } => {
                let value = record.value.as_ref().map(ToString::to_string);
                self.asked.insert(id, value.unwrap_or_default());
            }
            Event::Ret { id, ret: Ret::Sent { .. }, .. } => {
                let Some(value) = self.asked.remove(&id) else { return Ok(()) };
                // A broker that's down has no view.
                let shown = || step.views().filter(|(_, view)| matches!(view, View::Replica(_)));
                let all_up = step.addrs().iter().all(|addr| step.view(*addr).is_some());
                if all_up && !shown().any(|(_, view)| values(view).contains(&value)) {
                    return broken(format!("{value:?} was acknowledged, but no log has it"));
                }
            }
            _ => {}
        }
        let log = step.stepped().map(values).unwrap_or_default();
        let mut seen = Set::new();
        let first: Vec<&String> = log.iter().filter(|value| seen.insert(*value)).collect();
        match first.windows(2).find(|two| number(two[0]) > number(two[1])) {
            Some(two) => broken(format!("its log has {:?} before {:?}", two[0], two[1])),
            None => Ok(()),
        }
    }
}
