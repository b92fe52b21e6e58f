use dist_message_log::{Cast, Offset, View};
use sim::{Checker, Step, Violation};

/// Checks **E-I12 Progress** of `invariants.md`. At the end of a run, there must be a leader, and
/// every replica must have reached and committed its log end.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct SameLogs;

impl Checker<Cast> for SameLogs {
    fn after(&mut self, _: &Step<'_, Cast>) -> Result<(), Violation> {
        Ok(())
    }
    fn at_end(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let replicas = || {
            step.views().filter_map(|(addr, view)| match view {
                View::Replica(replica) => Some((addr, replica)),
                _ => None,
            })
        };
        let complaint = |message: String| Err(Violation::new("E-I12 Progress", message));
        let newest = replicas().filter(|(_, r)| r.leads).max_by_key(|(_, r)| r.leader_epoch);
        let Some((leader, log)) = newest else {
            return complaint("all brokers are running, but none is the leader".into());
        };
        for (addr, replica) in replicas() {
            let state =
                |end: Offset, committed: Offset| format!("{end}, committed up to {committed}");
            let (seen, wanted) =
                (state(replica.log_end, replica.high_watermark), state(log.log_end, log.log_end));
            if seen != wanted {
                return complaint(format!(
                    "nothing has failed for a while, and {leader} leads. The log of {addr} ends at {seen}; it should \
                     end at {wanted}"
                ));
            }
        }
        Ok(())
    }
}
