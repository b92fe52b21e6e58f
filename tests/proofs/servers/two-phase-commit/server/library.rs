//! `bank-server` with a client library that programs use.

use crate::bank::{paused, server, stream};
use tokio::task::spawn_local;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Config, NoTls};
use tx_server::bank::Server;

async fn connect(server: &Server) -> Client {
    let mut config = Config::new();
    config.user("postgres").dbname("bank");
    let (client, connection) = config
        .connect_raw(stream(server), NoTls)
        .await
        .expect("a session begins");
    spawn_local(async move { connection.await.expect("the session ends in order") });
    client
}

const PAY: &str = "update accounts set balance = balance + $1 where id = $2";

#[test]
fn a_program_transfers_money() {
    paused(async {
        let server = server();
        let mut client = connect(&server).await;
        let transfer = client.transaction().await.expect("it begins");
        for (amount, id) in [(-30_i64, "alice"), (30, "bob")] {
            let changed = transfer.execute(PAY, &[&amount, &id]).await;
            assert_eq!(changed.expect("there is enough"), 1);
        }
        transfer.commit().await.expect("it is committed");

        let transfer = client.transaction().await.expect("it begins");
        let why = transfer.execute(PAY, &[&-1000_i64, &"alice"]).await;
        let why = why.expect_err("there is not enough");
        assert_eq!(why.code(), Some(&SqlState::CHECK_VIOLATION));
        drop(transfer);

        let rows = "select id, balance from accounts where balance > $1 order by id";
        let rows = client.query(rows, &[&0_i64]).await.expect("it reads");
        let rows: Vec<(String, i64)> = rows.iter().map(|row| (row.get(0), row.get(1))).collect();
        assert_eq!(rows, [("alice".into(), 70), ("bob".into(), 80)]);
    });
}

#[test]
fn a_program_ends_a_prepared_transaction_of_another_session() {
    paused(async {
        let server = server();
        let first = connect(&server).await;
        let work =
            "begin; update accounts set balance = 0 where id = 'bob'; prepare transaction 'x'";
        first.batch_execute(work).await.expect("it is prepared");
        drop(first);
        let second = connect(&server).await;
        let all = "select gid, owner, prepared::text from pg_prepared_xacts where database = $1";
        let one = second
            .query_one(all, &[&"bank"])
            .await
            .expect("it is there");
        let (gid, owner, prepared): (&str, &str, &str) = (one.get(0), one.get(1), one.get(2));
        assert_eq!((gid, owner), ("x", "postgres"));
        assert!(prepared.ends_with("+00"), "{prepared}");
        second
            .batch_execute("commit prepared 'x'")
            .await
            .expect("it ends");
        let why = second.batch_execute("commit prepared 'x'").await;
        let why = why.expect_err("it has ended");
        assert_eq!(why.code(), Some(&SqlState::UNDEFINED_OBJECT));
        let sum = "select sum(balance)::bigint from accounts";
        let sum: i64 = second.query_one(sum, &[]).await.expect("it reads").get(0);
        assert_eq!(sum, 100);
    });
}
