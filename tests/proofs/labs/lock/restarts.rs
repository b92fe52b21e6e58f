//! A restart on a real machine. The simulator never repeats an [`OpId`], but a real process counts
//! from 0 at each start.

use crate::support::replicas::THREE;
use crate::support::*;
use dist_lock::{Cast, CastConfig, Msg, Op, RegisterReply, Reply, Token, View};
use node::driver::{self, Effect, Files, Input, Moment, Output};
use node::{Addr, LocalTime, Node, OpId, WallTime};
use sim::ms;

type Answers = Vec<(Addr, Msg)>;

/// A day in 2027, in seconds since 1970.
const FIRST_START: i64 = 1_800_000_000;

/// A process starts at `date` and gets `op`. It receives the `late` answers, or else a yes to each
/// of its requests. Returns what it has received, and its view.
fn live(cfg: &CastConfig, op: &Op, date: i64, late: Option<Answers>) -> (Answers, View) {
    let wall = WallTime::from_unix_micros(date * 1_000_000);
    let at = Moment { me: A, now: LocalTime::default(), wall };
    let (mut disk, mut out) = (Files::default(), Output::default());
    let mut node: Cast = driver::boot(at, cfg, &mut disk, &mut out);
    let first_op = Input::Op(OpId::external(0), op.clone());
    driver::step(&mut node, at, cfg, &mut disk, first_op, &mut out);
    let answers = late.unwrap_or_else(|| out.effects.iter().filter_map(yes_to).collect());
    for (from, msg) in answers.clone() {
        driver::step(&mut node, at, cfg, &mut disk, Input::Message(from, msg), &mut out);
    }
    (answers, node.view(at.now))
}

fn yes_to<R>(effect: &Effect<Msg, R>) -> Option<(Addr, Msg)> {
    let Effect::Send { to, msg } = effect else { return None };
    let yes = match *msg {
        Msg::Request(id, _) => Msg::Reply(id, Reply::Granted { token: Token::NONE }),
        Msg::ToRegister(id, _) => Msg::FromRegister(id, RegisterReply::All(Vec::new())),
        _ => return None,
    };
    Some((*to, yes))
}

#[test]
fn a_restarted_process_repeats_no_request_id_and_no_owner() {
    for (scene, addr, op) in [
        (plain(&[A]), A, lock()),
        (sessions(&[A]), A, lock()),
        (redlock(&[A], &THREE, ms(0)), A, lock()),
        (registered(&[A]), ONE, Op::Lead),
    ] {
        let cfg = &scene.places.iter().find(|it| it.addr == addr).expect("a node").cfg;
        let (_, unanswered) = live(cfg, &op, FIRST_START, Some(Vec::new()));
        let (old_answers, first) = live(cfg, &op, FIRST_START, None);
        assert_ne!(first, unanswered, "{cfg:?} takes the answers to its own requests");
        for date in [FIRST_START + 1, FIRST_START - 1] {
            let (_, misled) = live(cfg, &op, date, Some(old_answers.clone()));
            assert_eq!(misled, unanswered, "{cfg:?} got only answers to its earlier process");
            // With the same owner, the server would repeat the old grant, which may expire at once.
            if let (_, second @ View::Client(_)) = live(cfg, &op, date, None) {
                assert_ne!(second, first, "{cfg:?} needs a new owner value");
            }
        }
    }
}
