//! Granting and refusing votes (§5.2, §5.4.1).

use super::call::last_entry;
use super::log::broke_with_last_entry;
use super::pre_votes::CHANGES_NOTHING;
use super::text::{position, vote};
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Msg, RequestVote, View};
use node::Addr;

const ONE_REPLY: Rule = rule("1.5 1.c", "every RequestVote gets exactly one Vote, even a no");
const CURRENT_ELECTION: Rule = rule("1.5 1.c", "a request from an earlier term gets a no");
const ONE_VOTE: Rule = rule("1.5 1.c", "a server only votes for one candidate in each term");
const UP_TO_DATE: Rule = rule(
    "1.4 1.c",
    "a candidate needs a later last term, or the same one and at least as many entries",
);
const MUST_GRANT: Rule =
    rule("1.5 1.c", "a candidate with an up-to-date log gets the vote if it's still free");
const SAME_ANSWER: Rule = rule("1.5 1.c", "a candidate that asks twice gets the same answer twice");
const REMEMBERS_VOTE: Rule =
    rule("1.5 1.c", "`voted_for` has to be the candidate that got the vote");
const KEEPS_VOTE: Rule = rule("1.1 1.e", "a server keeps its vote for the rest of the term");

pub fn judge(call: &Call) {
    let Call { before, after, .. } = call;
    let rule = match call.received() {
        Some((_, Msg::RequestVote(_))) if call.has_ignored_candidate() => return,
        Some((from, Msg::RequestVote(request))) => return judge_reply(call, from, request),
        Some((_, Msg::PreVote(_))) => CHANGES_NOTHING,
        _ => KEEPS_VOTE,
    };
    if after.current_term == before.current_term && after.voted_for != before.voted_for {
        let change = format!("went from {} to {}", vote(before), vote(after));
        call.broke(rule, format!("{change} after {}", call.cause()));
    }
}

fn judge_reply(call: &Call, from: Addr, request: &RequestVote) {
    let Call { before, after, .. } = call;
    let reply = call.only_reply(ONE_REPLY, |msg| match msg {
        Msg::Vote(vote) => Some(vote),
        _ => None,
    });
    let Some((reply, line)) = reply else { return };

    let term = request.term;
    let is_granted = reply.vote_granted;
    let earlier = before.voted_for.filter(|_| term <= before.current_term);
    let answer = format!("{} {from}", if is_granted { "voted for" } else { "refused" });
    let broke = |rule, facts| call.broke_at(rule, line, format!("{answer} in term {term} {facts}"));
    match earlier {
        _ if term < before.current_term => {
            if is_granted {
                let deed =
                    format!("is in term {} and granted {}", before.current_term, call.cause());
                call.broke_at(CURRENT_ELECTION, line, deed);
            }
        }
        Some(other) if other != from => {
            if is_granted {
                broke(ONE_VOTE, format!("after it had voted for {other}"));
            }
        }
        _ if is_granted == is_up_to_date(request, before) => {}
        Some(_) if !is_granted => broke(SAME_ANSWER, format!("after it had voted for {from}")),
        _ => {
            let rule = if is_granted { UP_TO_DATE } else { MUST_GRANT };
            let deed = format!("{answer}, {}", compare_logs(request, before));
            broke_with_last_entry(call, rule, line, deed);
        }
    }

    let wanted = if is_granted { Some(from) } else { earlier };
    if after.voted_for != wanted && !call.has_started_election() {
        call.broke(REMEMBERS_VOTE, format!("{answer} and now shows {}", vote(after)));
    }
}

pub fn is_up_to_date(request: &RequestVote, voter: &View) -> bool {
    (request.last_log_term, request.last_log_index) >= last_entry(voter)
}

/// Returns a clause that can follow the candidate's name.
pub fn compare_logs(request: &RequestVote, voter: &View) -> String {
    let (term, index) = last_entry(voter);
    let theirs = position(request.last_log_term, request.last_log_index);
    format!("whose log ends at {theirs} while its own ends at {}", position(term, index))
}
