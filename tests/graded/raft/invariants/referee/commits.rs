//! Counting copies, and committing (§5.3, §5.4.2).

use super::call::match_index;
use super::followers::{Followers, News, news};
use super::members::broke_by_counting;
use super::text::{entry_at, tally};
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Index, Membership, Msg, Op};
use node::Addr;

const PROVEN_MATCH: Rule = rule(
    "2.6 2.b",
    "a match index starts at 0 in each term, and only a Match from that term raises it",
);
const RAISES_MATCH: Rule =
    rule("2.6 2.b", "a Match from the current term raises the match index to the index in it");
const COUNTS_INSTALLED: Rule =
    rule("5.d", "Installed counts as a Match up to the snapshot's last entry");
const MAJORITY: Rule = rule("2.7 2.b", "an entry is only committed once a majority has it");
const OWN_TERM: Rule = rule(
    "2.7 2.b",
    "a majority only commits an entry that's from the leader's own term (Figure 8)",
);
const COMMITS: Rule =
    rule("2.7 2.b", "a leader commits an entry from its own term as soon as a majority has it");
const COMMIT_STAYS: Rule = rule("2.7 2.b", "a committed entry stays committed");
const OWN_COPY: Rule =
    rule("3.4 3.d", "a leader's own copy only counts once Persisted from its current term arrives");
const COUNTS_PERSISTED: Rule =
    rule("3.4 3.d", "Persisted makes the leader's own copy count, in `match_index` too");

pub fn judge(call: &Call, followers: &Followers) {
    let Call { before, after, .. } = call;
    let (old, new) = (before.commit_index, after.commit_index);
    if call.leader_heard().is_some() {
        return;
    }
    if new < old {
        let deed =
            format!("moved its commit index from {old} back to {new} after {}", call.cause());
        return call.broke(COMMIT_STAYS, deed);
    }

    if after.leads() {
        judge_match_indexes(call, followers);
        judge_missing_commit(call);
    }
    if new > old && (before.leads() || after.leads()) {
        judge_commit(call, followers);
    }
}

fn judge_match_indexes(call: &Call, followers: &Followers) {
    let Call { after, me, .. } = call;
    for &(server, shown) in &after.match_index {
        let copy = followers.copy(server, *me);
        if shown > copy && server == *me {
            let deed =
                format!("counts its own log up to {shown} when its disk has confirmed {copy}");
            call.broke(OWN_COPY, deed);
        } else if shown > copy {
            let state = format!("has match index {shown} for {server} after {}", call.cause());
            call.broke(PROVEN_MATCH, format!("leads term {} and {state}", after.current_term));
        }
    }

    let (server, index, rule) = match (news(call), call.received()) {
        (Some((from, _, News::Has(index))), Some((_, Msg::Appended(_)))) => {
            (from, index, RAISES_MATCH)
        }
        (Some((from, _, News::Has(index))), _) => (from, index, COUNTS_INSTALLED),
        (_, Some((_, Msg::Persisted { term, index }))) if *term == after.current_term => {
            (*me, *index, COUNTS_PERSISTED)
        }
        _ => return,
    };
    // A view doesn't have to list the leader itself.
    let shown = match_index(after, server).unwrap_or(if server == *me { index } else { Index(0) });
    if shown < index && index <= after.last_index() && call.members().has(server) {
        let cause = format!("{}, which confirms {index}", call.cause());
        let deed = format!("shows match index {shown} for {server} after {cause}");
        call.broke(rule, deed);
    }
}

fn judge_commit(call: &Call, followers: &Followers) {
    let Call { after, me, .. } = call;
    let index = after.commit_index;
    let is_on_majority = |members: Membership, own_copy: Index| {
        members.is_quorum(|voter| {
            index <= if voter == *me { own_copy } else { followers.get(voter).has }
        })
    };
    let is_justified = |own_copy| {
        is_on_majority(call.members(), own_copy) || is_on_majority(call.members_before(), own_copy)
    };

    if !is_justified(followers.own_copy) {
        let holders = tally(&call.members(), |voter| followers.copy(voter, *me) >= index);
        let deed = format!("committed entry {index} with confirmed copies on {holders}");
        if is_justified(after.last_index()) {
            call.broke(OWN_COPY, deed);
        } else {
            broke_by_counting(call, MAJORITY, None, deed);
        }
    } else if after.term_at(index) != Some(after.current_term) {
        let entry = format!("entry {index}, which is from {}", entry_at(after, index));
        call.broke(
            OWN_TERM,
            format!("leads term {} and committed up to {entry}", after.current_term),
        );
    }
}

/// After a change of members, a leader may wait for the next news before it counts again.
fn judge_missing_commit(call: &Call) {
    let Call { before, after, me, .. } = call;
    let has_news =
        after.match_index != before.match_index || matches!(call.op(), Some((_, Op::Propose(_))));
    let members = call.members();
    if !has_news || members != call.members_before() {
        return;
    }

    let copy = |voter| match match_index(after, voter) {
        _ if voter == *me && !call.cfg.durable => after.last_index(),
        shown => shown.unwrap_or_default(),
    };
    let reached = members.reached_by_quorum(copy);
    if reached > after.commit_index && after.term_at(reached) == Some(after.current_term) {
        let holders = tally(&members, |voter| copy(voter) >= reached);
        broke_by_counting(
            call,
            COMMITS,
            None,
            format!("hasn't committed entry {reached} with confirmed copies on {holders}"),
        );
    }
}
