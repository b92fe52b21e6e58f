//! Converts a simulated run's history into the observations that the promises are checked against.
//! The only thing it reads from the store is the sales report.

use super::{REGISTERED, Theater, funds};
use node::Addr;
use services::promises::{self, Exchange, FENCED_REPORT, FRESH_LIST, ONE_BUYER, Observed, Reading};
use services::shop::{
    LEASE, REGISTRY_TTL, REPORT_KEY, REPORT_LOCK, Report, Request, Ticket, accounts, from_json,
};
use services::{Posted, Token};
use sim::internal::Map;
use sim::{SimTime, Violation};
use std::time::Duration;
use world::{Call, Effect, History, Reply, TESTER};

impl Theater {
    /// Returns a checker for the promises that must hold at all times.
    pub fn judge(&self) -> impl Fn(&History) -> Result<(), Violation> + Clone + 'static {
        let theater = self.clone();
        move |history| theater.verdict(history, false)
    }

    /// Reports the first broken promise. If `settled` is set, the background work must be complete
    /// too.
    pub fn verdict(&self, history: &History, settled: bool) -> Result<(), Violation> {
        for finding in promises::check(&self.observed(history, settled)) {
            let Some(breach) = finding.breaches.first() else {
                continue;
            };
            let requests = breach.exchanges.iter().map(|index| history.requests[*index].id);
            let violation = Violation::new(finding.promise.id, &breach.text).about(requests);
            let answers =
                breach.exchanges.iter().flat_map(|index| &history.requests[*index].answer);
            return Err(match (finding.promise, answers.map(|(at, _)| *at).max()) {
                (FENCED_REPORT, _) => about_reports(history, violation),
                // These promises compare responses, so it's the last response that broke the
                // promise.
                (ONE_BUYER | FRESH_LIST, Some(at)) => violation.since(at),
                _ => violation,
            });
        }
        tokens_were_granted(history)?;
        ttls_are_as_stated(history)
    }

    /// Collects the observations that the promises are checked against.
    pub fn observed(&self, history: &History, settled: bool) -> Observed {
        let exchanges = history.requests.iter().map(|asked| Exchange {
            request: asked.request.clone(),
            asked: since_start(asked.at),
            answer: asked.answer.clone().map(|(at, answer)| (since_start(at), answer)),
        });
        let box_office = box_office(history);
        let mut reading = Reading {
            current_at: since_start(history.now),
            settled,
            revenue: history.balance(&accounts::revenue()).unwrap_or(0),
            log: history.log(),
            ..Reading::default()
        };
        let buyers = history.requests.iter().filter_map(|asked| match &asked.request {
            Request::Pay(order) => Some(&order.buyer),
            Request::Buy(ticket) => Some(&ticket.buyer),
            Request::Seats { .. } | Request::List { .. } => None,
        });
        for buyer in buyers.chain(box_office.iter().map(|ticket| &ticket.buyer)) {
            if !reading.spent.contains_key(buyer) {
                reading.spent.insert(buyer.clone(), spent(history, buyer));
                let points = history.balance(&accounts::points(buyer));
                reading.points.insert(buyer.clone(), points.unwrap_or(0));
            }
        }
        Observed {
            shows: self.shows.clone(),
            features: self.features,
            exchanges: exchanges.collect(),
            reading,
            reports: reports(history).map(|(_, text)| text.to_string()).collect(),
            box_office,
        }
    }
}

pub fn since_start(time: SimTime) -> Duration {
    Duration::from_micros(time.0)
}

/// Describes a request for a failure message.
pub fn describe(request: &Request) -> String {
    match request {
        Request::Pay(order) => format!("order {} (amount {})", order.id, order.amount),
        Request::Buy(it) => format!("order {} for seat {} of {}", it.order, it.seat, it.show),
        Request::Seats { show } => format!("the request for the seats of {show}"),
        Request::List { show } => format!("the request for the list of {show}"),
    }
}

fn by_the_test(history: &History) -> impl Iterator<Item = &Effect> {
    history.effects.iter().filter(|effect| effect.by == TESTER)
}

fn spent(history: &History, buyer: &str) -> i64 {
    let wallet = accounts::wallet(buyer);
    let deposits = by_the_test(history).filter_map(|effect| match (&effect.call, &effect.reply) {
        (Call::Post { transfer, .. }, Reply::Posted(Posted::Now)) if transfer.to == wallet => {
            Some(transfer.amount)
        }
        _ => None,
    });
    let funded = funds(buyer) + deposits.sum::<u32>();
    i64::from(funded) - history.balance(&wallet).unwrap_or(0) as i64
}

fn box_office(history: &History) -> Vec<Ticket> {
    let tickets = by_the_test(history).filter_map(|effect| match &effect.call {
        Call::Publish { value, .. } => Some(from_json(value)),
        _ => None,
    });
    let mut tickets: Vec<Ticket> = tickets.collect();
    tickets.sort();
    tickets.dedup();
    tickets
}

/// The writes of the report that have taken effect, with their values.
pub fn reports(history: &History) -> impl DoubleEndedIterator<Item = (&Effect, &str)> {
    history.effects.iter().filter_map(|effect| match (&effect.call, &effect.reply) {
        (Call::Put { key, value }, _)
        | (Call::Swap { key, to: value, .. }, Reply::Whether(true))
            if key == REPORT_KEY =>
        {
            Some((effect, value.as_str()))
        }
        _ => None,
    })
}

/// Points `violation` at the first report that replaced one with a greater token, and at the report
/// it replaced. If there's no such pair, points it at the last report.
fn about_reports(history: &History, violation: Violation) -> Violation {
    let token = |text: &str| serde_json::from_str::<Report>(text).ok().map(|report| report.token);
    let writes: Vec<_> = reports(history).collect();
    match writes.windows(2).find(|pair| token(pair[1].1) < token(pair[0].1)) {
        Some(pair) => {
            violation.about(pair.iter().map(|(write, _)| write.id.into())).since(pair[1].0.at)
        }
        None => violation.about(writes.last().map(|(write, _)| write.id.into())),
    }
}

/// Checks that each report has a token that the lock service granted to its writer. The reports
/// must be valid JSON.
fn tokens_were_granted(history: &History) -> Result<(), Violation> {
    let mut owners: Map<Token, Addr> = Map::new();
    for effect in &history.effects {
        if let (Call::Acquire { name, .. }, Reply::Token(Some(token))) =
            (&effect.call, &effect.reply)
            && name == REPORT_LOCK
        {
            owners.entry(*token).or_insert(effect.by);
        }
    }
    for (write, text) in reports(history) {
        let token = from_json::<Report>(text).token;
        let problem = match owners.get(&token) {
            Some(owner) if *owner == write.by => continue,
            Some(_) => {
                "that token was granted to another process. Each process needs its own owner name"
            }
            None => "the lock REPORT_LOCK was never granted with that token",
        };
        let text = format!("a process wrote a report with token {}, but {problem}", token.0);
        return Err(Violation::new(FENCED_REPORT.id, text)
            .about([write.id.into()])
            .since(write.at));
    }
    Ok(())
}

/// Checks that the report's lock and each registration use the `ttl` from their contracts.
fn ttls_are_as_stated(history: &History) -> Result<(), Violation> {
    for sent in &history.sent {
        let (invariant, what, ttl, stated) = match &sent.call {
            Call::Acquire { name, ttl, .. } | Call::Renew { name, ttl, .. }
                if name == REPORT_LOCK =>
            {
                (FENCED_REPORT.id, "the report's lock", *ttl, LEASE)
            }
            Call::Register { ttl, .. } => (REGISTERED, "a registration", *ttl, REGISTRY_TTL),
            _ => continue,
        };
        if ttl != stated {
            let text = format!("{what} has a ttl of {ttl:?}, but the contract requires {stated:?}");
            return Err(Violation::new(invariant, text).about([sent.id.into()]).since(sent.at));
        }
    }
    Ok(())
}
