//! Tests how an inner node's responses are ordered among its other effects.

use node::driver::{self, Effect, Files, Input, Moment, Output};
use node::{Addr, Ctx, LocalTime, Node, OpId, Role, WallTime};

const ID: OpId = OpId::inner(1);

/// Responds before its write is durable, and again afterward.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Hasty;

impl Node for Hasty {
    type Config = ();
    type Msg = ();
    type Timer = ();
    type Op = ();
    type Ret = u8;
    type View = ();
    fn boot(_: &mut Ctx<'_, Self>) -> Self {
        Hasty
    }
    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, (): ()) {}
    fn on_timer(&mut self, _: &mut Ctx<'_, Self>, (): ()) {}
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, (): ()) {
        cx.ret_more(id, 1);
        cx.disk().sync("log");
        cx.ret(id, 2);
        cx.send(Addr(2), ());
    }
    fn view(&self, _: LocalTime) {}
}

/// Runs [`Hasty`] in a scope, and forwards its responses.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Outer;

impl Node for Outer {
    type Config = ();
    type Msg = ();
    type Timer = ();
    type Op = ();
    type Ret = u8;
    type View = ();
    fn boot(_: &mut Ctx<'_, Self>) -> Self {
        Outer
    }
    fn on_message(&mut self, _: &mut Ctx<'_, Self>, _: Addr, (): ()) {}
    fn on_timer(&mut self, _: &mut Ctx<'_, Self>, (): ()) {}
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, (): ()) {
        let role: Role<Self, Hasty> = Role {
            dir: "",
            cfg: |cfg| cfg,
            msg: |msg| msg,
            timer: |timer| timer,
        };
        for answer in cx.scope(&role, |cx| Hasty.on_op(cx, id, ())) {
            cx.ret_more(answer.id, answer.ret);
        }
    }
    fn view(&self, _: LocalTime) {}
}

node::cast! {
    enum Cast {
        type Msg = ();
        type Timer = ();
        type Op = ();
        type Ret = u8;
        type View = ();
    }
    enum CastConfig;

    Hasty(Hasty) { view: |view| view, ret: |ret| ret * 10 }
}

/// Describes the effects of one operation.
fn effects<N: Node<Op = (), Ret = u8>>(cfg: &N::Config) -> Vec<String> {
    let at = Moment {
        me: Addr(1),
        now: LocalTime::from_micros(0),
        wall: WallTime::from_unix_micros(0),
    };
    let (mut files, mut out) = (Files::default(), Output::default());
    let mut node: N = driver::boot(at, cfg, &mut files, &mut out);
    driver::step(&mut node, at, cfg, &mut files, Input::Op(ID, ()), &mut out);
    let word = |effect: &Effect<N::Msg, u8>| match effect {
        Effect::Ret { ret, last, .. } if *last => format!("last answer {ret}"),
        Effect::Ret { ret, .. } => format!("answer {ret}"),
        Effect::Sync { .. } => "sync".into(),
        Effect::Send { .. } => "send".into(),
        other => format!("{other:?}"),
    };
    out.effects.iter().map(word).collect()
}

#[test]
fn a_cast_keeps_the_order_of_a_roles_effects() {
    let seen = effects::<Cast>(&CastConfig::Hasty);
    assert_eq!(seen, ["answer 10", "sync", "last answer 20", "send"]);
}

#[test]
fn a_scope_returns_the_answers_after_all_other_effects() {
    let seen = effects::<Outer>(&());
    assert_eq!(seen, ["sync", "send", "answer 1", "answer 2"]);
}
