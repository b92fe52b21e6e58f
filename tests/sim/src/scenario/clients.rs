//! The clients of a scenario: what they ask, and how they retry.

use super::Scenario;
use crate::call::Call;
use crate::key::Draw;
use crate::time::{SimTime, ms};
use node::{Addr, Node};
use std::sync::Arc;
use std::time::Duration;

/// A sequential client: it asks, waits for the answer, thinks, asks again.
pub struct Client<N: Node> {
    /// Its name in traces.
    pub name: String,
    /// The next operation; `None` ends the client. Pure: it may use only what [`Turn`] offers.
    pub next: NextOp<N>,
    /// After this time without an answer the client gives up, and the node's `on_cancel` is called. The call stays open
    /// forever, and the client continues as a new process.
    pub patience: Option<Duration>,
    /// How the client retries; `None` if it does not.
    pub retries: Option<Retries<N>>,
}

/// How a client retries an operation. Each try is a [`Call`] of its own, with the same operation.
///
/// ```
/// # use sim::{*, example::*, judge::*};
/// let bob = |turn: &Turn<'_, Server>| (turn.nth == 0).then(|| Ask { node: SERVER, op: 500, after: ms(1) });
/// let three_tries = Retries { most: 3, ..Retries::new(|answer| *answer == 500) };
/// let with_bob = scenario().client("Bob", bob).retrying(three_tries);
/// # let calls = run(&with_bob, (), &RunSpec::default()).calls;
/// # assert_eq!(calls.iter().filter(|call| call.op == 500).count(), 3);
/// ```
pub struct Retries<N: Node> {
    /// The client retries after this time without an answer, and at once if its node crashes or is down.
    pub timeout: Duration,
    /// Whether an answer asks the client to retry. Such an answer promises nothing: the operation may still take effect.
    pub try_again: IsGood<N>,
    /// The time between two tries.
    pub pause: Duration,
    /// After a failed try at one of these nodes, the client turns to the next one of them. At any other node, it stays.
    pub nodes: Vec<Addr>,
    /// After this number of tries, the client abandons the operation and continues with its next one.
    pub most: u32,
}

impl<N: Node> Retries<N> {
    /// Retries at the same node until there is an answer: a timeout of 300 ms, and 10 ms between two tries.
    pub fn new(try_again: IsGood<N>) -> Self {
        Retries {
            timeout: ms(300),
            try_again,
            pause: ms(10),
            nodes: Vec::new(),
            most: u32::MAX,
        }
    }

    /// The same, but each retry goes to the next of these nodes.
    pub fn among(mut self, nodes: &[Addr]) -> Self {
        self.nodes = nodes.to_vec();
        self
    }

    /// The node of the try that follows a try at `failed`.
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

/// Whether an answer is a success.
pub type IsGood<N> = fn(&<N as Node>::Ret) -> bool;

/// What a client does next.
pub type NextOp<N> = Arc<dyn Fn(&Turn<'_, N>) -> Option<Ask<N>> + Send + Sync>;

/// One operation of a client.
#[derive(Clone)]
pub struct Ask<N: Node> {
    /// The node that is asked.
    pub node: Addr,
    /// What is asked.
    pub op: N::Op,
    /// How long the client thinks before it.
    pub after: Duration,
}

/// What a client knows when it decides on its next operation.
///
/// ```
/// # use sim::{*, example::*, judge::*};
/// let bob = |turn: &Turn<'_, Server>| Some(Ask { node: SERVER, op: *turn.one_of(1, &[500, 600]), after: ms(50) });
/// let with_bob = scenario().client("Bob", bob);
/// # let calls = run(&with_bob, (), &RunSpec::default()).calls;
/// # assert!(calls.iter().any(|call| call.op == 600));
/// ```
pub struct Turn<'a, N: Node> {
    /// The client's index in the scenario.
    pub client: u32,
    /// How many operations it has asked before.
    pub nth: u64,
    /// Randomness of this turn; `draw.again(1)` is another.
    pub draw: Draw,
    /// True time.
    pub now: SimTime,
    pub(crate) calls: &'a [Call<N::Op, N::Ret>],
}

impl<'a, N: Node> Turn<'a, N> {
    /// This client's calls so far, newest first.
    pub fn past(&self) -> impl Iterator<Item = &'a Call<N::Op, N::Ret>> + use<'a, N> {
        let me = Some(self.client);
        self.calls
            .iter()
            .rev()
            .filter(move |call| call.client == me)
    }

    /// The calls of all clients so far, oldest first. With them, clients can react to each other.
    pub fn calls(&self) -> &'a [Call<N::Op, N::Ret>] {
        self.calls
    }

    /// The answer to the last call, if it came.
    pub fn last_answer(&self) -> Option<&'a N::Ret> {
        self.past().next().and_then(Call::answer)
    }

    /// One of `choices`, drawn at random. Use a different `which` for each draw of one turn.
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
    /// Adds a client of random runs.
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

    /// Lets every client give up after this time without an answer.
    pub fn patience(mut self, patience: Duration) -> Self {
        for client in &mut self.clients {
            client.patience = Some(patience);
        }
        self
    }

    /// Lets the clients that were added since the last such call retry in this way. A retry can stay unanswered, so this also
    /// calls [`Scenario::may_stay_unanswered`]: [`crate::judge::Progress`] demands the answers.
    pub fn retrying(mut self, retries: Retries<N>) -> Self {
        for client in &mut self.clients {
            client.retries.get_or_insert_with(|| retries.clone());
        }
        self.may_stay_unanswered()
    }

    /// Lets the clients begin new operations for this time after the faults have ended. It must be shorter than the quiet time.
    pub fn asking_after_faults(mut self, time: Duration) -> Self {
        self.asks_after_faults = time;
        self
    }

    /// Switches nodes off forever when an answer says that they are no longer needed, such as the members that have left a cluster.
    /// The explorer cannot do this, so it panics with a message if it meets such an answer.
    pub fn retiring(mut self, nodes: Retired<N>) -> Self {
        self.retired = Some(nodes);
        self
    }
}

/// The nodes that an operation with this answer retires.
pub type Retired<N> = fn(&<N as Node>::Op, &<N as Node>::Ret) -> Vec<Addr>;
