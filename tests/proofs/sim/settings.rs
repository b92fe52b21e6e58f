//! Each setting of a scenario holds in each way of running, or is refused. The seed draws the settings, and the trace is checked.

use crate::highest::{Design, Highest, NODES, Op};
use crate::judge::{JUDGE, scenario};
use node::Addr;
use sim::explore::{Budget, Scope};
use sim::internal::explore::explore;
use sim::internal::trace::{Event, Kind};
use sim::internal::{RunSpec, run};
use sim::judge::Search;
use sim::{Draw, FaultKind, Faults, Scenario, Script, Strike, grade, ms};
use std::collections::{BTreeMap, BTreeSet};

fn search() -> Search<Highest> {
    let search = Search::probing(|turn, _| (turn.client == 1).then_some(Op::Read));
    search.with_crashes().with_late_timers()
}

fn events(scenario: &Scenario<Highest>, seed: u64) -> Vec<Event> {
    let spec = RunSpec::new(seed).traced(true);
    run(scenario, JUDGE, &spec).trace.unwrap().events
}

/// In random runs and in each kind of search, `holds` is true with the setting, and sometimes false without it.
fn check(
    faults: Faults<Highest>,
    set: &dyn Fn(&mut Scenario<Highest>, Draw),
    holds: &dyn Fn(&[Event], Draw) -> bool,
) {
    let ways = [None, Some(search()), Some(search().aiming_at_old_answers())];
    for (way, search) in ways.into_iter().enumerate() {
        let mut free = scenario(Design::Right, faults.clone());
        free.internal.search = search;
        let mut has_mattered = false;
        for seed in 0..40 {
            let draw = Draw::new(seed, 0);
            let mut limited = free.clone();
            set(&mut limited, draw);
            assert!(
                holds(&events(&limited, seed), draw),
                "way {way}, seed {seed}"
            );
            has_mattered = has_mattered || !holds(&events(&free, seed), draw);
        }
        assert!(has_mattered, "way {way} shows nothing");
    }
}

fn stopping() -> Faults<Highest> {
    Faults {
        crash: 0.1,
        pause: 0.1,
        ..Faults::network()
    }
}

/// The sending of the message that an event is about, or of its original.
fn sending<'t>(events: &'t [Event], event: &Event) -> &'t Event {
    let find = |kind, id| events.iter().find(|it| it.k == kind && it.id == id);
    let original = find(Kind::Dup, event.id).map_or(event.id, |copy| copy.of);
    find(Kind::Send, original).unwrap()
}

fn of_kind(events: &[Event], kind: Kind) -> impl Iterator<Item = &Event> {
    events.iter().filter(move |event| event.k == kind)
}

fn is_fifo(events: &[Event]) -> bool {
    let mut last = BTreeMap::new();
    of_kind(events, Kind::Recv).all(|receipt| {
        let sent = sending(events, receipt);
        last.insert((sent.n, sent.to), sent.id) <= Some(sent.id)
    })
}

#[test]
fn no_message_overtakes_another_under_fifo() {
    check(stopping(), &|it, _| it.fifo = true, &|events, _| {
        is_fifo(events)
    });
}

#[test]
fn a_script_keeps_fifo_and_the_least_delay() {
    for seed in 0..40 {
        let (fifo, least) = (seed % 2 == 0, 3 + Draw::new(seed, 0).below(20));
        let mut scenario = scenario(Design::Right, Faults::none());
        (scenario.fifo, scenario.delay) = (fifo, ms(least)..ms(30));
        let played = Script::play(&scenario, (), "T-I1", |world| {
            for delay in [100, 40] {
                world.delay(NODES[0], NODES[1], ms(delay));
                world.op(NODES[0], Op::Raise(delay));
            }
            world.run_for(ms(300));
        });
        let events = &played.trace.events;
        let delays = of_kind(events, Kind::Recv).map(|it| it.t - sending(events, it).t);
        assert_eq!(delays.min(), Some(1_000 * least), "seed {seed}");
        assert_eq!(is_fifo(events), fifo, "seed {seed}");
    }
}

#[test]
fn no_more_nodes_stop_than_max_down() {
    let limit = |draw: Draw| draw.below(3) as usize;
    check(
        stopping(),
        &|it, draw| it.faults.max_down = limit(draw),
        &|events, draw| {
            let mut stopped = BTreeSet::new();
            events.iter().all(|event| {
                match event.k {
                    Kind::Crash | Kind::Pause => stopped.insert(event.n),
                    Kind::Up | Kind::Resume => stopped.remove(&event.n),
                    _ => false,
                };
                stopped.len() <= limit(draw)
            })
        },
    );
}

#[test]
fn no_message_is_faster_than_the_delay() {
    let least = |draw: Draw| 3 + draw.below(20);
    check(
        stopping(),
        &|it, draw| it.delay = ms(least(draw))..ms(30),
        &|events, draw| {
            of_kind(events, Kind::Recv)
                .all(|it| it.t - sending(events, it).t >= 1_000 * least(draw))
        },
    );
}

#[test]
fn no_fault_begins_after_the_horizon() {
    let horizon = |draw: Draw| 50 + draw.below(500);
    check(
        stopping(),
        &|it, draw| it.horizon = ms(horizon(draw)),
        &|events, draw| {
            let mut later = events.iter().filter(|it| it.t > 1_000 * horizon(draw));
            later.all(|it| !matches!(it.k, Kind::Crash | Kind::Pause | Kind::Part | Kind::Dup))
        },
    );
}

#[test]
fn no_operation_begins_after_its_time_and_no_event_after_the_end() {
    let last_ask = |draw: Draw| 500 + draw.below(200);
    let set = |it: &mut Scenario<Highest>, draw| {
        (it.horizon, it.quiet) = (ms(500), ms(1_200));
        // Only a detailed trace marks the retries.
        it.internal.detailed = true;
        it.asks_after_faults = ms(last_ask(draw) - 500);
    };
    check(Faults::none(), &set, &|events, draw| {
        let mut first_tries = of_kind(events, Kind::Op).filter(|it| it.of.is_none());
        first_tries.all(|it| it.t <= 1_000 * last_ask(draw))
            && events.iter().all(|it| it.t <= 1_700_000)
    });
}

#[test]
fn no_clock_drifts_beyond_the_bound() {
    let ppm = |draw: Draw| 1_000 * draw.below(9) as u32;
    let drifting = Faults {
        drift: 1.0,
        ..Faults::none()
    };
    check(
        drifting,
        &|it, draw| it.drift_ppm = ppm(draw),
        &|events, draw| {
            let words = of_kind(events, Kind::Clock).flat_map(|it| it.m.split(' '));
            let mut percentages = words.filter_map(|word| word.parse::<f64>().ok());
            percentages.all(|it| it <= f64::from(ppm(draw)) / 10_000.0)
        },
    );
}

#[test]
fn no_more_disks_are_lost_than_max_amnesia() {
    let limit = |draw: Draw| draw.below(2) as usize;
    let forgetting = Faults {
        amnesia: 0.3,
        ..Faults::none()
    };
    check(
        forgetting,
        &|it, draw| it.faults.max_amnesia = limit(draw),
        &|events, draw| events.iter().filter(|it| it.m.contains("disk")).count() <= limit(draw),
    );
}

#[test]
fn only_limits_each_kind_of_fault() {
    use FaultKind::{Aimed, Crash, Drift, Drop, Duplicate, Partition, Pause};
    let aimed = Faults::none().aim("any", |()| true, Strike::Step, 0.5);
    let cases: [(_, &[FaultKind], _); 7] = [
        (stopping(), &[Crash], Kind::Crash),
        (stopping(), &[Pause], Kind::Pause),
        (stopping(), &[Partition], Kind::Part),
        (stopping(), &[Duplicate], Kind::Dup),
        (stopping(), &[Drop, Partition, Crash], Kind::Drop),
        (
            Faults {
                drift: 1.0,
                ..Faults::none()
            },
            &[Drift],
            Kind::Clock,
        ),
        (aimed, &[Aimed], Kind::Clock),
    ];
    let victim = |draw: Draw| NODES[draw.below(3) as usize];
    for (faults, limited, shown_as) in cases {
        let set = |scenario: &mut Scenario<Highest>, draw| {
            for kind in limited {
                scenario.faults = scenario.faults.clone().only(*kind, &[victim(draw)]);
            }
        };
        check(faults, &set, &|events, draw| {
            of_kind(events, shown_as).all(|event| {
                let place = event.id.map_or(event, |_| sending(events, event));
                [Some(place.n), place.to].contains(&Some(victim(draw).0))
            })
        });
    }
}

#[test]
#[should_panic(expected = "Scene doesn't target a node")]
fn only_refuses_a_kind_without_nodes() {
    stopping().only(FaultKind::Scene, &NODES);
}

#[test]
#[should_panic(expected = "`only` was called twice for Crash")]
fn only_refuses_a_second_limit_that_it_would_not_keep() {
    let limited = stopping().only(FaultKind::Crash, &NODES);
    limited.only(FaultKind::Crash, &NODES[..1]);
}

/// The hub of a contention is the only node that restarts after its handlers while two others compete.
#[test]
fn each_peer_is_a_hub_wherever_the_shared_node_stands() {
    for shared in NODES {
        let search = Some(search().sharing(shared));
        let mut scenario = scenario(Design::Right, Faults::none());
        scenario.internal.search = search;
        let mut restarts = BTreeMap::from(NODES.map(|node| (node, 0)));
        for seed in 0..200 {
            for key in run(&scenario, JUDGE, &RunSpec::new(seed)).faults {
                if key.kind == FaultKind::Reboot {
                    *restarts.get_mut(&Addr(key.a)).unwrap() += 1;
                }
            }
        }
        assert_eq!(
            restarts.values().min(),
            Some(&restarts[&shared]),
            "{restarts:?}"
        );
    }
}

fn two_crashes() -> Scope<Highest> {
    Scope::new().budget(Budget {
        crashes: 2,
        ..Budget::NONE
    })
}

#[test]
#[should_panic(expected = "the explorer can't honor `max_down: 1`")]
fn the_explorer_refuses_a_limit_that_its_budget_exceeds() {
    let faults = Faults {
        max_down: 1,
        ..Faults::none()
    };
    let _ = explore(&scenario(Design::Right, faults), (), &two_crashes());
}

#[test]
#[should_panic(expected = "the explorer can't honor `max_amnesia: 0`")]
fn the_explorer_refuses_to_lose_too_many_disks() {
    let faults = Faults {
        max_amnesia: 0,
        ..Faults::none()
    };
    let scope = Scope::new().budget(Budget {
        amnesias: 1,
        ..Budget::NONE
    });
    let _ = explore(&scenario(Design::Right, faults), (), &scope);
}

#[test]
#[should_panic(expected = "the explorer can't honor `only(Crash, ..)`")]
fn the_explorer_refuses_only_in_a_script_too() {
    let faults = Faults::none().only(FaultKind::Crash, &NODES[..1]);
    grade("T-I1", |t| {
        t.search_orders(&scenario(Design::Right, faults), (), &two_crashes())
    });
}
