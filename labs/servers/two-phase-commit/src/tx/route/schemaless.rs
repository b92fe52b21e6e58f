//! Routes the statements that don't qualify a name with a participant's schema, using heuristics
//! based on the word lists below. For example:
//!
//! | statement | where it runs |
//! |---|---|
//! | `select now()` | in the first database that we could reach |
//! | `select * from public.notes` | in the first database |
//! | `select nextval('bank_b.ids')` | in the database that the literal names |
//! | `select * from pg_type where oid = 25` | in the database that the session used last |
//! | `select * from pg_class`, `vacuum` | nowhere, because it would only cover one database |

use super::{Effect, Fallback, Names, Place, Plan, Router, calls, qualifiers, unsupported};
use crate::sql::{Tokens, is_in, name};
use crate::wire::Report;

/// The commands that don't need a schema. Without one, others such as `create role` or `vacuum`
/// would affect a whole database.
const SCHEMALESS_COMMANDS: &str = "( select with values table show explain declare prepare call do \
                                   copy insert update delete merge";
/// The functions that any database may evaluate.
const PORTABLE_FUNCTIONS: &str =
    "cast current_database current_schema current_setting now version pg_sleep pg_typeof";
/// The names that start with `pg_`, but don't query one database's catalog.
const NON_CATALOG_NAMES: &str = "pg_catalog pg_temp pg_settings pg_sleep pg_typeof pg_size_pretty \
                                 pg_backend_pid pg_is_in_recovery pg_get_keywords";
/// The catalogs that client drivers read without a schema, to interpret a result's columns.
const DRIVER_CATALOGS: &str = "pg_type pg_am pg_opclass pg_collation";
/// These take an object's name in a literal or a parameter. The body of a `do` is a literal too.
const TAKES_OBJECT_NAME: &str = "do nextval currval setval regclass regtype regproc regprocedure \
                                 regnamespace to_regclass to_regtype to_regproc to_regprocedure \
                                 to_regnamespace has_table_privilege has_schema_privilege";
/// In a `do` without a schema, these would change only one database or its session.
const FORBIDDEN_IN_DO: &str = "create alter drop grant revoke set reset listen notify execute";
/// The keywords that keep us from concatenating the rows of several servers, apart from one
/// `select` and one `from`.
const COMBINING_KEYWORDS: &str =
    "select from join distinct group having order limit offset fetch union intersect except";
/// The words that may come before a `(` in a query whose rows we concatenate.
const PER_ROW_CALLS: &str = "age now in any and or not where";

impl Router {
    pub(super) fn route_without_schema(
        &self,
        tokens: Tokens<'_>,
        names: &Names,
    ) -> Result<Plan, Report> {
        let identifiers = || tokens.iter().filter_map(name);
        let uses_default_schema = qualifiers(tokens).any(|name| is_in(name, "public pg_temp"));
        let command = tokens.first();

        // In `alter role app set app.tenant = 1`, the dot belongs to a setting, not a schema.
        let is_global = |token| is_in(token, "database role user system");
        let has_schema =
            qualifiers(tokens).next().is_some() && !tokens.iter().nth(1).is_some_and(is_global);
        if !is_in(command, SCHEMALESS_COMMANDS) && !has_schema {
            return Err(unsupported(command.to_uppercase() + " without a schema"));
        }

        let catalog = find_catalog(tokens);
        let has = |wanted| tokens.mentions(wanted) && identifiers().any(|name| name == wanted);
        let fallback = if has("pg_prepared_xacts") {
            return self.route_prepared_xacts(tokens);
        } else if command == "update" && has("pg_settings") {
            return Err(unsupported("UPDATE of pg_settings"));
        } else if let Some(name) = catalog {
            if is_in(name, DRIVER_CATALOGS) || tokens.windows().any(is_oid_lookup) {
                Fallback::Current
            } else {
                Fallback::Refuse(name.into())
            }
        } else if uses_default_schema
            || tokens.mentions("advisory") && identifiers().any(is_advisory_lock)
        {
            return Ok(Plan::at(0, uses_default_schema));
        } else if command == "do" && identifiers().any(|name| is_in(name, FORBIDDEN_IN_DO)) {
            Fallback::Refuse("DO".into())
        } else if identifiers().any(|name| is_in(name, TAKES_OBJECT_NAME)) {
            Fallback::First
        } else if has("lastval") {
            return Ok(Plan::without_data(names.current.unwrap_or(0)));
        } else {
            let is_portable = calls(tokens).all(|name| is_in(name, PORTABLE_FUNCTIONS))
                && qualifiers(tokens).all(|name| name == "pg_catalog");
            let index = if is_portable { names.reachable } else { 0 };
            return Ok(Plan::without_data(index));
        };
        self.route_by_literals(tokens, fallback, names)
    }

    /// Looks for the schema in a statement's literals. If it may also be in a parameter, the
    /// decision has to wait until `Bind`.
    fn route_by_literals(
        &self,
        tokens: Tokens<'_>,
        fallback: Fallback,
        names: &Names,
    ) -> Result<Plan, Report> {
        let literals: String = tokens.literals().map(|literal| literal + " ").collect();
        let is_parameter = |token: &str| token.starts_with('$') && !token.ends_with('$');
        let has_parameters = tokens.iter().any(is_parameter);
        if has_parameters && !is_in(tokens.first(), "prepare declare do") {
            Ok(Plan::new(Place::ByValues(literals, fallback), Effect::None))
        } else {
            self.by_values(&[literals], &fallback, names)
        }
    }

    /// Routes a statement to the database whose schema appears in `values`, which are its literals
    /// and parameters.
    ///
    /// # Errors
    ///
    /// Fails if they name several schemas, or if they name none and `fallback` doesn't allow that.
    pub fn by_values(
        &self,
        values: &[String],
        fallback: &Fallback,
        names: &Names,
    ) -> Result<Plan, Report> {
        let is_separator = |c: char| !c.is_alphanumeric() && c != '_';
        let words = values.iter().flat_map(|value| value.split(is_separator));
        match (self.find_participant(words)?, fallback) {
            (Some(index), _) => Ok(Plan::with_data(index)),
            (None, Fallback::First) => Ok(Plan::with_data(0)),
            (None, Fallback::Current) => {
                Ok(Plan::without_data(names.current.unwrap_or(names.reachable)))
            }
            (None, Fallback::Refuse(name)) => Err(unsupported(format!("{name} without a schema"))),
        }
    }

    /// Routes a query of `pg_prepared_xacts`. Across several servers, we can only list or count its
    /// rows.
    fn route_prepared_xacts(&self, tokens: Tokens<'_>) -> Result<Plan, Report> {
        let words: Vec<&str> = tokens.iter().take(super::MAX_HEAD_TOKENS).collect();
        let counts = matches!(&words[..], ["select", "count", "(", "*", ")", rest @ ..]
            if matches!(rest, ["from", ..] | [_, "from", ..] | ["as", _, "from", ..]));
        let mut calls = calls(tokens).skip(usize::from(counts));
        let keywords = tokens.iter().filter(|word| is_in(word, COMBINING_KEYWORDS));
        // The two keywords that we allow are the query's own `select` and `from`.
        let is_plain = calls.all(|name| is_in(name, PER_ROW_CALLS)) && keywords.count() == 2;

        if self.has_one_server {
            Ok(Plan::without_data(0))
        } else if is_plain {
            Ok(Plan::new(Place::Servers { counts }, Effect::None))
        } else {
            Err(unsupported(
                "a query of pg_prepared_xacts for more than its rows or count(*)",
            ))
        }
    }
}

/// Returns the first system catalog that a statement uses, or else its first catalog function.
fn find_catalog(tokens: Tokens<'_>) -> Option<&str> {
    let identifiers = || tokens.iter().filter_map(name);
    let is_catalog = |name: &str| {
        let is_system = name.starts_with("pg_") || name == "information_schema";
        is_system && !is_in(name, NON_CATALOG_NAMES) && !is_advisory_lock(name)
    };
    let is_table = |name: &&str| is_catalog(name) && calls(tokens).all(|call| call != *name);

    let first = identifiers().find(|name| is_catalog(name))?;
    Some(identifiers().find(is_table).unwrap_or(first))
}

/// Routes `select set_config(…)`, the function form of `set`. It runs in every database, so the
/// statement must not do anything else.
pub(super) fn route_set_config(tokens: Tokens<'_>) -> Result<Plan, Report> {
    let does_nothing_else = tokens.first() == "select"
        && calls(tokens).all(|name| is_in(name, "set_config current_setting cast"))
        && qualifiers(tokens).all(|name| name == "pg_catalog");

    // A last argument of `true` limits a setting to the transaction.
    let is_local = |window: &[&str; 3]| window[1..] == ["true", ")"];
    let settings = calls(tokens).filter(|name| *name == "set_config").count();
    let lasts = tokens.windows().filter(is_local).count() < settings;

    if does_nothing_else {
        Ok(Plan::new(Place::All, Effect::Set { lasts }))
    } else {
        Err(unsupported("set_config together with other work"))
    }
}

/// Returns true if this function takes or releases an advisory lock. We keep all of those in the
/// first database.
pub(super) fn is_advisory_lock(name: &str) -> bool {
    name.starts_with("pg_advisory_") || name.starts_with("pg_try_advisory_")
}

/// Returns true for a condition such as `t.oid = $1`, which looks up an object that an earlier
/// response referred to.
fn is_oid_lookup([column, operator, value]: [&str; 3]) -> bool {
    let is_word = name(value) == Some(value);
    let is_value = !value.is_empty() && (!is_word || value == "any");
    let is_oid =
        is_in(column, "oid inhparent") || column.ends_with("relid") || column.ends_with("typid");
    is_oid && is_in(operator, "= in") && is_value
}
