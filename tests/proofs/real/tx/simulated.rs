//! The lab's simulated database beside a real one: the same statements, the same answers and errors.

use crate::block_on::block_on;
use crate::draw::Draw;
use crate::outcome::{Checked, Outcome, ensure, fail};
use crate::tx::postgres::Postgres;
use crate::tx::solution::dist_commit::{
    Action, Database, DatabaseConfig, Gid, LOCK_NOT_AVAILABLE, Msg, Query, Session, SqlResult,
    Statement,
};
use crate::tx::solution::queries::{Connections, NO_ROW};
use crate::tx::sql::Client;
use node::Addr;
use node::shell::{Shell, ShellConfig};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

const SERVER: Addr = Addr(12);
/// The drivers, each with a database of its own on the same server, and the accounts that it asks for. The last one does not
/// exist at the start.
const DRIVERS: [(Addr, &str, [&str; 3]); 2] = [
    (Addr(2), "bank_a", ["ann", "amy", "alf"]),
    (Addr(3), "bank_b", ["ben", "bob", "bea"]),
];
/// The balance of an account at the start.
const START: i64 = 10;
/// How many sequences of questions, and how long each is.
const SEQUENCES: u64 = 40;
const QUESTIONS: usize = 40;

/// How many answers of each kind there were.
type Kinds = BTreeMap<String, usize>;

/// Both databases, as their drivers see them.
struct Both {
    simulated: Shell<Database>,
    answers: mpsc::UnboundedReceiver<Msg>,
    real: [Connections; 2],
}

/// Asks both the same, at random, and compares each answer.
pub fn same() -> Checked {
    let postgres = Postgres::start(DRIVERS[0].1, &["fsync=off"])?;
    postgres.create(DRIVERS[1].1)?;
    let mut kinds = Kinds::new();
    for seed in 0..SEQUENCES {
        block_on(async {
            let mut both = Both::new(&postgres).await?;
            both.compare(&mut Draw::new(seed), &mut kinds).await
        })?;
    }
    let kinds: Vec<String> = kinds
        .iter()
        .map(|(kind, count)| format!("{kind} {count}"))
        .collect();
    Ok(format!("the same answers: {}", kinds.join(", ")))
}

impl Both {
    async fn new(postgres: &Postgres) -> Result<Both, Outcome> {
        for (_, database, accounts) in DRIVERS {
            let mut client = Client::connect(&postgres.place(database)).await?;
            let left = client
                .run("select gid from pg_prepared_xacts where database = current_database()")
                .await?;
            for name in left.rows.into_iter().flatten() {
                client.run(&format!("rollback prepared '{name}'")).await?;
            }
            client.run("drop table if exists accounts").await?;
            client.run("create table accounts (id text primary key, balance bigint check (balance >= 0))").await?;
            for account in &accounts[..2] {
                client
                    .run(&format!(
                        "insert into accounts values ('{account}', {START})"
                    ))
                    .await?;
            }
        }
        let config = DatabaseConfig {
            accounts: DRIVERS
                .iter()
                .flat_map(|(.., all)| &all[..2])
                .map(|name| ((*name).into(), START))
                .collect(),
            connections: DRIVERS
                .iter()
                .map(|(driver, database, _)| (*driver, (*database).into()))
                .collect(),
            idle: Duration::from_secs(60),
        };
        let (send, answers) = mpsc::unbounded_channel();
        let simulated = Shell::boot(ShellConfig::new(SERVER), Arc::new(config))?;
        for (driver, ..) in DRIVERS {
            let send = send.clone();
            simulated.route(driver, move |msg| drop(send.send(msg)));
        }
        let real =
            DRIVERS.map(|(_, database, _)| Connections::new(postgres.place(database), "10ms"));
        Ok(Both {
            simulated,
            answers,
            real,
        })
    }

    async fn compare(&mut self, draw: &mut Draw, kinds: &mut Kinds) -> Result<(), Outcome> {
        let mut story = Vec::new();
        for _ in 0..QUESTIONS {
            let driver = draw.below(2) as usize;
            let (session, query) = question(draw, driver);
            let mut answer = self.ask(driver, session, &query, &mut story, kinds).await?;
            // The driver ends a transaction at once if a statement fails. Here it sometimes asks once more.
            let missing = answer == SqlResult::Error(NO_ROW.into());
            let failed = matches!((&query, &answer), (Query::Run(_), SqlResult::Error(_)));
            if failed && !missing && draw.below(2) == 0 {
                let (_, mut again) = question(draw, driver);
                if !matches!(again, Query::Run(_)) {
                    again = Query::Prepare("shop:failed".into());
                }
                answer = self.ask(driver, session, &again, &mut story, kinds).await?;
            }
            if failed && matches!(answer, SqlResult::Error(_)) {
                self.ask(driver, session, &Query::Rollback, &mut story, kinds)
                    .await?;
            }
        }
        Ok(())
    }

    /// Asks both databases, and fails unless they answer the same.
    async fn ask(
        &mut self,
        driver: usize,
        session: Session,
        query: &Query,
        story: &mut Vec<String>,
        kinds: &mut Kinds,
    ) -> Result<SqlResult, Outcome> {
        self.simulated
            .deliver(DRIVERS[driver].0, Msg::Query(session, query.clone()));
        let Some(Msg::Result(.., simulated)) = self.answers.recv().await else {
            return fail(format!("the simulated database does not answer {query:?}"));
        };
        let real = self.real[driver].ask(session, query).await;
        story.push(format!(
            "{} {session:?}: {query:?} → {real:?}",
            DRIVERS[driver].1
        ));
        let kind = match &real {
            SqlResult::Tag(text) | SqlResult::Error(text) => text.clone(),
            SqlResult::Row(_) => "rows".into(),
            SqlResult::Prepared(_) => "names".into(),
            SqlResult::Lost => return fail("the connection to PostgreSQL broke"),
        };
        *kinds.entry(kind).or_default() += 1;
        // PostgreSQL waits for a locked row before it looks whether the new balance is allowed. The driver rolls back either way.
        let is_locked = real == SqlResult::Error(LOCK_NOT_AVAILABLE.into());
        if is_locked && matches!(simulated, SqlResult::Error(_)) {
            return Ok(real);
        }
        ensure(simulated == real, || {
            format!(
                "the simulated database answers {simulated:?}, PostgreSQL as in the last line:\n{}",
                story.join("\n")
            )
        })?;
        Ok(real)
    }
}

/// What a driver might ask, and on which session.
fn question(draw: &mut Draw, driver: usize) -> (Session, Query) {
    let gid = Gid {
        epoch: 1,
        seq: draw.below(3) as u32,
        coordinator: Addr(1),
    };
    let name = format!("shop:{}", draw.below(4));
    let session = Session::Of(gid);
    match draw.below(16) {
        0 => (session, Query::Rollback),
        1 | 2 => (session, Query::Prepare(name)),
        3 | 4 => (Session::Control, Query::CommitPrepared(name)),
        5 => (Session::Control, Query::RollbackPrepared(name)),
        6 => (Session::Control, Query::PreparedXacts),
        _ => {
            let account = DRIVERS[driver].2[draw.below(3) as usize].into();
            let amount = draw.below(9) as i64;
            let action = match draw.below(10) {
                0 | 1 => Action::Read,
                2 | 3 => Action::Share,
                4 => Action::Set(amount - 1),
                5 => Action::Open(amount),
                6 => Action::Close,
                7 => Action::Add(i64::MAX),
                _ => Action::Add(amount - 5),
            };
            (session, Query::Run(Statement { account, action }))
        }
    }
}
