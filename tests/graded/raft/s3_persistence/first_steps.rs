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
        t.check(!server.has_sent_early, "S1 sent its vote before that vote was written and synced");

        let before = server.files.clone();
        server.hear(S3, vote(2, false));
        t.check(server.files.0 != before.0, "S1 entered term 2, so it should have saved that term");
        let before = server.files.clone();
        server.hear(S3, request_vote(2, 0, 0));
        t.check(
            server.files.0 != before.0,
            "S1 voted in term 2, so it should have saved that vote",
        );

        let before = server.files.clone();
        server.fire(ELECTION);
        let is_saved = server.files.0 != before.0 && !server.has_sent_early;
        t.check(is_saved, "S1 asked for votes before its own vote was written and synced");

        let mut diskless = One::boot(S1, Config::of_stage(2, THREE));
        diskless.hear(S2, request_vote(1, 0, 0));
        t.check(diskless.files.0.is_empty(), "S1 wrote a file, although `durable` isn't set");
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
        t.check(
            !server.has_sent_early,
            "S1 replied before its new entries were written and synced",
        );

        // If every entry needed its own sync, the reply might take longer than an election timeout.
        let before = server.clone();
        server.hear(S2, append(1, (2, 1), entries(3, &[1; 20]), 0));
        let syncs = server.syncs - before.syncs;
        t.check(
            syncs < 20,
            format!("a request with 20 entries caused {syncs} syncs, but one is enough"),
        );
        let text =
            "S1 should append new entries to their file. Rewriting it gets slower with every entry";
        t.check(server.appends > before.appends, text);

        server.hear(S3, append(2, (0, 0), Vec::new(), 0));
        let before = server.syncs;
        server.hear(S3, append(2, (1, 1), entries(2, &[2]), 0));
        let is_saved = server.syncs > before && !server.has_sent_early;
        t.check(is_saved, "S1 replaced some entries, and replied before the new one was synced");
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
