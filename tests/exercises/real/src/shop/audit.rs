//! Reads the balances, the log and the sales report, so that the shop's promises can be checked
//! against them and the buyers' answers.

use super::buyers::Buyers;
use services::promises::{Observed, Reading};
use services::shop::{Answer, Features, REPORT_KEY, Request, accounts};
use services::{Bank, Record};

/// The ledger passes each statement on to a bank, so its client can't tell which of them is down.
const LEDGER: &str = "ledger or one of its banks";

/// What `promises::check` needs to find the breaches that no later event can repair. Buyers may be
/// active. The error names the service that does not answer.
pub async fn observe_so_far(buyers: &Buyers) -> Result<Observed, String> {
    observe(buyers, false).await
}

/// What `promises::check` needs to find also what is missing. No buyer may be active.
pub async fn observe_settled(buyers: &Buyers) -> Result<Observed, String> {
    for show in buyers.shows.iter() {
        let show = show.name.clone();
        match buyers.ask(&Request::Seats { show }).await {
            Ok((Answer::Seats(_), _)) => {}
            Ok((other, shop)) => return Err(format!("{shop} answers Seats with {other:?}")),
            Err(why) => return Err(format!("the shop does not answer: {why}")),
        }
    }
    observe(buyers, true).await
}

/// Reads the sales report, and keeps it if it has changed. A report that is replaced between two calls is never seen.
pub async fn note_report(buyers: &Buyers) -> Result<(), String> {
    let mut reports = buyers.reports.lock().await;
    let report = buyers.services.store.get(REPORT_KEY).await;
    let report = report.map_err(silent("store"))?;
    if report.as_ref() != reports.last() {
        reports.extend(report);
    }
    Ok(())
}

async fn observe(buyers: &Buyers, settled: bool) -> Result<Observed, String> {
    note_report(buyers).await?;
    let deposits = buyers.memory().deposits.clone();
    let mut reading = Reading {
        current_at: buyers.now(),
        settled,
        ..Reading::default()
    };
    let balances = buyers.ledger.balances(Bank::Buyers).await;
    let balances = balances.map_err(silent(LEDGER))?;
    for (buyer, deposit) in deposits {
        let balance = |name: String| match balances.get(&name) {
            Some(balance) => Ok(*balance),
            None => Err(format!("the ledger lost the account {name}")),
        };
        let points = balance(accounts::points(&buyer).name)?;
        let left = balance(accounts::wallet(&buyer).name)?;
        reading.points.insert(buyer.clone(), points.unsigned_abs());
        reading.spent.insert(buyer, i64::from(deposit) - left);
    }
    let revenue = buyers.services.ledger.balance(&accounts::revenue()).await;
    reading.revenue = revenue.map_err(silent(LEDGER))?.unwrap_or_default();
    reading.log = whole_log(buyers).await.map_err(silent("log"))?;
    let reports = buyers.reports.lock().await.clone();
    Ok(Observed {
        shows: buyers.shows.to_vec(),
        features: Features::ALL,
        // Last, so that they explain everything in the reading.
        exchanges: buyers.memory().exchanges.clone(),
        reading,
        reports,
        box_office: Vec::new(),
    })
}

async fn whole_log(buyers: &Buyers) -> services::Result<Vec<Record>> {
    let mut log: Vec<Record> = Vec::new();
    loop {
        let next = log.last().map_or(0, |record| record.offset + 1);
        let records = buyers.services.log.fetch(next).await?;
        if records.is_empty() {
            return Ok(log);
        }
        log.extend(records);
    }
}

fn silent(service: &str) -> impl Fn(services::Error) -> String {
    move |_| format!("the {service} does not answer")
}
