//! Where a statement goes: to the participant whose schema it names, to all of them, or nowhere, because the coordinator
//! answers or refuses it. The text is forwarded as the client wrote it.
//!
//! | file | what is there |
//! |---|---|
//! | `route.rs` | [`Router::plan`] |
//! | `route/own.rs` | the statements that the coordinator carries out |
//! | `route/tables.rs` | which schemas and tables a statement names |
//! | `route/schemaless.rs` | which statements without a schema are served, and where |

mod own;
mod schemaless;
mod tables;

pub use own::Own;

use crate::sql::{COMMANDS, Source, Statement, Tokens, exact_name, is_in, name};
use crate::wire::{Format, Report};
use std::collections::BTreeMap;
use tables::qualifiers;

/// How many tokens we read to find out what kind of statement it is. The statements that we match in full are shorter.
const MAX_HEAD_TOKENS: usize = 64;

/// Where a statement goes, and what it means for the session.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Plan {
    /// Who carries it out.
    pub place: Place,
    /// What the session must know of it.
    pub effect: Effect,
    /// Whether it uses the data of its database. `select 1` does not.
    pub uses_data: bool,
}

/// Who carries out a statement.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Place {
    /// The participant with this number.
    One(usize),
    /// Every participant: settings and savepoints. The client gets the answer of the first one.
    All,
    /// Every database server, each once, and the rows are put together: `pg_prepared_xacts`.
    Servers {
        /// The statement counts rows, so the numbers are added.
        counts: bool,
    },
    /// Every participant prepares it. [`Router::by_values`] chooses one by the text of its literals and the values of its
    /// parameters.
    ByValues(String, Fallback),
    /// The coordinator.
    Here(Own),
}

/// Where a statement goes whose values name no schema.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Fallback {
    /// To the first participant.
    First,
    /// To [`Names::current`]: a client asks about a type or a table that it has just seen.
    Current,
    /// Nowhere, because this table or function would show one database only.
    Refuse(String),
}

/// What a session must know of a statement.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Effect {
    /// Nothing.
    None,
    /// `savepoint` and `release`.
    Savepoint,
    /// `rollback to savepoint`, which a transaction that has failed accepts.
    RollbackTo,
    /// It changes a setting.
    Set {
        /// The new value outlives the transaction.
        lasts: bool,
    },
    /// `discard all`, which cannot run in a transaction.
    Discard,
    /// `copy`: the client may send rows.
    Copy,
    /// It calls `lastval()`, of which each database has its own.
    LastValue,
    /// `prepare name`.
    Prepare(String),
    /// `deallocate name`; `None` for all.
    Deallocate(Option<String>),
    /// `declare name`; true if the cursor outlives its transaction.
    Declare(String, bool),
}

/// What a session has given names to, and where it has worked.
#[derive(Debug, Default)]
pub struct Names {
    /// Prepared statements.
    pub statements: BTreeMap<String, Plan>,
    /// Portals and cursors.
    pub portals: BTreeMap<String, Portal>,
    /// The first participant that could be reached, for statements that any database can answer.
    pub reachable: usize,
    /// The participant whose data the session has used last.
    pub current: Option<usize>,
    /// Whether the session has used the data of several participants.
    pub has_used_several: bool,
}

/// A statement with the values of its parameters.
#[derive(Clone, Debug)]
pub struct Portal {
    /// Where it goes.
    pub plan: Plan,
    /// The value of its parameter, if the coordinator answers it.
    pub value: Option<String>,
    /// How its first column is written.
    pub format: Format,
    /// A cursor that outlives its transaction: `declare … with hold`.
    pub is_held: bool,
}

/// The schemas of all participants.
#[derive(Debug)]
pub struct Router {
    /// The schema of each participant, in order.
    pub schemas: Vec<String>,
    /// Whether all their databases are on the same server.
    pub has_one_server: bool,
}

impl Router {
    /// Where the statement goes.
    ///
    /// # Errors
    /// What the client is told if it can go nowhere.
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
                return Err(Report::error("42601", message));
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

    fn route_by_tables(&self, tokens: Tokens<'_>, names: &Names) -> Result<Plan, Report> {
        if let Some(table) = tables::find_unqualified_table(tokens) {
            let qualify = |schema: &String| format!("{schema}.{table}");
            let names: Vec<String> = self.schemas.iter().map(qualify).collect();
            let message = format!(
                "table \"{table}\" has no schema, which says in which database it is: write {}",
                names.join(" or ")
            );
            return Err(Report::error("42P01", message));
        }

        if tokens.first() == "do" {
            return self
                .route_by_schemas(Source::new(&inline_do_body(tokens), false).tokens()?, names);
        }
        self.route_by_schemas(tokens, names)
    }

    fn route_by_schemas(&self, tokens: Tokens<'_>, names: &Names) -> Result<Plan, Report> {
        // `create function` runs nothing of what it defines.
        let runs = |predicate: fn(&str) -> bool| {
            tokens.first() != "create" && calls(tokens).any(predicate)
        };
        if tokens.mentions("set_config") && runs(|name| name == "set_config") {
            return schemaless::route_set_config(tokens);
        }

        match self.find_participant(qualifiers(tokens))? {
            Some(1..) if tokens.mentions("advisory") && runs(schemaless::is_advisory_lock) => Err(
                unsupported("an advisory lock in a statement for another database than the first"),
            ),
            Some(index) => Ok(Plan::at(index, true)),
            None => self.route_without_schema(tokens, names),
        }
    }

    /// The participant whose schema is among these names; an error if there are several.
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
        Err(Report::error("0A000", message).hint(hint))
    }
}

impl Plan {
    /// A plan for a statement that uses the data of no database.
    pub fn new(place: Place, effect: Effect) -> Plan {
        Plan {
            place,
            effect,
            uses_data: false,
        }
    }

    /// A plan for an ordinary statement of this participant.
    pub fn at(index: usize, uses_data: bool) -> Plan {
        let plan = Plan::new(Place::One(index), Effect::None);
        Plan { uses_data, ..plan }
    }

    /// Whether it ends the client's transaction.
    pub fn ends_transaction(&self) -> bool {
        matches!(self.place, Place::Here(Own::End { .. }))
    }
}

impl Portal {
    /// A portal without parameters, whose results are texts.
    pub fn new(plan: Plan) -> Portal {
        Portal {
            plan,
            value: None,
            format: Format::Text,
            is_held: false,
        }
    }
}

/// The refusal of something whose effect on all databases the coordinator cannot guarantee.
pub fn unsupported(what: impl std::fmt::Display) -> Report {
    let message = format!("tx-server does not support {what}: it would hold for one database only");
    Report::error("0A000", message).hint("Connect to the database itself for this statement.")
}

/// A statement that names a prepared statement or a cursor goes where that is. For an unknown name, a database has the error.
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
        return Ok(Plan::at(names.reachable, false));
    };

    let effect = Effect::Deallocate(Some(name.into()));
    match (command, &found.place) {
        ("deallocate", Place::Here(_)) => Ok(Plan::new(Place::Here(Own::Deallocate), effect)),
        ("deallocate", place) => Ok(Plan::new(place.clone(), effect)),
        (_, Place::One(_) | Place::Servers { counts: false }) => Ok(found.clone()),
        _ => Err(unsupported(format!("{} of {name}", command.to_uppercase()))),
    }
}

/// A text with the tokens of a `do`, followed by those of its body, as far as that is SQL. A backslash isn't an escape in it.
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

/// The names that stand before a bracket: functions, and some keywords.
fn calls(tokens: Tokens<'_>) -> impl Iterator<Item = &str> {
    tokens
        .windows()
        .filter(|[.., next]| *next == "(")
        .filter_map(|[_, token, _]| name(token))
}
