//! The log: one partition of the message-log lab, with three replicas and `acks=all`.

use super::announce;
use super::core::Core;
use crate::address::Service;
use crate::call::{Call, CallId, Reply};
use crate::machine::{Boot, Cx, Input, Part};
use crate::message::{Envelope, Msg};
use dist_message_log as lab;
use lab::{Acks, Batch, Bytes, Controller, ControllerConfig, Offset, Refusal, ReplicaConfig};
use node::{Addr, Answer};
use services::{Error, Record};
use sim::ms;

const FRONT: Addr = Service::Log.front();
const CONTROLLER: Addr = Service::Log.inner(4);

/// A fetch returns at most this number of records.
const PAGE: usize = 32;

pub(super) fn replicas(offset_step: u64) -> Vec<(Addr, String, Boot)> {
    let boot = move |cx: &mut Cx<'_>| Replica::boot(cx, offset_step);
    let replica = |(addr, n)| (addr, format!("log replica {n}"), Boot::new(boot));
    let controller = Boot::new(|cx| {
        let config = ControllerConfig {
            replicas: Service::Log.replicas().to_vec(),
            min_insync: 2,
            session: ms(350),
            leader_epoch: lab::LeaderEpoch(0),
        };
        Core::<Controller>::boot(cx, config)
    });
    let controller = (CONTROLLER, "log controller".to_string(), controller);
    let replicas = Service::Log.replicas().into_iter().zip(1..).map(replica);
    replicas.chain([controller]).collect()
}

struct Replica {
    core: Core<lab::Replica>,
    /// The records before this offset are announced.
    announced: Offset,
    /// The shop sees the lab's offsets this far apart.
    offset_step: u64,
}

impl Replica {
    fn boot(cx: &mut Cx<'_>, offset_step: u64) -> Self {
        let mut config = ReplicaConfig {
            lag_max: ms(400),
            retry_after: ms(150),
            heartbeat: ms(150),
            ..ReplicaConfig::of_stage(6, Some(CONTROLLER))
        };
        config.log.shown = false;
        Replica { core: Core::boot(cx, config), announced: Offset(0), offset_step }
    }

    fn shown(&self, offset: Offset) -> u64 {
        (offset.0 + 1) * self.offset_step - 1
    }

    fn serve(&mut self, cx: &mut Cx<'_>, Envelope { id, call, .. }: Envelope) {
        let end = match self.core.ask(cx, lab::Op::Ask(lab::Request::Latest)) {
            lab::Ret::Reply(lab::Reply::Latest { offset, .. }) => offset,
            lab::Ret::Reply(lab::Reply::Refused(Refusal::NotLeader { leader })) => {
                return cx.send(FRONT, Msg::NotLeader(id, leader));
            }
            // It leads, but does not yet know what is committed.
            _ => return cx.send(FRONT, Msg::NotLeader(id, Some(cx.me()))),
        };
        match call {
            Call::Fetch { from } => {
                let from = Offset(from / self.offset_step);
                let records = self.read(cx, from, end.min(from + PAGE as u64));
                let reply = Reply::Records(records.into_iter().map(|(_, it)| it).collect());
                announce(cx, id, &reply);
                cx.send(FRONT, Msg::Return(id, Ok(reply)));
            }
            Call::Publish { key, value } => {
                let mut record = lab::Record::keyed(&key, &value);
                record.headers.push((id.0.to_string(), None));
                let (acks, batch) = (Acks::All, Batch::of(&[record]));
                let produce = lab::Op::Ask(lab::Request::Produce { acks, batch });
                let answers = self.core.begin(cx, id.0, produce);
                self.pass_on(cx, answers);
            }
            other => unreachable!("{other:?} is no call of the log"),
        }
    }

    /// Returns the records in `from..end`, each with the call that published it. Each batch holds
    /// one record.
    fn read(&self, cx: &mut Cx<'_>, from: Offset, end: Offset) -> Vec<(CallId, Record)> {
        let text = |bytes: Option<Bytes>| String::from_utf8(bytes?.as_bytes().to_vec()).ok();
        let parse = |batch: &Batch| {
            let record = batch.records()?.pop()?;
            let id = CallId(record.headers.first()?.0.parse().ok()?);
            let (key, value) = (text(record.key)?, text(record.value)?);
            let offset = self.shown(batch.base_offset());
            Some((id, Record { offset, key, value }))
        };
        let batches = self.core.node.log().read(cx, from, end, u32::MAX);
        let records = batches.iter().map(|it| parse(it).expect("`serve` has written it"));
        records.collect()
    }

    /// Announces the newly committed records, and then answers the producers.
    fn pass_on(&mut self, cx: &mut Cx<'_>, answers: Vec<Answer<lab::Ret>>) {
        let committed = self.core.node.log().high_watermark();
        if self.announced < committed {
            for (id, record) in self.read(cx, self.announced, committed) {
                announce(cx, id, &Reply::Published(record.offset));
            }
            self.announced = committed;
        }
        for answer in answers {
            let result = match answer.ret {
                lab::Ret::Reply(lab::Reply::Produced { base_offset: Some(offset) }) => {
                    Ok(Reply::Published(self.shown(offset)))
                }
                lab::Ret::Reply(lab::Reply::Refused(Refusal::NotEnoughReplicas)) => {
                    Err(Error::NotDone)
                }
                // The replica has appended the record, and no longer leads.
                _ => Err(Error::Unknown),
            };
            cx.send(FRONT, Msg::Return(CallId(answer.id.number()), result));
        }
    }
}

impl Part for Replica {
    fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        match input {
            Input::Message(_, Msg::Call(envelope)) => self.serve(cx, envelope),
            other => {
                let answers = self.core.step(cx, other);
                self.pass_on(cx, answers);
            }
        }
    }

    fn leads(&self) -> bool {
        node::Node::view(&self.core.node, node::LocalTime::default()).leads
    }
}
