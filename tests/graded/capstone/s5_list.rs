//! Stage 5: the cached list of seats is at most two seconds old, and needs few reads of the store.

use crate::support::crowd::Wish;
use crate::support::*;
use node::{Addr, OpId};
use services::shop::{ANSWER_WITHIN, Answer, Features, LIST_AGE, SETTLE, Seat};
use sim::{SimTime, Violation, grade, ms};
use world::{Calls, Fault, History, Outage, Run, Sent, Service, Trap, shop};

/// Shops 1 and 2 answer the lists. Shop 3 sells, so that its calls can be told apart.
fn theater() -> Theater {
    Theater { processes: 3, ..Theater::new(Features::NONE) }
}

/// Returns a theater with few seats, so that there aren't too many calls to inject faults into,
/// even if the shop has a key per seat.
fn small_theater(ahead: Addr) -> Theater {
    theater().with_seats(2).at_limits(ahead)
}

/// Returns the calls that shops 1 and 2 have made to the store.
fn reads(history: &History, since: SimTime) -> Vec<&Sent> {
    let calls = history.sent.iter().filter(|sent| sent.at >= since && sent.by != shop(3));
    calls.filter(|sent| sent.call.service() == Service::Store).collect()
}

/// Runs `ask`, which sends list requests and returns their IDs. Checks that they're all answered,
/// with no more calls to the store than `budget` requests for the exact seats would need.
#[track_caller]
fn within_budget(run: &mut Run, budget: usize, ask: impl FnOnce(&mut Run) -> Vec<OpId>) {
    let start = run.now();
    let exact = run.ask(shop(1), exact_seats(HAMLET));
    let theater = theater().with_seats(demand_seats(run, exact).len() as u32);
    let most = budget * reads(&run.history(), start).len();
    let start = run.now();
    let ids = ask(run);
    for id in &ids {
        demand_seats(run, *id);
    }
    run.check(|history| {
        theater.verdict(history, false)?;
        let reads = reads(history, start);
        let Some(too_many) = reads.get(most) else { return Ok(()) };
        let (lists, calls) = (ids.len(), reads.len());
        let text =
            format!("{lists} lists caused {calls} calls to the store, but the budget is {most}");
        let first = reads[..=most].iter().map(|sent| sent.id.into());
        Err(Violation::new(FEW_CALLS, text).about(first).since(too_many.at))
    });
}

#[test]
pub fn the_list_follows_the_sales() {
    grade("H-I9 FreshList", |t| {
        theater().script(t, |run| {
            let mut wanted = vec![Seat::Free; 12];
            expect(run, shop(1), &list(HAMLET), Answer::Seats(wanted.clone()));
            expect(run, shop(3), &buy("ann-1", HAMLET, 4), Answer::Done);
            run.run_for(LIST_AGE + ms(10));
            let ids = [HAMLET, TOSCA].map(|show| {
                let id = run.ask(shop(2), list(show));
                demand_seats(run, id);
                id
            });
            run.check(|history| theater().verdict(history, false));
            demand_eq(run, ids[1], Answer::Seats(wanted.clone()));
            wanted[4] = sold("ann-1");
            demand_eq(run, ids[0], Answer::Seats(wanted));
        });
    });
}

#[test]
pub fn a_popular_list_is_fresh_and_needs_few_reads() {
    grade("H-I10 FewCalls", |t| {
        theater().script(t, |run| {
            // For 6 seconds, a list every 25 ms and a sale every 500 ms.
            within_budget(run, 24, |run| {
                let mut ids = Vec::new();
                for step in 0..240 {
                    ids.push(run.ask(shop(1 + step % 2), list(HAMLET)));
                    if step % 20 == 2 {
                        run.ask(shop(3), buy(&format!("ann-{step}"), HAMLET, step / 20));
                    }
                    run.run_for(ms(25));
                }
                ids
            });
        });
        // A sale every 100 ms, so that one of them follows each read closely.
        for ahead in [shop(1), shop(2)] {
            theater().with_seats(40).at_limits(ahead).script(t, |run| {
                within_budget(run, 24, |run| {
                    let mut ids = Vec::new();
                    for step in 0..240 {
                        ids.push(run.ask(shop(1 + step % 2), list(HAMLET)));
                        if step % 4 == 0 && step < 160 {
                            run.ask(shop(3), buy(&format!("ann-{step}"), HAMLET, step / 4));
                        }
                        run.run_for(ms(25));
                    }
                    ids
                });
            });
        }
    });
}

#[test]
pub fn new_processes_use_the_shared_list() {
    grade("H-I10 FewCalls", |t| {
        theater().script(t, |run| {
            // For 3 seconds, each list comes from a process that has just started.
            within_budget(run, 12, |run| {
                let mut ids = Vec::new();
                for _ in 0..30 {
                    run.crash(shop(2));
                    run.restart(shop(2));
                    let id = run.ask(shop(2), list(HAMLET));
                    let next = run.now() + ms(100);
                    demand_seats(run, id);
                    ids.push(id);
                    wait_until(run, next);
                }
                ids
            });
        });
    });
}

/// Twenty requests for the list arrive at the same moment.
fn herd(run: &mut Run) -> Vec<OpId> {
    (0..20).map(|n| run.ask(shop(1 + n % 2), list(HAMLET))).collect()
}

#[test]
pub fn an_empty_cache_doesnt_cause_a_thundering_herd() {
    grade("H-I10 FewCalls", |t| {
        theater().script(t, |run| {
            // First the cache is empty, then its list has expired, and finally the list is too old
            // but may still be cached.
            for pause in [ms(0), LIST_AGE * 2, LIST_AGE + ms(100)] {
                run.run_for(pause);
                within_budget(run, 4, herd);
            }
        });
        // Send more requests than a fixed-size table of waiters would hold, for both shows at once.
        for ahead in [shop(1), shop(2)] {
            small_theater(ahead).script(t, |run| {
                for pause in [ms(0), LIST_AGE + ms(100)] {
                    run.run_for(pause);
                    within_budget(run, 8, |run| {
                        let show = |n| [HAMLET, TOSCA][n as usize / 2 % 2];
                        (0..280).map(|n| run.ask(shop(1 + n % 2), list(show(n)))).collect()
                    });
                }
            });
        }
        // A call that is slow has not failed.
        let slow = [Fault::Delay(ms(200)), Fault::DelayAnswer(ms(200))];
        small_theater(shop(1)).at_every_call(t, &slow, |run, trap| {
            within_budget(run, 4, |run| {
                run.arm(shop(1), Calls::To(Service::Store), trap);
                let first = run.ask(shop(1), list(HAMLET));
                until_counted(run, LIST_AGE);
                [vec![first], herd(run)].concat()
            });
        });
    });
}

/// Shop 1 fills the cache, and the fault hits. Then a seat is sold, and lists are requested at the
/// time when the delayed fill arrives. If `busy` is set, they are also requested before.
fn fill_and_sell(run: &mut Run, trap: Trap, busy: bool, must_answer: bool) {
    run.arm(shop(1), Calls::All, trap);
    let first = run.ask(shop(1), list(HAMLET));
    until_trap_or_answer(run, first);
    // A shop may fill in the background.
    until_counted(run, LIST_AGE);
    run.disarm(shop(1));
    run.run_for(ms(20));
    expect(run, shop(3), &buy("ann-1", HAMLET, 0), Answer::Done);
    let mut ids = Vec::from_iter(must_answer.then_some(first));
    for step in 0..30 {
        if step >= 25 || busy && step % 5 == 0 {
            ids.push(run.ask(shop(2), list(HAMLET)));
        }
        run.run_for(ms(100));
    }
    for id in ids {
        demand_seats(run, id);
    }
}

#[test]
pub fn filling_the_cache_survives_a_fault_at_every_call() {
    grade("H-I9 FreshList", |t| {
        for busy in [false, true] {
            theater().at_every_call(t, &process_faults(ms(2_500)), |run, trap| {
                fill_and_sell(run, trap, busy, false);
            });
            theater().at_every_call(t, &call_faults(ms(2_500)), |run, trap| {
                fill_and_sell(run, trap, busy, true);
            });
        }
        // The fill is early or late, and comes from the clock that is ahead or from the one that is
        // behind.
        let faults = [
            Fault::DelayAnswer(ms(900)),
            Fault::Late(ms(1_900)),
            Fault::PauseAfter(ms(1_900)),
            Fault::PauseAfter(ms(2_300)),
        ];
        for ahead in [shop(1), shop(2)] {
            small_theater(ahead).at_every_call(t, &faults, list_at_the_edge);
        }
        let single =
            [Fault::NotDone, Fault::LoseRequest, Fault::CrashAfter(FOREVER), PAST_THE_DEADLINE];
        small_theater(shop(1)).at_every_call(t, &and_outages(&single), refresh_a_stale_list);
    });
}

/// Shop 1 gets a request for the list, and a seat is sold as soon as the fault hits. Returns at the
/// first moment at which a list must show that sale.
#[track_caller]
fn fill_before_a_sale(run: &mut Run, calls: Calls, trap: Trap) {
    run.arm(shop(1), calls, trap);
    let first = run.ask(shop(1), list(HAMLET));
    until_trap_or_answer(run, first);
    until_counted(run, LIST_AGE);
    run.disarm(shop(1));
    run.run_for(ms(5));
    expect(run, shop(3), &buy("ann-1", HAMLET, 0), Answer::Done);
    run.run_for(LIST_AGE + ms(1));
}

/// Several requests arrive at the first moment when a list must show a sale. The first of them
/// reads the store slowly, so the others may have to wait.
fn list_at_the_edge(run: &mut Run, trap: Trap) {
    fill_before_a_sale(run, Calls::All, trap);
    run.arm(shop(2), Calls::To(Service::Store), Fault::Delay(ms(400)).into());
    for id in [2, 2, 3, 1].map(|door| run.ask(shop(door), list(HAMLET))) {
        demand_seats(run, id);
    }
}

/// A late fill has left a list that lacks a sale, and has just become too old. The fault hits the
/// request that finds it at shop 1, while further requests arrive at both processes.
fn refresh_a_stale_list(run: &mut Run, trap: Trap) {
    expect(run, shop(3), &buy("bob-1", HAMLET, 1), Answer::Done);
    run.run_for(LIST_AGE);
    fill_before_a_sale(run, Calls::To(Service::Store), Fault::PauseAfter(ms(1_900)).into());
    run.arm(shop(1), Calls::All, trap);
    let first = run.ask(shop(1), list(HAMLET));
    until_trap_or_answer(run, first);
    until_counted(run, LIST_AGE);
    let [second, other] = [1, 2].map(|door| run.ask(shop(door), list(HAMLET)));
    let struck =
        run.history().sent.iter().rfind(|it| it.fault.is_some()).map(|it| it.call.service());
    let promised = match (trap.outage(), trap.fault()) {
        (Some(Outage::OfService(_)), _) if struck == Some(Service::Cache) => {
            vec![first, second, other]
        }
        (Some(_), _) => vec![],
        (None, Some(Fault::CrashAfter(_) | Fault::PauseAfter(_))) => vec![other],
        (None, _) => vec![first, second, other],
    };
    for id in promised {
        demand_seats(run, id);
    }
    for id in [first, second, other] {
        run.wait_for(id, ANSWER_WITHIN + ms(300));
    }
    run.disarm(shop(1));
    run.restart(shop(1));
    // The fault must not leave anything behind that blocks a later request.
    let again = run.ask(shop(1), list(HAMLET));
    demand_seats(run, again);
}

#[test]
pub fn the_list_works_without_the_cache() {
    grade("H-I2 Answered", |t| {
        theater().script(t, |run| {
            let ask_for_list = |run: &mut Run| {
                let id = run.ask(shop(1), list(HAMLET));
                demand_seats(run, id);
            };
            ask_for_list(run);
            run.stop(Service::Cache);
            expect(run, shop(3), &buy("ann-1", HAMLET, 0), Answer::Done);
            run.run_for(LIST_AGE + ms(10));
            ask_for_list(run);
            run.start(Service::Cache);
            ask_for_list(run);
        });
        // Each call to the cache takes a second to fail while many requests are waiting. Afterward,
        // the shop has to use the cache again.
        small_theater(shop(1)).script(t, |run| {
            run.stop(Service::Cache);
            for id in herd(run) {
                demand_seats(run, id);
            }
            run.start(Service::Cache);
            run.run_for(SETTLE);
            within_budget(run, 4, herd);
        });
        // The items vanish between any two calls.
        small_theater(shop(1)).at_every_call(t, &[Fault::DelayAnswer(ms(100))], |run, trap| {
            run.arm(shop(1), Calls::All, trap);
            let ids = [2, 1, 1].map(|door| run.ask(shop(door), list(HAMLET)));
            until_trap_or_answer(run, ids[2]);
            run.run_for(ms(30));
            run.stop(Service::Cache);
            run.start(Service::Cache);
            for id in ids {
                demand_seats(run, id);
            }
        });
    });
}

#[test]
pub fn lists_survive_random_faults() {
    let theater = Theater::new(Features::NONE);
    grade("H-I9 FreshList", |t| {
        theater.swarm(t, &[Wish::Buy, Wish::List, Wish::List], ms(6_000), 32)
    });
}
