//! The second right design of Your Own Consensus: the Raft lab's [`Kv`], under the same judge. No learner compiles this file.

#[rustfmt::skip]
#[path = "../../../tests/graded/challenges/support/own_consensus.rs"]
mod own_consensus;
#[rustfmt::skip]
#[path = "../../../tests/graded/challenges/support.rs"]
mod support;

use challenges::given::own_consensus::{Config, Id, Op, Ret};
use dist_raft::{ClientId, Kv, KvConfig, KvOp, KvRet, Msg, Timer, Update, Write};
use node::{Addr, Answer, Ctx, LocalTime, Node, OpId, Role};
use own_consensus::*;
use sim::{Scenario, grade};
use std::collections::BTreeMap;

#[derive(Clone)]
struct Settings(KvConfig);

impl From<Config> for Settings {
    fn from(config: Config) -> Self {
        Settings(KvConfig {
            raft: dist_raft::Config::new(config.servers),
            compact_every: Some(16),
        })
    }
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Adapter {
    kv: Kv,
    /// The letters of the appends without an answer: `Kv` answers with the value before a write.
    letters: BTreeMap<OpId, char>,
}

const KV: Role<Adapter, Kv> = Role {
    dir: "",
    cfg: |settings| &settings.0,
    msg: |msg| msg,
    timer: |timer| timer,
};

impl Adapter {
    fn kv(&mut self, cx: &mut Ctx<'_, Self>, run: impl FnOnce(&mut Kv, &mut Ctx<'_, Kv>)) {
        for Answer { id, ret, .. } in cx.scope(&KV, |cx| run(&mut self.kv, cx)) {
            let letter = self.letters.remove(&id);
            let ret = match ret {
                KvRet::Value(value) | KvRet::Done(value) => {
                    Ret::Value(value.unwrap_or_default().chars().chain(letter).collect())
                }
                _ => Ret::TryAgain,
            };
            cx.ret(id, ret);
        }
    }
}

impl Node for Adapter {
    type Config = Settings;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        Adapter {
            kv: cx.scope_boot(&KV),
            letters: BTreeMap::new(),
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, call: OpId, op: Op) {
        let op = match op {
            Op::Get { key, .. } => KvOp::Read {
                key: key.to_string(),
            },
            Op::Append { id, key, letter } => {
                self.letters.insert(call, letter);
                let (Id(client, seq), key, text) = (id, key.to_string(), letter.to_string());
                KvOp::Write(Write {
                    client: ClientId(client.into()),
                    seq,
                    update: Update::Append { key, text },
                })
            }
        };
        self.kv(cx, |kv, cx| kv.on_op(cx, call, op));
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        self.kv(cx, |kv, cx| kv.on_message(cx, from, msg));
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        self.kv(cx, |kv, cx| kv.on_timer(cx, timer));
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        self.letters.remove(&id);
        self.kv(cx, |kv, cx| kv.on_cancel(cx, id));
    }

    fn view(&self, _now: LocalTime) {}
}

/// Each scenario with the complete Raft, and with the Raft of the paper: no pre-vote, no check of the quorum, and no lease.
/// That one also sends its entries one by one, because a few clients never fill a batch.
fn both(complete: Vec<Scenario<Adapter>>) -> Vec<Scenario<Adapter>> {
    let plain = complete.iter().map(|scenario| {
        scenario.clone().configured(|_, Settings(kv)| {
            (kv.raft.pre_vote, kv.raft.check_quorum, kv.raft.lease) = (false, false, false);
            kv.raft.max_entries = 1;
        })
    });
    plain.chain(complete.iter().cloned()).collect()
}

#[test]
fn own_consensus_works_without_faults() {
    grade("Linearizable", |t| check_without_faults::<Adapter>(t, both));
}

#[test]
fn own_consensus_works_with_a_lossy_network() {
    grade("Linearizable", |t| check_lossy_network::<Adapter>(t, both));
}

#[test]
fn own_consensus_works_with_crashes_and_power_cuts() {
    grade("Linearizable", |t| check_crashes::<Adapter>(t, both));
}

#[test]
fn own_consensus_stays_within_the_budget() {
    grade("Budget", check_budget::<Adapter>);
}
