//! Changing the members (thesis §4).

use super::call::{has_committed_in_term, has_same_log, last_change, match_index, pending_change};
use super::log::has_appended;
use super::text::{self, leader, role};
use super::transfers::Transfer;
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Change, Index, Membership, Op, Payload, Refusal, Ret, View};
use node::OpId;

const APPENDS_CHANGE: Rule =
    rule("6.1 6.a", "a leader appends the members with exactly that one change");
const ANSWERS_CHANGE: Rule =
    rule("6.a", "a change gets Changed as soon as it's committed, and no sooner");
const REDIRECTS_CHANGE: Rule =
    rule("6.a", "a server that doesn't lead answers a change with NotLeader");
const MUST_REFUSE: Rule = rule("6.1 6.b", "a leader has to refuse such a change right away");
const TRUE_REFUSAL: Rule =
    rule("6.1 6.b", "a leader may only refuse a change for a reason that applies");
const LEADS_UNTIL_REMOVED: Rule =
    rule("6.2 6.c", "a leader that removes itself keeps leading until that entry is committed");
const LEAVES: Rule =
    rule("6.2 6.c", "a leader steps down, with no known leader, once its removal is committed");

/// The change that's waiting for its commit, and its entry's index.
#[derive(Clone, Default)]
pub struct Changes(Option<(OpId, Index)>);

impl Changes {
    pub fn judge(&mut self, call: &Call, transfer: &Transfer) {
        if let Some((id, Op::Change(change))) = call.op()
            && !transfer.may_be_running()
        {
            self.judge_request(call, id, *change);
        }
        self.judge_response(call);
        judge_departure(call);
    }

    fn judge_request(&mut self, call: &Call, id: OpId, change: Change) {
        let before = &call.before;
        let response = call.response(id);
        if !before.leads() || call.has_stepped_down() && has_same_log(before, &call.after) {
            if !matches!(response, Some((Ret::NotLeader { .. }, _))) {
                let deed = format!("is {} and didn't redirect {change:?}", role(&call.after));
                call.broke(REDIRECTS_CHANGE, deed);
            }
            return;
        }

        let members = call.members_before();
        let reasons = reasons_to_refuse(before, &members, change);
        let wanted = changed(members, change);
        match (response, reasons.first()) {
            (Some((Ret::Refused(reason), line)), _) => {
                if !reasons.contains(reason) {
                    call.broke_at(
                        TRUE_REFUSAL,
                        line,
                        format!(
                            "refused {change:?} with {reason:?}, meaning that {}",
                            explain(reason)
                        ),
                    );
                }
            }
            (_, Some(reason)) => {
                let deed =
                    format!("didn't refuse {change:?} although {} ({reason:?})", explain(reason));
                call.broke(MUST_REFUSE, deed);
            }
            (_, None) if has_appended(call, Payload::Config(wanted.clone())) => {
                self.0 = Some((id, call.after.last_index()));
            }
            (_, None) => {
                let (found, wanted) = (text::members(&call.members()), text::members(&wanted));
                call.broke(APPENDS_CHANGE, format!("has {found} after {change:?}, not {wanted}"));
            }
        }
    }

    fn judge_response(&mut self, call: &Call) {
        self.0.take_if(|(id, _)| call.canceled(*id));
        let Some((id, index)) = self.0 else { return };
        let after = &call.after;
        let is_committed = after.commit_index >= index;
        let response = call.response(id).map(|(ret, _)| ret);
        if response.is_none() && !is_committed && after.leads() {
            return;
        }
        self.0 = None;

        let answer = match response {
            Some(Ret::Changed { .. }) if is_committed => return,
            Some(Ret::NotLeader { .. }) if !after.leads() => return,
            Some(ret) => format!("replied {} to", text::response(ret)),
            None => "didn't reply to".into(),
        };
        let deed = format!("{answer} the change in entry {index}");
        if after.leads() || is_committed {
            call.broke(
                ANSWERS_CHANGE,
                format!("{deed}, with its commit index at {}", after.commit_index),
            );
        } else {
            call.broke(REDIRECTS_CHANGE, format!("stepped down and {deed}"));
        }
    }
}

fn judge_departure(call: &Call) {
    let Call { before, after, me, .. } = call;
    let Some((index, members)) = last_change(after, after.last_index()) else { return };
    if !before.leads() || !members.removed.contains(me) || after.current_term != before.current_term
    {
        return;
    }

    let removal =
        || format!("its removal in entry {index} and its commit index at {}", after.commit_index);
    if after.commit_index < index {
        // With `check_quorum`, it may have lost its majority, but hardly while it extends or
        // commits its log.
        let has_advanced = after.commit_index > before.commit_index || !has_same_log(before, after);
        let may_have_lost = call.cfg.check_quorum && !has_advanced;
        if !after.leads() && !may_have_lost {
            call.broke(LEADS_UNTIL_REMOVED, format!("stepped down with {}", removal()));
        }
    } else if after.leads() {
        call.broke(LEAVES, format!("still leads with {}", removal()));
    } else if after.leader_id.is_some() {
        call.broke(LEAVES, format!("stepped down with {}", leader(after.leader_id)));
    }
}

fn explain(reason: &Refusal) -> &'static str {
    match reason {
        Refusal::NoCommitInTerm => "it hasn't committed an entry from its term",
        Refusal::ChangePending => "the previous change isn't committed",
        Refusal::WasRemoved => "the server was removed",
        Refusal::AlreadyThere => "the server is already a member",
        Refusal::NotThere => "the server isn't a member",
        Refusal::NotCaughtUp => "the server has less than 9/10 of the committed entries",
        Refusal::LastVoter => "no voter would be left",
        _ => "a transfer has timed out",
    }
}

fn reasons_to_refuse(view: &View, members: &Membership, change: Change) -> Vec<Refusal> {
    use Change::{AddLearner, AddVoter, Promote, Remove};
    let server = match change {
        AddLearner(server) | AddVoter(server) | Promote(server) | Remove(server) => server,
        // A change that the learner added. No test asks for it.
        _ => return Vec::new(),
    };
    let is_voter = members.voters.contains(&server);
    let is_learner = members.learners.contains(&server);
    let copy = match_index(view, server).unwrap_or_default().0;

    let reasons = [
        (Refusal::NoCommitInTerm, !has_committed_in_term(view)),
        (Refusal::ChangePending, pending_change(view).is_some()),
        (Refusal::WasRemoved, members.removed.contains(&server)),
        (
            Refusal::AlreadyThere,
            (is_voter && change != Remove(server)) || (is_learner && change == AddLearner(server)),
        ),
        (Refusal::NotThere, !members.has(server) && matches!(change, Promote(_) | Remove(_))),
        (
            Refusal::NotCaughtUp,
            is_learner && change == Promote(server) && 10 * copy < 9 * view.commit_index.0,
        ),
        (Refusal::LastVoter, is_voter && change == Remove(server) && members.voters.len() == 1),
    ];
    reasons.into_iter().filter(|(_, applies)| *applies).map(|(reason, _)| reason).collect()
}

fn changed(mut members: Membership, change: Change) -> Membership {
    match change {
        Change::AddLearner(server) => _ = members.learners.insert(server),
        Change::AddVoter(server) | Change::Promote(server) => {
            members.learners.remove(&server);
            members.voters.insert(server);
        }
        Change::Remove(server) => {
            members.learners.remove(&server);
            members.voters.remove(&server);
            members.removed.insert(server);
        }
        _ => {}
    }
    members
}
