//! Parses the statements that the coordinator runs itself: `begin`, `commit`, `rollback`, `tx_id()`
//! and `tx_outcome()`.
//!
//! Their text isn't forwarded to a database, so unlike the rest of the router, this module has to
//! check their syntax in full.

use crate::sql::{Statement, Tokens, exact_name, is_in};
use crate::wire::{Report, sqlstate};

/// A statement that the coordinator runs itself.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Own {
    /// `begin` or `start transaction`, with its command tag and its modes, such as `" read only"`.
    Begin(&'static str, String),
    /// The end of a transaction.
    End {
        /// True for `commit`, and false for `rollback`.
        commits: bool,
        /// True for `and chain`, which starts the next transaction right away.
        chain: bool,
    },
    /// `deallocate` for a prepared statement that only exists in the coordinator.
    Deallocate,
    /// `select tx_id()`, with the name of the result column.
    Id(String),
    /// `select tx_outcome('ID')`, with the name of the result column and the ID. The ID is `None`
    /// if it's passed as `$1`.
    Outcome(String, Option<String>),
}

/// The transaction modes that may follow `begin`.
const MODES: [&[&str]; 8] = [
    &["isolation", "level", "serializable"],
    &["isolation", "level", "repeatable", "read"],
    &["isolation", "level", "read", "committed"],
    &["isolation", "level", "read", "uncommitted"],
    &["read", "only"],
    &["read", "write"],
    &["deferrable"],
    &["not", "deferrable"],
];

/// Parses one of the coordinator's statements, or returns `None` if the statement is for a
/// database. `words` are its first tokens.
pub fn parse(statement: &Statement<'_>, words: &[&str]) -> Result<Option<Own>, Report> {
    let tokens = statement.tokens();
    let syntax_error = || {
        Report::error(
            sqlstate::SYNTAX_ERROR,
            format!("syntax error in \"{}\"", statement.text),
        )
    };
    let rest = match &words[1..] {
        ["work" | "transaction", rest @ ..] | rest => rest,
    };
    let begin = |tag| {
        let modes = parse_modes(rest).ok_or_else(syntax_error)?;
        Ok(Some(Own::Begin(tag, modes)))
    };

    match (words, rest) {
        (["commit" | "rollback", "prepared", ..] | ["prepare", "transaction", _], _) => {
            let message = format!(
                "{} is the coordinator's own work: end the transaction with \"commit\" or \
                 \"rollback\"",
                words[..2].join(" ").to_uppercase()
            );
            let hint = "To end a prepared transaction by hand, connect to its database.";
            Err(Report::error(sqlstate::FEATURE_NOT_SUPPORTED, message).hint(hint))
        }
        // `words` may have been cut off, so we can't check the whole statement.
        (["begin" | "start", ..], _) if words.len() == super::MAX_HEAD_TOKENS => {
            Err(syntax_error())
        }
        (["begin", ..], _) => begin("BEGIN"),
        (["start", "transaction", ..], _) => begin("START TRANSACTION"),
        (["start", ..], _) => Err(syntax_error()),
        // Savepoints are handled by the databases.
        (["rollback", ..], ["to", ..]) => Ok(None),
        ([command @ ("commit" | "end" | "rollback" | "abort"), ..], _) => {
            let commits = matches!(*command, "commit" | "end");
            let chain = match rest {
                [] | ["and", "no", "chain"] => false,
                ["and", "chain"] => true,
                _ => return Err(syntax_error()),
            };
            Ok(Some(Own::End { commits, chain }))
        }
        _ if tokens.mentions("tx_")
            && super::calls(tokens).any(|name| is_in(name, "tx_id tx_outcome")) =>
        {
            let message = "the coordinator answers tx_id and tx_outcome only in a statement of \
                           their own: write \"select tx_id()\" or \"select tx_outcome('ID')\"";
            parse_function(words, tokens)
                .map(Some)
                .ok_or_else(|| Report::error(sqlstate::FEATURE_NOT_SUPPORTED, message))
        }
        _ => Ok(None),
    }
}

/// Normalizes a list of modes to a string with a space before each one. Returns `None` if the list
/// is invalid.
fn parse_modes(mut words: &[&str]) -> Option<String> {
    let mut modes = String::new();
    while !words.is_empty() {
        let mode = MODES.iter().find(|mode| words.starts_with(mode))?;
        modes += &format!(" {}", mode.join(" "));
        words = match &words[mode.len()..] {
            [","] => return None,
            [",", rest @ ..] | rest => rest,
        };
    }
    Some(modes)
}

/// Parses `select tx_id()` or `select tx_outcome(…)`, with optional casts to text and an alias.
fn parse_function(words: &[&str], tokens: Tokens<'_>) -> Option<Own> {
    let ["select", function, "(", rest @ ..] = words else {
        return None;
    };

    let end = rest.iter().position(|word| *word == ")")?;
    let argument = match &rest[..end] {
        [value @ .., "::", "text" | "varchar"] | value => value,
    };
    let suffix = match &rest[end + 1..] {
        ["::", "text" | "varchar", suffix @ ..] | suffix => suffix,
    };
    let column = match suffix {
        [] => exact_name(function)?,
        [name] | ["as", name] => exact_name(name)?,
        _ => return None,
    };

    match (*function, argument) {
        ("tx_id", []) => Some(Own::Id(column)),
        ("tx_outcome", ["$1"]) => Some(Own::Outcome(column, None)),
        ("tx_outcome", [id]) => Some(Own::Outcome(column, Some(tokens.literal(id)?))),
        _ => None,
    }
}
