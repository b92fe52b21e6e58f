//! What a learner reads when a test fails.

use crate::load::TRANSFERS;
use crate::promises::promises;
use crate::support::{ACCOUNTS, OnRaft, add, all_servers, groups, id, read};
use node::Addr;
use serde::{Deserialize, Serialize};
use shards::bank::{Bank, Msg};
use shards::given::{Account, Group, Id, Ideal, Input, Machine, Out, Ret, ShardId};
use sim::internal::RunSpec;
use sim::internal::trace::{Kind, Trace};
use sim::{Script, ms};
use std::collections::{BTreeMap, BTreeSet};

/// A bank whose audits show account 5 with 1,000 too much.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Inflated(Bank);

struct Inflating<'o>(&'o mut dyn Out<Msg>);

impl Out<Msg> for Inflating<'_> {
    fn send(&mut self, to: Group, msg: Msg) {
        self.0.send(to, msg);
    }

    fn answer(&mut self, id: Id, mut ret: Ret) {
        if let Ret::Balances(all) = &mut ret
            && all.len() == ACCOUNTS as usize
        {
            all.entry(5).and_modify(|balance| *balance += 1_000);
        }
        self.0.answer(id, ret);
    }
}

impl Machine for Inflated {
    type Msg = Msg;

    fn new(me: Group) -> Self {
        Inflated(Bank::new(me))
    }
    fn apply(&mut self, out: &mut dyn Out<Msg>, input: Input<Msg>) {
        self.0.apply(&mut Inflating(out), input);
    }
    fn repeat(&self, out: &mut dyn Out<Msg>) {
        self.0.repeat(out);
    }
    fn shards(&self) -> BTreeSet<ShardId> {
        self.0.shards()
    }
    fn locks(&self) -> BTreeMap<Account, Id> {
        self.0.locks()
    }
}

#[test]
fn a_wrong_audit_names_the_impossible_balance_and_its_last_writes() {
    let scenario = groups::<Ideal<Inflated>>();
    let played = Script::play(&scenario, promises(), "StrictlySerializable", |run| {
        for op in [
            add(id(0, 1), &[(0, -1), (5, 1)]),
            add(id(0, 2), &[(0, -30), (5, 30)]),
            add(id(1, 1), &[(0, -500), (5, 500)]),
            add(id(1, 2), &[(4, 7), (5, -7)]),
            add(id(1, 3), &[(4, 1)]),
            read(id(2, 1), 0..ACCOUNTS),
        ] {
            run.op(Addr(1), op);
            run.run_for(ms(20));
        }
    });
    let violation = played.failure.expect("the audit is wrong").violation;
    let wanted = "answers c2#1 (a read of 12 accounts) with 1124 for account 5, and no order of the \
                  operations so far gives this balance. Last writes to account 5: \
                  c0#2 (+30, leaving 131), c1#2 (-7, leaving 124)";
    assert!(violation.message.contains(wanted), "{}", violation.message);
}

#[test]
fn a_random_run_explains_a_wrong_audit_too() {
    let spec = RunSpec { trace: true, ..RunSpec::default() };
    let outcome = sim::internal::run(&TRANSFERS.scenario::<Ideal<Inflated>>(), promises(), &spec);
    let message = outcome.failure.expect("an audit is wrong").violation.message;
    assert!(message.contains(" for account 5, and no order"), "{message}");
}

/// A transfer on nine servers.
fn transfer(is_replay: bool) -> Trace {
    let mut scenario = groups::<OnRaft>();
    scenario.internal.detailed = is_replay;
    let played = Script::play(&scenario, (), "Progress", |run| {
        for server in all_servers::<OnRaft>() {
            run.seed_draws(server, server.0.into());
        }
        run.run_for(ms(600));
        for server in all_servers::<OnRaft>() {
            run.op(server, add(id(0, 1), &[(0, -5), (1, 5)]));
        }
        run.run_for(ms(20));
    });
    played.trace
}

#[test]
fn only_a_replay_has_the_provided_notes() {
    let has_notes = |trace: Trace| trace.events.iter().any(|it| it.k == Kind::Note);
    assert!(has_notes(transfer(true)));
    assert!(!has_notes(transfer(false)));
}

#[test]
fn a_message_goes_by_its_own_name() {
    let trace = transfer(false);
    let is_sent = |name| trace.events.iter().any(|it| it.m.starts_with(name));
    assert!(is_sent("Step") && is_sent("AppendEntries"));
    assert!(!is_sent("Group(") && !is_sent("Raft("));
}
