//! Changing the members (thesis §4).

use super::call::{has_same_log, last_change};
use super::log::{describe_change, has_appended};
use super::text::{role, who};
use super::transfers::Transfer;
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Change, Index, Membership, Msg, Op, Payload, Refusal, Ret, View};
use node::OpId;

const LATEST_MEMBERS: Rule = rule(
    "6.a",
    "the members are those of the last Config entry, committed or not, or else the snapshot's or `initial`",
);
const APPENDS_CHANGE: Rule =
    rule("6.1 6.a", "a leader appends the membership with exactly that one change");
const ANSWERS_CHANGE: Rule = rule(
    "6.a",
    "a change gets Changed once it's committed, or NotLeader from a server that doesn't lead",
);
const MUST_REFUSE: Rule = rule("6.1 6.b", "a leader refuses such a change right away");
const TRUE_REFUSAL: Rule =
    rule("6.1 6.b", "a leader only refuses a change for a reason that applies");
const LEAVES: Rule = rule(
    "6.2 6.c",
    "a leader that removes itself steps down when that's committed, with no known leader",
);

/// The change that's waiting for its commit, and its entry's index.
#[derive(Clone, Default)]
pub struct Changes(Option<(OpId, Index)>);

impl Changes {
    pub fn judge(&mut self, call: &Call, transfer: &Transfer) {
        judge_members(call);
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
                call.broke(
                    ANSWERS_CHANGE,
                    format!("is {}, and didn't redirect {change:?}", role(before)),
                );
            }
            return;
        }

        let members = call.members_before();
        let reasons = reasons_to_refuse(before, &members, change);
        match (response, reasons.first()) {
            (Some((Ret::Refused(reason), line)), _) if !reasons.contains(reason) => {
                call.broke_at(TRUE_REFUSAL, line, format!("refused {change:?} with {reason:?}"));
            }
            (Some((Ret::Refused(_), _)), _) => {}
            (_, Some(reason)) => call.broke(
                MUST_REFUSE,
                format!("didn't refuse {change:?}, although {reason:?} applies"),
            ),
            (_, None) if has_appended(call, Payload::Config(changed(members, change))) => {
                self.0 = Some((id, call.after.last_index()));
            }
            (_, None) => {
                let deed = format!(
                    "{} on {change:?}, and has the members {:?}",
                    describe_change(call),
                    call.members()
                );
                call.broke(APPENDS_CHANGE, deed);
            }
        }
    }

    fn judge_response(&mut self, call: &Call) {
        self.0.take_if(|(id, _)| call.canceled(*id));
        let Some((id, index)) = self.0 else { return };
        let after = &call.after;
        let is_committed = after.commit_index >= index;
        let is_decided = is_committed || !after.leads();

        let response = call.response(id);
        let is_right = match response {
            Some((Ret::Changed { .. }, _)) => is_committed,
            Some((Ret::NotLeader { .. }, _)) => !after.leads(),
            Some(_) => false,
            None => !is_decided,
        };
        if !is_right {
            let answer = response.map_or("nothing".into(), |(ret, _)| super::text::variant(ret));
            let state =
                format!("is {} and has committed up to {}", role(after), after.commit_index);
            call.broke(
                ANSWERS_CHANGE,
                format!("{state}, and responded {answer} to the change in entry {index}"),
            );
        }
        if is_decided || response.is_some() {
            self.0 = None;
        }
    }
}

fn judge_members(call: &Call) {
    let Call { before, after, .. } = call;
    let wanted = match (last_change(after, after.last_index()), call.received()) {
        (Some((_, members)), _) => members,
        (None, _) if after.snapshot_index == Index(0) => &call.cfg.initial,
        (None, Some((_, Msg::InstallSnapshot(chunk))))
            if after.snapshot_index != before.snapshot_index =>
        {
            &chunk.membership
        }
        // A compaction doesn't change the members.
        (None, _) if call.op().is_some() => &before.membership,
        (None, _) => return,
    };
    if after.membership != *wanted {
        call.broke(
            LATEST_MEMBERS,
            format!("shows the members {:?} instead of {wanted:?}", after.membership),
        );
    }
}

fn judge_departure(call: &Call) {
    let Call { before, after, me, .. } = call;
    let Some((index, members)) = last_change(after, after.last_index()) else { return };
    if !before.leads() || !members.removed.contains(me) || after.current_term != before.current_term
    {
        return;
    }

    let is_committed = after.commit_index >= index;
    let is_early = !is_committed && !after.leads() && !call.cfg.check_quorum;
    if is_early || (is_committed && (after.leads() || after.leader_id.is_some())) {
        let state = format!("is {} with {} as its leader", role(after), who(after.leader_id));
        call.broke(
            LEAVES,
            format!(
                "{state}, with its removal in entry {index} and {} committed",
                after.commit_index
            ),
        );
    }
}

fn reasons_to_refuse(view: &View, members: &Membership, change: Change) -> Vec<Refusal> {
    use Change::{AddLearner, AddVoter, Promote, Remove};
    let (AddLearner(server) | AddVoter(server) | Promote(server) | Remove(server)) = change;
    let is_voter = members.voters.contains(&server);
    let is_learner = members.learners.contains(&server);
    let copy =
        view.match_index.iter().find(|(other, _)| *other == server).map_or(0, |(_, index)| index.0);

    let reasons = [
        (Refusal::NoCommitInTerm, view.term_at(view.commit_index) != Some(view.current_term)),
        (
            Refusal::ChangePending,
            last_change(view, view.last_index())
                .is_some_and(|(index, _)| index > view.commit_index),
        ),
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
    }
    members
}
