//! Stage 6: a token bucket admits the orders, and one task makes all calls to the registry.

use crate::Shop;
use services::shop::{Answer, REGISTRY_TTL, Request, SERVICE};
use services::{Instance, select};
use std::sync::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

const ORDERS_PER_SECOND: f64 = 14.0;
const BUCKET: f64 = 4.0;

pub(crate) struct Admission {
    /// The tokens, and when they were counted.
    bucket: Mutex<(f64, Instant)>,
    must_leave: Notify,
    has_left: Notify,
}

impl Admission {
    pub(crate) fn new() -> Self {
        let bucket = Mutex::new((BUCKET, Instant::now()));
        Admission { bucket, must_leave: Notify::new(), has_left: Notify::new() }
    }

    fn take_token(&self) -> bool {
        let mut bucket = self.bucket.lock().unwrap();
        let tokens = BUCKET.min(bucket.0 + bucket.1.elapsed().as_secs_f64() * ORDERS_PER_SECOND);
        let granted = tokens >= 1.0;
        *bucket = (if granted { tokens - 1.0 } else { tokens }, Instant::now());
        granted
    }
}

impl Shop {
    pub(crate) async fn admit(&self, request: &Request) -> Answer {
        if request.order().is_some() && !self.admission.take_token() {
            return Answer::Busy;
        }
        self.serve(request).await
    }

    pub(crate) async fn stay_registered(&self) {
        let (registry, id) = (&self.services.registry, &self.config.name);
        let instance =
            Instance { id: id.clone(), service: SERVICE.into(), address: self.config.address };
        loop {
            let _ = registry.register(&instance, REGISTRY_TTL).await;
            select! {
                () = self.admission.must_leave.notified() => break,
                () = sleep(REGISTRY_TTL / 4) => {}
            }
        }
        let _ = self.retry(|| registry.deregister(id)).await;
        self.admission.has_left.notify_one();
    }

    pub(crate) async fn deregister(&self) {
        self.admission.must_leave.notify_one();
        self.admission.has_left.notified().await;
    }
}
