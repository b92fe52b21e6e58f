//! The shop's promises, as pure functions of what can be observed from outside: the answers that
//! buyers got, the balances, the log and the sales report. The graded tests, the shop's page and
//! the checks on real systems all call [`check`], which never reads the shop's own records.
//!
//! You can call [`check`] while buyers are active, and then it only reports violations that no
//! later event could fix. To find things that never happen, such as a hold that never ends, the
//! observer has to let the shop settle first. See [`Reading::settled`].

mod background;
mod money;
mod orders;
mod seats;
#[cfg(test)]
mod tests;

use crate::Record;
use crate::shop::{Answer, Features, Request, Show, Ticket};
use orders::Orders;
use std::collections::BTreeMap;
use std::time::Duration;

/// One request and its answer. All times are on the observer's one clock.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Exchange {
    /// What the buyer asked.
    pub request: Request,
    /// A time before the request was sent.
    pub asked: Duration,
    /// The answer, with a time after its arrival.
    pub answer: Option<(Duration, Answer)>,
}

/// What the observer has read from the ledger and the log.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Reading {
    /// The balances show every transfer that had succeeded at this time.
    pub current_at: Duration,
    /// Whether the shop has had [`crate::shop::SETTLE`] without an order and without a fault. The last answer to
    /// [`Request::Seats`] for each show, the last report, and this reading must all be from after that time.
    pub settled: bool,
    /// For each buyer, the money that was put into the wallet, minus its balance. Buyers who aren't
    /// listed aren't checked.
    pub spent: BTreeMap<String, i64>,
    /// Each buyer's loyalty points. Buyers who aren't listed aren't checked.
    pub points: BTreeMap<String, u64>,
    /// The balance of the shop's revenue. In a settled reading, it is compared with the sum of `spent`.
    pub revenue: u64,
    /// The log, from its first record.
    pub log: Vec<Record>,
}

/// Everything that [`check`] looks at.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Observed {
    /// The shows, as in the shop's configuration.
    pub shows: Vec<Show>,
    /// What runs in the shop. A promise is left out if its feature is off.
    pub features: Features,
    /// Every request that had been sent when the reading ended.
    pub exchanges: Vec<Exchange>,
    /// The balances and the log.
    pub reading: Reading,
    /// Values that the store had under [`crate::shop::REPORT_KEY`], oldest first. Some may be
    /// missing.
    pub reports: Vec<String>,
    /// The sales that the observer itself has published in the log, as the theater's box office.
    pub box_office: Vec<Ticket>,
}

/// One promise of the shop.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Promise {
    /// Its label and its name in the book: `H-I1 ChargedOnce`.
    pub id: &'static str,
    /// What it says.
    pub sentence: &'static str,
    /// What [`Finding::checked`] counts, in the plural.
    pub counts: &'static str,
}

/// Stage 1.
pub const CHARGED_ONCE: Promise = Promise {
    id: "H-I1 ChargedOnce",
    sentence: "An order is charged at most once. Done means it was charged, and Failed means it wasn't and never will be.",
    counts: "orders",
};
/// Stage 2.
pub const ONE_BUYER: Promise = Promise {
    id: "H-I3 OneBuyer",
    sentence: "A seat never has two buyers, and a sale is final.",
    counts: "sales",
};
/// Stage 2.
pub const PAID_SEAT: Promise = Promise {
    id: "H-I4 PaidSeat",
    sentence: "Every sale has one charge, and every charge for a seat eventually has its sale. Unless the shop finishes interrupted orders by itself, that relies on the buyer retrying them.",
    counts: "sales",
};
/// Stage 3.
pub const HOLDS_END: Promise = Promise {
    id: "H-I5 HoldsEnd",
    sentence: "Once orders and faults have stopped and the shop has caught up, no seat is held.",
    counts: "seats",
};
/// Stage 3.
pub const FENCED_REPORT: Promise = Promise {
    id: "H-I6 FencedReport",
    sentence: "A report never replaces one with a higher token. Once the shop has caught up, the report is correct.",
    counts: "reports",
};
/// Stage 4.
pub const PUBLISHED: Promise = Promise {
    id: "H-I7 Published",
    sentence: "The log only contains real sales. Once the shop has caught up, it contains every sale.",
    counts: "records",
};
/// Stage 4.
pub const ONE_POINT: Promise = Promise {
    id: "H-I8 OnePoint",
    sentence: "A sale earns at most one loyalty point. Once the shop has caught up, every sale has its point, unless the ledger keeps refusing it.",
    counts: "points",
};
/// Stage 5.
pub const FRESH_LIST: Promise = Promise {
    id: "H-I9 FreshList",
    sentence: "A list shows every sale that was confirmed at least two seconds before the list was requested.",
    counts: "lists",
};

/// One case in which a promise is broken.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Breach {
    /// What was observed.
    pub text: String,
    /// The requests that it concerns, as indices into [`Observed::exchanges`].
    pub exchanges: Vec<usize>,
}

/// The result for one promise.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Finding {
    /// The promise.
    pub promise: Promise,
    /// How many cases were checked. With 0, the promise has not been put to the test.
    pub checked: u64,
    /// Empty if the promise holds.
    pub breaches: Vec<Breach>,
}

impl Finding {
    fn new(promise: Promise, checked: usize) -> Self {
        Finding {
            promise,
            checked: checked as u64,
            breaches: Vec::new(),
        }
    }

    fn breach(&mut self, text: String, exchanges: impl IntoIterator<Item = usize>) {
        let exchanges = exchanges.into_iter().collect();
        self.breaches.push(Breach { text, exchanges });
    }
}

/// Checks every promise whose feature is on, in the order of the stages.
pub fn check(observed: &Observed) -> Vec<Finding> {
    let orders = Orders::of(observed);
    let mut findings = vec![
        money::charged_once(observed, &orders),
        seats::one_buyer(observed, &orders),
        money::paid_seat(observed, &orders),
    ];
    if observed.features.sweep {
        findings.push(seats::holds_end(observed, &orders));
        findings.push(background::fenced_report(observed, &orders));
    }
    if observed.features.publish {
        findings.push(background::published(observed, &orders));
        findings.push(background::one_point(observed, &orders));
    }
    findings.push(seats::fresh_list(&orders));
    findings
}
