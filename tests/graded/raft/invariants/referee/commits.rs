//! Counting copies, and committing (§5.3, §5.4.2).

use super::followers::{Followers, News, news};
use super::text::entry_at;
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Index, Membership, Msg, Op, View};
use node::Addr;

const PROVEN_MATCH: Rule = rule(
    "2.6 2.b",
    "a match index starts at 0 in each term, and only a reply from that term raises it",
);
const RAISES_MATCH: Rule = rule("2.6 2.b", "a Match from the current term raises the match index");
const COUNTS_INSTALLED: Rule =
    rule("5.d", "Installed counts as a Match up to the snapshot's last entry");
const MAJORITY: Rule = rule("2.7 2.b", "an entry needs a copy on a majority to be committed");
const OWN_TERM: Rule =
    rule("2.7 2.b", "counting copies only commits an entry from the leader's own term (Figure 8)");
const COMMITS: Rule =
    rule("2.7 2.b", "a leader commits an entry of its own term as soon as a majority has it");
const COMMIT_STAYS: Rule = rule("2.7 2.b", "a commit index never goes down");
const ONLY_LEADER_COMMITS: Rule =
    rule("2.7 2.b", "only its leader can tell a follower what's committed");
const OWN_COPY: Rule =
    rule("3.4 3.d", "its own copy only counts once a Persisted from its current term has arrived");
const COUNTS_PERSISTED: Rule = rule("3.4 3.d", "Persisted makes the leader's own copy count");

pub fn judge(call: &Call, followers: &Followers) {
    let Call { before, after, .. } = call;
    if call.leader_heard().is_some() {
        return;
    }
    let change = || {
        format!(
            "moved its commit index from {} to {} on {}",
            before.commit_index,
            after.commit_index,
            call.cause()
        )
    };
    if after.commit_index < before.commit_index {
        return call.broke(COMMIT_STAYS, change());
    }

    if after.leads() {
        judge_match_indexes(call, followers);
    }
    if after.commit_index > before.commit_index {
        if before.leads() || after.leads() {
            judge_commit(call, followers);
        } else {
            call.broke(ONLY_LEADER_COMMITS, change());
        }
    }
    if after.leads() {
        judge_missing_commit(call);
    }
}

fn match_index(view: &View, server: Addr) -> Option<Index> {
    view.match_index.iter().find(|(other, _)| *other == server).map(|(_, index)| *index)
}

fn judge_match_indexes(call: &Call, followers: &Followers) {
    let Call { after, me, .. } = call;
    for &(server, shown) in &after.match_index {
        let copy = followers.copy(server, *me);
        if shown > copy && server == *me {
            call.broke(
                OWN_COPY,
                format!("counts its own log up to {shown} with only {copy} confirmed"),
            );
        } else if shown > copy {
            let deed = format!(
                "has match index {shown} for {server} after {}, with only {copy} confirmed",
                call.cause()
            );
            call.broke(PROVEN_MATCH, deed);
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
        let deed = format!(
            "has match index {shown} for {server} after {}, which confirmed {index}",
            call.cause()
        );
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
        let rule = if is_justified(after.last_index()) { OWN_COPY } else { MAJORITY };
        let copies = describe_copies(&call.members(), |voter| followers.copy(voter, *me));
        call.broke(rule, format!("committed entry {index} with these copies confirmed: {copies}"));
    } else if after.term_at(index) != Some(after.current_term) {
        let deed = format!(
            "leads term {}, and committed up to entry {index}, which has {}",
            after.current_term,
            entry_at(after, index)
        );
        call.broke(OWN_TERM, deed);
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
        let copies = describe_copies(&members, copy);
        call.broke(
            COMMITS,
            format!("left its commit index at {} with these copies: {copies}", after.commit_index),
        );
    }
}

fn describe_copies(members: &Membership, copy: impl Fn(Addr) -> Index) -> String {
    let copies: Vec<String> =
        members.voters.iter().map(|voter| format!("{voter} up to {}", copy(*voter))).collect();
    copies.join(", ")
}
