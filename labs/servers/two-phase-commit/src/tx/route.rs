//! Decides where a statement runs.
//!
//! We don't parse or rewrite SQL. [`Router::plan`] scans the tokens for the participants' schemas,
//! and rejects what it can't place:
//!
//! | statement | where it runs |
//! |---|---|
//! | `update bank_a.accounts …` | in the database that holds `bank_a` |
//! | `set …`, `savepoint …` | in every database |
//! | `begin`, `commit`, `select tx_id()` | in the coordinator (see `route/own.rs`) |
//! | `select 1`, catalog queries | it depends (see `route/schemaless.rs`) |
//! | `select * from accounts` | nowhere, because the table has no schema (see `route/tables.rs`) |

mod own;
mod schemaless;
mod tables;

pub use own::Own;

use crate::sql::{COMMANDS, Source, Statement, Tokens, exact_name, is_in, name};
use crate::wire::{Format, Report, sqlstate};
use std::collections::BTreeMap;
use tables::qualifiers;

/// How many tokens we read to find out what kind of statement it is. The statements that we match
/// in full are shorter.
const MAX_HEAD_TOKENS: usize = 64;

/// Where a statement runs, and how it affects the session.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Plan {
    /// Where the statement runs.
    pub place: Place,
    /// What the session has to check or remember because of it.
    pub effect: Effect,
    /// Whether it uses its database's data. `select 1` doesn't.
    pub uses_data: bool,
}

/// Where a statement runs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Place {
    /// On the participant with this index.
    One(usize),
    /// On every connected participant, as for settings and savepoints. The client gets the first
    /// one's response, or the first error.
    All,
    /// Once on each database server, with the rows combined. This is for `pg_prepared_xacts`.
    Servers {
        /// True for `count(*)`, whose results are added up.
        counts: bool,
    },
    /// It depends on the parameters, so every participant prepares the statement. Once they're
    /// bound, [`Router::by_values`] decides. The string holds the statement's literals.
    ByValues(String, Fallback),
    /// In the coordinator.
    Here(Own),
}

/// Where to run a statement if none of its literals or parameters names a schema.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Fallback {
    /// On the first participant.
    First,
    /// On [`Names::current`], because the client is asking about a type or table that it just saw.
    Current,
    /// Nowhere, because the named table, function or command would only cover one database.
    Refuse(String),
}

/// The ways in which a statement matters to the session.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Effect {
    /// An ordinary statement.
    None,
    /// `savepoint` and `release`.
    Savepoint,
    /// `rollback to savepoint`, which is allowed even in a failed transaction.
    RollbackTo,
    /// It changes a setting.
    Set {
        /// Whether the new value outlives the transaction.
        lasts: bool,
    },
    /// `discard all`, which can't run in a transaction.
    Discard,
    /// `copy`, during which the client may send rows.
    Copy,
    /// It calls `lastval()`, which has a different value in each database.
    LastValue,
    /// `prepare name`.
    Prepare(String),
    /// `deallocate name`, or `None` for `deallocate all`.
    Deallocate(Option<String>),
    /// `declare name`, with true if the cursor outlives its transaction.
    Declare(String, bool),
}

/// The part of a session's state that routing depends on.
#[derive(Debug, Default)]
pub struct Names {
    /// The prepared statements, by name.
    pub statements: BTreeMap<String, Plan>,
    /// The portals and cursors, by name.
    pub portals: BTreeMap<String, Portal>,
    /// The first participant that could be reached, for statements that any database can answer.
    pub reachable: usize,
    /// The participant whose data the session used most recently.
    pub current: Option<usize>,
    /// Whether the session has used the data of several participants.
    pub has_used_several: bool,
}

/// A prepared statement that's bound to parameter values, or a cursor.
#[derive(Clone, Debug)]
pub struct Portal {
    /// Where it runs.
    pub plan: Plan,
    /// The value of its first parameter, if it runs in the coordinator.
    pub value: Option<String>,
    /// The format of its first result column.
    pub format: Format,
    /// True for a cursor that was declared `with hold`, which outlives its transaction.
    pub is_held: bool,
}

/// Maps statements to participants.
#[derive(Debug)]
pub struct Router {
    /// The schema of each participant, in order.
    pub schemas: Vec<String>,
    /// Whether all their databases are on the same server.
    pub has_one_server: bool,
}

impl Router {
    /// Decides where a statement runs.
    ///
    /// # Errors
    ///
    /// Returns the error for the client if the statement can't run anywhere.
    pub fn plan(&self, statement: &Statement<'_>, names: &Names) -> Result<Plan, Report> {
        let tokens = statement.tokens();
        let words = statement.head(MAX_HEAD_TOKENS);
        if let Some(own) = own::parse(statement, words)? {
            return Ok(Plan::new(Place::Here(own), Effect::None));
        }

        let declared_name = || {
            words
                .get(1)
                .and_then(|word| exact_name(word))
                .unwrap_or_default()
        };
        let everywhere = |effect| Ok(Plan::new(Place::All, effect));
        let effect = match *words {
            ["rollback", ..] => return everywhere(Effect::RollbackTo),
            ["savepoint" | "release", ..] => return everywhere(Effect::Savepoint),
            ["discard", "all"] => return everywhere(Effect::Discard),
            ["deallocate", .., "all"] => return everywhere(Effect::Deallocate(None)),
            ["discard" | "unlisten", ..] | ["close", "all"] => return everywhere(Effect::None),
            ["set", "constraints", ..] if tokens.iter().any(|token| token == ".") => Effect::None,
            ["set" | "reset", ..] => {
                let lasts = !matches!(words[1..], ["local" | "transaction" | "constraints", ..]);
                return everywhere(Effect::Set { lasts });
            }
            ["listen" | "notify", ..] => return Err(unsupported(words[0].to_uppercase())),
            ["deallocate" | "execute" | "fetch" | "move" | "close", ..] => {
                return route_by_name(tokens, names);
            }
            ["prepare", ..] => Effect::Prepare(declared_name()),
            ["declare", ..] => {
                let is_held = tokens
                    .windows()
                    .any(|window| window[1..] == ["with", "hold"]);
                Effect::Declare(declared_name(), is_held)
            }
            ["copy", ..] => Effect::Copy,
            [first, ..] if first != "(" && !is_in(first, COMMANDS) => {
                let near = name(first).unwrap_or(statement.text);
                let message = format!("syntax error at or near \"{near}\"");
                return Err(Report::error(sqlstate::SYNTAX_ERROR, message));
            }
            _ if tokens.mentions("lastval") && calls(tokens).any(|name| name == "lastval") => {
                Effect::LastValue
            }
            _ => Effect::None,
        };

        let mut plan = self.route_by_tables(tokens, names)?;
        if effect != Effect::None {
            plan.effect = effect;
        }
        Ok(plan)
    }

    /// Rejects the statement if we find a table without a schema, and otherwise routes by the
    /// schemas.
    fn route_by_tables(&self, tokens: Tokens<'_>, names: &Names) -> Result<Plan, Report> {
        if let Some(table) = tables::find_unqualified_table(tokens) {
            let qualify = |schema: &String| format!("{schema}.{table}");
            let names: Vec<String> = self.schemas.iter().map(qualify).collect();
            let message = format!(
                "table \"{table}\" has no schema, which says in which database it is: write {}",
                names.join(" or ")
            );
            return Err(Report::error(sqlstate::UNDEFINED_TABLE, message));
        }

        if tokens.first() == "do" {
            return self
                .route_by_schemas(Source::new(&inline_do_body(tokens), false).tokens()?, names);
        }
        self.route_by_schemas(tokens, names)
    }

    fn route_by_schemas(&self, tokens: Tokens<'_>, names: &Names) -> Result<Plan, Report> {
        // `create function` doesn't run the calls in its body.
        let runs = |predicate: fn(&str) -> bool| {
            tokens.first() != "create" && calls(tokens).any(predicate)
        };
        if tokens.mentions("set_config") && runs(|name| name == "set_config") {
            return schemaless::route_set_config(tokens);
        }

        match self.find_participant(qualifiers(tokens))? {
            // Advisory locks only exclude each other within a database, so they all go to the
            // first.
            Some(1..) if tokens.mentions("advisory") && runs(schemaless::is_advisory_lock) => Err(
                unsupported("an advisory lock in a statement for another database than the first"),
            ),
            Some(index) => Ok(Plan::with_data(index)),
            None => self.route_without_schema(tokens, names),
        }
    }

    /// Returns the participant whose schema is among `names`. Fails if there's more than one.
    fn find_participant<'n>(
        &self,
        names: impl Iterator<Item = &'n str>,
    ) -> Result<Option<usize>, Report> {
        let mut indexes =
            names.filter_map(|name| self.schemas.iter().position(|schema| schema == name));
        let Some(first) = indexes.next() else {
            return Ok(None);
        };
        let Some(second) = indexes.find(|index| *index != first) else {
            return Ok(Some(first));
        };

        let a = &self.schemas[first];
        let b = &self.schemas[second];
        let message =
            format!("one statement cannot use both {a} and {b}: they are in different databases");
        let hint = "Send a statement for each of them between \"begin\" and \"commit\": their \
                    changes take effect together.";
        Err(Report::error(sqlstate::FEATURE_NOT_SUPPORTED, message).hint(hint))
    }
}

impl Plan {
    /// Creates a plan for a statement that doesn't use any database's data.
    pub fn new(place: Place, effect: Effect) -> Plan {
        Plan {
            place,
            effect,
            uses_data: false,
        }
    }

    /// Creates a plan for an ordinary statement on one participant.
    pub fn at(index: usize, uses_data: bool) -> Plan {
        let plan = Plan::new(Place::One(index), Effect::None);
        Plan { uses_data, ..plan }
    }

    /// Creates a plan for an ordinary statement that uses this participant's data.
    fn with_data(index: usize) -> Plan {
        Plan::at(index, true)
    }

    /// Creates a plan for a statement such as `select 1`, which merely runs on this participant.
    pub(super) fn without_data(index: usize) -> Plan {
        Plan::at(index, false)
    }

    /// Returns true for `commit` and `rollback`.
    pub fn ends_transaction(&self) -> bool {
        matches!(self.place, Place::Here(Own::End { .. }))
    }
}

impl Portal {
    /// Creates a portal without parameters, whose results are in text format.
    pub fn new(plan: Plan) -> Portal {
        Portal {
            plan,
            value: None,
            format: Format::Text,
            is_held: false,
        }
    }
}

/// Returns the error for a feature that we can't make work across all databases.
pub fn unsupported(what: impl std::fmt::Display) -> Report {
    let message = format!("tx-server does not support {what}: it would hold for one database only");
    Report::error(sqlstate::FEATURE_NOT_SUPPORTED, message)
        .hint("Connect to the database itself for this statement.")
}

/// Routes a statement to wherever its prepared statement or cursor is. If we don't know the name,
/// we let a database report the error.
fn route_by_name(tokens: Tokens<'_>, names: &Names) -> Result<Plan, Report> {
    let command = tokens.first();
    let name = match command {
        "execute" => tokens.iter().nth(1),
        _ => tokens.iter().last(),
    };
    let name = &name.and_then(exact_name).unwrap_or_default();

    let found = match command {
        "execute" | "deallocate" => names.statements.get(name),
        _ => names.portals.get(name).map(|portal| &portal.plan),
    };
    let Some(found) = found else {
        return Ok(Plan::without_data(names.reachable));
    };

    let effect = Effect::Deallocate(Some(name.into()));
    match (command, &found.place) {
        ("deallocate", Place::Here(_)) => Ok(Plan::new(Place::Here(Own::Deallocate), effect)),
        ("deallocate", place) => Ok(Plan::new(place.clone(), effect)),
        (_, Place::One(_) | Place::Servers { counts: false }) => Ok(found.clone()),
        _ => Err(unsupported(format!("{} of {name}", command.to_uppercase()))),
    }
}

/// Returns a `do` statement with its body appended as plain SQL, so that we can scan it for
/// schemas. A body that doesn't tokenize is left out. Tokenize the result without backslash
/// escapes.
fn inline_do_body(tokens: Tokens<'_>) -> String {
    let mut text = String::new();
    for token in tokens.iter() {
        match tokens.literal(token) {
            Some(literal) => text.extend(["'", &literal.replace('\'', "''"), "' "]),
            None => text.extend([token, " "]),
        }
    }

    for body in tokens.literals() {
        if Source::new(&body, false).tokens().is_ok() {
            text.extend(["\n;", &body]);
        }
    }
    text
}

/// Iterates over the names that come right before a `(`. These are function calls, and some
/// keywords.
fn calls(tokens: Tokens<'_>) -> impl Iterator<Item = &str> {
    tokens
        .windows()
        .filter(|[.., next]| *next == "(")
        .filter_map(|[_, token, _]| name(token))
}
