//! The ledger on PostgreSQL's protocol, with `tokio-postgres`. It talks to `tx-server`, which commits in both banks or in none.
//!
//! Each bank has one table, `accounts (id, balance)`. A receipt is a row at the shop's bank whose balance is the amount, or 0
//! for a voided key. The primary key makes sure that a key is used once.

use super::System;
use super::pool::{Call, Limits, Pool, Refusal};
use services::{
    Account, Bank, Error, Ledger, Posted, Receipt, Result, Transfer, assert_name, async_trait,
};
use std::collections::BTreeMap;
use std::ops::Deref;
use tokio::task::AbortHandle;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Config, NoTls};

pub struct Postgres {
    name: String,
    pool: Pool<Session>,
}

/// A connection that closes its socket when it is dropped, which rolls its transaction back. A dropped `Client` alone would
/// first wait for the answers that are missing.
struct Session {
    client: Client,
    task: AbortHandle,
}

impl Session {
    async fn open(url: &str) -> Result<Session, Refusal> {
        let mut config: Config = url.parse()?;
        // `tx-server` inherits this variable, and asks for the same password as the database.
        if let Some(password) = std::env::var_os("PGPASSWORD") {
            config.password(password.as_encoded_bytes());
        }
        let (client, connection) = config.connect(NoTls).await?;
        let task = tokio::spawn(connection).abort_handle();
        Ok(Session { client, task })
    }
}

impl Deref for Session {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.client
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// The schema of a bank in the run with this name.
pub fn schema(name: &str, bank: Bank) -> String {
    match bank {
        Bank::Buyers => format!("{name}_buyers"),
        Bank::Shop => format!("{name}_shop"),
    }
}

/// The host, the port and the database of a URL.
pub fn place(url: &str) -> &str {
    let place = url.rsplit('@').next().unwrap_or(url);
    place.split('?').next().unwrap_or(place)
}

/// Refuses a database that cannot be a bank. It connects to the database itself, and not to `tx-server`.
pub async fn check(url: &str, limits: &Limits) -> Result<()> {
    let pool = Pool::new(place(url), limits);
    let (client, call) = pool.begin(Session::open(url)).await?;
    let sql = "select current_setting('server_version'), current_setting('transaction_read_only')::bool, \
               current_setting('max_prepared_transactions')::int, has_database_privilege(current_database(), 'create')";
    let row = call.answer(client.query_typed_one(sql, &[])).await?;
    pool.require_version(System::Postgres, row.get(0))?;
    let why =
        "it is a standby, or has default_transaction_read_only: use a database that accepts writes";
    pool.require(!row.get::<_, bool>(1), why)?;
    // The default is 0, and a payment prepares a transaction in each bank.
    let allowed: i32 = row.get(2);
    let why = format!(
        "it has max_prepared_transactions = {allowed}, but two-phase commit needs more: set it to 64, and restart the server"
    );
    pool.require(allowed >= 2, &why)?;
    pool.require(
        row.get(3),
        "the user may not create schemas: grant CREATE on the database",
    )
}

/// A row of a bank's table.
struct Row {
    table: String,
    id: String,
}

impl Row {
    /// Runs a statement whose parameters are this row's id and `amount`, and returns the number of changed rows.
    async fn change(
        &self,
        client: &Client,
        sql: &str,
        amount: i64,
    ) -> Result<u64, tokio_postgres::Error> {
        let sql = sql.replace("TABLE", &self.table);
        let (id, amount) = ((&self.id as _, Type::TEXT), (&amount as _, Type::INT8));
        client.execute_typed(&sql, &[id, amount]).await
    }

    async fn balance(&self, client: &Client) -> Result<Option<i64>, tokio_postgres::Error> {
        let sql = format!("select balance from {} where id = $1", self.table);
        let rows = client.query_typed(&sql, &[(&self.id, Type::TEXT)]).await?;
        rows.first().map(|row| row.try_get(0)).transpose()
    }
}

const INSERT: &str = "insert into TABLE (id, balance) values ($1, $2) on conflict do nothing";
const ADD: &str = "update TABLE set balance = balance + $2 where id = $1";

impl Postgres {
    pub(super) fn new(name: &str, address: &str, limits: &Limits) -> Postgres {
        let (name, pool) = (name.into(), Pool::new(address, limits));
        Postgres { name, pool }
    }

    async fn connect(&self) -> Result<Session, Refusal> {
        Session::open(&format!("postgres://shop@{}/ledger", self.pool.address())).await
    }

    fn row(&self, bank: Bank, kind: &str, name: &str) -> Row {
        assert_name(name);
        Row {
            table: format!("{}.accounts", schema(&self.name, bank)),
            id: format!("{kind} {name}"),
        }
    }

    fn account(&self, account: &Account) -> Row {
        self.row(account.bank, "account", &account.name)
    }

    fn key(&self, key: &str) -> Row {
        self.row(Bank::Shop, "key", key)
    }

    /// The statements of a transfer, without its commit.
    async fn transfer(
        &self,
        client: &Client,
        key: &Row,
        transfer: &Transfer,
    ) -> Result<Posted, tokio_postgres::Error> {
        let amount = i64::from(transfer.amount);
        client.batch_execute("begin").await?;
        if key.change(client, INSERT, amount).await? == 0 {
            return Ok(Posted::Before);
        }
        // All transfers lock their rows in the same order, because no bank could see a deadlock across both.
        let mut changes = [(&transfer.from, -amount), (&transfer.to, amount)];
        changes.sort();
        for (account, amount) in changes {
            match self.account(account).change(client, ADD, amount).await {
                Ok(1) => {}
                Err(why) if why.code() != Some(&SqlState::CHECK_VIOLATION) => return Err(why),
                _ => return Ok(Posted::Refused),
            }
        }
        Ok(Posted::Now)
    }

    async fn read(&self, row: Row) -> Result<Option<i64>> {
        let (client, call) = self.pool.begin(self.connect()).await?;
        let balance = call.answer(row.balance(&client)).await?;
        call.end(client, balance)
    }

    /// The balance of each account at a bank, by its name. It takes locks, so it waits for a transfer that is prepared here,
    /// and that a caller may already know as committed.
    pub async fn balances(&self, bank: Bank) -> Result<BTreeMap<String, i64>> {
        let schema = schema(&self.name, bank);
        let sql = format!("select id, balance from {schema}.accounts for share");
        let (client, call) = self.pool.begin(self.connect()).await?;
        let rows = call.answer(client.query_typed(&sql, &[])).await?;
        let accounts = rows.iter().filter_map(|row| {
            let name = row.get::<_, &str>(0).strip_prefix("account ")?;
            Some((name.into(), row.get(1)))
        });
        call.end(client, accounts.collect())
    }

    /// Runs statements at both banks, with the bank's schema in the place of `SCHEMA_NAME`.
    async fn at_both_banks(&self, statements: [&str; 2]) -> Result<()> {
        let (client, call) = self.pool.begin(self.connect()).await?;
        for bank in [Bank::Buyers, Bank::Shop] {
            for sql in statements {
                let sql = sql.replace("SCHEMA_NAME", &schema(&self.name, bank));
                call.answer(client.batch_execute(&sql)).await?;
            }
        }
        call.end(client, ())
    }

    /// Creates this run's schemas and tables.
    pub async fn create(&self) -> Result<()> {
        let table = "create table if not exists SCHEMA_NAME.accounts \
                     (id text primary key, balance bigint not null check (balance >= 0))";
        let schema = "create schema if not exists SCHEMA_NAME";
        self.at_both_banks([schema, table]).await
    }

    /// Drops them. It fails rather than drop anything else that was put there.
    pub async fn remove(&self) -> Result<()> {
        let table = "drop table if exists SCHEMA_NAME.accounts";
        let schema = "drop schema if exists SCHEMA_NAME";
        self.at_both_banks([table, schema]).await
    }
}

fn receipt(balance: i64) -> Receipt {
    match u32::try_from(balance) {
        Ok(amount @ 1..) => Receipt::Paid(amount),
        _ => Receipt::Void,
    }
}

/// Inserts a row unless it exists, and returns whether it did.
async fn insert(
    call: &Call<'_, Session>,
    client: &Client,
    row: &Row,
    balance: u32,
) -> Result<bool> {
    let inserted = call.answer(row.change(client, INSERT, balance.into()));
    Ok(inserted.await? == 1)
}

#[async_trait]
impl Ledger for Postgres {
    async fn post(&self, key: &str, transfer: &Transfer) -> Result<Posted> {
        transfer.assert_valid();
        let key = self.key(key);
        let (client, call) = self.pool.begin(self.connect()).await?;
        // A transaction whose commit is never sent cannot take effect.
        let posted = call.answer(self.transfer(&client, &key, transfer)).await;
        let posted = posted.map_err(|_| Error::NotDone)?;
        let end = match posted {
            Posted::Now => "commit",
            Posted::Before | Posted::Refused => "rollback",
        };
        call.answer(client.batch_execute(end)).await?;
        call.end(client, posted)
    }

    async fn void(&self, key: &str) -> Result<Receipt> {
        let key = self.key(key);
        let (client, call) = self.pool.begin(self.connect()).await?;
        if insert(&call, &client, &key, 0).await? {
            return call.end(client, Receipt::Void);
        }
        match call.answer(key.balance(&client)).await? {
            Some(balance) => call.end(client, receipt(balance)),
            None => Err(call.unexpected(format!("{} has vanished", key.id))),
        }
    }

    async fn receipt(&self, key: &str) -> Result<Option<Receipt>> {
        Ok(self.read(self.key(key)).await?.map(receipt))
    }

    async fn open(&self, account: &Account, balance: u32) -> Result<bool> {
        let row = self.account(account);
        let (client, call) = self.pool.begin(self.connect()).await?;
        let opened = insert(&call, &client, &row, balance).await?;
        call.end(client, opened)
    }

    async fn balance(&self, account: &Account) -> Result<Option<u64>> {
        let balance = self.read(self.account(account)).await?;
        Ok(balance.map(i64::unsigned_abs))
    }
}
