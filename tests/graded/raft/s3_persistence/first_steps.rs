//! Small tests that pass before the stage is complete.

use super::*;

/// A new server with an empty disk. It boots without reading the disk, because that comes later in
/// the stage.
fn new_server(servers: &[Addr]) -> One {
    let mut server = One::boot(S1, Config::of_stage(2, servers.iter().copied()));
    server.enter_stage(3);
    server
}

#[test]
fn a_vote_is_written_and_synced() {
    grade("G-I7 DurableVote", |t| {
        let mut server = new_server(&THREE);
        server.hear(S2, request_vote(1, 0, 0));
        t.check(!server.files.0.is_empty(), "S1 voted, so it should have written a file");
        t.check(server.syncs > 0, "S1 voted, so it should have synced its file");
    });
}

#[test]
fn new_entries_are_written_and_synced() {
    grade("G-I7 DurableVote", |t| {
        let mut server = new_server(&THREE);
        server.hear(S2, request_vote(1, 0, 0));
        let before = server.clone();
        server.hear(S2, append(1, (0, 0), entries(1, &[1, 1]), 0));
        t.check(server.files.0 != before.files.0, "S1 should have written its new entries");
        t.check(server.syncs > before.syncs, "S1 should have synced its new entries");
    });
}

#[test]
fn a_single_server_commits_what_its_disk_has() {
    grade("G-I13 Progress", |t| {
        let mut server = new_server(&[S1]);
        server.fire(ELECTION);
        server.ask(Op::Propose("a".into()));
        let text = "the only voter has saved its first entry. Its commit index";
        t.same(server.view().commit_index, Index(1), text);
    });
}
