//! The nodes, operations, scenarios and script steps that this lab's tests share.
//!
//! Messages take 1 ms, and keep their order on each link, as on a connection.
//!
//! We assume that a duplicate never arrives after its receiver has restarted. A bank doesn't log
//! work that it hasn't voted on, so a duplicate `Work` request would start a fresh branch, and an
//! audit could commit although it lost a lock in the crash. A bank could rule that out by syncing a
//! note about each transaction that starts, but then every read would cost a forced write.

#![allow(dead_code, unused_imports, unreachable_patterns)]

mod banks;
mod databases;
mod labels;
mod refereed;
mod runs;
mod served;
mod steps;

pub use super::super::invariants::*;
pub use banks::*;
pub use databases::*;
pub use labels::show;
pub use refereed::*;
pub use runs::*;
pub use served::*;
pub use steps::*;

use dist_commit::{
    Account, Action, Cast, CastConfig, CoordinatorConfig, Job, Op, ParticipantConfig, Reply, Ret,
    Statement, Vote,
};
use node::Addr;
use sim::{Scenario, ms};
use std::time::Duration;

/// The coordinator.
pub const COORDINATOR: Addr = Addr(1);
/// The banks.
pub const A: Addr = Addr(2);
pub const B: Addr = Addr(3);
pub const C: Addr = Addr(4);
/// A node that sends whatever the test tells it to. It acts as the coordinator in stage 1 (see
/// [`by_hand`]), and as a participant in stage 2.
pub const CLIENT: Addr = Addr(9);

/// Each account's initial balance.
pub const START: i64 = 100;

/// The accounts at a bank: `a1` and `a2` at A, and so on.
pub fn accounts(bank: Addr) -> [Account; 2] {
    let letter = letter(bank).to_lowercase();
    [1, 2].map(|n| Account::from(format!("{letter}{n}")))
}

/// Returns a bank's name for messages: A, B, and so on.
pub fn letter(bank: Addr) -> String {
    char::from(b'A' + (bank.0 - A.0) as u8).to_string()
}

/// A statement on the first account of a bank.
pub fn add(bank: Addr, amount: i64) -> Job {
    on(bank, 0, Action::Add(amount))
}
/// A statement on the first or second account of a bank.
pub fn on(participant: Addr, which: usize, action: Action) -> Job {
    let account = accounts(participant)[which].clone();
    Job { participant, statements: vec![Statement { account, action }] }
}
/// A statement on the account with this name.
pub fn named(participant: Addr, account: &str, action: Action) -> Job {
    Job { participant, statements: vec![Statement { account: Account::from(account), action }] }
}
/// A transfer between the first accounts of two banks.
pub fn transfer(from: Addr, to: Addr, amount: i64) -> Op {
    Op::Run(vec![add(from, -amount), add(to, amount)])
}

/// Returns an empty scenario for this lab.
pub fn scene(title: &str) -> Scenario<Cast> {
    let good = |ret: &Ret| match ret {
        Ret::Committed { .. } => true,
        Ret::Heard(msg) => {
            matches!(msg, dist_commit::Msg::Reply(_, Reply::Vote(Vote::Yes) | Reply::Finished(_)))
        }
        _ => false,
    };
    let scene = Scenario::new("two-phase-commit").showing_fields().titled(title).shown(show());
    scene.success(good).fifo().stops_on("broken disk")
}

/// Returns true if a bank did the requested work. That counts as success in a test that ends before
/// the vote.
pub fn has_rows(ret: &Ret) -> bool {
    matches!(ret, Ret::Heard(dist_commit::Msg::Reply(_, Reply::Rows { .. })))
}

/// Returns a bank's configuration for the tests of `stage`.
pub fn bank_config(stage: u32, bank: Addr) -> ParticipantConfig {
    let all = accounts(bank).map(|account| (account, START));
    ParticipantConfig::of_stage(stage, &all)
}

/// Adds banks to a scenario.
pub fn with_banks(mut scene: Scenario<Cast>, stage: u32, banks: &[Addr]) -> Scenario<Cast> {
    for &bank in banks {
        let cfg = CastConfig::Participant(bank_config(stage, bank));
        scene = scene.node(bank, format!("bank {}", letter(bank)), "participant", cfg);
    }
    scene
}

/// Stage 1: banks, and a client that plays their coordinator.
pub fn by_hand(banks: &[Addr]) -> Scenario<Cast> {
    with_banks(scene("banks and a client that plays the coordinator"), 1, banks).node(
        CLIENT,
        "client",
        "client",
        CastConfig::Client,
    )
}

/// From stage 2 on: a coordinator and its banks. The client can play one more participant.
pub fn coordinated(stage: u32, banks: &[Addr]) -> Scenario<Cast> {
    let cfg = CastConfig::Coordinator(CoordinatorConfig::of_stage(stage));
    let title =
        scene("a coordinator and its banks").node(COORDINATOR, "coordinator", "coordinator", cfg);
    with_banks(title, stage, banks).node(CLIENT, "client", "client", CastConfig::Client)
}

/// Makes the timeouts so long that they only fire when a script or the explorer fires them.
pub fn manual(scene: Scenario<Cast>) -> Scenario<Cast> {
    let ever = ms(1_000_000);
    scene.configured(|_, cfg| match cfg {
        CastConfig::Coordinator(cfg) => (cfg.patience, cfg.repeat_every) = (ever, ever),
        CastConfig::Participant(cfg) => (cfg.silence, cfg.lock_patience) = (ever, ever),
        _ => {}
    })
}

/// Keeps the coordinator and the banks from timing out within `patience`, so that only deadlock
/// handling can end a deadlock.
pub fn patient(scene: Scenario<Cast>, patience: Duration) -> Scenario<Cast> {
    scene.configured(|_, cfg| match cfg {
        CastConfig::Coordinator(cfg) => cfg.patience = patience,
        CastConfig::Participant(cfg) => cfg.silence = patience * 2,
        _ => {}
    })
}
