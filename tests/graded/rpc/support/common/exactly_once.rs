//! Checkers that compare the server's counter and the callers' results with the calls that were
//! made.

use super::{Observed, SERVER};
use dist_rpc::{Op, Ret};
use node::OpId;
use sim::internal::Map;
use sim::{Checker, Event, Step, Violation};

pub const AT_MOST_ONCE: &str = "A-I1 AtMostOnce";
pub const REPLY_FIDELITY: &str = "A-I2 ReplyFidelity";
pub const COMPLETION: &str = "A-I3 Completion";
pub const DURABILITY: &str = "A-I5 Durability";

/// Checks AtMostOnce, ReplyFidelity and Durability, and that a call that returned `Failed` is never
/// executed.
///
/// It recognizes an execution by how much the counter increases. Calls with equal amounts are
/// interchangeable.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ExactlyOnce {
    /// The amounts of the calls that haven't been answered yet.
    waiting: Map<OpId, u64>,
    /// The amounts that the server may still add.
    unexecuted: Vec<u64>,
    /// The amounts of the calls that were answered with `Failed`.
    failed: Vec<u64>,
    /// The executions that make up the counter's value, oldest first.
    executions: Vec<Execution>,
    /// Executions that a crash has undone before they were answered.
    undone: Vec<Execution>,
    /// The amount and total of each result that we can't check until the server is back up. If the
    /// server crashes at the end of a handler, its reply was sent, but we never saw the updated
    /// counter.
    postponed: Vec<(u64, u64)>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Execution {
    amount: u64,
    /// The counter before and after the handler. A handler may execute several calls, in an order
    /// that is not visible.
    before: u64,
    after: u64,
    /// The total that a caller received for this execution.
    answered: Option<u64>,
}

impl Execution {
    fn may_have_given(&self, amount: u64, total: u64) -> bool {
        self.amount == amount && (self.before + amount..=self.after).contains(&total)
    }
}

impl ExactlyOnce {
    fn total(&self) -> u64 {
        self.executions.last().map_or(0, |last| last.after)
    }

    fn counter_is(&mut self, total: u64) -> Result<(), Violation> {
        while let Some(lost) = self.executions.pop_if(|last| last.after > total) {
            if let Some(answered) = lost.answered {
                let text = format!(
                    "the counter is back at {total}, but a caller has already received \
                     Total({answered}): the addition was not on the disk when the reply left"
                );
                return Err(Violation::new(DURABILITY, text));
            }
            self.unexecuted.push(lost.amount);
            self.undone.push(lost);
        }
        let before = self.total();
        let mut rise = total - before;
        while rise > 0 {
            let fitting = self.unexecuted.iter().filter(|amount| **amount <= rise);
            let Some(amount) = fitting.copied().max() else {
                return Err(self.unexplained(before, total));
            };
            remove_one(&mut self.unexecuted, amount);
            self.executions.push(Execution { amount, before, after: total, answered: None });
            rise -= amount;
        }
        Ok(())
    }

    /// Builds the violation for an increase in the counter that the unexecuted calls can't account
    /// for.
    fn unexplained(&self, before: u64, after: u64) -> Violation {
        let rise = after - before;
        if self.failed.contains(&rise) {
            let text = format!("the server executed `add {rise}`, whose caller received Failed");
            return Violation::new(COMPLETION, text);
        }
        let cause = match self.executions.iter().any(|done| done.amount == rise) {
            true => format!("the server executed one call of `add {rise}` twice"),
            false => format!("no waiting call asks for {rise} more"),
        };
        Violation::new(AT_MOST_ONCE, format!("{cause}: the counter went from {before} to {after}"))
    }

    fn answered_total(&mut self, amount: u64, total: u64) -> Result<(), Violation> {
        let taken = self.executions.iter().any(|done| done.answered == Some(total));
        let open = |done: &&mut Execution| done.answered.is_none() && done.amount == amount;
        let mut own: Vec<&mut Execution> = self.executions.iter_mut().filter(open).collect();
        if !taken && let Some(done) = own.iter_mut().find(|e| e.may_have_given(amount, total)) {
            done.answered = Some(total);
            return Ok(());
        }
        if !taken && self.undone.iter().any(|lost| lost.may_have_given(amount, total)) {
            return Err(lost_in_a_crash(amount, total));
        }
        let truth = match own.first() {
            Some(done) => format!("the counter was {} right after this call", done.after),
            None => "the server hasn't executed this call".to_string(),
        };
        let whose = match self.executions.iter().find(|done| done.after == total) {
            Some(other) => {
                format!(". {total} is the answer to another call, `add {}`", other.amount)
            }
            None => String::new(),
        };
        let received = format!("the caller of `add {amount}` received Total({total})");
        Err(Violation::new(REPLY_FIDELITY, format!("{received}, but {truth}{whose}")))
    }

    fn answered_failed(&mut self, amount: u64) -> Result<(), Violation> {
        if remove_one(&mut self.unexecuted, amount) {
            self.failed.push(amount);
            return Ok(());
        }
        let text = format!(
            "the caller of `add {amount}` received Failed, but the server executed the call. A \
             missing reply doesn't prove that the request was lost"
        );
        Err(Violation::new(COMPLETION, text))
    }

    fn check(&mut self, step: &Step<'_, Observed>) -> Result<(), Violation> {
        let counter = step.view(SERVER).and_then(|view| view.counter);
        if let Some(counter) = counter {
            self.counter_is(counter)?;
            for (amount, total) in std::mem::take(&mut self.postponed) {
                if total > counter {
                    return Err(lost_in_a_crash(amount, total));
                }
                self.answered_total(amount, total)?;
            }
        }
        match step.event {
            Event::Op { id, op: &Op::Add(amount) } => {
                self.waiting.insert(id, amount);
                self.unexecuted.push(amount);
                Ok(())
            }
            Event::Ret { id, ret, .. } => match (self.waiting.remove(&id), ret) {
                (Some(amount), Ret::Total(total)) if counter.is_none() => {
                    self.postponed.push((amount, *total));
                    Ok(())
                }
                (Some(amount), Ret::Total(total)) => self.answered_total(amount, *total),
                (Some(amount), Ret::Failed) => self.answered_failed(amount),
                _ => Ok(()),
            },
            _ => Ok(()),
        }
    }
}

impl Checker<Observed> for ExactlyOnce {
    fn after(&mut self, step: &Step<'_, Observed>) -> Result<(), Violation> {
        self.check(step).map_err(|violation| violation.at([step.node]))
    }
}

fn lost_in_a_crash(amount: u64, total: u64) -> Violation {
    let text = format!(
        "the caller of `add {amount}` received Total({total}), but the server lost this addition in \
         a crash: it was not on the disk when the reply left"
    );
    Violation::new(DURABILITY, text)
}

/// Removes one occurrence of `amount`, and returns whether there was one.
fn remove_one(amounts: &mut Vec<u64>, amount: u64) -> bool {
    let found = amounts.iter().position(|other| *other == amount);
    found.map(|index| amounts.remove(index)).is_some()
}

/// Checks **Completion** in runs that can't reach any limit: the client never gives up on a call.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct NeverGivesUp;

impl Checker<Observed> for NeverGivesUp {
    fn after(&mut self, step: &Step<'_, Observed>) -> Result<(), Violation> {
        let Event::Ret { ret: ret @ (Ret::Failed | Ret::Unknown), .. } = step.event else {
            return Ok(());
        };
        let text =
            format!("the client answered {ret:?}, but had no reason to give up on this call");
        Err(Violation::new(COMPLETION, text).at([step.node]))
    }
}
