//! The clients of random runs, and dice for scripts that mix their requests.

use super::{COORDINATOR, START, letter};
use dist_commit::{Account, Action, Cast, CastConfig, Job, Op, Statement};
use node::Addr;
use sim::{Ask, Scenario, ms};

/// How many accounts each bank of a random run has.
pub const WIDE: u32 = 20;

/// An account of a bank in a random run.
fn account(bank: Addr, n: u32) -> Account {
    Account::from(format!("{}{n}", letter(bank).to_lowercase()))
}

/// Returns [`WIDE`] accounts for a bank. With that many, a locked account blocks few transactions.
pub fn wide_accounts(bank: Addr) -> Vec<(Account, i64)> {
    (0..WIDE).map(|n| (account(bank, n), START)).collect()
}

/// Gives each of the scenario's banks [`WIDE`] accounts.
pub fn wide(scene: Scenario<Cast>) -> Scenario<Cast> {
    scene.configured(|bank, cfg| {
        if let CastConfig::Participant(cfg) = cfg {
            cfg.accounts = wide_accounts(bank);
        }
    })
}

/// Adds a client that moves money between `banks`, using the first `accounts` accounts of [`wide`].
pub fn mover(
    scene: Scenario<Cast>,
    name: &str,
    banks: &'static [Addr],
    accounts: u32,
) -> Scenario<Cast> {
    scene.client(name, move |turn| {
        let numbers: Vec<u32> = (0..accounts).collect();
        let job = |which, amount| {
            let participant = *turn.one_of(which, banks);
            let account = account(participant, *turn.one_of(which + 1, &numbers));
            Job {
                participant,
                statements: vec![Statement { account, action: Action::Add(amount) }],
            }
        };
        let op = Op::Run(vec![job(1, -10), job(3, 10)]);
        Some(Ask { node: COORDINATOR, op, after: ms(20) })
    })
}

/// Makes choices that only depend on a seed, so that a script does the same in every run.
pub struct Dice(u64);

impl Dice {
    pub fn new(seed: u64) -> Dice {
        Dice(seed)
    }

    pub fn below(&mut self, limit: usize) -> usize {
        // A linear congruential generator, whose low bits are too regular to use.
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) as usize % limit
    }

    pub fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }
}
