//! [`Checker`]: an invariant, checked after every event of a run.

use crate::call::Call;
use crate::judge::Counts;
use crate::scenario::Scenario;
use crate::time::SimTime;
use node::{Addr, LocalTime, Node, OpId};
use std::hash::Hash;

/// A broken invariant.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Violation {
    /// The invariant's label and name: `D-I2 Fencing`. Shrinking keeps the invariant the same.
    pub invariant: String,
    /// One sentence of what was seen. A step that it names as `{node} at {time}` is among the report's steps to look at.
    pub message: String,
    /// The nodes that the sentence speaks of.
    pub nodes: Vec<Addr>,
    /// True if it is not known whether the invariant holds: a budget ran out. The test ends as unknown, which does not
    /// count as passed.
    pub unknown: bool,
    /// The operations that contradict each other, by any of their tries. The report of [`crate::Test::judge`] draws them.
    pub calls: Vec<OpId>,
    /// When the invariant was broken, if that was before the checker noticed it. The replay ends there.
    pub broken_at: Option<SimTime>,
    /// See [`Violation::about_news`].
    #[doc(hidden)]
    pub is_about_news: bool,
}

impl Violation {
    /// Says that `invariant` is broken, and how it was seen.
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

    /// Says that the checker gave up: `invariant` may hold or be broken.
    pub fn unknown(invariant: impl Into<String>, message: impl Into<String>) -> Self {
        Violation {
            unknown: true,
            ..Violation::new(invariant, message)
        }
    }

    /// Names the nodes that the sentence speaks of; a trace marks their lanes.
    pub fn at(mut self, nodes: impl IntoIterator<Item = Addr>) -> Self {
        self.nodes.extend(nodes);
        self
    }

    /// Names the operations that contradict each other: as few as possible, the wrong one among them.
    pub fn about(mut self, calls: impl IntoIterator<Item = OpId>) -> Self {
        self.calls.extend(calls);
        self
    }

    /// Says that `speaker` is wrong about `other`. The replay then shows the last news that it had of that node.
    #[doc(hidden)]
    pub fn about_news(mut self, speaker: Addr, other: Addr) -> Self {
        self.nodes = vec![speaker, other];
        self.is_about_news = true;
        self
    }

    /// Says when the invariant was broken. For checkers that look only at the end of the run.
    pub fn since(mut self, time: SimTime) -> Self {
        self.broken_at = Some(time);
        self
    }
}

/// An invariant with its memory ("one leader per term, ever"). The explorer hashes the memory as a
/// part of the state, so keep it small and free of times where possible.
///
/// ```
/// # use sim::{*, example::*, judge::*};
/// #[derive(Clone, PartialEq, Eq, Hash)]
/// struct Small;
/// impl Checker<Server> for Small {
///     fn after(&mut self, step: &Step<'_, Server>) -> Result<(), Violation> {
///         match step.views().find(|(_, number)| **number > 50) {
///             Some((server, number)) => Err(Violation::new("Small", format!("{server} holds {number}"))),
///             None => Ok(()),
///         }
///     }
/// }
/// # let failure = run(&scenario(), Small, &RunSpec::default()).failure;
/// # assert_eq!(failure.unwrap().violation.invariant, "Small");
/// ```
pub trait Checker<N: Node>: Clone + Eq + Hash + 'static {
    /// Looks at the world after one event.
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation>;

    /// Looks once more when the run is over. `step.event` is [`Event::End`]. The explorer calls this for its runs only under
    /// [`Scope::check_ends`](crate::explore::Scope::check_ends).
    fn at_end(&mut self, _step: &Step<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    /// Looks at a run that a [search](crate::judge::Search) has cut short, while faults still happen. A checker that looks only at the
    /// end checks here what no later event could repair.
    fn so_far(&mut self, _step: &Step<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    /// True if `after` is to be called with [`Event::Sent`] as well, and if [`Event::Message`] is to
    /// hold the message. It costs a copy of every message.
    fn watches_messages(&self) -> bool {
        false
    }

    /// Why no random run of this scenario can break the invariant, if that's certain. `has_calls` says whether a client asked for
    /// anything in those runs.
    #[doc(hidden)]
    fn blind_spot(&self, _scenario: &Scenario<N>, _has_calls: bool) -> Option<&'static str> {
        None
    }
}

/// What happened. A handler's event comes when its effects have been carried out (or held); the
/// answers among them follow, one [`Event::Ret`] each.
#[derive(Debug)]
pub enum Event<'a, N: Node> {
    /// The node started: first start or recovery.
    Boot,
    /// The node lost all that was not durable, and is down.
    Crash,
    /// The node handled a message.
    Message {
        /// Its sender.
        from: Addr,
        /// What it says, if the checker watches messages.
        msg: Option<&'a N::Msg>,
    },
    /// One of the node's timers fired.
    Timer(&'a N::Timer),
    /// A client asked the node.
    Op {
        /// The operation's id.
        id: OpId,
        /// What was asked.
        op: &'a N::Op,
    },
    /// The client of an operation went away.
    Cancel(OpId),
    /// The node answered a client.
    Ret {
        /// The operation's id.
        id: OpId,
        /// The answer.
        ret: &'a N::Ret,
        /// False if more answers may follow.
        last: bool,
    },
    /// The node sent a message (only if the checker watches messages).
    Sent {
        /// Where it goes.
        to: Addr,
        /// What it says.
        msg: &'a N::Msg,
    },
    /// The node stopped handling: a pause.
    Pause,
    /// The node resumes after a pause, or its slow sync has ended.
    Resume,
    /// The node's clock was stepped, or its rate changed.
    Clock,
    /// The network changed (a link was cut or healed).
    Network,
    /// The run is over.
    End,
}

impl<N: Node> Clone for Event<'_, N> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<N: Node> Copy for Event<'_, N> {}

/// What a checker may look at. The simulator and the explorer both implement it.
pub trait Look<N: Node> {
    /// All nodes, in the scenario's order.
    fn addrs(&self) -> &[Addr];

    /// The view of a node now; `None` if it is down or in the middle of a step.
    fn view(&self, addr: Addr) -> Option<&N::View>;

    /// When, in true time, the clock of a running node shows (or showed, or will show) `local`.
    fn true_time(&self, addr: Addr, local: LocalTime) -> SimTime;

    /// The node's clock now.
    fn local_time(&self, addr: Addr) -> LocalTime;

    /// The clients' calls so far, in the order in which they began. The explorer keeps no calls, and refuses a checker
    /// that asks for them.
    fn calls(&self) -> &[Call<N::Op, N::Ret>];

    /// What a node has sent and written so far. The explorer counts nothing, and refuses a checker that asks.
    fn counts(&self, _addr: Addr) -> Counts {
        Counts::default()
    }

    /// Whether a node will never restart.
    fn is_gone(&self, _addr: Addr) -> bool {
        false
    }

    /// Whether a random run has had a fault with a key of its own. After shrinking, each fault has one.
    #[doc(hidden)]
    fn has_had_faults(&self) -> bool {
        false
    }

    /// In a script: how many calls had begun when a fault was last in force.
    #[doc(hidden)]
    fn disturbed_calls(&self) -> usize {
        0
    }

    /// The scenario of a random run.
    fn scenario(&self) -> Option<&Scenario<N>> {
        None
    }

    /// Whether a person will read about this run.
    fn is_traced(&self) -> bool {
        false
    }
}

/// The world after one event.
pub struct Step<'a, N: Node> {
    /// True time.
    pub now: SimTime,
    /// Where it happened.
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

    /// The view of the node where it happened.
    pub fn stepped(&self) -> Option<&'a N::View> {
        self.look.view(self.node)
    }

    /// The view of one node; `None` if it is down or in the middle of a step.
    pub fn view(&self, addr: Addr) -> Option<&'a N::View> {
        self.look.view(addr)
    }

    /// The views of all nodes that show one.
    pub fn views(&self) -> impl Iterator<Item = (Addr, &'a N::View)> + use<'a, N> {
        let look = self.look;
        look.addrs()
            .iter()
            .filter_map(move |addr| look.view(*addr).map(|view| (*addr, view)))
    }

    /// All nodes.
    pub fn addrs(&self) -> &'a [Addr] {
        self.look.addrs()
    }

    /// When, in true time, the clock of `addr` shows `local`.
    pub fn true_time(&self, addr: Addr, local: LocalTime) -> SimTime {
        self.look.true_time(addr, local)
    }

    /// The clock of `addr` now.
    pub fn local_time(&self, addr: Addr) -> LocalTime {
        self.look.local_time(addr)
    }

    /// Makes the explorer refuse this checker. Call it in [`Checker::after`] if only [`Checker::at_end`] reads [`Step::calls`].
    pub fn require_history(&self) {
        self.calls();
    }

    /// What clients asked so far.
    ///
    /// # Panics
    /// In the explorer, which keeps no history. There, a checker stores what it needs from each [`Event`].
    pub fn calls(&self) -> &'a [Call<N::Op, N::Ret>] {
        self.look.calls()
    }

    /// What a node has sent and written so far.
    ///
    /// # Panics
    /// In the explorer, which counts nothing.
    pub fn counts(&self, addr: Addr) -> Counts {
        self.look.counts(addr)
    }

    /// Whether a node will never restart.
    pub fn is_gone(&self, addr: Addr) -> bool {
        self.look.is_gone(addr)
    }

    pub(crate) fn disturbed_calls(&self) -> usize {
        self.look.disturbed_calls()
    }

    pub(crate) fn has_had_faults(&self) -> bool {
        self.look.has_had_faults()
    }

    /// The scenario of a random run; `None` in a script and in the explorer.
    pub fn scenario(&self) -> Option<&'a Scenario<N>> {
        self.look.scenario()
    }

    /// Whether a person will read about this run. Only then is it worth the time to find a short explanation.
    pub fn is_traced(&self) -> bool {
        self.look.is_traced()
    }
}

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
                let reasons: &[&'static str] = &[$($name.blind_spot(scenario, has_calls)?),*];
                reasons.first().copied()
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
