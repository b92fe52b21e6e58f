//! The check of a real system before a run: it is what its option says, it is new enough, and it does the shop's calls.

use super::pool::Limits;
use super::{Adapters, Addresses, System, postgres, until_done};
use std::time::Duration;

/// The time limit of one call of the check.
const CALL: Duration = Duration::from_secs(15);

/// Tries the system at `address` until it passes, is refused for good, or `patience` has run out. For PostgreSQL, `address` is
/// a URL. The check writes under a name that begins with `name`, and removes what it has written.
pub async fn check(
    system: System,
    address: &str,
    name: &str,
    patience: Duration,
) -> Result<(), String> {
    let (limits, name) = (Limits::new(CALL), format!("{name}-check"));
    let Adapters(store, _, locks, log, cache, registry) =
        Adapters::new(&Addresses::all_at(&name, address), &limits);
    let try_once = || async {
        match system {
            System::Etcd => store.check(&limits).await,
            System::Postgres => postgres::check(address, &limits).await,
            System::Redis => locks.check().await,
            System::Kafka => log.check().await,
            System::Memcached => cache.check().await,
            System::Consul => registry.check().await,
        }
    };
    let checked = until_done(&limits, patience, try_once).await;
    let (real, service, _) = system.names();
    // If the check has failed, its reason explains a failed removal too.
    let removed = match system {
        System::Postgres => Ok(()),
        _ => super::remove(&Addresses::all_at(&name, address), service).await,
    };
    match (checked, removed) {
        (Ok(()), Ok(())) => Ok(()),
        (Ok(()), Err(why)) => Err(format!("{real} cannot remove the data of {name}: {why}")),
        (Err(why), _) if limits.is_refused() => Err(format!("cannot use {real} at {why}")),
        (Err(why), _) => Err(format!(
            "cannot use {real} at {why}\nThe shop needs {real} {} or newer at this address, {}",
            system.least_version(),
            match system {
                System::Postgres => "without TLS. If it asks for a password, set PGPASSWORD",
                System::Consul => "without TLS. With ACLs, it needs a token in CONSUL_HTTP_TOKEN",
                _ => "without TLS and without a password",
            }
        )),
    }
}

/// Whether a version such as `1.6.9` or `15.4 (Debian)` comes before `least`. `None` if it does not begin with a number.
pub fn is_older(version: &str, least: &str) -> Option<bool> {
    let numbers = |text: &str| -> Vec<u64> {
        let text = text.trim().trim_start_matches('v');
        let digits = text.split(|c: char| !c.is_ascii_digit() && c != '.').next();
        let numbers = digits.unwrap_or_default().split('.');
        numbers.map_while(|number| number.parse().ok()).collect()
    };
    let found = numbers(version);
    (!found.is_empty()).then(|| found < numbers(least))
}
