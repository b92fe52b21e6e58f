//! Booting, and moving from term to term (§5.1).

use super::call::last_change;
use super::pre_votes::CHANGES_NOTHING;
use super::text::{self, kind, leader, role, vote};
use super::{Call, RaftCall, Rule, rule};
use dist_raft::{Msg, Role, Term};

const BOOTS_AS_FOLLOWER: Rule = rule("1.a", "a server boots as a follower with no known leader");
const FIRST_BOOT: Rule =
    rule("1.a", "a new server starts with that log, in the term of its last entry, with no vote");
const SHOWS_MEMBERS: Rule = rule("1.a", "a new server's `membership` is `Config::initial`");
const LATER_TERM: Rule =
    rule("1.1 1.a", "any message with a later term makes a server a follower in that term");
const CLEAN_TERM: Rule =
    rule("1.1 1.a", "a server enters a later term with no vote and no known leader");
const TERM_STAYS: Rule =
    rule("1.1 1.a", "a server's term only changes for a later one, or for its own election");
const CURRENT_TERM: Rule = rule("1.5 1.c", "a message has to carry its sender's current term");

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
            let sent = format!("its {} to {to} has term {}", kind(msg), msg.term());
            call.broke_at(CURRENT_TERM, line, format!("is in term {term} while {sent}"));
        }
    }
}

fn judge_boot(call: &Call) {
    let Call { after: view, cfg, .. } = call;
    if view.role != Role::Follower || view.leader_id.is_some() {
        let deed = format!("booted as {} with {}", role(view), leader(view.leader_id));
        call.broke(BOOTS_AS_FOLLOWER, deed);
    }
    if call.booted_from().is_some_and(|files| !files.0.is_empty()) {
        return;
    }

    let term = cfg.initial_log.last().map_or(Term(0), |entry| entry.term);
    if view.log != cfg.initial_log || view.current_term != term || view.voted_for.is_some() {
        let given = format!("got the `initial_log` {}", text::terms(&cfg.initial_log));
        let state = format!("{}, term {} and {}", text::log(view), view.current_term, vote(view));
        call.broke(FIRST_BOOT, format!("{given} and booted with {state}"));
    }
    if view.membership != cfg.initial && last_change(view, view.last_index()).is_none() {
        call.broke(SHOWS_MEMBERS, format!("shows {} in its view", text::members(&view.membership)));
    }
}

fn judge_term(call: &Call) {
    if call.has_started_election() {
        return;
    }
    let Call { before, after, .. } = call;
    let (term, wanted) = (after.current_term, call.term_on_entry());

    if wanted == before.current_term {
        if term != wanted {
            let rule = match call.received() {
                Some((_, Msg::PreVote(_) | Msg::PreVoted(_))) => CHANGES_NOTHING,
                _ => TERM_STAYS,
            };
            call.broke(rule, format!("went from term {wanted} to {term} after {}", call.cause()));
        }
        return;
    }

    let Some((from, msg)) = call.received() else { return };
    let is_reply = matches!(msg, Msg::Appended(_) | Msg::SnapshotTaken(_));
    if is_reply && !call.members_before().has(from) {
        // A leader may ignore the servers that it doesn't know.
        return;
    }
    if term != wanted || matches!(after.role, Role::Candidate | Role::Leader) {
        let deed = format!("is {} in term {term} after {}", role(after), call.cause());
        return call.broke(LATER_TERM, deed);
    }

    let may_have_voted = matches!(msg, Msg::RequestVote(_)) && after.voted_for == Some(from);
    if after.voted_for.is_some() && !may_have_voted {
        call.broke(CLEAN_TERM, format!("entered term {term} with {}", vote(after)));
    }
    if after.leader_id.is_some() && call.leader_heard().is_none() {
        call.broke(CLEAN_TERM, format!("entered term {term} with {}", leader(after.leader_id)));
    }
}
