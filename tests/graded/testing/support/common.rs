//! What the three stages share: the job board, and the code that runs a test suite against it.
//!
//! A test in stage 2 or 3 takes this path:
//!
//! 1. `runs` builds a scenario from the learner's workload and faults and one version of the board.
//! 2. The simulator runs it. Each server is a `board::Replica`, and on a broken board,
//!    `spoilers::mistakes` gets to see each event first.
//! 3. `runs` turns the simulator's calls into a plain history for the learner's checker.
//! 4. `grading` counts an objection as a catch if `spoilers::referee` agrees with it, and if the
//!    same suite raises no false alarm.
//! 5. `reveal` then draws that objection, quotes the faulty lines, and sets up the replay.
//!
//! `checkers` tests a checker without any runs, on the made-up histories from `small` and `long`.
//! An instructor's seed key adds those from `secret`.
//! `spoilers::situations` tests a workload and its faults without a checker, on the correct boards.
//!
//! **If you're working on the lab, stay out of `common/spoilers`.** It has the answers.

// Each stage's program uses only a part of this module.
#![allow(dead_code)]

#[path = "common/board.rs"]
pub mod board;
#[path = "common/checkers.rs"]
pub mod checkers;
#[path = "common/drawing.rs"]
pub mod drawing;
#[path = "common/grading.rs"]
pub mod grading;
#[path = "common/spoilers/lessons.rs"]
pub mod lessons;
#[path = "common/long.rs"]
pub mod long;
#[path = "common/spoilers/mistakes.rs"]
pub mod mistakes;
#[path = "common/spoilers/notes.rs"]
pub mod notes;
#[path = "common/spoilers/referee.rs"]
pub mod referee;
#[path = "common/reveal.rs"]
pub mod reveal;
#[path = "common/runs.rs"]
pub mod runs;
#[path = "common/secret.rs"]
pub mod secret;
#[path = "common/server.rs"]
pub mod server;
#[path = "common/spoilers/situations.rs"]
pub mod situations;
#[path = "common/small.rs"]
pub mod small;
#[path = "common/timeline.rs"]
pub mod timeline;
