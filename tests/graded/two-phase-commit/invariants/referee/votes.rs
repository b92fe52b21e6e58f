//! How a bank votes.

use super::bank::{Bank, BankCall, Call, Caller, End, branch, is_prepared};
use super::text::id;
use super::{Judgment, Rule, broke, endings, in_doubt, rule};
use dist_commit::{Account, Gid, Reply, Vote};
use node::Addr;
use std::collections::BTreeSet;

const UNKNOWN_NO: Rule = rule("1.3 1.b", "a transaction that the bank doesn't know gets a no");
const FULL_NO: Rule = rule("1.3 1.b", "a bank with `max_prepared` prepared transactions votes no");
const OTHERWISE_YES: Rule =
    rule("1.3 1.b", "a bank that has the work and isn't full votes yes, even if it only read");
const SAME_VOTE: Rule = rule("1.3 1.b", "a bank that's asked again gives the same vote");
const YES_PREPARES: Rule = rule("1.3 1.b", "a transaction is prepared from its yes until it ends");
const NO_ENDS: Rule = rule("1.3 1.b", "no decision follows a no, so a no ends the transaction");
const READ_ONLY: Rule =
    rule("4.5 4.a", "with `read_only_votes`, a reader gets `ReadOnly`, even from a full bank");
const ONLY_READERS: Rule =
    rule("4.5 4.a", "`ReadOnly` needs `read_only_votes`, and a known transaction without changes");
const READ_ONLY_ENDS: Rule = rule("4.5 4.a", "the vote `ReadOnly` ends the transaction");

pub fn judge(
    call: &Call,
    bank: &mut Bank,
    (caller, gid): (Caller, Gid),
    participants: &BTreeSet<Addr>,
) -> Judgment {
    let reply = call.replies(caller, gid).find(|(reply, _)| matches!(reply, Reply::Vote(_)));
    let vote = reply.and_then(|(reply, _)| match reply {
        Reply::Vote(vote) => Some(*vote),
        _ => None,
    });
    let promises = call.before.branches.iter().filter(|branch| branch.prepared).count();
    let load = format!(" with {promises} of at most {} prepared", call.cfg.max_prepared);

    let (wanted, rule, when) = match branch(&call.before, gid) {
        None => (Vote::No, UNKNOWN_NO, ", which has no branch here"),
        Some(_) if bank.is_waiting(gid) => (Vote::No, endings::HALF_DONE, ", whose work waits"),
        Some(old) if old.prepared => (Vote::Yes, SAME_VOTE, ", which was already prepared"),
        Some(old) if call.cfg.read_only_votes && old.writes.is_empty() => {
            (Vote::ReadOnly, READ_ONLY, ", which only read")
        }
        Some(_) if vote == Some(Vote::ReadOnly) && may_count_as_reader(call, bank, gid) => {
            (Vote::ReadOnly, READ_ONLY, "")
        }
        Some(_) if promises >= call.cfg.max_prepared => (Vote::No, FULL_NO, load.as_str()),
        Some(_) => (Vote::Yes, OTHERWISE_YES, load.as_str()),
    };
    if vote == Some(Vote::ReadOnly) && wanted != Vote::ReadOnly && call.cfg.serializable {
        let when = match branch(&call.before, gid) {
            _ if !call.cfg.read_only_votes => " with `read_only_votes` off",
            Some(old) if !old.writes.is_empty() => ", which has written",
            _ => when,
        };
        let rule = if bank.is_waiting(gid) { rule } else { ONLY_READERS };
        return call.misreplied(rule, reply, when);
    }
    if vote != Some(wanted) {
        return call.misreplied(rule, reply, when);
    }

    match wanted {
        Vote::Yes if bank.ends.get(&gid) == Some(&End::Denied) => {
            call.misreplied(in_doubt::PROOF, reply, ", which it had told another bank to abort")
        }
        Vote::Yes if !is_prepared(&call.after, gid) => broke(
            YES_PREPARES,
            format!("voted yes on {}, and doesn't show it as prepared", id(gid)),
        ),
        Vote::Yes => {
            if let Some(hidden) = bank.hidden.get_mut(&gid) {
                hidden.participants.clone_from(participants);
            }
            Ok(())
        }
        Vote::ReadOnly => bank.ends(call, gid, End::ReadOnly, READ_ONLY_ENDS, "it voted ReadOnly"),
        Vote::No if branch(&call.before, gid).or(branch(&call.after, gid)).is_some() => {
            bank.ends(call, gid, End::Aborted, NO_ENDS, "it voted no")
        }
        Vote::No => {
            bank.rules_out_commit(gid);
            Ok(())
        }
    }
}

/// A transaction whose writes leave every balance as it is, such as `Add(0)`, hasn't changed anything.
fn may_count_as_reader(call: &Call, bank: &Bank, gid: Gid) -> bool {
    let is_same = |(account, balance): (&Account, &Option<i64>)| {
        let committed = call.before.accounts.iter().find(|row| row.account == *account);
        committed.and_then(|row| row.balance) == *balance
    };
    call.cfg.read_only_votes
        && bank.hidden.get(&gid).is_some_and(|hidden| hidden.changes.iter().all(is_same))
}
