//! Translates the participant's rejections into the errors that PostgreSQL would report. For
//! example, an overdrawn account becomes a violation of the table's check constraint.

use crate::wire::{Report, sqlstate};
use dist_commit::{Action, Refused, Statement};

// The letters of the error fields that name what a violated constraint belongs to.
const SCHEMA: u8 = b's';
const TABLE: u8 = b't';
const CONSTRAINT: u8 = b'n';

/// Returns the error for a client whose `statements` the participant rejected.
pub fn to_report(reason: &Refused, statements: &[Statement], schema: &str) -> Report {
    let violation = |code: &str, message: &str, constraint: &str| {
        Report::error(code, message)
            .with(SCHEMA, schema)
            .with(TABLE, "accounts")
            .with(CONSTRAINT, constraint)
    };

    match reason {
        Refused::Overdrawn => {
            let message = "new row for relation \"accounts\" violates check constraint \
                           \"accounts_balance_check\"";
            let report = violation(sqlstate::CHECK_VIOLATION, message, "accounts_balance_check");
            match statements.iter().find_map(overdrawn_row) {
                Some(row) => report.detail(format!("Failing row contains {row}.")),
                None => report,
            }
        }
        Refused::Exists => {
            let message = "duplicate key value violates unique constraint \"accounts_pkey\"";
            violation(sqlstate::UNIQUE_VIOLATION, message, "accounts_pkey")
        }
        Refused::OutOfRange => {
            Report::error(sqlstate::NUMERIC_VALUE_OUT_OF_RANGE, "bigint out of range")
        }
        Refused::NoAccount => {
            let message = "could not serialize access due to concurrent delete";
            Report::error(sqlstate::SERIALIZATION_FAILURE, message)
                .hint("Run the transaction again.")
        }
        Refused::Locked => Report::error(
            sqlstate::LOCK_NOT_AVAILABLE,
            "could not obtain lock on row in relation \"accounts\"",
        )
        .hint("Another transaction has changed this account and has not ended."),
        Refused::Deadlock => {
            let message =
                "deadlock detected: an older transaction holds the lock, and may wait for this one";
            let hint = "Run the transaction again. If that does not help, the older one may be \
                        prepared and forgotten: see pg_prepared_xacts.";
            Report::error(sqlstate::DEADLOCK_DETECTED, message).hint(hint)
        }
        Refused::InUse => Report::error(
            sqlstate::DUPLICATE_OBJECT,
            "the transaction is prepared already",
        ),
        Refused::Lost => {
            let message = "the transaction's earlier work is gone";
            Report::error(sqlstate::SERIALIZATION_FAILURE, message)
                .hint("Run the transaction again.")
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
