//! The page's server: its files, and the routes that `page/api.js` calls.
//!
//! A failure that belongs to the experiment, such as a shop that does not answer, has the status 200 and the field `error`.

use super::buyers::{Buyers, unexpected};
use super::guests::{Guests, Wish};
use super::judge::Judge;
use super::leader;
use super::ours::SHOPS;
use super::process::{Setup, panic_in};
use super::sale;
use super::supervisor::{Action, Supervisor};
use super::wire::Client;
use crate::outcome::Outcome;
use axum::extract::{Path, State};
use axum::routing::{get, post};
use axum::{Json, Router};
use serde::Deserialize;
use serde_json::{Value, json};
use services::shop::{Answer, Request, Seat};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

const FILES: [panel::File; 10] = [
    ("/", include_str!("page/index.html")),
    ("/style.css", include_str!("page/style.css")),
    ("/api.js", include_str!("page/api.js")),
    ("/leader.js", include_str!("page/leader.js")),
    ("/main.js", include_str!("page/main.js")),
    ("/orders.js", include_str!("page/orders.js")),
    ("/processes.js", include_str!("page/processes.js")),
    ("/promises.js", include_str!("page/promises.js")),
    ("/sale.js", include_str!("page/sale.js")),
    ("/seats.js", include_str!("page/seats.js")),
];
/// The longest name of a buyer, in characters.
const MAX_NAME: usize = 40;

/// What the page shows and controls.
pub struct Panel {
    /// Says whose code runs.
    pub about: String,
    /// On the short course, says for each lab which of the learner's functions run.
    pub functions: Vec<String>,
    /// The names of the processes that run the learner's code.
    pub own_processes: Vec<&'static str>,
    /// Whether the shop answers [`Request::List`].
    pub has_list: bool,
    pub setup: Setup,
    pub supervisor: Arc<Supervisor>,
    pub client: Client,
    pub buyers: Buyers,
    pub judge: Judge,
    pub guests: Guests,
    /// Whether a flash sale is on.
    pub selling: AtomicBool,
}

/// All that the page's port serves.
pub fn routes(panel: &Arc<Panel>) -> Router {
    let routes = Router::new()
        .route("/api/state", get(state))
        .route("/api/output", get(output))
        .route("/api/seats/{show}", get(seats))
        .route("/api/buy", post(buy))
        .route("/api/act", post(act))
        .route("/api/sale", post(start_sale));
    panel::with_files(routes.with_state(Arc::clone(panel)), &FILES)
}

type Shared = State<Arc<Panel>>;

fn error(text: impl Into<String>) -> Json<Value> {
    Json(json!({ "error": text.into() }))
}

async fn state(State(panel): Shared) -> Json<Value> {
    let statuses = panel.supervisor.processes();
    let leader = leader::find(&statuses).await;
    let mut processes = Vec::new();
    for status in statuses {
        let mut process = json!(status);
        process["mine"] = panel.own_processes.contains(&status.name.as_str()).into();
        processes.push(process);
    }
    let outputs = SHOPS.map(|name| panel.supervisor.whole_output(name));
    let mut panics: Vec<&str> = outputs.iter().filter_map(|one| panic_in(one)).collect();
    panics.dedup();

    let findings = panel.judge.findings();
    // As pairs, because a name such as `constructor` is a bad key for an object in JavaScript.
    let wallets = Vec::from_iter(panel.guests.wallets(&findings.spent));
    Json(json!({
        "run": panel.setup.addresses.name,
        "about": panel.about,
        "functions": panel.functions,
        "shows": panel.setup.shows,
        "processes": processes,
        "leader": leader,
        "alerts": panics,
        "findings": findings,
        "wallets": wallets,
        "orders": panel.guests.orders(),
        "tally": panel.buyers.tally(),
        "selling": panel.selling.load(Ordering::Relaxed),
    }))
}

async fn output(State(panel): Shared) -> Json<Value> {
    let mut text = String::new();
    for status in panel.supervisor.processes() {
        let output = panel.supervisor.output(&status.name);
        text += &format!("--- {}\n{output}\n", status.name);
    }
    Json(json!({ "text": text }))
}

async fn seats(State(panel): Shared, Path(show): Path<String>) -> Json<Value> {
    let request = match panel.has_list {
        true => Request::List { show },
        false => Request::Seats { show },
    };
    // The judge reads every answer that the buyers remember, and a page can stay open for hours.
    let heard = match panel.judge.at_rest_since() {
        Some(_) => panel.client.ask(&request).await,
        None => panel.buyers.ask(&request).await,
    };
    let (seats, shop) = match heard {
        Ok((Answer::Seats(seats), shop)) => (seats, shop),
        other => return error(unexpected(other)),
    };
    panel.guests.note_list(&seats);
    let seats = seats.iter().map(|seat| match seat {
        Seat::Free => json!({ "state": "free", "buyer": null }),
        Seat::Held => json!({ "state": "held", "buyer": null }),
        Seat::Sold(order) => json!({ "state": "sold", "buyer": panel.guests.name_on(order) }),
    });
    Json(json!({ "seats": seats.collect::<Value>(), "shop": shop }))
}

/// Starts an order. Its outcome becomes part of the state.
async fn buy(State(panel): Shared, Json(wish): Json<Wish>) -> Json<Value> {
    if !(1..=MAX_NAME).contains(&wish.name.chars().count()) {
        return error(format!("A name needs 1 to {MAX_NAME} characters."));
    }
    let mut shows = panel.setup.shows.iter();
    if !shows.any(|show| show.name == wish.show && wish.seat < show.seats) {
        return error("There is no such seat.");
    }

    if let Some(ticket) = panel.guests.place(wish) {
        let activity = panel.judge.activity();
        tokio::spawn(async move {
            panel.guests.send(&panel.buyers, ticket).await;
            drop(activity);
        });
    }
    Json(json!({}))
}

#[derive(Deserialize)]
struct Act {
    name: String,
    action: Action,
}

async fn act(State(panel): Shared, Json(Act { name, action }): Json<Act>) -> Json<Value> {
    let _activity = panel.judge.activity();
    match tokio::task::spawn_blocking(move || panel.supervisor.act(&name, action)).await {
        Ok(Ok(())) => Json(json!({})),
        Ok(Err(Outcome::Failed(why) | Outcome::Passed(why))) => error(why),
        Ok(Err(Outcome::NotRun { missing, .. })) => error(format!("{missing} is missing")),
        Err(why) => error(why.to_string()),
    }
}

#[derive(Deserialize)]
struct Sale {
    show: String,
}

async fn start_sale(State(panel): Shared, Json(Sale { show }): Json<Sale>) -> Json<Value> {
    let shows = &panel.setup.shows;
    let Some(show) = shows.iter().find(|one| one.name == show).cloned() else {
        return error("There is no such show.");
    };
    if panel.selling.swap(true, Ordering::Relaxed) {
        return error("A flash sale is running.");
    }

    let activity = panel.judge.activity();
    tokio::spawn(async move {
        sale::run(&panel.buyers, &show).await;
        drop(activity);
        panel.selling.store(false, Ordering::Relaxed);
    });
    Json(json!({}))
}
