//! The references stay within their chapters' budgets under other mixes of operations too.

use crate::support::{closing_time, first_come, group_chat, head_count, moving_day};
use crate::support::{price_tag, trip_desk, understudy, vouchers};
use crate::workloads::{asking, consensus};
use challenges::given;
use node::Node;
use sim::judge::Progress;
use sim::{Ask, Checker, Scenario, Turn, grade, ms};

/// The counts are for each operation.
struct Budget {
    messages: f64,
    bytes: f64,
    syncs: f64,
    median_ms: f64,
    slowest_ms: f64,
}

const ANY: Budget = Budget {
    messages: f64::INFINITY,
    bytes: f64::INFINITY,
    syncs: f64::INFINITY,
    median_ms: f64::INFINITY,
    slowest_ms: f64::INFINITY,
};

impl Budget {
    #[track_caller]
    fn holds<N: Node>(&self, mix: &str, scenario: Scenario<N>, promises: impl Checker<N>) {
        grade("Budget", |t| {
            let progress = Progress { invariant: "Progress", within: ms(2_000) };
            let costs = t.judge(&[scenario], (promises, progress), 9);
            let total = costs.total();
            for (name, seen, budget) in [
                ("messages", costs.per_operation(total.messages), self.messages),
                ("bytes", costs.per_operation(total.bytes), self.bytes),
                ("syncs", costs.per_operation(total.syncs), self.syncs),
                ("median ms", costs.latency_ms(), self.median_ms),
                ("slowest ms", costs.longest_wait_ms(), self.slowest_ms),
            ] {
                t.check(seen <= budget, format!("{mix}: {seen:.1} {name}, of at most {budget}"));
            }
        });
    }
}

/// The same clients, with other operations.
fn with_ops<N: Node>(scenario: Scenario<N>, op: fn(&Turn<'_, N>, N::Op) -> N::Op) -> Scenario<N> {
    asking(scenario, move |turn, ask| Some(Ask { op: op(turn, ask.op), ..ask }))
}

#[test]
fn moving_day() {
    use given::moving_day::Op::{Add, Get, Resize};
    let budget =
        Budget { messages: 40.0, syncs: 10.0, median_ms: 100.0, slowest_ms: 1_000.0, ..ANY };
    let reads = with_ops(moving_day::moving(), |_, op| match op {
        Add { request, key, .. } => Get { request, key },
        op => op,
    });
    let hot = with_ops(moving_day::moving(), |_, op| match op {
        Add { request, .. } | Get { request, .. } => Add { request, key: 0, amount: 1 },
        Resize(_) => op,
    });
    budget.holds("only reads", reads, ());
    budget.holds("only additions to one counter", hot, ());
    budget.holds("only resizes", moving_day::with_clients(0, 1, 1), ());
}

/// The chapter's budget is for its share of changes. Each change must reach the database.
#[test]
fn price_tag() {
    let budget = Budget { messages: 3.0, median_ms: 1.0, slowest_ms: 1_500.0, ..ANY };
    let mut shop = price_tag::with_clients(30, 1_500);
    shop.clients.retain(|client| !client.name.starts_with("manager"));
    budget.holds("only reads", shop, ());
}

#[test]
fn vouchers() {
    use vouchers::{OFFICES, Promises, offices, with_customers};
    let budget = Budget { messages: 60.0, syncs: 25.0, slowest_ms: 400.0, ..ANY };
    for count in [1, 10, 60] {
        let anywhere = with_customers(offices(count), 16);
        let one = asking(anywhere.clone(), |_, ask| Some(Ask { node: OFFICES[0], ..ask }));
        budget.holds(&format!("{count} vouchers"), anywhere, Promises(count));
        budget.holds(&format!("{count} vouchers at one office"), one, Promises(count));
    }
}

#[test]
fn group_chat() {
    use group_chat::{Users, phones, with_users};
    let budget = Budget { messages: 30.0, bytes: 300.0, syncs: 15.0, ..ANY };
    for posts in [0.0, 0.5] {
        let users = Users { think_ms: 50, posts, tries: u32::MAX };
        budget.holds(&format!("a share {posts} of posts"), with_users(phones(), users), ());
    }
}

#[test]
fn trip_desk() {
    use given::trip_desk::Op::Book;
    use trip_desk::{SUPPLIERS, agency, is_sold_out, with_customers};
    // The messages and the syncs of the suppliers count here too.
    let budget = Budget { messages: 20.0, syncs: 12.0, median_ms: 150.0, ..ANY };
    for sold_out in [[false; 3], [false, false, true]] {
        let trips = asking(with_customers(agency()), move |turn, ask| {
            let fits = |trip: &u32| SUPPLIERS.map(|(it, _)| is_sold_out(it, *trip)) == sold_out;
            let nth = 2 * turn.nth as usize + turn.client as usize;
            Some(Ask { op: Book((1..).filter(fits).nth(nth)?), ..ask })
        });
        budget.holds(&format!("sold out: {sold_out:?}"), trips, ());
    }
}

#[test]
fn first_come() {
    use first_come::{NoWaiting, Silent, contested, uncontested, watched};
    use given::first_come::Op::{Claim, Lookup};
    use given::first_come::Ret::{Free, Owner};
    let budget = Budget { slowest_ms: 600.0, ..ANY };
    let lookups = with_ops(contested(), |_, _| Lookup { name: 0 }).success(|it| *it == Free);
    let claims = with_ops(contested(), |turn, op| {
        let (Claim { name, .. } | Lookup { name }) = op;
        Claim { name, user: turn.client }
    });
    let rushed = asking(lookups.clone(), |_, ask| Some(Ask { after: ms(0), ..ask }));
    budget.holds("lookups without a pause", rushed, ());
    budget.holds("only lookups of a free name", lookups, Silent(0));
    budget.holds("only claims", claims, Silent(0));
    // Four clients poll a name without a pause, and the fifth claims it.
    let polled = asking(watched(), |turn, ask| {
        let (op, after) = match turn.client {
            0 => (Claim { name: 0, user: 7 }, ms(100)),
            _ => (Lookup { name: 0 }, ms(0)),
        };
        (turn.last_answer() != Some(&Owner(7))).then_some(Ask { op, after, ..ask })
    });
    budget.holds("a claim among lookups", polled.lasting(ms(2_000), ms(2_500)), ());

    let careful = asking(uncontested(), |turn, ask| {
        let name = turn.nth as u32 / 2;
        Some(match turn.nth % 2 {
            0 => Ask { op: Lookup { name }, ..ask },
            _ => Ask { op: Claim { name, user: 7 }, after: ms(0), ..ask },
        })
    });
    let budget = Budget { messages: 36.0, syncs: 18.0, ..ANY };
    budget.holds("a lookup before each claim", careful, NoWaiting);
}

#[test]
fn own_consensus() {
    let budget = Budget { messages: 40.0, syncs: 15.0, median_ms: 80.0, ..ANY };
    budget.holds("only reads", consensus(3, 0.0), ());
    budget.holds("only appends", consensus(3, 1.0), ());
}

#[test]
fn understudy() {
    use understudy::{operation, with_clients};
    let budget = Budget { messages: 20.0, bytes: 400.0, median_ms: 60.0, ..ANY };
    let busy = with_clients(4, 2_000, 10);
    budget.holds("only reads", with_ops(busy.clone(), |turn, _| operation(turn, 2_000, 0.0)), ());
    budget.holds(
        "only additions to one counter",
        with_ops(busy, |turn, _| operation(turn, 1, 1.0)),
        (),
    );
}

#[test]
fn head_count() {
    use head_count::{Sensors, with_sensors};
    let budget = Budget { bytes: 200.0, syncs: 10.0, ..ANY };
    let leaving = Sensors { think_ms: 14, reads: 0.0, repeats: 0.0, changes: &[-1] };
    budget.holds("all people leave", with_sensors(leaving), ());
    budget.holds("only reads", with_sensors(Sensors { reads: 1.0, ..leaving }), ());
}

#[test]
fn closing_time() {
    use closing_time::{Bank, TELLERS, audit, bank, transfer, with_client};
    let budget = Budget { messages: 60.0, median_ms: 150.0, slowest_ms: 1_000.0, ..ANY };
    let five = |op: fn(&Turn<'_, Bank>) -> given::closing_time::Op| {
        (0..5).fold(bank(8), |run, _| with_client(run, &TELLERS, 1, op))
    };
    budget.holds("only audits", five(audit), ());
    budget.holds("transfers between any accounts", five(|turn| transfer(turn, 0, 8)), ());
    budget.holds("transfers between two accounts", five(|turn| transfer(turn, 0, 2)), ());
}
