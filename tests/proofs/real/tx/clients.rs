//! PostgreSQL's clients, each with a transfer, one that is rolled back, and one that is refused.

use super::target::{KINDS, Target};
use crate::block_on::block_on;
use crate::outcome::{Checked, Outcome, ensure, fail};
use crate::tools::{install, text, tool, workplace};
use crate::tx::postgres::{self, GET_POSTGRES};
use std::io::Write;
use std::process::{Command, Stdio};
use tokio_postgres::{NoTls, error::SqlState};

/// Runs a check on each kind of server, and returns what it said last.
fn on_each(balance: i64, check: impl Fn(&Target) -> Checked) -> Checked {
    let mut said = String::new();
    for kind in KINDS {
        let target = Target::start(kind, balance)?;
        let named = |why| match why {
            Outcome::Failed(why) => Outcome::Failed(format!("on {kind:?}: {why}")),
            other => other,
        };
        said = check(&target).map_err(named)?;
        target.is_whole(2 * balance).map_err(named)?;
    }
    Ok(said)
}

/// Runs a client's program.
fn program(command: &mut Command, target: &Target) -> Checked {
    let output = tool(command.args(target.words()), "")?;
    match output.status.success() {
        true => Ok(text(&output.stdout)),
        false => fail(format!("{} {}", text(&output.stdout), text(&output.stderr))),
    }
}

/// What is typed, and what psql prints. A and B stand for the tables.
const SESSION: &str = "\
begin;                                                        BEGIN
update A set balance = balance - 10 where id = 'ann';         UPDATE 1
update B set balance = balance + 10 where id = 'ben';         UPDATE 1
commit;                                                       COMMIT
select balance from A where id = 'ann';                       90
select balance from B where id = 'ben';                       110
begin;                                                        BEGIN
update A set balance = balance - 10 where id = 'ann';         UPDATE 1
rollback;                                                     ROLLBACK
begin;                                                        BEGIN
update A set balance = balance - 1000 where id = 'ann';       ERROR:  23514
select balance from A where id = 'ann';                       ERROR:  25P02
rollback;                                                     ROLLBACK
select balance from A where id = 'ann';                       90
insert into A (id, balance) values ('eve', 5);                INSERT 0 1
delete from A where id = 'eve';                               DELETE 1
select count(*) from A where id = 'eve';                      0
";

/// A session by hand.
pub fn psql() -> Checked {
    on_each(100, |target| {
        let steps = SESSION.lines().filter_map(|line| line.split_once(";  "));
        let (typed, printed): (Vec<&str>, Vec<&str>) =
            steps.map(|(sql, said)| (sql, said.trim())).unzip();
        let sql = typed.join(";\n") + ";\n";
        let sql = sql.replace(" A ", &format!(" {} ", target.anns));
        let sql = sql.replace(" B ", &format!(" {} ", target.bens));
        let mut command = postgres::client("psql")?;
        command.args([
            "-X",
            "-A",
            "-t",
            "-v",
            "VERBOSITY=sqlstate",
            "-d",
            &target.place.url(),
        ]);
        let child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn();
        let mut child = child.map_err(|_| Outcome::not_run("psql", GET_POSTGRES))?;
        if let Some(mut input) = child.stdin.take() {
            input.write_all(sql.as_bytes())?;
        }
        let output = child.wait_with_output()?;
        let said = String::from_utf8_lossy(&output.stdout);
        let (errors, right): (Vec<&str>, Vec<&str>) =
            printed.iter().partition(|line| line.starts_with("ERROR"));
        ensure(said.lines().eq(right.iter().copied()), || {
            format!("psql printed {said:?}")
        })?;
        let refused = String::from_utf8_lossy(&output.stderr);
        ensure(refused.lines().eq(errors.iter().copied()), || {
            format!("psql complained {refused:?}")
        })?;
        Ok(format!("{} statements", typed.len()))
    })
}

/// Transfers from several clients at once, in each of its modes.
pub fn pgbench() -> Checked {
    const CLIENTS: usize = 4;
    const TRANSFERS: usize = 25;
    on_each(1_000_000, |target| {
        let Target { anns, bens, .. } = target;
        let folder = crate::servers::Folder::new()?;
        let script = folder.path().join("transfer.sql");
        let moved = [(anns, '-', "ann"), (bens, '+', "ben")].map(|(table, sign, account)| {
            format!("update {table} set balance = balance {sign} :amount where id = '{account}';\n")
        });
        let transfer = format!(
            "\\set amount random(1, 100)\nbegin;\n{}commit;\n",
            moved.concat()
        );
        std::fs::write(&script, transfer)?;
        for mode in ["simple", "extended", "prepared"] {
            let mut command = postgres::client("pgbench")?;
            command.args([
                "-n",
                "-M",
                mode,
                "-c",
                &CLIENTS.to_string(),
                "-t",
                &TRANSFERS.to_string(),
            ]);
            command.arg("-f").arg(&script).arg(target.place.url());
            let output = tool(&mut command, GET_POSTGRES)?;
            let said = String::from_utf8_lossy(&output.stdout);
            let all = CLIENTS * TRANSFERS;
            ensure(
                output.status.success() && said.contains(&format!("processed: {all}/{all}\n")),
                || format!("-M {mode}: {said} {}", text(&output.stderr)),
            )?;
        }
        Ok(format!("{CLIENTS} clients, simple, extended and prepared"))
    })
}

/// psycopg for Python.
pub fn psycopg() -> Checked {
    let place = workplace("postgres-python")?;
    let get = "install Python 3 with venv and pip, and let pip reach a registry";
    let pip = place.join("venv/bin/pip");
    if !pip.exists() {
        let mut venv = Command::new("python3");
        install(
            venv.args(["-m", "venv", "venv"]).current_dir(&place),
            "Python's venv",
            get,
        )?;
    }
    let mut packages = Command::new(pip);
    packages.args(["install", "--quiet", "-r", "requirements.txt"]);
    install(packages.current_dir(&place), "psycopg", get)?;
    on_each(100, |target| {
        let mut command = Command::new(place.join("venv/bin/python"));
        program(command.arg("check.py").current_dir(&place), target)
    })
}

fn go(library: &str) -> Checked {
    let place = workplace("postgres-go")?;
    let get = "install Go 1.27, and let it reach a module proxy";
    let mut build = Command::new("go");
    install(
        build
            .args(["build", "-o", "check", "."])
            .current_dir(&place),
        library,
        get,
    )?;
    on_each(100, |target| {
        program(Command::new(place.join("check")).arg(library), target)
    })
}

/// pgx for Go.
pub fn pgx() -> Checked {
    go("pgx")
}

/// lib/pq for Go.
pub fn pq() -> Checked {
    go("pq")
}

/// PostgreSQL's driver for Java.
pub fn jdbc() -> Checked {
    let place = workplace("postgres-java")?;
    let get = "install a JDK (25 or newer) and Maven, and let Maven reach a registry";
    if !place.join("lib").exists() {
        let mut packages = Command::new("mvn");
        packages.args([
            "-q",
            "dependency:copy-dependencies",
            "-DoutputDirectory=lib",
        ]);
        install(
            packages.current_dir(&place),
            "PostgreSQL's JDBC driver",
            get,
        )?;
    }
    on_each(100, |target| {
        let mut command = Command::new("java");
        program(
            command
                .args(["-cp", "lib/*", "Check.java"])
                .current_dir(&place),
            target,
        )
    })
}

/// The crate `tokio-postgres`.
pub fn crate_client() -> Checked {
    on_each(100, |target| block_on(transfers(target)))
}

async fn transfers(target: &Target) -> Checked {
    let (mut client, connection) = tokio_postgres::connect(&target.place.url(), NoTls).await?;
    tokio::task::spawn_local(connection);
    let Target { anns, bens, .. } = target;
    let take = format!("update {anns} set balance = balance - $1 where id = $2");
    let give = format!("update {bens} set balance = balance + $1 where id = $2");
    for (amount, commit) in [(10_i64, true), (10, false), (1000, false)] {
        let transaction = client.transaction().await?;
        let taken = transaction.execute(&take, &[&amount, &"ann"]).await;
        if amount == 1000 {
            let code = taken.err().and_then(|why| why.code().cloned());
            ensure(code == Some(SqlState::CHECK_VIOLATION), || {
                format!("moving too much: {code:?}")
            })?;
            continue;
        }
        let given = transaction.execute(&give, &[&amount, &"ben"]).await?;
        ensure((taken?, given) == (1, 1), || {
            "not one row has changed".into()
        })?;
        if commit {
            transaction.commit().await?;
        }
    }
    for (table, account, expected) in [(anns, "ann", 90_i64), (bens, "ben", 110)] {
        let select = format!("select balance from {table} where id = $1");
        let balance: i64 = client.query_one(&select, &[&account]).await?.get(0);
        ensure(balance == expected, || {
            format!("{account} has {balance}, and not {expected}")
        })?;
    }
    Ok("a transfer, one rolled back, one refused".into())
}
