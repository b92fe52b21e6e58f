//! Alarms, which block writes until an operator clears them. They're raised and cleared through the
//! log, so every member rejects the same commands.

use super::super::api::{Alarm, AlarmKind};
use super::super::command::Command;
use super::super::error::EtcdError;
use super::Store;

impl Store {
    /// Iterates over the active alarms of one kind, or over all of them.
    pub fn alarms(&self, kind: Option<AlarmKind>) -> impl Iterator<Item = Alarm> {
        self.alarms
            .iter()
            .filter(move |alarm| kind.is_none_or(|kind| kind == alarm.kind))
            .copied()
    }

    /// Returns true if this alarm is active.
    pub fn has_alarm(&self, alarm: Alarm) -> bool {
        self.alarms.contains(&alarm)
    }

    fn is_raised(&self, kind: AlarmKind) -> bool {
        self.alarms(Some(kind)).next().is_some()
    }

    /// Fails if an alarm blocks `command`. `Corrupt` blocks compactions and all writes to keys and
    /// leases, while `NoSpace` only blocks puts and new leases.
    pub(super) fn check_alarms(&self, command: &Command) -> Result<(), EtcdError> {
        let may_grow = match command {
            Command::Put(_) | Command::LeaseGrant { .. } => true,
            Command::Txn(txn) => txn.may_put(),
            Command::DeleteRange(_) | Command::Compact(_) | Command::LeaseRevoke(_) => false,
            // Commands that manage the cluster are always allowed, including the one that clears an
            // alarm.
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
