//! What the adapters say when a service is paused, killed during a call, down, and back.

use crate::block_on::block_on;
use crate::outcome::{Checked, Outcome, ensure};
use crate::shop::adapters::{PATIENT, connect};
use crate::shop::supervisor::Action;
use crate::shop::systems::{Choice, System, Systems};
use services::{Account, Bank, Error, Mode, Result, Services};
use std::pin::pin;
use std::time::Duration;
use tokio::time::timeout;

/// On our servers, where a restart is quick. The client crates are the same for the real systems.
pub fn errors() -> Checked {
    let systems = Systems::start(&Choice::ours())?;
    block_on(async {
        for system in System::ALL {
            systems.prepare().await?;
            one_service(&systems, system).await?;
        }
        Ok("each adapter gives up in time, sends no write twice, and reconnects".into())
    })
}

async fn one_service(systems: &Systems, system: System) -> Result<(), Outcome> {
    let service = system.names().1;
    // The store has three processes.
    let mut processes = systems.supervisor.processes();
    processes.retain(|process| process.name.starts_with(service));
    let act = |action| {
        let mut each = processes.iter();
        each.try_for_each(|process| systems.supervisor.act(&process.name, action))
    };
    let expect = |when: &str, result: Result<()>, right: Result<()>| {
        ensure(result == right, || {
            format!("a write to the {service} {when} returns {result:?}, not {right:?}")
        })
    };
    let patient = connect(&systems.addresses, 10 * PATIENT);
    expect("that runs", write(&patient, system).await, Ok(()))?;

    act(Action::Pause)?;
    let hasty = connect(&systems.addresses, services::CALL_TIMEOUT);
    let gave_up = timeout(PATIENT, write(&hasty, system)).await?;
    ensure(gave_up.is_err(), || format!("the paused {service} answers"))?;

    // A client that retried would reach the new process, and succeed.
    let mut call = pin!(write(&patient, system));
    for _turn in 0..10 {
        let waits = timeout(Duration::from_millis(10), &mut call).await.is_err();
        ensure(waits, || format!("a write to the paused {service} ends"))?;
    }
    act(Action::Restart)?;
    expect("that is killed meanwhile", call.await, Err(Error::Unknown))?;

    act(Action::Kill)?;
    let result = write(&patient, system).await;
    expect("that is down", result, Err(Error::NotDone))?;

    act(Action::Restart)?;
    systems.prepare().await?;
    expect("that is back", write(&patient, system).await, Ok(()))
}

async fn write(services: &Services, system: System) -> Result<()> {
    let (account, ttl) = (Account::new(Bank::Shop, "a"), Duration::from_secs(1));
    match system {
        System::Etcd => services.store.put("a", "1").await,
        System::Postgres => services.ledger.open(&account, 1).await.map(drop),
        System::Redis => services.locks.acquire("a", "me", ttl).await.map(drop),
        System::Kafka => services.log.publish("a", "1").await,
        System::Memcached => services.cache.put("a", "1", ttl, Mode::Set).await.map(drop),
        System::Consul => services.registry.beat("a").await.map(drop),
    }
}
