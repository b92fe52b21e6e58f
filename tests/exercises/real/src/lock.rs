//! The lock lab against the real thing: Redis and its clients.
//!
//! | file | what is there |
//! |---|---|
//! | `lock/exercise.rs`, `exercise/` | the exercise: Redis, a pause, a fence |
//! | `lock/carrier.rs`, `commands.rs` | what a session says to a lock server, as Redis's commands |
//! | `lock/resp.rs` | a small client |

mod exercise;
mod lab;
pub mod resp;
#[cfg(feature = "checks")]
pub mod solution;

use crate::outcome::EXERCISE_FLAGS;
use exercise::Options;
use exercise::holder::Setup;
use std::process::ExitCode;

/// `lock [--solution] [--ours]`, `lock record --write`.
pub fn run(words: &[String]) -> ExitCode {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let flag = |word: &&str| EXERCISE_FLAGS.contains(word);
    if !words.iter().all(flag) {
        return crate::checks::run("lock", &words);
    }
    exercise::run(&Options {
        solution: words.contains(&"--solution"),
        ours: words.contains(&"--ours"),
    })
}

/// The process of one lock holder; the exercise starts it.
pub fn hold(words: &[String]) -> ExitCode {
    let Some(setup) = Setup::parse(words) else {
        return ExitCode::from(2);
    };
    let ended = crate::block_on::block_on(async {
        match setup.solution {
            #[cfg(feature = "checks")]
            true => solution::carrier::run(setup).await,
            _ => lab::carrier::run(setup).await,
        }
    });
    match ended {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("holder: {why}");
            ExitCode::FAILURE
        }
    }
}
