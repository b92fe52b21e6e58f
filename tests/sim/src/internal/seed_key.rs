//! The instructor's seed key, from which a graded test derives its secret seeds.

use std::sync::LazyLock;
use std::{env, io};

/// Returns the key's hexadecimal digits, if the test has one.
///
/// They're in `LAB_SEED_KEY`, unless that's `-`. The grader's sandbox then passes them on standard
/// input, which a test drains before it calls the student's code.
pub fn get() -> Option<&'static str> {
    static KEY: LazyLock<Option<String>> = LazyLock::new(|| {
        let value = env::var("LAB_SEED_KEY").ok()?;
        if value == "-" {
            return Some(io::read_to_string(io::stdin()).expect("the sandbox sends the seed key"));
        }
        Some(value)
    });
    KEY.as_deref()
}
