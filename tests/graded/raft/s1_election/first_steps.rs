//! Small tests that pass before the stage is complete.

use super::*;

#[test]
fn a_new_server_waits_and_enters_a_later_term() {
    grade("Figure 2", |t| {
        let mut server = one(&THREE, &[]);
        t.check(server.waits_for(ELECTION), "a new server should start its election timer");
        t.same(server.view().membership, Membership::of(THREE), "the members in its view");
        server.hear(S2, append(5, (0, 0), Vec::new(), 0));
        server.hear(S3, append(3, (0, 0), Vec::new(), 0));
        t.same(server.view().current_term, Term(5), "the term after heartbeats from terms 5 and 3");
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
    });
}
