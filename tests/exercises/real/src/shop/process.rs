//! One process of the shop: axum around the learner's shop or the reference's, with the adapters as its services.

use super::adapters::{self, Addresses};
use super::wire::{ROUTE, Reply};
use crate::block_on::block_on;
use crate::locked::locked;
use crate::outcome::{Outcome, exit_code, fail};
use axum::http::StatusCode;
use axum::{Json, Router, body::Bytes, middleware, routing::put};
use panel::local_only;
use serde::{Deserialize, Serialize};
use services::shop::{Config, Features, REGISTRY_TTL, SERVICE, Shop, Show, Start};
use services::{Instance, Services};
use std::process::ExitCode;
use std::sync::{Arc, Mutex};

/// What all processes of a shop are started with.
#[derive(Clone, Serialize, Deserialize)]
pub struct Setup {
    pub addresses: Addresses,
    /// Whether they run the reference instead of the learner's code.
    pub solution: bool,
    pub shows: Vec<Show>,
    pub features: Features,
    /// The time limit of each call of a service.
    pub call_timeout: std::time::Duration,
}

/// The first line that a process prints ends with this and its address.
const LISTENING: &str = "is listening on";
/// A line about a panic begins with this.
const PANIC: &str = "The shop stopped at ";

/// The latest panic of this process.
static LAST_PANIC: Mutex<String> = Mutex::new(String::new());

/// `shop-process NAME SETUP --listen ADDRESS`, with the setup as JSON.
pub fn run(words: &[String]) -> ExitCode {
    let [name, setup, _listen, address] = words else {
        return ExitCode::from(2);
    };
    note_panics();
    exit_code(block_on(serve(name, setup, address)))
}

/// The shop that this program was compiled with.
pub fn code(solution: bool) -> Result<Start, Outcome> {
    match solution {
        #[cfg(feature = "capstone-reference")]
        true => Ok(capstone_solution::start),
        #[cfg(feature = "capstone")]
        false => Ok(capstone_lab::start),
        #[allow(unreachable_patterns)] // with both features
        _ => fail("your shop needs the feature `capstone`, and --solution `capstone-reference`"),
    }
}

async fn serve(name: &str, setup: &str, address: &str) -> Result<(), Outcome> {
    let setup: Setup = serde_json::from_str(setup)?;
    let config = Config {
        name: name.into(),
        address: address.parse()?,
        shows: setup.shows,
        features: setup.features,
    };
    let services = adapters::connect(&setup.addresses, setup.call_timeout);
    let shop = code(setup.solution)?(services.clone(), config.clone());
    let stop = node::shell::asked_to_stop()?;
    let listener = node::shell::listen(address).await?;
    println!("{name} {LISTENING} {address}");
    let worker = Arc::clone(&shop);
    tokio::spawn(async move { worker.work().await });
    if !config.features.register {
        tokio::spawn(stay_registered(services, config.clone()));
    }
    let (answering, name) = (Arc::clone(&shop), config.name);
    let answer = move |body| answer(Arc::clone(&answering), name.clone(), body);
    let routes = Router::new().route(ROUTE, put(answer));
    let server = axum::serve(listener, routes.layer(middleware::from_fn(local_only)));
    let leave = async move {
        stop.await;
        if config.features.register {
            shop.leave().await;
        }
    };
    tokio::select! {
        ended = server.into_future() => Ok(ended?),
        () = leave => Ok(()),
    }
}

/// Answers a buyer's request. A panic has the status 200 too, or `balance` would eject the process and hide the message.
async fn answer(
    shop: Arc<dyn Shop>,
    name: String,
    body: Bytes,
) -> Result<Json<Reply>, (StatusCode, String)> {
    let request = serde_json::from_slice(&body);
    let request = request.map_err(|why| (StatusCode::BAD_REQUEST, why.to_string()))?;
    // In a task of its own, the request goes on when the buyer goes away.
    let answer = tokio::spawn(async move { shop.answer(request).await }).await;
    let last = || locked(&LAST_PANIC);
    let answer = answer.map_err(|_| last().clone());
    Ok(Json(Reply { shop: name, answer }))
}

/// Keeps the shop registered so that `balance` finds it. From stage 6 on, the shop does this itself.
async fn stay_registered(services: Services, config: Config) {
    let instance = Instance {
        id: config.name,
        service: SERVICE.into(),
        address: config.address,
    };
    loop {
        let registered = services.registry.register(&instance, REGISTRY_TTL).await;
        services.or_warn("register", registered);
        tokio::time::sleep(REGISTRY_TTL / 3).await;
    }
}

/// Prints each panic as one line, unless it repeats the one before.
fn note_panics() {
    std::panic::set_hook(Box::new(|panic| {
        let place = panic.location().map(|place| {
            let file = place.file().rsplit("../").next().unwrap_or_default();
            format!("{file}:{}", place.line())
        });
        let formatted = panic.payload().downcast_ref::<String>().map(String::as_str);
        let literal = panic.payload().downcast_ref::<&str>().copied();
        let message = formatted.or(literal).unwrap_or("a panic");
        let line = format!("{PANIC}{}: {message}", place.unwrap_or_default()).replace('\n', " ");
        let mut last = locked(&LAST_PANIC);
        if *last != line {
            eprintln!("{line}");
            *last = line;
        }
    }));
}

/// The latest panic in the output of a process, since its latest start.
pub fn panic_in(output: &str) -> Option<&str> {
    let lines = output.lines().rev();
    let mut since_start = lines.take_while(|line| !line.contains(LISTENING));
    since_start.find(|line| line.starts_with(PANIC))
}
