//! The labels of requests, calls and their results. A long value is cut down to the part that has
//! changed, or that names an order.

use super::difference::{Difference, differences};
use crate::call::{Call, Reply};
use crate::message::{Op, Ret};
use services::Mode;
use services::shop::{Answer, Request, Seat};

/// The maximum length of a value in a label, in bytes.
const WIDTH: usize = 56;

pub(super) fn op_text(op: &Op) -> String {
    match op {
        Op::Ask(request) => request_text(request),
        Op::Leave => "leave".into(),
        Op::Arm(..) | Op::Call(_) => String::new(),
    }
}

pub(super) fn ret_text(ret: &Ret) -> String {
    match ret {
        Ret::Answer(answer) => answer_text(answer),
        Ret::NoShop => "no shop is passing".into(),
        Ret::Left => "left".into(),
        Ret::Armed | Ret::Returned(_) => String::new(),
    }
}

pub(super) fn request_text(request: &Request) -> String {
    match request {
        Request::Pay(it) => format!("order {}: {} pays {}", it.id, it.buyer, it.amount),
        Request::Buy(it) => {
            format!("order {}: {} buys {} seat {}", it.order, it.buyer, it.show, it.seat)
        }
        Request::Seats { show } => format!("seats of {show}"),
        Request::List { show } => format!("list of {show}"),
    }
}

pub(super) fn answer_text(answer: &Answer) -> String {
    let Answer::Seats(seats) = answer else {
        return format!("{answer:?}");
    };
    let taken = seats.iter().enumerate().filter_map(|(number, seat)| match seat {
        Seat::Free => None,
        Seat::Held => Some(format!("seat {number} held")),
        Seat::Sold(order) => Some(format!("seat {number} sold to {order}")),
    });
    list(taken, "all seats free")
}

/// Labels a call without any context from the rest of its run.
pub(crate) fn call_text(call: &Call) -> String {
    let before = match call {
        Call::Swap { from, .. } => from.as_deref(),
        _ => None,
    };
    Words::of(&[]).call(call, before)
}

/// Writes labels for a reader who follows these orders.
pub(super) struct Words<'o> {
    orders: &'o [&'o str],
    width: usize,
}

impl<'o> Words<'o> {
    pub(super) fn of(orders: &'o [&'o str]) -> Self {
        Words { orders, width: WIDTH }
    }

    /// Allows values of twice the usual width, for a replay.
    pub(super) fn wide(orders: &'o [&'o str]) -> Self {
        Words { orders, width: 2 * WIDTH }
    }

    /// The label of a call. `before` is the value that a write replaces.
    pub(super) fn call(&self, call: &Call, before: Option<&str>) -> String {
        let key = call.key();
        match call {
            Call::Get { .. } | Call::CacheGet { .. } => format!("get {key}"),
            Call::Put { value, .. } => format!("put {key}: {}", self.change(before, value)),
            Call::Swap { to, .. } => format!("swap {key}: {}", self.change(before, to)),
            Call::Post { transfer: it, .. } => {
                format!("post {key}: {} from {} to {}", it.amount, it.from.name, it.to.name)
            }
            Call::Void { .. } => format!("void {key}"),
            Call::Receipt { .. } => format!("receipt {key}"),
            Call::Open { balance, .. } => format!("open {key} with {balance}"),
            Call::Balance { .. } => format!("balance {key}"),
            Call::Acquire { ttl, .. } => format!("acquire {key} for {ttl:?}"),
            Call::Renew { token, .. } => format!("renew {key}, token {}", token.0),
            Call::Release { token, .. } => format!("release {key}, token {}", token.0),
            Call::Publish { value, .. } => format!("publish {key}: {}", self.value(value)),
            Call::Fetch { from } => format!("fetch from offset {from}"),
            Call::CachePut { value, ttl, mode, .. } => {
                let verb = match mode {
                    Mode::Set => "set",
                    Mode::Add => "add",
                    Mode::Cas(_) => "cas",
                };
                format!("{verb} {key} for {ttl:?}: {}", self.value(value))
            }
            Call::CacheDelete { .. } => format!("delete {key}"),
            Call::Register { ttl, .. } => format!("register {key} for {ttl:?}"),
            Call::Beat { .. } => format!("beat {key}"),
            Call::Deregister { .. } => format!("deregister {key}"),
            Call::Passing { .. } => format!("passing instances of {key}"),
        }
    }

    pub(super) fn reply(&self, call: &Call, reply: &Reply) -> String {
        match (call, reply) {
            (_, Reply::Done) => "done".into(),
            (Call::Swap { .. }, Reply::Whether(true)) => "swapped".into(),
            (Call::Swap { .. }, Reply::Whether(false)) => "not swapped".into(),
            (Call::CachePut { .. }, Reply::Whether(true)) => "stored".into(),
            (Call::CachePut { .. }, Reply::Whether(false)) => "not stored".into(),
            (_, Reply::Whether(whether)) => whether.to_string(),
            (_, Reply::Value(Some(value))) => self.value(value),
            (_, Reply::Cached(Some(item))) => self.value(&item.value),
            (_, Reply::Posted(posted)) => format!("Posted::{posted:?}"),
            (_, Reply::Receipt(Some(receipt))) => format!("Receipt::{receipt:?}"),
            (_, Reply::Balance(Some(balance))) => balance.to_string(),
            (_, Reply::Token(Some(token))) => format!("token {}", token.0),
            (_, Reply::Token(None)) => "another owner holds it".into(),
            (_, Reply::Published(offset)) => format!("at offset {offset}"),
            (_, Reply::Records(records)) => {
                list(records.iter().map(|it| format!("{} at {}", it.key, it.offset)), "no records")
            }
            (_, Reply::Instances(all)) => list(all.iter().map(|it| it.id.clone()), "none"),
            (
                _,
                Reply::Value(None)
                | Reply::Cached(None)
                | Reply::Receipt(None)
                | Reply::Balance(None),
            ) => "none".into(),
        }
    }

    /// Strips JSON's quotes from a value. A long value is cut down to the part around the first
    /// order that it mentions.
    fn value(&self, value: &str) -> String {
        let value = value.replace('"', "");
        let named = self.orders.iter().find_map(|order| names(&value, order)).unwrap_or(0);
        let from = if named < self.width * 3 / 4 { 0 } else { named - self.width / 2 };
        match value.is_empty() {
            true => "an empty value".into(),
            false => excerpt(&value, from.min(value.len().saturating_sub(self.width)), self.width),
        }
    }

    /// Describes the first two differences, starting with those that are related to the orders.
    fn change(&self, before: Option<&str>, after: &str) -> String {
        let mut all = differences(before, after);
        all.sort_by_key(|difference| !self.concern(difference));
        let text = |Difference { place, old, new, .. }: &Difference| match (old, new) {
            (Some(old), Some(new)) => format!("{place}{} → {}", self.value(old), self.value(new)),
            (Some(old), None) => format!("{place}removes {}", self.value(old)),
            (None, new) => {
                format!("{place}adds {}", self.value(new.as_deref().unwrap_or_default()))
            }
        };
        match &all[..] {
            [] => self.value(after),
            [one] => text(one),
            [one, two] => format!("{}; {}", text(one), text(two)),
            [one, two, more @ ..] => {
                format!("{}; {}; and {} more", text(one), text(two), more.len())
            }
        }
    }

    /// Whether one of the orders is in the text.
    pub(super) fn are_in(&self, text: &str) -> bool {
        self.orders.iter().any(|order| names(text, order).is_some())
    }

    pub(super) fn concern(&self, it: &Difference) -> bool {
        it.old.iter().chain(&it.new).chain([&it.around, &it.place]).any(|text| self.are_in(text))
    }
}

/// At most `width` bytes of `text[from..]`, with an ellipsis where something is left out.
fn excerpt(text: &str, from: usize, width: usize) -> String {
    let from = text.floor_char_boundary(from);
    let to = text.floor_char_boundary(from + width);
    let mark = |is_cut: bool| if is_cut { "…" } else { "" };
    let part = text[from..to].replace(char::is_control, " ");
    format!("{}{part}{}", mark(from > 0), mark(to < text.len()))
}

fn list(items: impl Iterator<Item = String>, empty: &str) -> String {
    match items.collect::<Vec<_>>().join(", ") {
        text if text.is_empty() => empty.into(),
        text => excerpt(&text, 0, WIDTH),
    }
}

/// Returns the offset at which `text` mentions the order. For example, `pay/a1` mentions `a1`, but
/// `a12` doesn't.
pub(super) fn names(text: &str, order: &str) -> Option<usize> {
    let is_alone = |at: &usize| {
        !text[..*at].ends_with(char::is_alphanumeric)
            && !text[at + order.len()..].starts_with(char::is_alphanumeric)
    };
    text.match_indices(order).map(|(at, _)| at).find(is_alone)
}
