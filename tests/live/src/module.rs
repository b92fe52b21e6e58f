//! What the exports of a WebAssembly module do. The question and the answer are in one buffer, which the module owns.

use crate::engine::{self, Engine, Lab};
use crate::protocol::Answer;
use std::cell::RefCell;

thread_local! {
    static BUFFER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static ENGINE: RefCell<Option<Engine>> = const { RefCell::new(None) };
}

/// Where to write a question of this many bytes.
pub fn allocate(length: usize) -> *mut u8 {
    BUFFER.set(vec![0; length]);
    BUFFER.with_borrow_mut(|buffer| buffer.as_mut_ptr())
}

/// Replaces the question by its answer.
pub fn ask(lab: impl FnOnce() -> Lab) {
    let question = BUFFER.take();
    let answer = ENGINE.with_borrow_mut(|engine| {
        let engine = engine.get_or_insert_with(|| {
            report_panics();
            Engine::new(lab())
        });
        engine.answer_text(&String::from_utf8_lossy(&question))
    });
    BUFFER.set(answer.into_bytes());
}

/// Where the answer is.
pub fn answer() -> *const u8 {
    BUFFER.with_borrow(|buffer| buffer.as_ptr())
}

/// The answer's length in bytes.
pub fn length() -> usize {
    BUFFER.with_borrow(Vec::len)
}

/// A panic ends in a trap, because WebAssembly cannot unwind. So the hook writes the answer.
fn report_panics() {
    sim::internal::steered::install_panic_hook();
    std::panic::set_hook(Box::new(|panic| {
        let message = panic.payload_as_str();
        let problem = engine::panicked(message.unwrap_or_default());
        BUFFER.set(engine::text(&Answer::Error(problem)).into_bytes());
    }));
}
