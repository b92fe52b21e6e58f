//! Many clients at once: the total never changes, and whoever locks what it reads sees it so.

use crate::client::Client;
use crate::databases::Kind;
use crate::statements::start;
use std::thread;

const CLIENTS: usize = 6;
const TRANSFERS: usize = 20;

fn transfer(client: &mut Client, amount: i64) -> Result<(), String> {
    let run =
        |client: &mut Client, sql: &str| client.ask(sql).map_err(|why| why.sqlstate().to_string());
    let moved = [
        "begin".to_string(),
        format!("update bank_a.accounts set balance = balance - {amount} where id = 'alice'"),
        format!("update bank_b.accounts set balance = balance + {amount} where id = 'bob'"),
        "commit".to_string(),
    ];
    for sql in moved {
        if let Err(why) = run(client, &sql) {
            run(client, "rollback")?;
            return Err(why);
        }
    }
    Ok(())
}

fn the_total_is_the_same_in_every_locked_read(kind: Kind) {
    let (_folder, databases, program, mut reader) = start(kind);
    let moved: i64 = thread::scope(|scope| {
        let clients = (0..CLIENTS).map(|number| {
            let mut client = program.client();
            scope.spawn(move || {
                // Half of them give back what the others take.
                let amount = if number % 2 == 0 { 3 } else { -3 };
                let done = (0..TRANSFERS).map(|_| match transfer(&mut client, amount) {
                    Ok(()) => amount,
                    Err(why) => {
                        // A balance would be negative, or a lock was waited for in a circle.
                        assert!(["23514", "40P01"].contains(&why.as_str()), "{why}");
                        0
                    }
                });
                done.sum::<i64>()
            })
        });
        let clients: Vec<_> = clients.collect();
        while !clients.iter().all(|client| client.is_finished()) {
            reader.run("begin");
            let read = |reader: &mut Client, sql: &str| {
                let value = reader.ask(sql).ok()?.rows.first()?.first()?.clone();
                value.parse::<i64>().ok()
            };
            let a = read(
                &mut reader,
                "select balance from bank_a.accounts where id = 'alice' for share",
            );
            let b = read(
                &mut reader,
                "select balance from bank_b.accounts where id = 'bob' for share",
            );
            if let (Some(a), Some(b)) = (a, b) {
                assert_eq!(a + b, 200);
            }
            reader.run("rollback");
        }
        clients
            .into_iter()
            .map(|client| client.join().expect("no client fails"))
            .sum()
    });
    assert_eq!(databases.balances(), [100 - moved, 100 + moved]);
    assert_eq!([databases.prepared(0), databases.prepared(1)], [[""; 0]; 2]);
}

#[test]
fn the_total_on_postgresql() {
    the_total_is_the_same_in_every_locked_read(Kind::PostgreSql);
}

#[test]
fn the_total_on_banks() {
    the_total_is_the_same_in_every_locked_read(Kind::Banks);
}

#[test]
fn a_row_lock_in_one_database_guards_a_change_in_another() {
    let (_folder, databases, program, _client) = start(Kind::PostgreSql);
    thread::scope(|scope| {
        for mut client in [program.client(), program.client(), program.client()] {
            scope.spawn(move || {
                for _ in 0..50 {
                    client.run("begin; select id from bank_a.accounts for update");
                    let old = client.value("select balance from bank_b.accounts");
                    client.run(&format!("update bank_b.accounts set balance = {old} + 1"));
                    client.run("commit");
                }
            });
        }
    });
    assert_eq!(databases.balances(), [100, 250]);
}
