//! The failure model of a random run: which faults can happen, how often, and to which nodes.

use crate::key::{FaultKey, FaultKind};
use crate::time::ms;
use node::{Addr, Node};
use std::ops::Range;
use std::time::Duration;

/// How likely each kind of fault is in a random run.
///
/// A rate is a probability *per opportunity*, such as per message, per sync, or per node and time
/// slot. Start from [`Faults::none`], where every rate is 0, and set the faults that your system
/// has to tolerate. A [test](crate::grade()) doesn't pass if a rate is below 0 or above 1.
///
/// A cut link loses the messages that are sent while it's cut, and a crashed node loses those that
/// arrive while it's down. Cutting a link doesn't affect messages in flight, except in a
/// [search](crate::judge::Search).
///
/// ```
/// # use sim::{*, example::*, internal::{RunSpec, run}, judge::*};
/// let crashing = scenario().with_faults(Faults { crash: 0.2, ..Faults::network() });
/// # let failure = run(&crashing, Linearizable(Highest), &RunSpec::default()).failure;
/// # assert!(failure.is_some(), "the server forgets");
/// ```
pub struct Faults<N: Node> {
    /// The length of a time slot.
    pub slot: Duration,
    /// The chance that a message is lost.
    pub drop: f64,
    /// The chance that a message arrives twice.
    pub duplicate: f64,
    /// The chance that a message takes longer than the scenario's delay, so that others can
    /// overtake it. It has no effect with [`Scenario::fifo()`](crate::Scenario::fifo()).
    pub late: f64,
    /// The extra delay of a late message or a duplicate.
    pub late_by: Range<Duration>,
    /// The chance per slot that a partition starts. A third of the partitions cut links in both
    /// directions, a third cut one direction, and a third leave one node that can reach both sides.
    pub partition: f64,
    /// How long a partition lasts.
    pub partition_for: Range<Duration>,
    /// The chance per node and slot of a crash. Each file keeps a random prefix of its unsynced
    /// writes, and possibly a torn piece of the next append.
    pub crash: f64,
    /// How long a crashed node stays down, unless the time for faults ends first.
    pub down_for: Range<Duration>,
    /// The chance that a node crashes partway through a handler's effects, per handler that has
    /// any.
    pub crash_in_handler: f64,
    /// The chance per node and slot of a crash after which the disk is empty.
    pub amnesia: f64,
    /// The chance per node and slot that the wall clock jumps.
    pub wall_step: f64,
    /// How far the wall clock jumps, in either direction.
    pub wall_by: Range<Duration>,
    /// The chance that a node's clock runs fast or slow, by up to the scenario's bound.
    pub drift: f64,
    /// The chance per node and slot of a pause between two handlers. Timers and messages wait until
    /// the node resumes.
    pub pause: f64,
    /// The chance that a node is paused partway through a handler's effects, per handler that has
    /// any.
    pub pause_in_handler: f64,
    /// How long a pause lasts.
    pub pause_for: Range<Duration>,
    /// The chance that a sync is slow. The node keeps handling events, but its later effects wait
    /// for the sync.
    pub slow_sync: f64,
    /// How long a slow sync takes.
    pub slow_for: Range<Duration>,
    /// The chance that a sync fails.
    pub bad_sync: f64,
    /// The chance per node and slot that the disk is full for the length of a slot.
    pub full_disk: f64,
    /// The chance per operation that the client gives up after a random time of up to one slot.
    pub cancel: f64,
    /// Faults that target whichever node has a certain role.
    pub aimed: Vec<Aim<N>>,
    /// The chance per slot that all nodes crash together, regardless of [`Faults::max_down`]. Half
    /// of these power cuts lose every unsynced write.
    pub power_cut: f64,
    /// The chance that a node's syncs don't finish until a later message or response has to wait
    /// for them. A node that sends first and syncs afterward then stays vulnerable until it sends
    /// again.
    pub postponed_syncs: f64,
    /// The chance per run that one node crashes and never restarts, even after the faults end.
    /// [`Faults::max_down`] doesn't prevent this. Combined with `link_gone`, it can leave three
    /// nodes without a majority.
    pub node_gone: f64,
    /// The chance per run that one link is cut in both directions and never heals.
    pub link_gone: f64,
    /// Faults that hit a node right after one of its effects.
    pub triggered: Vec<Trigger>,
    /// The maximum number of nodes that are down or paused at the same time, including by aimed
    /// faults. `usize::MAX` means no limit. It doesn't prevent a power cut, a permanent crash, or a
    /// node that stops because of a failed sync, a full disk or on purpose.
    pub max_down: usize,
    /// The maximum number of disks that are lost in a run.
    pub max_amnesia: usize,
    /// The nodes that each kind of fault is restricted to. A kind that isn't listed can hit any
    /// node.
    pub only: Vec<(FaultKind, Vec<Addr>)>,
}

/// A fault that targets whichever node has a certain role, such as the leader or the lock holder.
pub struct Aim<N: Node> {
    /// The name for reports, such as `crash the leader`.
    pub name: &'static str,
    /// Decides from a node's view whether it has the role. If several nodes do, one is picked at
    /// random.
    pub who: fn(&N::View) -> bool,
    /// What happens to that node.
    pub with: Strike,
    /// The probability per slot.
    pub rate: f64,
}

/// A fault that hits a node right after one of its effects. This lets you target a protocol's
/// leader without knowing anything about its state.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Trigger {
    /// The effect that triggers the fault.
    pub after: After,
    /// What happens to the node.
    pub with: Strike,
    /// The probability per effect.
    pub rate: f64,
}

/// The effect that sets off a [`Trigger`]. The fault happens once the handler has finished.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum After {
    /// The node sends a client a final response that counts as a
    /// [success](crate::Scenario::success()).
    Answer,
    /// The node syncs a file.
    Sync,
}

/// What an [`Aim`] or a [`Trigger`] does to its node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Strike {
    /// A crash between two handlers.
    Crash,
    /// A crash after 0 to 3 effects, in the next handler that has more than that.
    CrashInHandler,
    /// A pause between two handlers.
    Pause,
    /// A pause after 0 to 3 effects, in the next handler that has more than that.
    PauseInHandler,
    /// All its links are cut, in both directions. Messages that are already in flight still arrive.
    Isolate,
    /// The node's outgoing links are cut, but it can still receive.
    Mute,
    /// The node's incoming links are cut, but it can still send.
    Deafen,
    /// Its next sync is slow.
    SlowSync,
    /// Its wall clock jumps.
    Step,
    /// The node crashes and restarts within a millisecond, so messages in flight reach the new
    /// process.
    Restart,
    /// All nodes crash, regardless of [`Faults::max_down`]. To spare a node, use [`Faults::only()`]
    /// with [`FaultKind::PowerCut`].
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
    /// Returns a failure model in which nothing goes wrong.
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

    /// Returns an unreliable network, with partitions and with lost, duplicated and late messages.
    pub fn network() -> Self {
        Faults {
            drop: 0.02,
            duplicate: 0.02,
            late: 0.03,
            partition: 0.04,
            ..Faults::none()
        }
    }

    /// Returns an unreliable network plus unreliable machines. Disks still keep whatever was
    /// synced.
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

    /// Adds a fault that targets a node whose view satisfies `who`. `rate` is per time slot.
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

    /// Adds a fault that hits a node right after an effect. `rate` is per effect.
    pub fn after(mut self, after: After, with: Strike, rate: f64) -> Self {
        self.triggered.push(Trigger { after, with, rate });
        self
    }

    /// Restricts faults of `kind` to these nodes. Only the first call for each kind takes effect.
    ///
    /// - `Drop`, `Duplicate`, `Late` and `Partition` then only affect links from or to these nodes,
    ///   and `LinkGone` only a link between two of them.
    /// - `Cancel` only affects requests to these nodes.
    /// - An aimed or triggered fault has the kind `Aimed`, `AfterAnswer` or `AfterSync`, regardless
    ///   of its [`Strike`]. But once a [`Strike::PowerCut`] happens, it crashes every node that the
    ///   kind `PowerCut` may hit.
    /// - In a search, `Crash` covers all of the phases' crashes, and `Duplicate` also covers
    ///   redeliveries.
    /// - Scripts ignore both this and [`Faults::max_down`]. The explorer rejects a budget that
    ///   could violate them.
    /// - An unknown address is ignored, but a [test](crate::grade()) doesn't pass if all the
    ///   addresses are unknown.
    ///
    /// # Panics
    ///
    /// Panics if `kind` is `Skip`, `Scene` or `Probe`, which don't target a node, or if an earlier
    /// call for `kind` allowed a node that this one doesn't.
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

    /// Returns whether faults of `kind` may hit `addr`.
    pub fn may_strike(&self, kind: FaultKind, addr: Addr) -> bool {
        let listed = self.only.iter().find(|(limited, _)| *limited == kind);
        listed.is_none_or(|(_, nodes)| nodes.contains(&addr))
    }
}
