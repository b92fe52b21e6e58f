//! Explains a failed test by naming the first rule that a handler broke.
//!
//! A [`Checker`](crate::Checker) decides whether a run is correct, often long after the mistake. A
//! *referee* watches one node, and compares each of its handler calls with the lab's [`Rules`]. It
//! only sees what every design has: the input, the view before and after, the effects and the timers.
//!
//! It's off unless `LAB_REFEREE` is set, so it never affects a verdict:
//!
//! | value | what it watches | what happens to its findings |
//! |---|---|---|
//! | `explain` | the last run with a trace, and nodes that the test drives itself | they're added to a failed test's report |
//! | `audit` | every simulated run | they fail the test. Our checks use this to prove that it doesn't accuse correct code |

mod call;

pub use call::{Call, Line, Rule};

use crate::panics;
use crate::printed::Printed;
use node::Node;
use node::driver::{
    self, DiskOp, Env, FileName, Input, Moment, Observation, Observer, Origin, Output, Start,
};
use sim_trace::protocol::Finding;
use std::any::{Any, TypeId};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::LazyLock;
use std::time::Duration;

/// The rules for one type of node, and what they remember. Each boot starts with a new value.
///
/// This repeats the node's associated types instead of naming the node. Otherwise the compiler
/// would translate all of the rules again whenever a learner adds a field to that node.
#[expect(missing_docs, reason = "`Node` describes these types")]
pub trait Rules: Clone + Default + Send + 'static {
    type Config;
    type Msg: Clone;
    type Timer: PartialEq;
    type Op;
    type Ret: Clone;
    type View;

    /// Calls [`Call::broke`] for each rule that `call` breaks, starting with the most basic one.
    fn judge(&mut self, call: &Call<'_, Self>);
}

/// A node that has the types that the rules `R` are about. It may be embedded in another.
pub trait Follows<R: Rules>:
    Node<Config = R::Config, Msg = R::Msg, Timer = R::Timer, Op = R::Op, Ret = R::Ret, View = R::View>
{
}

impl<R: Rules, N> Follows<R> for N where
    N: Node<
            Config = R::Config,
            Msg = R::Msg,
            Timer = R::Timer,
            Op = R::Op,
            Ret = R::Ret,
            View = R::View,
        >
{
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    Explain,
    Audit,
}

pub(crate) static MODE: LazyLock<Option<Mode>> =
    LazyLock::new(|| match std::env::var("LAB_REFEREE").as_deref() {
        Ok("explain") => Some(Mode::Explain),
        Ok("audit") => Some(Mode::Audit),
        Ok(other) => panic!("LAB_REFEREE has to be `explain` or `audit`, not {other:?}"),
        Err(_) => None,
    });

type NewWatch = fn() -> Box<dyn AnyWatch>;

thread_local! {
    /// A function for each type of node that has rules, which starts to watch such a node.
    static APPOINTED: RefCell<BTreeMap<TypeId, NewWatch>> = const { RefCell::new(BTreeMap::new()) };
    /// The first finding for each rule since the last referee was appointed, in order.
    static FINDINGS: RefCell<Vec<Finding>> = const { RefCell::new(Vec::new()) };
    /// The findings before those. A test often tries one case after another, and it's the last one
    /// that failed.
    static EARLIER_FINDINGS: RefCell<Vec<Finding>> = const { RefCell::new(Vec::new()) };
}

/// Makes `R` the rules for the nodes of type `N` in this thread's test.
pub fn appoint<R: Rules, N: Follows<R>>() {
    let create: NewWatch = || {
        Box::new(Watch::<R, N> {
            last: None,
            draws: Vec::new(),
        })
    };
    APPOINTED.with_borrow_mut(|appointed| appointed.insert(TypeId::of::<N>(), create));
}

pub(crate) fn is_appointed() -> bool {
    APPOINTED.with_borrow(|appointed| !appointed.is_empty())
}

pub(crate) fn forget_findings() {
    FINDINGS.take();
    EARLIER_FINDINGS.take();
}

/// Returns one finding for each rule that was broken, starting with those of the latest case.
pub(crate) fn findings() -> Vec<Finding> {
    let mut findings = FINDINGS.with_borrow(Vec::clone);
    for earlier in EARLIER_FINDINGS.with_borrow(Vec::clone) {
        add_if_new(&mut findings, earlier);
    }
    findings
}

/// Returns the latest case's findings, other than the first `count`.
pub(crate) fn findings_after(count: usize) -> Vec<Finding> {
    FINDINGS.with_borrow(|findings| findings.iter().skip(count).cloned().collect())
}

fn record(finding: Finding) {
    FINDINGS.with_borrow_mut(|findings| add_if_new(findings, finding));
}

fn add_if_new(findings: &mut Vec<Finding>, finding: Finding) {
    if findings.iter().all(|other| other.rule != finding.rule) {
        findings.push(finding);
    }
}

/// Runs one node's handlers, and watches them. The default only runs them.
#[derive(Default)]
pub struct Referee(Vec<Box<dyn AnyWatch>>);

impl Clone for Referee {
    fn clone(&self) -> Referee {
        Referee(self.0.iter().map(|watch| watch.duplicate()).collect())
    }
}

impl Referee {
    /// Returns a referee with the [appointed](appoint) rules, if there are any and it's on.
    pub fn appointed() -> Referee {
        if MODE.is_none() {
            return Referee::default();
        }

        EARLIER_FINDINGS.set(findings());
        FINDINGS.take();
        APPOINTED
            .with_borrow(|appointed| Referee(appointed.values().map(|create| create()).collect()))
    }

    /// Like [`driver::boot`].
    pub fn boot<N: Node>(
        &mut self,
        at: Moment,
        cfg: &N::Config,
        env: &mut dyn Env,
        out: &mut Output<N>,
    ) -> N {
        let mut watched = Watched::new(env, &mut self.0);
        driver::boot(at, cfg, watched.or_plain(), out)
    }

    /// Like [`driver::step`].
    pub fn step<N: Node>(
        &mut self,
        node: &mut N,
        at: Moment,
        cfg: &N::Config,
        env: &mut dyn Env,
        input: Input<N::Msg, N::Timer, N::Op>,
        out: &mut Output<N>,
    ) {
        let mut watched = Watched::new(env, &mut self.0);
        driver::step(node, at, cfg, watched.or_plain(), input, out);
    }
}

#[derive(Clone)]
struct Watch<R, N> {
    /// The rules and the node after the last call. Without them, we can't judge anything until the
    /// node's next boot.
    last: Option<(R, N)>,
    /// The ranges from which the current call has drawn a delay.
    draws: Vec<Range<Duration>>,
}

/// A [`Watch`] without its type.
trait AnyWatch: Observer + Send {
    fn node_type(&self) -> TypeId;
    fn duplicate(&self) -> Box<dyn AnyWatch>;
    fn note_draw(&mut self, range: Range<Duration>);
}

impl<R: Rules, N: Follows<R>> AnyWatch for Watch<R, N> {
    fn node_type(&self) -> TypeId {
        TypeId::of::<N>()
    }

    fn duplicate(&self) -> Box<dyn AnyWatch> {
        Box::new(self.clone())
    }

    fn note_draw(&mut self, range: Range<Duration>) {
        self.draws.push(range);
    }
}

impl<R: Rules, N: Follows<R>> Observer for Watch<R, N> {
    fn observe(&mut self, observation: Box<dyn Any>, cfg: &dyn Any) {
        let observation: Observation<N> =
            *observation.downcast().expect("we only ask for this type");
        let cfg = cfg.downcast_ref().expect("we only ask for this type");
        let draws = std::mem::take(&mut self.draws);

        let mut rules = match (&observation.start, self.last.take()) {
            (Start::Boot(_), _) => R::default(),
            (Start::Step(before, _), Some((rules, node))) if *before == node => rules,
            // An outer node has called a handler directly, so what the rules remember is outdated.
            _ => return,
        };

        // The rules call the learner's `view` and `boot`, which mustn't look like part of this step.
        // Those can panic too, and the rules may not expect what a broken node does.
        let printed = Printed::from_here();
        let judge =
            || panics::catch_expected(|| call::judge(&mut rules, &observation, cfg, &draws));
        let outcome = driver::without_probes(judge);
        printed.discard();

        match outcome {
            Ok(()) => self.last = Some((rules, observation.node)),
            Err(panic) if *MODE == Some(Mode::Audit) => {
                panic!(
                    "the referee panicked at {:?}: {}",
                    panic.location, panic.message
                )
            }
            Err(_) => {}
        }
    }
}

/// Adds an observer to a driver's `Env`.
struct Watched<'a> {
    env: &'a mut dyn Env,
    watches: &'a mut [Box<dyn AnyWatch>],
    /// Used if the driver doesn't record them.
    origins: Vec<Origin>,
}

impl<'a> Watched<'a> {
    fn new(env: &'a mut dyn Env, watches: &'a mut [Box<dyn AnyWatch>]) -> Watched<'a> {
        Watched {
            env,
            watches,
            origins: Vec::new(),
        }
    }

    /// Returns the driver's own `Env` if nothing is watched, which saves recording origins.
    #[inline]
    fn or_plain(&mut self) -> &mut dyn Env {
        if self.watches.is_empty() {
            self.env
        } else {
            self
        }
    }
}

impl Env for Watched<'_> {
    fn read(&self, file: &str) -> Option<&[u8]> {
        self.env.read(file)
    }

    fn list(&self, prefix: &str) -> Vec<String> {
        self.env.list(prefix)
    }

    fn free_bytes(&self) -> u64 {
        self.env.free_bytes()
    }

    fn apply(&mut self, file: &FileName, op: &DiskOp) {
        self.env.apply(file, op);
    }

    fn choose(&mut self, n: u32) -> u32 {
        self.env.choose(n)
    }

    fn within(&mut self, within: Range<Duration>) -> Duration {
        for watch in &mut *self.watches {
            watch.note_draw(within.clone());
        }
        self.env.within(within)
    }

    fn origins(&mut self) -> Option<&mut Vec<Origin>> {
        Some(self.env.origins().unwrap_or(&mut self.origins))
    }

    fn may_be_damaged(&self) -> bool {
        self.env.may_be_damaged()
    }

    fn observer(&mut self, node: TypeId) -> Option<&mut dyn Observer> {
        let mut watches = self.watches.iter_mut();
        Some(&mut **watches.find(|watch| watch.node_type() == node)?)
    }
}
