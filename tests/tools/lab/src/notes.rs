//! Notes beside a command's output. Each is printed once on standard error, and again on each new screen of the window.

use std::sync::{Mutex, PoisonError};

static PRINTED: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Says `text`, unless this process has said it already.
pub fn say(text: &str) {
    let mut printed = PRINTED.lock().unwrap_or_else(PoisonError::into_inner);
    if !printed.iter().any(|note| note == text) {
        eprintln!("note: {text}");
        printed.push(text.to_string());
    }
}

/// Everything that was said so far.
pub fn printed() -> Vec<String> {
    PRINTED
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .clone()
}
