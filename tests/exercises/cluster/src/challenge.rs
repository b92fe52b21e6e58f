//! [`Challenge`]: what one challenge adds to the cluster. The rest of the crate sees its operations and answers as JSON.

use crate::collector::{self, Reports};
use crate::host::{self, Plan};
use node::{Addr, Node};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sim::{Checker, Draw, Scenario, ms};
use std::collections::BTreeMap;
use std::io;
use std::process::ExitCode;
use std::str::FromStr;
use std::time::Duration;

pub(crate) type MsgOf<C> = <<C as Challenge>::Node as Node>::Msg;
pub(crate) type OpOf<C> = <<C as Challenge>::Node as Node>::Op;
pub(crate) type RetOf<C> = <<C as Challenge>::Node as Node>::Ret;

/// The clients and the promises of a challenge. The clients share one value of this type, and the collector has another.
pub trait Challenge: Default + 'static {
    /// The learner's node, together with the given ones.
    type Node: Node<Op: Serialize + DeserializeOwned, Ret: Serialize + DeserializeOwned>;

    /// A first experiment for the page.
    const TRY: &str;
    /// The chapter's promises, apart from Progress.
    const PROMISES: &[Promise];
    /// The time limit of Progress.
    const PROGRESS: Duration = ms(2_000);
    /// The nodes that the learner has not written. The collector receives their messages.
    const GIVEN: &[Addr] = &[];
    /// The nodes that never crash, by the chapter. A check only pauses them and cuts their links.
    const NEVER_KILLED: &[Addr] = &[];
    /// After this time without a fault or an order, a design must have finished its work.
    const REST: Duration = ms(4_500);
    /// Whether a node loses its data when it is killed. Then a check kills one node at a time, after a wait of [`Self::PROGRESS`].
    const IN_MEMORY: bool = false;
    /// Recognises a leader's heartbeat. Then the page marks the leaders, and a check kills them.
    const IS_FROM_LEADER: Option<fn(&MsgOf<Self>) -> bool> = None;

    /// The nodes, without clients.
    fn nodes() -> Scenario<Self::Node>;
    /// Checks the promises that must always hold.
    fn always() -> impl Checker<Self::Node>;
    /// Checks the promises that must hold in the end. The clients' last [polls](Card::polls) have begun at `_polled`.
    fn at_rest(_polled: Duration) -> impl Checker<Self::Node> {}

    /// One for each client.
    fn cards() -> Vec<Card>;
    /// The operation for an order, or what is wrong with the order. `number` grows from 1 with each order.
    fn operation(&mut self, order: &Order, number: u64) -> Result<OpOf<Self>, String>;
    /// The button that the load presses for this client, and what it types. `None` leaves this turn out.
    fn load(&self, client: usize, turn: u64, draw: Draw) -> Option<(&'static str, Vec<String>)>;
    /// Puts an answer into the lines of its client's card.
    fn show(&self, op: &OpOf<Self>, ret: &RetOf<Self>, lines: &mut Vec<String>);

    /// What this client knows right now, as a line for its card.
    fn caption(&self, _client: usize) -> Option<String> {
        None
    }

    /// An operation in the reason for a verdict.
    fn describe(op: &OpOf<Self>) -> String {
        format!("{op:?}")
    }

    /// Notes a message of a given node.
    fn observe(&mut self, _from: Addr, _msg: &MsgOf<Self>) {}
    /// What the messages of a given node have revealed of it.
    fn view(&self, _node: Addr) -> Option<&<Self::Node as Node>::View> {
        None
    }
}

/// A promise's name, and a sentence.
#[derive(Clone, Copy)]
pub enum Promise {
    /// It is checked as the history grows.
    Always(&'static str, &'static str),
    /// The same, but it means nothing until a node has given an answer that the function accepts.
    After(&'static str, &'static str, fn(&Value) -> bool),
    /// It is checked when no fault and no order has come for a while.
    AtRest(&'static str, &'static str),
    /// It cannot be checked here, and the sentence says why.
    NotChecked(&'static str, &'static str),
}

impl Promise {
    /// Several challenges have it.
    pub const LINEARIZABLE: Promise = Promise::Always(
        "Linearizable",
        "a single node could have given the same answers",
    );
}

/// A client, which has one operation at a time, and its form on the page.
#[derive(Clone, Serialize)]
pub struct Card {
    /// The client's name.
    pub name: String,
    /// The nodes that it can ask. A retry goes to the next one.
    pub nodes: Vec<Addr>,
    /// The label and the first text of each field.
    pub fields: &'static [(&'static str, &'static str)],
    /// The text of each button.
    pub buttons: &'static [&'static str],
    /// A hidden button that only reads. The page presses it all the time.
    pub polls: Option<&'static str>,
    /// A button that only reads, and that is pressed once when the system has come to rest.
    pub at_rest: Option<&'static str>,
    /// The client retries after this time without an answer.
    pub timeout: Duration,
}

impl Card {
    /// The button that only reads, if the client has one.
    pub fn reading_button(&self) -> Option<&'static str> {
        self.polls.or(self.at_rest)
    }

    /// A client with the judge's usual timeout.
    pub fn new(
        name: impl Into<String>,
        nodes: &[Addr],
        fields: &'static [(&str, &str)],
        buttons: &'static [&str],
    ) -> Card {
        Card {
            name: name.into(),
            nodes: nodes.to_vec(),
            fields,
            buttons,
            polls: None,
            at_rest: None,
            timeout: ms(300),
        }
    }
}

/// A filled form. A [`Challenge`] gets only orders that fit their card.
#[derive(Deserialize)]
pub struct Order {
    /// The index of the card.
    pub client: usize,
    /// The node of the first try.
    pub node: Addr,
    /// The text of the button.
    pub button: String,
    /// The text of each field.
    pub fields: Vec<String>,
}

impl Order {
    /// The value of a field. The error asks for what is `wanted`.
    pub fn field<T: FromStr>(&self, index: usize, wanted: &str) -> Result<T, String> {
        let text = Some(self.fields[index].trim()).filter(|it| !it.is_empty());
        text.and_then(|it| it.parse().ok())
            .ok_or_else(|| format!("Type {wanted}."))
    }
}

/// The challenges' operations have numbers where a person would type a text. This table translates.
#[derive(Default)]
pub struct Words(Vec<String>, BTreeMap<String, u32>);

impl Words {
    /// The same number for the same text.
    pub fn number(&mut self, text: String) -> u32 {
        self.1
            .get(&text)
            .copied()
            .unwrap_or_else(|| self.new_number(text))
    }

    /// A number that no text has had.
    pub fn new_number(&mut self, text: String) -> u32 {
        let number = self.0.len() as u32 + 1;
        self.1.insert(text.clone(), number);
        self.0.push(text);
        number
    }

    /// The text, with the number by which a verdict names it.
    pub fn text(&self, number: u32) -> String {
        format!(
            "{} (#{number})",
            self.0
                .get((number as usize).wrapping_sub(1))
                .map_or("?", String::as_str)
        )
    }
}

/// A challenge without its types.
pub struct Entry {
    pub(crate) host: fn(Plan) -> io::Result<ExitCode>,
    pub(crate) collect: fn(Reports),
    pub(crate) describe: fn() -> (About, Box<dyn Clients>),
}

impl Entry {
    /// The entry of this challenge.
    pub const fn of<C: Challenge>() -> Entry {
        Entry {
            host: host::run::<C>,
            collect: collector::run::<C>,
            describe: describe::<C>,
        }
    }
}

/// What never changes during a run.
#[derive(Serialize)]
pub(crate) struct About {
    pub title: String,
    pub advice: &'static str,
    pub nodes: BTreeMap<Addr, String>,
    pub given: &'static [Addr],
    pub never_killed: &'static [Addr],
    pub cards: Vec<Card>,
    #[serde(skip)]
    pub rest: Duration,
    /// The time that nodes without disks need to copy their data again.
    #[serde(skip)]
    pub recovery: Option<Duration>,
    /// Takes an encoded message.
    #[serde(skip)]
    pub is_from_leader: fn(&[u8]) -> bool,
}

fn describe<C: Challenge>() -> (About, Box<dyn Clients>) {
    let scenario = C::nodes();
    let nodes = scenario
        .places
        .iter()
        .map(|it| (it.addr, it.name.clone()))
        .collect();
    let about = About {
        title: scenario.title.clone(),
        advice: C::TRY,
        nodes,
        given: C::GIVEN,
        never_killed: C::NEVER_KILLED,
        cards: C::cards(),
        rest: C::REST,
        recovery: C::IN_MEMORY.then_some(C::PROGRESS),
        is_from_leader: |bytes| {
            C::IS_FROM_LEADER.is_some_and(|is| postcard::from_bytes(bytes).is_ok_and(|it| is(&it)))
        },
    };
    (about, Box::new((C::default(), scenario)))
}

/// The clients' half of [`Challenge`].
pub(crate) trait Clients {
    fn operation(&mut self, order: &Order, number: u64) -> Result<Value, String>;
    fn load(&self, client: usize, turn: u64, draw: Draw) -> Option<(&'static str, Vec<String>)>;
    fn caption(&self, client: usize) -> Option<String>;
    /// Shows an answer, and returns the nodes that it switches off forever.
    fn answered(&self, op: &Value, ret: &Value, lines: &mut Vec<String>) -> Vec<Addr>;
}

impl<C: Challenge> Clients for (C, Scenario<C::Node>) {
    fn operation(&mut self, order: &Order, number: u64) -> Result<Value, String> {
        self.0.operation(order, number).map(|op| json!(op))
    }

    fn load(&self, client: usize, turn: u64, draw: Draw) -> Option<(&'static str, Vec<String>)> {
        self.0.load(client, turn, draw)
    }

    fn caption(&self, client: usize) -> Option<String> {
        self.0.caption(client)
    }

    fn answered(&self, op: &Value, ret: &Value, lines: &mut Vec<String>) -> Vec<Addr> {
        let (op, ret) = (typed(op), typed(ret));
        self.0.show(&op, &ret, lines);
        self.1
            .internal
            .retired
            .map_or(Vec::new(), |retired| retired(&op, &ret))
    }
}

pub(crate) fn typed<T: DeserializeOwned>(value: &Value) -> T {
    T::deserialize(value).expect("this program has written the value")
}

/// The answer has this name in every challenge that has it.
pub(crate) fn is_try_again(ret: &Value) -> bool {
    ret == "TryAgain"
}
