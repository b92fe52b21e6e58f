use dist_commit::{Ret, View};
use node::Node;
use sim::{Checker, Event, Step, Violation};

/// **F-I8 Conservation** (see `invariants.md`). Checks the total of each committed audit, and the
/// total of all banks once no transaction is left.
///
/// An audit is a read-only transaction. It's recognized by its result, which has one row for every
/// account.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Conservation {
    /// How many accounts there are.
    pub accounts: usize,
    /// The sum of their balances.
    pub total: i64,
}

impl Conservation {
    fn judge(&self, seen: i64, who: &str) -> Result<(), Violation> {
        if seen == self.total {
            return Ok(());
        }
        let text = format!("{who} {seen}, but the total should be {}", self.total);
        Err(Violation::new("F-I8 Conservation", text))
    }
}

impl<N: Node<Ret = Ret, View = View>> Checker<N> for Conservation {
    fn after(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        if let Event::Ret { ret: Ret::Committed { rows, .. }, .. } = step.event
            && rows.len() == self.accounts
        {
            self.judge(rows.iter().filter_map(|(_, row)| row.balance).sum(), "an audit read")?;
        }
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, N>) -> Result<(), Violation> {
        let mut sum = 0;
        for (_, view) in step.views() {
            match view {
                View::Participant(bank) if bank.branches.is_empty() => {
                    sum += bank.accounts.iter().filter_map(|row| row.balance).sum::<i64>();
                }
                View::Database(database) if database.prepared.is_empty() => {
                    sum += database.accounts.iter().map(|(_, balance)| balance).sum::<i64>();
                }
                View::Participant(_) | View::Database(_) => return Ok(()),
                _ => {}
            }
        }
        self.judge(sum, "at the end, the banks hold")
    }
}
