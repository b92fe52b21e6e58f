//! Stage 5: a coordinator, and a driver in front of each database.

use super::{A, B, CLIENT, COORDINATOR, START, accounts, scene};
use dist_commit::{
    Account, Cast, CastConfig, CoordinatorConfig, DatabaseConfig, DatabaseView, DriverConfig, View,
};
use node::Addr;
use sim::{Scenario, Script, ms};
use std::collections::BTreeMap;
use std::time::Duration;

/// The database server of the driver at [`A`].
pub const SERVER_A: Addr = Addr(12);
/// The database server of the driver at [`B`].
pub const SERVER_B: Addr = Addr(13);

/// The drivers' `owner`.
pub const OWNER: &str = "shop";

/// How often the drivers look for prepared transactions.
pub const SWEEP: Duration = ms(200);

fn with_driver(scene: Scenario<Cast>, addr: Addr, server: Addr) -> Scenario<Cast> {
    let cfg = DriverConfig { server, owner: OWNER.into(), sweep_every: SWEEP };
    let name = format!("driver {}", super::letter(addr));
    scene.node(addr, name, "driver", CastConfig::Driver(cfg))
}

/// A driver at [`A`]. The client plays its database and its coordinator.
pub fn driver_alone() -> Scenario<Cast> {
    let scene = scene("a driver, whose database and coordinator the client plays");
    with_driver(scene, A, CLIENT).node(CLIENT, "client", "client", CastConfig::Client)
}

/// Returns a scenario with a coordinator, and drivers at [`A`] and [`B`] that use `servers`. Each
/// driver has its own database, even if they share a server.
pub fn over_databases(servers: [Addr; 2]) -> Scenario<Cast> {
    over_databases_with(servers, |driver| accounts(driver).map(|name| (name, START)).to_vec())
}

/// Like [`over_databases`], but `accounts` supplies the accounts in each driver's database.
pub fn over_databases_with(
    servers: [Addr; 2],
    accounts: impl Fn(Addr) -> Vec<(Account, i64)>,
) -> Scenario<Cast> {
    let cfg = CastConfig::Coordinator(CoordinatorConfig::of_stage(5));
    let scene = scene("a coordinator, two drivers and their databases");
    let mut scene = scene.node(COORDINATOR, "coordinator", "coordinator", cfg);
    let mut behind: BTreeMap<Addr, DatabaseConfig> = BTreeMap::new();
    for (driver, server) in [A, B].into_iter().zip(servers) {
        scene = with_driver(scene, driver, server);
        let cfg = behind.entry(server).or_insert_with(|| DatabaseConfig {
            accounts: Vec::new(),
            connections: BTreeMap::new(),
            idle: ms(500),
        });
        cfg.accounts.extend(accounts(driver));
        cfg.connections.insert(driver, format!("bank_{}", super::letter(driver).to_lowercase()));
    }
    for (server, cfg) in behind {
        let name = if servers[0] == servers[1] {
            String::from("database server")
        } else {
            format!("database {}", if server == servers[0] { "A" } else { "B" })
        };
        scene = scene.node(server, name, "database", CastConfig::Database(cfg));
    }
    scene.node(CLIENT, "client", "client", CastConfig::Client)
}

/// Returns a database server's view.
pub fn see_database(w: &Script<Cast>, server: Addr) -> DatabaseView {
    match w.view(server) {
        Some(View::Database(database)) => database,
        other => panic!("{server} should be a database, but its view is {other:?}"),
    }
}

/// The names of the transactions that are prepared on these servers.
pub fn prepared_on(w: &Script<Cast>, servers: &[Addr]) -> Vec<String> {
    servers.iter().flat_map(|server| see_database(w, *server).prepared).collect()
}

/// Returns the committed balance of the first account in the databases of [`A`] and [`B`].
pub fn money_behind(w: &Script<Cast>, servers: [Addr; 2]) -> [i64; 2] {
    let mut money = [0, 0];
    for ((money, driver), server) in money.iter_mut().zip([A, B]).zip(servers) {
        let account = &accounts(driver)[0];
        let all = see_database(w, server).accounts;
        let found = all.iter().find(|(name, _)| name == account);
        *money = found.map_or(0, |(_, balance)| *balance);
    }
    money
}
