//! The simulated services keep what the documentation of the traits promises.

use services::shop::{Answer, Request, Shop};
use services::{Services, async_trait, contract};
use sim::{grade, ms};
use std::sync::Arc;
use tokio::sync::Notify;
use world::{History, Run, Service, World, shop};

/// Runs the contract test that a request names.
struct Tester {
    services: Services,
    restarted: Notify,
}

#[async_trait]
impl Shop for Tester {
    async fn answer(&self, request: Request) -> Answer {
        let result = match request {
            Request::Seats { .. } => contract::check(&self.services).await.map(drop),
            _ => contract::check_restart(&self.services, self.restarted.notified()).await,
        };
        result.map_or_else(Answer::Invalid, |()| Answer::Done)
    }

    async fn work(&self) {}

    async fn leave(&self) {
        self.restarted.notify_one();
    }
}

fn passes(request: Request, meanwhile: impl FnOnce(&mut Run<'_>)) {
    let start = |services, _| -> Arc<dyn Shop> {
        let restarted = Notify::new();
        Arc::new(Tester { services, restarted })
    };
    let world = World::new(start, &Service::ALL).shops(1, super::config);
    grade("the contract", |t| {
        world.script(
            t,
            |_: &History| Ok(()),
            |run| {
                let id = run.ask(shop(1), request);
                meanwhile(run);
                let answer = run.wait_for(id, ms(100_000));
                run.expect(answer == Some(Answer::Done), format!("{answer:?}"));
            },
        );
    });
}

#[test]
fn the_services_keep_the_contract() {
    passes(Request::Seats { show: String::new() }, |_| {});
}

#[test]
fn what_was_written_survives_a_crash_of_all_nodes() {
    passes(Request::List { show: String::new() }, |run| {
        run.run_for(ms(500));
        let fronts = Service::ALL.map(|service| service.front().0);
        let behind = [(Service::Store, 3), (Service::Ledger, 2), (Service::Log, 4)];
        let behind = behind.map(|(service, count)| (1..=count).map(move |n| service.front().0 + n));
        let nodes: Vec<_> = behind.into_iter().flatten().chain(fronts).map(node::Addr).collect();
        nodes.iter().for_each(|node| run.crash(*node));
        nodes.iter().for_each(|node| run.restart(*node));
        run.leave(shop(1));
    });
}
