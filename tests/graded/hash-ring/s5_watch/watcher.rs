//! Stage 5: the watcher, which uses blocking queries to keep its list of a service's instances up
//! to date, and tells its listeners when the list changes.

use super::*;

#[test]
fn a_watcher_follows_the_changes() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            w.run_for(ms(10));
            knows(w, &[], "no instance is registered");

            for (op, expected) in [
                (there(WEB1), &[WEB1][..]),
                (there(WEB2), &[WEB1, WEB2]),
                (report(WEB1, Report::Fail), &[WEB2]),
                (beat(WEB1), &[WEB1, WEB2]),
                (deregister(WEB2), &[WEB1]),
            ] {
                told(w, REGISTRY, op, Reply::Done, "the registry gets a request that changes web");
                w.run_for(ms(10));
                knows(w, expected, "the list has changed, and the watcher was waiting for this");
            }

            let before = asked(w);
            w.run_for(WAIT * 4);
            knows(w, &[WEB1], "nothing has changed for four time limits");
            let polls = asked(w) - before;
            w.expect(
                polls <= 5,
                format!(
                    "the time limit of a query is 800 ms, but the watcher has sent {polls} \
                     queries in 3,200 ms without a change"
                ),
            );
        });
    });
}

#[test]
fn a_registry_restarts_with_a_lower_index() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            stumbles_often(w);
            w.run_for(ms(10));
            knows(w, &[WEB1], "web-1 has registered, and the index has grown for a while");

            w.crash(REGISTRY);
            w.run_for(ms(20));
            w.restart(REGISTRY);
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers again");
            told(w, REGISTRY, there(WEB2), Reply::Done, "web-2 registers");
            w.run_for(POLL);
            knows(
                w,
                &[WEB1, WEB2],
                "the registry has restarted with a smaller index, and a time limit has passed",
            );
            hears_at_once(w, "and the index is smaller than before the restart");
        });
    });
}

#[test]
fn a_watcher_accepts_a_list_with_a_smaller_index() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            stumbles_often(w);
            w.run_for(ms(10));
            let listener = w.op(WATCHER, Op::Watch);

            // The registry restarts while the next query is in flight. No reply is lost, so the
            // smaller index is the only sign of the restart.
            w.hold(WATCHER, REGISTRY);
            told(
                w,
                REGISTRY,
                report(WEB1, Report::Fail),
                Reply::Done,
                "web-1 reports another failure",
            );
            told(w, REGISTRY, beat(WEB1), Reply::Done, "web-1 sends a good heartbeat");
            w.run_for(ms(10));
            w.crash(REGISTRY);
            w.restart(REGISTRY);
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers again");
            w.release(WATCHER, REGISTRY);
            w.run_for(ms(10));
            told(w, REGISTRY, there(WEB2), Reply::Done, "web-2 registers");

            // Let the reply with the smaller index arrive, but hold back the next query.
            w.hold(WATCHER, REGISTRY);
            w.run_for(WAIT + ms(100));
            knows(w, &[WEB1, WEB2], "the registry has sent a new list with a smaller index");
            let last = w.answers(listener).last().map(|result| names(&ids_of(result)));
            w.expect_eq(
                last.as_deref(),
                Some("web-1, web-2"),
                "the last list that the listener received, which had a smaller index but new \
                 content",
            );

            w.release(WATCHER, REGISTRY);
            w.run_for(POLL);
            knows(
                w,
                &[WEB1, WEB2],
                "the registry has restarted with a smaller index, and a time limit has passed",
            );
            hears_at_once(w, "and the watcher has received a smaller index");

            // The index drops again, but this time the same two instances are registered.
            let lists = w.answers(listener).len();
            w.hold(WATCHER, REGISTRY);
            told(
                w,
                REGISTRY,
                register(WEB3),
                Reply::Done,
                "web-3 registers and is critical at first",
            );
            w.run_for(ms(10));
            w.crash(REGISTRY);
            w.restart(REGISTRY);
            for addr in [WEB1, WEB2] {
                told(w, REGISTRY, there(addr), Reply::Done, "the instance registers again");
            }
            w.release(WATCHER, REGISTRY);
            w.run_for(POLL);
            hears(
                w,
                listener,
                lists,
                "only the index went back, and the content of the list is the same",
            );
        });
    });
}

#[test]
fn the_registry_goes_back_to_an_older_snapshot() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(with_snapshots(ms(100))), judged(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            w.run_for(ms(150));
            told(w, REGISTRY, there(WEB2), Reply::Done, "web-2 registers after the snapshot");
            w.run_for(ms(5));
            knows(w, &[WEB1, WEB2], "web-2 has registered");

            w.crash(REGISTRY);
            w.restart(REGISTRY);
            let (index, list) = now(w);
            w.expect_eq(
                list.len(),
                1,
                "the registry was restored from its snapshot, which contains only web-1: the \
                 number of instances",
            );

            w.run_for(POLL);
            knows(
                w,
                &[WEB1],
                "the registry was restored from an older snapshot, and a time limit has passed",
            );
            w.expect(
                watcher(w).index <= index,
                "the watcher uses an index that this registry has never sent",
            );
        });
    });
}

#[test]
fn two_lists_with_the_same_index() {
    grade("B-I7 WatchConvergence", |t| {
        // The restarted registry reaches the same index as before, with different instances.
        t.script(&watched(blocking()), judged(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            w.run_for(ms(10));
            let before = watcher(w).index;

            w.crash(REGISTRY);
            w.restart(REGISTRY);
            told(
                w,
                REGISTRY,
                there(WEB2),
                Reply::Done,
                "web-2 registers with the restarted registry",
            );
            let (index, _) = now(w);
            w.expect_eq(
                index,
                before,
                "this test needs the same index before and after the restart",
            );

            w.run_for(POLL);
            knows(
                w,
                &[WEB2],
                "the index is the same as before the restart, while the list is different",
            );
        });
    });
}

#[test]
fn a_watcher_accepts_an_empty_list() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            w.run_for(ms(10));

            w.crash(REGISTRY);
            w.restart(REGISTRY);
            w.run_for(POLL);
            knows(
                w,
                &[],
                "the registry has restarted without instances, and has sent an empty list",
            );
        });
    });
}

#[test]
fn the_pause_doubles_after_each_failure_up_to_a_limit() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), converging(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            w.run_for(ms(10));

            w.crash(REGISTRY);
            let mut last = w.now();
            let mut gaps = Vec::new();
            let mut sent = asked(w);
            while gaps.len() < 70 {
                let retried = w.run_until(ms(5_000), |w| asked(w) > sent);
                w.expect(
                    retried,
                    "a query has failed, but the watcher has not sent another one for 5 s",
                );
                gaps.push(w.now().since(last).as_millis() as u64);
                last = w.now();
                sent = asked(w);
                knows(
                    w,
                    &[WEB1],
                    "the registry does not answer, but the instances may still be running",
                );
            }

            // Apart from the pause, the gap between two queries is 900 ms: the time limit, another
            // sixteenth of it, and 50 ms of `patience`.
            let pauses: Vec<u64> = gaps[1..].iter().map(|gap| gap.saturating_sub(900)).collect();
            w.expect_eq(
                pauses[..6].to_vec(),
                vec![100, 200, 400, 400, 400, 400],
                "the pauses from the second failure on, in ms. The first pause should be 50 ms, \
                 doubling up to 400 ms",
            );
            let wrong_pause = pauses[2..].iter().find(|pause| **pause != 400);
            w.expect_eq(
                wrong_pause,
                None,
                "of 70 failures in a row, from the fourth on: the first pause that isn't 400 ms",
            );

            w.restart(REGISTRY);
            told(
                w,
                REGISTRY,
                there(WEB2),
                Reply::Done,
                "web-2 registers with the restarted registry",
            );
            w.run_for(POLL);
            knows(w, &[WEB2], "the registry answers again");
            w.expect_eq(watcher(w).failures, 0, "the number of failures in a row after a reply");
        });
    });
}

#[test]
fn a_watcher_without_a_list_pauses_too() {
    grade("B-I7 WatchConvergence", |t| {
        // Doubling 30 ms never lands exactly on the maximum of 100 ms.
        let cfg = WatcherConfig { backoff: ms(30), backoff_max: ms(100), ..watching() };
        let scene = with_registry(scene_of("A watcher that pauses"), blocking());
        let scene = scene.node(WATCHER, "watcher", "watcher", CastConfig::Watcher(cfg));
        t.script(&scene, (), |w| {
            w.cut_link(REGISTRY, WATCHER);
            w.crash(WATCHER);
            w.restart(WATCHER);

            let actual = pauses(w, 3);
            w.expect_eq(
                actual,
                vec![60, 100, 100],
                "the pauses of a watcher without a list after its second, third and fourth \
                 failure in a row, in ms. The first pause should be 30 ms, doubling up to 100 ms",
            );
        });

        the_pause_doubles_as_often_as_it_must(t);
    });
}

fn the_pause_doubles_as_often_as_it_must(t: &mut Test) {
    let cfg = WatcherConfig { backoff: ms(1), backoff_max: ms(1_000), ..watching() };
    let scene = with_registry(scene_of("A watcher that pauses"), blocking());
    t.script(&scene.node(WATCHER, "watcher", "watcher", CastConfig::Watcher(cfg)), (), |w| {
        told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
        w.run_for(SOON);
        let listener = w.op(WATCHER, Op::Watch);

        let actual = pauses(w, 11);
        w.expect_eq(
            actual,
            vec![1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1_000],
            "the pauses after eleven failures in a row, in ms. They should start at 1 ms and \
             double up to 1,000 ms",
        );
        hears(w, listener, 1, "the queries have failed, and the list is the same");
    });
}

#[test]
fn a_reply_ends_a_streak_of_failures() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), converging(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            w.run_for(ms(10));

            for before in
                ["there was no failure", "there were two failures and a reply with the same list"]
            {
                let message = format!(
                    "the pauses after two failures in a row, in ms, if {before} before them"
                );
                let actual = pauses(w, 2);
                w.expect_eq(actual, vec![50, 100], message);
            }
        });
    });
}

#[test]
fn a_watcher_accepts_a_different_list_with_the_same_index() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            w.run_for(ms(10));

            // While the next query is in flight, the registry restarts and reaches the same index
            // as before. No query fails, and the index doesn't reveal the restart either.
            w.hold(WATCHER, REGISTRY);
            told(w, REGISTRY, report(WEB1, Report::Fail), Reply::Done, "web-1 reports a failure");
            w.run_for(ms(10));
            let before = watcher(w).index;
            w.crash(REGISTRY);
            w.restart(REGISTRY);
            told(
                w,
                REGISTRY,
                there(WEB2),
                Reply::Done,
                "web-2 registers with the restarted registry",
            );
            told(
                w,
                REGISTRY,
                there(WEB3),
                Reply::Done,
                "web-3 registers with the restarted registry",
            );
            let (index, _) = now(w);
            w.expect_eq(
                index,
                before,
                "this test needs the same index before and after the restart",
            );

            w.release(WATCHER, REGISTRY);
            w.run_for(POLL);
            knows(w, &[WEB2, WEB3], "the reply has a different list with the same index as before");
        });
    });
}

#[test]
fn a_new_address_tag_or_weight_counts_as_a_change() {
    grade("B-I7 WatchConvergence", |t| {
        // We don't count wake-ups here, because an instance's view doesn't include its weight.
        t.script(&watched(blocking()), converging(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            w.run_for(ms(10));
            let listener = w.op(WATCHER, Op::Watch);

            let moved = Instance { port: 7, ..instance(WEB1) };
            let tagged = Instance { tags: vec!["v2".to_string()], ..moved.clone() };
            let heavy = Instance { weight: 3, ..tagged.clone() };
            for (nth, (instance, what)) in
                [(moved, "port"), (tagged, "tag"), (heavy, "weight")].into_iter().enumerate()
            {
                let message = format!("web-1 has a new {what}");
                told(w, REGISTRY, there_as(instance.clone()), Reply::Done, &message);
                w.run_for(SOON);
                hears(w, listener, nth + 2, &message);
                let received = w.answers(listener).last().map(|result| told_instances(result));
                w.expect_eq(
                    received,
                    Some(vec![instance]),
                    format!("{message}: the last list that the listener received"),
                );
            }
        });

        each_other_list_is_news_whatever_its_index(t);
    });
}

fn each_other_list_is_news_whatever_its_index(t: &mut Test) {
    t.script(&watched(blocking()), (), |w| {
        told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
        w.run_for(SOON);
        let listener = w.op(WATCHER, Op::Watch);

        w.hold(WATCHER, REGISTRY);
        told(w, REGISTRY, deregister(WEB1), Reply::Done, "web-1 deregisters");
        w.run_for(SOON);
        hears(w, listener, 2, "the first list contained web-1, and the second is empty");

        // The registry restarts and reaches the same index again before the next query arrives.
        w.crash(REGISTRY);
        w.restart(REGISTRY);
        told(w, REGISTRY, there(WEB2), Reply::Done, "web-2 registers");
        told(w, REGISTRY, there(WEB3), Reply::Done, "web-3 registers");
        w.release(WATCHER, REGISTRY);
        w.run_for(POLL);
        hears(
            w,
            listener,
            3,
            "the third list has the same index as the second, and different instances",
        );

        w.cut_link(REGISTRY, WATCHER);
        told(w, REGISTRY, deregister(WEB2), Reply::Done, "web-2 deregisters");
        w.run_for(SOON);
        w.heal_link(REGISTRY, WATCHER);
        w.run_for(POLL);
        hears(
            w,
            listener,
            4,
            "a query has failed, and the reply to the next one doesn't include web-2",
        );
    });
}

#[test]
fn listeners_are_only_notified_when_the_list_changes() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            let early = w.op(WATCHER, Op::Watch);
            w.run_for(ms(10));
            hears(w, early, 1, "the first list is empty");

            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            w.run_for(ms(10));
            let late = w.op(WATCHER, Op::Watch);
            hears(w, late, 1, "the listener subscribed when there was already a list");
            hears(w, early, 2, "the first list was empty, and the second contains web-1");

            w.run_for(WAIT * 5);
            hears(w, early, 2, "nothing has changed for five time limits");
            told(
                w,
                REGISTRY,
                report(WEB2, Report::Pass),
                Reply::Unknown,
                "web-2 is not registered",
            );

            // web-2 starts out critical, so the list of passing instances doesn't change.
            told(
                w,
                REGISTRY,
                register(WEB2),
                Reply::Done,
                "web-2 registers and is critical at first",
            );
            w.run_for(SOON);
            hears(w, early, 2, "only a critical instance has registered");

            told(w, REGISTRY, beat(WEB2), Reply::Done, "web-2 sends a heartbeat");
            w.run_for(SOON);
            hears(w, early, 3, "web-2 is passing");
            let last = w.answers(early).last().map(|result| names(&ids_of(result)));
            w.expect_eq(
                last.as_deref(),
                Some("web-1, web-2"),
                "the last list that the listener received",
            );

            w.crash(REGISTRY);
            w.restart(REGISTRY);
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers again");
            told(w, REGISTRY, there(WEB2), Reply::Done, "web-2 registers again");
            w.run_for(POLL);
            hears(
                w,
                early,
                3,
                "after the registry restarted, the same two instances are registered",
            );
        });
    });
}

#[test]
fn a_late_reply_to_an_earlier_query_is_ignored() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), converging(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            w.run_for(ms(10));
            let listener = w.op(WATCHER, Op::Watch);

            w.hold(REGISTRY, WATCHER);
            told(
                w,
                REGISTRY,
                there(WEB2),
                Reply::Done,
                "web-2 registers, and the reply to the watcher is delayed",
            );
            w.run_for(WAIT + ms(200));
            told(w, REGISTRY, deregister(WEB2), Reply::Done, "web-2 deregisters");

            let without_web2 = |msg: &Msg| match msg {
                Msg::Tell(_, Reply::Instances { list, .. }) => list.len() == 1,
                _ => false,
            };
            let has_newest_reply =
                |w: &Play| w.waiting().iter().any(|(_, _, msg)| without_web2(msg));
            let retried = w.run_until(ms(1_500), has_newest_reply);
            w.expect(
                retried,
                "the watcher hasn't had a reply for two time limits, but has not sent another \
                 query",
            );

            // The newest reply overtakes the others.
            w.deliver(REGISTRY, WATCHER, without_web2);
            w.release(REGISTRY, WATCHER);
            w.run_for(ms(10));
            knows(w, &[WEB1], "web-2 has left, and the replies that contain it are older");
            hears(w, listener, 1, "the list contains web-1, and nothing has changed since");
        });
    });
}
