//! Live runs: a lab's reference runs in the simulator while a reader watches it and causes faults.
//!
//! **Idea.** A run is a scene, a seed, perhaps one of the book's bugs, and the reader's moves with their times. Everything
//! else is computed. So rewinding is a replay, a link is the run as text, and a puzzle's solution is a test.
//!
//! **One question through the files.**
//!
//! 1. `cargo lab live` and `cargo lab site` (`tests/tools/site`) make one program for each lab: the reference with the bodies
//!    of all its bugs, the scenes of `tests/graded/LAB/live.rs`, the puzzles, and [`program!`].
//! 2. A page sends a question of the [`protocol`]: to the program as WebAssembly (`module.rs`), or through the book's server
//!    to the native program (`command.rs`).
//! 3. The [`Engine`] finds a world that the run continues, or starts one from the [`Scene`].
//! 4. `session.rs` lets the time pass in [`sim::internal::steered`], and carries out the moves (`moves.rs`, `session/actions.rs`).
//! 5. `session/frame.rs` describes the world, and `link.rs` writes the run as text.
//!
//! A [`Figure`] needs no run: the engine passes the reader's settings to its function, and answers with the result.
//!
//! **For authors.** `cargo lab live LAB help` lists the commands that play moves, search for a puzzle's solution, and check
//! the scenes and puzzles.

pub mod command;
mod engine;
pub mod figure;
mod history;
mod link;
pub mod module;
mod moves;
pub mod protocol;
mod scene;
mod session;
pub mod yours;

pub use engine::{Engine, Lab};
pub use figure::Figure;
pub use scene::{AnyScene, Fault, Scene};

/// The whole program of a [`Lab`]: `main` for the native one, and the exports for WebAssembly.
#[macro_export]
macro_rules! program {
    ($lab:expr) => {
        #[cfg(not(target_family = "wasm"))]
        fn main() -> std::process::ExitCode {
            $crate::command::main($lab)
        }

        #[cfg(target_family = "wasm")]
        fn main() {}

        #[cfg(target_family = "wasm")]
        mod exports {
            use super::*;

            #[unsafe(no_mangle)]
            extern "C" fn allocate(length: usize) -> *mut u8 {
                $crate::module::allocate(length)
            }
            #[unsafe(no_mangle)]
            extern "C" fn ask() {
                $crate::module::ask(|| $lab)
            }
            #[unsafe(no_mangle)]
            extern "C" fn answer() -> *const u8 {
                $crate::module::answer()
            }
            #[unsafe(no_mangle)]
            extern "C" fn length() -> usize {
                $crate::module::length()
            }
        }
    };
}
