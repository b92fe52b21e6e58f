//! Random runs.

use super::{effect, probes, request};
use services::shop::{Answer, accounts};
use sim::internal::RunSpec;
use sim::internal::trace::Kind;
use sim::{Ask, Scenario, Violation, grade, ms};
use world::{History, Machine, Op, Service, Trouble, shop};

/// A client for each verb, under all faults. After the faults, a last client reads the shop's balance.
fn troubled(verbs: &[&'static str]) -> Scenario<Machine> {
    let faults = probes().faults(&[Trouble::Network, Trouble::Shops, Trouble::Services]);
    let mut scenario = probes().scenario().with_faults(faults).lasting(ms(4000), ms(4000));
    for verb in verbs.iter().copied() {
        scenario = scenario.client(verb, move |turn| {
            let op = Op::Ask(request(verb, &format!("{verb}-{}", turn.nth)));
            let node = shop(*turn.one_of(0, &[1, 2]));
            (turn.now.0 < 4_000_000).then_some(Ask { node, op, after: ms(40) })
        });
    }
    let scenario = scenario.client("auditor", |turn| {
        let op = Op::Ask(request("balance", "audit"));
        (turn.nth == 0).then_some(Ask { node: shop(1), op, after: ms(7000) })
    });
    scenario
        .asking_after_faults(ms(3500))
        .must_succeed(0.5, |ret| *ret == world::Ret::Answer(Answer::Done))
}

fn answers_agree_with_effects(history: &History) -> Result<(), Violation> {
    let revenue = format!("Ok({:?})", history.balance(&accounts::revenue()));
    for asked in history.requests.iter().filter(|_| history.is_over) {
        let id = asked.request.order().unwrap_or_default();
        let agrees = match asked.answer.as_ref().map(|(_, answer)| answer) {
            Some(Answer::Done) => effect(history, id).is_some(),
            Some(Answer::Failed) => effect(history, id).is_none(),
            Some(Answer::Invalid(balance)) => *balance == revenue,
            _ => id != "audit",
        };
        if !agrees {
            return Err(Violation::new("the history", format!("{asked:?}")).about([asked.id]));
        }
    }
    match history.log().iter().zip(0..).all(|(record, offset)| record.offset == offset) {
        true => Ok(()),
        false => Err(Violation::new("the history", "the log has a gap or a repetition")),
    }
}

#[test]
fn under_all_faults_the_history_has_exactly_the_calls_that_took_effect() {
    grade("the history", |t| {
        let scenario = troubled(&["put", "post", "publish"]);
        probes().swarm(t, &[scenario], answers_agree_with_effects, 40);
    });
}

#[test]
fn a_select_without_biased_is_reported_with_its_remedy() {
    let test = || {
        grade("replay", |t| probes().swarm(t, &[troubled(&["select"])], |_: &History| Ok(()), 2))
    };
    let panic = std::panic::catch_unwind(test).unwrap_err();
    let message = panic.downcast_ref::<String>().unwrap();
    assert!(
        message.contains("not deterministic") && message.contains("services::select!"),
        "{message}"
    );
}

#[test]
fn a_panic_in_a_spawned_task_ends_the_run_and_names_its_line() {
    let outcome = sim::internal::run(&troubled(&["spawn"]), (), &RunSpec::default());
    let panic = outcome.failure.and_then(|failure| failure.panic).unwrap();
    assert_eq!(panic.todo(), Some("a task"));
    assert!(panic.location.unwrap().contains("simulated.rs"));
}

#[test]
fn a_trace_has_one_lane_for_each_service_and_about_60_events() {
    let spec = RunSpec { trace: true, ..RunSpec::default() };
    let trace =
        sim::internal::run(&troubled(&["put", "post", "publish"]), (), &spec).trace.unwrap();
    let fronts = Service::ALL.map(|service| service.front().0);
    assert!(trace.nodes.iter().all(|lane| lane.role != "service" || fronts.contains(&lane.id)));
    assert!(trace.events.len() <= 60 && trace.folded > 200, "{} events", trace.events.len());
    assert!(trace.events.is_sorted_by_key(|event| event.t));
    for (place, event) in trace.events.iter().enumerate() {
        assert!(trace.nodes.iter().any(|lane| lane.id == event.n));
        let is_sent =
            trace.events[..place].iter().any(|it| it.k == Kind::Send && it.id == event.id);
        assert!(is_sent || !matches!(event.k, Kind::Recv | Kind::Drop), "{event:?}");
    }
}
