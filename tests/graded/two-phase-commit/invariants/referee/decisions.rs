//! When a coordinator decides, and whom it tells.

use super::call::AnyCall;
use super::coordinator::{Call, Ledger, Phase, Transaction};
use super::coordinator::{is_undecided, shows_commit, unacknowledged};
use super::text::{self, id};
use super::{Judgment, Rule, broke, broke_at, jobs, outcomes, rule, timeouts};
use dist_commit::{Decision, Gid, Msg, Op, Reply, Ret, Timer, Vote};
use node::Addr;
use node::driver::{Effect, Input};
use std::collections::BTreeSet;

const NEEDS_ALL: Rule =
    rule("2.3 2.b", "a commit needs `Yes` or `ReadOnly` from every participant");
const COMMITS: Rule =
    rule("2.3 2.b", "a transaction commits once no participant's `Yes` or `ReadOnly` is missing");
const ABORTS: Rule = rule("2.3 2.b", "a rejection or a no aborts the transaction right away");
const NEEDS_REASON: Rule =
    rule("2.3 2.b", "only a rejection, a no, a timeout or the client aborts a transaction");
const TELLS_BANKS: Rule =
    rule("2.4 2.b", "the decision goes to everyone who voted yes or whose vote is missing");
const SPARES_READERS: Rule =
    rule("2.4 2.b", "a commit doesn't go to a participant that voted `ReadOnly`");
const TELLS_CLIENT: Rule =
    rule("2.4 2.b", "the client gets the decision right away, with all the rows or the reason");
const LISTS_COMMIT: Rule =
    rule("2.4 2.b", "`committed` lists a commit with the participants that need it, if any do");
const TIMES_OUT: Rule = rule("2.4 2.c", "`Timer::Undecided` aborts an undecided transaction");
const CLIENT_ABORTS: Rule = rule("2.c", "`Op::Abort` aborts any undecided transaction");
const FINAL: Rule = rule("2.4 2.c", "a decision is final, and nobody hears one before it's made");

/// What an input means for an undecided transaction.
#[derive(Clone, Copy)]
pub enum Verdict {
    Must(Decision, Rule),
    May(Decision),
    Wait,
}

/// Counts the input if it's a vote on `gid`, and returns what it calls for.
pub fn verdict(call: &Call, gid: Gid, transaction: &mut Transaction) -> Verdict {
    use Decision::{Abort, Commit};
    let is_voting = transaction.phase == Phase::Voting;
    let worker = transaction.current_job().map(|(job, _)| job.participant);

    match call.input() {
        Some(Input::Message(from, msg)) if msg.gid() == Some(gid) => {
            let may_vote = is_voting
                && transaction.participants.contains(from)
                && !transaction.votes.contains_key(from);
            match msg {
                Msg::Reply(_, Reply::Vote(vote)) if may_vote => {
                    transaction.votes.insert(*from, *vote);
                    if *vote == Vote::No {
                        return Verdict::Must(Abort, ABORTS);
                    }
                }
                Msg::Reply(_, Reply::Refused(_)) if worker == Some(*from) => {
                    return Verdict::Must(Abort, ABORTS);
                }
                // These only answer a late copy of a request.
                Msg::Reply(_, Reply::Refused(_) | Reply::Vote(Vote::No)) => {
                    return Verdict::May(Abort);
                }
                Msg::Inquiry(_) if may_vote => {
                    transaction.inquirers.insert(*from);
                }
                _ => {}
            }
        }
        Some(Input::Timer(Timer::Undecided(it)))
            if *it == gid && transaction.phase != Phase::Open =>
        {
            return Verdict::Must(Abort, TIMES_OUT);
        }
        // The guided route's handlers leave a transaction to the client that's waiting for it.
        Some(Input::Op(_, Op::Abort(it))) if *it == gid && transaction.client.is_some() => {
            return Verdict::May(Abort);
        }
        Some(Input::Op(_, Op::Abort(it))) if *it == gid => {
            return Verdict::Must(Abort, CLIENT_ABORTS);
        }
        Some(Input::Cancel(_)) if transaction.client.is_none() => return Verdict::May(Abort),
        _ => {}
    }

    let Transaction { participants, votes, inquirers, .. } = &*transaction;
    let mut missing = participants.iter().filter(|bank| !votes.contains_key(bank));
    if is_voting && missing.clone().next().is_none() {
        Verdict::Must(Commit, COMMITS)
    } else if is_voting && missing.all(|bank| inquirers.contains(bank)) {
        Verdict::May(Commit)
    } else if timeouts::is_abandoned(call, transaction) {
        Verdict::May(Abort)
    } else {
        Verdict::Wait
    }
}

/// Returns the decision on `gid` that the call shows to anyone, preferring a commit.
fn announced(call: &Call, gid: Gid) -> Option<Decision> {
    let sent = call.sent_decisions().into_iter().filter(|(_, about, ..)| *about == gid);
    let answered = call.effects.iter().filter_map(|(effect, _)| match effect {
        Effect::Ret { ret: Ret::Committed { gid: it, .. }, .. } if *it == gid => {
            Some(Decision::Commit)
        }
        Effect::Ret { ret: Ret::Aborted { gid: it, .. }, .. } if *it == gid => {
            Some(Decision::Abort)
        }
        _ => None,
    });
    let all = sent.map(|(_, _, decision, _)| decision).chain(answered);
    all.min().or(shows_commit(&call.after, gid).then_some(Decision::Commit))
}

/// Returns the decision that the call has made on `gid`, if it has made one.
pub fn judge(
    call: &Call,
    gid: Gid,
    transaction: &Transaction,
    verdict: Verdict,
) -> Judgment<Option<Decision>> {
    let is_open = is_undecided(&call.after, gid);
    let announced = announced(call, gid);
    let deed = |verb| format!("{verb} {} on {}", id(gid), call.cause());

    let decision = match (verdict, announced) {
        (Verdict::Wait | Verdict::May(_), None) if is_open => return Ok(None),
        (Verdict::Must(_, rule), None) if is_open => return broke(rule, deed("didn't decide")),
        (Verdict::Must(wanted, _) | Verdict::May(wanted), seen)
            if seen.is_none_or(|seen| seen == wanted) =>
        {
            wanted
        }
        (Verdict::Must(_, rule), Some(Decision::Commit)) => return broke(rule, deed("committed")),
        (Verdict::Must(_, rule), _) => return broke(rule, deed("aborted")),
        (_, seen) => {
            let is_commit = seen == Some(Decision::Commit);
            let rule = match call.input() {
                Some(Input::Message(_, Msg::Inquiry(_))) => outcomes::UNDECIDED,
                Some(Input::Op(_, Op::Commit(..))) if transaction.begun.is_none() => {
                    jobs::ONLY_OPEN
                }
                _ if is_commit => NEEDS_ALL,
                Some(Input::Timer(_)) if transaction.phase == Phase::Open => timeouts::limit(call),
                _ => NEEDS_REASON,
            };
            let verb = match seen {
                Some(Decision::Commit) => "announced the commit of",
                Some(Decision::Abort) => "announced the abort of",
                None => "dropped",
            };
            return broke(rule, format!("{} {}", deed(verb), transaction.state()));
        }
    };

    if is_open {
        return broke(FINAL, format!("{}, and still lists it in `undecided`", deed("decided")));
    }
    judge_recipients(call, gid, transaction, decision)?;
    judge_answer(call, gid, transaction, decision)?;
    Ok(Some(decision))
}

fn judge_recipients(
    call: &Call,
    gid: Gid,
    transaction: &Transaction,
    decision: Decision,
) -> Judgment {
    let vote = |bank: &Addr| transaction.votes.get(bank).copied();
    let mut waiting: BTreeSet<Addr> = transaction.participants.clone();
    waiting.retain(|bank| matches!(vote(bank), None | Some(Vote::Yes)));
    if let Some((from, Msg::Reply(_, Reply::Refused(_) | Reply::Vote(Vote::No)))) = call.received()
    {
        waiting.remove(&from);
    }

    let mut told = call.sent_decisions();
    told.retain(|(_, about, said, _)| (*about, *said) == (gid, decision));
    if let Some(bank) = waiting.iter().find(|bank| told.iter().all(|(to, ..)| to != *bank)) {
        let vote = if vote(bank).is_some() { "voted yes" } else { "hadn't voted" };
        let deed = format!("didn't send Finish({decision:?}) for {} to {bank}", id(gid));
        return broke(TELLS_BANKS, format!("{deed}, which {vote}"));
    }
    if decision == Decision::Commit
        && let Some((to, .., line)) = told.iter().find(|(to, ..)| vote(to) == Some(Vote::ReadOnly))
    {
        return broke_at(SPARES_READERS, *line, format!("sent {to} the commit of {}", id(gid)));
    }

    let wanted = (decision == Decision::Commit && !waiting.is_empty()).then_some(waiting);
    let listed = unacknowledged(&call.after, gid);
    if listed != wanted {
        let [listed, wanted] = [listed, wanted].map(|entry| {
            entry.map_or("no entry".into(), |banks| format!("an entry with {}", text::list(banks)))
        });
        let deed = format!("decided {decision:?} on {}, and `committed` has {listed}", id(gid));
        return broke(LISTS_COMMIT, format!("{deed} instead of {wanted}"));
    }
    Ok(())
}

fn judge_answer(call: &Call, gid: Gid, transaction: &Transaction, decision: Decision) -> Judgment {
    let Some(client) = transaction.client else { return Ok(()) };
    let decided = format!("decided {decision:?} on {}", id(gid));
    let Some((answer, line)) = call.response(client) else {
        return broke(TELLS_CLIENT, format!("{decided}, and didn't answer its client"));
    };

    let flaw = match (answer, call.received()) {
        (Ret::Committed { rows, .. }, _) if rows.len() != transaction.rows.len() => {
            format!("returned {} of its {} rows", rows.len(), transaction.rows.len())
        }
        (Ret::Committed { rows, .. }, _) if *rows != transaction.rows => {
            "returned other rows than its jobs gave, or in another order".into()
        }
        (Ret::Aborted { why, .. }, Some((_, Msg::Reply(_, Reply::Refused(reason)))))
            if transaction.current_job().is_some() && why.as_ref() != Some(reason) =>
        {
            format!("gave the reason {why:?} instead of {reason:?}")
        }
        _ => return Ok(()),
    };
    broke_at(TELLS_CLIENT, line, format!("{decided}, and {flaw}"))
}

/// Checks the messages about transactions that were decided before this call.
pub fn judge_finality(call: &Call, ledger: &Ledger) -> Judgment {
    let Call { before, after, .. } = call;
    let is_commit = |gid| shows_commit(before, gid) || ledger.commits.contains_key(&gid);
    let mut listed = after.undecided.iter().map(|transaction| transaction.gid);
    if let Some(gid) = listed.find(|gid| !ledger.undecided.contains_key(gid)) {
        return broke(FINAL, format!("made {} undecided again on {}", id(gid), call.cause()));
    }

    for (to, gid, decision, line) in call.sent_decisions() {
        if ledger.just_decided.contains(&(gid, decision)) {
            continue;
        }
        let deed = format!("sent {to} Finish({decision:?}) for {} on {}", id(gid), call.cause());
        let rule = if call.inquiry().is_some() { outcomes::ANSWERS_BANK } else { FINAL };
        let is_reply = matches!(call.received(), Some((_, Msg::Reply(..)))) || call.op().is_some();
        match decision {
            Decision::Abort if unacknowledged(before, gid).is_some() => {
                return broke_at(rule, line, format!("{deed} after it had committed it"));
            }
            Decision::Commit if !is_commit(gid) => {
                return broke_at(rule, line, format!("{deed} without having such a commit"));
            }
            _ if !call.cfg.recovers && !is_reply => return broke_at(jobs::SENDS_ONCE, line, deed),
            _ => {}
        }
    }
    Ok(())
}
