//! The store: a map built on the Raft lab's node. Every call becomes a log entry, so calls take
//! effect in log order.

use super::announce;
use super::core::Core;
use crate::address::Service;
use crate::call::{Call, CallId, Reply};
use crate::machine::{Boot, Cx, Input, Part};
use crate::message::Msg;
use dist_raft::{Config, Op, Raft, Ret, decode, encode};
use node::{Addr, Answer};
use sim::ms;
use std::collections::{BTreeMap, BTreeSet};

const FRONT: Addr = Service::Store.front();

pub(super) fn replicas() -> Vec<(Addr, String, Boot)> {
    let replica = |(addr, n)| {
        let boot = Boot::new(move |cx| Replica::boot(cx, n));
        (addr, format!("store replica {n}"), boot)
    };
    let all = Service::Store.replicas().into_iter().zip(1..);
    all.map(replica).collect()
}

struct Replica {
    raft: Core<Raft>,
    leads: bool,
    values: BTreeMap<String, String>,
    /// The calls that this replica has accepted, and will answer.
    accepted: BTreeSet<CallId>,
}

impl Replica {
    fn boot(cx: &mut Cx<'_>, number: u64) -> Self {
        // A script has no randomness, so only different timeouts prevent a split vote.
        let shortest = ms(150 + 70 * number);
        let config = Config {
            election_timeout: shortest..shortest + ms(40),
            heartbeat: ms(100),
            ..Config::new(Service::Store.replicas())
        };
        let mut replica = Replica {
            raft: Core::boot(cx, config),
            leads: false,
            values: BTreeMap::new(),
            accepted: BTreeSet::new(),
        };
        let reports = replica.raft.begin(cx, 0, Op::Watch);
        replica.follow(cx, reports);
        replica
    }

    fn follow(&mut self, cx: &mut Cx<'_>, answers: Vec<Answer<Ret>>) {
        for answer in answers {
            let asked = CallId(answer.id.number());
            match answer.ret {
                Ret::Role { mine, .. } => self.leads = mine,
                Ret::Accepted { .. } => _ = self.accepted.insert(asked),
                Ret::NotLeader { hint } => cx.send(FRONT, Msg::NotLeader(asked, hint)),
                Ret::Committed { command: Some(command), .. } => {
                    let (id, call) = decode(&command);
                    let reply = self.apply(call);
                    // Only a leader commits, so a follower has nothing new to announce.
                    if self.leads {
                        announce(cx, id, &reply);
                    }
                    if self.accepted.remove(&id) {
                        cx.send(FRONT, Msg::Return(id, Ok(reply)));
                    }
                }
                _ => {}
            }
        }
    }

    fn apply(&mut self, call: Call) -> Reply {
        match call {
            Call::Get { key } => Reply::Value(self.values.get(&key).cloned()),
            Call::Put { key, value } => {
                self.values.insert(key, value);
                Reply::Done
            }
            Call::Swap { key, from, to } => {
                let matches = self.values.get(&key) == from.as_ref();
                if matches {
                    self.values.insert(key, to);
                }
                Reply::Whether(matches)
            }
            other => unreachable!("{other:?} is no call of the store"),
        }
    }
}

impl Part for Replica {
    fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        let answers = match input {
            Input::Message(_, Msg::Call(envelope)) => {
                let command = encode(&(envelope.id, envelope.call));
                self.raft.begin(cx, envelope.id.0, Op::Propose(command))
            }
            other => self.raft.step(cx, other),
        };
        self.follow(cx, answers);
    }

    fn leads(&self) -> bool {
        self.leads
    }
}
