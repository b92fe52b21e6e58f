//! Asks the collector for its findings again and again, and decides when the system is at rest.

use crate::challenge::Order;
use crate::cluster::Cluster;
use crate::collector::Report;
use sim::{SimTime, ms};
use std::convert::Infallible;
use std::io;
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::sync::oneshot;
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

pub const PAUSE: Duration = ms(250);
const LONGEST_POLL: Duration = ms(2_000);

pub async fn run(cluster: &Rc<Cluster>) -> io::Result<Infallible> {
    let mut settled = None;
    loop {
        cluster.reap()?;
        let (began, rest, polled) = (Instant::now(), resting_since(cluster), cluster.now());
        let is_due = rest.is_some()
            && rest != settled
            && poll(cluster).await?
            && resting_since(cluster) == rest;
        let (reply, findings) = oneshot::channel();
        cluster.report(Report::Audit {
            calm: cluster.calm_since(),
            polled: is_due.then_some(polled),
            reply,
        });
        let mut findings = findings
            .await
            .map_err(|_| io::Error::other("the collector has stopped"))?;
        if findings.is_settled {
            settled = rest;
        }
        findings.is_settled = settled.is_some() && settled == resting_since(cluster);
        cluster.findings.replace(findings);
        // A long history must leave the processor to the nodes.
        sleep(PAUSE.max(2 * began.elapsed())).await;
    }
}

/// The time of the last fault or order, if it is long ago.
fn resting_since(cluster: &Cluster) -> Option<SimTime> {
    let last = cluster.calm_since()?.max(cluster.last_order.get());
    (cluster.now().since(last) >= cluster.about.rest && cluster.findings.borrow().answers > 0)
        .then_some(last)
}

/// Lets each client poll that can. Returns false if a client still waits for an answer.
async fn poll(cluster: &Rc<Cluster>) -> io::Result<bool> {
    for (client, (card, seat)) in cluster.about.cards.iter().zip(&cluster.seats).enumerate() {
        if timeout(PAUSE, seat.turn.lock()).await.is_err() {
            return Ok(false);
        }
        let Some(button) = card.reading_button() else {
            continue;
        };
        let order = Order {
            client,
            node: card.nodes[0],
            button: button.into(),
            fields: vec![String::new(); card.fields.len()],
        };
        let cluster = cluster.clone();
        match timeout(
            LONGEST_POLL,
            spawn_local(async move { cluster.perform(order).await }),
        )
        .await
        {
            Ok(done) => done?,
            Err(_) => return Ok(false),
        };
    }
    Ok(true)
}
