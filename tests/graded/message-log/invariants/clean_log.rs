use dist_message_log::{Cast, View};
use sim::{Checker, Step, Violation};

/// Checks **E-I8 CleanRecovery** of `invariants.md`.
/// Inspects the log of the broker that just took a step. An offline broker is a violation too.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct CleanLog;

impl Checker<Cast> for CleanLog {
    fn after(&mut self, step: &Step<'_, Cast>) -> Result<(), Violation> {
        let Some(View::Replica(broker)) = step.stepped() else { return Ok(()) };
        let wrong = |text: String| {
            Err(Violation::new("E-I8 CleanRecovery", format!("{}: {text}", step.node))
                .at([step.node]))
        };
        if let Some(reason) = &broker.offline {
            return wrong(format!("its log cannot be used: {reason}"));
        }
        let (start, committed, end) = (broker.log_start, broker.high_watermark, broker.log_end);
        if start > committed || committed > end {
            return wrong(format!(
                "its log runs from offset {start} to {end}, but its high watermark is {committed}"
            ));
        }
        let mut next = start;
        for batch in broker.log.iter() {
            if batch.base_offset() != next {
                return wrong(format!("offset {next} is missing before {batch:?}"));
            }
            next = batch.next_offset();
        }
        Ok(())
    }
}
