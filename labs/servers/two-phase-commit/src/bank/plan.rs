//! Resolves the names in a parsed statement and infers its types.
//!
//! In the extended protocol, a client can ask for the types of a statement's parameters and results
//! before it runs. For example, in `select id from accounts where balance > $1`, `$1` is a `bigint`
//! because `balance` is one, and the result has a single `text` column. Types are identified by
//! their [`oid`].

use super::sql::{Action, Change, Expr, Item, Lock, Op, Select, Source, Statement, Table};
use super::value::{Value, fits_in};
use crate::wire::{Report, oid, sqlstate};

/// PostgreSQL's limit on the columns in a result. Without a limit,
/// `select *, * from (select *, * from …)` could ask for billions.
const MAX_COLUMNS: usize = 1664;
/// Takes the place of a parameter's OID until we know its type.
const UNSPECIFIED: u32 = 0;

/// A statement that has been checked and is ready to run.
#[derive(Clone, PartialEq, Debug)]
pub struct Plan {
    pub statement: Statement,
    /// The type of each parameter.
    pub parameters: Vec<u32>,
    /// The columns of the result. It's empty if the statement doesn't return rows.
    pub columns: Vec<Column>,
}

impl Plan {
    /// Checks a statement. `declared` has the parameter types that the client specified, and
    /// `schema` is the one that `accounts` is in. A parameter whose type can't be inferred is
    /// `text`.
    pub fn new(statement: Statement, declared: &[u32], schema: &str) -> Result<Plan, Report> {
        let mut checker = TypeChecker {
            schema: schema.into(),
            parameters: declared.to_vec(),
        };
        let columns = match &statement {
            Statement::Select(select) => checker.check_select(select)?,
            Statement::Change(change) => checker.check_change(change)?,
            Statement::Show(name) => vec![Column::new(name, oid::TEXT)],
            _ => Vec::new(),
        };

        for parameter in &mut checker.parameters {
            if matches!(*parameter, UNSPECIFIED | oid::UNKNOWN) {
                *parameter = oid::TEXT;
            }
        }
        Ok(Plan {
            statement,
            parameters: checker.parameters,
            columns,
        })
    }
}

/// The name and type of a column.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Column {
    pub name: String,
    pub oid: u32,
}

impl Column {
    fn new(name: &str, oid: u32) -> Column {
        let name = name.into();
        Column { name, oid }
    }
}

/// The columns that an expression can refer to.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Scope {
    /// The table's alias, or else its name.
    table: String,
    pub columns: Vec<Column>,
}

impl Scope {
    /// Returns the position of the column `name` or `table.name` in a row.
    pub fn column_index(&self, table: Option<&str>, name: &str) -> Result<usize, Report> {
        if let Some(table) = table.filter(|table| *table != self.table) {
            let message = format!("missing FROM-clause entry for table \"{table}\"");
            return Err(Report::error(sqlstate::UNDEFINED_TABLE, message));
        }
        self.columns
            .iter()
            .position(|column| column.name == name)
            .ok_or_else(|| {
                let message = format!("column \"{name}\" does not exist");
                Report::error(sqlstate::UNDEFINED_COLUMN, message)
            })
    }
}

/// Infers the types of expressions, and collects the types of the parameters in them.
#[derive(Clone, Debug)]
pub struct TypeChecker {
    schema: String,
    parameters: Vec<u32>,
}

/// The tables that a statement can name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum KnownTable {
    Accounts,
    /// The view `pg_prepared_xacts`.
    Prepared,
}

impl TypeChecker {
    /// Creates a checker that already knows the types of the plan's parameters.
    pub fn for_plan(plan: &Plan, schema: &str) -> TypeChecker {
        TypeChecker {
            schema: schema.into(),
            parameters: plan.parameters.clone(),
        }
    }

    pub fn resolve_table(&self, table: &Table) -> Result<KnownTable, Report> {
        let schema = table.schema.as_deref();
        match table.name.as_str() {
            "accounts" if schema.is_none_or(|schema| schema == self.schema) => {
                Ok(KnownTable::Accounts)
            }
            "pg_prepared_xacts" if schema.is_none_or(|schema| schema == "pg_catalog") => {
                Ok(KnownTable::Prepared)
            }
            name => {
                let name = schema.map_or(name.into(), |schema| format!("{schema}.{name}"));
                let message = format!("relation \"{name}\" does not exist");
                let hint = format!(
                    "This server has {}.accounts and pg_prepared_xacts.",
                    self.schema
                );
                Err(Report::error(sqlstate::UNDEFINED_TABLE, message).hint(hint))
            }
        }
    }

    /// Returns the columns that a `from` clause provides.
    pub fn scope(&mut self, source: &Source) -> Result<Scope, Report> {
        match source {
            Source::Nothing => Ok(Scope::default()),
            Source::Table(table) => self.table_scope(table),
            Source::Query(query, name) => Ok(Scope {
                table: name.clone(),
                columns: self.check_select(query)?,
            }),
        }
    }

    pub fn table_scope(&self, table: &Table) -> Result<Scope, Report> {
        let columns: &[(&str, u32)] = match self.resolve_table(table)? {
            KnownTable::Accounts => &[("id", oid::TEXT), ("balance", oid::INT8)],
            KnownTable::Prepared => &[
                ("transaction", oid::XID),
                ("gid", oid::TEXT),
                ("prepared", oid::TIMESTAMPTZ),
                ("owner", oid::NAME),
                ("database", oid::NAME),
            ],
        };
        let columns = columns.iter().map(|(name, oid)| Column::new(name, *oid));
        Ok(Scope {
            table: table.alias.clone().unwrap_or_else(|| table.name.clone()),
            columns: columns.collect(),
        })
    }

    /// Checks a `select`, and returns the columns of its result.
    fn check_select(&mut self, select: &Select) -> Result<Vec<Column>, Report> {
        let scope = self.scope(&select.source)?;
        self.check_filter(select.filter.as_ref(), &scope)?;
        let columns = self.output_columns(&select.items, &scope)?;

        for (key, _) in &select.order {
            if output_column(key, &columns).is_none() {
                self.infer(key, &scope, None)?;
            }
        }
        if let Some(limit) = &select.limit {
            self.infer(limit, &Scope::default(), Some(oid::INT8))?;
        }

        if select.lock != Lock::No {
            let lockable = match &select.source {
                Source::Table(table) => self.resolve_table(table)? == KnownTable::Accounts,
                _ => false,
            };
            if !lockable || is_aggregate(select) {
                let message = "FOR SHARE and FOR UPDATE need rows of the table accounts, not what \
                               is computed from them";
                let hint = "To add up locked rows: SELECT sum(balance) FROM (SELECT balance FROM \
                            accounts FOR SHARE) AS locked.";
                return Err(Report::error(sqlstate::FEATURE_NOT_SUPPORTED, message).hint(hint));
            }
        }
        Ok(columns)
    }

    /// Checks a statement that changes rows, and returns the columns of its `returning` clause.
    fn check_change(&mut self, change: &Change) -> Result<Vec<Column>, Report> {
        if self.resolve_table(&change.table)? == KnownTable::Prepared {
            return Err(Report::error(
                sqlstate::NOT_IN_PREREQUISITE_STATE,
                "the view pg_prepared_xacts cannot be changed",
            ));
        }

        let scope = self.table_scope(&change.table)?;
        match &change.action {
            Action::Insert { columns, rows, .. } => {
                let indexes = columns
                    .iter()
                    .map(|name| scope.column_index(None, name))
                    .collect::<Result<Vec<usize>, _>>()?;
                for (index, expr) in rows.iter().flat_map(|row| indexes.iter().zip(row)) {
                    self.infer(expr, &Scope::default(), Some(scope.columns[*index].oid))?;
                }
            }
            Action::Update(assignments) => {
                for (name, expr) in assignments {
                    let index = scope.column_index(None, name)?;
                    self.infer(expr, &scope, Some(scope.columns[index].oid))?;
                    if name != "balance" {
                        let message = "bank-server cannot change the id of an account";
                        let hint = "Delete the account and insert another one.";
                        return Err(
                            Report::error(sqlstate::FEATURE_NOT_SUPPORTED, message).hint(hint)
                        );
                    }
                }
            }
            Action::Delete | Action::Truncate => {}
        }

        self.check_filter(change.filter.as_ref(), &scope)?;
        self.output_columns(&change.returning, &scope)
    }

    fn check_filter(&mut self, filter: Option<&Expr>, scope: &Scope) -> Result<(), Report> {
        let found = filter.map(|filter| self.infer(filter, scope, Some(oid::BOOL)));
        match found.transpose()? {
            None | Some(oid::BOOL) => Ok(()),
            Some(_) => Err(Report::error(
                sqlstate::DATATYPE_MISMATCH,
                "argument of WHERE must be type boolean",
            )),
        }
    }

    fn output_columns(&mut self, items: &[Item], scope: &Scope) -> Result<Vec<Column>, Report> {
        let mut columns = Vec::new();
        for item in items {
            match item {
                Item::All => columns.extend(scope.columns.iter().cloned()),
                Item::One(expr, name) => {
                    let oid = self.infer(expr, scope, None)?;
                    let name = name.as_deref().unwrap_or_else(|| default_column_name(expr));
                    columns.push(Column::new(name, oid));
                }
            }
            if columns.len() > MAX_COLUMNS {
                let message = format!("target lists can have at most {MAX_COLUMNS} entries");
                return Err(Report::error(sqlstate::TOO_MANY_COLUMNS, message));
            }
        }
        Ok(columns)
    }

    /// Returns the type of an expression. A bare `null` or an untyped parameter takes the
    /// `expected` type.
    fn infer(&mut self, expr: &Expr, scope: &Scope, expected: Option<u32>) -> Result<u32, Report> {
        Ok(match expr {
            Expr::Value(Value::Null) => expected.unwrap_or(oid::TEXT),
            Expr::Value(Value::Bool(_)) => oid::BOOL,
            Expr::Value(Value::Number(number)) => [oid::INT4, oid::INT8]
                .into_iter()
                .find(|oid| fits_in(*number, *oid))
                .unwrap_or(oid::NUMERIC),
            Expr::Value(_) => oid::TEXT,
            Expr::Parameter(index) => self.infer_parameter(*index, expected),
            Expr::Column(table, name) => {
                scope.columns[scope.column_index(table.as_deref(), name)?].oid
            }
            Expr::CountRows => oid::INT8,
            Expr::Call(name, arguments) => self.infer_call(name, arguments, scope)?,
            Expr::Cast(expr, oid) => {
                self.infer(expr, scope, Some(*oid))?;
                *oid
            }
            Expr::Not(expr) => {
                self.infer(expr, scope, Some(oid::BOOL))?;
                oid::BOOL
            }
            Expr::IsNull(expr) => {
                self.infer(expr, scope, None)?;
                oid::BOOL
            }
            Expr::In(expr, list) => {
                let oid = self.infer(expr, scope, None)?;
                for item in list {
                    self.infer(item, scope, Some(oid))?;
                }
                oid::BOOL
            }
            Expr::Binary(op, left, right) => self.infer_binary(*op, [left, right], scope)?,
        })
    }

    fn infer_parameter(&mut self, index: usize, expected: Option<u32>) -> u32 {
        if self.parameters.len() <= index {
            self.parameters.resize(index + 1, UNSPECIFIED);
        }
        let oid = &mut self.parameters[index];
        if matches!(*oid, UNSPECIFIED | oid::UNKNOWN) {
            *oid = expected.unwrap_or(UNSPECIFIED);
        }
        match *oid {
            UNSPECIFIED => oid::TEXT,
            known => known,
        }
    }

    fn infer_binary(&mut self, op: Op, sides: [&Expr; 2], scope: &Scope) -> Result<u32, Report> {
        let [mut first, mut second] = sides;
        // A parameter takes the type of the other side, so infer that side first.
        if matches!(first, Expr::Parameter(_)) {
            std::mem::swap(&mut first, &mut second);
        }
        let expected = match op {
            Op::Add | Op::Subtract | Op::Multiply => Some(oid::INT8),
            Op::And | Op::Or => Some(oid::BOOL),
            _ => None,
        };
        let first = self.infer(first, scope, expected)?;
        let second = self.infer(second, scope, Some(first))?;

        Ok(match op {
            Op::Add | Op::Subtract | Op::Multiply => {
                [oid::NUMERIC, oid::INT8, oid::INT4, oid::INT2]
                    .into_iter()
                    .find(|oid| [first, second].contains(oid))
                    .unwrap_or(oid::INT8)
            }
            _ => oid::BOOL,
        })
    }

    fn infer_call(&mut self, name: &str, arguments: &[Expr], scope: &Scope) -> Result<u32, Report> {
        let mut types = Vec::new();
        for argument in arguments {
            // A `null` fits any type.
            if *argument != Expr::Value(Value::Null) {
                types.push(self.infer(argument, scope, types.first().copied())?);
            }
        }

        match (name, types.as_slice()) {
            ("count", [_]) => Ok(oid::INT8),
            ("sum", [oid::INT2 | oid::INT4 | oid::INT8 | oid::NUMERIC]) => Ok(oid::NUMERIC),
            ("min" | "max", [first]) | ("coalesce", [first, ..]) => Ok(*first),
            // The JDBC driver calls this when it looks for prepared transactions.
            ("pg_has_role", [_, _, _]) => Ok(oid::BOOL),
            ("pg_current_xact_id_if_assigned", []) => Ok(oid::INT8),
            ("version", []) => Ok(oid::TEXT),
            ("current_database" | "current_catalog" | "current_schema", [])
            | ("current_user" | "session_user" | "user", []) => Ok(oid::NAME),
            _ => {
                let message = format!("bank-server has no function {name} with such arguments");
                Err(Report::error(sqlstate::UNDEFINED_FUNCTION, message))
            }
        }
    }
}

/// Returns the index of the result column that an `order by` key refers to, by name or by number.
pub fn output_column(key: &Expr, columns: &[Column]) -> Option<usize> {
    match key {
        Expr::Value(Value::Number(number)) => {
            let index = usize::try_from(*number).ok()?.checked_sub(1)?;
            (index < columns.len()).then_some(index)
        }
        Expr::Column(None, name) => columns.iter().position(|column| column.name == *name),
        _ => None,
    }
}

/// Returns true if the select list has an aggregate function, which folds all rows into one.
pub fn is_aggregate(select: &Select) -> bool {
    select.items.iter().any(|item| match item {
        Item::All => false,
        Item::One(expr, _) => has_aggregate(expr),
    })
}

fn has_aggregate(expr: &Expr) -> bool {
    match expr {
        Expr::CountRows => true,
        Expr::Call(name, arguments) => {
            matches!(name.as_str(), "count" | "sum" | "min" | "max")
                || arguments.iter().any(has_aggregate)
        }
        Expr::Cast(expr, _) | Expr::Not(expr) | Expr::IsNull(expr) => has_aggregate(expr),
        Expr::In(expr, list) => has_aggregate(expr) || list.iter().any(has_aggregate),
        Expr::Binary(_, left, right) => has_aggregate(left) || has_aggregate(right),
        Expr::Value(_) | Expr::Parameter(_) | Expr::Column(..) => false,
    }
}

/// Returns the name of a result column that has no alias.
fn default_column_name(expr: &Expr) -> &str {
    match expr {
        Expr::Column(_, name) | Expr::Call(name, _) => name,
        Expr::CountRows => "count",
        Expr::Cast(expr, oid) => match default_column_name(expr) {
            "?column?" => oid::name(*oid),
            name => name,
        },
        _ => "?column?",
    }
}
