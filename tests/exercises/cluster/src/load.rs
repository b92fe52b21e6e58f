//! The load: each client orders by itself, at a steady pace, or without a pause for a measurement.

use crate::challenge::Order;
use crate::client::MOST_ORDERS;
use crate::cluster::Cluster;
use sim::ms;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::{Duration, Instant};
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

/// At the steady pace, a client thinks for less than this.
const THINK_MS: u64 = 100;
/// A measurement ends after this number of operations, or after this time.
const SAMPLES: usize = 300;
const LONGEST: Duration = ms(5_000);

/// A name with its unit, and a number.
pub type Figures = Vec<(String, f64)>;

#[derive(Default)]
pub struct Load {
    pub is_on: Cell<bool>,
    /// Of the last measurement.
    pub figures: RefCell<Figures>,
    /// The latencies of the measurement that runs.
    samples: RefCell<Option<Vec<Duration>>>,
    begins: Notify,
    is_full: Notify,
}

impl Load {
    pub fn is_measuring(&self) -> bool {
        self.samples.borrow().is_some()
    }
}

pub async fn run(cluster: Rc<Cluster>, client: usize) {
    let load = &cluster.load;
    for turn in 0.. {
        let (draw, is_measured) = (cluster.draw(), load.is_measuring());
        let is_wanted = (load.is_on.get() || is_measured) && cluster.orders.get() < MOST_ORDERS;
        let next = cluster
            .clients
            .borrow()
            .load(client, turn, draw.again(1))
            .filter(|_| is_wanted);
        if let Some((button, fields)) = next {
            // In a measurement, a client stays with the node that has answered, as a real one would.
            let nodes = &cluster.about.cards[client].nodes;
            let last = cluster.seats[client]
                .answered_by
                .get()
                .filter(|_| is_measured);
            let node = last.unwrap_or(nodes[draw.again(2).below(nodes.len() as u64) as usize]);
            let took = cluster
                .perform(Order {
                    client,
                    node,
                    button: button.into(),
                    fields,
                })
                .await;
            if let (true, Some(took), Some(samples)) =
                (is_measured, took, &mut *load.samples.borrow_mut())
            {
                samples.push(took);
                if samples.len() >= SAMPLES {
                    load.is_full.notify_waiters();
                }
                continue;
            }
        }
        tokio::select! {
            () = sleep(ms(draw.below(THINK_MS))) => {}
            () = load.begins.notified() => {}
        }
    }
}

/// Lets all clients ask without a pause, and stores the figures.
pub async fn measure(cluster: Rc<Cluster>) {
    let (load, began, messages) = (&cluster.load, Instant::now(), cluster.messages.get());
    if load.is_measuring() {
        return;
    }
    load.samples.replace(Some(Vec::new()));
    load.begins.notify_waiters();
    let _may_be_fewer = timeout(LONGEST, load.is_full.notified()).await;
    let mut samples = load.samples.take().unwrap_or_default();
    samples.sort_unstable();
    let count = samples.len() as f64;
    let mut figures = vec![(
        "operations per second",
        count / began.elapsed().as_secs_f64(),
    )];
    if let Some(slowest) = samples.last() {
        figures.extend([
            (
                "median operation, ms",
                samples[samples.len() / 2].as_secs_f64() * 1e3,
            ),
            ("slowest operation, ms", slowest.as_secs_f64() * 1e3),
            (
                "messages per operation",
                (cluster.messages.get() - messages) as f64 / count,
            ),
        ]);
    }
    load.figures.replace(
        figures
            .into_iter()
            .map(|(name, it)| (name.into(), it))
            .collect(),
    );
}
