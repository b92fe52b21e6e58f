//! The checks of `tests/proofs/scripts/real.sh`: `capstone checks`, or `capstone NAME…`. A missing system is not replaced here.

mod asks;
mod errors;
mod given;
mod mocks;
mod options;
mod unsuitable;

use crate::block_on::block_on;
use crate::outcome::{Check, Checked, Outcome, fail, run_named};
use crate::shop::adapters::{PATIENT, connect};
use crate::shop::exercise::exercise;
use crate::shop::faults;
use crate::shop::options::Options;
use crate::shop::supervisor::Action;
use crate::shop::systems::{Choice, Systems};
use services::contract;
use std::process::ExitCode;

const CHECKS: [(&str, Check); 8] = [
    ("options", options::options),
    ("asks", asks::asks),
    ("unsuitable", unsuitable::unsuitable),
    ("contract-ours", || contract(&Choice::ours())),
    ("errors", errors::errors),
    ("contract", || contract(&Choice::real())),
    ("given", given::given),
    ("kills", kills),
];

pub fn run(words: &[String]) -> ExitCode {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    run_named(&CHECKS, &words, "the options of `cargo lab real capstone`")
}

impl Choice {
    fn ours() -> Choice {
        Choice {
            ours: true,
            ..Choice::default()
        }
    }

    fn real() -> Choice {
        Choice {
            all_real: true,
            ..Choice::default()
        }
    }
}

/// The options of a short run of the reference on the real systems.
fn short_run() -> Result<Options, Outcome> {
    let words = ["--solution", "--seconds", "5"].map(String::from);
    let mut options = Options::parse(&words).or_else(fail)?;
    options.choice = Choice::real();
    // On a machine that is busy with other checks, a payment can take longer than a second.
    options.call_timeout = 5 * services::CALL_TIMEOUT;
    Ok(options)
}

/// The reference keeps its promises on all six real systems, while each of their processes is killed once.
fn kills() -> Checked {
    exercise(&short_run()?)
}

/// The services do what their traits promise, also after all their processes were killed at once.
fn contract(choice: &Choice) -> Checked {
    let systems = Systems::start(choice)?;
    let services = connect(&systems.addresses, PATIENT);
    block_on(async {
        systems.prepare().await?;
        let checks = contract::check(&services).await.or_else(fail)?;
        let mut restarted = Ok(());
        let restart = async { restarted = restart_all(&systems).await };
        let survived = contract::check_restart(&services, restart).await;
        restarted.and(survived.or_else(fail))?;
        Ok(format!("{checks} checks, and a kill of all processes"))
    })
}

async fn restart_all(systems: &Systems) -> Result<(), Outcome> {
    let processes = systems.supervisor.processes();
    for process in &processes {
        systems.supervisor.act(&process.name, Action::Kill)?;
    }
    for process in &processes {
        faults::restart(&systems.supervisor, &process.name)?;
    }
    systems.prepare().await
}
