//! What the buyers can demand at the end of a run.

use super::people::{CHEAT, LAST_ORDER, NO_SEAT, STRANGER};
use crate::support::judge::describe;
use crate::support::{ANSWERED, NEWCOMER, Theater};
use services::Posted;
use services::promises::{self, Exchange};
use services::shop::{Answer, Request, accounts};
use sim::{Violation, ms};
use world::{Asked, Call, Effect, History, Reply};

/// All promises of the shop: money is conserved, no seat has two buyers, each answer is true, no
/// hold is left, the report is right, and each sale is in the log and has its point.
pub fn of(theater: &Theater, history: &History) -> Result<(), Violation> {
    let mut observed = theater.observed(history, true);
    // The promises would take these for the orders whose ids they have.
    observed.exchanges.retain(|exchange| !is_invalid(&exchange.request));
    observed.reading.points.remove(STRANGER);
    if !newcomer_has_an_account_in_time(history) {
        observed.reading.points.remove(NEWCOMER);
    }
    for finding in promises::check(&observed) {
        if let Some(breach) = finding.breaches.first() {
            return Err(Violation::new(finding.promise.id, &breach.text));
        }
    }
    for asked in &history.requests {
        if let Some(problem) = problem_with(asked, history, &observed.exchanges) {
            let text = format!("{} {problem}", describe(&asked.request));
            return Err(Violation::new(ANSWERED, text).about([asked.id]));
        }
    }
    Ok(())
}

fn is_invalid(request: &Request) -> bool {
    matches!(request, Request::Buy(ticket) if ticket.buyer == CHEAT || ticket.seat == NO_SEAT)
}

/// Whether the ledger has refused the newcomer's points for less than the 4 s that the shop waits.
fn newcomer_has_an_account_in_time(history: &History) -> bool {
    let account = accounts::points(NEWCOMER);
    let is_refusal = |effect: &&Effect| {
        effect.reply == Reply::Posted(Posted::Refused)
            && matches!(&effect.call, Call::Post { transfer, .. } if transfer.to == account)
    };
    let is_opening = |effect: &&Effect| matches!(effect.call, Call::Open { .. });
    let Some(opening) = history.effects.iter().find(is_opening) else {
        return false;
    };
    let first_refusal = history.effects.iter().find(is_refusal);
    first_refusal.is_none_or(|refusal| opening.at <= refusal.at + ms(3_900))
}

/// What is wrong with an answer that the promises do not look at.
fn problem_with(asked: &Asked, history: &History, all: &[Exchange]) -> Option<&'static str> {
    let tries = || all.iter().filter(|exchange| exchange.request == asked.request);
    let got = |exchange: &Exchange, wanted| {
        exchange.answer.as_ref().is_some_and(|(_, answer)| *answer == wanted)
    };
    if asked.request.order() == Some(LAST_ORDER) && !tries().any(|it| got(it, Answer::Done)) {
        return Some("came after all faults, but has not got its free seat");
    }
    match &asked.answer.as_ref()?.1 {
        Answer::Invalid(_) if !is_invalid(&asked.request) => Some("is valid, but was rejected"),
        Answer::Done | Answer::Failed if is_invalid(&asked.request) => Some("was not rejected"),
        Answer::Busy if !is_invalid(&asked.request) && tries().all(|it| got(it, Answer::Busy)) => {
            let order = asked.request.order()?;
            let has_trace = history.effects.iter().any(|it| it.call.key().ends_with(order));
            has_trace.then_some("always got Busy, but the shop has worked on it")
        }
        _ => None,
    }
}
