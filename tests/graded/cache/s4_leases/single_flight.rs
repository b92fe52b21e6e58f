//! Leased reads and single flight, as async tasks.

use super::*;

#[test]
fn read_through_fetches_the_row_and_fills_the_cache() {
    grade("C-I3 HerdBound", |t| {
        Clockwork::run(|clock| {
            let (cache, key, loads) = (NearCache::new(leases()), key(), Loads::default());
            let load = |version| loads.load(Version(version), ms(50));
            let reader = |v| Task::new(read_through(&cache, &key, STEP, load(v)));
            let mut tasks = [reader(1), reader(2), reader(3)];
            t.check(settle(&mut tasks), "a waiting task keeps waking itself up");
            clock.pass(STEP / 2);
            settle(&mut tasks);
            t.check_eq(
                cache.looks(),
                3,
                "the number of requests to the cache by three tasks, after half a pause",
            );
            for _ in 0..6 {
                clock.pass(STEP);
                settle(&mut tasks);
            }
            for task in tasks {
                let text = "the result of a task when the first one fetches for 50 ms, and the others ask again every 10 ms";
                t.check_eq(task.answer.and_then(Result::ok), Some(Version(1)), text);
            }
            t.check_eq(loads.begun(), 1, "the number of fetches");
            t.check_eq(
                cache.look(&key),
                Look::Hit(Version(1)),
                "the cache's reply after the fetch",
            );
            let mut late = reader(4);
            late.rest();
            let seen = late.answer.and_then(Result::ok);
            t.check_eq(
                seen,
                Some(Version(1)),
                "the result of a task that starts when the cache has a copy",
            );

            cache.delete(&key);
            clock.pass(INTERVAL);
            let mut tasks = [reader(5), reader(6)];
            settle(&mut tasks);
            for _ in 0..6 {
                clock.pass(STEP);
                settle(&mut tasks);
            }
            for task in tasks {
                let text =
                    "the result of a task after v1 was deleted, and the first task has fetched v5";
                t.check_eq(task.answer.and_then(Result::ok), Some(Version(5)), text);
            }
        });
    });
}

#[test]
fn read_through_copes_with_dropped_readers_and_rejected_fills() {
    grade("C-I3 HerdBound", |t| {
        Clockwork::run(|clock| {
            let (cache, key, loads) = (NearCache::new(leases()), key(), Loads::default());
            let load = |version| loads.load(Version(version), ms(50));
            let reader = |v| Task::new(read_through(&cache, &key, STEP, load(v)));
            let mut tasks = [reader(1), reader(2)];
            settle(&mut tasks);
            tasks[0].cancel();
            for _ in 0..24 {
                clock.pass(STEP);
                settle(&mut tasks);
            }
            cache.delete(&key);
            clock.pass(STEP);
            settle(&mut tasks);
            let seen = tasks[1].answer.take().and_then(Result::ok);
            let text = "the result 250 ms after the task with the token was dropped, when the cache rejects the fill";
            t.check_eq(seen, Some(Version(2)), text);

            clock.pass(INTERVAL);
            let slow = INTERVAL + STEP;
            let mut last =
                [Task::new(read_through(&cache, &key, STEP, loads.load(Version(2), slow)))];
            settle(&mut last);
            cache.delete(&key);
            clock.pass(slow);
            settle(&mut last);
            let seen = last[0].answer.take().and_then(Result::ok);
            t.check_eq(
                seen,
                Some(Version(2)),
                "the result of a load of 210 ms, when the cache rejects the fill",
            );
            let text =
                "a task that already had the row asked the cache again and took the next token";
            t.check(token(cache.look(&key)).is_some(), text);

            clock.pass(INTERVAL);
            let mut tasks = [reader(3), reader(4)];
            settle(&mut tasks);
            cache.goes_down();
            clock.pass(ms(50));
            settle(&mut tasks);
            let seen = tasks[0].answer.take().and_then(Result::ok);
            t.check_eq(
                seen,
                Some(Version(3)),
                "the result of a load when the cache cannot be reached",
            );
            let told = matches!(tasks[1].answer, Some(Err(_)));
            t.check(told, "the cache cannot be reached, but the reader didn't get an error");

            // The cache issues one token every 10 s, and the task that gets it is dropped.
            let (cache, loads) = (NearCache::new(LeaseConfig::default()), Loads::default());
            let load = |version| loads.load(Version(version), ms(50));
            let reader = |v| Task::new(read_through(&cache, &key, STEP, load(v)));
            let mut tasks = [reader(5), reader(6)];
            settle(&mut tasks);
            tasks[0].cancel();
            for _ in 0..990 {
                clock.pass(STEP);
                settle(&mut tasks);
            }
            let text = "the number of loads in 9.9 s, during which the cache handed out one token";
            t.check_eq(loads.begun(), 1, text);
            for _ in 0..20 {
                clock.pass(STEP);
                settle(&mut tasks);
            }
            let seen = tasks[1].answer.take().and_then(Result::ok);
            t.check_eq(seen, Some(Version(6)), "the result after 10 s, when there is a new token");
        });
        a_task_asks_again_after_each_pause(t);
    });
}

fn a_task_asks_again_after_each_pause(t: &mut Test) {
    Clockwork::run(|clock| {
        let (cache, key, loads) = (NearCache::new(leases()), key(), Loads::default());
        cache.look(&key);
        let mut task = Task::new(read_through(&cache, &key, STEP, loads.load(Version(1), STEP)));
        for passed in 0..100 {
            task.rest();
            let text = format!(
                "the number of requests to the cache after {passed} ms, by a task without a token that pauses for 10 ms"
            );
            t.check_eq(cache.looks(), 1 + passed / 10, text);
            clock.pass(ms(1));
        }
    });
}

#[test]
fn many_tasks_share_one_load() {
    grade("C-I3 HerdBound", |t| {
        Clockwork::run(|clock| {
            let (flight, loads) = (SingleFlight::new(ms(100)), Loads::default());
            let (key, other) = (key(), key_of("other"));
            let task = |key, value, time| Task::new(flight.run(key, loads.load(value, ms(time))));
            let mut tasks: Vec<_> = (0..50).map(|n| task(&key, n, 100)).collect();
            tasks.push(task(&other, 50, 10));
            t.check(settle(&mut tasks), "a waiting task keeps waking itself up");
            clock.pass(ms(10));
            settle(&mut tasks);
            let seen = tasks.pop().and_then(|task| task.answer);
            t.check_eq(seen, Some(Ok(50)), "the result for another key");
            clock.pass(ms(90));
            settle(&mut tasks);
            for task in tasks {
                t.check_eq(
                    task.answer,
                    Some(Ok(0)),
                    "the result of a task when the value 0 is ready exactly at its timeout",
                );
            }
            t.check_eq(loads.begun(), 2, "the number of loads for two keys");
            // With this many keys, a solution that breaks the tie at random fails for at least one.
            let keys: Vec<_> = (0..64).map(|n| key_of(&format!("row-{n}"))).collect();
            let mut tasks: Vec<_> = keys.iter().map(|key| task(key, 1, 100)).collect();
            settle(&mut tasks);
            clock.pass(ms(100));
            settle(&mut tasks);
            let loaded = tasks.iter().filter(|task| task.answer == Some(Ok(1))).count();
            t.check_eq(
                loaded,
                64,
                "how many of 64 tasks get their value, when it's ready exactly at their timeout",
            );
            let mut next = [task(&key, 7, 0)];
            settle(&mut next);
            t.check_eq(
                next[0].answer,
                Some(Ok(7)),
                "the result of a task that starts after the flight has ended",
            );
        });
    });
}

#[test]
fn a_waiting_task_doesnt_load_or_give_up_early() {
    grade("C-I3 HerdBound", |t| {
        Clockwork::run(|clock| {
            let (flight, loads, key) = (SingleFlight::new(ms(100)), Loads::default(), key());
            let task = |value| Task::new(flight.run(&key, loads.load(value, ms(90))));
            let mut tasks = vec![task(0)];
            settle(&mut tasks);
            // Time passes in small steps, so that a task that wakes up too early acts before the
            // value is ready.
            for passed in 1..=8 {
                tasks.push(task(passed));
                settle(&mut tasks);
                clock.pass(ms(10));
                settle(&mut tasks);
                let when = format!("{passed}0 ms into a 90 ms load, with a timeout of 100 ms");
                let done = tasks.iter().filter(|task| task.answer.is_some()).count();
                t.check_eq(
                    done,
                    0,
                    format!("the number of tasks that have stopped waiting {when}"),
                );
                t.check_eq(loads.begun(), 1, format!("the number of loads {when}"));
            }
            clock.pass(ms(10));
            settle(&mut tasks);
            for task in tasks {
                t.check_eq(
                    task.answer,
                    Some(Ok(0)),
                    "the result of a task after the first one has loaded 0",
                );
            }
        });
        a_waiting_task_leaves_unnoticed(t);
    });
}

fn a_waiting_task_leaves_unnoticed(t: &mut Test) {
    Clockwork::run(|clock| {
        let (flight, loads, key) = (SingleFlight::new(ms(100)), Loads::default(), key());
        let task = |value| Task::new(flight.run(&key, loads.load(value, ms(20))));
        let mut tasks = vec![task(1), task(2), task(3)];
        settle(&mut tasks);
        tasks.remove(1).cancel();
        tasks.push(task(4));
        settle(&mut tasks);
        clock.pass(ms(20));
        settle(&mut tasks);
        let why = "a waiting task was dropped while 1 was being loaded, and another task arrived";
        let seen: Vec<_> = tasks.into_iter().map(|task| task.answer).collect();
        t.check_eq(seen, vec![Some(Ok(1)); 3], format!("{why}: the results"));
        t.check_eq(loads.begun(), 1, format!("{why}: the number of loads"));
    });
}

#[test]
fn after_a_change_a_new_task_needs_a_new_load() {
    grade("C-I1 QuiescentCoherence", |t| {
        Clockwork::run(|clock| {
            let (flight, loads, key) = (SingleFlight::new(ms(100)), Loads::default(), key());
            let task = |value, time| Task::new(flight.run(&key, loads.load(value, ms(time))));
            let mut tasks = vec![task(1, 20), task(0, 20)];
            settle(&mut tasks);
            flight.forget(&key);
            tasks.push(task(2, 40));
            settle(&mut tasks);
            clock.pass(ms(20));
            settle(&mut tasks);
            tasks.push(task(3, 40));
            settle(&mut tasks);
            clock.pass(ms(20));
            settle(&mut tasks);
            let seen: Vec<_> = tasks.into_iter().map(|task| task.answer).collect();
            let wanted = [1, 1, 2, 2].map(|value| Some(Ok(value)));
            t.check_eq(
                seen,
                wanted.to_vec(),
                "the results of four tasks: two started before the change, and two after it",
            );
        });
        the_end_of_an_old_leader_leaves_the_new_flight_alone(t);
    });
}

fn the_end_of_an_old_leader_leaves_the_new_flight_alone(t: &mut Test) {
    for panics in [false, true] {
        Clockwork::run(|clock| {
            let (flight, loads, key) = (SingleFlight::new(ms(100)), Loads::default(), key());
            let mut old = Task::new(flight.run(&key, loads.panic()));
            old.rest();
            flight.forget(&key);
            let task = |value| Task::new(flight.run(&key, loads.load(value, ms(40))));
            let mut tasks = vec![task(1), task(2)];
            settle(&mut tasks);
            clock.pass(ms(10));
            if panics {
                t.must_panic(|| old.go());
            }
            old.cancel();
            tasks.push(task(3));
            settle(&mut tasks);
            clock.pass(ms(30));
            settle(&mut tasks);
            let how = if panics { "panicked" } else { "was dropped" };
            let text = format!(
                "the results of three tasks that started after `forget`, when the old leader {how}"
            );
            let seen: Vec<_> = tasks.into_iter().map(|task| task.answer).collect();
            t.check_eq(seen, vec![Some(Ok(1)); 3], text);
        });
    }
}

#[test]
fn a_dropped_leader_doesnt_block_the_other_tasks() {
    grade("C-I3 HerdBound", |t| {
        Clockwork::run(|clock| {
            let (flight, loads, key) = (SingleFlight::new(ms(100)), Loads::default(), key());
            let task = |value| Task::new(flight.run(&key, loads.load(value, ms(20))));
            let mut tasks = [1, 2, 3, 4, 5].map(task);
            settle(&mut tasks);
            clock.pass(ms(10));
            // The second task may already know that it is the leader now.
            tasks[0].cancel();
            tasks[1].cancel();
            settle(&mut tasks);
            t.check_eq(loads.begun(), 2, "the number of loads after the leader was dropped");
            clock.pass(ms(20));
            settle(&mut tasks);
            let [_, _, answers @ ..] = tasks.map(|task| task.answer);
            let told = answers[0].is_some_and(|answer| answer.is_ok());
            let text = format!(
                "two tasks were dropped 20 ms ago, and the others should all have the same value, but they have {answers:?}"
            );
            t.check(told && answers.iter().all(|answer| *answer == answers[0]), text);

            // Eight leaders in a row are dropped, and then one of the waiting tasks.
            let mut tasks: Vec<_> = (0..11).map(task).collect();
            settle(&mut tasks);
            for gone in 0..8 {
                clock.pass(ms(5));
                tasks[gone].cancel();
                settle(&mut tasks);
            }
            tasks[9].cancel();
            for _ in 0..2 {
                settle(&mut tasks);
                clock.pass(ms(20));
            }
            settle(&mut tasks);
            let left = [&tasks[8], &tasks[10]].map(|task| task.answer);
            let told = left.iter().all(|answer| matches!(answer, Some(Ok(_))));
            let text = "nine of eleven tasks were dropped, and the other two started 80 ms ago with a timeout of 100 ms";
            t.check(told, format!("{text}. They should have a value, but they have {left:?}"));
        });
    });
}

#[test]
fn all_waiting_tasks_find_out_about_a_panic() {
    grade("C-I3 HerdBound", |t| {
        Clockwork::run(|clock| {
            let (flight, loads, key) = (SingleFlight::new(ms(100)), Loads::default(), key());
            let mut first = Task::new(flight.run(&key, loads.panic()));
            first.rest();
            let task = |value| Task::new(flight.run(&key, loads.load(value, ms(0))));
            let mut tasks = [1, 2, 3].map(task);
            settle(&mut tasks);
            let mut gone = task(4);
            gone.rest();
            gone.cancel();
            clock.pass(ms(10));
            t.must_panic(|| first.go());
            settle(&mut tasks);
            for task in tasks {
                let text = "the result of a task when the load it was waiting for panicked";
                t.check_eq(task.answer, Some(Err(FlightError::Panicked)), text);
            }
            let mut next = [task(7)];
            settle(&mut next);
            t.check_eq(next[0].answer, Some(Ok(7)), "the result of the next task after a panic");
        });
    });
}

#[test]
fn a_task_never_waits_past_its_timeout() {
    grade("C-I3 HerdBound", |t| {
        Clockwork::run(|clock| {
            let (flight, loads, key) = (SingleFlight::new(ms(100)), Loads::default(), key());
            let task = |value, time| Task::new(flight.run(&key, loads.load(value, ms(time))));
            let mut tasks = vec![task(1, 1_000)];
            for (value, time) in [(2, 1_000), (3, 20)] {
                settle(&mut tasks);
                clock.pass(ms(40));
                tasks.push(task(value, time));
            }
            // At 100 ms, one of the others becomes the leader. If it is the second, the third
            // follows at 140 ms, and has its value at 160 ms.
            for _ in 0..10 {
                settle(&mut tasks);
                clock.pass(ms(10));
            }
            let seen: Vec<_> = tasks.into_iter().map(|task| task.answer).collect();
            let late = Some(Err(FlightError::TimedOut));
            let text = "the results after 180 ms of two tasks whose loads take a second, and of one that started at 80 ms";
            // Either task may take over at 100 ms. If it is the third, the second gets its value.
            let second = seen[1].filter(|answer| *answer == Ok(3)).or(late);
            t.check_eq(seen, vec![late, second, Some(Ok(3))], text);

            let slow = Loads::default();
            let task = |_| Task::new(flight.run(&key, slow.load(0, ms(1_000))));
            let mut tasks: Vec<_> = (0..50).map(task).collect();
            settle(&mut tasks);
            clock.pass(ms(100));
            settle(&mut tasks);
            let told = tasks.iter().filter(|task| task.answer == late).count();
            t.check_eq(told, 50, "how many of fifty tasks time out 100 ms after they started");
            let text = "the number of loads that fifty tasks start, when they all time out at the same moment";
            t.check_eq(slow.begun(), 1, text);

            // A leader can stop without being dropped, because its owner is busy with something
            // else.
            let mut idle = task(0);
            idle.rest();
            let mut tasks = [task(1), task(2)];
            settle(&mut tasks);
            clock.pass(ms(100));
            settle(&mut tasks);
            for task in tasks {
                let text =
                    "the result of a task after 100 ms, when the leader is no longer being polled";
                t.check_eq(task.answer, late, text);
            }
        });
        patience_goes_on_when_the_leader_changes(t);
        without_patience_only_a_ready_value_counts(t);
        a_task_takes_over_at_any_moment_of_its_wait(t);
    });
}

/// Ends the leader at each point in another task's wait. In some runs, that task has already waited
/// for earlier leaders.
fn a_task_takes_over_at_any_moment_of_its_wait(t: &mut Test) {
    for (waited, leaders) in (0..100).flat_map(|waited| [(waited, 1), (waited, 3)]) {
        Clockwork::run(|clock| {
            let (flight, loads, key) = (SingleFlight::new(ms(100)), Loads::default(), key());
            let task = |value, time| Task::new(flight.run(&key, loads.load(value, ms(time))));
            let mut tasks: Vec<_> = (0..leaders).map(|_| task(1, 1_000)).collect();
            tasks.push(task(2, 1));
            settle(&mut tasks);
            for left in (1..=leaders).rev() {
                clock.pass(ms(if left == 1 {
                    waited - (leaders - 1) * (waited / 4)
                } else {
                    waited / 4
                }));
                tasks.remove(0).cancel();
                settle(&mut tasks);
            }
            clock.pass(ms(1));
            settle(&mut tasks);
            let text = format!(
                "the result of a task with a timeout of 100 ms and a load of 1 ms, when the last of {leaders} other tasks is dropped after {waited} ms"
            );
            t.check_eq(tasks[0].answer, Some(Ok(2)), text);
        });
    }
}

fn patience_goes_on_when_the_leader_changes(t: &mut Test) {
    Clockwork::run(|clock| {
        let (flight, loads, key) = (SingleFlight::new(ms(100)), Loads::default(), key());
        let task = |value, time| Task::new(flight.run(&key, loads.load(value, ms(time))));
        let mut leader = task(1, 1_000);
        leader.rest();
        clock.pass(ms(10));
        let mut tasks = [task(2, 1_000), task(3, 1_000)];
        settle(&mut tasks);
        clock.pass(ms(40));
        leader.cancel();
        // This task has more time left than the others, and may become their leader.
        let mut newcomer = task(4, 1_000);
        newcomer.rest();
        settle(&mut tasks);
        for (step, passed, wanted) in [(59, 99, None), (1, 100, Some(Err(FlightError::TimedOut)))] {
            clock.pass(ms(step));
            settle(&mut tasks);
            let text = format!(
                "the results of two tasks {passed} ms after they started, when their first leader was dropped after 40 ms"
            );
            t.check_eq([tasks[0].answer, tasks[1].answer], [wanted; 2], text);
        }
        clock.pass(ms(40));
        newcomer.rest();
        let mut next = task(7, 0);
        next.rest();
        t.check_eq(next.answer, Some(Ok(7)), "the result of a task after all others have given up");
    });
}

fn without_patience_only_a_ready_value_counts(t: &mut Test) {
    Clockwork::run(|_| {
        let (flight, loads, key) = (SingleFlight::new(ms(0)), Loads::default(), key());
        let mut ready = Task::new(flight.run(&key, std::future::ready(1)));
        ready.rest();
        let text = "the result with a timeout of zero, when the value is ready immediately";
        t.check_eq(ready.answer, Some(Ok(1)), text);
        let mut slow = Task::new(flight.run(&key, loads.load(2, ms(1))));
        slow.rest();
        let text = "the result with a timeout of zero, when the load takes 1 ms";
        t.check_eq(slow.answer, Some(Err(FlightError::TimedOut)), text);
    });
}
