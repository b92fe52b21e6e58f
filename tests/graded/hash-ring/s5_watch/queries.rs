//! Stage 5: blocking queries, which the registry holds until the service changes or the query's
//! time limit passes.

use super::*;

#[test]
fn a_query_without_an_index_is_answered_right_away() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            let (index, list) = now(w);
            w.expect(
                index > Index::NONE,
                "a service that was never registered has index 0, which is reserved for clients \
                 that have no index",
            );
            w.expect_eq(list, vec![], "no instance of web is registered: the list");

            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            let (later, list) = now(w);
            w.expect(later > index, "web-1 has registered, but the index of web has not grown");
            w.expect_eq(list.len(), 1, "web-1 is registered: the number of instances of web");
        });
    });
}

#[test]
fn a_query_waits_for_a_change() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            let query = waits(w, ms(60_000));
            w.run_for(ms(5_000));
            silent(w, query, "nothing has changed for 5 s, and the time limit is a minute");

            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            let index = answered(w, query, &[WEB1], "web-1 has registered");

            // A change that happens between two queries must not be missed.
            told(w, REGISTRY, there(WEB2), Reply::Done, "web-2 registers");
            let late = w.op(REGISTRY, health(index, ms(60_000)));
            w.run_for(ms(1));
            answered(w, late, &[WEB1, WEB2], "web-2 has registered since the query's index");
        });
    });
}

#[test]
fn a_query_is_answered_at_its_time_limit() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), WakeUps::of(REGISTRY, web()), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            let query = waits(w, ms(1_600));
            w.run_for(ms(1_590));
            silent(w, query, "the time limit is 1,600 ms");
            w.run_for(ms(120));
            answered(w, query, &[WEB1], "1,600 ms plus the longest random delay have passed");

            let (index, _) = now(w);
            let minutes = |minutes: u64| ms(minutes * 60_000);
            let query_with =
                |wait| Op::Ask(Request::Health { service: web(), passing: true, index, wait });
            let default = w.op(REGISTRY, query_with(None));

            // Force the next random duration to its maximum, by choosing one that's out of range.
            w.next_within(REGISTRY, &[minutes(60)]);
            let longest = w.op(REGISTRY, query_with(Some(minutes(1_000))));
            let start = w.now();

            w.run_for(minutes(5) - ms(10));
            silent(w, default, "the time limit is 5 minutes if the query doesn't specify one");
            w.run_for(minutes(5) / 16 + ms(20));
            answered(w, default, &[WEB1], "5 minutes plus the longest random delay have passed");

            w.run_for(minutes(10) + ms(30_000) - w.now().since(start));
            silent(
                w,
                longest,
                "the time limit is 10 minutes, and the random delay adds a sixteenth of that \
                 (37.5 s)",
            );
            w.run_for(ms(15_000));
            answered(w, longest, &[WEB1], "10 minutes plus the longest random delay have passed");
        });
    });
}

#[test]
fn a_change_to_another_service_doesnt_wake_a_query() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            let (before, _) = now(w);
            let query = waits(w, ms(60_000));

            for nth in 0..20 {
                told(w, REGISTRY, noise(nth), Reply::Done, "an instance of mail changes");
            }
            silent(w, query, "only mail has changed, 20 times");

            let second = w.op(REGISTRY, health(before, ms(60_000)));
            w.run_for(ms(1));
            silent(w, second, "only mail has changed since the query's index");
            told(w, REGISTRY, noise(20), Reply::Done, "an instance of mail changes");
            silent(w, second, "only mail has changed");
            w.cancel(second);

            told(w, REGISTRY, there(WEB2), Reply::Done, "web-2 registers");
            answered(w, query, &[WEB1, WEB2], "web-2 has registered");

            let (index, list) = now(w);
            let newest = list.iter().map(|known| known.modified).max().unwrap_or_default();
            w.expect_eq(
                index,
                newest,
                "web-2 registered last, so web should have the index of that change",
            );
        });
    });
}

#[test]
fn an_update_that_changes_nothing_doesnt_wake_a_query() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            let steady = CheckSpec { ttl: Some(ms(60_000)), initial: Status::Passing, ..check() };
            let same = || register_as(instance(WEB1), steady.clone());
            told(w, REGISTRY, same(), Reply::Done, "web-1 registers");
            let query = waits(w, ms(60_000));

            for _ in 0..5 {
                told(w, REGISTRY, beat(WEB1), Reply::Done, "a passing instance sends a heartbeat");
                told(w, REGISTRY, same(), Reply::Done, "web-1 registers again without a change");
                told(
                    w,
                    REGISTRY,
                    report(WEB1, Report::Fail),
                    Reply::Done,
                    "web-1 reports a failure, and it takes two to become critical",
                );
                told(w, REGISTRY, deregister(WEB2), Reply::Unknown, "web-2 was never registered");
            }
            silent(w, query, "no instance was registered or removed, and no status has changed");

            told(w, REGISTRY, beat(WEB1), Reply::Done, "web-1 sends a good heartbeat");
            told(
                w,
                REGISTRY,
                report(WEB1, Report::Fail),
                Reply::Done,
                "web-1 reports another failure",
            );
            silent(
                w,
                query,
                "the good heartbeat ended the streak of failures, so no status changed",
            );
        });
    });
}

#[test]
fn each_real_change_wakes_the_queries_for_the_service() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            let query = waits(w, ms(60_000));
            let tagged = Instance { tags: vec!["v2".to_string()], ..instance(WEB1) };
            told(w, REGISTRY, there_as(tagged), Reply::Done, "web-1 registers with another tag");
            answered(w, query, &[WEB1], "web-1 has a new tag");

            let query = waits(w, ms(60_000));
            told(w, REGISTRY, report(WEB1, Report::Warn), Reply::Done, "web-1 reports a problem");
            answered(w, query, &[], "web-1 is no longer passing");

            let query = waits(w, ms(60_000));
            told(w, REGISTRY, beat(WEB1), Reply::Done, "web-1 sends a good heartbeat");
            answered(w, query, &[WEB1], "web-1 is passing again");

            // Moving the instance to another service removes it from `web`.
            let query = waits(w, ms(60_000));
            let mail = Instance { service: Service::new("mail"), ..instance(WEB1) };
            told(w, REGISTRY, there_as(mail), Reply::Done, "web-1 registers for mail");
            answered(w, query, &[], "web-1 has left web and belongs to mail");

            let query = waits(w, ms(60_000));
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers for web again");
            answered(w, query, &[WEB1], "web-1 belongs to web again");

            // web-2 misses its heartbeats, and is eventually removed.
            told(w, REGISTRY, register(WEB2), Reply::Done, "web-2 registers");
            told(w, REGISTRY, beat(WEB2), Reply::Done, "web-2 sends a heartbeat");
            let query = waits(w, ms(60_000));
            w.run_for(TTL * 2);
            answered(w, query, &[WEB1], "web-2 has missed two heartbeats");

            let query = waits(w, ms(60_000));
            w.run_for(REAP + ms(10));
            answered(w, query, &[WEB1], "web-2 was removed, which is also a change to web");

            let query = waits(w, ms(60_000));
            told(w, REGISTRY, deregister(WEB1), Reply::Done, "web-1 deregisters");
            let index = answered(w, query, &[], "the last instance has left");
            let (current, _) = now(w);
            w.expect_eq(current, index, "the index of a service without instances");
        });
    });
}

#[test]
fn each_waiting_query_is_answered_once() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            let (index, _) = now(w);
            let queries: Vec<OpId> =
                (0..50).map(|_| w.op(REGISTRY, health(index, ms(60_000)))).collect();
            let canceled = queries[7];
            w.cancel(canceled);

            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            for query in queries.iter().filter(|query| **query != canceled) {
                answered(
                    w,
                    *query,
                    &[WEB1],
                    "web-1 has registered, and 49 queries are waiting for that",
                );
            }

            told(w, REGISTRY, there(WEB2), Reply::Done, "web-2 registers");
            let twice = queries.iter().filter(|query| w.answers(**query).len() > 1).count();
            w.expect_eq(twice, 0, "the number of queries that were answered twice");

            w.run_for(ms(10));
            let held = registry(w).held;
            w.expect_eq(
                held,
                1,
                "the number of waiting queries, which should be only the watcher's",
            );
        });
    });
}

#[test]
fn each_waiting_query_gets_its_own_reply() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), judged(), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            told(w, REGISTRY, there(WEB2), Reply::Done, "web-2 registers");
            told(w, REGISTRY, report(WEB2, Report::Fail), Reply::Done, "web-2 reports a failure");

            let (index, _) = now(w);
            let query_with = |passing| {
                let wait = Some(ms(60_000));
                Op::Ask(Request::Health { service: web(), passing, index, wait })
            };

            // The first query to arrive is for `mail`, which has no instances and never changes.
            let mail = w.op(REGISTRY, first_query("mail", 60_000));
            let queries = [false, true, false].map(|passing| w.op(REGISTRY, query_with(passing)));

            // One machine can have several queries waiting. Here, the watcher restarts and sends a
            // second one.
            w.run_for(ms(10));
            w.crash(WATCHER);
            w.restart(WATCHER);
            w.run_for(ms(20));

            let count_replies = |w: &Play| {
                let is_reply = |msg: &Msg| matches!(msg, Msg::Tell(_, Reply::Instances { .. }));
                w.count_sent(REGISTRY, WATCHER, is_reply)
            };
            let before = count_replies(w);
            told(w, REGISTRY, there(WEB3), Reply::Done, "web-3 registers");
            w.run_for(ms(0));
            let prefix = "web-3 has registered, and two queries from one node are waiting for \
                          that: the number of replies";
            w.expect_eq(count_replies(w) - before, 2, prefix);

            let all_instances = [WEB1, WEB2, WEB3];
            let healthy = [WEB1, WEB3];
            let prefix = "web-3 has registered, web-2 is critical, and the query was for";
            answered(w, queries[0], &all_instances, &format!("{prefix} all instances"));
            answered(w, queries[1], &healthy, &format!("{prefix} passing instances"));
            answered(w, queries[2], &all_instances, &format!("{prefix} all instances"));
            silent(w, mail, "the query was for mail, and only web has changed");
        });

        each_query_has_its_own_timer(t);
        a_query_that_does_not_wait_is_answered_as_it_asks(t);
    });
}

/// Returns a query that waits up to `wait` ms for the first change to `service`.
fn first_query(service: &str, wait: u64) -> Op {
    let service = Service::new(service);
    let wait = Some(ms(wait));
    Op::Ask(Request::Health { service, passing: true, index: Index::FIRST, wait })
}

fn each_query_has_its_own_timer(t: &mut Test) {
    t.script(&with_registry(scene_of("A registry"), blocking()), (), |w| {
        let [early, woken, late] = [("mail", 160), ("web", 60_000), ("mail", 480)]
            .map(|(service, wait)| w.op(REGISTRY, first_query(service, wait)));
        w.run_for(ms(200));
        answered(
            w,
            early,
            &[],
            "the time limit of 160 ms plus the longest random delay has passed",
        );

        // A fourth query arrives after the first was answered, while the other two are still
        // waiting.
        let last = w.op(REGISTRY, first_query("mail", 480));
        told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
        answered(w, woken, &[WEB1], "web-1 has registered");
        let timers =
            w.timers(REGISTRY).into_iter().filter(|timer| matches!(timer, Timer::Hold(_))).count();
        w.expect_eq(
            (registry(w).held, timers),
            (2, 2),
            "two of four queries were answered: (waiting queries, their timers)",
        );

        w.run_for(ms(270));
        silent(w, late, "this query has waited for 470 ms, and its time limit is 480 ms");
        w.run_for(ms(45));
        answered(w, late, &[], "the time limit of 480 ms plus the longest random delay has passed");
        silent(w, last, "this query has waited for 315 ms, and its time limit is 480 ms");
        w.run_for(ms(200));
        answered(w, last, &[], "the time limit of 480 ms plus the longest random delay has passed");
    });
}

fn a_query_that_does_not_wait_is_answered_as_it_asks(t: &mut Test) {
    t.script(&with_registry(scene_of("A registry"), blocking()), (), |w| {
        told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
        told(w, REGISTRY, register(WEB2), Reply::Done, "web-2 registers and is critical at first");

        let (current, _) = now(w);
        for (index, wait) in [(Index::NONE, 60_000), (Index::FIRST, 60_000), (current, 0)] {
            for (passing, expected) in [(true, &[WEB1][..]), (false, &[WEB1, WEB2])] {
                let service = web();
                let wait = Some(ms(wait));
                let request = Request::Health { service, passing, index, wait };
                let reason = format!("the index of web is {}, and {request:?} arrives", current.0);
                let query = w.op(REGISTRY, Op::Ask(request));
                w.run_for(ms(1));
                answered(w, query, expected, &reason);
            }
        }
    });
}

#[test]
fn queries_that_start_together_do_not_end_together() {
    grade("B-I7 WatchConvergence", |t| {
        t.script(&watched(blocking()), WakeUps::of(REGISTRY, web()), |w| {
            told(w, REGISTRY, there(WEB1), Reply::Done, "web-1 registers");
            let (index, _) = now(w);

            // Choose the next four random durations. The last is out of range, so it's clamped to
            // the maximum.
            w.next_within(REGISTRY, &[ms(1_605), ms(1_640), ms(1_699), ms(3_600_000)]);
            let queries: Vec<OpId> =
                (0..4).map(|_| w.op(REGISTRY, health(index, ms(1_600)))).collect();

            let count_replies =
                |w: &Play| queries.iter().filter(|query| w.answer(**query).is_some()).count();
            let mut actual = vec![count_replies(w)];
            for step in [ms(1_604), ms(16), ms(40), ms(50)] {
                w.run_for(step);
                actual.push(count_replies(w));
            }
            w.expect_eq(
                actual,
                vec![0, 0, 1, 2, 4],
                "four queries have a time limit of 1,600 ms, and the random delays are 5, 40, 99 \
                 and 100 ms: the number of replies at 0, 1,604, 1,620, 1,660 and 1,710 ms",
            );
        });
    });
}
