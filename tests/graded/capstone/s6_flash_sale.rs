//! Stage 6: the shop recovers within two seconds of a burst, and the registry keeps track of its
//! processes as they come and go.

use crate::support::crowd::Wish;
use crate::support::*;
use node::Addr;
use services::shop::{
    ANSWER_WITHIN, Answer, Features, REGISTRY_TTL, Request, SERVICE, SETTLE, Seat, Show, accounts,
};
use sim::{SimTime, Violation, grade, ms};
use std::ops::Range;
use world::{Asked, BALANCER, Call, Calls, Fault, History, Reply, Run, Service, Trap, shop};

const BOTH: [&str; 2] = ["shop-1", "shop-2"];
/// How long the processes have, after they start, to be listed as passing in the registry.
const START: std::time::Duration = ms(1_000);

fn theater() -> Theater {
    Theater::new(Features::ALL)
}

/// Returns a theater in which only the registration job runs, and a lost call takes a second to
/// fail.
fn registry_theater() -> Theater {
    Theater::new(Features { register: true, ..Features::NONE }).at_limits(shop(1))
}

fn large_theater() -> Theater {
    let shows = vec![Show::new(HAMLET, 500, 30), Show::new(TOSCA, 100, 45)];
    Theater { shows, loaded: true, ..theater() }
}

/// Checks that exactly these processes are passing. The failure message starts with `when`.
#[track_caller]
fn expect_passing(run: &mut Run, wanted: &[&str], when: &str) {
    expect_instances(run, when, &format!("must be {wanted:?}"), |seen, _| seen == wanted);
}

/// Checks that `is_expected` accepts the IDs of the passing processes. The failure message starts
/// with `when` and ends with `requirement`.
#[track_caller]
fn expect_instances(
    run: &mut Run,
    when: &str,
    requirement: &str,
    is_expected: impl Fn(&[&str], &History) -> bool,
) {
    let reply = run.call(Call::Passing { service: SERVICE.to_string() });
    let Reply::Instances(instances) = reply else { unreachable!("the registry lists instances") };
    let seen: Vec<&str> = instances.iter().map(|instance| instance.id.as_str()).collect();

    run.check(|history| {
        if is_expected(&seen, history) {
            return Ok(());
        }

        let text = format!("{when}, the passing processes are {seen:?}, but {requirement}");
        let calls = history.sent.iter().filter(|sent| sent.call.service() == Service::Registry);
        let latest = calls.rev().take(6).map(|sent| sent.id.into());
        Err(Violation::new(REGISTERED, text).about(latest))
    });
}

/// The buyers in a flash sale. They send each request to `target`, and never retry.
struct Load {
    target: Addr,
    /// The number of 20 ms ticks so far.
    ticks: u32,
    /// The number of fans who have ordered so far.
    fans: u32,
}

impl Load {
    fn at(target: Addr) -> Load {
        Load { target, ticks: 0, fans: 0 }
    }

    /// Sends 10 orders, 20 list requests and `fans` extra orders for Hamlet per second. Returns the
    /// period during which it sent them.
    #[track_caller]
    fn run(&mut self, run: &mut Run, seconds: u32, fans: u32) -> Range<SimTime> {
        let start = run.now();
        for tick in 0..seconds * 50 {
            let order = self.ticks / 5;
            let show = [HAMLET, TOSCA][order as usize % 2];
            match self.ticks % 5 {
                0 => drop(run.ask(self.target, buy(&format!("ann-{order}"), show, order / 2))),
                1 | 3 => drop(run.ask(self.target, list(show))),
                _ => {}
            }

            for _ in 0..fans / 50 {
                run.ask(self.target, buy(&format!("bob-{}", self.fans), HAMLET, 499 - self.fans));
                self.fans += 1;
            }

            if self.ticks.is_multiple_of(25) {
                expect_passing(run, &BOTH, "under load");
            }
            self.ticks += 1;
            wait_until(run, start + ms(20) * (tick + 1));
        }
        start..run.now()
    }
}

/// Returns the response, if it came within a second and is neither `Busy` nor `Unknown`.
fn served(asked: &Asked) -> Option<&Answer> {
    let (at, answer) = asked.answer.as_ref()?;
    let is_served =
        *at <= asked.at + ms(1_000) && !matches!(answer, Answer::Busy | Answer::Unknown);
    is_served.then_some(answer)
}

fn during<'h>(history: &'h History, period: &Range<SimTime>) -> Vec<&'h Asked> {
    history.requests.iter().filter(|asked| period.contains(&asked.at)).collect()
}

/// Checks that the shop served at least `percent` of the orders sent during `period`, and the same
/// share of the lists. `Failed` doesn't count, because every seat was free and every buyer could
/// pay.
#[track_caller]
fn expect_served(run: &mut Run, period: &Range<SimTime>, percent: usize, when: &str) {
    run.check(|history| {
        let (orders, lists): (Vec<_>, Vec<_>) =
            during(history, period).into_iter().partition(|asked| asked.request.order().is_some());

        for (kind, requests) in [("orders", orders), ("lists", lists)] {
            let total = requests.len();
            let unserved: Vec<_> = requests
                .into_iter()
                .filter(|asked| served(asked).is_none_or(|answer| *answer == Answer::Failed))
                .collect();
            let served_count = total - unserved.len();
            if served_count * 100 < total * percent {
                let text = format!(
                    "{when}, the shop served {served_count} of {total} {kind} within a second, \
                     but must serve {percent}%"
                );
                return Err(Violation::new(RECOVERS, text).about([unserved[0].id]));
            }
        }
        Ok(())
    });
}

#[test]
pub fn the_usual_load_is_served() {
    grade("H-I11 Recovers", |t| {
        large_theater().script(t, |run| {
            run.run_for(START);
            let start = run.now();
            for seat in 96..100 {
                run.ask(shop(1), buy(&format!("cy-{seat}"), TOSCA, seat));
            }
            run.run_for(ms(1_000));

            let end = Load::at(BALANCER).run(run, 3, 0).end;
            run.run_for(ms(1_000));
            expect_served(run, &(start..end), 100, "under the usual load");
            large_theater().settle(run);
        });

        large_theater().script(t, |run| {
            run.run_for(START);
            let period = Load::at(shop(1)).run(run, 3, 0);
            run.run_for(ms(1_000));
            expect_served(run, &period, 100, "with the usual load at one process");
        });
    });
}

/// Checks that at least 5 orders from this second of the burst were `Done` within a second.
#[track_caller]
fn expect_sales(run: &mut Run, second: usize, period: &Range<SimTime>) {
    run.check(|history| {
        let mut orders = during(history, period);
        orders.retain(|asked| asked.request.order().is_some());
        let done = orders.iter().filter(|asked| served(asked) == Some(&Answer::Done)).count();
        if done >= 5 {
            return Ok(());
        }

        let text = format!(
            "of the orders from second {second} of the burst, {done} were Done within a second, \
             but at least 5 must be"
        );
        let example = orders.iter().find(|asked| served(asked).is_none()).map(|asked| asked.id);
        Err(Violation::new(RECOVERS, text).about(example))
    });
}

/// Checks that no order took its seat even though its only response was `Busy`.
#[track_caller]
fn expect_busy_did_nothing(run: &mut Run) {
    let seats = seats(run, HAMLET);
    run.check(|history| {
        for asked in &history.requests {
            if let (Request::Buy(ticket), Some((_, Answer::Busy))) = (&asked.request, &asked.answer)
                && ticket.show == HAMLET
                && seats[ticket.seat as usize] != Seat::Free
            {
                let text =
                    format!("order {} was told Busy, but it took its seat anyway", ticket.order);
                return Err(Violation::new(RECOVERS, text).about([asked.id]));
            }
        }
        Ok(())
    });
}

#[test]
pub fn the_shop_sells_during_a_burst_and_recovers() {
    grade("H-I11 Recovers", |t| {
        large_theater().script(t, |run| {
            run.run_for(START);
            let mut load = Load::at(BALANCER);
            load.run(run, 1, 0);
            let burst = [(); 3].map(|()| load.run(run, 1, 150));
            load.run(run, 2, 0);
            let after = load.run(run, 2, 0);
            run.run_for(ms(1_000));

            expect_served(run, &after, 90, "starting two seconds after the burst");
            for (second, period) in (1..).zip(&burst) {
                expect_sales(run, second, period);
            }

            large_theater().settle(run);
            expect_busy_did_nothing(run);
            repeat_refused_orders(run);
        });

        // The ledger stalls an order that has already started. There's no sweeper, so a hold stays
        // visible.
        Theater::new(Features { shed: true, ..Features::NONE }).script(t, |run| {
            run.run_for(START);
            run.stop(Service::Ledger);
            run.ask(shop(1), buy("ann-1", HAMLET, 0));
            run.run_for(ANSWER_WITHIN);
            run.start(Service::Ledger);
            run.run_for(ms(1_000));
            expect_busy_did_nothing(run);
        });

        let shedding = Theater::new(Features { shed: true, ..Features::NONE }).with_seats(2);
        shedding.at_limits(shop(1)).at_every_call(t, &OUTAGES, |run, trap| {
            let orders = [buy("ann-1", HAMLET, 0), pay("bob-1", 25)];
            run.arm(shop(1), Calls::All, trap);
            let ids = orders.each_ref().map(|order| try_once(run, shop(1), order));
            run.disarm(shop(1));
            until_arrived(run);

            expect_busy_did_nothing(run);
            let is_busy = run.answer(ids[1]) == Some(Answer::Busy);
            let is_charged =
                run.history().balance(&accounts::wallet("bob")) < Some(funds("bob").into());
            run.expect(
                !(is_busy && is_charged),
                "order bob-1 was told Busy, but was charged anyway",
            );

            try_once(run, shop(2), &orders[0]);
            seats(run, HAMLET);
        });

        large_theater().script(t, serve_after_lost_requests);
    });
}

/// Retries one order that got `Failed`, which is final, and one that got `Busy`, which isn't.
#[track_caller]
fn repeat_refused_orders(run: &mut Run) {
    for refusal in [Answer::Failed, Answer::Busy] {
        let is_refused = |asked: &&Asked| {
            asked.request.order().is_some()
                && asked.answer.as_ref().is_some_and(|(_, answer)| *answer == refusal)
        };
        let order =
            run.history().requests.iter().find(is_refused).map(|asked| asked.request.clone());
        if let Some(order) = order {
            let wanted = if refusal == Answer::Busy { Answer::Done } else { Answer::Failed };
            expect(run, BALANCER, &order, wanted);
        }
    }
}

/// Many requests end with an error, and many are dropped at their deadline. None of them may keep
/// later requests from getting a turn.
fn serve_after_lost_requests(run: &mut Run) {
    run.run_for(START);
    for round in 0..6 {
        run.arm(shop(1), Calls::To(Service::Store), REFUSALS);
        for seat in 0..16 {
            run.ask(shop(1), buy(&format!("cy-{round}-{seat}"), HAMLET, 400 + seat));
            run.ask(shop(1), exact_seats(TOSCA));
            run.ask(shop(1), list(TOSCA));
        }

        if round % 2 == 0 {
            run.disarm(shop(1));
            run.pause(shop(1));
            run.run_for(ANSWER_WITHIN + ms(100));
            run.resume(shop(1));
        }
        run.run_for(ms(1_000));
    }

    run.disarm(shop(1));
    run.run_for(SETTLE);

    let mut load = Load::at(shop(1));
    load.run(run, 2, 0);
    let after = load.run(run, 1, 0);
    run.run_for(ms(1_000));
    expect_served(run, &after, 90, "long after some requests had failed or timed out");
}

/// Tells shop 1 to leave, and checks that `deregister` returns.
#[track_caller]
fn leave(run: &mut Run) {
    let id = run.leave(shop(1));
    let deadline = run.now() + REGISTRY_TTL * 2;
    while run.script.answer(id).is_none() && run.now() < deadline {
        run.run_for(ms(10));
    }

    let returned = run.script.answer(id).is_some();
    run.expect(returned, "shop-1 was told to leave, but `deregister` didn't return");
}

#[test]
pub fn processes_come_and_go() {
    grade("H-I12 Registered", |t| {
        theater().script(t, |run| {
            run.run_for(START);
            expect_passing(run, &BOTH, "a second after the start");

            run.crash(shop(2));
            run.run_for(REGISTRY_TTL + ms(200));
            expect_passing(run, &["shop-1"], "REGISTRY_TTL after shop-2 crashed");
            expect(run, BALANCER, &buy("ann-1", HAMLET, 0), Answer::Done);

            run.restart(shop(2));
            run.run_for(START);
            expect_passing(run, &BOTH, "a second after shop-2 restarted");

            leave(run);
            for _ in 0..8 {
                expect_passing(run, &["shop-2"], "after shop-1 left");
                run.run_for(ms(500));
            }
            expect(run, BALANCER, &buy("bob-1", HAMLET, 1), Answer::Done);

            // A process that has left still answers the requests that reach it.
            expect(run, shop(1), &buy("cy-1", HAMLET, 2), Answer::Done);
        });
    });
}

#[test]
pub fn a_forgotten_process_registers_again() {
    grade("H-I12 Registered", |t| {
        theater().script(t, |run| {
            run.run_for(START);
            for outage in [ms(10), REGISTRY_TTL * 2] {
                run.stop(Service::Registry);
                run.run_for(outage);
                run.start(Service::Registry);
                run.run_for(REGISTRY_TTL);
                expect_passing(run, &BOTH, "REGISTRY_TTL after the registry restarted");
            }
            expect(run, BALANCER, &buy("ann-1", HAMLET, 0), Answer::Done);
        });

        // The registry is down when a process starts. The outage varies in length, so that it ends
        // at different points in the job's round.
        for outage in (0..8).map(|step| ms(10) + ms(400) * step).chain([LONG_OUTAGE]) {
            registry_theater().script(t, |run| {
                run.run_for(START);
                run.stop(Service::Registry);
                run.crash(shop(1));
                run.restart(shop(1));
                run.run_for(outage);
                run.start(Service::Registry);
                run.run_for(REGISTRY_TTL);
                expect_passing(run, &BOTH, "REGISTRY_TTL after the registry restarted");
                expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
            });
        }

        registry_theater().at_every_call(t, &OUTAGES, |run, trap| {
            forget_shop_1(run, trap);
            until_trap(run, REGISTRY_TTL);
            run.run_for(REGISTRY_TTL * 3);
            run.disarm(shop(1));
            run.run_for(REGISTRY_TTL);
            expect_passing(run, &BOTH, "REGISTRY_TTL after a registry outage");
        });
    });
}

/// Restarts the registry, which makes it forget all processes, and sets `trap` for shop 1's next
/// writes to it.
#[track_caller]
fn forget_shop_1(run: &mut Run, trap: Trap) {
    run.run_for(START);
    expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
    run.stop(Service::Registry);
    run.start(Service::Registry);
    run.arm(shop(1), Calls::WritesTo(Service::Registry), trap);
}

#[test]
pub fn registration_survives_a_fault_at_every_call() {
    grade("H-I12 Registered", |t| {
        let theater = Theater::new(Features { register: true, ..Features::NONE });
        let faults = [Fault::NotDone, Fault::LoseRequest, Fault::LoseAnswer];
        theater.at_every_call(t, &faults, |run, trap| {
            run.crash(shop(1));
            run.run_for(REGISTRY_TTL + ms(200));
            run.restart(shop(1));
            run.arm(shop(1), Calls::To(Service::Registry), trap);

            run.run_for(REGISTRY_TTL);
            for _ in 0..16 {
                expect_passing(run, &BOTH, "after only one failed call");
                run.run_for(ms(250));
            }
            expect(run, BALANCER, &buy("ann-1", HAMLET, 0), Answer::Done);

            leave(run);
            run.disarm(shop(1));
            expect_passing(run, &["shop-2"], "after shop-1 left");
        });

        theater.script(t, leave_during_a_heartbeat);
        registry_theater().at_every_call(t, &faults, lose_one_heartbeat);

        let faults = [
            Fault::Delay(ms(400)),
            Fault::DelayAnswer(ms(400)),
            Fault::LoseAnswer,
            Fault::Late(LATE),
        ];
        registry_theater().at_every_call(t, &faults, |run, trap| {
            forget_shop_1(run, trap);
            leave_during_a_call(run);
        });

        // The process has never been registered.
        registry_theater().at_every_call(t, &faults, |run, trap| {
            expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
            run.stop(Service::Registry);
            run.crash(shop(1));
            run.restart(shop(1));
            run.run_for(ms(5));
            run.start(Service::Registry);
            run.arm(shop(1), Calls::WritesTo(Service::Registry), trap);
            leave_during_a_call(run);
        });

        // A heartbeat becomes due while a call of `deregister` is slow.
        for start in [START, START + ms(500)] {
            let slow = [Fault::Delay(ms(900)), Fault::DelayAnswer(ms(900)), Fault::LoseRequest];
            registry_theater().at_any_calls(t, &slow, |run, trap| {
                run.run_for(start);
                expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
                run.arm(shop(1), Calls::WritesTo(Service::Registry), trap);
                leave_for_good(run);
            });
        }
    });
}

/// Checks that shop 1's heartbeats are at most `REGISTRY_TTL` apart, even though one of its calls
/// fails. A registration counts as a heartbeat.
fn lose_one_heartbeat(run: &mut Run, trap: Trap) {
    run.run_for(START);
    expect(run, shop(1), &buy("ann-1", HAMLET, 0), Answer::Done);
    run.arm(shop(1), Calls::To(Service::Registry), trap);
    run.run_for(REGISTRY_TTL * 3);

    run.check(|history| {
        let heartbeats = history.effects.iter().filter(|effect| {
            let is_heartbeat = matches!(
                (&effect.call, &effect.reply),
                (Call::Register { .. }, _) | (Call::Beat { .. }, Reply::Whether(true))
            );
            is_heartbeat && effect.by == shop(1)
        });
        let next_times = heartbeats.clone().skip(1).map(|effect| effect.at).chain([history.now]);
        let Some((last, next)) =
            heartbeats.zip(next_times).find(|(last, next)| *next - last.at > REGISTRY_TTL)
        else {
            return Ok(());
        };

        let gap = next - last.at;
        let text = format!(
            "shop-1 stopped passing, because the registry got no heartbeat from it for {gap:?}. \
             A lost call takes a second to fail"
        );
        Err(Violation::new(REGISTERED, text).about([last.id.into()]).since(next))
    });
}

/// Shop 1 leaves while the call that the trap hit is still in flight.
fn leave_during_a_call(run: &mut Run) {
    until_trap(run, REGISTRY_TTL);
    run.disarm(shop(1));
    leave_for_good(run);
}

/// Tells shop 1 to leave, and checks that it stays out of the registry.
#[track_caller]
fn leave_for_good(run: &mut Run) {
    let leave_started = run.now();
    leave(run);

    // A registration may only arrive late if it failed with `Unknown`.
    let is_excused = |history: &History| {
        history.effects.iter().any(|effect| {
            let is_late = effect.at > leave_started && matches!(effect.call, Call::Register { .. });
            is_late && history.sent.iter().any(|sent| sent.id == effect.id && sent.failed)
        })
    };
    let requirement = "must not include shop-1";
    let is_gone = |seen: &[&str]| !seen.contains(&"shop-1");
    for wait in [ms(0), ms(500), LATE] {
        run.run_for(wait);
        expect_instances(run, "after shop-1 left", requirement, |seen, history| {
            is_gone(seen) || is_excused(history)
        });
    }

    run.run_for(REGISTRY_TTL);
    expect_instances(run, "REGISTRY_TTL after the last late call", requirement, |seen, _| {
        is_gone(seen)
    });
}

/// Shop 1 leaves while its heartbeat is in flight. The registry may then reply that it doesn't know
/// the process.
fn leave_during_a_heartbeat(run: &mut Run) {
    run.run_for(START);
    run.arm(shop(1), Calls::WritesTo(Service::Registry), Trap::at(0, Fault::Delay(ms(400))));
    until_trap(run, REGISTRY_TTL);

    leave(run);
    let left = run.now();
    run.run_for(REGISTRY_TTL);

    run.check(|history| {
        let mut later = history.sent.iter().filter(|sent| sent.by == shop(1) && sent.at > left);
        let Some(again) = later.find(|sent| matches!(sent.call, Call::Register { .. })) else {
            return Ok(());
        };
        let text = "shop-1 registered again after `deregister` returned";
        Err(Violation::new(REGISTERED, text).about([again.id.into()]).since(again.at))
    });
}

#[test]
pub fn the_whole_shop_survives_random_faults() {
    let wishes = &[Wish::Pay, Wish::Buy, Wish::Buy, Wish::List];
    grade("H-I11 Recovers", |t| theater().swarm(t, wishes, ms(4_000), 24));
}

/// This test already passes before `stay_registered` is written.
#[test]
pub fn four_orders_at_once_are_admitted() {
    grade("H-I11 Recovers", |t| {
        let features = Features { register: false, ..Features::ALL };
        Theater { features, ..large_theater() }.script(t, |run| {
            run.run_for(START);
            let start = run.now();
            for seat in 96..100 {
                run.ask(shop(1), buy(&format!("cy-{seat}"), TOSCA, seat));
            }
            run.run_for(ms(1_100));

            let period = start..run.now();
            expect_served(run, &period, 100, "without any other load");
        });
    });
}
