//! The checks before a statement runs and the bookkeeping afterward, for both query protocols.
//!
//! Each database only sees part of the session, so we have to enforce the rules that span them. For
//! example, after an error in one database, the others must not run any more statements.

use super::{End, Session, link_to};
use crate::tx::route::{Effect, Place, Plan, Portal, unsupported};
use crate::wire::{Report, sqlstate};

impl Session {
    /// Rejects a statement if the transaction has failed, unless it ends the transaction or rolls
    /// back to a savepoint. Also records which database the statement uses.
    pub(super) fn admit(&mut self, plan: &Plan) -> Result<(), Report> {
        let may_follow_error = plan.effect == Effect::RollbackTo || plan.ends_transaction();
        if self.transaction.has_failed && !may_follow_error {
            return Err(Report::error(
                sqlstate::IN_FAILED_SQL_TRANSACTION,
                "current transaction is aborted, commands ignored until end of transaction block",
            ));
        }

        if plan.uses_data
            && let Place::One(index) = &plan.place
        {
            let previous = self.names.current.replace(*index);
            self.names.has_used_several |= previous.is_some_and(|previous| previous != *index);
        }
        Ok(())
    }

    /// Fails if there's already a prepared statement with this name. We can't leave that to the
    /// database, because the other statement may be in a different one.
    pub(super) fn check_name_unused(&self, name: &str) -> Result<(), Report> {
        if !name.is_empty() && self.names.statements.contains_key(name) {
            let message = format!("prepared statement \"{name}\" already exists");
            return Err(Report::error(
                sqlstate::DUPLICATE_PREPARED_STATEMENT,
                message,
            ));
        }
        Ok(())
    }

    /// Checks that a statement may run now, and prepares the transaction for it.
    pub(super) async fn before_statement(&mut self, plan: &Plan) -> Result<(), End> {
        self.admit(plan)?;

        let is_elsewhere = |current| plan.place != Place::One(current);
        match &plan.effect {
            Effect::Savepoint | Effect::RollbackTo if !self.transaction.is_explicit() => {
                let message = "savepoints can only be used in transaction blocks";
                return Err(Report::error(sqlstate::NO_ACTIVE_SQL_TRANSACTION, message).into());
            }
            Effect::LastValue
                if self.names.has_used_several || self.names.current.is_some_and(is_elsewhere) =>
            {
                let what = "lastval() after work in several databases (use RETURNING or currval)";
                return Err(unsupported(what).into());
            }
            Effect::Prepare(name) => self.check_name_unused(name)?,
            Effect::Set { lasts } => {
                self.may_have_snapshot = true;
                if *lasts {
                    // If one database rejects the value, the others must not keep it.
                    self.transaction.begin_implicitly();
                    self.transaction.has_changed_settings = true;
                }
            }
            _ => {}
        }

        if plan.uses_data
            && let Place::One(index) = plan.place
        {
            let first = *self.transaction.first_used.get_or_insert(index);
            if first != index && self.may_have_snapshot && self.interrupt_series().await? {
                self.check_isolation(first).await?;
            }
        }
        Ok(())
    }

    /// Fails if the transaction's isolation level in the database `first` needs a snapshot.
    /// Databases don't share snapshots, so such a transaction can't use a second one.
    async fn check_isolation(&mut self, first: usize) -> Result<(), End> {
        let link = link_to(&mut self.links, first)?;
        let level = link.show("transaction_isolation").await?.to_uppercase();
        if level.starts_with("READ ") {
            return Ok(());
        }

        let message =
            format!("a {level} transaction can use one database only: databases share no snapshot");
        let hint = "Use READ COMMITTED, and lock what you read with FOR SHARE or FOR UPDATE.";
        Err(Report::error(sqlstate::FEATURE_NOT_SUPPORTED, message)
            .hint(hint)
            .into())
    }

    /// Updates the session after a statement has succeeded.
    pub(super) fn after_statement(&mut self, plan: &Plan) {
        let names = &mut self.names;
        let without_effect = || Plan {
            effect: Effect::None,
            ..plan.clone()
        };
        match &plan.effect {
            Effect::RollbackTo => self.transaction.has_failed = false,
            Effect::Prepare(name) => _ = names.statements.insert(name.clone(), without_effect()),
            Effect::Deallocate(Some(name)) => _ = names.statements.remove(name),
            Effect::Deallocate(None) | Effect::Discard => {
                names.statements.retain(|name, _| name.is_empty());
            }
            Effect::Declare(name, is_held) => {
                let mut cursor = Portal::new(without_effect());
                cursor.is_held = *is_held;
                names.portals.insert(name.clone(), cursor);
            }
            _ => {}
        }
    }
}
