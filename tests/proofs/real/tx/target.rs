//! What the clients are pointed at: tables with an account each, on a server of one kind or another.

use crate::block_on::block_on;
use crate::outcome::{Outcome, ensure};
use crate::servers::{Build, Folder, Process};
use crate::tx::ours;
use crate::tx::postgres::Postgres;
use crate::tx::sql::{Client, Place};

/// The schemas of the tables, and the databases behind `tx-server`.
pub const SCHEMAS: [&str; 2] = ["bank_a", "bank_b"];

/// Which server.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// A real PostgreSQL, which shows that a client's check is right.
    Postgres,
    /// Our `bank-server`, which has one table for both.
    Bank,
    /// Our `tx-server`, over a table in each of two databases of a real PostgreSQL.
    Tx,
}

/// All of them.
pub const KINDS: [Kind; 3] = [Kind::Postgres, Kind::Bank, Kind::Tx];

/// The servers, stopped when this is dropped, in this order.
#[derive(Default)]
struct Servers {
    _ours: Option<Process>,
    _postgres: Option<Postgres>,
    _log: Option<Folder>,
}

/// A server with Ann's account in one table and Ben's in another one, or both in one.
pub struct Target {
    /// Where clients connect to.
    pub place: Place,
    /// Ann's table.
    pub anns: &'static str,
    /// Ben's table.
    pub bens: &'static str,
    _servers: Servers,
}

impl Target {
    /// Starts a server, and gives each of them this much.
    pub fn start(kind: Kind, balance: i64) -> Result<Target, Outcome> {
        let target = match kind {
            Kind::Postgres => postgres()?,
            Kind::Bank => bank()?,
            Kind::Tx => tx()?.0,
        };
        block_on(async {
            let mut client = Client::connect(&target.place).await?;
            for (table, account) in [(target.anns, "ann"), (target.bens, "ben")] {
                let row = format!("values ('{account}', {balance})");
                client
                    .run(&format!("insert into {table} (id, balance) {row}"))
                    .await?;
            }
            Ok::<(), Outcome>(())
        })?;
        Ok(target)
    }

    /// What a client's program is told: the port, Ann's table, Ben's table.
    pub fn words(&self) -> [String; 3] {
        [
            self.place.port.to_string(),
            self.anns.into(),
            self.bens.into(),
        ]
    }

    /// Both have together what they had at the start, and nothing is prepared.
    pub fn is_whole(&self, total: i64) -> Result<(), Outcome> {
        block_on(async {
            let mut client = Client::connect(&self.place).await?;
            let mut sum = 0;
            for (table, account) in [(self.anns, "ann"), (self.bens, "ben")] {
                sum += client
                    .number(&format!(
                        "select balance from {table} where id = '{account}'"
                    ))
                    .await?;
            }
            ensure(sum == total, || {
                format!("both have {sum} together, and not {total}")
            })?;
            let prepared = client
                .number("select count(*) from pg_prepared_xacts")
                .await?;
            ensure(prepared == 0, || {
                format!("{prepared} transactions are prepared")
            })
        })
    }
}

/// Makes the table of a schema.
pub fn table(place: &Place, schema: &str) -> Result<(), Outcome> {
    let columns = "id text primary key, balance bigint check (balance >= 0)";
    let sql = format!("create schema {schema}; create table {schema}.accounts ({columns})");
    block_on(async { Client::connect(place).await?.run(&sql).await })?;
    Ok(())
}

fn postgres() -> Result<Target, Outcome> {
    let postgres = Postgres::start("bank", &["fsync=off"])?;
    let place = postgres.place("bank");
    for schema in SCHEMAS {
        table(&place, schema)?;
    }
    Ok(Target {
        place,
        anns: "bank_a.accounts",
        bens: "bank_b.accounts",
        _servers: Servers {
            _postgres: Some(postgres),
            ..Servers::default()
        },
    })
}

fn bank() -> Result<Target, Outcome> {
    let bank = ours::bank_server()?;
    Ok(Target {
        place: Place {
            port: bank.port,
            database: "bank".into(),
        },
        anns: "accounts",
        bens: "accounts",
        _servers: Servers {
            _ours: Some(bank),
            ..Servers::default()
        },
    })
}

/// `tx-server` over two databases with an empty table each, and where these databases are.
pub fn tx() -> Result<(Target, [Place; 2]), Outcome> {
    let postgres = Postgres::start(SCHEMAS[0], &["fsync=off"])?;
    postgres.create(SCHEMAS[1])?;
    let places = SCHEMAS.map(|database| postgres.place(database));
    for (place, schema) in places.iter().zip(SCHEMAS) {
        table(place, schema)?;
    }
    let log = Folder::new()?;
    let manager = ours::tx_server(Build::Dev, log.path(), SCHEMAS.into_iter().zip(&places))?;
    let target = Target {
        place: Place {
            port: manager.port,
            database: "bank".into(),
        },
        anns: "bank_a.accounts",
        bens: "bank_b.accounts",
        _servers: Servers {
            _ours: Some(manager),
            _postgres: Some(postgres),
            _log: Some(log),
        },
    };
    Ok((target, places))
}
