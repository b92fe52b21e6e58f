//! The context through which a handler sends messages, sets timers and uses its disk.

use crate::driver::{
    Deed, Effect, Env, Input, Moment, Output, TimerChange, observer, record_origin,
};
use crate::{Addr, Answer, DiskRef, LocalTime, Node, OpId, Role, WallTime};
use std::fmt::Display;
use std::ops::Range;
use std::time::Duration;

/// A handler's only connection to the outside world.
///
/// Methods such as [`send`](Ctx::send) don't act immediately. They add an effect to a list, which
/// the driver carries out in order after the handler returns.
pub struct Ctx<'a, N: Node> {
    pub(crate) at: Moment,
    cfg: &'a N::Config,
    /// The prefix of this node's file names. It's empty unless the node is embedded in another.
    pub(crate) dir: String,
    pub(crate) env: &'a mut dyn Env,
    pub(crate) out: &'a mut Output<N>,
}

impl<'a, N: Node> Ctx<'a, N> {
    pub(crate) fn new(
        at: Moment,
        cfg: &'a N::Config,
        env: &'a mut dyn Env,
        out: &'a mut Output<N>,
    ) -> Self {
        Ctx {
            at,
            cfg,
            dir: String::new(),
            env,
            out,
        }
    }

    /// Returns this node's address.
    pub fn me(&self) -> Addr {
        self.at.me
    }

    /// Returns this node's configuration. The result doesn't borrow the context, so you can call
    /// `cx.send` inside a loop over `cx.cfg().peers`.
    pub fn cfg(&self) -> &'a N::Config {
        self.cfg
    }

    /// Reads the monotonic clock, which is the one to use for timeouts and durations. It may drift,
    /// and it starts over at each boot.
    pub fn now(&self) -> LocalTime {
        self.at.now
    }

    /// Reads the wall clock, which tells the date. It may jump forward or backward.
    pub fn wall(&self) -> WallTime {
        self.at.wall
    }

    /// Sends a message. The network may lose, delay, duplicate or reorder it.
    #[track_caller]
    pub fn send(&mut self, to: Addr, msg: N::Msg) {
        record_origin(self.env, Deed::Send);
        self.out.effects.push(Effect::Send { to, msg });
    }

    /// Sends `msg` to each address in `to`, in order, but skips this node's own address.
    #[track_caller]
    pub fn send_all<'p>(&mut self, to: impl IntoIterator<Item = &'p Addr>, msg: N::Msg) {
        for addr in to {
            if *addr != self.at.me {
                self.send(*addr, msg.clone());
            }
        }
    }

    /// Sets `timer` to fire once `after` has passed on this node's clock. If the same timer is
    /// already pending, this replaces it, even if it's overdue.
    #[track_caller]
    pub fn set_timer(&mut self, timer: N::Timer, after: Duration) {
        record_origin(self.env, Deed::Timer);
        self.out.timers.push(TimerChange::Set(timer, after));
    }

    /// Sets `timer` to fire after a random delay in the range `within`.
    #[track_caller]
    pub fn set_timer_within(&mut self, timer: N::Timer, within: Range<Duration>) {
        let after = self.env.within(within);
        self.set_timer(timer, after);
    }

    /// Cancels `timer` if it's pending. It won't fire after this handler returns, even if it's long
    /// overdue because the node was paused.
    #[track_caller]
    pub fn cancel_timer(&mut self, timer: N::Timer) {
        record_origin(self.env, Deed::Timer);
        self.out.timers.push(TimerChange::Cancel(timer));
    }

    /// Returns a random number in `0..n`, or 0 if `n` is 0. This and [`Ctx::set_timer_within`] are
    /// a node's only sources of randomness.
    pub fn choose(&mut self, n: u32) -> u32 {
        if n <= 1 { 0 } else { self.env.choose(n) }
    }

    /// Sends the final response to the operation `id`.
    #[track_caller]
    pub fn ret(&mut self, id: OpId, ret: N::Ret) {
        self.push_ret(id, ret, true);
    }

    /// Sends a response to the operation `id`, but keeps the operation open for more responses, as
    /// a watch does.
    #[track_caller]
    pub fn ret_more(&mut self, id: OpId, ret: N::Ret) {
        self.push_ret(id, ret, false);
    }

    #[track_caller]
    fn push_ret(&mut self, id: OpId, ret: N::Ret, last: bool) {
        record_origin(self.env, Deed::Ret(id));
        self.out.effects.push(Effect::Ret { id, ret, last });
    }

    /// Gives access to this node's files.
    pub fn disk(&mut self) -> DiskRef<'_, N> {
        DiskRef {
            dir: &self.dir,
            env: self.env,
            effects: &mut self.out.effects,
        }
    }

    /// Adds a note to the trace, to help you debug. It doesn't change what the node does.
    pub fn note(&mut self, text: impl Display) {
        self.out.effects.push(Effect::Note(text.to_string()));
    }

    /// Like [`Ctx::note`], but only a replay shows it, and other runs don't format it. Provided
    /// code uses this, so that its notes don't bury a test's result.
    pub fn note_in_replay(&mut self, text: impl Display) {
        if self.env.origins().is_some() {
            self.note(text);
        }
    }

    /// Runs a handler of an embedded node, and returns the responses that it produced.
    ///
    /// The inner node's other effects become this node's, in order. Any effects that you add for
    /// the responses therefore happen after those.
    #[must_use = "an inner node's responses are lost unless you handle them"]
    pub fn scope<I: Node>(
        &mut self,
        role: &Role<N, I>,
        run: impl FnOnce(&mut Ctx<'_, I>),
    ) -> Vec<Answer<I::Ret>> {
        let cfg = (role.cfg)(self.cfg);
        self.scope_with(cfg, role.dir, role.msg, role.timer, run).1
    }

    /// Like [`Ctx::scope`], but calls the handler for `input` itself. The simulator can then see that
    /// call, and tell you if it broke one of the lab's rules.
    #[must_use = "an inner node's responses are lost unless you handle them"]
    pub fn scope_step<I: Node>(
        &mut self,
        role: &Role<N, I>,
        node: &mut I,
        input: Input<I::Msg, I::Timer, I::Op>,
    ) -> Vec<Answer<I::Ret>> {
        self.scope(role, |cx| observer::step(node, cx, input))
    }

    /// Boots an embedded node. It shouldn't respond to an operation while it boots, and any such
    /// response is dropped.
    pub fn scope_boot<I: Node>(&mut self, role: &Role<N, I>) -> I {
        let cfg = (role.cfg)(self.cfg);
        self.scope_with(cfg, role.dir, role.msg, role.timer, observer::boot)
            .0
    }

    /// Like [`Ctx::scope`], but for one of several inner nodes that you tell apart by a key. `msg`
    /// and `timer` can capture that key, and `dir` should contain it.
    ///
    /// Returns the result of `run` and the inner node's responses.
    pub fn scope_with<I: Node, T>(
        &mut self,
        cfg: &I::Config,
        dir: &str,
        msg: impl Fn(I::Msg) -> N::Msg,
        timer: impl Fn(I::Timer) -> N::Timer,
        run: impl FnOnce(&mut Ctx<'_, I>) -> T,
    ) -> (T, Vec<Answer<I::Ret>>) {
        let mut answers = Vec::new();
        let keep = |answer| {
            answers.push(answer);
            None
        };
        let value = self.nest(cfg, dir, msg, timer, keep, run);
        (value, answers)
    }

    /// Runs a handler of an inner node, and appends its effects and timer changes to this node's.
    ///
    /// Each response goes through `forward`. If that returns `Some`, the result takes the
    /// response's position among the effects. Otherwise the response is left out.
    pub(crate) fn nest<I: Node, T>(
        &mut self,
        cfg: &I::Config,
        dir: &str,
        msg: impl Fn(I::Msg) -> N::Msg,
        timer: impl Fn(I::Timer) -> N::Timer,
        mut forward: impl FnMut(Answer<I::Ret>) -> Option<N::Ret>,
        run: impl FnOnce(&mut Ctx<'_, I>) -> T,
    ) -> T {
        let mut inner_out = Output::default();
        let mut inner = Ctx {
            at: self.at,
            cfg,
            dir: format!("{}{dir}", self.dir),
            env: self.env,
            out: &mut inner_out,
        };
        let value = run(&mut inner);

        for effect in inner_out.effects {
            let effect = match effect {
                Effect::Send { to, msg: m } => Effect::Send { to, msg: msg(m) },
                Effect::Ret { id, ret, last } => match forward(Answer { id, ret, last }) {
                    Some(ret) => Effect::Ret { id, ret, last },
                    None => continue,
                },
                Effect::Disk { file, op, fits } => Effect::Disk { file, op, fits },
                Effect::Sync { file } => Effect::Sync { file },
                Effect::Note(text) => Effect::Note(text),
            };
            self.out.effects.push(effect);
        }
        for change in inner_out.timers {
            self.out.timers.push(match change {
                TimerChange::Set(t, after) => TimerChange::Set(timer(t), after),
                TimerChange::Cancel(t) => TimerChange::Cancel(timer(t)),
            });
        }
        value
    }
}
