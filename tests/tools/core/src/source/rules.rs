//! The rules that a lab's code has to follow for its tests to mean anything.
//!
//! - It can't read a real clock. The simulator doesn't control those, so a test would skip whatever
//!   the code does as time passes.
//! - It can't include a file from outside `src`, apart from the lab's README. An instructor only
//!   gets `src`, and the file might be our solution.
//!
//! A stage that breaks a rule fails without running, both at home and in class. Code that's only
//! compiled for unit tests is exempt.

use super::{learner_sources, real_clocks};
use crate::workbook::Workbook;
use crate::workbook::manifest::{Lab, Stage};
use lab_base::portable::slashed;
use lab_source::modules;
use lab_source::rust_text::{code_only, tokens};
use lab_source::skeleton::Sources;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const README: &str = "README.md";

const MAX_LOCATIONS_SHOWN: usize = 3;

/// The lines of a lab that break a rule.
pub struct Violations<'a> {
    lab: &'a Lab,
    /// The lab's directory, as we show it.
    dir: String,
    found: Vec<Violation>,
}

#[derive(PartialEq, Eq)]
struct Violation {
    rule: Rule,
    file: PathBuf,
    line: usize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Rule {
    OutsideFile,
    ComputedPath,
    RealClock,
}

impl Rule {
    /// Returns what the code does wrong, and how to fix that.
    fn describe(self) -> (&'static str, &'static str) {
        match self {
            Rule::OutsideFile => (
                "includes a file from outside src",
                "Only src is graded, so keep all your code and data there.",
            ),
            Rule::ComputedPath => (
                "includes a file whose path comes from a macro",
                "Write the path as a string, so that we can tell that it's inside src.",
            ),
            Rule::RealClock => (
                "reads a real clock",
                "The simulator doesn't control that clock. Use `cx.now()`, or \
                 `tokio::time::Instant` in async code.",
            ),
        }
    }
}

impl<'a> Violations<'a> {
    /// Searches the learner's code in `lab`.
    pub fn find(workbook: &Workbook, lab: &'a Lab) -> Violations<'a> {
        let dir = workbook.lab_folder(&lab.name);
        Violations {
            lab,
            dir: workbook.display_path(&dir),
            found: search(learner_sources::with_unused_texts(&dir)),
        }
    }

    /// Returns the reason why each affected stage fails, by the stage's number.
    pub fn by_stage(&self) -> BTreeMap<u32, String> {
        let reason = |stage: &Stage| {
            let rules = [Rule::OutsideFile, Rule::ComputedPath, Rule::RealClock];
            let reason = rules.into_iter().find_map(|rule| self.explain(rule, stage));
            Some((stage.number(), reason?))
        };
        self.lab.stages.iter().filter_map(reason).collect()
    }

    /// Returns the clock reads that affect any of `stages`, such as `labs/lock/src/table.rs:12`.
    pub fn real_clocks(&self, stages: &[&Stage]) -> Vec<String> {
        self.locations(Rule::RealClock, stages)
    }

    fn explain(&self, rule: Rule, stage: &Stage) -> Option<String> {
        let locations = self.locations(rule, &[stage]);
        let shown = locations.chunks(MAX_LOCATIONS_SHOWN).next()?.join(", ");
        let more = match locations.len().saturating_sub(MAX_LOCATIONS_SHOWN) {
            0 => String::new(),
            more => format!(" and {more} more"),
        };
        let (mistake, advice) = rule.describe();
        Some(format!("the code {mistake} at {shown}{more}. {advice}"))
    }

    fn locations(&self, rule: Rule, stages: &[&Stage]) -> Vec<String> {
        self.found
            .iter()
            .filter(|violation| violation.rule == rule)
            .filter(|violation| stages.iter().any(|stage| self.affects(violation, stage)))
            .map(|Violation { file, line, .. }| format!("{}/{}:{line}", self.dir, slashed(file)))
            .collect()
    }

    fn affects(&self, violation: &Violation, stage: &Stage) -> bool {
        let owns_file = |owner: &&Stage| {
            let mut files = owner.files.iter();
            files.any(|file| modules::is_within(&violation.file, file))
        };
        let owners = self.lab.stages.iter().filter(owns_file);
        let owners: Vec<u32> = owners.map(Stage::number).collect();

        match owners.first() {
            _ if stage.allows_real_clocks && violation.rule == Rule::RealClock => false,
            None => true,
            Some(_) if self.lab.independent => owners.contains(&stage.number()),
            Some(first) if violation.rule == Rule::RealClock => *first <= stage.number(),
            // In class the file would be missing, so none of the stages would compile.
            Some(_) => true,
        }
    }
}

fn search(mut sources: Sources) -> Vec<Violation> {
    for text in sources.values_mut() {
        blank_out_tests(text);
    }
    // This drops the files that nothing declares, or only a test module.
    let sources = modules::compiled(sources);

    let mut found = Vec::new();
    for inclusion in modules::inclusions(&sources) {
        let rule = match inclusion.target {
            None => Rule::ComputedPath,
            Some(path) if path.starts_with("src") || path == Path::new(README) => continue,
            Some(_) => Rule::OutsideFile,
        };
        found.push(Violation {
            rule,
            file: inclusion.file,
            line: inclusion.line,
        });
    }
    for (file, line) in real_clocks::find(&sources) {
        found.push(Violation {
            rule: Rule::RealClock,
            file: file.to_path_buf(),
            line,
        });
    }
    found.dedup();
    found
}

/// Replaces the items that only tests compile with empty lines, so the line numbers don't change.
fn blank_out_tests(source: &mut String) {
    const ATTRIBUTES: [&str; 4] = [
        "#[cfg(test)]",
        "#[cfg(all(test,",
        "#[test]",
        "#[tokio::test",
    ];
    const WHOLE_FILE: &str = "#![cfg(test)]";
    if !source.contains("test") {
        return;
    }

    let mut code = code_only(source);
    if code.trim_start().starts_with(WHOLE_FILE) {
        return source.clear();
    }
    for attribute in ATTRIBUTES {
        while let Some(offset) = code.find(attribute) {
            let item = offset..offset + item_length(&code[offset..]);
            let line_ends = "\n".repeat(code[item.clone()].matches('\n').count());
            code.replace_range(item.clone(), &line_ends);
            source.replace_range(item, &line_ends);
        }
    }
}

/// Returns the length in bytes of the item or field at the start of `code`.
fn item_length(code: &str) -> usize {
    let mut depth = 0;
    // A comma ends a field, but an item can have one in its generics or its `where` clause.
    let mut is_item = false;
    for token in tokens(code) {
        match (&code[token.clone()], depth) {
            ("fn" | "impl" | "trait" | "static" | "const" | "type", 0) => is_item = true,
            ("(" | "[" | "{", _) => depth += 1,
            ("}", 1) => return token.end,
            (",", 0) if is_item => {}
            (";" | "," | ")" | "]" | "}", 0) => return token.start,
            (")" | "]" | "}", _) => depth -= 1,
            _ => {}
        }
    }
    code.len()
}

#[cfg(test)]
mod tests;
