//! Granting and refusing votes (§5.2, §5.4.1).

use super::call::last_entry;
use super::text::who;
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Msg, RequestVote, View};
use node::Addr;

const ONE_REPLY: Rule = rule("1.5 1.c", "every RequestVote gets exactly one Vote");
const CURRENT_ELECTION: Rule = rule("1.5 1.c", "a request from an earlier term gets a no");
const ONE_VOTE: Rule = rule("1.5 1.c", "a server only votes for one candidate in each term");
const UP_TO_DATE: Rule =
    rule("1.4 1.c", "a candidate needs a later last term, or the same one and a log as long");
const MUST_GRANT: Rule = rule(
    "1.5 1.c",
    "a candidate whose log is up-to-date gets the vote, unless someone else already has it",
);
const REMEMBERS_VOTE: Rule = rule("1.5 1.c", "`voted_for` is the candidate that got the vote");
const KEEPS_VOTE: Rule = rule("1.1 1.e", "a vote stays for the rest of its term");

pub fn judge(call: &Call) {
    let Call { before, after, .. } = call;
    if let Some((from, Msg::RequestVote(request))) = call.received() {
        if !call.has_ignored_candidate() {
            judge_reply(call, from, request);
        }
    } else if after.current_term == before.current_term && after.voted_for != before.voted_for {
        let change = format!("from {} to {}", who(before.voted_for), who(after.voted_for));
        call.broke(KEEPS_VOTE, format!("changed its vote {change} on {}", call.cause()));
    }
}

fn judge_reply(call: &Call, from: Addr, request: &RequestVote) {
    let Call { before, after, .. } = call;
    let votes = call.sent().filter_map(|(to, msg, line)| match msg {
        Msg::Vote(vote) if to == from => Some((vote.vote_granted, line)),
        _ => None,
    });
    let votes: Vec<_> = votes.collect();
    let [(is_granted, line)] = votes[..] else {
        return call.broke(ONE_REPLY, format!("sent {} replies to {}", votes.len(), call.cause()));
    };

    let term = request.term;
    let earlier = before.voted_for.filter(|_| term <= before.current_term);
    let logs = || compare_logs(request, before);
    let objection = if term < before.current_term {
        Some((CURRENT_ELECTION, format!("while in term {}", before.current_term)))
    } else if earlier.is_some_and(|earlier| earlier != from) {
        Some((ONE_VOTE, format!("after it had voted for {}", who(earlier))))
    } else {
        (!is_up_to_date(request, before)).then(|| (UP_TO_DATE, logs()))
    };

    match objection {
        Some((rule, circumstances)) if is_granted => {
            call.broke_at(
                rule,
                line,
                format!("granted {from} a vote for term {term} {circumstances}"),
            );
        }
        None if !is_granted => {
            let vote = format!("(its vote was for {})", who(earlier));
            call.broke_at(
                MUST_GRANT,
                line,
                format!("refused {from} in term {term} {} {vote}", logs()),
            );
        }
        _ => {}
    }

    let wanted = if is_granted { Some(from) } else { earlier };
    if after.voted_for != wanted && !call.has_started_election() {
        let verb = if is_granted { "granted" } else { "refused" };
        let deed = format!("{verb} {from}'s request, and has a vote for {}", who(after.voted_for));
        call.broke(REMEMBERS_VOTE, deed);
    }
}

pub fn is_up_to_date(request: &RequestVote, voter: &View) -> bool {
    (request.last_log_term, request.last_log_index) >= last_entry(voter)
}

pub fn compare_logs(request: &RequestVote, voter: &View) -> String {
    let (term, index) = last_entry(voter);
    format!(
        "with the candidate's log ending at index {} (term {}) and its own at {index} (term {term})",
        request.last_log_index, request.last_log_term
    )
}
