//! The program that runs a learner's code. `tests/tools/site/src/yours.rs` builds it, and starts it for one question.
//!
//! The learner's code may print, so the program talks through files, in the folder that its argument names:
//!
//! | file | content |
//! |---|---|
//! | `question`, `answer` | as in the [`crate::protocol`] |
//! | `panic` | the last panic, as JSON |
//! | `stuck` | the number of a function that has not returned for a long time |

pub mod calls;

use crate::engine::{self, Engine, Lab};
use crate::protocol::Answer;
use calls::{file, record};
use serde_json::json;
use std::{fs, io, panic};

/// Answers the question. `running` and `watch` are those of the crate [`calls`] that the learner's code uses.
pub fn main(lab: Lab, running: fn() -> u64, watch: fn()) -> io::Result<()> {
    let question = fs::read_to_string(file("question"))?;
    record_panics(running);
    std::thread::spawn(watch);
    let answer = match panic::catch_unwind(|| Engine::new(lab)) {
        Ok(mut engine) => engine.answer_text(&question),
        Err(_) => engine::text(&Answer::Error(engine::panicked("no scene was made"))),
    };
    fs::write(file("answer"), answer)
}

fn record_panics(running: fn() -> u64) {
    sim::internal::steered::install_panic_hook();
    panic::set_hook(Box::new(move |info| {
        let message = info.payload_as_str();
        let panic = sim::internal::Panic {
            message: message.unwrap_or("no message").to_owned(),
            location: info
                .location()
                .map(|at| format!("{}:{}", at.file(), at.line())),
        };
        let facts = json!({
            "message": panic.message,
            "location": panic.location,
            "todo": panic.todo(),
            "function": running(),
        });
        record("panic", &facts.to_string());
    }));
}
