//! Executes `select`, `insert`, `update`, `delete` and `truncate` against the participant.
//!
//! An update or delete first locks every account that might match, then evaluates its `where`
//! clause, and then writes. That way, the condition still holds when the write happens.

use super::evaluate::{Context, SessionInfo};
use super::node::{Which, open_rows};
use super::plan::{Column, KnownTable, Plan, Scope, TypeChecker, is_aggregate, output_column};
use super::sql::{self, Change, Expr, Item, Lock, Op, Select, Source};
use super::transaction::Transaction;
use super::value::Value;
use crate::wire::{Report, oid, sqlstate};
use dist_commit::{Account, Action, Statement};
use std::cmp::Ordering;
use std::collections::BTreeSet;

/// The values of a row, in column order.
pub type Row = Vec<Value>;

// The columns of `accounts`.
const ID: usize = 0;
const BALANCE: usize = 1;

/// One execution of a statement within a transaction.
pub struct Query<'a> {
    transaction: &'a mut Transaction,
    types: TypeChecker,
    parameters: &'a [Value],
    info: &'a SessionInfo,
}

impl<'a> Query<'a> {
    pub fn new(
        transaction: &'a mut Transaction,
        plan: &Plan,
        parameters: &'a [Value],
        info: &'a SessionInfo,
    ) -> Query<'a> {
        Query {
            transaction,
            types: TypeChecker::for_plan(plan, &info.schema),
            parameters,
            info,
        }
    }

    fn context<'c>(&'c self, scope: &'c Scope, row: &'c [Value]) -> Context<'c> {
        Context {
            scope,
            row,
            all_rows: None,
            parameters: self.parameters,
            info: self.info,
        }
    }

    /// Evaluates an expression that can't refer to any column.
    fn eval_constant(&self, expr: &Expr) -> Result<Value, Report> {
        self.context(&Scope::default(), &[]).eval(expr)
    }

    /// Runs a `select`. `columns` describes its result, which `order by` may refer to.
    pub async fn select(
        &mut self,
        select: &Select,
        columns: &[Column],
    ) -> Result<Vec<Row>, Report> {
        let scope = self.types.scope(&select.source)?;
        let filter = select.filter.as_ref();
        let rows = match &select.source {
            Source::Nothing => vec![Row::new()],
            Source::Table(table) => match self.types.resolve_table(table)? {
                KnownTable::Accounts => self.read_accounts(filter, select.lock).await?,
                KnownTable::Prepared => self.read_prepared_xacts().await?,
            },
            Source::Query(query, _) => Box::pin(self.select(query, &scope.columns)).await?,
        };
        let rows = self.apply_filter(rows, filter, &scope)?;

        let mut result = if is_aggregate(select) {
            let context = Context {
                all_rows: Some(&rows),
                ..self.context(&scope, &[])
            };
            vec![project(&select.items, context)?]
        } else {
            self.project_and_sort(select, rows, &scope, columns)?
        };

        if let Some(limit) = &select.limit
            && let Value::Number(limit) = self.eval_constant(limit)?.cast(oid::INT8)?
        {
            let limit = usize::try_from(limit).map_err(|_| {
                Report::error(
                    sqlstate::INVALID_ROW_COUNT_IN_LIMIT,
                    "LIMIT must not be negative",
                )
            })?;
            result.truncate(limit);
        }
        Ok(result)
    }

    /// Evaluates the select list for each row, and sorts the results by the `order by` keys.
    fn project_and_sort(
        &self,
        select: &Select,
        rows: Vec<Row>,
        scope: &Scope,
        columns: &[Column],
    ) -> Result<Vec<Row>, Report> {
        let mut keyed_rows = Vec::new();
        for row in rows {
            let context = self.context(scope, &row);
            let output = project(&select.items, context)?;
            let mut keys = Row::new();
            for (key, _) in &select.order {
                keys.push(match output_column(key, columns) {
                    Some(index) => output[index].clone(),
                    None => context.eval(key)?,
                });
            }
            keyed_rows.push((keys, output));
        }

        keyed_rows.sort_by(|(a, _), (b, _)| {
            a.iter()
                .zip(b)
                .zip(&select.order)
                .map(|((a, b), (_, descending))| {
                    let order = compare_nulls_last(a, b);
                    if *descending { order.reverse() } else { order }
                })
                .fold(Ordering::Equal, Ordering::then)
        });
        Ok(keyed_rows.into_iter().map(|(_, output)| output).collect())
    }

    /// Runs a statement that changes accounts. Returns the number of affected rows, and the output
    /// of its `returning` clause.
    pub async fn change(&mut self, change: &Change) -> Result<(usize, Vec<Row>), Report> {
        let scope = self.types.table_scope(&change.table)?;
        let (rows, statements) = match &change.action {
            sql::Action::Insert {
                columns,
                rows,
                ignore_conflicts,
            } => {
                let mut new = self.new_rows(columns, rows, &scope)?;
                if *ignore_conflicts {
                    new = self.skip_conflicts(new).await?;
                }
                let open = |(id, balance): &(Account, i64)| Statement {
                    account: id.clone(),
                    action: Action::Open(*balance),
                };
                let statements = new.iter().map(open).collect();
                (new.into_iter().map(account_row).collect(), statements)
            }
            action => {
                let filter = change.filter.as_ref();
                let rows = self.read_accounts(filter, Lock::Update).await?;
                let rows = self.apply_filter(rows, filter, &scope)?;
                self.plan_changes(action, rows, &scope)?
            }
        };

        if !statements.is_empty() {
            self.transaction.change(statements).await?;
        }

        let returned = rows
            .iter()
            .filter(|_| !change.returning.is_empty())
            .map(|row| project(&change.returning, self.context(&scope, row)));
        Ok((rows.len(), returned.collect::<Result<_, _>>()?))
    }

    /// Works out an update or deletion of `rows`. Returns the rows with their new balances, and the
    /// statements that make the participant apply the change.
    fn plan_changes(
        &self,
        action: &sql::Action,
        mut rows: Vec<Row>,
        scope: &Scope,
    ) -> Result<(Vec<Row>, Vec<Statement>), Report> {
        let mut statements = Vec::new();
        for row in &mut rows {
            let account = Account::from(row[ID].to_string());
            let action = match action {
                sql::Action::Update(assignments) => {
                    let mut balance = 0;
                    for (_, value) in assignments {
                        balance = to_balance(self.context(scope, row).eval(value)?)?;
                    }
                    row[BALANCE] = Value::Number(balance.into());
                    Action::Set(balance)
                }
                _ => Action::Close,
            };
            statements.push(Statement { account, action });
        }
        Ok((rows, statements))
    }

    /// Evaluates the `values` of an `insert`.
    fn new_rows(
        &self,
        columns: &[String],
        rows: &[Vec<Expr>],
        scope: &Scope,
    ) -> Result<Vec<(Account, i64)>, Report> {
        let mut accounts = Vec::new();
        for row in rows {
            let mut id = Value::Null;
            let mut balance = Value::Null;
            for (name, value) in columns.iter().zip(row) {
                let value = self.eval_constant(value)?;
                match scope.column_index(None, name)? {
                    ID => id = value.cast(oid::TEXT)?,
                    _ => balance = value,
                }
            }
            let Value::Text(id) = id else {
                return Err(not_null_violation("id"));
            };
            accounts.push((Account::from(id), to_balance(balance)?));
        }
        Ok(accounts)
    }

    /// Implements `on conflict do nothing` by dropping the accounts that already exist, or that
    /// appear earlier in `new`.
    async fn skip_conflicts(
        &mut self,
        new: Vec<(Account, i64)>,
    ) -> Result<Vec<(Account, i64)>, Report> {
        let ids = new.iter().map(|(id, _)| id.clone()).collect();
        let existing = self
            .transaction
            .apply_to_each(Which::These(ids), Action::Read)
            .await?;
        let mut existing: BTreeSet<Account> = existing.into_iter().map(|row| row.account).collect();
        Ok(new
            .into_iter()
            .filter(|(id, _)| existing.insert(id.clone()))
            .collect())
    }

    /// Reads the accounts that might match `filter`, and locks them as `lock` says. The caller
    /// still has to apply the filter.
    async fn read_accounts(
        &mut self,
        filter: Option<&Expr>,
        lock: Lock,
    ) -> Result<Vec<Row>, Report> {
        let ids = match filter {
            Some(filter) => self.candidate_ids(filter)?,
            None => None,
        };
        let which = match ids {
            Some(ids) => Which::These(ids.into_iter().collect()),
            None => Which::All,
        };
        let action = match lock {
            Lock::No => Action::Read,
            Lock::Share => Action::Share,
            // Adding 0 takes the write lock without changing the balance.
            Lock::Update => Action::Add(0),
        };
        let rows = self.transaction.apply_to_each(which, action).await?;
        Ok(open_rows(rows).map(account_row).collect())
    }

    /// Returns the only accounts that can match a filter such as `id = 'alice'` or `id in (…)`, or
    /// `None` if we have to look at all of them.
    fn candidate_ids(&self, filter: &Expr) -> Result<Option<BTreeSet<Account>>, Report> {
        let is_id = |value: &Expr| matches!(value, Expr::Column(_, name) if name == "id");
        let named = match filter {
            Expr::Binary(Op::And, left, right) => {
                let left = self.candidate_ids(left)?;
                return if left.is_some() {
                    Ok(left)
                } else {
                    self.candidate_ids(right)
                };
            }
            Expr::Binary(Op::Equal, left, right) if is_id(left) => std::slice::from_ref(&**right),
            Expr::Binary(Op::Equal, left, right) if is_id(right) => std::slice::from_ref(&**left),
            Expr::In(value, list) if is_id(value) => list,
            _ => return Ok(None),
        };

        let mut ids = BTreeSet::new();
        for id in named {
            let (Expr::Value(_) | Expr::Parameter(_)) = id else {
                return Ok(None);
            };
            let id = self.eval_constant(id)?;
            if let Value::Text(id) = id.cast(oid::TEXT)? {
                ids.insert(Account::from(id));
            }
        }
        Ok(Some(ids))
    }

    async fn read_prepared_xacts(&self) -> Result<Vec<Row>, Report> {
        let transactions = self.transaction.list_prepared().await?.into_iter();
        Ok(transactions
            .map(|(gid, prepared)| {
                vec![
                    Value::Number(gid.seq.into()),
                    Value::Text(prepared.name),
                    Value::Time(prepared.at),
                    Value::Text(prepared.owner),
                    Value::Text(prepared.database),
                ]
            })
            .collect())
    }

    fn apply_filter(
        &self,
        rows: Vec<Row>,
        filter: Option<&Expr>,
        scope: &Scope,
    ) -> Result<Vec<Row>, Report> {
        let Some(filter) = filter else {
            return Ok(rows);
        };
        let mut matching = Vec::new();
        for row in rows {
            if self.context(scope, &row).eval_condition(filter)? == Some(true) {
                matching.push(row);
            }
        }
        Ok(matching)
    }
}

fn account_row((id, balance): (Account, i64)) -> Row {
    vec![Value::Text(id.into()), Value::Number(balance.into())]
}

/// Evaluates a select list or a `returning` clause for one row.
fn project(items: &[Item], context: Context<'_>) -> Result<Row, Report> {
    let mut row = Row::new();
    for item in items {
        match item {
            Item::All => row.extend_from_slice(context.row),
            Item::One(value, _) => row.push(context.eval(value)?),
        }
    }
    Ok(row)
}

/// Converts a value for the `balance` column.
fn to_balance(value: Value) -> Result<i64, Report> {
    match value.cast(oid::INT8)? {
        Value::Number(balance) => i64::try_from(balance).map_err(|_| {
            Report::error(sqlstate::NUMERIC_VALUE_OUT_OF_RANGE, "bigint out of range")
        }),
        _ => Err(not_null_violation("balance")),
    }
}

fn not_null_violation(column: &str) -> Report {
    let message = format!(
        "null value in column \"{column}\" of relation \"accounts\" violates not-null constraint"
    );
    Report::error(sqlstate::NOT_NULL_VIOLATION, message)
}

fn compare_nulls_last(a: &Value, b: &Value) -> Ordering {
    match (a, b) {
        (Value::Null, Value::Null) => Ordering::Equal,
        (Value::Null, _) => Ordering::Greater,
        (_, Value::Null) => Ordering::Less,
        // Values that can't be compared count as equal.
        _ => a.compare(b).ok().flatten().unwrap_or(Ordering::Equal),
    }
}
