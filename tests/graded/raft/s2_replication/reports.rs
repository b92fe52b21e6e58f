//! What one server reports to its state machine. Another test calls these checks.

use super::*;
use dist_raft::Raft;

/// Takes the reports so far, checks that they all went to `watch`, and returns them.
#[track_caller]
fn take_reports(t: &mut sim::Test, server: &mut Alone<Raft>, watch: u64) -> Vec<Ret> {
    let told = std::mem::take(&mut server.told);
    t.check(told.iter().all(|(to, _)| *to == watch), "a report went to a Watch that was replaced");
    told.into_iter().map(|(_, ret)| ret).collect()
}

pub fn each_entry_is_reported_before_the_role(t: &mut sim::Test) {
    let mut log = entries(1, &[1, 1, 2, 2]);
    log[1].payload = Payload::Empty;
    let committed = |index, term, command: Option<&str>| Ret::Committed {
        index: Index(index),
        term: Term(term),
        command: command.map(Into::into),
    };
    let wanted = vec![
        committed(1, 1, Some("e1.1")),
        committed(2, 1, None),
        committed(3, 2, Some("e3.2")),
        Ret::Role { leader: Some(S1), term: Term(3), mine: false },
    ];

    let mut server: Alone<Raft> = Alone::boot(S2, Config::of_stage(2, THREE));
    let (watch, _) = server.ask(Op::Watch);
    server.told.clear();
    server.hear(S1, append(3, (0, 0), log, 3));
    let text = "a new leader's request commits three entries, and entry 2 has no command. Each \
         gets a report, and then the role does. The reports";
    let seen = take_reports(t, &mut server, watch);
    t.same(seen, wanted.clone(), text);
    t.same(
        server.view().last_applied,
        Index(3),
        "`last_applied` after three entries were reported",
    );

    let (watch, _) = server.ask(Op::Watch);
    let seen = take_reports(t, &mut server, watch);
    t.same(seen, wanted, "a new Watch starts again at entry 1 and the current role. Its reports");

    server.hear(S1, append(3, (4, 2), Vec::new(), 4));
    let seen = take_reports(t, &mut server, watch);
    t.same(seen, vec![committed(4, 2, Some("e4.2"))], "the reports when entry 4 is committed too");

    server.hear(S3, vote(4, false));
    let seen = take_reports(t, &mut server, watch);
    let wanted = vec![Ret::Role { leader: None, term: Term(4), mine: false }];
    t.same(seen, wanted, "the reports when the server enters term 4, whose leader is unknown");
}
