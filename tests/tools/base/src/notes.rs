//! Side notes for the user, which are printed once on standard error.
//!
//! They're also remembered, so that `cargo lab` can repeat them after it clears the screen.

use std::sync::{Mutex, PoisonError};

static PRINTED: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Prints `text` as a note, unless this process has already printed it.
pub fn say(text: &str) {
    let mut printed = PRINTED.lock().unwrap_or_else(PoisonError::into_inner);
    if !printed.iter().any(|note| note == text) {
        eprintln!("note: {text}");
        printed.push(text.to_string());
    }
}

/// Returns the notes printed so far, oldest first.
pub fn printed() -> Vec<String> {
    PRINTED
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .clone()
}
