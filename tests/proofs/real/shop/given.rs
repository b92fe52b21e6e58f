//! A run on systems that the options name. They are started here, and have other data, which must survive.

use super::short_run;
use crate::block_on::block_on;
use crate::outcome::{Checked, Outcome, ensure};
use crate::shop::adapters::{PATIENT, connect};
use crate::shop::exercise::exercise;
use crate::shop::installed::postgres::client;
use crate::shop::systems::{Choice, System, Systems};
use crate::tools::{text, tool};
use hash_ring_server::client::Client;
use services::{Account, Bank, Instance, Mode, Services};
use std::process::Command;
use std::time::Duration;

const GET_CLIENTS: &str =
    "install the systems' own clients: `apt-get install etcd-client redis-tools kcat`";
const LONG: Duration = Duration::from_secs(3600);

pub fn given() -> Checked {
    let mut options = short_run()?;
    // The other data's names differ from the run's only in one more character.
    let theirs = Systems::start(&Choice {
        name: format!("{}0", options.choice.name),
        // The run's topic must not inherit these defaults.
        kafka_settings: &["compression.type=zstd", "log.cleanup.policy=compact"],
        ..Choice::real()
    })?;
    block_on(add_other_data(&theirs))?;
    let before = block_on(inventory(&theirs))?;
    options.choice.given = theirs.provided.clone();
    exercise(&options)?;
    let after = block_on(inventory(&theirs))?;
    for (before, after) in before.iter().zip(&after) {
        ensure(before == after, || {
            format!("the run has changed a system that was given, from\n{before}\nto\n{after}")
        })?;
    }
    Ok("the run has killed nothing, has removed its own data, and has left all other data".into())
}

async fn add_other_data(systems: &Systems) -> Result<(), Outcome> {
    systems.prepare().await?;
    let services = connect(&systems.addresses, PATIENT);
    services.store.put("report", "theirs").await?;
    let account = Account::new(Bank::Buyers, "revenue");
    services.ledger.open(&account, 7).await?;
    services.locks.acquire("report", "them", LONG).await?;
    services.log.publish("order", "theirs").await?;
    let cache = &services.cache;
    cache.put("list/hamlet", "theirs", LONG, Mode::Set).await?;
    let instance = Instance {
        id: "shop-1".into(),
        service: "shop".into(),
        address: systems.addresses.cache.parse()?,
    };
    services.registry.register(&instance, LONG).await?;
    // The run's `tx-server` must not resolve a transaction of another coordinator.
    let sql = "create table accounts (id text); insert into accounts values ('theirs'); \
               begin; create table undecided (id text); prepare transaction 'theirs'";
    psql(systems, sql).map(drop)
}

/// All that the systems contain, read with their own clients where they can list it, and their process ids.
async fn inventory(systems: &Systems) -> Result<Vec<String>, Outcome> {
    let at = &systems.addresses;
    let mut etcdctl = Command::new("etcdctl");
    etcdctl.args(["--endpoints", &at.store, "--command-timeout=60s"]);
    let mut redis = Command::new("redis-cli");
    redis.args(["-u", &format!("redis://{}", at.locks), "--scan"]);
    let mut kcat = Command::new("kcat");
    kcat.args(["-L", "-m", "60", "-b", &at.log]);
    let mut consul = Client::new(&at.registry);
    let sql = "select nspname from pg_namespace union all select gid from pg_prepared_xacts \
               union all select id from accounts";
    let processes = systems.supervisor.processes().into_iter();
    Ok(vec![
        sorted_lines(etcdctl.args(["get", "", "--prefix"]))?,
        sorted_lines(&mut redis)?,
        sorted_lines(&mut kcat)?,
        psql(systems, sql)?,
        consul.ask("GET", "/v1/agent/services", "").await?.text(),
        values(&connect(at, PATIENT)).await?,
        format!("{:?}", processes.map(|one| one.pid).collect::<Vec<_>>()),
    ])
}

async fn values(services: &Services) -> Result<String, Outcome> {
    let account = Account::new(Bank::Buyers, "revenue");
    let balance = services.ledger.balance(&account).await?;
    let lock = services.locks.acquire("report", "another", LONG).await?;
    let log = services.log.fetch(0).await?;
    let item = services.cache.get("list/hamlet").await?;
    let all = format!("{balance:?} {lock:?} {log:?} {item:?}");
    let there = balance.is_some() && lock.is_none() && log.len() == 1 && item.is_some();
    ensure(there, || format!("other data is missing: {all}"))?;
    Ok(all)
}

fn psql(systems: &Systems, sql: &str) -> Result<String, Outcome> {
    let mut psql = client("psql")?;
    psql.args(["-XAt", "-v", "ON_ERROR_STOP=1"]);
    psql.arg(&systems.provided[&System::Postgres]);
    for statement in sql.split("; ") {
        psql.args(["-c", statement]);
    }
    sorted_lines(&mut psql)
}

fn sorted_lines(command: &mut Command) -> Result<String, Outcome> {
    let output = tool(command, GET_CLIENTS)?;
    ensure(output.status.success(), || {
        format!("{command:?} failed: {}", text(&output.stderr))
    })?;
    let printed = String::from_utf8_lossy(&output.stdout);
    let mut lines: Vec<&str> = printed.lines().collect();
    lines.sort_unstable();
    Ok(lines.join("\n"))
}
