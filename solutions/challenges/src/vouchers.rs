//! Vouchers. The chapter is `book/src/challenges/3-vouchers.md`.
// lab: yours begin
//!
//! This design is *escrow*. Each office owns some vouchers, and gives them away without a message. An office that has run out asks
//! the others, and they hand over half of their stock. At every moment, a voucher is in one stock, in one handover, or with one
//! customer.
// lab: yours end

// lab: yours
use crate::given::checked;
use crate::given::vouchers::{Config, Op, Ret};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
// lab: yours begin
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const FILE: &str = "books";
const RETRY: Duration = Duration::from_millis(40);
// lab: yours end

/// What offices send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    // lab: starter /// Replace this with your messages.
    // lab: starter Hello,
    // lab: yours begin
    /// The sender has customers and no voucher.
    Need,
    /// The vouchers belong to the receiver now. The handovers from one office to another are numbered from 1.
    Handover(u64, Vec<u32>),
    /// The handover with this number is on the receiver's disk.
    Received(u64),
    /// The sender has no stock, and has given this number of vouchers to customers.
    Empty(usize),
    // lab: yours end
}

/// An office's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    // lab: starter /// Replace this with your timers.
    // lab: starter Retry,
    // lab: yours
    /// Repeats the requests and the handovers that have no answer.
    Retry,
}
// lab: yours begin

/// Vouchers on their way to another office.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Handover {
    number: u64,
    /// Empty when the receiver has confirmed the handover.
    vouchers: Vec<u32>,
}

/// What an office must not forget. One file holds it, so that a voucher moves from one field to another in one step.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Books {
    stock: BTreeSet<u32>,
    customers: BTreeMap<u64, u32>,
    /// For each other office, the last handover to it.
    sent: BTreeMap<Addr, Handover>,
    /// For each other office, the number of the last handover from it.
    received: BTreeMap<Addr, u64>,
}
// lab: yours end

/// One office.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Office {
    // lab: starter // Add your state.
    // lab: yours begin
    books: Books,
    /// The operations without an answer, with their customers.
    waiting: Vec<(OpId, u64)>,
    /// How many vouchers each other office has given to customers, at least. This number only grows, so a stale one is safe.
    issued: BTreeMap<Addr, usize>,
    // lab: yours end
}

impl Node for Office {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        // lab: starter Office {}
        // lab: yours begin
        let Config { offices, vouchers } = cx.cfg();
        let is_mine = |voucher: &u32| offices[*voucher as usize % offices.len()] == cx.me();
        let stock = (0..*vouchers).filter(is_mine).collect();
        let books = checked::load(&cx.disk(), FILE);
        cx.set_timer(Timer::Retry, RETRY);
        Office {
            books: books.unwrap_or(Books {
                stock,
                ..Books::default()
            }),
            waiting: Vec::new(),
            issued: BTreeMap::new(),
        }
        // lab: yours end
    }

    /// **Task 3.1**: handles a customer's request for a voucher. Answer with `cx.ret(id, …)`,
    /// either now or in a later handler.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        // lab: starter todo!("task 3.1")
        // lab: yours begin
        let Op::Take { customer } = op;
        self.waiting.push((id, customer));
        self.serve(cx);
        if self.waiting.len() == 1 {
            self.repeat(cx);
        }
        // lab: yours end
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        // lab: starter // A message has arrived from another office.
        // lab: yours begin
        match msg {
            Msg::Need => self.hand_over(cx, from),
            Msg::Handover(number, vouchers) => self.take_over(cx, from, number, vouchers),
            Msg::Received(number) => {
                // If a crash loses this, the handover is sent again, and the receiver recognizes it.
                if let Some(last) = self.books.sent.get_mut(&from)
                    && last.number == number
                {
                    last.vouchers.clear();
                }
            }
            Msg::Empty(count) => {
                let known = self.issued.entry(from).or_default();
                *known = count.max(*known);
            }
        }
        self.serve(cx);
        // lab: yours end
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        // lab: starter // One of your timers has fired.
        // lab: yours begin
        let Timer::Retry = timer;
        self.repeat(cx);
        // lab: yours end
    }

    fn view(&self, _now: LocalTime) {}
}
// lab: yours begin

impl Office {
    /// Later messages and answers wait until the books are on the disk.
    fn store(&self, cx: &mut Ctx<'_, Self>) {
        checked::save(&mut cx.disk(), FILE, &self.books);
        cx.disk().sync(FILE);
    }

    /// Answers the waiting customers that can be answered.
    fn serve(&mut self, cx: &mut Ctx<'_, Self>) {
        for (id, customer) in std::mem::take(&mut self.waiting) {
            if let Some(voucher) = self.books.customers.get(&customer) {
                cx.ret(id, Ret::Voucher(*voucher));
            } else if let Some(voucher) = self.books.stock.pop_first() {
                self.books.customers.insert(customer, voucher);
                self.store(cx);
                cx.ret(id, Ret::Voucher(voucher));
            } else if self.all_are_issued(cx) {
                cx.ret(id, Ret::NoneLeft);
            } else {
                self.waiting.push((id, customer));
            }
        }
    }

    /// Empty stocks do not show this, because a handover can be on its way.
    fn all_are_issued(&self, cx: &Ctx<'_, Self>) -> bool {
        let elsewhere: usize = self.issued.values().sum();
        elsewhere + self.books.customers.len() >= cx.cfg().vouchers as usize
    }

    fn hand_over(&mut self, cx: &mut Ctx<'_, Self>, to: Addr) {
        let Books {
            stock,
            sent,
            customers,
            ..
        } = &mut self.books;
        if stock.is_empty() {
            return cx.send(to, Msg::Empty(customers.len()));
        }
        let Handover { number, vouchers } = sent.entry(to).or_default();
        if !vouchers.is_empty() {
            return; // The last handover is still being repeated.
        }
        *number += 1;
        *vouchers = (0..stock.len().div_ceil(2))
            .filter_map(|_| stock.pop_last())
            .collect();
        let handover = Msg::Handover(*number, vouchers.clone());
        self.store(cx);
        cx.send(to, handover);
        cx.set_timer(Timer::Retry, RETRY);
    }

    fn take_over(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, number: u64, vouchers: Vec<u32>) {
        let last = self.books.received.entry(from).or_default();
        if number > *last {
            debug_assert_eq!(number, *last + 1, "a sender waits for each confirmation");
            debug_assert!(
                vouchers.iter().all(|it| !self.books.stock.contains(it)),
                "a voucher is in one place at a time"
            );
            *last = number;
            self.books.stock.extend(vouchers);
            self.store(cx);
        }
        cx.send(from, Msg::Received(number));
    }

    /// Asks for vouchers while customers wait, and repeats the handovers that are not confirmed.
    fn repeat(&mut self, cx: &mut Ctx<'_, Self>) {
        for (to, Handover { number, vouchers }) in &self.books.sent {
            if !vouchers.is_empty() {
                cx.send(*to, Msg::Handover(*number, vouchers.clone()));
                cx.set_timer(Timer::Retry, RETRY);
            }
        }
        if !self.waiting.is_empty() {
            cx.send_all(&cx.cfg().offices, Msg::Need);
            cx.set_timer(Timer::Retry, RETRY);
        }
    }
}
// lab: yours end
