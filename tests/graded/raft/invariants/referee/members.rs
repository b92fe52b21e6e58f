//! Which members a server goes by, and who may stand (thesis §4.1, §4.2.2).

use super::call::{last_change, match_index, pending_change};
use super::followers::{Followers, news};
use super::text::{self, role};
use super::{Call, Images, Line, RaftCall, Rule, rule};
use dist_raft::{Index, Membership, Msg, Role, Timer};

const LATEST_MEMBERS: Rule =
    rule("6.a", "they come from the last Config entry in the log, committed or not");
const EARLIER_MEMBERS: Rule = rule(
    "6.a",
    "without a Config entry, they're those as of the snapshot's last entry, or the initial ones",
);
const MEMBERS_INDEX: Rule = rule("6.a", "that field is the index of the latest Config entry");
pub const LABEL_MEMBERS: Rule = rule("5.1 6.a", "a snapshot has the members as of its last entry");
const COUNTS_VOTERS: Rule =
    rule("6.a", "exactly the latest voters in the log count toward a majority");
const REACHES_MEMBERS: Rule = rule(
    "6.a",
    "a candidate asks the latest voters in its log, and a leader sends to the learners too",
);
const IGNORES_STRANGERS: Rule =
    rule("6.a", "a leader ignores replies from servers that it doesn't know");
const ONLY_VOTERS: Rule = rule("6.c", "only a voter starts an election when its timer fires");
const STILL_STANDS: Rule =
    rule("6.c", "a voter still stands as long as its removal isn't committed");

pub fn judge(call: &Call, images: &Images) {
    judge_view(call, images);
    if call.fired(Timer::Election) && !call.before.leads() {
        judge_timeout(call, images);
    }
}

fn judge_view(call: &Call, images: &Images) {
    let Call { before, after, .. } = call;
    let change = last_change(after, after.last_index());
    let (rule, wanted) = match (change, call.received()) {
        (Some((_, members)), _) => (LATEST_MEMBERS, members),
        _ if after.snapshot_index == Index(0) => (EARLIER_MEMBERS, &call.cfg.initial),
        (_, Some((_, Msg::InstallSnapshot(chunk))))
            if after.snapshot_index != before.snapshot_index =>
        {
            (EARLIER_MEMBERS, &chunk.membership)
        }
        _ if let Some(members) = images.members(after.snapshot_index) => (EARLIER_MEMBERS, members),
        _ => return,
    };

    if after.membership != *wanted {
        let (shown, wanted) = (text::members(&after.membership), text::members(wanted));
        call.broke(rule, format!("shows the members {shown} instead of {wanted}"));
    } else if let Some((index, _)) = change.filter(|(index, _)| *index != after.membership_index) {
        let deed = format!(
            "shows `membership_index` {} with its members from entry {index}",
            after.membership_index
        );
        call.broke(MEMBERS_INDEX, deed);
    }
}

fn judge_timeout(call: &Call, images: &Images) {
    let Call { before, after, me, .. } = call;
    let members = call.members_before();
    if members.voters.contains(me) {
        return;
    }

    let has_stood = after.role != Role::Follower;
    let previous = |index: Index| (index, images.members_up_to(before, index.prev(), call.cfg));
    match pending_change(before).map(previous) {
        Some((index, Some(previous))) if previous.voters.contains(me) => {
            if !has_stood {
                let deed =
                    format!("stayed a follower after a timeout, with its removal in entry {index}");
                call.broke(STILL_STANDS, deed);
            }
        }
        Some((_, None)) => {}
        // A learner that blocks an election may already be standing.
        _ if has_stood && before.role == Role::Follower => {
            let status = if members.has(*me) { "is a learner" } else { "isn't a member" };
            call.broke(ONLY_VOTERS, format!("{status} and became {} after a timeout", role(after)));
        }
        _ => {}
    }
}

/// `earlier` is from before the call.
pub fn judge_stranger(call: &Call, earlier: &Followers) {
    if let Some((from, ..)) = news(call)
        && earlier.get(from).last_request.is_none()
        && match_index(&call.before, from).is_none()
        && match_index(&call.after, from).is_some()
        && !call.members().has(from)
    {
        let deed = format!("started to track {from}, which isn't a member, after its reply");
        call.broke(IGNORES_STRANGERS, deed);
    }
}

/// Reports `rule`, which is about a majority. If the members have changed, the rule about whom to
/// count comes first.
pub fn broke_by_counting(call: &Call, rule: Rule, line: Line, deed: String) {
    if has_other_members(call) {
        call.broke_at(COUNTS_VOTERS, line, deed.clone());
    }
    call.broke_at(rule, line, deed);
}

/// Reports `rule`, which requires a message to some server. If the members have changed, the rule
/// about whom to send to comes first.
pub fn broke_by_omitting(call: &Call, rule: Rule, deed: String) {
    if has_other_members(call) {
        call.broke(REACHES_MEMBERS, deed.clone());
    }
    call.broke(rule, deed);
}

fn has_other_members(call: &Call) -> bool {
    call.members() != Membership::of(call.cfg.initial.voters.iter().copied())
}

/// Returns the memberships whose majority may confirm a read or grant a lease, or `None` if we
/// don't know one of them. Majorities of consecutive memberships overlap, so either one is safe.
pub fn for_reads(call: &Call, images: &Images) -> Option<Vec<Membership>> {
    let Call { after, cfg, .. } = call;
    let mut all = vec![call.members(), call.members_before()];
    if pending_change(after).is_some() {
        all.push(images.members_up_to(after, after.commit_index, cfg)?.clone());
    }
    Some(all)
}
