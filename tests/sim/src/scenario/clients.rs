//! The clients of a scenario: how they choose their requests, and how they retry.

use super::Scenario;
use crate::call::Call;
use crate::key::Draw;
use crate::time::{SimTime, ms};
use node::{Addr, Node};
use std::sync::Arc;
use std::time::Duration;

/// A client that sends one request at a time, and waits for the response before it chooses the
/// next.
pub struct Client<N: Node> {
    /// Its name in traces.
    pub name: String,
    /// Chooses the next request, or returns `None` to stop. It has to be a pure function of the
    /// [`Turn`].
    pub next: NextOp<N>,
    /// How long the client waits for a response, unless [`Retries::timeout`] overrides it. After
    /// that, the node's `on_cancel` is called, the call stays open forever, and the client
    /// continues as a new process.
    pub patience: Option<Duration>,
    /// How the client retries, if it does.
    pub retries: Option<Retries<N>>,
}

/// A client's retry policy. Each try is a separate [`Call`] with the same operation.
///
/// ```
/// # use sim::{*, example::*, internal::{RunSpec, run}, judge::*};
/// let bob = |turn: &Turn<'_, Server>| {
///     (turn.nth == 0).then(|| Ask {
///         node: SERVER,
///         op: 500,
///         after: ms(1),
///     })
/// };
/// let three_tries = Retries { most: 3, ..Retries::new(|answer| *answer == 500) };
/// let with_bob = scenario().client("Bob", bob).retrying(three_tries);
/// # let calls = run(&with_bob, (), &RunSpec::default()).calls;
/// # assert_eq!(calls.iter().filter(|call| call.op == 500).count(), 3);
/// ```
pub struct Retries<N: Node> {
    /// How long to wait for a response. If the node crashes or is down, the try fails without this
    /// wait.
    pub timeout: Duration,
    /// Recognizes a response that asks the client to retry. Such a response promises nothing, so
    /// the operation may still take effect.
    pub try_again: IsGood<N>,
    /// The time between two tries.
    pub pause: Duration,
    /// The nodes to fail over between. After a failed try at one of them, the client moves on to
    /// the next. After one at any other node, it retries that same node.
    pub nodes: Vec<Addr>,
    /// The maximum number of tries, after which the client moves on to its next operation.
    pub most: u32,
}

impl<N: Node> Retries<N> {
    /// Creates a policy that retries the same node forever, with a timeout of 300 ms and 10 ms
    /// between tries.
    pub fn new(try_again: IsGood<N>) -> Self {
        Retries {
            timeout: ms(300),
            try_again,
            pause: ms(10),
            nodes: Vec::new(),
            most: u32::MAX,
        }
    }

    /// Makes retries cycle through `nodes`.
    pub fn among(mut self, nodes: &[Addr]) -> Self {
        self.nodes = nodes.to_vec();
        self
    }

    /// Returns the node to try after `failed`.
    pub(crate) fn next_node(&self, failed: Addr) -> Addr {
        match self.nodes.iter().position(|node| *node == failed) {
            Some(index) => self.nodes[(index + 1) % self.nodes.len()],
            None => failed,
        }
    }
}

impl<N: Node> Clone for Retries<N> {
    fn clone(&self) -> Self {
        Retries {
            nodes: self.nodes.clone(),
            ..*self
        }
    }
}

/// A predicate on responses.
pub type IsGood<N> = fn(&<N as Node>::Ret) -> bool;

/// A function that chooses a client's next request.
pub type NextOp<N> = Arc<dyn Fn(&Turn<'_, N>) -> Option<Ask<N>> + Send + Sync>;

/// The request that a client has chosen.
#[derive(Clone)]
pub struct Ask<N: Node> {
    /// The node to send it to.
    pub node: Addr,
    /// The operation.
    pub op: N::Op,
    /// How long the client waits before sending it.
    pub after: Duration,
}

/// What a client knows when it decides on its next operation.
///
/// ```
/// # use sim::{*, example::*, internal::{RunSpec, run}, judge::*};
/// let bob = |turn: &Turn<'_, Server>| {
///     Some(Ask {
///         node: SERVER,
///         op: *turn.one_of(1, &[500, 600]),
///         after: ms(50),
///     })
/// };
/// let with_bob = scenario().client("Bob", bob);
/// # let calls = run(&with_bob, (), &RunSpec::default()).calls;
/// # assert!(calls.iter().any(|call| call.op == 600));
/// ```
pub struct Turn<'a, N: Node> {
    /// The client's index in the scenario.
    pub client: u32,
    /// How many operations it has chosen before this one.
    pub nth: u64,
    /// The randomness for this turn. Use [`Draw::again`] if you need more than one number.
    pub draw: Draw,
    /// The randomness for choices that last a whole run, as in swarm testing. Use [`Draw::again`]
    /// with a different number for each choice.
    ///
    /// It only depends on the seed, so every turn of every client gets the same value, and
    /// shrinking or replaying the run doesn't change it. That includes the turns in a
    /// [search](crate::judge::Search), its probes, and a [story](crate::judge::Story). Scripts and
    /// the explorer don't use the scenario's clients, so they never make these choices.
    ///
    /// ```
    /// # use sim::{*, example::*, internal::{RunSpec, run}, judge::*};
    /// // Bob is busy throughout half of the runs, and takes his time in the others.
    /// let bob = |turn: &Turn<'_, Server>| {
    ///     let max_pause = if turn.run.again(1).chance(0.5) { 10 } else { 1_000 };
    ///     Some(Ask {
    ///         node: SERVER,
    ///         op: 500,
    ///         after: ms(turn.draw.below(max_pause)),
    ///     })
    /// };
    /// let with_bob = scenario().client("Bob", bob);
    /// # let spec = |seed| RunSpec { seed, ..RunSpec::default() };
    /// # let is_busy = |seed| run(&with_bob, (), &spec(seed)).calls.len() > 300;
    /// # assert!((0..10).any(is_busy) && !(0..10).all(is_busy));
    /// ```
    #[doc(alias = "swarm testing")]
    pub run: Draw,
    /// The current true time.
    pub now: SimTime,
    pub(crate) calls: &'a [Call<N::Op, N::Ret>],
}

impl<'a, N: Node> Turn<'a, N> {
    /// Returns this client's calls so far, newest first.
    pub fn past(&self) -> impl Iterator<Item = &'a Call<N::Op, N::Ret>> + use<'a, N> {
        let me = Some(self.client);
        self.calls
            .iter()
            .rev()
            .filter(move |call| call.client == me)
    }

    /// Returns the calls of all clients so far, oldest first. This lets clients react to each
    /// other.
    pub fn calls(&self) -> &'a [Call<N::Op, N::Ret>] {
        self.calls
    }

    /// Returns the response to this client's latest call, if it got one.
    pub fn last_answer(&self) -> Option<&'a N::Ret> {
        self.past().next().and_then(Call::answer)
    }

    /// Picks one of `choices` at random. Use a different `which` for each pick in a turn.
    pub fn one_of<'call, T>(&self, which: u64, choices: &'call [T]) -> &'call T {
        &choices[self.draw.again(which).below(choices.len() as u64) as usize]
    }
}

impl<N: Node> Clone for Client<N> {
    fn clone(&self) -> Self {
        Client {
            name: self.name.clone(),
            next: self.next.clone(),
            patience: self.patience,
            retries: self.retries.clone(),
        }
    }
}

impl<N: Node> Scenario<N> {
    /// Adds a client for random runs. `next` chooses each of its requests, or returns `None` to
    /// stop.
    pub fn client(
        mut self,
        name: impl Into<String>,
        next: impl Fn(&Turn<'_, N>) -> Option<Ask<N>> + Send + Sync + 'static,
    ) -> Self {
        self.clients.push(Client {
            name: name.into(),
            next: Arc::new(next),
            patience: None,
            retries: None,
        });
        self
    }

    /// Makes the clients added so far give up after waiting this long for a response.
    pub fn patience(mut self, patience: Duration) -> Self {
        for client in &mut self.clients {
            client.patience = Some(patience);
        }
        self
    }

    /// Sets the retry policy of the clients added so far that don't have one yet.
    ///
    /// A single try may never get a response, so this also calls [`Scenario::may_stay_unanswered`].
    /// Use [`crate::judge::Progress`] to require responses.
    pub fn retrying(mut self, retries: Retries<N>) -> Self {
        for client in &mut self.clients {
            client.retries.get_or_insert_with(|| retries.clone());
        }
        self.may_stay_unanswered()
    }

    /// Lets clients keep starting operations for `time` after the faults end. That has to be
    /// shorter than the quiet time.
    pub fn asking_after_faults(mut self, time: Duration) -> Self {
        self.asks_after_faults = time;
        self
    }

    /// Shuts nodes down for good when a response says that they're no longer needed, such as
    /// members that have left a cluster. The explorer can't do that, so it panics on such a
    /// response.
    pub fn retiring(mut self, nodes: Retired<N>) -> Self {
        self.internal.retired = Some(nodes);
        self
    }
}

/// A function that returns the nodes to shut down, given an operation and its response.
pub type Retired<N> = fn(&<N as Node>::Op, &<N as Node>::Ret) -> Vec<Addr>;
