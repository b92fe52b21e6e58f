//! Recognizes the failures of a step's obvious versions.
//!
//! A step can explain why its obvious version fails a test, but other bugs fail the same test,
//! often with the same message. The explanation describes one run, so we only show it for that run.

use crate::last_run;
use lab_base::error::Error;
use lab_core::workbook::verdict::TestResult;
use lab_debugger::format::Kind;
use lab_source::file_list;
use std::path::Path;

const DIGITS: usize = 8;

/// Returns a short hash of how `test` failed: its message and, if it left a trace in the directory
/// `failures`, the order in which the nodes sent, answered, wrote and synced.
pub fn fingerprint(test: &TestResult, failures: &Path) -> Result<String, Error> {
    let mut text = format!("{}\n{}\n", test.name, test.message);
    let trace = last_run::failure_in(failures, &test.name)?;
    for event in trace.iter().flat_map(|trace| &trace.events) {
        // Timers and printed lines differ between two ways of writing the same version.
        if matches!(event.k, Kind::Send | Kind::Ret | Kind::Write | Kind::Sync) {
            text += &format!("{:?} {}\n", event.k, event.n);
        }
    }
    Ok(file_list::sha256(text.as_bytes())[..DIGITS].into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_core::exec::temporary::PrivateDir;
    use lab_core::workbook::points::Points;
    use lab_core::workbook::verdict::Verdict;
    use lab_debugger::format::{Event, Trace, VERSION};

    fn fingerprint_of(kinds: &[Kind]) -> String {
        let trace = Trace {
            v: VERSION,
            events: kinds.iter().map(|&kind| Event::new(kind, 0, 1)).collect(),
            ..Trace::default()
        };
        let dir = PrivateDir::new().unwrap();
        std::fs::write(dir.join("test.json"), trace.to_json()).unwrap();

        let message = "the decision was lost".into();
        let test = TestResult::blank("test", "", Points::default(), Verdict::Failed, message);
        fingerprint(&test, &dir.join("")).unwrap()
    }

    #[test]
    fn the_order_of_effects_counts_but_timers_and_prints_do_not() {
        use Kind::{Print, Send, Set, Write};
        let obvious = fingerprint_of(&[Send, Write]);
        assert_eq!(fingerprint_of(&[Set, Send, Print, Write]), obvious);
        assert_ne!(fingerprint_of(&[Write, Send]), obvious);
    }
}
