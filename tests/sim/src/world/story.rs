//! Stories, which are random runs that follow an outline written by a test.
//!
//! This file handles time, randomness and clients. The submodules add the faults.

mod faults;
mod messages;

use crate::call::Call;
use crate::erased::Erased;
use crate::judge::Search;
use crate::key::{Draw, FaultKey, FaultKind};
use crate::runs::{Outcome, RunSpec};
use crate::scenario::{Ask, Scenario, Turn};
use crate::time::micros;
use crate::world::World;
use crate::world::injector::draw_within;
use node::{Addr, Node};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

pub(super) use messages::Tap;

/// How many draws, and how many faults, an [episode](Story::begin_episode) can have without
/// shifting those of the next one.
const KEYS_PER_EPISODE: u64 = 1_000;

/// The outline of a [`Story`].
pub type Plot<N> = fn(&mut Story<N>);

/// A run whose faults and operations are directed by a [`Plot`]. See
/// [`Test::stories`](crate::Test::stories).
///
/// Unlike a [`Script`](crate::Script), a story has a seed, so it works for a node of any design.
/// Delays and `cx.choose` are random, and the scenario's own [`Faults`](crate::Faults) happen too.
/// A failure is shrunk and replayed like that of any random run.
///
/// Leave all assertions to the checker, because shrinking can remove any of the plot's faults and
/// operations. An impossible action, such as crashing a node that's down, does nothing. Unless
/// they're permanent, the plot's faults end when the scenario's time for faults does.
///
/// As in a script, `only` and `max_down` don't limit the plot's faults, and `fifo` doesn't apply to
/// a message that it holds or repeats.
pub struct Story<N: Node> {
    world: World<N, Erased<N>>,
    /// The key that marks the run as this story.
    key: FaultKey,
    /// How many random numbers the plot has drawn.
    draws: u64,
    /// How many faults the plot has requested.
    fault_count: u64,
    /// The indices of the plot's partitions that [`Story::heal`] hasn't healed yet.
    partitions: Vec<usize>,
}

/// Runs one seed of a scenario with the plot of `search`.
pub(crate) fn run<N: Node>(
    search: Search<N>,
    scenario: &Arc<Scenario<N>>,
    checker: Erased<N>,
    spec: &RunSpec,
) -> Outcome<N> {
    let (key, plot) = search.story.expect("only a story runs here");
    let mut story = Story {
        world: World::for_random_run(scenario, checker, spec),
        key,
        draws: 0,
        fault_count: 0,
        partitions: Vec::new(),
    };
    // Without this key nothing happens, so shrinking keeps it.
    if story.world.core.net.injector.allows(key) {
        story.play(plot);
    }
    story.world.into_outcome(spec)
}

impl<N: Node> Story<N> {
    fn play(&mut self, plot: Plot<N>) {
        self.world.core.net.injector.record(self.key);
        self.world.core.chaos.drifts_to_the_bound = true;
        self.world.begin();
        self.world.suspend_clients();

        plot(self);

        self.wait_until(self.world.scenario().horizon);
        self.world.core.net.tap = None;
        self.world.run_to_end();
    }

    fn index_of(&self, node: Addr) -> usize {
        self.world
            .index_of(node)
            .unwrap_or_else(|| panic!("{node} isn't a node in this scenario"))
    }

    /// Returns all nodes, in the scenario's order.
    pub fn nodes(&self) -> Vec<Addr> {
        self.world.addrs().to_vec()
    }

    /// Returns whether a node is running or paused.
    pub fn is_up(&self, node: Addr) -> bool {
        self.world.host(self.index_of(node)).machine.is_up()
    }

    /// Returns the clients' calls so far.
    pub fn calls(&self) -> &[Call<N::Op, N::Ret>] {
        self.world.calls()
    }

    /// Ends the run's trace after about `max_events`, while the run itself goes on. Use this if a
    /// wrong node may send so many messages that the whole trace wouldn't fit into memory.
    pub fn limit_trace(&mut self, max_events: usize) {
        if let Some(recorder) = self.world.recorder() {
            recorder.max_events = max_events;
        }
    }

    /// Starts a new episode, whose random numbers and fault keys don't depend on which branches the
    /// plot took earlier. Shrinking can then change one episode without disturbing the next.
    pub fn begin_episode(&mut self) {
        self.draws = (self.draws + 1).next_multiple_of(KEYS_PER_EPISODE);
        self.fault_count = (self.fault_count + 1).next_multiple_of(KEYS_PER_EPISODE);
    }

    /// Returns the plot's next random draw.
    pub fn draw(&mut self) -> Draw {
        self.draws += 1;
        let seed = self.world.core.net.injector.seed;
        self.key.draw(seed).again(self.draws)
    }

    /// Picks one of `choices` at random.
    pub fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.draw().below(choices.len() as u64) as usize]
    }

    /// Picks a random duration in `range`.
    pub fn within(&mut self, range: Range<Duration>) -> Duration {
        Duration::from_micros(draw_within(self.draw(), &range))
    }

    /// Returns the true time since the start of the run.
    pub fn now(&self) -> Duration {
        Duration::from_micros(self.world.now())
    }

    /// Runs the simulation for a random duration in `range`.
    pub fn wait(&mut self, range: Range<Duration>) {
        let time = self.within(range);
        self.wait_for(time, &|_| false);
    }

    /// Runs the simulation until `time`, which is measured from the start of the run.
    pub fn wait_until(&mut self, time: Duration) {
        self.wait_for(time.saturating_sub(self.now()), &|_| false);
    }

    /// Runs the simulation until `count` more handlers have run, but no longer than `limit`.
    pub fn wait_for_handlers(&mut self, limit: Duration, count: u64) {
        let last = self.world.handlers() + count;
        self.wait_for(limit, &|story| story.world.handlers() >= last);
    }

    /// Runs the simulation until `is_done` returns true, but no longer than `limit`.
    pub fn wait_for(&mut self, limit: Duration, is_done: &dyn Fn(&Self) -> bool) {
        let deadline = self.world.now() + micros(limit);
        while !self.world.failed() && !is_done(self) {
            let allowed_faults = self.allows_faults();
            if !self.world.advance(deadline) {
                return self.world.skip_to(deadline);
            }
            if allowed_faults && !self.allows_faults() {
                self.recover();
            }
        }
    }

    /// Returns whether the client with this index has no operation in progress.
    pub fn is_idle(&self, client: u32) -> bool {
        self.world.is_idle(client)
    }

    /// Makes a client send a request now, and retry it as usual. Does nothing if the client is
    /// busy, or if the scenario's time for requests is over.
    pub fn ask(&mut self, client: u32, node: Addr, op: &dyn Fn(&Turn<'_, N>) -> N::Op) {
        self.begin_operation(client, &|turn| {
            Some(Ask {
                node,
                op: op(turn),
                after: Duration::ZERO,
            })
        });
    }

    /// Like [`Story::ask`], but the client chooses the node and the operation.
    pub fn prompt(&mut self, client: u32) {
        let next = self.world.scenario().clients[client as usize].next.clone();
        self.begin_operation(client, &*next);
    }

    /// Lets the clients start operations by themselves from now on.
    pub fn wake_clients(&mut self) {
        self.world.wake_clients();
    }

    fn begin_operation(&mut self, client: u32, next: &dyn Fn(&Turn<'_, N>) -> Option<Ask<N>>) {
        let draw = self.draw();
        if !self.world.failed()
            && self.is_idle(client)
            && let Some(ask) = next(&self.world.next_turn(client, draw))
        {
            self.world.prompt(client, ask);
        }
    }

    fn allows_faults(&self) -> bool {
        !self.world.failed() && !self.world.core.net.injector.disabled
    }

    fn next_fault_key(&mut self) -> FaultKey {
        self.fault_count += 1;
        FaultKey::node(FaultKind::Aimed, self.key.a, self.fault_count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::example::{Highest, SERVER, Server, scenario};
    use crate::judge::Linearizable;
    use crate::runs::{RunSpec, run};
    use crate::time::ms;

    #[test]
    fn a_run_goes_on_after_its_trace_is_full() {
        fn forgets_late(story: &mut Story<Server>) {
            story.limit_trace(10);
            for _ in 0..100 {
                story.ask(0, SERVER, &|_| 7);
                story.wait(ms(1)..ms(2));
            }
            story.crash(&[SERVER]);
            story.start(&[SERVER]);
            story.ask(0, SERVER, &|_| 0);
        }
        let mut scenario = scenario();
        scenario.internal.search = Some(Search::following(forgets_late, 1));
        scenario.internal.detailed = true;
        let spec = RunSpec {
            trace: true,
            ..RunSpec::default()
        };
        let trace = run(&scenario, Linearizable(Highest), &spec).trace.unwrap();

        assert!(trace.violation.is_some());
        assert!(trace.events.len() < 20, "{}", trace.events.len());
        assert!(trace.events.last().unwrap().m.contains("too long"));
    }
}
