//! Resource limits for tests and for the compiler.
//!
//! A lab can override the defaults in its `lab.toml`, and [`crate::exec`] enforces them. Not every
//! system supports every limit, so a report says which ones were [`Enforced`].

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The resources that one test, or one run of the compiler, may use.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Limits {
    pub wall: Duration,
    pub cpu_seconds: u64,
    pub memory_bytes: u64,
    /// The maximum size of the output, and on Unix of any file that the process writes.
    pub output_bytes: u64,
}

impl Default for Limits {
    /// Returns limits far above what a graded test needs (a whole lab's suite takes 5 s), so that a
    /// busy machine doesn't cause timeouts.
    fn default() -> Limits {
        Limits {
            wall: Duration::from_secs(30),
            cpu_seconds: 20,
            memory_bytes: 2 << 30,
            output_bytes: 16 << 20,
        }
    }
}

impl Limits {
    /// Sets both time limits to 15 minutes, for a run in which the user chose the number of seeds.
    pub fn for_many_seeds(self) -> Limits {
        Limits {
            wall: Duration::from_secs(900),
            cpu_seconds: 900,
            ..self
        }
    }

    /// Multiplies every limit.
    pub fn times(self, factor: u32) -> Limits {
        Limits {
            wall: self.wall * factor,
            cpu_seconds: self.cpu_seconds * u64::from(factor),
            memory_bytes: self.memory_bytes * u64::from(factor),
            output_bytes: self.output_bytes * u64::from(factor),
        }
    }
}

/// Which of the [`Limits`] this operating system can enforce.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Enforced {
    pub wall: bool,
    pub cpu: bool,
    pub memory: bool,
    pub output: bool,
}

impl Enforced {
    pub fn on_this_system() -> Enforced {
        Enforced {
            wall: true,
            cpu: cfg!(unix),
            memory: cfg!(target_os = "linux"),
            output: true,
        }
    }

    /// Returns a warning for the report if any limit isn't enforced.
    pub fn warning(self) -> Option<String> {
        let missing: Vec<&str> = [
            (self.cpu, "CPU time"),
            (self.memory, "memory"),
            (self.output, "output"),
        ]
        .into_iter()
        .filter_map(|(is_enforced, name)| (!is_enforced).then_some(name))
        .collect();
        if missing.is_empty() {
            None
        } else {
            Some(format!(
                "this system can't limit a test's {}; if that matters, grade on Linux",
                missing.join(" and ")
            ))
        }
    }
}
