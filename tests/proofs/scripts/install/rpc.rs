//! Tests of a learner of the first release with the rpc lab, for stage 3. They catch each bug that has points.

use dist_rpc::{Cast, CastConfig, Config, Op, Ret};
use node::Addr;
use sim::{Scenario, Script, grade, ms};

const SERVER: Addr = Addr(0);
const CLIENT: Addr = Addr(1);

fn nodes() -> Scenario<Cast> {
    let config = Config { max_attempts: 3, ..Config::new(SERVER) };
    Scenario::new("rpc").node(CLIENT, "client", "client", CastConfig::Client(config)).node(
        SERVER,
        "server",
        "server",
        CastConfig::Server,
    )
}

fn reboot(world: &mut Script<Cast>, node: Addr) {
    if world.view(node).is_some() {
        world.crash(node);
    }
    world.restart(node);
}

fn add_five(world: &mut Script<Cast>, expected: Ret) {
    let call = world.op(CLIENT, Op::Add(5));
    world.run_for(ms(2_000));
    world.expect_eq(world.answer(call).copied(), Some(expected), "the answer");
}

#[test]
fn each_answer_of_a_restarted_client_is_true() {
    grade("ReplyFidelity", |test| {
        test.script(&nodes(), (), |world| {
            add_five(world, Ret::Total(5));
            reboot(world, CLIENT);
            add_five(world, Ret::Total(10));
            world.cut_link(SERVER, CLIENT);
            add_five(world, Ret::Unknown);
        });
    });
}

#[test]
fn a_crash_of_the_server_does_not_count_twice() {
    grade("AtMostOnce", |test| {
        for effects in 0..8 {
            test.script(&nodes(), (), |world| {
                world.drop_next(SERVER, CLIENT, 1);
                world.crash_at_effect(SERVER, effects);
                let call = world.op(CLIENT, Op::Add(5));
                world.run_for(ms(30));
                reboot(world, SERVER);
                world.run_for(ms(2_000));
                world.expect_eq(world.answer(call).copied(), Some(Ret::Total(5)), "the answer");
            });
        }
    });
}
