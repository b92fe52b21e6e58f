//! The fronts, the database, the clients and the promises of Price Tag.

use super::support::{empty_scenario, probing};
use challenges::given::price_tag::{Config, Database, Item, Op, Ret, Tag, Wire};
use challenges::price_tag::Front;
use node::{Addr, Node, OpId};
use sim::internal::Map;
use sim::judge::Search;
use sim::{Ask, Call, Checker, Event, Retries, Scenario, Step, Turn, Violation, ms};

pub const FRONTS: [Addr; 3] = [Addr(1), Addr(2), Addr(3)];
pub const DATABASE: Addr = Addr(4);
const ITEMS: Item = 2;

node::cast! {
    /// A node of the shop.
    pub enum Shop {
        type Msg = <Front as Node>::Msg;
        type Timer = <Front as Node>::Timer;
        type Op = Op;
        type Ret = Ret;
        type View = ();
    }
    /// The role of a node.
    pub enum Role;

    /// The learner's node.
    Front(Box<Front>) { node: Front, config: Config, view: |_| () }
    /// Provided.
    Database(Database<Front>) { view: |_| () }
}

/// Three fronts and the database, without clients. Faults happen for 3 s, and clocks drift by up to
/// 10%.
pub fn shop() -> Scenario<Shop> {
    let config = Config { fronts: FRONTS.to_vec(), database: DATABASE };
    let add = |run: Scenario<Shop>, front: Addr| {
        run.node(front, format!("front {}", front.0), "front", Role::Front(config.clone()))
    };
    FRONTS
        .into_iter()
        .fold(empty_scenario::<Shop>("Price Tag").showing_fields(), add)
        .node(DATABASE, "database", "database", Role::Database)
        .with_drift_ppm(100_000)
        .lasting(ms(3_000), ms(3_600))
        .success(|ret| *ret != Ret::TryAgain)
}

/// Gives each item a manager, and a shopper at each front. The arguments are the longest that they
/// wait between operations.
pub fn with_clients(shopper_ms: u64, manager_ms: u64) -> Scenario<Shop> {
    let retries = || Retries::new(|ret| *ret == Ret::TryAgain);
    let mut scenario = shop();
    for item in 0..ITEMS {
        for node in FRONTS {
            let shopper = move |turn: &Turn<'_, Shop>| {
                Some(Ask {
                    node,
                    op: Op::Read { item },
                    after: ms(1 + turn.draw.below(shopper_ms)),
                })
            };
            scenario = scenario.client(format!("shopper {item} of front {}", node.0), shopper);
        }
        let manager = move |turn: &Turn<'_, Shop>| {
            let (node, after) = (*turn.one_of(2, &FRONTS), ms(1 + turn.draw.below(manager_ms)));
            Some(Ask { node, op: Op::Change { item, tag: next_tag(turn) }, after })
        };
        scenario = scenario
            .retrying(retries())
            .client(format!("manager {item}"), manager)
            .retrying(Retries { timeout: ms(1_500), ..retries().among(&FRONTS) });
    }
    scenario
}

/// Each shopper asks for any of the items, and for item 0 most often. The managers come after the
/// shoppers, and share the items.
pub fn with_items(shoppers: u32, managers: u32, items: Item, think: u64) -> Scenario<Shop> {
    let retries = || Retries::new(|ret| *ret == Ret::TryAgain);
    let shopper = move |turn: &Turn<'_, Shop>| {
        let item = *turn.one_of(1, &[0, turn.draw.again(2).below(items.into()) as Item]);
        let after = ms(1 + turn.draw.below(think));
        Some(Ask { node: front_of(turn), op: Op::Read { item }, after })
    };
    let manager = move |turn: &Turn<'_, Shop>| {
        let own = turn.draw.again(3).below((items / managers).into()) as Item;
        let (item, node) = (own * managers + turn.client - shoppers, *turn.one_of(2, &FRONTS));
        let op = Op::Change { item, tag: next_tag(turn) };
        Some(Ask { node, op, after: ms(1 + turn.draw.below(think)) })
    };
    let run = (0..shoppers).fold(shop(), |run, it| run.client(format!("shopper {it}"), shopper));
    (0..managers)
        .fold(run.retrying(retries()), |run, it| run.client(format!("manager {it}"), manager))
        .retrying(Retries { timeout: ms(1_500), ..retries().among(&FRONTS) })
}

fn front_of(turn: &Turn<'_, Shop>) -> Addr {
    FRONTS[turn.client as usize % FRONTS.len()]
}

pub fn next_tag(turn: &Turn<'_, Shop>) -> Tag {
    Tag { version: turn.nth + 1, cents: 101 + turn.draw.again(1).below(800) }
}

/// Returns one scenario with many items, and one with many concurrent shoppers and managers.
pub fn busy() -> [Scenario<Shop>; 2] {
    [with_items(6, 8, 80, 30), with_items(36, 20, 20, 150)]
}

/// The number of shoppers in a search.
const SEARCHING: u32 = 3;

/// The clients of a search: one item, or two.
pub fn few_items() -> [Scenario<Shop>; 2] {
    [with_items(SEARCHING, 1, 1, 100), with_items(SEARCHING, 2, 2, 100)]
}

/// A probe reads the item that was changed last. A message is at most 900 ms late.
pub fn search() -> Search<Shop> {
    let probe = probing(|turn, front| {
        let mut calls = turn.calls().iter().rev();
        let item = calls.find_map(|call| match call.op {
            Op::Change { item, .. } => Some(item),
            Op::Read { .. } => None,
        })?;
        (turn.client < SEARCHING && front == front_of(turn)).then_some(Op::Read { item })
    });
    probe.without_encoding().sharing(DATABASE).echoes_within(ms(900))
}

/// The three safety promises.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct Promises {
    /// For each item, the newest tag that the database has reported.
    stored: Map<Item, Tag>,
    /// Every attempt to change a price.
    changes: Vec<OpId>,
}

impl Checker<Shop> for Promises {
    fn after(&mut self, step: &Step<'_, Shop>) -> Result<(), Violation> {
        match step.event {
            Event::Sent { msg: Wire::Row { item, tag, .. }, .. } if step.node == DATABASE => {
                self.stored.insert(*item, *tag);
            }
            Event::Op { id, op: Op::Change { .. } } => self.changes.push(id),
            Event::Ret { id, .. } => {
                let call = &step.calls()[id.number() as usize];
                return self.check(step, call).map_err(|it| it.at([call.node]).about([id]));
            }
            _ => {}
        }
        Ok(())
    }

    fn watches_messages(&self) -> bool {
        true
    }
}

impl Promises {
    fn check(&self, step: &Step<'_, Shop>, call: &Call<Op, Ret>) -> Result<(), Violation> {
        let front = call.node;
        match (call.op, call.answer()) {
            (_, None | Some(Ret::TryAgain)) => Ok(()),
            (Op::Read { item }, Some(Ret::Price(shown))) => {
                self.check_read(step, call, item, *shown)
            }
            (Op::Change { item, tag }, Some(Ret::Done)) => {
                if self.stored.get(&item).is_some_and(|it| *it == tag || it.version > tag.version) {
                    return Ok(());
                }
                let text =
                    format!("{front} confirms {tag:?} of item {item} before the database does");
                Err(Violation::new("Stored", text))
            }
            (op, Some(ret)) => {
                Err(Violation::new("RealPrice", format!("{front} answers {op:?} with {ret:?}")))
            }
        }
    }

    fn check_read(
        &self,
        step: &Step<'_, Shop>,
        read: &Call<Op, Ret>,
        item: Item,
        shown: Tag,
    ) -> Result<(), Violation> {
        let (front, mut is_real) = (read.node, shown == Tag::FIRST);
        for change in self.changes.iter().map(|id| &step.calls()[id.number() as usize]) {
            let Op::Change { item: changed, tag } = change.op else {
                continue;
            };
            is_real |= (changed, tag) == (item, shown);
            let done = change.rets.last().filter(|ret| ret.value == Ret::Done);
            if let Some(done) = done.filter(|done| done.order < read.asked_order)
                && changed == item
                && tag.version > shown.version
            {
                let text = format!(
                    "{front} shows version {} of item {item} to a shopper who asked {} ms after {} had confirmed version {}",
                    shown.version,
                    read.asked.since(done.at).as_millis(),
                    change.node,
                    tag.version
                );
                return Err(Violation::new("NoOldPrice", text).about([change.id]));
            }
        }
        if is_real {
            return Ok(());
        }
        let text = format!("{front} shows {shown:?} for item {item}, but no manager set that tag");
        Err(Violation::new("RealPrice", text))
    }
}
