//! Translates the participant's rejections into the errors that PostgreSQL would report. For
//! example, an overdrawn account becomes a violation of the table's check constraint.

use crate::wire::Report;
use dist_commit::{Action, Refused, Statement};

/// Returns the error for a client whose `statements` the participant rejected.
pub fn to_report(reason: &Refused, statements: &[Statement], schema: &str) -> Report {
    // The fields `s`, `t` and `n` name the schema, the table and the constraint.
    let with_table = |report: Report| report.with(b's', schema).with(b't', "accounts");
    match reason {
        Refused::Overdrawn => {
            let message = "new row for relation \"accounts\" violates check constraint \
                           \"accounts_balance_check\"";
            let report =
                with_table(Report::error("23514", message)).with(b'n', "accounts_balance_check");
            match statements.iter().find_map(overdrawn_row) {
                Some(row) => report.detail(format!("Failing row contains {row}.")),
                None => report,
            }
        }
        Refused::Exists => {
            let message = "duplicate key value violates unique constraint \"accounts_pkey\"";
            with_table(Report::error("23505", message)).with(b'n', "accounts_pkey")
        }
        Refused::OutOfRange => Report::error("22003", "bigint out of range"),
        Refused::NoAccount => {
            let message = "could not serialize access due to concurrent delete";
            Report::error("40001", message).hint("Run the transaction again.")
        }
        Refused::Locked => Report::error(
            "55P03",
            "could not obtain lock on row in relation \"accounts\"",
        )
        .hint("Another transaction has changed this account and has not ended."),
        Refused::Deadlock => {
            let message =
                "deadlock detected: an older transaction holds the lock, and may wait for this one";
            let hint = "Run the transaction again. If that does not help, the older one may be \
                        prepared and forgotten: see pg_prepared_xacts.";
            Report::error("40P01", message).hint(hint)
        }
        Refused::InUse => Report::error("42710", "the transaction is prepared already"),
        Refused::Lost => {
            let message = "the transaction's earlier work is gone";
            Report::error("40001", message).hint("Run the transaction again.")
        }
        Refused::Database(code) => Report::error(code, "the database refuses the statement"),
    }
}

/// Formats the row that a statement tried to write, if its balance is negative.
fn overdrawn_row(statement: &Statement) -> Option<String> {
    match statement.action {
        Action::Set(balance) | Action::Open(balance) if balance < 0 => {
            Some(format!("({}, {balance})", statement.account))
        }
        _ => None,
    }
}
