//! A `tx-server` over two databases. Each of the three can be killed, and started again in its place.

use super::target::{SCHEMAS, table};
use crate::block_on::block_on;
use crate::outcome::Outcome;
use crate::servers::{Build, Folder, Process, free_port};
use crate::tx::ours;
use crate::tx::postgres::Postgres;
use crate::tx::sql::{Answer, Client, Place};

/// A database, with its files.
enum Database {
    Postgres(Postgres),
    Ours(Process, Folder),
}

impl Database {
    fn start(schema: &str, ours: bool) -> Result<Database, Outcome> {
        if ours {
            let folder = Folder::new()?;
            let server = ours::bank_server_in(folder.path(), schema, free_port()?)?;
            return Ok(Database::Ours(server, folder));
        }
        // What a killed process has written is still there, also without fsync.
        let postgres = Postgres::start(schema, &["fsync=off"])?;
        table(&postgres.place(schema), schema)?;
        Ok(Database::Postgres(postgres))
    }

    fn port(&self) -> u16 {
        match self {
            Database::Postgres(server) => server.port,
            Database::Ours(server, _) => server.port,
        }
    }
}

/// The servers.
pub struct Victims {
    databases: [Database; 2],
    manager: Process,
    log: Folder,
}

impl Victims {
    /// How many there are: the databases have the numbers 0 and 1, the coordinator has 2.
    pub const COUNT: usize = 3;

    /// Starts them, over two PostgreSQL or over two `bank-server`.
    pub fn start(ours: bool) -> Result<Victims, Outcome> {
        let databases = [
            Database::start(SCHEMAS[0], ours)?,
            Database::start(SCHEMAS[1], ours)?,
        ];
        let log = Folder::new()?;
        let manager = manager(&log, &databases)?;
        Ok(Victims {
            databases,
            manager,
            log,
        })
    }

    /// `kill -9`.
    pub fn kill(&mut self, victim: usize) -> Result<(), Outcome> {
        match self.databases.get_mut(victim) {
            Some(Database::Postgres(server)) => server.kill()?,
            Some(Database::Ours(server, _)) => server.kill(),
            None => self.manager.kill(),
        }
        Ok(())
    }

    /// Starts a killed one again, on its files. The coordinator has another port then.
    pub fn start_again(&mut self, victim: usize) -> Result<(), Outcome> {
        match self.databases.get_mut(victim) {
            Some(Database::Postgres(server)) => server.start_again()?,
            Some(Database::Ours(server, folder)) => {
                *server = ours::bank_server_in(folder.path(), SCHEMAS[victim], server.port)?;
            }
            None => self.manager = manager(&self.log, &self.databases)?,
        }
        Ok(())
    }

    /// Where clients connect to.
    pub fn place(&self) -> Place {
        Place {
            port: self.manager.port,
            database: "bank".into(),
        }
    }

    /// Runs a statement at a database, without the coordinator.
    pub fn ask(&self, database: usize, sql: &str) -> Result<Answer, Outcome> {
        let place = place(database, &self.databases[database]);
        Ok(block_on(async {
            Client::connect(&place).await?.run(sql).await
        })?)
    }
}

fn place(number: usize, database: &Database) -> Place {
    Place {
        port: database.port(),
        database: SCHEMAS[number].into(),
    }
}

fn manager(log: &Folder, databases: &[Database; 2]) -> Result<Process, Outcome> {
    let places = [place(0, &databases[0]), place(1, &databases[1])];
    let participants = SCHEMAS.into_iter().zip(&places);
    ours::tx_server(Build::Dev, log.path(), participants)
}
