//! First contact: moves 10 from one PostgreSQL database to another one, with prepared transactions.
//!
//! Start two databases with `cargo run -p real -- two-phase-commit databases`, then
//! `cargo run -p real --example first_contact_two_phase_commit -- URL URL` with the addresses that it prints.

use std::error::Error;
use tokio_postgres::{Client, NoTls};

// ANCHOR: main
#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let urls: Vec<String> = std::env::args().skip(1).collect();
    let [url_a, url_b] = &urls[..] else {
        return Err("name two databases: postgres://USER@HOST:PORT/DATABASE, twice".into());
    };
    let bank_a = open(url_a, "ann").await?;
    let bank_b = open(url_b, "ben").await?;

    // The work. Each database has its own transaction, which no other client can see yet.
    run(&bank_a, "begin; update accounts set balance = balance - 10").await?;
    run(&bank_b, "begin; update accounts set balance = balance + 10").await?;

    // Phase 1: each database promises that it can commit. It keeps the promise even if it crashes.
    run(&bank_a, "prepare transaction 'transfer-1a'").await?;
    run(&bank_b, "prepare transaction 'transfer-1b'").await?;
    println!("both have promised");

    // Phase 2. If this program ends before both lines are done, someone must do the rest.
    run(&bank_a, "commit prepared 'transfer-1a'").await?;
    run(&bank_b, "commit prepared 'transfer-1b'").await?;

    println!("bank_a: {}", account(&bank_a).await?);
    println!("bank_b: {}", account(&bank_b).await?);
    Ok(())
}
// ANCHOR_END: main

/// Connects, and gives the database its only account, with 100.
async fn open(url: &str, account: &str) -> Result<Client, tokio_postgres::Error> {
    let (client, connection) = tokio_postgres::connect(url, NoTls).await?;
    // It carries the client's messages until the client is dropped.
    tokio::spawn(connection);
    let table = "drop table if exists accounts; create table accounts (id text, balance bigint)";
    run(&client, table).await?;
    let insert = "insert into accounts values ($1, 100)";
    client.execute(insert, &[&account]).await?;
    Ok(client)
}

async fn run(bank: &Client, sql: &str) -> Result<(), tokio_postgres::Error> {
    bank.batch_execute(sql).await
}

/// What the account has, such as `ann has 90`.
async fn account(bank: &Client) -> Result<String, tokio_postgres::Error> {
    let sql = "select id || ' has ' || balance from accounts";
    Ok(bank.query_one(sql, &[]).await?.get(0))
}
