//! The rules of votes and terms, on one server.

use super::*;

#[test]
fn a_vote_goes_only_to_an_up_to_date_log() {
    grade("Figure 2", |t| {
        for own in logs(3, 3) {
            for index in 0..=4 {
                for term in u64::from(index > 0)..=if index > 0 { 4 } else { 0 } {
                    let mut voter = one(&THREE, &own);
                    let sent = voter.hear(S2, request_vote(7, index, term));
                    let mine = (own.last().copied().unwrap_or(0), own.len() as u64);
                    let yes = (term, index) >= mine;
                    let case = format!(
                        "a server with log {own:?} receives a vote request; the candidate's log \
                         ends at {index}, term {term}"
                    );
                    t.same(
                        answer(&sent),
                        Some((S2, Term(7), yes)),
                        format!("{case}: the reply (to, term, granted)"),
                    );
                    let view = voter.view();
                    t.same(view.current_term, Term(7), format!("{case}: its term"));
                    t.same(view.voted_for, yes.then_some(S2), format!("{case}: its vote"));
                    t.same(view.role, Role::Follower, format!("{case}: its role"));
                }
            }
        }
    });
}

#[test]
fn one_vote_in_a_term() {
    grade("Figure 2", |t| {
        let asks: Vec<(Addr, u64)> =
            [S2, S3].into_iter().flat_map(|who| (1..=3).map(move |term| (who, term))).collect();
        for n in 0..asks.len().pow(3) {
            let mut voter = one(&THREE, &[]);
            let (mut term, mut vote) = (0, None);
            let three = [n % 6, n / 6 % 6, n / 36].map(|i| asks[i]);
            for (who, asked) in three {
                if asked > term {
                    (term, vote) = (asked, None);
                }
                let yes = asked == term && vote.is_none_or(|v| v == who);
                if yes {
                    vote = Some(who);
                }
                let sent = voter.hear(who, request_vote(asked, 0, 0));
                let case = format!(
                    "S1 gets vote requests from {}; at the one from {who} in term {asked}",
                    three.map(|(who, term)| format!("{who} in term {term}")).join(", ")
                );
                let wanted = Some((who, Term(term), yes));
                t.same(answer(&sent), wanted, format!("{case}: the reply (to, term, granted)"));
                let view = voter.view();
                let seen = (view.current_term.0, view.voted_for);
                t.same(seen, (term, vote), format!("{case}: its state (term, vote)"));
            }
        }
    });
}

#[test]
fn a_vote_does_not_depend_on_the_members_in_the_log() {
    grade("Figure 2", |t| {
        let cases: [(&str, &[Addr], Addr); 3] = [
            ("S4 isn't in S1's list of servers", &THREE, S4),
            ("S1 isn't in its own list of servers", &[S2, S3], S2),
            ("S1's list of servers is empty", &[], S2),
        ];
        for (case, known, who) in cases {
            let mut voter = one(known, &[]);
            let sent = voter.hear(who, request_vote(1, 0, 0));
            t.same(
                answer(&sent),
                Some((who, Term(1), true)),
                format!(
                    "{case}, but only the terms, the logs and S1's earlier vote may decide a \
                     vote. S1's reply to {who} (to, term, granted)"
                ),
            );
            t.same(voter.view().voted_for, Some(who), format!("{case}: its vote"));
        }
        for (_, membership) in without(S1, S2) {
            let absent = if membership.voters.contains(&S1) { S2 } else { S1 };
            let mut voter = One::boot(S1, with_entry(1, &THREE, membership));
            let sent = voter.hear(S2, request_vote(3, 1, 2));
            let text = format!(
                "{absent} isn't in S1's list of voters, but only the terms, the logs and S1's \
                 earlier vote may decide a vote. S1's reply to S2 (to, term, granted)"
            );
            t.same(answer(&sent), Some((S2, Term(3), true)), text);
        }
    });
}

#[test]
fn refusing_a_vote_does_not_change_the_election_timer() {
    grade("Figure 2", |t| {
        for term in 1..=3 {
            let mut voter = one(&THREE, &[]);
            voter.hear(S2, request_vote(term, 0, 0));
            t.check(voter.timer_reset, "a granted vote did not restart the election timer");
            expect_random_timeout(t, &voter, "when it granted a vote");
            let sent = voter.hear(S3, request_vote(term, 0, 0));
            let refused = Some((S3, Term(term), false));
            t.same(
                answer(&sent),
                refused,
                "the reply to S3, after a vote for S2 in the same term (to, term, granted)",
            );
            t.check(!voter.timer_reset, "refusing a vote restarted the election timer");
        }
        // A later term does not prove that there is a leader, so a running timer continues.
        let mut voter = one(&THREE, &[1]);
        voter.hear(S2, request_vote(4, 0, 0));
        let text = "a follower in term 1 refused a candidate of term 4, whose log is too short, and \
             restarted its election timer";
        t.check(!voter.timer_reset, text);
    });
}

#[test]
fn a_candidate_asks_all_others() {
    grade("Figure 2", |t| {
        for log in logs(3, 3) {
            let mut server = one(&FIVE, &log);
            let before = server.view().current_term;
            for round in 1..=2 {
                let term = Term(before.0 + round);
                let mut sent = server.fire(ELECTION);
                sent.sort_by_key(|(to, _)| *to);
                let request = Msg::RequestVote(RequestVote {
                    term,
                    last_log_index: Index(log.len() as u64),
                    last_log_term: Term(log.last().copied().unwrap_or(0)),
                    transfer: false,
                });
                let wanted: Vec<(Addr, Msg)> =
                    [S2, S3, S4, S5].map(|to| (to, request.clone())).into();
                t.same(sent, wanted, format!("the requests from a candidate with log {log:?}"));
                let view = server.view();
                t.same(view.role, Role::Candidate, "the candidate's role");
                t.same(view.current_term, term, "the candidate's term");
                t.same(view.voted_for, Some(S1), "the candidate's vote");
                t.same(
                    server.waits_for(ELECTION),
                    true,
                    "whether the candidate's election timer is running",
                );
                let sent = server.hear(S2, request_vote(term.0, 9, term.0));
                let seen = answer(&sent);
                t.same(
                    seen,
                    Some((S2, term, false)),
                    "the candidate's reply to another candidate in the same term (to, term, \
                     granted)",
                );
            }
        }
        let mut server = one(&THREE, &[]);
        server.hear(S3, append(1, (0, 0), Vec::new(), 0));
        server.fire(ELECTION);
        let view = server.view();
        let seen = (view.role, view.current_term, view.leader_id);
        let wanted = (Role::Candidate, Term(2), None);
        t.same(
            seen,
            wanted,
            "a follower of S3 in term 1 starts an election: its state (role, term, leader)",
        );
    });
}

#[test]
fn a_candidate_counts_servers_not_replies() {
    grade("Figure 2", |t| {
        for servers in [&FIVE[..], &FIVE[..4], &THREE[..]] {
            let others = &servers[1..servers.len().min(4)];
            let votes: Vec<(Addr, u64, bool)> = others
                .iter()
                .flat_map(|who| {
                    [(1, true), (1, false), (2, true), (2, false)].map(|(t, y)| (*who, t, y))
                })
                .collect();
            let n = votes.len();
            for i in 0..n.pow(3) {
                let mut server = one(servers, &[]);
                server.fire(ELECTION);
                server.fire(ELECTION);
                let three = [i % n, i / n % n, i / n / n].map(|i| votes[i]);
                // No server gives two different answers in one term.
                if three.iter().any(|(who, term, yes)| three.contains(&(*who, *term, !*yes))) {
                    continue;
                }
                let mut mine = vec![S1];
                for (who, term, yes) in three {
                    let led = server.view().leads();
                    let sent = server.hear(who, vote(term, yes));
                    if (term, yes) == (2, true) && !mine.contains(&who) {
                        mine.push(who);
                    }
                    let wins = mine.len() * 2 > servers.len();
                    let case = format!(
                        "{} servers; a candidate is in term 2, and its requests are {}; after the \
                         reply from {who}",
                        servers.len(),
                        three.map(describe_vote).join(", ")
                    );
                    let view = server.view();
                    t.same(view.leads(), wins, format!("{case}: whether it leads"));
                    t.same(view.current_term, Term(2), format!("{case}: its term"));
                    let again = led && !sent.is_empty();
                    t.check(
                        !again,
                        format!(
                            "{case}: it was already the leader, but it sent a new leader's first \
                             messages again"
                        ),
                    );
                }
            }
        }
        let mut alone = one(&[S1], &[]);
        alone.fire(ELECTION);
        t.same(
            alone.view().leads(),
            true,
            "whether the only server of a cluster leads as soon as it starts an election",
        );
        t.same(alone.view().leader_id, Some(S1), "the leader in the view of S1, which leads");
    });
}

fn describe_vote((voter, term, is_granted): (Addr, u64, bool)) -> String {
    let verb = if is_granted { "granted" } else { "refused" };
    format!("{verb} by {voter} in term {term}")
}

/// A follower, a candidate and a leader of term 1.
fn parts(t: &mut sim::Test) -> [(&'static str, One); 3] {
    let mut follower = one(&THREE, &[]);
    follower.hear(S3, append(1, (0, 0), Vec::new(), 0));
    let mut candidate = one(&THREE, &[]);
    candidate.fire(ELECTION);
    let mut leader = candidate.clone();
    leader.hear(S2, vote(1, true));
    let seen = [&follower, &candidate, &leader].map(|one| one.view().role);
    let wanted = [Role::Follower, Role::Candidate, Role::Leader];
    t.same(
        seen,
        wanted,
        "the roles of three servers: one received a heartbeat, one started an election, and one \
         has two of three votes",
    );
    [("a follower", follower), ("a candidate", candidate), ("a leader", leader)]
}

#[test]
fn a_later_term_turns_any_server_into_a_follower() {
    grade("Figure 2", |t| {
        let messages = [
            ("a refused vote", vote(4, false), None),
            ("a late granted vote", vote(4, true), None),
            ("a vote request", request_vote(4, 0, 0), Some(S2)),
            ("a heartbeat", append(4, (0, 0), Vec::new(), 0), None),
            ("a reply to a heartbeat", matched(4, 0), None),
        ];
        for (what, msg, voted) in messages {
            for (part, mut server) in parts(t) {
                server.hear(S2, msg.clone());
                let (case, view) =
                    (format!("{part} in term 1 receives {what} from term 4"), server.view());
                let seen = (view.role, view.current_term, view.voted_for);
                let wanted = (Role::Follower, Term(4), voted);
                t.same(seen, wanted, format!("{case}: its state (role, term, vote)"));
                let leader = matches!(msg, Msg::AppendEntries(_)).then_some(S2);
                t.same(view.leader_id, leader, format!("{case}: its leader"));
                t.same(
                    server.waits_for(ELECTION),
                    true,
                    format!("{case}: whether its election timer is running"),
                );
                let beats = server.waits_for(HEARTBEAT)
                    && server.fire(HEARTBEAT).iter().any(|(_, msg)| is_append(msg));
                t.same(beats, false, format!("{case}: whether it still sends heartbeats"));
            }
        }
    });
}

#[test]
fn an_old_term_changes_nothing() {
    grade("Figure 2", |t| {
        let messages = [
            ("a refused vote", vote(1, false)),
            ("a granted vote", vote(1, true)),
            ("a vote request", request_vote(1, 9, 1)),
            ("a heartbeat", append(1, (0, 0), Vec::new(), 0)),
            ("a reply to a heartbeat", matched(1, 0)),
        ];
        for (part, mut server) in parts(t) {
            match part {
                "a follower" => drop(server.hear(S3, append(5, (0, 0), Vec::new(), 0))),
                _ => {
                    server.hear(S3, vote(4, false));
                    server.fire(ELECTION);
                    if part == "a leader" {
                        server.hear(S3, vote(5, true));
                    }
                }
            }
            for (what, msg) in &messages {
                let mut server = server.clone();
                let before = server.view();
                let sent = server.hear(S2, msg.clone());
                let case = format!("{part} in term 5 receives {what} from term 1");
                t.same(server.view(), before, format!("{case}: its state"));
                t.same(
                    server.timer_reset,
                    false,
                    format!("{case}: whether its election timer restarts"),
                );
                if let Msg::RequestVote(_) = msg {
                    let wanted = Some((S2, Term(5), false));
                    t.same(answer(&sent), wanted, format!("{case}: its reply (to, term, granted)"));
                }
            }
        }
    });
}

#[test]
fn a_heartbeat_makes_its_sender_the_leader() {
    grade("Figure 2", |t| {
        for (part, mut server) in parts(t) {
            if part == "a leader" {
                continue;
            }
            let voted = server.view().voted_for;
            let sender = if part == "a follower" { S3 } else { S2 };
            server.hear(sender, append(1, (0, 0), Vec::new(), 0));
            let view = server.view();
            let seen = (view.role, view.current_term, view.leader_id, view.voted_for);
            let wanted = (Role::Follower, Term(1), Some(sender), voted);
            t.same(
                seen,
                wanted,
                format!(
                    "{part} receives a heartbeat from its own term: its state (role, term, \
                     leader, vote)"
                ),
            );
            t.same(
                server.timer_reset,
                true,
                format!(
                    "{part} receives a heartbeat from its own term: whether its election timer \
                     restarts"
                ),
            );
            let mut outvoted = server.clone();
            outvoted.hear(S3, vote(1, true));
            let text = format!("{part} receives a heartbeat, and then a late vote: its role");
            t.same(outvoted.view().role, Role::Follower, text);
            let sent = server.hear(sender, request_vote(1, 0, 0));
            let yes = voted.is_none_or(|v| v == sender);
            t.same(
                answer(&sent),
                Some((sender, Term(1), yes)),
                "the reply to a vote request after a heartbeat from the same term (to, term, \
                 granted)",
            );
        }
    });
}
