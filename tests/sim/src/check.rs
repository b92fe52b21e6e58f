//! The interface for invariants. After every event of a run, a [`Checker`] looks at a [`Step`] and
//! may report a [`Violation`].

use crate::call::Call;
use crate::judge::Counts;
use crate::scenario::Scenario;
use crate::time::SimTime;
use node::{Addr, LocalTime, Node, OpId};
use std::hash::Hash;

/// A broken invariant.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Violation {
    /// The invariant's label and name, such as `D-I2 Fencing`. Shrinking only accepts runs that
    /// break the same invariant.
    pub invariant: String,
    /// One sentence that says what went wrong. If it mentions a step as `{node} at {time}`, the
    /// report lists that step among the ones to look at.
    pub message: String,
    /// The nodes that the message is about.
    pub nodes: Vec<Addr>,
    /// Whether the checker ran out of budget before it could decide. The test then ends as unknown,
    /// which isn't a pass.
    pub unknown: bool,
    /// The operations that contradict each other, each identified by any of its tries.
    /// [`crate::Test::judge`] draws them in its report.
    pub calls: Vec<OpId>,
    /// When the invariant was broken, if that was before the checker noticed it. The replay ends
    /// there.
    pub broken_at: Option<SimTime>,
    /// Whether this is about what `nodes[0]` believes about `nodes[1]`. See
    /// [`Violation::about_news`].
    #[doc(hidden)]
    pub is_about_news: bool,
}

impl Violation {
    /// Creates a violation of `invariant`. `message` says what the checker observed.
    pub fn new(invariant: impl Into<String>, message: impl Into<String>) -> Self {
        Violation {
            invariant: invariant.into(),
            message: message.into(),
            nodes: Vec::new(),
            unknown: false,
            calls: Vec::new(),
            broken_at: None,
            is_about_news: false,
        }
    }

    /// Creates the result of a checker that gave up without knowing whether `invariant` holds.
    pub fn unknown(invariant: impl Into<String>, message: impl Into<String>) -> Self {
        Violation {
            unknown: true,
            ..Violation::new(invariant, message)
        }
    }

    /// Adds the nodes that the message is about. A trace highlights their lanes.
    pub fn at(mut self, nodes: impl IntoIterator<Item = Addr>) -> Self {
        self.nodes.extend(nodes);
        self
    }

    /// Adds the operations that contradict each other. List as few as you can, including the one
    /// that got the wrong response.
    pub fn about(mut self, calls: impl IntoIterator<Item = OpId>) -> Self {
        self.calls.extend(calls);
        self
    }

    /// Records that `speaker` believes something wrong about `other`. The replay then shows the
    /// last thing it learned about that node.
    #[doc(hidden)]
    pub fn about_news(mut self, speaker: Addr, other: Addr) -> Self {
        self.nodes = vec![speaker, other];
        self.is_about_news = true;
        self
    }

    /// Sets when the invariant was broken. Use this in a checker that only looks at the end of the
    /// run.
    pub fn since(mut self, time: SimTime) -> Self {
        self.broken_at = Some(time);
        self
    }
}

/// An invariant that's checked after every event. A tuple of checkers is a checker too, and `()`
/// checks nothing.
///
/// A checker can keep state, such as the leader of each term so far. The explorer hashes that as
/// part of every state it visits, so keep it small and avoid storing times.
///
/// ```
/// # use sim::{*, example::*, internal::{RunSpec, run}, judge::*};
/// #[derive(Clone, PartialEq, Eq, Hash)]
/// struct Small;
/// impl Checker<Server> for Small {
///     fn after(&mut self, step: &Step<'_, Server>) -> Result<(), Violation> {
///         match step.views().find(|(_, number)| **number > 50) {
///             Some((server, number)) => {
///                 Err(Violation::new("Small", format!("{server} holds {number}")))
///             }
///             None => Ok(()),
///         }
///     }
/// }
/// # let failure = run(&scenario(), Small, &RunSpec::default()).failure;
/// # assert_eq!(failure.unwrap().violation.invariant, "Small");
/// ```
pub trait Checker<N: Node>: Clone + Eq + Hash + 'static {
    /// Checks the invariant after an event.
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation>;

    /// Checks the invariant once more when the run is over. `step.event` is [`Event::End`]. The
    /// explorer only calls this with [`Scope::check_ends`](crate::explore::Scope::check_ends).
    fn at_end(&mut self, _step: &Step<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    /// Checks an unfinished run, for example during a [search](crate::judge::Search). The run may
    /// continue afterward. If your checker works in `at_end`, use this to report whatever no later
    /// event could fix.
    fn so_far(&mut self, _step: &Step<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    /// Returns whether the checker needs to see messages. If so, `after` also gets [`Event::Sent`],
    /// and [`Event::Message`] includes the message. That costs a clone of every message.
    fn watches_messages(&self) -> bool {
        false
    }

    /// Explains why no random run of this scenario can break the invariant, if that's certain.
    /// `has_calls` says whether any client sent a request in those runs.
    #[doc(hidden)]
    fn blind_spot(&self, _scenario: &Scenario<N>, _has_calls: bool) -> Option<&'static str> {
        None
    }

    /// Returns true if the checker, or any member of a tuple, has given up on `invariant` after a
    /// crash. Without this, `cargo lab explore` would keep showing a green tick.
    #[doc(hidden)]
    fn has_stopped_checking(&self, _invariant: &str) -> bool {
        false
    }
}

/// Something that happened at a node.
///
/// A checker sees a handler's event after its effects have been carried out or held back. An
/// [`Event::Ret`] follows for each response that has reached a waiting client.
#[derive(Debug)]
pub enum Event<'a, N: Node> {
    /// The node started, for the first time or after a crash.
    Boot,
    /// The node went down and lost everything that wasn't durable.
    Crash,
    /// The node handled a message.
    Message {
        /// The sender.
        from: Addr,
        /// The message, if the checker [watches messages](Checker::watches_messages).
        msg: Option<&'a N::Msg>,
    },
    /// One of the node's timers fired.
    Timer(&'a N::Timer),
    /// The node handled a client's request.
    Op {
        /// The operation's ID.
        id: OpId,
        /// The requested operation.
        op: &'a N::Op,
    },
    /// A client stopped waiting for this operation.
    Cancel(OpId),
    /// The node responded to a client.
    Ret {
        /// The operation's ID.
        id: OpId,
        /// The response.
        ret: &'a N::Ret,
        /// False if more responses may follow.
        last: bool,
    },
    /// The node sent a message (only if the checker watches messages).
    Sent {
        /// The receiver.
        to: Addr,
        /// The message.
        msg: &'a N::Msg,
    },
    /// The node was paused.
    Pause,
    /// The node resumed after a pause, or its slow sync finished.
    Resume,
    /// The node's clock jumped, or its rate changed.
    Clock,
    /// The network changed (a link was cut or healed).
    Network,
    /// The run is over, or [`Checker::so_far`] is checking it partway.
    End,
}

impl<N: Node> Clone for Event<'_, N> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<N: Node> Copy for Event<'_, N> {}

/// The read-only access to a run that backs a [`Step`]. The simulator and the explorer both
/// implement it.
pub trait Look<N: Node> {
    /// Returns all nodes, in the scenario's order.
    fn addrs(&self) -> &[Addr];

    /// Returns a node's current view, or `None` if it's down or in the middle of a step.
    fn view(&self, addr: Addr) -> Option<&N::View>;

    /// Converts a reading of a running node's clock to true time, assuming its current rate and
    /// boot.
    fn true_time(&self, addr: Addr, local: LocalTime) -> SimTime;

    /// Reads a node's clock.
    fn local_time(&self, addr: Addr) -> LocalTime;

    /// Returns the clients' calls so far, oldest first. Panics in the explorer, which doesn't keep
    /// them.
    fn calls(&self) -> &[Call<N::Op, N::Ret>];

    /// Returns how much a node has sent and written. Panics in the explorer, which doesn't count
    /// that.
    fn counts(&self, _addr: Addr) -> Counts {
        Counts::default()
    }

    /// Returns whether a permanent fault or a retirement has shut the node down.
    fn is_gone(&self, _addr: Addr) -> bool {
        false
    }

    /// Returns whether a random run has had a fault with its own key. After shrinking, every fault
    /// has one.
    #[doc(hidden)]
    fn has_had_faults(&self) -> bool {
        false
    }

    /// Returns how many of a script's calls had started when a fault was last in effect.
    #[doc(hidden)]
    fn disturbed_calls(&self) -> usize {
        0
    }

    /// Returns the scenario of a random run.
    fn scenario(&self) -> Option<&Scenario<N>> {
        None
    }

    /// Returns whether the run is being recorded for someone to read.
    fn is_traced(&self) -> bool {
        false
    }
}

/// An event, along with the state of the run right after it.
pub struct Step<'a, N: Node> {
    /// The true time of the event.
    pub now: SimTime,
    /// The node where the event happened.
    pub node: Addr,
    /// What happened.
    pub event: Event<'a, N>,
    look: &'a dyn Look<N>,
}

impl<'a, N: Node> Step<'a, N> {
    /// Creates a step. The simulator and the explorer call this.
    #[doc(hidden)]
    pub fn new(now: SimTime, node: Addr, event: Event<'a, N>, look: &'a dyn Look<N>) -> Self {
        Step {
            now,
            node,
            event,
            look,
        }
    }

    /// Returns the view of the node where the event happened.
    pub fn stepped(&self) -> Option<&'a N::View> {
        self.look.view(self.node)
    }

    /// Returns a node's view, or `None` if it's down or in the middle of a step.
    pub fn view(&self, addr: Addr) -> Option<&'a N::View> {
        self.look.view(addr)
    }

    /// Returns the views of all the nodes that currently have one.
    pub fn views(&self) -> impl Iterator<Item = (Addr, &'a N::View)> + use<'a, N> {
        let look = self.look;
        look.addrs()
            .iter()
            .filter_map(move |addr| look.view(*addr).map(|view| (*addr, view)))
    }

    /// Returns the addresses of all nodes.
    pub fn addrs(&self) -> &'a [Addr] {
        self.look.addrs()
    }

    /// Returns the true time at which the clock of `addr` reads `local`, assuming that its rate
    /// doesn't change and the node doesn't restart.
    pub fn true_time(&self, addr: Addr, local: LocalTime) -> SimTime {
        self.look.true_time(addr, local)
    }

    /// Reads the clock of `addr`.
    pub fn local_time(&self, addr: Addr) -> LocalTime {
        self.look.local_time(addr)
    }

    /// Makes the explorer reject this checker. Call it in [`Checker::after`] if you only read
    /// [`Step::calls`] in [`Checker::at_end`].
    pub fn require_history(&self) {
        self.calls();
    }

    /// Returns the clients' calls so far, oldest first.
    ///
    /// # Panics
    ///
    /// Panics in the explorer, which doesn't keep a history. There, a checker has to store what it
    /// needs from each [`Event`].
    pub fn calls(&self) -> &'a [Call<N::Op, N::Ret>] {
        self.look.calls()
    }

    /// Returns how much a node has sent and written so far.
    ///
    /// # Panics
    ///
    /// Panics in the explorer, which doesn't keep counts.
    pub fn counts(&self, addr: Addr) -> Counts {
        self.look.counts(addr)
    }

    /// Returns whether a permanent fault or a retirement has shut the node down for good. A node
    /// that [stopped itself](Scenario::stops_on) doesn't count.
    pub fn is_gone(&self, addr: Addr) -> bool {
        self.look.is_gone(addr)
    }

    pub(crate) fn disturbed_calls(&self) -> usize {
        self.look.disturbed_calls()
    }

    pub(crate) fn has_had_faults(&self) -> bool {
        self.look.has_had_faults()
    }

    /// Returns the scenario of a random run, or `None` in a script or the explorer.
    pub fn scenario(&self) -> Option<&'a Scenario<N>> {
        self.look.scenario()
    }

    /// Returns whether the run is being recorded for someone to read. If it isn't, don't spend time
    /// looking for a short explanation.
    pub fn is_traced(&self) -> bool {
        self.look.is_traced()
    }
}

/// Implements [`Checker`] for a tuple. Its members run in order, and the first violation wins.
macro_rules! impl_checker_for_tuple {
    ($($name:ident)*) => {
        impl<N: Node, $($name: Checker<N>),*> Checker<N> for ($($name,)*) {
            #[allow(non_snake_case, unused_variables)]
            fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
                let ($($name,)*) = self;
                $($name.after(step)?;)*
                Ok(())
            }
            #[allow(non_snake_case, unused_variables)]
            fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
                let ($($name,)*) = self;
                $($name.at_end(step)?;)*
                Ok(())
            }
            #[allow(non_snake_case, unused_variables)]
            fn so_far(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
                let ($($name,)*) = self;
                $($name.so_far(step)?;)*
                Ok(())
            }
            #[allow(non_snake_case)]
            fn watches_messages(&self) -> bool {
                let ($($name,)*) = self;
                false $(|| $name.watches_messages())*
            }
            #[allow(non_snake_case, unused_variables)]
            fn blind_spot(&self, scenario: &Scenario<N>, has_calls: bool) -> Option<&'static str> {
                let ($($name,)*) = self;
                // The tuple only has a blind spot if every member has one.
                let reasons: &[&'static str] = &[$($name.blind_spot(scenario, has_calls)?),*];
                reasons.first().copied()
            }
            #[allow(non_snake_case, unused_variables)]
            fn has_stopped_checking(&self, invariant: &str) -> bool {
                let ($($name,)*) = self;
                false $(|| $name.has_stopped_checking(invariant))*
            }
        }
    };
}

impl_checker_for_tuple!();
impl_checker_for_tuple!(A);
impl_checker_for_tuple!(A B);
impl_checker_for_tuple!(A B C);
impl_checker_for_tuple!(A B C D);
impl_checker_for_tuple!(A B C D E);
impl_checker_for_tuple!(A B C D E F);
