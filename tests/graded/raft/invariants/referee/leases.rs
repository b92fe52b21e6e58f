//! How long a leader's lease may last (thesis §6.4.1).

use super::followers::Followers;
use super::text::role;
use super::transfers::Transfer;
use super::{Call, RaftCall, Rule, rule};
use node::LocalTime;
use std::time::Duration;

const PARTS: u32 = 1_000_000;

/// Designs round the lease's length differently.
const ROUNDING: Duration = Duration::from_micros(2);

const ONLY_LEADER: Rule = rule("6.6 6.g", "only a leader with `lease` set can hold one");
const FROM_SENDING: Rule = rule(
    "6.6 6.g",
    "a lease starts when the leader sent a round that a majority has answered, and is shortened for drift",
);
const ENDS_WITH_TRANSFER: Rule =
    rule("6.5 6.g", "after TimeoutNow, there's no lease for the rest of the term");

/// Returns true if the leader may hold a lease right now.
pub fn judge(call: &Call, followers: &Followers, transfer: &Transfer) -> bool {
    let Call { after, now, .. } = call;
    let may_hold = call.cfg.lease && after.leads();
    let limit = latest_end(call, followers).filter(|_| may_hold && !transfer.has_sent_timeout);

    if let Some(end) = after.lease_until.filter(|end| end > now) {
        let holds = format!("holds a lease for another {:?}", end.since(*now));
        match limit {
            _ if !may_hold => call.broke(ONLY_LEADER, format!("is {}, and {holds}", role(after))),
            _ if transfer.has_sent_timeout => call.broke(ENDS_WITH_TRANSFER, holds),
            Some(limit) if end <= limit => {}
            // A lease that an earlier majority granted stays valid after a change of members.
            _ if call.before.lease_until == Some(end) => return true,
            _ => {
                let left = limit.map_or(Duration::ZERO, |limit| limit.since(*now));
                call.broke(FROM_SENDING, format!("{holds}, where its replies only cover {left:?}"));
            }
        }
    }
    limit.is_some_and(|limit| *now < limit)
}

fn latest_end(call: &Call, followers: &Followers) -> Option<LocalTime> {
    let Call { cfg, now, me, .. } = call;
    let sent_at = |voter| {
        if voter == *me { Some(*now) } else { followers.get(voter).answered_round_sent_at(*now) }
    };
    let start = call
        .members()
        .reached_by_quorum(sent_at)
        .max(call.members_before().reached_by_quorum(sent_at))?;
    let length =
        cfg.election_timeout.start * PARTS.saturating_sub(cfg.drift_ppm) / (PARTS + cfg.drift_ppm);
    Some(start + length + ROUNDING)
}
