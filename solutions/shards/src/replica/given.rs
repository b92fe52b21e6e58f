//! Connects a [`Replica`]'s Raft instance and state machine to the tasks in stage 3. Provided.

use super::{Replica, Timer, Wire};
use crate::given::{Config, Group, Id, Input, Machine, Op, Out, REPEAT, Ret, View};
use crate::raft::{self, Command, Index, Payload, Raft};
use node::{Addr, Ctx, LocalTime, Node, OpId, Role};
use std::collections::{BTreeMap, VecDeque};

/// A leader with this many uncommitted commands is falling behind, and stops taking duplicates.
const BEHIND_COMMANDS: usize = 64;
/// The same limit in bytes, for large commands.
const BEHIND_BYTES: usize = 8 << 10;
/// A leader with this many bytes of uncommitted commands doesn't take any new ones.
const FULL_BYTES: usize = 256 << 10;

/// Helpers for your tasks to call.
impl<M: Machine> Replica<M> {
    /// Passes a request to Raft. `on_report` gets the response later in the same handler.
    ///
    /// A leader that can't commit fast enough may drop a proposal without a response, as if the
    /// network had lost the request or message.
    pub(super) fn ask_raft(&mut self, cx: &mut Ctx<'_, Self>, op: raft::Op) {
        if let raft::Op::Propose(command) = &op
            && let Some(reason) = reason_to_drop(&self.raft.view(cx.now()), command)
        {
            return cx.note_in_replay(format_args!("drops a proposal, because {reason}"));
        }
        // Only `Watch` stays open, and no answer needs to be matched with its request.
        self.run_raft(cx, |raft, cx| raft.on_op(cx, OpId::inner(0), op));
    }

    /// Runs [`Machine::apply`]. The state machine's messages go to `send`, and its responses go to
    /// the clients in `waiting`.
    pub(super) fn apply(&mut self, cx: &mut Ctx<'_, Self>, input: Input<M::Msg>) {
        // Raft's messages show a command only as bytes.
        cx.note_in_replay(format_args!("applies {input:?}"));
        let (leads, waiting) = (self.leads, &mut self.waiting);
        let mut out = Outside { cx, leads, waiting };
        self.machine.apply(&mut out, input);
    }

    /// Runs [`Machine::repeat`]. The state machine's messages go to `send`.
    pub(super) fn repeat(&mut self, cx: &mut Ctx<'_, Self>) {
        let (leads, waiting) = (self.leads, &mut self.waiting);
        self.machine.repeat(&mut Outside { cx, leads, waiting });
    }
}

impl<M: Machine> Replica<M> {
    const RAFT: Role<Self, Raft> = Role {
        dir: "raft/",
        cfg: |cfg| &cfg.raft,
        msg: Wire::Raft,
        timer: Timer::Raft,
    };

    fn run_raft(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        run: impl FnOnce(&mut Raft, &mut Ctx<'_, Raft>),
    ) {
        let answers = cx.scope(&Self::RAFT, |cx| run(&mut self.raft, cx));
        self.reports.extend(answers.into_iter().map(|it| it.ret));
    }

    /// Each handler ends with this. The queue keeps the reports in Raft's order, even if
    /// `on_report` asks Raft for something.
    fn settle(&mut self, cx: &mut Ctx<'_, Self>) {
        self.pass_reports(cx);
        if let Some(every) = cx.cfg().snapshot_every {
            self.compact(cx, every);
            self.pass_reports(cx);
        }
    }

    fn pass_reports(&mut self, cx: &mut Ctx<'_, Self>) {
        while let Some(report) = self.reports.pop_front() {
            self.on_report(cx, report);
        }
    }
}

impl<M: Machine> Node for Replica<M> {
    type Config = Config;
    type Msg = Wire<M::Msg>;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = View;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let mut replica = Replica {
            machine: M::new(cx.cfg().group),
            applied: Index(0),
            compacted: Index(0),
            leads: false,
            waiting: BTreeMap::new(),
            reports: VecDeque::new(),
            raft: cx.scope_boot(&Self::RAFT),
        };
        cx.set_timer(Timer::Repeat, REPEAT);
        replica.ask_raft(cx, raft::Op::Watch);
        replica.pass_reports(cx);
        replica
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, call: OpId, op: Op) {
        self.on_request(cx, call, op);
        self.settle(cx);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Self::Msg) {
        match msg {
            Wire::Raft(msg) => self.run_raft(cx, |raft, cx| raft.on_message(cx, from, msg)),
            Wire::Group(msg) => self.on_group_message(cx, from, msg),
        }
        self.settle(cx);
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Raft(timer) => self.run_raft(cx, |raft, cx| raft.on_timer(cx, timer)),
            Timer::Repeat => self.on_repeat(cx),
        }
        self.settle(cx);
    }

    fn on_cancel(&mut self, _cx: &mut Ctx<'_, Self>, call: OpId) {
        self.waiting.retain(|_, waiting| *waiting != call);
    }

    fn view(&self, now: LocalTime) -> View {
        // From Raft and not from our own fields, so that the judge sees a report that was ignored.
        let raft = self.raft.view(now);
        View {
            applied: raft.last_applied.0,
            log: raft.commit_index - raft.snapshot_index,
            ..View::of(&self.machine)
        }
    }
}

/// Clients and groups resend until they get a reply. If a slow or cut-off leader logged every copy,
/// its log would grow without limit, and it would later have to apply and answer each of them.
fn reason_to_drop(raft: &raft::View, command: &Command) -> Option<&'static str> {
    if !raft.leads() {
        return None;
    }
    let uncommitted = raft.last_index() - raft.commit_index;
    let uncommitted = raft.log.iter().rev().take(uncommitted as usize);
    let commands = uncommitted.filter_map(|entry| match &entry.payload {
        Payload::Command(command) => Some(command),
        _ => None,
    });
    let backlog = Vec::from_iter(commands);
    let bytes: usize = backlog.iter().map(|it| it.bytes().len()).sum();
    let is_behind = backlog.len() >= BEHIND_COMMANDS || bytes >= BEHIND_BYTES;
    if is_behind && backlog.contains(&command) {
        Some("the same command is already waiting to be committed")
    } else if bytes >= FULL_BYTES {
        Some("too many commands are waiting to be committed")
    } else {
        None
    }
}

struct Outside<'a, 'c, M: Machine> {
    cx: &'a mut Ctx<'c, Replica<M>>,
    leads: bool,
    waiting: &'a mut BTreeMap<Id, OpId>,
}

impl<M: Machine> Out<M::Msg> for Outside<'_, '_, M> {
    fn send(&mut self, to: Group, msg: M::Msg) {
        Replica::send(self.cx, self.leads, to, msg);
    }

    fn answer(&mut self, id: Id, ret: Ret) {
        if let Some(call) = self.waiting.remove(&id) {
            self.cx.ret(call, ret);
        }
    }
}
