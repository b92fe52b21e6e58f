//! `tx-server` over two PostgreSQL databases serves a statement as one PostgreSQL does, or refuses it with 0A000.

use super::target;
use crate::block_on::block_on;
use crate::outcome::{Checked, Outcome, ensure, fail};
use crate::tx::sql::{Client, Place, SqlError};

/// Scripts with a title and an empty line behind each. A line is `WHO: SQL => ANSWER`.
///
/// `tx` is a new session of `tx-server` for each script; `a` and `b` are the databases themselves. The answer is the first
/// value, the command tag if there is none, or the SQLSTATE. A line without an answer must succeed.
const SCRIPTS: &str = include_str!("statements.txt");

/// Runs all scripts.
pub fn served_or_refused() -> Checked {
    let (front, places) = target::tx()?;
    let scripts = SCRIPTS.split("\n\n");
    for script in scripts.clone() {
        block_on(run(script, &front.place, &places))?;
    }
    Ok(format!("{} scripts", scripts.count()))
}

/// Runs one script. Ann has 100 in the first database when it begins, and Ben has 100 in the second one.
async fn run(script: &str, front: &Place, places: &[Place; 2]) -> Result<(), Outcome> {
    let mut a = Client::connect(&places[0]).await?;
    let mut b = Client::connect(&places[1]).await?;
    a.run("truncate bank_a.accounts; insert into bank_a.accounts values ('ann', 100)")
        .await?;
    b.run("truncate bank_b.accounts; insert into bank_b.accounts values ('ben', 100)")
        .await?;
    let mut session = None;
    let (title, steps) = script.split_once('\n').unwrap_or_default();
    for line in steps.lines() {
        let (step, expected) = line.split_once(" => ").unzip();
        let (client, sql) = match step.unwrap_or(line).split_once(": ") {
            Some(("a", sql)) => (&mut a, sql),
            Some(("b", sql)) => (&mut b, sql),
            // The session begins here, so that a script can change the databases' settings first.
            Some(("tx", sql)) => match &mut session {
                Some(client) => (client, sql),
                none => (none.insert(Client::connect(front).await?), sql),
            },
            _ => return fail(format!("{title}: {line:?} does not begin with a, b or tx")),
        };
        let answer = match client.run(sql).await {
            Ok(answer) => answer
                .rows
                .into_iter()
                .flatten()
                .next()
                .unwrap_or(answer.tag),
            Err(SqlError::Refused(code, _)) if expected == Some(code.as_str()) => code,
            Err(why) => return fail(format!("{title}: {line}: {why}")),
        };
        let is_right = expected.is_none_or(|expected| expected == answer);
        ensure(is_right, || {
            format!("{title}: {line}: the answer is {answer}")
        })?;
    }
    Ok(())
}
