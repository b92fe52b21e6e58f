//! `kill -9` of the coordinator and of databases, at any moment while clients transfer money. Afterwards all transfers are
//! there in both databases or in neither, nothing is prepared, and no client was told a wrong outcome.

use super::target::SCHEMAS;
use super::victims::Victims;
use crate::block_on::block_on;
use crate::draw::Draw;
use crate::locked::locked;
use crate::outcome::{Checked, Outcome, ensure, fail};
use crate::tx::postgres;
use crate::tx::sql::{Client, Place, SqlError};
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

/// So many rounds kill each server alone, each pair, and all of them.
pub const EACH_ONCE: usize = (1 << Victims::COUNT) - 1;
const CLIENTS: usize = 4;
/// What each client's account has at each bank.
const BALANCE: i64 = 1_000_000;
/// Nothing takes longer, or something is wrong.
const PATIENCE: Duration = Duration::from_secs(60);

/// What clients know of their transfers: each identifier, with whether it is committed; `None` if the answer was lost.
struct Told {
    place: Mutex<Place>,
    transfers: Mutex<BTreeMap<String, Option<bool>>>,
    committed: AtomicU64,
    ends: AtomicBool,
}

/// Kills so often, over two PostgreSQL and then over two `bank-server`.
pub fn rounds(rounds: usize) -> Checked {
    let mut said = Vec::new();
    let postgres = format!("PostgreSQL {}", postgres::version()?);
    for (ours, name) in [(false, postgres.as_str()), (true, "bank-server")] {
        let text = over(ours, rounds).map_err(|why| match why {
            Outcome::Failed(why) => Outcome::Failed(format!("over {name}: {why}")),
            other => other,
        })?;
        said.push(format!("over {name} {text}"));
    }
    Ok(format!(
        "{rounds} kills each; {}; no outcome was wrong",
        said.join(", ")
    ))
}

fn over(ours: bool, rounds: usize) -> Checked {
    let mut victims = Victims::start(ours)?;
    for (database, schema) in SCHEMAS.iter().enumerate() {
        for client in 0..CLIENTS {
            let row = format!("values ('c{client}', {BALANCE})");
            let sql = format!("insert into {schema}.accounts (id, balance) {row}");
            victims.ask(database, &sql)?;
        }
    }
    let told = Told {
        place: Mutex::new(victims.place()),
        transfers: Mutex::default(),
        committed: AtomicU64::new(0),
        ends: AtomicBool::new(false),
    };
    scope(|scope| {
        for client in 0..CLIENTS {
            let told = &told;
            scope.spawn(move || block_on(transfer_until_the_end(client, told)));
        }
        let killed = kill_again_and_again(&mut victims, &told, rounds);
        told.ends.store(true, Relaxed);
        if killed.is_err() {
            // A client may wait for an answer that never comes.
            victims.kill(Victims::COUNT - 1)?;
        }
        killed
    })?;
    judge(&victims, &told)
}

fn kill_again_and_again(victims: &mut Victims, told: &Told, rounds: usize) -> Result<(), Outcome> {
    let mut draw = Draw::new(21);
    for round in 0..rounds {
        let (goal, started) = (told.committed.load(Relaxed) + 20, Instant::now());
        while told.committed.load(Relaxed) < goal {
            ensure(started.elapsed() < PATIENCE, || {
                format!("after {round} kills, no 20 transfers were committed in {PATIENCE:?}")
            })?;
            sleep(Duration::from_millis(1));
        }
        sleep(Duration::from_micros(draw.below(30_000)));
        // Each bit is a server.
        let chosen = 1 + round % EACH_ONCE;
        let chosen = (0..Victims::COUNT).filter(|victim| chosen & (1 << victim) != 0);
        for victim in chosen.clone() {
            victims.kill(victim)?;
        }
        sleep(Duration::from_micros(draw.below(100_000)));
        for victim in chosen {
            victims.start_again(victim)?;
        }
        *locked(&told.place) = victims.place();
    }
    Ok(())
}

/// Moves 1 from the first bank to the second one again and again, on a new connection where the old one has ended.
async fn transfer_until_the_end(client: usize, told: &Told) {
    while !told.ends.load(Relaxed) {
        let place = locked(&told.place).clone();
        let Ok(mut connection) = Client::connect(&place).await else {
            tokio::time::sleep(Duration::from_millis(5)).await;
            continue;
        };
        while !told.ends.load(Relaxed) && !connection.has_ended() {
            let Ok(id) = transfer(&mut connection, client).await else {
                break;
            };
            let outcome = match connection.run("commit").await {
                Ok(answer) => Some(answer.tag == "COMMIT"),
                Err(SqlError::Refused(..)) if !connection.has_ended() => Some(false),
                Err(_) => None,
            };
            told.committed
                .fetch_add(u64::from(outcome == Some(true)), Relaxed);
            locked(&told.transfers).insert(id, outcome);
        }
    }
}

/// All of a transfer but its commit. Returns its identifier.
async fn transfer(connection: &mut Client, client: usize) -> Result<String, SqlError> {
    connection.run("begin").await?;
    let id = connection.run("select tx_id()").await?;
    for (schema, sign) in SCHEMAS.iter().zip(['-', '+']) {
        let change = format!("set balance = balance {sign} 1 where id = 'c{client}'");
        connection
            .run(&format!("update {schema}.accounts {change}"))
            .await?;
    }
    Ok(id.rows.concat().concat())
}

/// Compares what clients were told with what the coordinator says, and that with the balances.
fn judge(victims: &Victims, told: &Told) -> Checked {
    let started = Instant::now();
    for (database, schema) in SCHEMAS.iter().enumerate() {
        loop {
            let prepared = victims.ask(database, "select gid from pg_prepared_xacts")?;
            if prepared.rows.is_empty() {
                break;
            }
            ensure(started.elapsed() < PATIENCE, || {
                format!("still prepared at {schema}: {:?}", prepared.rows)
            })?;
            sleep(Duration::from_millis(10));
        }
    }
    let transfers = locked(&told.transfers);
    let (mut moved, mut lost) = (0, 0);
    block_on(async {
        let mut client = Client::connect(&victims.place()).await?;
        for (id, outcome) in transfers.iter() {
            let answer = client.run(&format!("select tx_outcome('{id}')")).await?;
            let committed = match answer.rows.concat().concat().as_str() {
                "committed" => true,
                "aborted" => false,
                other => return fail(format!("transfer {id} is {other:?}")),
            };
            ensure(outcome.is_none_or(|outcome| outcome == committed), || {
                format!("a client was told {outcome:?} of {id}, and committed is {committed}")
            })?;
            moved += i64::from(committed);
            lost += usize::from(outcome.is_none());
        }
        Ok(())
    })?;
    for (database, sign) in [(0, -1), (1, 1)] {
        let schema = SCHEMAS[database];
        let sum = format!("select sum(balance)::bigint from {schema}.accounts");
        let sum = victims.ask(database, &sum)?.rows.concat().concat();
        let right = BALANCE * CLIENTS as i64 + sign * moved;
        ensure(sum == right.to_string(), || {
            format!("{schema} has {sum}, and not {right}")
        })?;
    }
    let all = transfers.len();
    Ok(format!(
        "{moved} of {all} transfers committed, {lost} answers lost"
    ))
}
