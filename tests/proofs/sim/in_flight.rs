//! What each order of a script or a story does to the messages, timers and syncs that are already under way.

use node::{Addr, Ctx, LocalTime, Node, OpId};
use sim::prelude::*;

const A: Addr = Addr(1);
const B: Addr = Addr(2);
/// What a node notes when its timer fires.
const RING: u8 = 0;
const NOTHING: [u8; 0] = [];

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Op {
    Send(u8),
    /// Sends the first number, syncs, writes, and sends the second.
    AroundSync(u8, u8),
    /// The answer comes when the timer fires, after 100 ms.
    Wait,
}

/// Shows what it has received since it last started, in order.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
struct Inbox(Vec<u8>);

impl Node for Inbox {
    type Config = ();
    type Msg = u8;
    type Timer = OpId;
    type Op = Op;
    type Ret = ();
    type View = Vec<u8>;

    fn boot(_: &mut Ctx<'_, Self>) -> Self {
        Inbox::default()
    }
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        match op {
            Op::Send(number) => cx.send(B, number),
            Op::AroundSync(first, second) => {
                cx.send(B, first);
                cx.disk().sync("file");
                cx.disk().append("file", [second]);
                cx.send(B, second);
            }
            Op::Wait => return cx.set_timer(id, ms(100)),
        }
        cx.ret(id, ());
    }
    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, number: u8) {
        self.0.push(number);
    }
    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        self.0.push(RING);
        cx.ret(id, ());
    }
    fn view(&self, _: LocalTime) -> Vec<u8> {
        self.0.clone()
    }
}

/// Each message takes 20 ms.
fn scenario() -> Scenario<Inbox> {
    Scenario::new("toy")
        .node(A, "A", "node", ())
        .node(B, "B", "node", ())
        .client("Ann", |_| None)
        .with_delay(ms(20)..ms(20))
        .may_stay_unanswered()
}

type Run = Script<Inbox>;

/// What B has received a second after `play`.
#[track_caller]
fn received(play: impl FnOnce(&mut Run)) -> Vec<u8> {
    let played = Script::play(&scenario(), (), "in flight", |run| {
        play(run);
        run.run_for(ms(1_000));
        run.view(B).unwrap()
    });
    assert_eq!(played.failure, None);
    played.value.unwrap()
}

/// The `order` comes while message 1 is in flight, and before message 2 is sent.
#[track_caller]
fn around(order: fn(&mut Run)) -> Vec<u8> {
    received(|run| {
        run.op(A, Op::Send(1));
        run.run_for(ms(5));
        order(run);
        run.op(A, Op::Send(2));
    })
}

/// The `order` comes while message 1 is held.
#[track_caller]
fn while_held(order: fn(&mut Run)) -> Vec<u8> {
    received(|run| {
        run.hold(A, B);
        run.op(A, Op::Send(1));
        order(run);
    })
}

#[test]
fn an_order_for_a_link_only_affects_the_messages_that_are_sent_later() {
    assert_eq!(around(|_| ()), [1, 2]);
    assert_eq!(around(|run| run.cut_link(A, B)), [1]);
    assert_eq!(around(|run| run.isolate(A)), [1]);
    assert_eq!(around(|run| run.isolate(B)), [1]);
    assert_eq!(around(|run| run.partition(&[&[A], &[B]])), [1]);
    assert_eq!(around(|run| run.hold(A, B)), [1]);
    assert_eq!(around(|run| run.hold_all()), [1]);
    assert_eq!(around(|run| run.drop_next(A, B, 1)), [1]);
    assert_eq!(around(|run| run.duplicate_next(A, B, ms(1))), [1, 2, 2]);
    assert_eq!(around(|run| run.delay(A, B, ms(1))), [2, 1]);
}

#[test]
fn a_message_in_flight_is_not_a_held_one() {
    let orders: [fn(&mut Run); 2] = [
        |run| run.deliver(A, B, |_| true),
        |run| run.lose(A, B, |_| true),
    ];
    for order in orders {
        let played = Script::play(&scenario(), (), "in flight", |run| {
            run.op(A, Op::Send(1));
            run.hold_all();
            assert!(run.waiting().is_empty());
            order(run);
        });
        let message = played.failure.unwrap().violation.message;
        assert!(message.contains("no such message"), "{message}");
    }
}

#[test]
fn a_held_message_survives_a_cut_and_crosses_it() {
    let released = while_held(|run| {
        run.cut_link(A, B);
        run.drop_next(A, B, 9);
        run.duplicate_next(A, B, ms(1));
        run.op(A, Op::Send(2));
        run.release(A, B);
    });
    assert_eq!(released, [1]);
    let delivered = while_held(|run| {
        run.cut_link(A, B);
        run.deliver(A, B, |_| true);
    });
    assert_eq!(delivered, [1]);
}

#[test]
fn a_released_message_takes_the_delay_that_its_link_has_then() {
    let late = while_held(|run| {
        run.delay(A, B, ms(2_000));
        run.release_all();
    });
    assert_eq!(late, NOTHING);
}

#[test]
fn the_copy_of_a_held_message_is_not_held() {
    let copies = while_held(|run| {
        run.duplicate_next(A, B, ms(1));
        run.op(A, Op::Send(2));
    });
    assert_eq!(copies, [2]);
}

#[test]
fn healing_brings_nothing_back_and_releases_nothing() {
    let healed = received(|run| {
        run.cut_link(A, B);
        run.op(A, Op::Send(1));
        run.heal_link(A, B);
        run.op(A, Op::Send(2));
    });
    assert_eq!(healed, [2]);
    assert_eq!(while_held(|run| run.heal()), NOTHING);
}

#[test]
fn a_crash_only_loses_the_messages_that_arrive_while_the_node_is_down() {
    let down_for = |node, time| {
        received(|run| {
            run.op(A, Op::Send(1));
            run.crash(node);
            run.run_for(time);
            run.restart(node);
        })
    };
    assert_eq!(down_for(A, ms(50)), [1]);
    assert_eq!(down_for(B, ms(5)), [1]);
    assert_eq!(down_for(B, ms(50)), NOTHING);
    let halfway = received(|run| {
        run.crash_at_effect(A, 1);
        run.op(A, Op::AroundSync(1, 2));
    });
    assert_eq!(halfway, [1]);
}

#[test]
fn a_crash_loses_timers_and_whatever_waits_in_the_node() {
    let input = received(|run| {
        run.op(B, Op::Wait);
        run.op(A, Op::Send(1));
        run.pause(B);
        run.run_for(ms(50));
        run.crash(B);
        run.restart(B);
    });
    assert_eq!(input, NOTHING);
    let effects = received(|run| {
        run.slow_sync(A);
        run.op(A, Op::AroundSync(1, 2));
        run.crash(A);
        run.restart(A);
    });
    assert_eq!(effects, [1]);
}

#[test]
fn a_pause_keeps_the_input_in_order_and_lets_sent_messages_arrive() {
    let input = received(|run| {
        run.op(B, Op::Wait);
        run.op(A, Op::Send(1));
        run.pause(B);
        run.run_for(ms(50));
        let timer = *run.timers(B)[0];
        run.fire(B, &timer);
        run.op(A, Op::Send(2));
        run.run_for(ms(50));
        assert_eq!(run.view(B), Some(vec![]));
        run.resume(B);
    });
    assert_eq!(input, [1, RING, 2]);
    assert_eq!(around(|run| run.pause(A)), [1]);
}

#[test]
fn a_message_behind_a_slow_sync_is_sent_when_the_sync_ends() {
    let finished_after = |order: fn(&mut Run)| {
        received(|run| {
            run.slow_sync(A);
            run.op(A, Op::AroundSync(1, 2));
            order(run);
            run.finish_sync(A);
        })
    };
    assert_eq!(finished_after(|_| ()), [1, 2]);
    assert_eq!(finished_after(|run| run.cut_link(A, B)), [1]);
    assert_eq!(finished_after(|run| run.pause(A)), [1]);
    assert_eq!(finished_after(|run| run.fail_next_sync(A)), [1, 2]);
    assert_eq!(finished_after(|run| run.leave_room(A, 0)), [1, 2]);
}

#[test]
fn a_pending_timer_follows_the_rate_but_not_the_wall_clock() {
    let fires_at = |order: fn(&mut Run)| {
        let mut time = 0;
        received(|run| {
            let id = run.op(B, Op::Wait);
            run.run_for(ms(50));
            order(run);
            run.run_until(ms(500), |run| run.answer(id).is_some());
            time = run.now().as_micros() / 1_000;
        });
        time
    };
    assert_eq!(fires_at(|run| run.step_wall(B, 3_600_000_000)), 100);
    assert_eq!(fires_at(|run| run.next_within(B, &[ms(1)])), 100);
    assert_eq!(fires_at(|run| run.set_rate(B, 250_000)), 90);
}

#[test]
fn a_canceled_operation_takes_effect_without_an_answer() {
    let effect = received(|run| {
        let id = run.op(B, Op::Wait);
        run.cancel(id);
        run.run_for(ms(200));
        assert_eq!(run.answer(id), None);
    });
    assert_eq!(effect, [RING]);
}

/// At the end, B has received exactly these messages.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Received(&'static [u8]);

impl Checker<Inbox> for Received {
    fn after(&mut self, _: &Step<'_, Inbox>) -> Result<(), Violation> {
        Ok(())
    }
    fn at_end(&mut self, step: &Step<'_, Inbox>) -> Result<(), Violation> {
        match step.view(B) {
            Some(seen) if seen == self.0 => Ok(()),
            seen => Err(Violation::new("Received", format!("{seen:?}"))),
        }
    }
}

fn send(story: &mut Story<Inbox>, number: u8) {
    story.ask(0, A, &|_| Op::Send(number));
    story.wait(ms(5)..ms(6));
}

#[test]
fn the_orders_of_a_story_do_the_same() {
    fn around(story: &mut Story<Inbox>, order: fn(&mut Story<Inbox>)) {
        send(story, 1);
        order(story);
        send(story, 2);
    }
    fn released_over_a_cut(story: &mut Story<Inbox>) {
        story.hold(&[A], &[B]);
        around(story, |it| it.cut(&[A], &[B]));
        story.release();
    }
    let only_the_first: [fn(&mut Story<Inbox>); 5] = [
        |story| around(story, |it| it.cut(&[A], &[B])),
        |story| around(story, |it| it.separate(&[A], &[B])),
        |story| around(story, |it| it.separate_forever(A, B)),
        |story| around(story, |it| it.stop_forever(A)),
        released_over_a_cut,
    ];
    // These end with the time for faults, and then message 2 follows.
    let both: [fn(&mut Story<Inbox>); 3] = [
        |story| around(story, |it| it.pause(B)),
        |story| around(story, |it| (it.crash(&[B]), it.start(&[B])).1),
        |story| around(story, |it| it.hold(&[A], &[B])),
    ];
    let overtaken = |story: &mut Story<Inbox>| {
        around(story, |it| it.hold(&[A], &[B]));
        story.stop_holding();
        send(story, 3);
    };
    grade("Received", |test| {
        test.stories(&[scenario()], Received(&[1]), &only_the_first, 1);
        test.stories(&[scenario()], Received(&[1, 2]), &both, 1);
        test.stories(&[scenario()], Received(&[1, 3, 2]), &[overtaken], 1);
    });
}

#[test]
fn a_story_may_wait_beyond_the_end_of_its_scenario() {
    let plot = |story: &mut Story<Inbox>| story.wait_until(ms(60_000));
    grade("Received", |test| {
        test.stories(&[scenario()], Received(&[]), &[plot], 1)
    });
}
