//! Torn records, damaged records and failed syncs.

use super::*;

#[test]
fn a_torn_record_is_removed_for_good() {
    grade("G-I7 DurableVote", |t| {
        for whole in 0..=2 {
            for torn in [0, 1, 5, 9, 12, usize::MAX] {
                t.script(&manual(3, &THREE), Safety::default(), |w| {
                    elect(w, S1);
                    w.isolate(S3);
                    propose(w, S1, "first");
                    beat(w, S1);
                    // Only part of what S2 hasn't acknowledged yet makes it to disk.
                    w.slow_sync(S2);
                    for text in ["second entry", "third entry"] {
                        propose(w, S1, text);
                    }
                    w.run_for(MOMENT);
                    w.crash_keeping(S2, |_| Kept { whole, torn });
                    w.restart(S2);
                    let seen = commands(&see(w, S2));
                    w.expect(
                        seen.first().is_some_and(|c| c == "first"),
                        "S2's log is missing an entry that was synced before the crash",
                    );
                    for text in ["fourth", "fifth"] {
                        propose(w, S1, text);
                    }
                    beat(w, S1);
                    let wanted = commands(&see(w, S1));
                    all_agree(w, S1, &[S2]);
                    w.crash(S2);
                    w.restart(S2);
                    w.same(commands(&see(w, S2)), wanted, "S2's log after the next crash");
                });
            }
        }
    });
}

#[test]
fn a_damaged_record_stops_the_server() {
    grade("G-I7 DurableVote", |t| {
        let cfg = Config::of_stage(3, [S1]);
        let mut server = One::boot(S1, cfg.clone());
        server.fire(ELECTION);
        let mut before = Vec::new();
        for text in ["first entry", "second entry", "third entry"] {
            before.push((text, server.files.clone()));
            server.ask(Op::Propose(text.into()));
        }
        let again = One::boot_from(S1, cfg.clone(), server.files.clone()).view();
        t.same(commands(&again), commands(&server.view()), "the log after a restart");
        for (text, before) in before {
            let place = |b: &[u8]| b.windows(text.len()).position(|w| w == text.as_bytes());
            let found = server.files.0.iter().find_map(|(name, b)| Some((name.clone(), place(b)?)));
            t.check(found.is_some(), "an acknowledged command isn't in any file");
            let Some((name, at)) = found else { return };
            let mut files = server.files.clone();
            if let Some(bytes) = files.0.get_mut(&name) {
                std::sync::Arc::make_mut(bytes)[at] ^= 1;
            }
            // The record may have been acknowledged, so continuing without it would break that
            // promise.
            let said = t.must_panic(|| One::boot_from(S1, cfg.clone(), files));
            let case = format!("the record of {text:?} is damaged, and the server stops");
            t.check(
                said.contains(&name),
                format!("{case}, but its message does not name the file {name:?}: {said}"),
            );
            let begins = before.0.get(&name).map_or(0, |bytes| bytes.len());
            t.check(
                names_one_of(&said, begins..=at),
                format!(
                    "{case}, but its message does not name {begins}, the byte at which the record \
                     starts: {said}"
                ),
            );
        }
        what_follows_a_torn_record_is_read(t);
    });
}

/// Whether `text` contains a number in `range`. An exact number would depend on how many records a
/// design writes for one entry.
fn names_one_of(text: &str, range: std::ops::RangeInclusive<usize>) -> bool {
    let numbers = text.split(|c: char| !c.is_ascii_digit());
    numbers.filter_map(|digits| digits.parse().ok()).any(|number| range.contains(&number))
}

/// A crash tears the record that is being written, the first or the second one of the log. The
/// server restarts, writes another record, and restarts again.
fn what_follows_a_torn_record_is_read(t: &mut sim::Test) {
    let cfg = Config::of_stage(3, [S1]);
    let mut server = One::boot(S1, cfg.clone());
    server.fire(ELECTION);
    for whole in 0..2 {
        let before = server.files.clone();
        server.ask(Op::Propose("old entry".into()));
        for torn in [1, 9, 12] {
            let mut files = server.files.clone();
            for (name, bytes) in &mut files.0 {
                let len = before.0.get(name).map_or(0, |bytes| bytes.len());
                if bytes.len() > len {
                    std::sync::Arc::make_mut(bytes).truncate(len + torn);
                }
            }
            let case = format!(
                "the log file has {whole} complete records and {torn} bytes of the next one"
            );
            let mut wanted = vec!["old entry".to_string(); whole];
            let mut again = One::boot_from(S1, cfg.clone(), files);
            t.same(commands(&again.view()), wanted.clone(), format!("{case}: the log"));
            let told = again.notes.iter().any(|note| names_one_of(note, 1..=torn));
            t.check(
                told,
                format!(
                    "{case}, but no note says how many bytes were removed; the notes are {:?}",
                    again.notes
                ),
            );
            let text = format!("{case}, but the view's `dropped_bytes` is 0 after the boot");
            t.check(again.view().dropped_bytes > 0, text);
            again.fire(ELECTION);
            again.ask(Op::Propose("new".into()));
            wanted.push("new".into());
            let last = One::boot_from(S1, cfg.clone(), again.files.clone()).view();
            let text =
                format!("{case}, then a new entry was written: the log after the next restart");
            t.same(commands(&last), wanted, text);
        }
    }
}

#[test]
fn a_late_confirmation_from_the_disk_does_not_count() {
    grade("G-I6 Monotonic", |t| {
        t.script(&manual(3, &THREE), MatchIndex::default(), |w| {
            elect(w, S1);
            w.isolate(S1);
            // S1's disk has synced x and y, but the message that S1 sends itself about that is
            // delayed.
            w.hold(S1, S1);
            propose(w, S1, "x");
            propose(w, S1, "y");
            w.run_for(MOMENT);
            elect(w, S2);
            propose(w, S2, "z");
            beat(w, S2);
            w.heal();
            beat(w, S2);
            catches_up(
                w,
                commands(&see(w, S1)),
                vec!["z".to_string()],
                "S1's log after S2 was the leader",
            );
            elect(w, S1);
            while w.waiting().iter().any(|(from, to, _)| (*from, *to) == (S1, S1)) {
                w.deliver(S1, S1, any);
            }
            w.same(
                see(w, S1).last_index(),
                Index(1),
                "S1's last index after a late confirmation from its disk",
            );
        });
        // When this message arrives, the log may have the same length again, with other entries.
        let mut leader = One::boot(S1, Config::of_stage(3, THREE));
        leader.fire(ELECTION);
        leader.hear(S2, vote(1, true));
        leader.slow_disk = true;
        for text in ["x", "y"] {
            leader.ask(Op::Propose(text.into()));
        }
        leader.hear(S2, append(2, (0, 0), entries(1, &[2]), 0));
        leader.fire(ELECTION);
        leader.hear(S2, vote(3, true));
        let (_, asked) = leader.ask(Op::Propose("new".into()));
        leader.hear(S2, answer_to(&asked, 3, 2));
        while leader.behind_sync().is_some_and(|msg| msg.term().0 < 3) {
            leader.disk_is_ready();
            let text = "S1's commit index when its disk has confirmed x and y from term 1, and \
                 only S2 has entry 2 from term 3";
            t.same(leader.view().commit_index, Index(0), text);
        }
        let text = "S1's commit index when only S2 has entry 2 on its disk";
        t.same(leader.view().commit_index, Index(0), text);
        leader.disk_catches_up();
        t.same(
            leader.view().commit_index,
            Index(2),
            "S1's commit index, when its disk has confirmed entry 2 too",
        );
    });
}

#[test]
fn a_failed_sync_is_not_repeated() {
    grade("G-I7 DurableVote", |t| {
        for skip in 0..3 {
            t.script(&manual(3, &THREE), Safety::default(), |w| {
                elect(w, S1);
                w.isolate(S3);
                for n in 0..skip {
                    propose(w, S1, &format!("{n}"));
                    beat(w, S1);
                }
                w.fail_next_sync(S2);
                propose(w, S1, "lost by the disk");
                beat(w, S1);
                reboot(w, S2);
                beat(w, S1);
                w.crash(S1);
                w.heal();
                lead_on(w, S2);
                propose(w, S2, "last");
                beat(w, S2);
                all_agree(w, S2, &[S2, S3]);
            });
        }
    });
}
