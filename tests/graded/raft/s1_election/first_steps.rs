//! Small tests that pass before the stage is complete.

use super::*;

#[test]
fn a_new_server_waits_and_enters_a_later_term() {
    grade("Figure 2", |t| {
        let mut server = one(&THREE, &[]);
        t.check(server.waits_for(ELECTION), "a new server should start its election timer");
        expect_random_timeout(t, &server, "at its boot");
        t.same(server.view().membership, Membership::of(THREE), "the members in its view");
        server.hear(S2, append(5, (0, 0), Vec::new(), 0));
        expect_random_timeout(t, &server, "after a heartbeat");
        server.hear(S3, append(3, (0, 0), Vec::new(), 0));
        t.same(server.view().current_term, Term(5), "the term after heartbeats from terms 5 and 3");

        server.hear(S3, matched(7, 0));
        let view = server.view();
        t.same(
            (view.role, view.current_term, view.leader_id),
            (Role::Follower, Term(7), None),
            "the state after a reply from term 7, whose leader is unknown (role, term, leader)",
        );

        let view = one(&THREE, &[1, 2]).view();
        t.same(terms(&view), vec![1, 2], "the log of a new server whose `initial_log` is [1, 2]");
        t.same(
            (view.role, view.current_term, view.voted_for, view.leader_id),
            (Role::Follower, Term(2), None, None),
            "the state of a new server whose log ends in term 2 (role, term, vote, leader)",
        );
    });
}

#[test]
fn a_timeout_starts_an_election() {
    grade("Figure 2", |t| {
        let mut server = one(&THREE, &[]);
        let sent = server.fire(ELECTION);
        let view = server.view();
        t.same(view.role, Role::Candidate, "the role after the first timeout");
        t.same(view.current_term, Term(1), "the term after the first timeout");
        for other in [S2, S3] {
            let is_asked = sent.iter().any(|(to, msg)| *to == other && is_request_vote(msg));
            t.check(is_asked, format!("S{} should be asked for its vote", other.0));
        }

        let mut server = one(&THREE, &[1, 1, 2]);
        server.hear(S3, append(4, (0, 0), Vec::new(), 0));
        let sent = server.fire(ELECTION);
        let request = sent.into_iter().find(|(to, _)| *to == S2).map(|(_, msg)| msg);
        let text = "the request of a candidate with the log [1, 1, 2] that was in term 4";
        t.same(request, Some(request_vote(5, 3, 2)), text);
        let view = server.view();
        t.same(
            (view.voted_for, view.leader_id),
            (Some(S1), None),
            "the state of the candidate S1 (vote, leader)",
        );
        t.check(server.timer_reset, "a candidate should restart its timer, in case nobody wins");
        expect_random_timeout(t, &server, "as a new candidate");
    });
}
