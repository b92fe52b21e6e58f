//! The cluster's number, which keeps the members of different clusters apart.
//!
//! A leader whose log doesn't have a number proposes one. If that leader crashes, the next one may
//! overwrite it with another number, so a member must not insist on a number that it has merely
//! stored. But after a restart, Raft doesn't remember what was committed.
//!
//! That's why a leader appends no other command until the number is committed. Any command after
//! the number then proves that it's final, and a log without such a command has nothing to lose.

use super::super::command::{Command, decode};
use super::super::message::Msg;
use super::turn::Turn;
use super::{EtcdNode, inner_raft};
use dist_raft::{Entry, Payload};
use node::Node;
use node::shell::{ClusterMember, ClusterNumber};

impl ClusterMember for EtcdNode {
    fn cluster(&self) -> ClusterNumber {
        self.number
    }

    fn wants_to_lead(msg: &Msg) -> bool {
        matches!(msg, Msg::Raft(msg) | Msg::Leased { msg, .. } if inner_raft::wants_to_lead(msg))
    }

    fn conflict(&self, other: u64) -> Option<u64> {
        match self.number {
            ClusterNumber::Committed(ours) => (ours != other).then_some(ours),
            _ => (!self.store.fits_backup(other)).then(|| self.store.cluster()),
        }
    }
}

impl Turn<'_, '_> {
    /// Returns true if the cluster's number is known to be committed.
    pub fn is_founded(&self) -> bool {
        matches!(self.node.number, ClusterNumber::Committed(_))
    }

    /// Reads the number from the store if it's final there, and otherwise from the log.
    pub fn update_cluster_number(&mut self) {
        if self.node.store.is_founded() {
            self.node.number = ClusterNumber::Committed(self.node.store.cluster());
        } else if !self.is_founded() {
            self.node.number = number_in(&self.node.raft.view(self.cx.now()).log);
        }
    }

    /// Proposes a number if we're the leader and our log doesn't have one. Raft rejects the
    /// proposal during a leadership transfer, which may then fail, so this runs again on every
    /// tick.
    pub fn propose_cluster_number(&mut self) {
        self.update_cluster_number();
        if self.node.is_leader && self.node.number == ClusterNumber::Unknown {
            let lower_half = u64::from(self.cx.choose(u32::MAX)) + 1;
            self.propose_alone(Command::Found(self.node.store.backup() | lower_half));
        }
    }

    /// Checks a number in the log against the backup that this member started from.
    ///
    /// A member without a backup normally gets it as the leader's snapshot. But if its log has an
    /// earlier cluster's first entry, Raft takes that entry for the backup, and never sends it.
    ///
    /// # Panics
    ///
    /// Panics if the cluster didn't start from that backup. The shell stops the node and shows the
    /// message.
    pub fn check_origin(&self, number: u64) {
        assert!(
            self.node.store.has_backup_of(number),
            "this member and its cluster didn't start from the same snapshot, so their keys \
             differ. Stop all members, and start each with a new directory, the same members in \
             --peers and the same --restore file"
        );
    }
}

/// Works out the cluster's number from a log alone, without knowing the commit index.
fn number_in(log: &[Entry]) -> ClusterNumber {
    let mut proposed = None;
    for entry in log {
        let Payload::Command(bytes) = &entry.payload else {
            continue;
        };
        let mut commands = decode(bytes.bytes())
            .into_iter()
            .flatten()
            .flat_map(|envelope| envelope.commands)
            .map(|(_, command)| command);

        match proposed {
            None => {
                proposed = commands.find_map(|command| match command {
                    Command::Found(number) => Some(number),
                    _ => None,
                });
            }
            Some(number) if commands.any(|command| !matches!(command, Command::Found(_))) => {
                return ClusterNumber::Committed(number);
            }
            Some(_) => {}
        }
    }
    proposed.map_or(ClusterNumber::Unknown, ClusterNumber::Proposed)
}
