//! Builds a copy of the learner's lab that can run either their version of each task or ours.
//!
//! Our version goes at the start of their function, on the same line:
//!
//! ```text
//! fn renew(time: Time) { if crate::ours::is_on(3) { let (now,) = (time,); return {…}; }
//! ```
//!
//! One build then serves every experiment, because `LAB_OURS` chooses the versions at run time. The
//! copy is a package of its own and its compiler output is hidden, so the learner never sees our
//! code.

use super::own_code::{Function, OwnCode};
use super::search::Mix;
use crate::opening::Replayer;
use lab_base::build_folder::PROFILE;
use lab_base::error::Error;
use lab_core::build::cargo::{self, Built, Package};
use lab_core::build::edits::{self, Edit};
use lab_core::build::lab_copy::LearnerFiles;
use lab_core::build::package::Code;
use lab_core::run::testing::{Filter, Settings};
use lab_core::text::function_path;
use lab_core::workbook::manifest::Stage;
use lab_core::workbook::tables::set;
use lab_core::workbook::verdict::{TestResult, Verdict};
use lab_source::markers;
use lab_source::route::Route;
use lab_source::rust_text::{next_body, parameter_patterns, tokens, words};
use lab_source::skeleton::Sources;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// The module that reads `LAB_OURS`, which has a `1` for each function that should use our version.
const SWITCH: &str = r#"
mod ours {
    pub(crate) fn is_on(index: usize) -> bool {
        static DIGITS: std::sync::OnceLock<String> = std::sync::OnceLock::new();
        let digits = DIGITS.get_or_init(|| std::env::var("LAB_OURS").unwrap_or_default());
        digits.as_bytes().get(index) == Some(&b'1')
    }
}
"#;

/// A task for which the copy has both versions.
struct Swap<'c> {
    /// The function's index in [`OwnCode::functions`], and in `LAB_OURS`.
    index: usize,
    function: &'c Function,
    edit: Edit,
}

/// The compiled copy.
pub struct Program<'c> {
    /// Runs the learner's own build.
    original: &'c Replayer<'c>,
    code: &'c OwnCode,
    swaps: Vec<Swap<'c>>,
    /// The tasks in whose place our version wouldn't work. Every mix has the learner's version.
    stuck: Vec<&'c Function>,
    package: Package,
    built: Built,
}

impl<'c> Program<'c> {
    /// Builds the programs that have the `failed` tests. Returns `None` if we have no version that
    /// fits one of the learner's tasks, as in a handout or in a design of the learner's own.
    pub fn build(
        original: &'c Replayer<'c>,
        files: &LearnerFiles,
        code: &'c OwnCode,
        failed: &[&TestResult],
    ) -> Result<Option<Program<'c>>, Error> {
        let Replayer {
            workbook,
            lab,
            stage,
            ..
        } = *original;
        if !workbook.has_reference(&lab.name) {
            return Ok(None);
        }
        let mut ours = workbook.reference(lab)?;
        // In a file with markers, the learner designs the types too, so our functions wouldn't fit.
        ours.retain(|_, text| !markers::any(text));
        if !stage
            .files
            .iter()
            .any(|file| ours.contains_key(Path::new(file)))
        {
            return Ok(None);
        }
        // Once such a task of this stage is finished, it's where a mistake most likely is.
        let mut stuck: Vec<&Function> = code
            .functions
            .iter()
            .filter(|function| function.tasks.iter().any(|task| !lab.lent.contains(task)))
            .filter(|task| !task.is_unfinished && !ours.contains_key(&task.file))
            .collect();
        let mut stuck_tasks = stuck.iter().flat_map(|function| &function.tasks);
        if stuck_tasks.any(|task| stage.tasks.contains(task)) {
            return Ok(None);
        }

        let mut swaps = find_swaps(code, &files.sources, &ours);
        // An experiment can't tell such tasks apart. If one of them forgets to set the field, the
        // tests also pass with our version of the other, which doesn't read it.
        let sharing = swaps.extract_if(.., |swap| {
            !swap.function.is_unfinished && code.shares_added_field(swap.function)
        });
        stuck.extend(sharing.map(|swap| swap.function));
        let targets = targets(stage, failed);

        while !swaps.is_empty() {
            let package = package(original.package, files, &swaps)?;
            let built = cargo::build_tests(&package, &targets, original.cancel)?;
            if targets.iter().all(|target| built.program(target).is_some()) {
                return Ok(Some(Program {
                    original,
                    code,
                    swaps,
                    stuck,
                    package,
                    built,
                }));
            }

            // Our version doesn't compile if the learner changed a type that it uses, for example
            // by adding a field to a struct that it creates. We can still try the others.
            let count = stuck.len();
            let broken = swaps.extract_if(.., |swap| has_error(swap.function, &built));
            stuck.extend(broken.map(|swap| swap.function));
            if stuck.len() == count {
                break;
            }
        }
        Ok(None)
    }

    /// Returns the functions that an experiment can blame. An unfinished task is always ours, so
    /// that a test can get past it.
    pub fn candidates(&self) -> Vec<usize> {
        let swaps = self.swaps.iter();
        let finished = swaps.filter(|swap| !swap.function.is_unfinished);
        finished.map(|swap| swap.index).collect()
    }

    /// Returns true if our version of the function at `index` may only help because it avoids a
    /// task that we can't replace.
    pub fn avoids_stuck_task(&self, index: usize) -> bool {
        let mut swaps = self.swaps.iter().filter(|swap| swap.index == index);
        swaps.any(|swap| {
            let ours = words(&swap.edit.text);
            let is_avoided =
                |task: &&Function| swap.function.calls(task) && !ours.contains(&task.name());
            self.stuck.iter().any(is_avoided)
        })
    }

    /// Returns true if some of the learner's finished code is the same in every mix.
    pub fn keeps_learners_code(&self) -> bool {
        !self.stuck.is_empty() || self.original.lab.route == Route::Whole
    }

    /// Returns true if our code stands in for an unfinished task of `stage`.
    pub fn fills_in(&self, stage: &Stage) -> bool {
        self.swaps
            .iter()
            .filter(|swap| swap.function.is_unfinished)
            .flat_map(|swap| &swap.function.tasks)
            .any(|task| stage.tasks.contains(task))
    }

    /// Returns a replayer for this copy, whose settings have to include [`Program::selection`].
    pub fn replayer(&self) -> Replayer<'_> {
        Replayer {
            package: &self.package,
            built: &self.built,
            ..*self.original
        }
    }

    /// Returns the value of `LAB_OURS` that runs `mix`.
    pub fn selection(&self, mix: &Mix) -> String {
        let digit = |index| if mix.contains(&index) { '0' } else { '1' };
        (0..self.code.functions.len()).map(digit).collect()
    }

    /// Runs `tests` on `mix`, and returns those that don't pass.
    pub fn failing<'t>(
        &self,
        mix: &Mix,
        tests: &[&'t TestResult],
        settings: &Settings,
    ) -> Result<Vec<&'t TestResult>, Error> {
        // Repeat the tests as they ran, but without saving or printing anything.
        let result = self.replayer().run(&Settings {
            ours: Some(self.selection(mix)),
            seeds: settings.seeds,
            seed: settings.seed,
            keep: settings.keep.clone(),
            schedule: settings.schedule.clone(),
            cpu_seconds: settings.cpu_seconds,
            filter: Filter::Among(tests.iter().map(|test| test.name.clone()).collect()),
            ..Settings::default()
        })?;
        // A test that we stopped would look like one that failed.
        if self.original.cancel.load(Ordering::Relaxed) {
            return Err(Error::Interrupted);
        }

        let has_passed = |test: &TestResult| {
            let mut results = result.all();
            results.any(|new| new.name == test.name && new.verdict == Verdict::Passed)
        };
        Ok(tests
            .iter()
            .copied()
            .filter(|test| !has_passed(test))
            .collect())
    }
}

/// Returns the test targets that have the `failed` tests. The short course borrows some from other
/// stages.
fn targets(stage: &Stage, failed: &[&TestResult]) -> Vec<String> {
    let borrowed = stage
        .all_tests()
        .filter(|test| failed.iter().any(|result| result.name == test.name))
        .filter_map(|test| Some(test.extra.as_ref()?.target.clone()));
    let targets: BTreeSet<String> = borrowed.chain([stage.target()]).collect();
    targets.into_iter().collect()
}

/// Returns the package that has the learner's `files`, with the `swaps` added.
fn package(original: &Package, files: &LearnerFiles, swaps: &[Swap<'_>]) -> Result<Package, Error> {
    let edits: Vec<Edit> = swaps.iter().map(|swap| swap.edit.clone()).collect();
    let mut sources = edits::apply(files.sources.clone(), &edits);
    *sources.entry("src/lib.rs".into()).or_default() += SWITCH;
    let files = LearnerFiles {
        sources,
        others: files.others.clone(),
    };

    let name = format!("{}-swapped", original.lab());
    let with_probes = false;
    let mut workspace =
        files.workspace(original, &format!("labs/{}", original.lab()), with_probes)?;
    workspace.rename_package(&name);
    // Nobody reads this copy's backtraces, and it links faster without them.
    set(
        &mut workspace.profiles,
        &[PROFILE, "package", &name, "debug"],
        false,
    );
    Ok(Package {
        name,
        code: Code::Prepared(Arc::new(workspace)),
        quiet: true,
        ..original.clone()
    })
}

fn has_error(function: &Function, built: &Built) -> bool {
    let mut locations = built.errors().filter_map(|(_, location)| location);
    locations.any(|location| function.contains(location))
}

/// Returns a swap for each of the learner's tasks that differs from its version in `ours`.
fn find_swaps<'c>(code: &'c OwnCode, theirs: &Sources, ours: &Sources) -> Vec<Swap<'c>> {
    let mut swaps = Vec::new();
    for (file, our_text) in ours {
        let functions = code.functions.iter().enumerate();
        let mut tasks = functions
            .filter(|(_, function)| function.file == *file && !function.tasks.is_empty())
            .peekable();
        if tasks.peek().is_none() {
            continue;
        }

        let our_functions = function_path::all(our_text);
        let imports = missing_imports(our_text, &theirs[file]);
        for (index, function) in tasks {
            let mut matches = our_functions
                .iter()
                .filter(|(path, _)| *path == function.path);
            if let (Some((_, range)), None) = (matches.next(), matches.next())
                && let Some(edit) = edit(
                    &theirs[file],
                    function,
                    &our_text[range.clone()],
                    &imports,
                    index,
                )
            {
                swaps.push(Swap {
                    index,
                    function,
                    edit,
                });
            }
        }
    }
    swaps
}

/// Returns the edit that adds the function `ours` to the learner's `function` in `text`, or `None`
/// if they're the same or can't share a signature.
fn edit(text: &str, function: &Function, ours: &str, imports: &str, index: usize) -> Option<Edit> {
    let theirs = &text[function.range.clone()];
    if words(theirs) == words(ours) {
        return None;
    }

    let our_patterns = parameters(ours);
    let their_patterns = parameters(theirs);
    if our_patterns.len() != their_patterns.len() {
        return None;
    }
    let mut patterns = String::new();
    let mut values = String::new();
    for (ours, theirs) in our_patterns.iter().zip(&their_patterns) {
        if ours != theirs && ours.last() != Some(&"self") {
            patterns += &format!("{},", ours.join(" "));
            values += &format!("{},", theirs.last()?);
        }
    }

    let (start, end) = next_body(ours, 0)?;
    let body = on_one_line(&ours[start..end]);
    let code = format!(
        "if crate::ours::is_on({index}) {{ {imports} let ({patterns}) = ({values}); return {body}; }}"
    );
    let entry = edits::function_entry(text, function.range.start)?;
    Some(Edit::insert(&function.file, entry, &code))
}

/// Returns the words of each parameter's pattern, such as `mut now` for `mut now: Time`.
fn parameters(function: &str) -> Vec<Vec<&str>> {
    let patterns = parameter_patterns(function).into_iter();
    patterns.map(|range| words(&function[range])).collect()
}

/// Returns the `use` items at the top level of `ours` that the learner has changed or removed.
fn missing_imports(ours: &str, theirs: &str) -> String {
    let items = ours.match_indices("\nuse ").filter_map(|(start, _)| {
        let rest = &ours[start..];
        Some(&rest[..=rest.find(';')?])
    });
    items
        .filter(|item| !theirs.contains(item))
        .map(on_one_line)
        .collect()
}

/// Removes the comments and line breaks from `code`, so that the lines below it keep their numbers.
fn on_one_line(code: &str) -> String {
    let mut line = String::new();
    let mut previous_end = 0;
    for token in tokens(code) {
        if token.start > previous_end {
            line.push(' ');
        }
        previous_end = token.end;
        line += &without_line_breaks(&code[token]);
    }
    line
}

/// Rewrites a string that continues on the next line after a `\`.
fn without_line_breaks(token: &str) -> String {
    let mut lines = token.lines();
    let first = lines.next().unwrap_or_default().to_string();
    lines.fold(first, |text, line| match text.strip_suffix('\\') {
        Some(text) => format!("{text}{}", line.trim_start()),
        None => format!("{text}\\n{line}"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_core::source::authorship::Skeleton;

    const OURS: &str = "\nuse std::cmp::{\n    max,\n};\n\
        /// **Task 1.1**\nfn later(&self, mut now: Time, ttl: u8) -> Time {\n\
        // A comment.\n    assert!(ttl > 0, \"a \\\n   b\");\n    max(now, ttl)\n}\n";

    fn swapped(theirs: &str) -> String {
        let file = |text: &str| Sources::from([("src/lib.rs".into(), text.into())]);
        let mut skeleton = Skeleton::default();
        skeleton.sources = file(OURS);
        let code = OwnCode::new(&file(theirs), &skeleton);
        let swaps = find_swaps(&code, &file(theirs), &file(OURS));
        let edits: Vec<Edit> = swaps.into_iter().map(|swap| swap.edit).collect();
        edits::apply(file(theirs), &edits).into_values().collect()
    }

    #[test]
    fn our_version_gets_its_imports_and_parameters_and_adds_no_line() {
        let theirs = "fn later(&self, time: Time, ttl: u8) -> Time {\n time }";
        let ours = "if crate::ours::is_on(0) {  use std::cmp::{ max, }; let (mut now,) = (time,); \
                    return { assert!(ttl > 0, \"a b\"); max(now, ttl) }; }";
        assert_eq!(swapped(theirs), theirs.replace('{', &format!("{{{ours}")));
    }

    #[test]
    fn a_function_that_is_ours_or_has_other_parameters_is_left_alone() {
        for theirs in [
            &OURS.replace("// A comment.", ""),
            "fn later(&self) -> Time { 0 }",
        ] {
            assert_eq!(swapped(theirs), theirs);
        }
    }

    #[test]
    fn commas_and_parentheses_in_types_do_not_end_a_parameter() {
        let function =
            "fn f<F: Fn(u8) -> u8>(&mut self, (a, b): (u8, u8), map: Map<A, B>,) { g(1) }";
        let patterns: Vec<String> = parameters(function)
            .iter()
            .map(|words| words.join(" "))
            .collect();
        assert_eq!(patterns, ["& mut self", "( a , b )", "map"]);
    }
}
