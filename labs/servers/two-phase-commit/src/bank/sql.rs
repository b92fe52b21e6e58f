//! SQL, as far as this server knows it: text to a [`Statement`].
//!
//! | file | what is there |
//! |---|---|
//! | `sql/parser.rs` | what all statements need: [`Parser`] |
//! | `sql/statement.rs` | statements about transactions and settings |
//! | `sql/rows.rs` | `select`, `insert`, `update`, `delete` |
//! | `sql/expression.rs` | expressions |

mod expression;
mod parser;
mod rows;
mod statement;

use super::value::Value;
use crate::wire::Report;
use parser::Parser;

/// A statement.
#[derive(Clone, PartialEq, Debug)]
pub enum Statement {
    /// `select`.
    Select(Select),
    /// `insert`, `update`, `delete`, `truncate`.
    Change(Change),
    /// `begin`, with what it says of the transaction.
    Begin(Modes),
    /// `start transaction`, which is the same.
    Start(Modes),
    /// `set transaction`.
    SetTransaction(Modes),
    /// `commit`, `end`.
    Commit,
    /// `rollback`, `abort`.
    Rollback,
    /// `prepare transaction`.
    PrepareTransaction(String),
    /// `commit prepared`.
    CommitPrepared(String),
    /// `rollback prepared`.
    RollbackPrepared(String),
    /// `reset name`.
    Reset(String),
    /// `set name = value`.
    Set {
        /// The setting.
        name: String,
        /// Its value; `None` for `default`, the one that it had at the beginning.
        value: Option<String>,
        /// Whether only the transaction has it.
        local: bool,
    },
    /// `show name`.
    Show(String),
    /// `deallocate name`, or without a name for all.
    Deallocate(Option<String>),
    /// `discard all`.
    Discard,
    /// `create schema` and `create table`.
    Create {
        /// The table's name, or the schema's.
        name: Table,
        /// Whether it is a schema.
        is_schema: bool,
        /// `if not exists`.
        if_not_exists: bool,
    },
}

/// What `begin` says of a transaction.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Modes {
    /// Whether it changes nothing; `None` if the statement does not say.
    pub read_only: Option<bool>,
    /// It must see one state of all accounts, whatever others do meanwhile.
    pub repeatable: bool,
}

/// The name of a table.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Table {
    /// Its schema, if the statement names it.
    pub schema: Option<String>,
    /// Its own name.
    pub name: String,
    /// What the statement calls it.
    pub alias: Option<String>,
}

/// A `select`.
#[derive(Clone, PartialEq, Debug)]
pub struct Select {
    /// What is returned.
    pub items: Vec<Item>,
    /// Where the rows come from.
    pub source: Source,
    /// `where`.
    pub filter: Option<Expr>,
    /// `order by`; true for the largest first.
    pub order: Vec<(Expr, bool)>,
    /// `limit`.
    pub limit: Option<Expr>,
    /// `for share`, `for update`.
    pub lock: Lock,
}

/// What a `select` returns.
#[derive(Clone, PartialEq, Debug)]
pub enum Item {
    /// `*`.
    All,
    /// An expression, and the name that `as` gives it.
    One(Expr, Option<String>),
}

/// Where rows come from.
#[derive(Clone, PartialEq, Debug)]
pub enum Source {
    /// There is no `from`: one row without columns.
    Nothing,
    /// A table or a view.
    Table(Table),
    /// `(select …) name`.
    Query(Box<Select>, String),
}

/// How a `select` locks the rows that it reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Lock {
    /// Not at all.
    No,
    /// Others may read them under a lock too.
    Share,
    /// No other transaction has a lock on them.
    Update,
}

/// A change of the table.
#[derive(Clone, PartialEq, Debug)]
pub struct Change {
    /// The table.
    pub table: Table,
    /// What happens.
    pub action: Action,
    /// `where`.
    pub filter: Option<Expr>,
    /// `returning`: what is returned of each row that has changed.
    pub returning: Vec<Item>,
}

/// What a change does.
#[derive(Clone, PartialEq, Debug)]
pub enum Action {
    /// `insert`.
    Insert {
        /// The columns, in the order of the values.
        columns: Vec<String>,
        /// The rows.
        rows: Vec<Vec<Expr>>,
        /// `on conflict do nothing`.
        ignore_conflicts: bool,
    },
    /// `update`: the new value of each column.
    Update(Vec<(String, Expr)>),
    /// `delete`.
    Delete,
    /// `truncate`.
    Truncate,
}

/// An expression.
#[derive(Clone, PartialEq, Debug)]
pub enum Expr {
    /// A literal.
    Value(Value),
    /// `$1` is 0.
    Parameter(usize),
    /// A column, and its table's name if that is said.
    Column(Option<String>, String),
    /// A function with its arguments.
    Call(String, Vec<Expr>),
    /// `count(*)`.
    CountRows,
    /// `value::type`, with the number of the type.
    Cast(Box<Expr>, u32),
    /// `not`.
    Not(Box<Expr>),
    /// `is null`.
    IsNull(Box<Expr>),
    /// `value in (…)`.
    In(Box<Expr>, Vec<Expr>),
    /// Two values and what is between them.
    Binary(Op, Box<Expr>, Box<Expr>),
}

/// An operator between two values.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Op {
    /// `+`.
    Add,
    /// `-`.
    Subtract,
    /// `*`.
    Multiply,
    /// `=`.
    Equal,
    /// `<>`.
    NotEqual,
    /// `<`.
    Less,
    /// `<=`.
    LessOrEqual,
    /// `>`.
    Greater,
    /// `>=`.
    GreaterOrEqual,
    /// `like`.
    Like,
    /// `and`.
    And,
    /// `or`.
    Or,
}

/// The statements of a text; none in an empty one.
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
