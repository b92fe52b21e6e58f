//! Booting, and moving from term to term (§5.1).

use super::text::{self, kind, role, who};
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Msg, Role, Term};

const BOOTS_AS_FOLLOWER: Rule = rule("1.a", "a server boots as a follower with no known leader");
const FIRST_BOOT: Rule = rule(
    "1.a",
    "a new server has `initial_log`, is in the term of its last entry, and hasn't voted",
);
const LATER_TERM: Rule =
    rule("1.1 1.a", "a message with a later term makes a server a follower in that term");
const CLEAN_TERM: Rule =
    rule("1.1 1.a", "a server enters a later term with no vote and no known leader");
const TERM_STAYS: Rule =
    rule("1.1 1.a", "only a later term in a message, or its own election, changes a server's term");
const PRE_VOTE_TERM: Rule = rule(
    "6.3 6.d",
    "nobody has entered the term in a PreVote or in a yes, so neither raises a term",
);
const CURRENT_TERM: Rule = rule("1.5 1.c", "every message carries its sender's current term");

pub fn judge(call: &Call) {
    if call.booted_from().is_some() {
        return judge_boot(call);
    }
    judge_term(call);

    let term = call.after.current_term;
    for (to, msg, line) in call.sent() {
        let is_about_next_term = matches!(msg, Msg::PreVote(_) | Msg::PreVoted(_));
        // A server can answer a message and then start an election in the same call.
        if !is_about_next_term && msg.term() != term && msg.term() != call.term_on_entry() {
            let sent = format!("{} with term {}", kind(msg), msg.term());
            call.broke_at(CURRENT_TERM, line, format!("sent {to} {sent} while in term {term}"));
        }
    }
}

fn judge_boot(call: &Call) {
    let view = &call.after;
    if view.role != Role::Follower || view.leader_id.is_some() {
        let deed = format!("booted as {}, with {} as its leader", role(view), who(view.leader_id));
        call.broke(BOOTS_AS_FOLLOWER, deed);
    }

    let is_new = call.booted_from().is_some_and(|files| files.0.is_empty());
    let initial = &call.cfg.initial_log;
    let term = initial.last().map_or(Term(0), |entry| entry.term);
    if is_new && (view.log != *initial || view.current_term != term || view.voted_for.is_some()) {
        let deed = format!(
            "was given the log {}, and booted with {} in term {} with a vote for {}",
            text::terms(initial),
            text::log(view),
            view.current_term,
            who(view.voted_for)
        );
        call.broke(FIRST_BOOT, deed);
    }
}

fn judge_term(call: &Call) {
    if call.has_started_election() {
        return;
    }
    let Call { before, after, .. } = call;
    let wanted = call.term_on_entry();
    let state =
        || format!("is {} in term {} after {}", role(after), after.current_term, call.cause());

    if wanted == before.current_term {
        if after.current_term != wanted {
            let is_pre_vote =
                matches!(call.received(), Some((_, Msg::PreVote(_) | Msg::PreVoted(_))));
            let rule = if is_pre_vote { PRE_VOTE_TERM } else { TERM_STAYS };
            call.broke(rule, format!("was in term {wanted}, and {}", state()));
        }
        return;
    }

    let Some((from, msg)) = call.received() else { return };
    let is_reply = matches!(msg, Msg::Appended(_) | Msg::SnapshotTaken(_));
    if is_reply && !call.members_before().has(from) {
        // A leader may ignore the servers that it doesn't know.
        return;
    }
    if after.current_term != wanted || matches!(after.role, Role::Candidate | Role::Leader) {
        return call.broke(LATER_TERM, state());
    }

    let may_have_voted = matches!(msg, Msg::RequestVote(_)) && after.voted_for == Some(from);
    if after.voted_for.is_some() && !may_have_voted {
        let deed = format!("entered term {wanted} with a vote for {}", who(after.voted_for));
        call.broke(CLEAN_TERM, deed);
    }
    if after.leader_id.is_some() && call.leader_heard().is_none() {
        let deed = format!("entered term {wanted} with {} as its leader", who(after.leader_id));
        call.broke(CLEAN_TERM, deed);
    }
}
