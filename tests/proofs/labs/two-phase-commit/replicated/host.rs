//! [`Host`]: one of the hosts on which the coordinator can run. Raft keeps the coordinator's files equal on all of them.
//!
//! **How it works.** The coordinator runs on the host that leads, and knows nothing of the others: it writes to its files
//! and syncs them, as on a disk of its own. Each write is a proposal to Raft, and a sync waits until the last proposal is
//! committed. What the coordinator sends after a sync waits too. So a bank or a client learns a decision only when a
//! majority of the hosts has it on the disk.
//!
//! **A new leader** commits an entry of its own term before it does anything else. From then on, its copy of the files
//! has every decision that an earlier leader has sent out, and no earlier leader can commit another one. It starts the
//! coordinator with this copy, as after a crash: the coordinator sends out again what is committed, and a transaction
//! without a decision is aborted as soon as one of its banks asks.

use super::machine::{Clock, HOSTS, HostConfig, Machine, Wire};
use dist_commit::{Coordinator, CoordinatorView, Msg, Op, Request, Ret};
use dist_raft::{Command, Index, Raft, Term};
use node::driver::{self, DiskOp, Effect, Env, Files, Input, Moment, Output, TimerChange};
use node::{Addr, Ctx, LocalTime, Node, OpId, Role};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

const RAFT: Role<Machine, Raft> =
    Role { dir: "raft/", cfg: |config| &config.host().raft, msg: Wire::Raft, timer: Clock::Raft };

/// The operation that Raft answers with all its reports.
const WATCH: OpId = OpId::inner(0);
const PROPOSE: OpId = OpId::inner(1);

/// An entry of Raft's log: the coordinator has written to one of its files.
#[derive(Serialize, Deserialize)]
pub struct Write {
    /// The file.
    pub file: String,
    /// Whether the bytes come after the content that was there, or replace it.
    pub appends: bool,
    /// What was written.
    pub bytes: Vec<u8>,
}

impl Write {
    fn new(file: &str, op: &DiskOp) -> Self {
        let (appends, bytes) = match op {
            DiskOp::Append(bytes) => (true, bytes.to_vec()),
            DiskOp::Replace(bytes) => (false, bytes.to_vec()),
            // It would cut off a torn record. Only a disk has those.
            other => panic!("the coordinator only appends to {file:?} or replaces it: {other:?}"),
        };
        Write { file: file.into(), appends, bytes }
    }

    /// The write in an entry.
    pub fn read(command: &Command) -> Self {
        postcard::from_bytes(command.bytes()).expect("all entries are written by `Host::propose`")
    }

    fn apply(self, files: &mut Files) {
        let bytes = self.bytes.into();
        let op = if self.appends { DiskOp::Append(bytes) } else { DiskOp::Replace(bytes) };
        files.apply(&self.file.into(), &op);
    }
}

/// One host.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Host {
    raft: Raft,
    /// The term that this host leads.
    leads: Option<Term>,
    /// The coordinator's files, as far as they are committed.
    files: Files,
    /// The coordinator, if it runs here.
    running: Option<Running>,
    /// What the coordinator showed when all its writes were committed.
    shown: CoordinatorView,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Running {
    coordinator: Coordinator,
    /// The files as the coordinator reads them: with its latest writes.
    files: Files,
    /// What the coordinator has asked for, from the first sync that waits.
    effects: VecDeque<Effect<Msg, Ret>>,
    /// The entry of the latest write, until it is committed.
    proposed: Option<(Index, Term)>,
}

impl Running {
    /// The next effect, unless it has to wait.
    fn next_effect(&mut self) -> Option<Effect<Msg, Ret>> {
        let is_sync = matches!(self.effects.front(), Some(Effect::Sync { .. }));
        if is_sync && self.proposed.is_some() { None } else { self.effects.pop_front() }
    }
}

/// What a host shows on which the coordinator does not run: no start has the number 0.
const STANDBY: CoordinatorView =
    CoordinatorView { epoch: 0, undecided: Vec::new(), committed: Vec::new(), past: Vec::new() };

impl Host {
    pub fn boot(cx: &mut Ctx<'_, Machine>) -> Self {
        let mut host = Host {
            raft: cx.scope_boot(&RAFT),
            leads: None,
            files: Files::default(),
            running: None,
            shown: STANDBY,
        };
        host.raft(cx, |raft, cx| raft.on_op(cx, WATCH, dist_raft::Op::Watch));
        host
    }

    pub fn on_message(&mut self, cx: &mut Ctx<'_, Machine>, from: Addr, msg: Wire) {
        match msg {
            Wire::Raft(msg) => self.raft(cx, |raft, cx| raft.on_message(cx, from, msg)),
            Wire::Commit(msg) => {
                if msg.gid().is_some_and(|gid| self.may_speak_of(gid.epoch)) {
                    self.coordinate(cx, Input::Message(from, msg));
                }
            }
        }
    }

    pub fn on_timer(&mut self, cx: &mut Ctx<'_, Machine>, timer: Clock) {
        match timer {
            Clock::Raft(timer) => self.raft(cx, |raft, cx| raft.on_timer(cx, timer)),
            Clock::Commit(timer) => self.coordinate(cx, Input::Timer(timer)),
        }
    }

    pub fn on_op(&mut self, cx: &mut Ctx<'_, Machine>, id: OpId, op: Op) {
        let epoch = match &op {
            Op::Commit(gid, _) | Op::Abort(gid) | Op::Outcome(gid) => gid.epoch,
            _ => 1,
        };
        match self.may_speak_of(epoch) {
            true => self.coordinate(cx, Input::Op(id, op)),
            false => cx.ret(id, Ret::NotHere),
        }
    }

    /// Whether the coordinator runs here, and knows the transactions of this epoch. If the epoch is a later one, another
    /// host leads now, and this one has not noticed it: its "I know nothing of it" does not mean "aborted".
    fn may_speak_of(&self, epoch: u32) -> bool {
        epoch <= self.shown.epoch
    }

    /// Runs a handler of Raft, and acts on its reports.
    fn raft(&mut self, cx: &mut Ctx<'_, Machine>, run: impl FnOnce(&mut Raft, &mut Ctx<'_, Raft>)) {
        let raft = &mut self.raft;
        for answer in cx.scope(&RAFT, |cx| run(raft, cx)) {
            match answer.ret {
                dist_raft::Ret::Role { term, mine, .. } => {
                    self.leads = mine.then_some(term);
                    self.running = None;
                }
                dist_raft::Ret::Committed { index, term, command } => {
                    self.on_committed(cx, (index, term), command);
                }
                dist_raft::Ret::Accepted { index, term } => {
                    if let Some(running) = &mut self.running {
                        running.proposed = Some((index, term));
                    }
                }
                dist_raft::Ret::NotLeader { .. } => self.running = None,
                _ => {}
            }
        }
    }

    fn on_committed(
        &mut self,
        cx: &mut Ctx<'_, Machine>,
        entry: (Index, Term),
        command: Option<Command>,
    ) {
        if let Some(command) = command {
            Write::read(&command).apply(&mut self.files);
        }
        match &mut self.running {
            Some(running) if running.proposed == Some(entry) => {
                running.proposed = None;
                self.go_on(cx);
            }
            None if self.leads == Some(entry.1) => self.take_over(cx),
            _ => {}
        }
    }

    /// Starts the coordinator here. This host leads, and has every write of earlier leaders that counts.
    fn take_over(&mut self, cx: &mut Ctx<'_, Machine>) {
        let (mut files, mut output) = (self.files.clone(), Output::default());
        let cfg = &config(cx).coordinator;
        let coordinator = driver::boot(moment(cx), cfg, &mut files, &mut output);
        let effects = VecDeque::new();
        self.running = Some(Running { coordinator, files, effects, proposed: None });
        self.carry_out(cx, output);
    }

    /// Runs a handler of the coordinator, if it runs here.
    pub fn coordinate(
        &mut self,
        cx: &mut Ctx<'_, Machine>,
        input: Input<Msg, dist_commit::Timer, Op>,
    ) {
        let Some(Running { coordinator, files, .. }) = &mut self.running else { return };
        let mut output = Output::default();
        let cfg = &config(cx).coordinator;
        driver::step(coordinator, moment(cx), cfg, files, input, &mut output);
        self.carry_out(cx, output);
    }

    fn carry_out(&mut self, cx: &mut Ctx<'_, Machine>, output: Output<Coordinator>) {
        for change in output.timers {
            match change {
                TimerChange::Set(timer, after) => cx.set_timer(Clock::Commit(timer), after),
                TimerChange::Cancel(timer) => cx.cancel_timer(Clock::Commit(timer)),
            }
        }
        if let Some(running) = &mut self.running {
            running.effects.extend(output.effects);
        }
        self.go_on(cx);
    }

    /// Carries out the coordinator's effects in order, up to a sync that has to wait.
    fn go_on(&mut self, cx: &mut Ctx<'_, Machine>) {
        while let Some(effect) = self.running.as_mut().and_then(Running::next_effect) {
            match effect {
                Effect::Send { to, msg } => cx.send(to, Wire::Commit(naming_all_hosts(cx, msg))),
                Effect::Ret { id, ret, .. } => cx.ret(id, ret),
                Effect::Disk { file, op, .. } => self.propose(cx, &Write::new(&file, &op)),
                Effect::Sync { .. } => {}
                Effect::Note(text) => cx.note(text),
            }
        }
    }

    fn propose(&mut self, cx: &mut Ctx<'_, Machine>, write: &Write) {
        let bytes = postcard::to_vec(write).expect("a write has a postcard encoding");
        let propose = dist_raft::Op::Propose(bytes.into());
        self.raft(cx, |raft, cx| raft.on_op(cx, PROPOSE, propose));
    }

    /// Every handler ends with this.
    pub fn settle(&mut self, now: LocalTime) {
        match &self.running {
            Some(running) if running.effects.is_empty() => {
                self.shown = running.coordinator.view(now);
            }
            Some(_) => {}
            None => self.shown = STANDBY,
        }
    }

    pub fn view(&self) -> CoordinatorView {
        self.shown.clone()
    }
}

/// A bank in doubt asks the host that the identifier names, and the participants that it was told
/// of. So it is told of the other hosts too, because the coordinator may run on one of them.
fn naming_all_hosts(cx: &Ctx<'_, Machine>, msg: Msg) -> Msg {
    match msg {
        Msg::Request(gid, Request::Prepare { mut participants }) => {
            let hosts = &config(cx).raft.initial.voters;
            participants.extend(hosts.iter().filter(|host| **host != gid.coordinator));
            Msg::Request(gid, Request::Prepare { participants })
        }
        other => other,
    }
}

fn config<'c>(cx: &Ctx<'c, Machine>) -> &'c HostConfig {
    cx.cfg().host()
}

/// All hosts play the same coordinator, so its identifiers have one address.
fn moment(cx: &Ctx<'_, Machine>) -> Moment {
    Moment { me: HOSTS[0], now: cx.now(), wall: cx.wall() }
}
