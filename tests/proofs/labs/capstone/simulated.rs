//! The tests of the simulated world itself, with a shop that makes one call for each request.

mod contract;
mod random;
mod scripts;

use services::shop::{Answer, Config, Features, Order, Request, Shop, accounts};
use services::{Error, Services, async_trait};
use std::sync::Arc;
use world::{Effect, History, Service, World};

/// The buyer's name says what it does with the order's id.
struct Probe(Services);

#[async_trait]
impl Shop for Probe {
    async fn answer(&self, request: Request) -> Answer {
        let (Request::Pay(Order { id, buyer, .. }), s) = (request, &self.0) else {
            return Answer::Busy;
        };
        let result = match buyer.as_str() {
            "put" => s.store.put(&id, "value").await,
            "post" => s.ledger.post(&id, &accounts::payment("ann", 1)).await.map(drop),
            "publish" => s.log.publish(&id, "value").await,
            "balance" => {
                let balance = s.ledger.balance(&accounts::revenue()).await;
                return Answer::Invalid(format!("{balance:?}"));
            }
            "spawn" => tokio::spawn(async { todo!("a task") }).await.unwrap_or(Ok(())),
            // It chooses at random.
            _ => tokio::select! {
                () = async {} => Ok(()),
                () = async {} => Err(Error::Unknown),
            },
        };
        match result {
            Ok(()) => Answer::Done,
            Err(Error::NotDone) => Answer::Failed,
            Err(Error::Unknown) => Answer::Unknown,
        }
    }

    async fn work(&self) {}

    async fn leave(&self) {}
}

fn config(name: &str, address: std::net::SocketAddr) -> Config {
    Config { name: name.into(), address, shows: Vec::new(), features: Features::NONE }
}

fn probes() -> World {
    World::new(|services, _| Arc::new(Probe(services)), &Service::ALL)
        .shops(2, config)
        .account(accounts::wallet("ann"), 10_000)
        .account(accounts::revenue(), 0)
}

fn request(verb: &str, id: &str) -> Request {
    Request::Pay(Order { id: id.into(), buyer: verb.into(), amount: 1 })
}

fn effect<'h>(history: &'h History, id: &str) -> Option<&'h Effect> {
    history.effects.iter().find(|effect| effect.call.key() == id)
}
