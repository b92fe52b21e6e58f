//! The syntax tree for the subset of SQL that the bank understands, and its parser.
//!
//! [`parse`] checks the syntax, and rejects clauses that we don't support. Tables and columns are
//! resolved later, in [`super::plan`].
//!
//! | file | contents |
//! |---|---|
//! | `sql/parser.rs` | [`Parser`], and its methods for consuming tokens |
//! | `sql/statement.rs` | statements about transactions and settings |
//! | `sql/rows.rs` | `select`, `insert`, `update`, `delete` and `truncate` |
//! | `sql/expression.rs` | expressions |

mod expression;
mod parser;
mod rows;
mod statement;

use super::value::Value;
use crate::wire::Report;
use parser::Parser;

#[derive(Clone, PartialEq, Debug)]
pub enum Statement {
    Select(Select),
    /// `insert`, `update`, `delete` or `truncate`.
    Change(Change),
    Begin(Modes),
    /// `start transaction`, which only differs from `begin` in its command tag.
    Start(Modes),
    SetTransaction(Modes),
    /// `commit` or `end`.
    Commit,
    /// `rollback` or `abort`.
    Rollback,
    /// `prepare transaction 'name'`.
    PrepareTransaction(String),
    CommitPrepared(String),
    RollbackPrepared(String),
    /// `reset name`, or `reset all` with the name `all`.
    Reset(String),
    /// `set name = value`.
    Set {
        name: String,
        /// `None` for `default`, which restores the value that the session started with.
        value: Option<String>,
        /// True for `set local`, which lasts until the transaction ends.
        local: bool,
    },
    /// `show name`.
    Show(String),
    /// `deallocate name`, or `None` for `deallocate all`.
    Deallocate(Option<String>),
    /// `discard all`.
    Discard,
    /// `create schema` or `create table`.
    Create {
        /// The name of the table or schema.
        name: Table,
        is_schema: bool,
        if_not_exists: bool,
    },
}

/// The transaction modes in `begin` or `set transaction`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Modes {
    /// `None` if the statement says neither `read only` nor `read write`.
    pub read_only: Option<bool>,
    /// True for `repeatable read` and `serializable`, which need a snapshot.
    pub repeatable: bool,
}

/// A reference to a table, as in `schema.name as alias`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Table {
    pub schema: Option<String>,
    pub name: String,
    pub alias: Option<String>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct Select {
    pub items: Vec<Item>,
    pub source: Source,
    /// The `where` clause.
    pub filter: Option<Expr>,
    /// The `order by` keys, each with true if it's descending.
    pub order: Vec<(Expr, bool)>,
    pub limit: Option<Expr>,
    pub lock: Lock,
}

/// An entry in a select list or a `returning` clause.
#[derive(Clone, PartialEq, Debug)]
pub enum Item {
    /// `*`.
    All,
    /// An expression and its alias.
    One(Expr, Option<String>),
}

/// The `from` clause of a `select`.
#[derive(Clone, PartialEq, Debug)]
pub enum Source {
    /// There's no `from`, so the input is a single row without columns.
    Nothing,
    /// A table or a view.
    Table(Table),
    /// A subquery and its alias.
    Query(Box<Select>, String),
}

/// How a `select` locks the rows that it reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lock {
    No,
    /// `for share`, which other readers can hold at the same time.
    Share,
    /// `for update`, which is exclusive.
    Update,
}

/// A statement that modifies a table.
#[derive(Clone, PartialEq, Debug)]
pub struct Change {
    pub table: Table,
    pub action: Action,
    /// The `where` clause.
    pub filter: Option<Expr>,
    /// Empty if there's no `returning` clause.
    pub returning: Vec<Item>,
}

#[derive(Clone, PartialEq, Debug)]
pub enum Action {
    Insert {
        /// The columns, in the order of the values.
        columns: Vec<String>,
        rows: Vec<Vec<Expr>>,
        /// `on conflict do nothing`.
        ignore_conflicts: bool,
    },
    /// The `column = value` assignments.
    Update(Vec<(String, Expr)>),
    Delete,
    Truncate,
}

#[derive(Clone, PartialEq, Debug)]
pub enum Expr {
    /// A literal.
    Value(Value),
    /// A parameter's index, counting from 0 for `$1`.
    Parameter(usize),
    /// `column` or `table.column`.
    Column(Option<String>, String),
    /// A function's name and arguments.
    Call(String, Vec<Expr>),
    /// `count(*)`.
    CountRows,
    /// `value::type`, with the type's OID.
    Cast(Box<Expr>, u32),
    Not(Box<Expr>),
    IsNull(Box<Expr>),
    /// `value in (…)`.
    In(Box<Expr>, Vec<Expr>),
    Binary(Op, Box<Expr>, Box<Expr>),
}

/// A binary operator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Op {
    Add,
    Subtract,
    Multiply,
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    Like,
    And,
    Or,
}

/// Parses statements that are separated by semicolons, and skips empty ones.
pub fn parse(sql: &str) -> Result<Vec<Statement>, Report> {
    let mut parser = Parser::new(sql)?;
    let mut statements = Vec::new();
    loop {
        while parser.eat_symbol(";") {}
        if parser.at_end() {
            return Ok(statements);
        }
        statements.push(parser.statement()?);
        if !parser.at_end() && !parser.eat_symbol(";") {
            return Err(parser.syntax_error());
        }
    }
}
