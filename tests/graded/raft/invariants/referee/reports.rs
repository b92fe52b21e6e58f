//! What a server reports to its state machine, in response to `Op::Watch`.

use super::text::{self, variant, who};
use super::{Call, Images, RaftCall, Rule, rule};
use dist_raft::{Index, Op, Payload, Ret, Term};
use node::driver::Effect;
use node::{Addr, OpId};
use sim::internal::referee::Line;

const LATEST_WATCH: Rule = rule("2.d", "reports go to the latest Watch, with `cx.ret_more`");
const IN_ORDER: Rule =
    rule("2.d", "each committed entry is reported once and in order, even one without a command");
const TRUE_REPORT: Rule = rule("2.d", "a report has the term and the command of a committed entry");
const REPORTS_PROMPTLY: Rule = rule(
    "2.d",
    "every committed entry is reported by the end of the handler, even one without a command",
);
const REPORTS_ROLE: Rule =
    rule("2.d", "Ret::Role reports each change of the term or the known leader");
const ROLE_LAST: Rule = rule("2.d", "Ret::Role comes after a handler's committed entries");
const SHOWS_APPLIED: Rule = rule("2.d", "`last_applied` is the last index that was reported");
const INSTALLS: Rule = rule(
    "5.5 5.b",
    "a state machine that's behind the snapshot gets Ret::Install with that snapshot",
);

/// The open `Watch`, if there is one.
#[derive(Clone, Default)]
pub struct Watch(Option<Watcher>);

#[derive(Clone)]
struct Watcher {
    id: OpId,
    reported: Index,
    role: (Term, Option<Addr>),
}

impl Watch {
    pub fn reported(&self) -> Option<Index> {
        self.0.as_ref().map(|watcher| watcher.reported)
    }

    pub fn judge(&mut self, call: &Call, images: &Images) {
        if let Some((id, Op::Watch)) = call.op() {
            self.0 = Some(Watcher { id, reported: Index(0), role: (Term(0), None) });
        }
        self.0.take_if(|watcher| call.canceled(watcher.id));
        let Some(watcher) = &mut self.0 else { return };

        let mut has_reported_role = false;
        for (effect, line) in &call.effects {
            let Effect::Ret { id, ret, last } = effect else { continue };
            if !matches!(ret, Ret::Committed { .. } | Ret::Install { .. } | Ret::Role { .. }) {
                continue;
            }
            if *id != watcher.id || *last {
                let how = if *last {
                    "with `cx.ret`, which ends the Watch"
                } else {
                    "to an earlier Watch"
                };
                call.broke_at(LATEST_WATCH, *line, format!("reported {} {how}", variant(ret)));
            }
            if has_reported_role && let Ret::Committed { index, .. } = ret {
                call.broke_at(
                    ROLE_LAST,
                    *line,
                    format!("reported its role, and then entry {index}"),
                );
            }
            has_reported_role |= matches!(ret, Ret::Role { .. });
            watcher.judge_report(call, ret, images, *line);
        }
        watcher.judge_missing_reports(call);
    }
}

impl Watcher {
    fn judge_report(&mut self, call: &Call, ret: &Ret, images: &Images, line: Line) {
        let after = &call.after;
        match ret {
            Ret::Committed { index, term, command } => {
                let previous = std::mem::replace(&mut self.reported, *index);
                if *index != previous.next() {
                    let rule = if previous < after.snapshot_index { INSTALLS } else { IN_ORDER };
                    call.broke_at(
                        rule,
                        line,
                        format!("reported entry {index} after entry {previous}"),
                    );
                }
                let is_true = after.entry(*index).is_none_or(|entry| match &entry.payload {
                    Payload::Command(own) => entry.term == *term && command.as_ref() == Some(own),
                    _ => entry.term == *term && command.is_none(),
                });
                if !is_true || *index > after.commit_index {
                    let state =
                        format!("{} committed up to {}", text::log(after), after.commit_index);
                    call.broke_at(TRUE_REPORT, line, format!("has {state}, and reported {ret:?}"));
                }
            }
            Ret::Install { index, term, image } => {
                let previous = std::mem::replace(&mut self.reported, *index);
                let is_own = (*index, *term) == (after.snapshot_index, after.snapshot_term);
                if *index <= previous || !is_own {
                    let deed = format!(
                        "has {}, and reported Install up to {index} (term {term}) after entry {previous}",
                        text::log(after)
                    );
                    call.broke_at(INSTALLS, line, deed);
                } else if images.get(index).is_some_and(|(_, own)| own != image) {
                    let deed = format!(
                        "reported Install with other bytes than it had got for index {index}"
                    );
                    call.broke_at(INSTALLS, line, deed);
                }
            }
            Ret::Role { leader, term, mine } => {
                self.role = (*term, *leader);
                if *mine != (*leader == Some(call.me)) {
                    call.broke_at(REPORTS_ROLE, line, format!("reported {ret:?}"));
                }
            }
            _ => {}
        }
    }

    fn judge_missing_reports(&self, call: &Call) {
        let after = &call.after;
        let Watcher { reported, role: (term, leader), .. } = *self;
        if reported < after.commit_index {
            let rule = if reported < after.snapshot_index { INSTALLS } else { REPORTS_PROMPTLY };
            let deed = format!(
                "has committed up to {} after {}, and only reported up to {reported}",
                after.commit_index,
                call.cause()
            );
            call.broke(rule, deed);
        } else if after.last_applied != reported {
            call.broke(
                SHOWS_APPLIED,
                format!("has reported up to {reported}, and shows {}", after.last_applied),
            );
        }
        if (term, leader) != (after.current_term, after.leader_id) {
            let now = format!(
                "is in term {} with {} as its leader",
                after.current_term,
                who(after.leader_id)
            );
            call.broke(
                REPORTS_ROLE,
                format!("{now}, and last reported term {term} with {}", who(leader)),
            );
        }
    }
}
