//! [`Story`]: a random run whose outline a test has written.

mod faults;
mod messages;

use crate::call::Call;
use crate::erased::Erased;
use crate::judge::Search;
use crate::key::{Draw, FaultKey, FaultKind};
use crate::runs::{Finished, RunOptions};
use crate::scenario::{Ask, Scenario, Turn};
use crate::time::micros;
use crate::world::World;
use crate::world::injector::draw_within;
use node::{Addr, Node};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

pub(super) use messages::Tap;

/// How many draws, and how many orders, an [episode](Story::begin_episode) may have without shifting those of the next.
const KEYS_PER_EPISODE: u64 = 1_000;

/// The outline of a [`Story`].
pub type Plot<N> = fn(&mut Story<N>);

/// A run in which a [`Plot`] orders the faults and the operations, for [`Test::stories`](crate::Test::stories).
///
/// Unlike a [`Script`](crate::Script), a story has a seed, so it suits a node of any design: delays and `cx.choose` are random, and
/// the scenario's own [`Faults`](crate::Faults) happen too. A failure is shrunk and replayed as that of any random run.
///
/// A plot leaves the verdict to the checker, because shrinking can leave out any of its faults and operations. An order that is not possible, such as the
/// crash of a node that is down, does nothing. The ordered faults end with the scenario's time for faults, at the latest.
/// As in a script, `only` and `max_down` do not limit them, and `fifo` does not limit a message that is held or repeated.
pub struct Story<N: Node> {
    world: World<N, Erased<N>>,
    /// Marks the run among the keys of its faults.
    key: FaultKey,
    /// How many random numbers the plot has drawn.
    draws: u64,
    /// How many faults it has ordered.
    fault_count: u64,
    /// The partitions that it has begun, by their indices among those of the run.
    partitions: Vec<usize>,
}

/// Runs one seed of a scenario with the plot of `search`.
pub(crate) fn run<N: Node>(
    search: Search<N>,
    scenario: &Arc<Scenario<N>>,
    checker: Erased<N>,
    options: &RunOptions,
) -> Finished<N> {
    let (key, plot) = search.story.expect("only a story runs here");
    let mut story = Story {
        world: World::for_random_run(scenario, checker, options),
        key,
        draws: 0,
        fault_count: 0,
        partitions: Vec::new(),
    };
    // Without this key nothing happens, so shrinking keeps it.
    if story.world.core.net.injector.allows(key) {
        story.play(plot);
    }
    story.world.into_finished(options)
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

    /// All nodes, in the scenario's order.
    pub fn nodes(&self) -> Vec<Addr> {
        self.world.addrs().to_vec()
    }

    /// Whether a node runs or is paused.
    pub fn is_up(&self, node: Addr) -> bool {
        self.world.host(self.index_of(node)).machine.is_up()
    }

    /// The clients' calls so far.
    pub fn calls(&self) -> &[Call<N::Op, N::Ret>] {
        self.world.calls()
    }

    /// Makes the later random numbers and keys independent of the branches that the plot has taken since the last such call. So
    /// shrinking can change one episode, and the next keeps its faults.
    pub fn begin_episode(&mut self) {
        self.draws = (self.draws + 1).next_multiple_of(KEYS_PER_EPISODE);
        self.fault_count = (self.fault_count + 1).next_multiple_of(KEYS_PER_EPISODE);
    }

    /// The next random number of the plot.
    pub fn draw(&mut self) -> Draw {
        self.draws += 1;
        let seed = self.world.core.net.injector.seed;
        self.key.draw(seed).again(self.draws)
    }

    /// One of `choices`, drawn at random.
    pub fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.draw().below(choices.len() as u64) as usize]
    }

    /// A random time in this range.
    pub fn within(&mut self, range: Range<Duration>) -> Duration {
        Duration::from_micros(draw_within(self.draw(), &range))
    }

    /// The true time since the start of the run.
    pub fn now(&self) -> Duration {
        Duration::from_micros(self.world.now())
    }

    /// Lets a random time in this range pass.
    pub fn wait(&mut self, range: Range<Duration>) {
        let time = self.within(range);
        self.wait_for(time, &|_| false);
    }

    /// Lets time pass until this time since the start of the run.
    pub fn wait_until(&mut self, time: Duration) {
        self.wait_for(time.saturating_sub(self.now()), &|_| false);
    }

    /// Lets time pass until `count` more handlers have run, at most for `limit`.
    pub fn wait_for_handlers(&mut self, limit: Duration, count: u64) {
        let last = self.world.handlers() + count;
        self.wait_for(limit, &|story| story.world.handlers() >= last);
    }

    /// Lets time pass until `is_done`, at most for `limit`.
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

    /// Whether the client with this index has no operation under way.
    pub fn is_idle(&self, client: u32) -> bool {
        self.world.is_idle(client)
    }

    /// If the client is idle, and the scenario still lets clients ask, it begins this operation now. It retries as usual.
    pub fn ask(&mut self, client: u32, node: Addr, op: &dyn Fn(&Turn<'_, N>) -> N::Op) {
        self.begin_operation(client, &|turn| {
            Some(Ask {
                node,
                op: op(turn),
                after: Duration::ZERO,
            })
        });
    }

    /// As [`Story::ask`], but the client chooses the node and the operation.
    pub fn prompt(&mut self, client: u32) {
        let next = self.world.scenario().clients[client as usize].next.clone();
        self.begin_operation(client, &*next);
    }

    /// From here on, the clients begin operations by themselves.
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

    /// Whether faults may still happen.
    fn allows_faults(&self) -> bool {
        !self.world.failed() && !self.world.core.net.injector.disabled
    }

    /// The key of the plot's next order.
    fn next_fault_key(&mut self) -> FaultKey {
        self.fault_count += 1;
        FaultKey::node(FaultKind::Aimed, self.key.a, self.fault_count)
    }
}
