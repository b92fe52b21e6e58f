//! [`Faults`]: how often each kind of fault happens in a random run.

use crate::key::{FaultKey, FaultKind};
use crate::time::ms;
use node::{Addr, Node};
use std::ops::Range;
use std::time::Duration;

/// The rates of all faults. A rate is a probability *per decision*: per message, per handler, per sync, or per node and
/// time slot. With the rate 0 the fault never happens. Start from [`Faults::none`] and set the faults that the lab must
/// tolerate. A [test](crate::grade()) doesn't pass with a rate that's below 0 or above 1.
///
/// A cut link loses the messages that are sent while it's cut, and a crashed node loses those that arrive while it's down. Any other
/// message that's already in flight still arrives.
///
/// ```
/// # use sim::{*, example::*, judge::*};
/// let crashing = scenario().with_faults(Faults { crash: 0.2, ..Faults::network() });
/// # assert!(run(&crashing, Linearizable(Highest), &RunSpec::default()).failure.is_some(), "the server forgets");
/// ```
pub struct Faults<N: Node> {
    /// Length of a time slot.
    pub slot: Duration,
    /// Per message: it is lost.
    pub drop: f64,
    /// Per message: it arrives twice.
    pub duplicate: f64,
    /// Per message: it arrives later than the scenario's delay allows, behind others.
    pub late: f64,
    /// The extra delay of a late message.
    pub late_by: Range<Duration>,
    /// Per slot: a partition. A third of them cut links in both directions, a third in one direction, and a third leave a
    /// bridge: one node that reaches both halves.
    pub partition: f64,
    /// How long a partition lasts.
    pub partition_for: Range<Duration>,
    /// Per node and slot: it crashes. Of what was not synced the disk keeps a random prefix of each file, and perhaps a
    /// torn piece of the append after it.
    pub crash: f64,
    /// How long a crashed node stays down.
    pub down_for: Range<Duration>,
    /// Per handler with effects: the node crashes between two of them.
    pub crash_in_handler: f64,
    /// Per node and slot: it crashes and its disk is empty when it starts again.
    pub amnesia: f64,
    /// Per node and slot: its wall clock steps.
    pub wall_step: f64,
    /// How far the wall clock steps, in either direction.
    pub wall_by: Range<Duration>,
    /// Per node: its clocks drift (by up to the scenario's bound, either way).
    pub drift: f64,
    /// Per node and slot: it is paused between two handlers. Its timers are late and its messages wait.
    pub pause: f64,
    /// Per handler with effects: the node is paused between two of them.
    pub pause_in_handler: f64,
    /// How long a pause lasts.
    pub pause_for: Range<Duration>,
    /// Per sync: it is slow. The node continues to handle events, and its later effects wait.
    pub slow_sync: f64,
    /// How long a slow sync takes.
    pub slow_for: Range<Duration>,
    /// Per sync: it fails.
    pub bad_sync: f64,
    /// Per node and slot: its disk is full for a slot.
    pub full_disk: f64,
    /// Per operation of a client: the client gives up before its answer.
    pub cancel: f64,
    /// Faults aimed at the node that has a role.
    pub aimed: Vec<Aim<N>>,
    /// Per slot: all nodes crash at once, whatever [`Faults::max_down`] says. Half of the power cuts keep nothing that was not synced.
    pub power_cut: f64,
    /// Per node: each of its syncs ends only when a later message or answer waits for it. A node that sends first and syncs
    /// afterwards then stays vulnerable until it sends again.
    pub postponed_syncs: f64,
    /// Per run: one node crashes and never restarts, not even when the faults end.
    /// [`Faults::max_down`] does not prevent it. Together with `link_gone`, it can leave three nodes without a majority.
    pub node_gone: f64,
    /// Per run: one link is cut in both directions and never heals.
    pub link_gone: f64,
    /// Faults that follow an effect of a node.
    pub triggered: Vec<Trigger>,
    /// The maximum number of nodes that are down, paused or erased at once, counted over the kinds above and the aimed
    /// ones. `usize::MAX` is no limit. Despite the limit, a node can still stop at a failed sync, at a full disk, or by
    /// itself.
    pub max_down: usize,
    /// The maximum number of disks that are lost in a run.
    pub max_amnesia: usize,
    /// Faults of a kind listed here strike these nodes only. A kind that is not listed strikes all.
    pub only: Vec<(FaultKind, Vec<Addr>)>,
}

/// A fault aimed at the node that has a role, such as the leader or the lock holder.
pub struct Aim<N: Node> {
    /// What a report calls it: `crash the leader`.
    pub name: &'static str,
    /// Whether a node has the role, by its view. Of several such nodes one is drawn.
    pub who: fn(&N::View) -> bool,
    /// The fault.
    pub with: Strike,
    /// The probability per slot.
    pub rate: f64,
}

/// A fault that strikes a node directly after one of its effects. It finds the leader of a protocol without a look at its state.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Trigger {
    /// The effect.
    pub after: After,
    /// The fault.
    pub with: Strike,
    /// The probability per effect.
    pub rate: f64,
}

/// The effect of a [`Trigger`]. The fault strikes when the handler has ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum After {
    /// The node gives a client its last answer, and this answer is a success ([`crate::Scenario::success`]).
    Answer,
    /// The node syncs a file.
    Sync,
}

/// The fault of an [`Aim`] or of a [`Trigger`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Strike {
    /// A crash between two handlers.
    Crash,
    /// A crash between two effects of the next handler that has any.
    CrashInHandler,
    /// A pause between two handlers.
    Pause,
    /// A pause between two effects of the next handler that has any.
    PauseInHandler,
    /// All its links are cut, in both directions. Messages that are already in flight still arrive.
    Isolate,
    /// What it sends from now on is lost; it still receives.
    Mute,
    /// What is sent to it from now on is lost; it still sends.
    Deafen,
    /// Its next sync is slow.
    SlowSync,
    /// Its wall clock steps.
    Step,
    /// A crash, and a restart within a millisecond: the messages that are on their way reach the new process.
    Restart,
    /// All nodes crash, whatever [`Faults::max_down`] says. Only [`Faults::only()`] with [`FaultKind::PowerCut`] spares a node.
    PowerCut,
}

impl<N: Node> Clone for Aim<N> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<N: Node> Copy for Aim<N> {}

impl<N: Node> Clone for Faults<N> {
    fn clone(&self) -> Self {
        Faults {
            late_by: self.late_by.clone(),
            partition_for: self.partition_for.clone(),
            down_for: self.down_for.clone(),
            wall_by: self.wall_by.clone(),
            pause_for: self.pause_for.clone(),
            slow_for: self.slow_for.clone(),
            aimed: self.aimed.clone(),
            triggered: self.triggered.clone(),
            only: self.only.clone(),
            ..*self
        }
    }
}

impl<N: Node> Faults<N> {
    /// No fault at all: a quiet network, machines that never fail.
    pub fn none() -> Self {
        Faults {
            slot: ms(100),
            drop: 0.0,
            duplicate: 0.0,
            late: 0.0,
            late_by: ms(1)..ms(200),
            partition: 0.0,
            partition_for: ms(50)..ms(1000),
            crash: 0.0,
            down_for: ms(10)..ms(1000),
            crash_in_handler: 0.0,
            amnesia: 0.0,
            wall_step: 0.0,
            wall_by: ms(1)..ms(3_600_000),
            drift: 0.0,
            pause: 0.0,
            pause_in_handler: 0.0,
            pause_for: ms(10)..ms(1000),
            slow_sync: 0.0,
            slow_for: ms(1)..ms(300),
            bad_sync: 0.0,
            full_disk: 0.0,
            cancel: 0.0,
            aimed: Vec::new(),
            power_cut: 0.0,
            postponed_syncs: 0.0,
            node_gone: 0.0,
            link_gone: 0.0,
            triggered: Vec::new(),
            max_down: usize::MAX,
            max_amnesia: usize::MAX,
            only: Vec::new(),
        }
    }

    /// The faults of every network: lost, duplicated and late messages, and partitions.
    pub fn network() -> Self {
        Faults {
            drop: 0.02,
            duplicate: 0.02,
            late: 0.03,
            partition: 0.04,
            ..Faults::none()
        }
    }

    /// A network and machines that fail, with disks that keep what was synced.
    pub fn all() -> Self {
        Faults {
            crash: 0.01,
            crash_in_handler: 0.001,
            wall_step: 0.005,
            drift: 0.5,
            pause: 0.01,
            pause_in_handler: 0.001,
            slow_sync: 0.02,
            bad_sync: 0.001,
            full_disk: 0.001,
            ..Faults::network()
        }
    }

    /// Adds a fault aimed at a role.
    pub fn aim(
        mut self,
        name: &'static str,
        who: fn(&N::View) -> bool,
        with: Strike,
        rate: f64,
    ) -> Self {
        self.aimed.push(Aim {
            name,
            who,
            with,
            rate,
        });
        self
    }

    /// Adds a fault that follows an effect.
    pub fn after(mut self, after: After, with: Strike, rate: f64) -> Self {
        self.triggered.push(Trigger { after, with, rate });
        self
    }

    /// Lets faults of `kind` strike these nodes only.
    ///
    /// - `Drop`, `Duplicate`, `Late` and `Partition` strike only the links from and to these nodes, and `LinkGone` those among them.
    /// - A script is not limited, neither by this nor by [`Faults::max_down`]. The explorer refuses a budget that could break them.
    /// - An address that no node has is ignored, but a [test](crate::grade()) doesn't pass if the list has only such addresses.
    /// - `Cancel` strikes only the clients that ask them.
    /// - The kind of an aimed or a triggered fault is `Aimed`, `AfterAnswer` or `AfterSync`, whatever its [`Strike`] is. But once
    ///   a [`Strike::PowerCut`] happens, it crashes every node that the kind `PowerCut` may strike.
    /// - In a search, `Crash` limits all crashes of the phases, and `Duplicate` limits the redeliveries too.
    ///
    /// # Panics
    /// If `kind` is `Skip`, `Scene` or `Probe`, which strike no node. Also if an earlier call for `kind` has allowed further nodes.
    #[track_caller]
    pub fn only(mut self, kind: FaultKind, nodes: &[Addr]) -> Self {
        assert!(
            FaultKey::node(kind, 0, 0).is_fault(),
            "{kind:?} doesn't target a node, so `only` can't limit it: limit Crash, Pause, \
             Partition, Drop or Duplicate instead"
        );
        let earlier = self.only.iter().find(|(limited, _)| *limited == kind);
        assert!(
            earlier.is_none_or(|(_, allowed)| allowed.iter().all(|addr| nodes.contains(addr))),
            "`only` was called twice for {kind:?}: call it once, with all the nodes that this \
             fault may hit"
        );

        self.only.push((kind, nodes.to_vec()));
        self
    }

    /// True if faults of `kind` may strike `addr`.
    pub fn may_strike(&self, kind: FaultKind, addr: Addr) -> bool {
        let listed = self.only.iter().find(|(limited, _)| *limited == kind);
        listed.is_none_or(|(_, nodes)| nodes.contains(&addr))
    }
}
