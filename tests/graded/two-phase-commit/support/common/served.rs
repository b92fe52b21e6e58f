//! Runs a bank the way `bank-server` does, with operations instead of messages.

use super::{A, CLIENT, moment};
use dist_commit::{Gid, Msg, Participant, ParticipantConfig, Reply, Request, Timer};
use node::OpId;
use node::driver::{Effect, Files, Input, Output};
use sim::internal::referee::Referee;

/// Bank A outside the simulator. Its timers never fire.
pub struct Served {
    pub bank: Participant,
    cfg: ParticipantConfig,
    files: Files,
    referee: Referee,
}

impl Served {
    pub fn boot(cfg: ParticipantConfig) -> Served {
        let mut files = Files::default();
        let mut referee = Referee::appointed();
        let bank = referee.boot(moment(A), &cfg, &mut files, &mut Output::default());
        Served { bank, cfg, files, referee }
    }

    /// Starts the operation with this `number`. Returns the replies that this causes, each with its
    /// operation's number.
    pub fn op(&mut self, number: u64, gid: Gid, request: Request) -> Vec<(u64, Reply)> {
        self.step(Input::Op(OpId::inner(number), (gid, request)))
    }

    /// Cancels the operation with this `number`, and returns the replies that this causes.
    pub fn cancel(&mut self, number: u64) -> Vec<(u64, Reply)> {
        self.step(Input::Cancel(OpId::inner(number)))
    }

    /// Delivers a message from the client, and returns the first message that the bank sends.
    pub fn message(&mut self, msg: Msg) -> Option<Msg> {
        self.effects(Input::Message(CLIENT, msg)).into_iter().find_map(|effect| match effect {
            Effect::Send { msg, .. } => Some(msg),
            _ => None,
        })
    }

    /// Boots the bank again, on everything that it has written.
    pub fn restart(&mut self) {
        self.bank =
            self.referee.boot(moment(A), &self.cfg, &mut self.files, &mut Output::default());
    }

    fn effects(&mut self, input: Input<Msg, Timer, (Gid, Request)>) -> Vec<Effect<Msg, Reply>> {
        let mut out = Output::default();
        self.referee.step(&mut self.bank, moment(A), &self.cfg, &mut self.files, input, &mut out);
        out.effects
    }

    fn step(&mut self, input: Input<Msg, Timer, (Gid, Request)>) -> Vec<(u64, Reply)> {
        let reply = |effect| match effect {
            Effect::Ret { id, ret, .. } => Some((OpId::number(id), ret)),
            _ => None,
        };
        self.effects(input).into_iter().filter_map(reply).collect()
    }
}
