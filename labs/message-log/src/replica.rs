//! [`Replica`]: one partition on one broker, with its state and what it does in each role. Provided
//! code.

use crate::batch::Batch;
use crate::config::ReplicaConfig;
use crate::log::{Log, segment_files};
use crate::message::{Caller, Msg, Op, Ret, Timer};
use crate::names::{LeaderEpoch, Offset};
use crate::partition::Partition;
use crate::progress::Progress;
use crate::register::{is_clean, next_life};
use crate::request::{EpochRequest, Fetch};
use crate::sequence_gaps::Gap;
use crate::serve::Waiting;
use crate::view::ReplicaView;
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::BTreeMap;

/// A replica's current role.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Duty {
    /// It's waiting, because there is no leader as far as it knows.
    Wait,
    /// It fetches from the leader.
    Follow {
        /// From stage 4 on, the epoch whose end it has asked about. It doesn't fetch until it gets
        /// the response.
        asked: Option<LeaderEpoch>,
    },
    /// It's the leader.
    Lead,
    /// It is offline: its log is damaged, or it was stopped.
    Nothing(String),
}

/// One partition on one broker.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Replica {
    pub(crate) log: Log,
    pub(crate) partition: Partition,
    pub(crate) duty: Duty,
    pub(crate) progress: Progress,
    /// The requests that wait for a commit or for records. They have no limit in bytes, because
    /// they're small: a waiting producer's records are already in the log.
    pub(crate) waiting: Vec<Waiting>,
    /// The incarnation number of this start. Only a response with this number clears `register`,
    /// because a response to an earlier start may still be in flight.
    pub(crate) life: u64,
    /// The `clean` flag for [`Msg::Register`], which we resend until the controller responds.
    pub(crate) register: Option<bool>,
}

impl Replica {
    /// Its log.
    pub fn log(&self) -> &Log {
        &self.log
    }
    /// The incarnation, which is the number of this start: see [`Msg::Register`].
    pub fn life(&self) -> u64 {
        self.life
    }
    /// Puts `earlier` in front of this replica's log. See [`Log::join`].
    pub fn put_before(&mut self, earlier: Log) {
        let later = std::mem::replace(&mut self.log, earlier);
        self.log.join(later);
    }

    /// Forgets the producers that have written nothing from `offset` on: see [`Log::forget_producers`].
    pub fn forget_producers(&mut self, offset: Offset) {
        self.log.forget_producers(offset);
    }

    /// Applies the metadata that the controller has sent. A state that is not newer is ignored.
    pub(crate) fn take(&mut self, cx: &mut Ctx<'_, Self>, news: Partition) {
        if news.partition_epoch <= self.partition.partition_epoch {
            return;
        }
        let old = std::mem::replace(&mut self.partition, news);
        // Whatever was proposed before is refused, or part of the news.
        self.progress.proposed = None;
        let new = &self.partition;
        if (old.leader, old.leader_epoch) != (new.leader, new.leader_epoch) {
            self.change_duty(cx);
        }
        self.settle(cx);
    }

    fn change_duty(&mut self, cx: &mut Ctx<'_, Self>) {
        let cfg = cx.cfg();
        cx.cancel_timer(Timer::Isr);
        cx.cancel_timer(Timer::Replicate);
        if self.partition.leader == Some(cx.me()) {
            self.duty = Duty::Lead;
            self.progress.since = cx.now();
            self.progress.start = self.log.end();
            if cfg.controller.is_some() {
                cx.set_timer(Timer::Isr, cfg.lag_max / 2);
            }
            return;
        }
        self.refuse_waiting(cx);
        if self.partition.leader.is_none() {
            self.duty = Duty::Wait;
            return;
        }
        self.duty = Duty::Follow { asked: None };
        if !cfg.log.epochs {
            // Kafka did this until version 0.11. Stage 4 shows what is wrong with it.
            let known = self.log.high_watermark();
            self.truncate_to(cx, known);
            self.fetch(cx);
        } else if self.log.epochs().last() == Some(self.partition.leader_epoch) {
            // It has restarted, and had fetched from this leader before.
            self.fetch(cx);
        } else if self.log.epochs().last().is_none() && self.log.start() > Offset(0) {
            // It has no record to compare. But if every candidate has lost records, the leader's
            // log can end before this one begins.
            self.ask_end_of(cx, self.partition.leader_epoch);
        } else {
            self.follow(cx);
        }
    }

    /// Adds a batch at the end of the log.
    pub(crate) fn append(&mut self, cx: &mut Ctx<'_, Self>, batch: Batch) {
        let cfg = cx.cfg();
        self.log.append(cx, &cfg.log, batch);
    }
    /// Removes the record at `end` and all after it from the log.
    pub(crate) fn truncate_to(&mut self, cx: &mut Ctx<'_, Self>, end: Offset) {
        let cfg = cx.cfg();
        self.log.truncate_to(cx, &cfg.log, end);
    }
    /// Keeps fetching the records that come after our log. Our log must be a prefix of the
    /// leader's.
    pub(crate) fn fetch(&mut self, cx: &mut Ctx<'_, Self>) {
        let fetch = Msg::Fetch(Fetch {
            leader_epoch: self.partition.leader_epoch,
            offset: self.log.end(),
            high_watermark: self.log.high_watermark(),
        });
        self.ask_leader(cx, None, fetch);
    }
    /// Asks the leader where `epoch` ends in the leader's log, and retries until it responds. The
    /// response goes to [`Replica::on_epoch_end`].
    pub(crate) fn ask_end_of(&mut self, cx: &mut Ctx<'_, Self>, epoch: LeaderEpoch) {
        let leader_epoch = self.partition.leader_epoch;
        let question = EpochRequest {
            leader_epoch,
            epoch,
        };
        self.ask_leader(cx, Some(epoch), Msg::OffsetForLeaderEpoch(question));
    }
    fn ask_leader(&mut self, cx: &mut Ctx<'_, Self>, asked: Option<LeaderEpoch>, msg: Msg) {
        if let Some(leader) = self.partition.leader {
            self.duty = Duty::Follow { asked };
            cx.send(leader, msg);
            cx.set_timer(Timer::Replicate, cx.cfg().retry_after);
        }
    }

    /// Advances a leader's high watermark after each step, and answers the requests that wait.
    pub(crate) fn settle(&mut self, cx: &mut Ctx<'_, Self>) {
        if self.duty != Duty::Lead {
            return;
        }
        let end = self.log.end();
        let committed = if self.partition.replicas.len() == 1 {
            Some(end)
        } else {
            self.progress.committed(&self.partition, end)
        };
        if let Some(offset) = committed {
            self.log.commit_to(offset);
        }
        self.answer_clients(cx);
        self.answer_followers(cx);
    }

    fn stop(&mut self, cx: &mut Ctx<'_, Self>) {
        // After `close`, the next start counts as clean. That would erase a loss of records
        // which has not reached the controller yet.
        if self.register != Some(false) {
            self.log.close(cx);
        }
        self.duty = Duty::Nothing("it was stopped".into());
        self.refuse_waiting(cx);
        for timer in [Timer::Isr, Timer::Replicate, Timer::Heartbeat] {
            cx.cancel_timer(timer);
        }
    }
}

impl Node for Replica {
    type Config = ReplicaConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ReplicaView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let cfg = cx.cfg();
        let life = next_life(cx);
        let clean = is_clean(cx);
        let is_new = segment_files(cx).is_empty();
        let (log, duty) = match Log::open(cx, &cfg.log) {
            Ok(log) => (log, Duty::Wait),
            Err(damaged) => (Log::new(Offset(0)), Duty::Nothing(damaged.to_string())),
        };
        let mut replica = Replica {
            log,
            partition: Partition::default(),
            duty,
            progress: Progress {
                me: cx.me(),
                since: cx.now(),
                start: Offset(0),
                followers: BTreeMap::new(),
                proposed: None,
            },
            waiting: Vec::new(),
            life,
            register: cfg.controller.map(|_| clean),
        };
        if replica.duty != Duty::Wait {
            return replica;
        }
        if is_new {
            for batch in &cfg.log.initial {
                replica.append(cx, batch.clone());
            }
        }
        match cfg.controller {
            None => replica.take(cx, Partition::alone(cx.me())),
            Some(controller) => {
                cx.send(controller, Msg::Register { life, clean });
                cx.set_timer(Timer::Heartbeat, cfg.heartbeat);
            }
        }
        replica
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        if let Msg::Request(id, request) = msg {
            return self.serve(cx, Caller::Peer(from, id), request, id.gap());
        }
        if matches!(self.duty, Duty::Nothing(_)) {
            return;
        }
        let from_leader = self.partition.leader == Some(from);
        match msg {
            Msg::Fetch(fetch) => self.on_fetch(cx, from, &fetch),
            Msg::OffsetForLeaderEpoch(asked) => self.on_epoch_request(cx, from, asked),
            Msg::Fetched(fetched) if from_leader => self.take_fetched(cx, fetched),
            Msg::EpochEndOffset(answer) if from_leader => self.take_epoch_end(cx, &answer),
            Msg::Registered { life, partition } => self.on_registered(cx, life, partition),
            // Before the answer to its registration, the news can be from before the restart.
            Msg::Changed(partition) if self.register.is_none() => self.take(cx, partition),
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        let cfg = cx.cfg();
        match (timer, &self.duty) {
            (_, Duty::Nothing(_)) => {}
            (Timer::Replicate, Duty::Follow { asked: None }) => self.fetch(cx),
            (Timer::Replicate, Duty::Follow { asked: Some(epoch) }) => self.ask_end_of(cx, *epoch),
            (Timer::Isr, Duty::Lead) => {
                self.review(cx);
                cx.set_timer(Timer::Isr, cfg.lag_max / 2);
            }
            (Timer::Heartbeat, _) => {
                let (life, partition_epoch) = (self.life, self.partition.partition_epoch);
                let msg = match self.register {
                    Some(clean) => Msg::Register { life, clean },
                    None => Msg::Heartbeat { partition_epoch },
                };
                cx.send_all(&cfg.controller, msg);
                cx.set_timer(Timer::Heartbeat, cfg.heartbeat);
            }
            _ => {}
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        let works = !matches!(self.duty, Duty::Nothing(_));
        match op {
            Op::Ask(request) => self.serve(cx, Caller::Client(id), request, Gap::IfForgotten),
            Op::Stop => {
                if works {
                    self.stop(cx);
                }
                cx.ret(id, Ret::Stopped);
            }
            Op::DeleteBefore(offset) => {
                if works {
                    if cx.cfg().log.segment_bytes == 0 && offset >= self.log.end() {
                        self.log.seal(cx);
                    }
                    self.log.delete_before(cx, offset);
                }
                cx.ret(id, Ret::Deleted);
            }
            _ => cx.ret(id, Ret::NotHere),
        }
    }

    fn on_cancel(&mut self, _: &mut Ctx<'_, Self>, id: OpId) {
        self.waiting.retain(|w| w.caller != Caller::Client(id));
    }

    fn view(&self, _: LocalTime) -> ReplicaView {
        ReplicaView {
            leads: self.duty == Duty::Lead,
            leader: self.partition.leader,
            leader_epoch: self.partition.leader_epoch,
            isr: self.partition.isr.clone(),
            log_start: self.log.start(),
            high_watermark: self.log.high_watermark(),
            log_end: self.log.end(),
            log: self.log.shown().clone(),
            offline: match &self.duty {
                Duty::Nothing(why) => Some(why.clone()),
                _ => None,
            },
        }
    }
}
