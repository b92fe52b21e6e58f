//! When a leader holds a lease, and how long it may last (thesis §6.4.1).

use super::call::{ROUNDING, has_committed_in_term, pending_change};
use super::followers::{Followers, news};
use super::text::{role, time};
use super::transfers::Transfer;
use super::{Call, RaftCall, Rule, rule};
use dist_raft::Membership;
use node::LocalTime;
use std::time::Duration;

const PARTS: u32 = 1_000_000;

const ONLY_LEADER: Rule = rule("6.6 6.g", "only a leader with `lease` set can hold one");
const FROM_SENDING: Rule =
    rule("6.6 6.g", "a lease starts when a majority's round was sent, not when the replies arrive");
const ALLOWS_FOR_DRIFT: Rule =
    rule("6.g", "a lease has to be shorter than the minimum timeout, because clocks drift");
const HOLDS: Rule =
    rule("6.6 6.g", "such a round gives a leader a lease, which `lease_until` shows");
const ENDS_WITH_TRANSFER: Rule =
    rule("6.5 6.g", "after sending TimeoutNow, a leader has no lease for the rest of its term");
pub const USES_LEASE: Rule = rule("6.g", "under a lease, a read is answered in the same handler");
pub const NEEDS_LEASE: Rule = rule("6.6 6.g", "such a read has to wait for a round, as in stage 4");

/// Returns true if the server shows a lease, rightly or not, or could show one.
pub fn judge(
    call: &Call,
    followers: &Followers,
    memberships: &[Membership],
    transfer: &Transfer,
) -> bool {
    let Call { before, after, now, cfg, .. } = call;
    let may_hold = cfg.lease && after.leads();
    let start = latest_start(call, followers, memberships)
        .filter(|_| may_hold && !transfer.has_sent_timeout);
    let timeout = cfg.election_timeout.start;
    let length = timeout * PARTS.saturating_sub(cfg.drift_ppm) / (PARTS + cfg.drift_ppm);
    let limit = start.map(|start| start + length + ROUNDING);

    let Some(end) = after.lease_until.filter(|end| end > now) else {
        if may_hold && !transfer.was_requested {
            judge_missing_lease(call, followers, length);
        }
        return limit.is_some_and(|limit| *now < limit);
    };
    let holds = format!("shows a lease for another {}", time(end.since(*now)));
    match start {
        _ if !may_hold => call.broke(ONLY_LEADER, format!("is {} and {holds}", role(after))),
        _ if transfer.has_sent_timeout => call.broke(ENDS_WITH_TRANSFER, holds),
        _ if Some(end) <= limit => {}
        // A lease that an earlier majority granted stays valid after a change of members.
        _ if before.lease_until == Some(end) => {}
        Some(start) => {
            // Counting from the reply gives the right length from now, which isn't about drift.
            let is_from_now = *now > start && end.since(*now).abs_diff(length) <= ROUNDING;
            let is_drift = end <= start + timeout && !is_from_now;
            let deed = format!(
                "shows a lease that ends {} (not {}) after it sent the last round that a \
                 majority answered",
                time(end.since(start)),
                time(length)
            );
            call.broke(if is_drift { ALLOWS_FOR_DRIFT } else { FROM_SENDING }, deed);
        }
        None => call.broke(FROM_SENDING, format!("{holds} before a majority has answered it")),
    }
    true
}

/// Returns when the leader sent the last round that a majority has answered, or a later time.
fn latest_start(
    call: &Call,
    followers: &Followers,
    memberships: &[Membership],
) -> Option<LocalTime> {
    let Call { now, me, .. } = call;
    let sent_at = |voter| {
        if voter == *me { Some(*now) } else { followers.get(voter).answered_round_sent_at(*now) }
    };
    memberships.iter().filter_map(|members| members.reached_by_quorum(sent_at)).max()
}

/// Designs differ in whether there's a lease before the first commit, or during a change.
fn judge_missing_lease(call: &Call, followers: &Followers, length: Duration) {
    let Call { before, me, now, .. } = call;
    let Some((from, round, _)) = news(call) else { return };
    let has_answered = |voter| voter == *me || followers.get(voter).appended_round == Some(round);
    if has_committed_in_term(before)
        && pending_change(before).is_none()
        && call.members().is_quorum(has_answered)
        && let Some(age) = followers.get(from).sent_at(round).map(|at| now.since(at))
        && age < length / 2
    {
        call.broke(
            HOLDS,
            format!(
                "shows no lease although a majority has answered a round from {} ago",
                time(age)
            ),
        );
    }
}
