//! Two databases for a test: of a PostgreSQL, or two of our own banks.

use crate::client::Client;
use crate::postgresql::PostgreSql;
use crate::program::Program;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use tempfile::TempDir;

static NEXT: AtomicU32 = AtomicU32::new(0);

/// A folder that vanishes with the test.
pub fn folder() -> TempDir {
    TempDir::new().expect("there is room for a folder")
}

/// Which databases a test runs on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// The test fails if none is installed.
    PostgreSql,
    Banks,
}

/// Databases with the table `accounts` in `bank_a` and `bank_b`: `alice` and `bob` have 100 each.
pub struct Databases {
    /// Where each of them is, and its name there.
    pub places: [(String, String); 2],
    servers: Servers,
}

enum Servers {
    /// One for each database, or the same one for both.
    PostgreSql([Arc<PostgreSql>; 2]),
    Banks(Vec<Bank>),
}

const ACCOUNTS: [(&str, &str); 2] = [("bank_a", "alice"), ("bank_b", "bob")];

impl Databases {
    pub fn new(kind: Kind) -> Databases {
        match kind {
            Kind::PostgreSql => {
                let programs = PostgreSql::find().expect("this test needs PostgreSQL: install it");
                let server = PostgreSql::shared(&programs);
                Databases::on([Arc::clone(&server), server])
            }
            Kind::Banks => {
                let banks = ACCOUNTS.map(|(schema, account)| Bank::start(schema, account));
                let places =
                    [0, 1].map(|n| (banks[n].program.at.clone(), ACCOUNTS[n].0.to_string()));
                Databases {
                    places,
                    servers: Servers::Banks(banks.into()),
                }
            }
        }
    }

    /// New databases on these servers. Two different ones can be killed.
    pub fn on(servers: [Arc<PostgreSql>; 2]) -> Databases {
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let places = [0, 1].map(|n: usize| {
            let ((schema, account), server) = (ACCOUNTS[n], &servers[n]);
            let database = format!("{schema}_{number}");
            Client::connect(&server.at, "postgres").run(&format!("create database {database}"));
            Client::connect(&server.at, &database).run(&format!(
                "create schema {schema}; create table {schema}.accounts (id text primary key, \
                 balance bigint not null check (balance >= 0)); insert into {schema}.accounts values ('{account}', 100)"
            ));
            (server.at.clone(), database)
        });
        Databases {
            places,
            servers: Servers::PostgreSql(servers),
        }
    }

    /// A connection to one of them, without the coordinator.
    pub fn client(&self, number: usize) -> Client {
        let (at, database) = &self.places[number];
        Client::connect(at, database)
    }

    /// `kill -9` of a database's server.
    pub fn kill(&mut self, number: usize) {
        match &mut self.servers {
            Servers::PostgreSql(servers) => {
                let is_own = !Arc::ptr_eq(&servers[0], &servers[1]);
                assert!(is_own, "other tests use the same PostgreSQL");
                servers[number].kill();
            }
            Servers::Banks(banks) => banks[number].program.kill(),
        }
    }

    /// Starts a killed server again, in its place.
    pub fn start_again(&mut self, number: usize) {
        match &mut self.servers {
            Servers::PostgreSql(servers) => servers[number].start_again(),
            Servers::Banks(banks) => {
                let bank = &mut banks[number];
                bank.program = Program::bank(&bank.folder, ACCOUNTS[number].0, &bank.program.at);
            }
        }
    }

    /// What `alice` and `bob` have.
    pub fn balances(&self) -> [i64; 2] {
        [0, 1].map(|number| {
            let (schema, account) = ACCOUNTS[number];
            let sql = format!("select balance from {schema}.accounts where id = '{account}'");
            self.client(number)
                .value(&sql)
                .parse()
                .expect("is a number")
        })
    }

    /// The names of the prepared transactions of one of them.
    pub fn prepared(&self, number: usize) -> Vec<String> {
        let of = match &self.servers {
            Servers::PostgreSql(_) => format!(" where database = '{}'", self.places[number].1),
            Servers::Banks(_) => String::new(),
        };
        let answer = self
            .client(number)
            .run(&format!("select gid from pg_prepared_xacts{of}"));
        answer.rows.into_iter().flatten().collect()
    }
}

/// One of our own banks, with its data in a folder.
struct Bank {
    program: Program,
    folder: TempDir,
}

impl Bank {
    fn start(schema: &str, account: &str) -> Bank {
        let folder = folder();
        let program = Program::bank(&folder, schema, "127.0.0.1:0");
        let row = format!("insert into {schema}.accounts values ('{account}', 100)");
        Client::connect(&program.at, schema).run(&row);
        Bank { program, folder }
    }
}
