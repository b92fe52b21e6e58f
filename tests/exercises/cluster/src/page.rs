//! The page's server. Its one route hands each request to the cluster's own task.

use crate::challenge::Order;
use crate::client::MOST_ORDERS;
use crate::cluster::Cluster;
use crate::links::Link;
use crate::load;
use crate::process::{Action, State};
use crate::program::Options;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, Path};
use axum::http::StatusCode;
use axum::routing::any;
use axum::{Json, Router};
use node::Addr;
use serde::Deserialize;
use serde_json::{Value, json};
use std::error::Error;
use std::io;
use std::rc::Rc;
use tokio::sync::{mpsc, oneshot};
use tokio::task::spawn_local;

const FILES: [panel::File; 4] = [
    ("/", include_str!("page/index.html")),
    ("/clients.js", include_str!("page/clients.js")),
    ("/main.js", include_str!("page/main.js")),
    ("/style.css", include_str!("page/style.css")),
];
const STOPPED: StatusCode = StatusCode::SERVICE_UNAVAILABLE;
/// In bytes.
const LONGEST_BODY: usize = 16 << 10;

/// The last part of the path names the request. All that change something need a body, which a link on another site cannot send.
#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Request {
    State,
    Output,
    Order(Order),
    Act { name: String, action: Action },
    Link { ends: (Addr, Addr), state: Link },
    Load { is_on: bool },
    Measure {},
    Heal {},
}

pub async fn serve(cluster: &Rc<Cluster>, options: &Options, whose: &str) -> io::Result<u8> {
    let listener = panel::listen(options.port)?;
    panel::announce("page", &listener, options.open)?;
    let (requests, mut received) = mpsc::unbounded_channel();
    let hand_over = async move |Path(name): Path<String>, body: Bytes| {
        let (reply, answer) = oneshot::channel();
        requests.send((name, body, reply)).map_err(|_| STOPPED)?;
        answer.await.map(Json::<Value>).map_err(|_| STOPPED)
    };
    let routes = Router::new()
        .route("/api/{name}", any(hand_over))
        .layer(DefaultBodyLimit::max(LONGEST_BODY));
    let listener = tokio::net::TcpListener::from_std(listener)?;
    spawn_local(axum::serve(listener, panel::with_files(routes, &FILES)).into_future());
    while let Some((name, body, reply)) = received.recv().await {
        let answer = answer(cluster, (options, whose), name, &body);
        let _page_may_be_closed =
            reply.send(answer.unwrap_or_else(|why| json!({ "error": why.to_string() })));
    }
    Err(io::Error::other("the page's server has stopped"))
}

fn answer(
    cluster: &Rc<Cluster>,
    about: (&Options, &str),
    name: String,
    body: &[u8],
) -> Result<Value, Box<dyn Error>> {
    let body = if body.is_empty() {
        Value::Null
    } else {
        serde_json::from_slice(body)?
    };
    let mut nodes = cluster.about.nodes.iter();
    match serde_json::from_value(json!({ name: body }))? {
        Request::State => return Ok(state(cluster, about)),
        Request::Output => {
            let texts = nodes
                .map(|(node, name)| format!("--- {name}\n{}\n", cluster.process(*node).output()));
            return Ok(json!({ "text": String::from_iter(texts) }));
        }
        Request::Order(order) => {
            cluster.admit(&order)?;
            let cluster = cluster.clone();
            spawn_local(async move { cluster.perform(order).await });
        }
        Request::Act { name, action } => {
            let (node, _) = nodes
                .find(|it| *it.1 == name)
                .ok_or("There is no such process.")?;
            if cluster.process(*node).state() == State::Retired {
                return Err(format!("{name} has left the cluster and can't come back.").into());
            }
            cluster.act(*node, action)?;
        }
        Request::Link { ends, state } => cluster.set_links(state, |it| it == ends),
        Request::Load { is_on } => cluster.load.is_on.set(is_on),
        Request::Measure {} => drop(spawn_local(load::measure(cluster.clone()))),
        Request::Heal {} => cluster.heal()?,
    }
    Ok(json!({}))
}

fn state(cluster: &Cluster, (options, whose): (&Options, &str)) -> Value {
    let processes = cluster.about.nodes.iter().map(|(node, name)| {
        let (leads, is_given) = (cluster.leads(*node), cluster.about.given.contains(node));
        let it = cluster.process(*node);
        json!({ "name": name, "state": it.state(), "pid": it.pid(), "port": it.ports.map(|it| it.clients), "is_given": is_given, "leads": leads })
    });
    let seats = cluster.seats.iter().enumerate().map(|(client, seat)| {
        let caption = cluster.clients.borrow().caption(client);
        json!({
            "lines": seat.lines,
            "status": seat.status,
            "queued": seat.queued,
            "caption": caption,
            "is_busy": seat.turn.try_lock().is_err(),
        })
    });
    let mut alerts = Vec::from_iter(cluster.exits.borrow().values().cloned());
    alerts.extend(
        (cluster.orders.get() >= MOST_ORDERS)
            .then(|| "The history is full. Start the command again.".into()),
    );
    json!({
        "run": std::process::id().to_string(),
        "about": cluster.about,
        "whose": whose,
        "alerts": alerts,
        "processes": Vec::from_iter(processes),
        "links": Vec::from_iter(&cluster.links),
        "seats": Vec::from_iter(seats),
        "findings": cluster.findings,
        "has_load": cluster.load.is_on,
        "is_measuring": cluster.load.is_measuring(),
        "figures": [("Measured here", &cluster.load.figures), options.costs],
    })
}
