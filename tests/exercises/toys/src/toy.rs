//! [`Toy`], and all that the file of a toy imports.

use crate::{AnyMsg, AnyToy};
use serde_json::{Map, Value};

pub use crate::setup::{Knob, Setup};
pub use node::{Addr, OpId};
pub use serde::{Deserialize, Serialize};
pub use sim::internal::trace::Class;
pub use sim::ms;

/// The state of one node. A toy with several roles is an enum.
pub trait Toy: Sized {
    /// What its nodes send each other.
    type Msg;

    /// One setup for each position of the toy's knobs.
    fn setups() -> Vec<Setup>;
    /// The node starts or restarts, with the state that its setup gave it.
    fn boot(&mut self, _cx: &mut Cx<Self>) {}
    /// A message has arrived.
    fn on_message(&mut self, cx: &mut Cx<Self>, from: Addr, msg: Self::Msg);
    /// A timer has fired.
    fn on_timer(&mut self, _cx: &mut Cx<Self>, _timer: &'static str) {}
    /// The reader has sent one of [`Setup::requests`].
    fn on_request(&mut self, _cx: &mut Cx<Self>, _id: OpId, _name: &'static str) {}
    /// The colour and the text of a message.
    fn label(msg: &Self::Msg) -> (Class, String);
    /// What the reader sees of the node.
    fn card(&self) -> Card;
    /// Checks [`Setup::invariant`] after each event, on the nodes that are up. An error says what was seen.
    fn check(_nodes: &[&Self], _calls: &[Call]) -> Result<(), String> {
        Ok(())
    }
}

/// A request of the reader, with its answer.
pub type Call = sim::Call<&'static str, Answer>;

/// The answer to a request.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Answer {
    /// For the reader.
    pub text: String,
    /// For [`Toy::check`].
    pub value: u64,
}

/// What a toy can do in a handler.
pub struct Cx<'a, 'b, T: Toy> {
    /// The node's address, timers and disk.
    pub node: &'a mut node::Ctx<'b, AnyToy>,
    pub(crate) wrap: fn(T::Msg) -> AnyMsg,
}

impl<T: Toy> Cx<'_, '_, T> {
    /// Sends a message to each of these nodes.
    pub fn send(&mut self, to: &[Addr], msg: T::Msg) {
        self.node.send_all(to, (self.wrap)(msg));
    }

    /// Answers a request.
    pub fn answer(&mut self, id: OpId, text: impl Into<String>, value: u64) {
        self.node.ret(id, Answer { text: text.into(), value });
    }

    /// The milliseconds since the node started. The clocks of toys do not drift.
    pub fn millis(&self) -> u64 {
        self.node.now().as_micros() / 1000
    }
}

/// What a node shows. `book/src/assets/live/labs/toys.js` draws it.
#[derive(Default)]
pub struct Card {
    pub(crate) fields: Map<String, Value>,
}

impl Card {
    /// Adds a line. Lines are shown in the order of their names. The line `status` stands beside the node's name, and a list
    /// is shown only by the toy's own panel.
    pub fn with(mut self, name: &str, value: impl Into<Value>) -> Card {
        self.fields.insert(name.to_owned(), value.into());
        self
    }
}
