//! Vouchers. The chapter is `book/src/challenges/3-vouchers.md`.
//!
//! Each office begins with a share of the vouchers. One that runs out asks the others, who hand over half of their
//! drawers. The number of customers that an office has served never falls, so no voucher is left when these numbers
//! add up to all vouchers.

use crate::given::vouchers::{Config, Op, Ret};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

const FILE: &str = "books";
const RETRY: Duration = Duration::from_millis(40);

/// Vouchers on their way. The handovers from one office to another are numbered from 1, and go one at a time.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Handover {
    number: u64,
    vouchers: Vec<u32>,
}

/// What offices send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// The sender has customers, and no voucher.
    Ask,
    /// The sender has given this many vouchers to customers.
    Served(usize),
    /// These vouchers are the receiver's.
    Give(Handover),
    /// The handover with this number is on the receiver's disk.
    Got(u64),
}

/// An office's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// Repeats `Ask`.
    Ask,
    /// Repeats `Give` to this office.
    Push(Addr),
}

/// The handovers between this office and one other.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Link {
    sent: u64,
    received: u64,
    unconfirmed: Option<Handover>,
}

/// What survives a crash.
#[derive(Clone, Default, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Books {
    drawer: Vec<u32>,
    /// Each customer's voucher.
    served: BTreeMap<u64, u32>,
    links: BTreeMap<Addr, Link>,
}

/// One office.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Office {
    books: Books,
    queue: VecDeque<(u64, OpId)>,
    /// The highest count that each other office has reported.
    reports: BTreeMap<Addr, usize>,
}

/// The vouchers with which this office begins.
fn share(cx: &Ctx<'_, Office>) -> Vec<u32> {
    let Config { offices, vouchers } = cx.cfg();
    let mine = |voucher: &u32| offices[*voucher as usize % offices.len()] == cx.me();
    (0..*vouchers).filter(mine).collect()
}

impl Office {
    fn save(&self, cx: &mut Ctx<'_, Self>) {
        node::save(&mut cx.disk(), FILE, &self.books);
        cx.disk().sync(FILE);
    }

    fn none_left(&self, cx: &Ctx<'_, Self>) -> bool {
        let elsewhere: usize = self.reports.values().sum();
        self.books.served.len() + elsewhere >= cx.cfg().vouchers as usize
    }

    /// Answers as many waiting customers as possible.
    fn serve(&mut self, cx: &mut Ctx<'_, Self>) {
        while let Some(&(customer, id)) = self.queue.front() {
            if let Some(voucher) = self.books.drawer.pop() {
                self.books.served.insert(customer, voucher);
                self.save(cx);
                cx.ret(id, Ret::Voucher(voucher));
            } else if self.none_left(cx) {
                cx.ret(id, Ret::NoneLeft);
            } else {
                return;
            }
            self.queue.pop_front();
        }
    }

    fn ask(&self, cx: &mut Ctx<'_, Self>) {
        if !self.queue.is_empty() {
            cx.send_all(&cx.cfg().offices, Msg::Ask);
            cx.set_timer(Timer::Ask, RETRY);
        }
    }

    fn on_ask(&mut self, cx: &mut Ctx<'_, Self>, from: Addr) {
        let link = self.books.links.entry(from).or_default();
        // The asker gets the larger half, so that the last voucher can move too.
        let keep = self.books.drawer.len() / 2;
        if link.unconfirmed.is_none() && keep < self.books.drawer.len() {
            link.sent += 1;
            let number = link.sent;
            let vouchers = self.books.drawer.split_off(keep);
            link.unconfirmed = Some(Handover { number, vouchers });
            self.save(cx);
            self.push(cx, from);
        }
        cx.send(from, Msg::Served(self.books.served.len()));
    }

    fn push(&self, cx: &mut Ctx<'_, Self>, to: Addr) {
        let link = self.books.links.get(&to);
        if let Some(handover) = link.and_then(|link| link.unconfirmed.clone()) {
            cx.send(to, Msg::Give(handover));
            cx.set_timer(Timer::Push(to), RETRY);
        }
    }

    fn on_give(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, handover: Handover) {
        let link = self.books.links.entry(from).or_default();
        if handover.number > link.received {
            link.received = handover.number;
            self.books.drawer.extend(handover.vouchers);
            self.save(cx);
        }
        cx.send(from, Msg::Got(handover.number));
        self.serve(cx);
    }

    fn on_got(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, number: u64) {
        let link = self.books.links.entry(from).or_default();
        if number == link.sent && link.unconfirmed.take().is_some() {
            self.save(cx);
        }
    }

    fn on_served(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, count: usize) {
        let known = self.reports.entry(from).or_default();
        *known = count.max(*known);
        self.serve(cx);
    }
}

impl Node for Office {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let stored: Option<Books> = node::load(&cx.disk(), FILE);
        let books = stored.unwrap_or_else(|| Books {
            drawer: share(cx),
            ..Books::default()
        });
        let office = Office {
            books,
            queue: VecDeque::new(),
            reports: BTreeMap::new(),
        };
        for &to in office.books.links.keys() {
            office.push(cx, to);
        }
        office
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        let Op::Take { customer } = op;
        if let Some(&voucher) = self.books.served.get(&customer) {
            return cx.ret(id, Ret::Voucher(voucher));
        }
        // A retry takes the place of the earlier try.
        self.queue.retain(|(waiting, _)| *waiting != customer);
        self.queue.push_back((customer, id));
        self.serve(cx);
        self.ask(cx);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Ask => self.on_ask(cx, from),
            Msg::Served(count) => self.on_served(cx, from, count),
            Msg::Give(handover) => self.on_give(cx, from, handover),
            Msg::Got(number) => self.on_got(cx, from, number),
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Ask => self.ask(cx),
            Timer::Push(to) => self.push(cx, to),
        }
    }

    fn view(&self, _now: LocalTime) {}
}
