//! What a server reports to its state machine, in response to `Op::Watch`.

use super::text::{leader, position, variant};
use super::{Call, Images, Line, RaftCall, Rule, rule};
use dist_raft::{Index, Op, Payload, Ret, Term};
use node::driver::Effect;
use node::{Addr, OpId};

const STAYS_OPEN: Rule = rule("2.d", "that ends the Watch, so reports need `cx.ret_more`");
const LATEST_WATCH: Rule = rule("2.d", "a new Watch replaces the old one");
const IN_ORDER: Rule =
    rule("2.d", "a Watch gets each committed entry once and in order, even one without a command");
const ONLY_COMMITTED: Rule = rule("2.d", "only committed entries are reported");
const TRUE_REPORT: Rule = rule("2.d", "a report has to have the entry's own term and command");
const REPORTS_PROMPTLY: Rule =
    rule("2.d", "each handler ends by reporting every committed entry, even one without a command");
const REPORTS_ROLE: Rule =
    rule("2.d", "Ret::Role reports each change of the term or the known leader");
const TRUE_ROLE: Rule = rule("2.d", "`mine` says whether the server is the leader itself");
const ROLE_LAST: Rule = rule("2.d", "Ret::Role comes after a handler's committed entries");
const SHOWS_APPLIED: Rule = rule("2.d", "that field is the last index that was reported");
const INSTALLS: Rule =
    rule("5.5 5.b", "a state machine gets the snapshot, in Ret::Install, whenever it's behind it");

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
            if *last {
                call.broke_at(
                    STAYS_OPEN,
                    *line,
                    format!("reported {} with `cx.ret`", variant(ret)),
                );
            }
            if *id != watcher.id {
                let deed = format!("reported {} to an earlier Watch", variant(ret));
                call.broke_at(LATEST_WATCH, *line, deed);
            }
            if has_reported_role && let Ret::Committed { index, .. } = ret {
                call.broke_at(ROLE_LAST, *line, format!("reported its role before entry {index}"));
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
        let previous = self.reported;
        let order = || match previous {
            Index(0) => "as the first report to its Watch".into(),
            _ => format!("after entry {previous}"),
        };
        match ret {
            Ret::Committed { index, term, command } => {
                self.reported = *index;
                let is_true = after.entry(*index).is_none_or(|entry| match &entry.payload {
                    Payload::Command(own) => entry.term == *term && command.as_ref() == Some(own),
                    _ => entry.term == *term && command.is_none(),
                });
                let (rule, facts) = if *index != previous.next() {
                    (if previous < after.snapshot_index { INSTALLS } else { IN_ORDER }, order())
                } else if *index > after.commit_index {
                    (ONLY_COMMITTED, format!("with its commit index at {}", after.commit_index))
                } else if !is_true {
                    (TRUE_REPORT, "with a different term or command than its log has".into())
                } else {
                    return;
                };
                call.broke_at(rule, line, format!("reported entry {index} {facts}"));
            }
            Ret::Install { index, term, image } => {
                self.reported = *index;
                let facts = if *index <= previous {
                    order()
                } else if (*index, *term) != (after.snapshot_index, after.snapshot_term) {
                    format!(
                        "with its snapshot at {}",
                        position(after.snapshot_term, after.snapshot_index)
                    )
                } else if images.bytes(*index).is_some_and(|own| own != image) {
                    "with different bytes than it was given".into()
                } else {
                    return;
                };
                let deed = format!("reported Install for {} {facts}", position(*term, *index));
                call.broke_at(INSTALLS, line, deed);
            }
            Ret::Role { leader: known, term, mine } => {
                self.role = (*term, *known);
                if *mine != (*known == Some(call.me)) {
                    let deed = format!("reported {} with `mine` set to {mine}", leader(*known));
                    call.broke_at(TRUE_ROLE, line, deed);
                }
            }
            _ => {}
        }
    }

    fn judge_missing_reports(&self, call: &Call) {
        let after = &call.after;
        let Watcher { reported, role: (term, known), .. } = *self;
        if reported < after.commit_index {
            let rule = if reported < after.snapshot_index { INSTALLS } else { REPORTS_PROMPTLY };
            let state =
                format!("has only reported {reported} of {} committed entries", after.commit_index);
            call.broke(rule, format!("{state} after {}", call.cause()));
        } else if after.last_applied != reported {
            let deed = format!(
                "shows `last_applied` {} after it reported entry {reported}",
                after.last_applied
            );
            call.broke(SHOWS_APPLIED, deed);
        }
        if (term, known) != (after.current_term, after.leader_id) {
            let state =
                format!("is in term {} with {}", after.current_term, leader(after.leader_id));
            call.broke(REPORTS_ROLE, format!("{state} and hasn't told its Watch"));
        }
    }
}
