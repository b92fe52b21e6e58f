//! The rules of followers and leaders, on one server.

use super::*;

/// Returns true if two logs can exist in the same cluster. If they have the same term at some
/// index, they must be identical up to there.
fn match_each_other(a: &[u64], b: &[u64]) -> bool {
    let same = |i: &usize| a[*i] == b[*i];
    let last = (0..a.len().min(b.len())).rev().find(same);
    last.is_none_or(|i| a[..i] == b[..i])
}

/// Pairs of logs, of a leader and a follower. The leader could be elected in term 4.
fn pairs(longest: usize) -> Vec<(Vec<u64>, Vec<u64>)> {
    let all = logs(longest, 3);
    let both = all.iter().flat_map(|a| all.iter().map(move |b| (a, b)));
    let fit = both.filter(|(a, b)| match_each_other(a, b));
    fit.map(|(a, b)| (a.clone(), b.clone())).collect()
}

/// The answer to AppendEntries, without its round.
fn answer(sent: &[(Addr, Msg)]) -> Option<(Term, AppendResult)> {
    match sent {
        [(_, Msg::Appended(Appended { term, result, .. }))] => Some((*term, result.clone())),
        _ => None,
    }
}

/// Applies Figure 2's rules to a request. Returns the follower's new log, and the index up to which
/// it matches the leader's (`None` if it rejects the request).
fn figure_2(log: &[u64], leader: &[u64], prev: usize, n: usize) -> (Vec<u64>, Option<usize>) {
    let term_at = |log: &[u64], i: usize| {
        if i == 0 { Some(0) } else { log.get(i - 1).copied() }
    };
    if term_at(log, prev) != term_at(leader, prev) {
        return (log.to_vec(), None);
    }
    let mut after = log.to_vec();
    for (i, term) in leader.iter().enumerate().skip(prev).take(n) {
        if after.get(i) != Some(term) {
            after.truncate(i);
            after.push(*term);
        }
    }
    (after, Some(prev + n))
}

#[test]
fn a_follower_keeps_the_entries_that_match() {
    grade("Figure 2", |t| {
        // A failure is easiest to understand if the leader has all of the follower's entries.
        let mut pairs = pairs(4);
        pairs.sort_by_key(|(leader, log)| !leader.starts_with(log));
        for (leader, log) in pairs {
            for prev in 0..=leader.len() {
                for n in 0..=(leader.len() - prev).min(3) {
                    for commit in [0, prev as u64, leader.len() as u64 + 1] {
                        follower_case(t, &leader, &log, (prev, n), commit);
                    }
                }
            }
        }
        an_answer_names_its_round(t);
    });
}

/// A reply repeats the request's round number, so the leader can tell which round reached the
/// follower. Stage 4 relies on this.
fn an_answer_names_its_round(t: &mut sim::Test) {
    let requests = [
        (2, 1, "that matches the log"),
        (2, 3, "that conflicts with the log"),
        (1, 1, "from an earlier term"),
    ];
    for (term, prev, what) in requests {
        let mut follower = one(S2, &THREE, &[1, 2]);
        let Msg::AppendEntries(mut request) = append(term, (prev, 1), Vec::new(), 0) else {
            unreachable!("the helper builds this kind of message");
        };
        request.round = 7;
        let sent = follower.hear(S1, Msg::AppendEntries(request));
        let round = sent.iter().find_map(|(_, msg)| match msg {
            Msg::Appended(answer) => Some(answer.round),
            _ => None,
        });
        t.same(
            round,
            Some(7),
            format!("the round in the reply to a request {what}, sent in round 7"),
        );
    }
}

fn follower_case(
    t: &mut sim::Test,
    leader: &[u64],
    log: &[u64],
    (prev, n): (usize, usize),
    commit: u64,
) {
    let mut follower = one(S2, &THREE, log);
    let behind = (prev as u64, if prev == 0 { 0 } else { leader[prev - 1] });
    let all = entries(1, leader);
    let msg = append(4, behind, all[prev..prev + n].to_vec(), commit);
    let sent = follower.hear(S1, msg);
    let (after, proven) = figure_2(log, leader, prev, n);
    let case = || {
        format!(
            "a follower with log {log:?} receives {} from a leader with log {leader:?} and commit \
             index {commit}",
            describe_request((prev, n))
        )
    };
    let view = follower.view();
    let now = terms(&view);
    if after == log && now.len() < log.len() {
        let harm = "Nothing conflicts, and the request could be a late one, so the deleted entries \
             may be committed";
        t.check(false, format!("{}, and keeps only {now:?}. {harm}", case()));
    }
    t.same(now, after, format!("{}: its log", case()));
    let (result, commits) = match proven {
        Some(proven) => (AppendResult::Match(Index(proven as u64)), commit.min(proven as u64)),
        None => match answer(&sent) {
            // A conflict may be imprecise, as long as it isn't false.
            Some((_, AppendResult::Conflict(conflict))) => {
                let is_true = conflict.prev_log_index.0 == prev as u64
                    && conflict.first_index.0 <= prev as u64
                    && conflict.term.is_none_or(|term| log.get(prev - 1) == Some(&term.0));
                let text = format!(
                    "{}, and replies {conflict:?}, which doesn't describe its log at index {prev}",
                    case()
                );
                t.check(is_true, text);
                (AppendResult::Conflict(conflict), 0)
            }
            other => {
                let text = format!("{}: its reply is {}, not a conflict", case(), shown(&other));
                return t.check(false, text);
            }
        },
    };
    t.same(answer(&sent), Some((Term(4), result)), format!("{}: its reply (term, result)", case()));
    t.same(view.commit_index, Index(commits), format!("{}: its commit index", case()));
    let seen = (view.role, view.leader_id, view.current_term);
    t.same(
        seen,
        (Role::Follower, Some(S1), Term(4)),
        format!("{}: its state (role, leader, term)", case()),
    );
    let harm = "The leader is alive even if the logs conflict, and a long repair would start an \
         election";
    t.check(follower.timer_reset, format!("{}, and doesn't restart its timer. {harm}", case()));
}

#[test]
fn requests_arrive_in_any_order() {
    grade("Figure 2", |t| {
        for (leader, log) in pairs(3) {
            let all = entries(1, &leader);
            let requests: Vec<(usize, usize)> = (0..=leader.len())
                .flat_map(|prev| (0..=leader.len() - prev).map(move |n| (prev, n)))
                .collect();
            for first in &requests {
                for second in &requests {
                    let mut follower = one(S2, &THREE, &log);
                    let (mut wanted, mut commit) = (log.clone(), 0);
                    for (prev, n) in [*first, *second] {
                        let behind = (prev as u64, if prev == 0 { 0 } else { leader[prev - 1] });
                        let known = leader.len() as u64;
                        follower.hear(S1, append(4, behind, all[prev..prev + n].to_vec(), known));
                        let (after, proven) = figure_2(&wanted, &leader, prev, n);
                        wanted = after;
                        commit = commit.max(proven.unwrap_or(0) as u64);
                    }
                    let view = follower.view();
                    let case = format!(
                        "a follower with log {log:?} gets two requests from a leader with log \
                         {leader:?}: {}, and then {}",
                        describe_request(*first),
                        describe_request(*second)
                    );
                    t.same(terms(&view), wanted, format!("{case}: its log"));
                    t.same(view.commit_index, Index(commit), format!("{case}: its commit index"));
                }
            }
        }
        a_leader_is_followed_whatever_the_log_says_of_it(t);
    });
}

fn describe_request((prev, n): (usize, usize)) -> String {
    let noun = if n == 1 { "entry" } else { "entries" };
    format!("{n} {noun} after index {prev}")
}

/// S1 leads term 3. S2 has a different entry at index 1, which says that S1 or S2 isn't a voter.
fn a_leader_is_followed_whatever_the_log_says_of_it(t: &mut sim::Test) {
    for (_, membership) in without(S2, S1) {
        let absent = if membership.voters.contains(&S1) { S2 } else { S1 };
        let mut follower = One::boot(S2, with_entry(2, &THREE, membership));
        let sent = follower.hear(S1, append(3, (0, 0), entries(1, &[2]), 1));
        let case = format!(
            "{absent} isn't in S2's list of voters, but that's no reason to ignore a leader. S1 \
             leads term 3 and sends a different entry 1"
        );
        let matches = Some((Term(3), AppendResult::Match(Index(1))));
        t.same(answer(&sent), matches, format!("{case}: S2's reply (term, result)"));
        t.same(terms(&follower.view()), vec![2], format!("{case}: S2's log"));
    }
}

/// S1 as the leader of `servers`, in the term after the last one in its log.
fn leader_of(servers: &[Addr], log: &[u64]) -> One {
    let mut leader = one(S1, servers, log);
    leader.fire(ELECTION);
    let term = leader.view().current_term.0;
    for voter in &servers[1..] {
        leader.hear(*voter, vote(term, true));
    }
    leader
}

#[test]
fn a_leader_commits_what_a_majority_has() {
    grade("Figure 2", |t| {
        for servers in [&THREE[..], &FIVE[..4], &FIVE[..], &[S1]] {
            let others = &servers[1..];
            for log in [&[][..], &[1], &[1, 2]] {
                for news in 0..=2 {
                    let last = log.len() + news;
                    let mut leader = leader_of(servers, log);
                    let term = leader.view().current_term.0;
                    for n in 0..news {
                        let (told, _) = leader.ask(Op::Propose(format!("{n}").as_str().into()));
                        let index = Index((log.len() + n + 1) as u64);
                        let wanted = vec![Ret::Accepted { index, term: Term(term) }];
                        t.same(
                            told,
                            wanted,
                            format!("the replies to the command that becomes entry {index}"),
                        );
                    }
                    for case in 0..(last + 1).pow(others.len() as u32) {
                        let reached: Vec<usize> = (0..others.len() as u32)
                            .map(|i| case / (last + 1).pow(i) % (last + 1))
                            .collect();
                        let mut leader = leader.clone();
                        for (from, index) in others.iter().zip(&reached) {
                            leader.hear(*from, matched(term, *index as u64));
                        }
                        let mut copies = [&reached[..], &[last]].concat();
                        copies.sort_unstable_by(|a, b| b.cmp(a));
                        let quorum = copies[servers.len() / 2];
                        // Only an entry of the leader's own term is committed by counting.
                        let wanted = if quorum > log.len() { quorum } else { 0 };
                        let seen = leader.view().commit_index;
                        let rule = if wanted < quorum {
                            "a majority only commits an entry from the leader's own term"
                        } else {
                            "an entry is committed once a majority has it"
                        };
                        t.same(
                            seen,
                            Index(wanted as u64),
                            format!(
                                "{rule}. The leader of term {term} has the log {log:?} plus {news} \
                                 new entries, and the others match up to {reached:?}. Its commit \
                                 index"
                            ),
                        );
                    }
                }
            }
        }
        a_follower_redirects_a_command(t);
    });
}

fn a_follower_redirects_a_command(t: &mut sim::Test) {
    let mut follower = one(S2, &THREE, &[1]);
    follower.hear(S1, append(1, (1, 1), Vec::new(), 0));
    let (told, _) = follower.ask(Op::Propose("new".into()));
    let wanted = vec![Ret::NotLeader { hint: Some(S1) }];
    t.same(told, wanted, "the replies from S2, which follows S1, to a command");
    t.same(terms(&follower.view()), vec![1], "the log of a follower after a client's command");
}

#[test]
fn a_leader_only_counts_replies_from_its_own_term() {
    grade("Figure 2", |t| {
        let mut leader = leader_of(&FIVE, &[1, 1]);
        leader.ask(Op::Propose("new".into()));
        let before = leader.view();
        for term in 0..before.current_term.0 {
            for from in &FIVE[1..] {
                leader.hear(*from, matched(term, 3));
                leader.hear(*from, matched(term, 2));
            }
            let view = leader.view();
            let seen = (view.commit_index, view.match_index.clone());
            let wanted = (before.commit_index, before.match_index.clone());
            t.same(
                seen,
                wanted,
                format!(
                    "the leader's state after replies from the earlier term {term} (commit index, \
                     match indexes)"
                ),
            );
        }
        let (mine, later) = (before.current_term.0, before.current_term.0 + 1);
        leader.hear(S2, matched(mine, 3));
        leader.hear(S2, matched(mine, 3));
        t.same(
            leader.view().commit_index,
            Index(0),
            "the commit index, when one of four followers has acknowledged the entry twice",
        );
        let shown = leader.view().match_index.into_iter().find(|(server, _)| *server == S2);
        t.same(
            shown,
            Some((S2, Index(3))),
            "S2's match index in the leader's view, after its Match",
        );
        leader.hear(S3, matched(mine, 3));
        t.same(
            leader.view().commit_index,
            Index(3),
            "the commit index, when two of four followers have acknowledged the entry",
        );
        leader.hear(S4, matched(later, 3));
        t.same(
            leader.view().role,
            Role::Follower,
            "the role of a leader that has received a reply from a later term",
        );
        t.same(
            leader.view().commit_index,
            Index(3),
            "the commit index of a leader that has stepped down",
        );
        an_answer_counts_after_the_next_heartbeat(t);
    });
}

/// On a slow link, every answer arrives after the next heartbeat was sent.
fn an_answer_counts_after_the_next_heartbeat(t: &mut sim::Test) {
    let mut leader = leader_of(&THREE, &[1, 1]);
    leader.ask(Op::Propose("new".into()));
    leader.fire(HEARTBEAT);
    leader.hear(S2, matched(2, 3));
    let text = "the commit index of a leader, when S2 has acknowledged all 3 entries after the \
         next heartbeat was sent";
    t.same(leader.view().commit_index, Index(3), text);
}

/// An exchange with more messages than this would never end.
const MAX_MESSAGES: usize = 500;

/// Fires `rounds` heartbeats, and after each one lets the leader and the follower exchange messages
/// until they go quiet. Returns the messages to the follower.
fn talk(leader: &mut One, follower: &mut One, rounds: usize) -> Vec<Msg> {
    let mut said = Vec::new();
    for _ in 0..rounds {
        let sent = leader.fire(HEARTBEAT);
        said.extend(exchange(leader, follower, sent));
        if said.len() > MAX_MESSAGES {
            break;
        }
    }
    said
}

/// Delivers the messages in `sent` that are for the follower S2, and whatever follows from them.
/// Returns the messages to the follower.
fn exchange(leader: &mut One, follower: &mut One, mut sent: Vec<(Addr, Msg)>) -> Vec<Msg> {
    let mut said = Vec::new();
    while !sent.is_empty() && said.len() <= MAX_MESSAGES {
        let (to, msg) = sent.remove(0);
        if to == S2 {
            said.push(msg.clone());
            for (_, back) in follower.hear(S1, msg) {
                sent.extend(leader.hear(S2, back));
            }
        }
    }
    said
}

#[test]
fn a_follower_with_any_log_catches_up() {
    grade("G-I13 Progress", |t| {
        for (theirs, log) in pairs(4) {
            let mut leader = one(S1, &THREE, &theirs);
            leader.hear(S3, vote(3, false));
            leader.fire(ELECTION);
            leader.hear(S3, vote(4, true));
            let mut follower = one(S2, &THREE, &log);
            let said = talk(&mut leader, &mut follower, 8).len();
            let case = format!("a leader with log {theirs:?} and a follower with log {log:?}");
            t.check(said <= MAX_MESSAGES, format!("{case}: they never stop exchanging messages"));
            leader.ask(Op::Propose("new".into()));
            talk(&mut leader, &mut follower, 8);
            let (a, b) = (leader.view(), follower.view());
            t.same(commands(&b), commands(&a), format!("{case}: the follower's log at the end"));
            let seen = (a.commit_index, b.commit_index);
            let wanted = (a.last_index(), a.last_index());
            t.same(
                seen,
                wanted,
                format!("{case}: the commit indexes at the end (leader, follower)"),
            );
        }
        a_long_log_is_sent_in_parts(t);
        only_a_lost_message_waits_for_a_heartbeat(t);
    });
}

fn only_a_lost_message_waits_for_a_heartbeat(t: &mut sim::Test) {
    // Each request only has room for one or two entries.
    let initial_log = entries(1, &[1, 1, 3, 3, 3]);
    let mut leader =
        One::boot(S1, Config { max_bytes: 4, initial_log, ..Config::of_stage(2, THREE) });
    let mut follower = one(S2, &THREE, &[1, 2]);
    leader.fire(ELECTION);
    let sent = leader.hear(S3, vote(4, true));
    exchange(&mut leader, &mut follower, sent);
    let text = "a reply that asks for more entries, or earlier ones, should get them right away. \
         S2's log before the second heartbeat";
    t.same(terms(&follower.view()), terms(&leader.view()), text);

    let (_, sent) = leader.ask(Op::Propose("new".into()));
    exchange(&mut leader, &mut follower, sent);
    let text = "S2 has answered everything, so it should get a new entry right away. Its log";
    t.same(terms(&follower.view()), terms(&leader.view()), text);

    leader.ask(Op::Propose("lost".into()));
    talk(&mut leader, &mut follower, 8);
    let text =
        "the request with the last entry was lost. S2's log after it has answered 8 heartbeats";
    t.same(terms(&follower.view()), terms(&leader.view()), text);
}

/// A real network limits the size of a message. A leader that sends everything at once can never
/// catch up a follower that's further behind than that.
fn a_long_log_is_sent_in_parts(t: &mut sim::Test) {
    let max_bytes = 1_000;
    let entry = |size| Entry { term: Term(1), payload: Payload::Command(vec![b'x'; size].into()) };
    let initial_log = [400, 400, 400, 400, 5_000, 400, 400, 400].map(entry).into();
    let mut leader = One::boot(S1, Config { max_bytes, initial_log, ..Config::of_stage(2, THREE) });
    leader.fire(ELECTION);
    leader.hear(S3, vote(2, true));
    let mut follower = one(S2, &THREE, &[]);
    let size = |entry: &Entry| match &entry.payload {
        Payload::Command(command) => command.bytes().len(),
        _ => 0,
    };
    for msg in talk(&mut leader, &mut follower, 20) {
        let Msg::AppendEntries(request) = msg else { continue };
        let sizes: Vec<usize> = request.entries.iter().map(size).collect();
        // The limit is approximate, so the last entry may cross it.
        let before_last: usize = sizes.iter().rev().skip(1).sum();
        let text = format!(
            "`max_bytes` is {max_bytes}, but the leader sent one request with commands of \
             {sizes:?} bytes. A real server's network drops a message that's too large"
        );
        t.check(before_last <= max_bytes, text);
    }
    let text = "the length of the follower's log, when the leader has 8 entries and the fifth is \
         larger than `max_bytes`";
    t.same(follower.view().log.len(), 8, text);
}
