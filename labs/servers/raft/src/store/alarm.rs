//! Alarms: what is wrong, and what is refused until an operator has seen to it. Like everything in the store they are
//! changed by commands of the log, so all members refuse the same.

use super::super::api::{Alarm, AlarmKind};
use super::super::command::Command;
use super::super::error::EtcdError;
use super::Store;

impl Store {
    /// The alarms of a kind, or all.
    pub fn alarms(&self, kind: Option<AlarmKind>) -> impl Iterator<Item = Alarm> {
        self.alarms
            .iter()
            .filter(move |alarm| kind.is_none_or(|kind| kind == alarm.kind))
            .copied()
    }

    /// Whether this alarm was raised and has not been ended.
    pub fn has_alarm(&self, alarm: Alarm) -> bool {
        self.alarms.contains(&alarm)
    }

    fn is_raised(&self, kind: AlarmKind) -> bool {
        self.alarms(Some(kind)).next().is_some()
    }

    /// Refuses a client's command that an alarm forbids. Reads go on.
    pub(super) fn check_alarms(&self, command: &Command) -> Result<(), EtcdError> {
        let may_grow = match command {
            Command::Put(_) | Command::LeaseGrant { .. } => true,
            Command::Txn(txn) => txn.may_put(),
            Command::DeleteRange(_) | Command::Compact(_) | Command::LeaseRevoke(_) => false,
            // The members' own.
            _ => return Ok(()),
        };

        if self.is_raised(AlarmKind::Corrupt) {
            return Err(EtcdError::Corrupt);
        }
        if may_grow && self.is_raised(AlarmKind::NoSpace) {
            return Err(EtcdError::NoSpace);
        }
        Ok(())
    }
}
