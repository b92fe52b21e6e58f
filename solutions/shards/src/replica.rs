//! [`Replica`]: one server in a group. It runs any [`Machine`] on Raft (stage 3).

mod given;

use crate::given::{Group, Id, Input, Machine, Op, REPEAT, Ret};
use crate::raft::{self, Index, Raft, decode, encode};
use node::{Addr, Ctx, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// What servers send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Wire<Msg> {
    /// A message between the Raft instances of one group. The provided code passes these on.
    Raft(raft::Msg),
    /// A message from one group's state machine to another group's, or to itself.
    Group(Msg),
}

/// The timers of a server.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// One of Raft's timers.
    Raft(raft::Timer),
    /// The timer for [`Machine::repeat`]. It's set once each time the server starts.
    Repeat,
}

/// One server. Only its Raft instance has a disk, so the other fields are reset by a restart.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Replica<M> {
    /// The state of the group, as of the entry `applied`.
    machine: M,
    /// The index of the last entry that `machine` reflects.
    applied: Index,
    /// The index of the last entry in the latest snapshot.
    compacted: Index,
    /// Whether this server is the leader, according to Raft's latest report.
    leads: bool,
    /// The clients that are waiting at this server. When the state machine replies, the provided
    /// code looks up the client here.
    waiting: BTreeMap<Id, OpId>,
    /// The reports that Raft has made during this handler, queued until `on_report` gets them.
    reports: VecDeque<raft::Ret>,
    raft: Raft,
}

impl<M: Machine> Replica<M> {
    /// **Task 3.1** (follow the log): handles a report from Raft, or Raft's response to one of our
    /// requests.
    ///
    /// Afterward, `machine`, `applied`, `compacted` and `leads` agree with all the reports so far.
    /// Three kinds of report matter: `Committed`, `Install` and `Role`.
    ///
    /// A command is an encoded [`Input`], and an image is an encoded state machine. [`decode`]
    /// reads both. We provide `apply`, which runs an input on the state machine.
    ///
    /// A server that isn't the leader replies to its waiting clients with [`Ret::TryAgain`].
    fn on_report(&mut self, cx: &mut Ctx<'_, Self>, report: raft::Ret) {
        match report {
            raft::Ret::Committed { index, command, .. } => {
                self.applied = index;
                // A new leader's first entry is empty.
                if let Some(command) = command {
                    self.apply(cx, decode(&command));
                }
            }
            raft::Ret::Install { index, image, .. } => {
                self.machine = decode(&image);
                self.applied = index;
                self.compacted = index;
            }
            raft::Ret::Role { mine, .. } => {
                self.leads = mine;
                if !mine {
                    // Their entries may still be committed. The machine recognizes the retries.
                    for call in std::mem::take(&mut self.waiting).into_values() {
                        cx.ret(call, Ret::TryAgain);
                    }
                }
            }
            // `Accepted` is among these: the entry is in our log, and can still be overwritten.
            _ => {}
        }
    }

    /// **Task 3.2** (repeat): handles [`Timer::Repeat`]. As long as a server is the leader, its
    /// state machine must repeat its messages every [`REPEAT`], whatever roles the server had
    /// before.
    ///
    /// We provide `repeat`, which lets the state machine repeat its messages once.
    fn on_repeat(&mut self, cx: &mut Ctx<'_, Self>) {
        // On a follower too. Otherwise the timer would be dead by the time that it is elected.
        cx.set_timer(Timer::Repeat, REPEAT);
        self.repeat(cx);
    }

    /// **Task 3.3** (take a request): handles a request from a client, which is waiting for the
    /// response to `call`.
    ///
    /// - A server that isn't the leader replies with [`Ret::TryAgain`] right away.
    /// - At the leader, the client waits for the state machine's response. That response must be
    ///   correct even if there's already a newer leader.
    ///
    /// We provide `ask_raft`, which passes a request to Raft. [`encode`] turns an [`Input`] into a
    /// command.
    fn on_request(&mut self, cx: &mut Ctx<'_, Self>, call: OpId, op: Op) {
        if !self.leads {
            return cx.ret(call, Ret::TryAgain);
        }
        self.waiting.insert(op.id(), call);
        // A read too. If we are cut off, a newer leader may have changed the balance.
        let input: Input<M::Msg> = Input::Op(op);
        self.ask_raft(cx, raft::Op::Propose(encode(&input)));
    }

    /// **Task 3.4** (send to a group): sends `msg` from this server's state machine to the group
    /// `to`.
    ///
    /// The state machines on all three servers call this function, but only a server that `leads`
    /// may send. Unless it gets lost, the message must reach the leader of `to`, whichever server
    /// that is.
    ///
    /// `cx.cfg().servers(group)` lists a group's servers.
    #[track_caller]
    fn send(cx: &mut Ctx<'_, Self>, leads: bool, to: Group, msg: M::Msg) {
        if leads {
            // Not `send_all`, which would skip us when the machine writes to its own group.
            for server in cx.cfg().servers(to) {
                cx.send(*server, Wire::Group(msg.clone()));
            }
        }
    }

    /// **Task 3.5** (receive from a group): handles a message that the state machine on the server
    /// `from` sent to this group.
    ///
    /// The message must reach the state machines on either all of this group's servers or none of
    /// them. If it reaches them, it must be at the same position in each one's sequence of inputs.
    ///
    /// `cx.cfg().group_of(from)` is the sender's group.
    fn on_group_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: M::Msg) {
        // A follower may drop it, because the leader has received a copy of its own.
        if self.leads {
            let input = Input::Message(cx.cfg().group_of(from), msg);
            self.ask_raft(cx, raft::Op::Propose(encode(&input)));
        }
    }

    /// **Task 3.6** (keep the log short): takes a snapshot when one is due. It's called at the end
    /// of every handler.
    ///
    /// Once at least `every` entries have been applied since the latest snapshot, Raft gets a new
    /// snapshot through `raft::Op::Compact`. The snapshot's image is the encoded state machine.
    fn compact(&mut self, cx: &mut Ctx<'_, Self>, every: u64) {
        // On a follower too, because each server has a log of its own.
        if self.applied - self.compacted >= every {
            self.compacted = self.applied;
            let (index, image) = (self.applied, encode(&self.machine));
            self.ask_raft(cx, raft::Op::Compact { index, image });
        }
    }
}
