//! Tables that the book includes: printed, written (`--write`), or compared (`--check`); and what a timed run gives.

#![allow(dead_code)] // each example uses a part of this file

use rand::SeedableRng;
use std::error::Error;
use std::fmt::Display;
use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::time::Duration;

/// The generator of all workloads. Its numbers are the same on every platform, so the book's tables can be compared.
pub type Random = rand::rngs::Xoshiro256PlusPlus;

/// The random numbers of this seed.
pub fn random(seed: u64) -> Random {
    Random::seed_from_u64(seed)
}

/// Runs those criterion benchmarks of a lab whose names match `filter`, with the feature `mine` if this program has it.
pub fn criterion(lab: &str, filter: &str) -> ExitCode {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["bench", "--package", "lab-bench", "--bench", lab]);
    if cfg!(feature = "mine") {
        cargo.arg(format!("--features={lab}-yours"));
    }
    let status = cargo.args(["--", filter]).status();
    ExitCode::from(u8::from(!status.expect("cargo can be started").success()))
}

/// Returns the directory for this example's data. It's in the workbook, because the system's
/// temporary directory may be in memory, where a sync costs nothing.
pub fn data_dir() -> PathBuf {
    let tables = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../target/tables");
    PathBuf::from(tables).join(env!("CARGO_CRATE_NAME"))
}

/// A Markdown table.
pub struct Table {
    text: String,
}

impl Table {
    /// A table with these columns.
    pub fn new(columns: &[&str]) -> Self {
        let rule = vec!["---"; columns.len()];
        let text = format!("| {} |\n|{}|\n", columns.join(" | "), rule.join("|"));
        Table { text }
    }

    /// Adds a row.
    pub fn row(&mut self, cells: &[&dyn Display]) {
        let cells: Vec<String> = cells.iter().map(|cell| cell.to_string()).collect();
        self.text.push_str(&format!("| {} |\n", cells.join(" | ")));
    }
}

/// What an example found: its tables, and what was outside its band.
#[derive(Default)]
pub struct Findings {
    tables: Vec<(&'static str, String)>,
    faults: Vec<String>,
}

impl Findings {
    /// A table, and the name of the book's file for it.
    pub fn table(&mut self, name: &'static str, table: Table) {
        self.tables.push((name, table.text));
    }

    /// Counts as a fault unless `seen` is within `band` (0.03 is 3 %) of `wanted`.
    pub fn near(&mut self, what: impl Display, seen: f64, wanted: f64, band: f64) {
        let within = (seen / wanted - 1.0).abs() <= band;
        let band = band * 100.0;
        self.holds(
            within,
            format!("{what}: {seen} is not within {band}% of {wanted}"),
        );
    }

    /// Counts as a fault unless it holds.
    pub fn holds(&mut self, holds: bool, what: impl Display) {
        if !holds {
            self.faults.push(what.to_string());
        }
    }

    /// Measures and concludes, or says why the measurement came to no end.
    pub fn of(measure: impl FnOnce(&mut Findings) -> Result<(), Box<dyn Error>>) -> ExitCode {
        let mut found = Findings::default();
        if let Err(why) = measure(&mut found) {
            eprintln!("{why}");
            return ExitCode::FAILURE;
        }
        found.conclude()
    }

    /// Prints the tables; writes or compares the book's files if the arguments say so.
    pub fn conclude(mut self) -> ExitCode {
        let mode = std::env::args().nth(1);
        let folder = PathBuf::from(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../../book/src/assets/tables"
        ));
        for (name, text) in &self.tables {
            println!("{text}");
            let file = folder.join(format!("{name}.md"));
            match mode.as_deref() {
                Some("--write") => {
                    let written =
                        std::fs::create_dir_all(&folder).and_then(|()| std::fs::write(&file, text));
                    if let Err(error) = written {
                        self.faults.push(format!("{}: {error}", file.display()));
                    }
                }
                Some("--check") if std::fs::read_to_string(&file).ok().as_ref() != Some(text) => {
                    let file = file.display();
                    self.faults
                        .push(format!("{file} differs: run this example with --write"));
                }
                _ => {}
            }
        }
        for fault in &self.faults {
            eprintln!("{fault}");
        }
        ExitCode::from(u8::from(!self.faults.is_empty()))
    }
}

/// One run: operations a second, and how long they took.
#[derive(Clone, Copy, Default)]
pub struct Run {
    pub per_second: f64,
    pub median: Duration,
    pub p99: Duration,
}

impl Run {
    /// Of the operations that ended within `measured`, each with the time that it took.
    pub fn of(mut times: Vec<Duration>, measured: Duration) -> Self {
        times.sort_unstable();
        let at = |share: f64| {
            let place = (times.len() as f64 * share) as usize;
            times.get(place).copied().unwrap_or_default()
        };
        Run {
            per_second: times.len() as f64 / measured.as_secs_f64(),
            median: at(0.5),
            p99: at(0.99),
        }
    }
}
