//! The learner's own tests in `tests/mine.rs`, in labs where they aren't graded.
//!
//! `cargo lab test --mine` runs them, and `cargo lab replay --save` adds a failed run to the file.

use crate::test_run;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_base::style;
use lab_core::build::cargo;
use lab_core::report::readable::print_wrapped;
use lab_core::report::screen;
use lab_core::run::testing::{self, Settings, Side};
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::Verdict;
use lab_core::workbook::{Workbook, durable};
use lab_debugger::{Trace, name_of};
use lab_source::rust_text::tokens;
use std::sync::atomic::AtomicBool;

pub const STOPPED_AFTER_TIMEOUT: &str = "  After a timeout, we skip any remaining tests.\n";

/// How many keys share one `.with(…)` line of a generated test.
const KEYS_PER_LINE: usize = 6;

/// Returns true if the lab has a `tests/mine.rs` that doesn't earn points. Only then can we save
/// runs in it, because they would otherwise be free points.
pub fn are_ungraded(workbook: &Workbook, lab: &Lab) -> bool {
    workbook.graded_folder(&lab.name).join("mine.rs").is_file()
        && !lab.stages.iter().any(|stage| stage.own_tests)
}

/// Runs the tests, and returns true unless one fails or doesn't compile. Reaching a `todo!` is
/// fine, because the example test may belong to a stage that the learner hasn't started.
pub fn run(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    workbook.require_lib(&lab.name)?;
    let mut package = testing::package(workbook, lab, Side::Learner);
    let never_cancel = AtomicBool::new(false);
    let built = cargo::build_tests(&package, &["mine".to_string()], &never_cancel)?;
    let Some(program) = built.program("mine") else {
        print_wrapped(&format!(
            "  your tests don't compile: {}\n",
            built.first_error()
        ));
        return Ok(false);
    };
    package.quiet = true;

    // A saved run imports its stage's module, which brings the graded tests along.
    let is_graded = |name: &String| {
        lab.stages
            .iter()
            .any(|stage| name.starts_with(&format!("{}::", stage.target())))
    };
    let settings = Settings {
        locates_fault: true,
        ..Settings::default()
    };
    let names = testing::unignored_test_names(program, &package.dir, &never_cancel)?;

    let mut passed = built.left_out.is_empty();
    for name in names.iter().filter(|name| !is_graded(name)) {
        if let Some(mut result) = testing::run_own(&package, lab, name, &settings)? {
            passed &= matches!(result.verdict, Verdict::Passed | Verdict::Todo);
            test_run::shorten_replay(&mut result);
            style::put(&screen::single_test(&result));
            if result.verdict == Verdict::Timeout {
                print_wrapped(STOPPED_AFTER_TIMEOUT);
                break;
            }
        }
    }
    Ok(passed)
}

/// Appends a test called `name` that repeats the run in `trace`. `stage` is `None` if the run came
/// from one of the learner's own tests.
pub fn save_run(
    workbook: &Workbook,
    lab: &Lab,
    stage: Option<&Stage>,
    trace: &Trace,
    name: &str,
) -> Result<(), Error> {
    let refuse = |reason: &str| Err(Error::Usage(format!("--save: {reason}")));
    if !are_ungraded(workbook, lab) {
        return refuse(
            "this lab doesn't support saved runs, but the test will try this run first from now on \
             anyway",
        );
    }
    let Some(stage) = stage else {
        return refuse("this run is already one of your own tests");
    };
    let Some(seed) = trace.seed else {
        return refuse(
            "this run doesn't depend on a seed, so its test already plays it every time",
        );
    };
    let without = trace.replay.as_ref().and_then(|replay| replay.without);
    if let (Some(fault), None) = (without, &trace.violation) {
        return refuse(&format!(
            "this run passes without fault {fault}, so its test wouldn't catch the bug"
        ));
    }

    // Requiring an underscore rules out Rust's keywords.
    let name = name.to_lowercase().replace([' ', '-'], "_");
    let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_');
    if !is_plain || !name.starts_with(char::is_alphabetic) || !name.contains('_') {
        return refuse(
            "the name needs at least two words, made of letters and digits, such as `late_cancel`",
        );
    }

    let file = workbook.lab_folder(&lab.name).join("tests/mine.rs");
    let mut text = read_text(&file)?;
    let is_graded = lab
        .stages
        .iter()
        .flat_map(Stage::all_tests)
        .any(|test| test.name == name);
    // The test mustn't clash with a helper or an import either.
    let is_used = tokens(&text)
        .into_iter()
        .any(|token| text.get(token) == Some(name.as_str()));
    if is_graded || is_used {
        return refuse(&format!(
            "the tests already use the name `{name}`; choose another one"
        ));
    }

    import_stage(&mut text, lab, stage);
    text += &test_source(trace, &stage.target(), seed, &name);
    durable::replace(&file, text.as_bytes())?;

    print_wrapped(&format!(
        "  added the test `{name}` to labs/{0}/tests/mine.rs. Run it with \
         `cargo lab test {0} --mine`\n",
        lab.name
    ));
    Ok(())
}

/// Declares the stage's test module and its support modules in `text`, where they're missing.
fn import_stage(text: &mut String, lab: &Lab, stage: &Stage) {
    for module in stage.support.iter().flatten() {
        declare_support(text, module);
    }

    let module = stage.target();
    if !text.contains(&format!("mod {module};")) {
        *text += &format!(
            "\n#[rustfmt::skip]\n#[path = \"../../../tests/graded/{}/{module}.rs\"]\n\
             mod {module};\n",
            lab.name
        );
    }
}

/// Adds a module to the file's list of `support` modules, if it has one. A file from an earlier
/// release lacks those of newer stages.
fn declare_support(text: &mut String, module: &str) {
    const LIST: &str = "mod support {";
    if !text.contains(&format!("mod {module};")) {
        *text = text.replacen(LIST, &format!("{LIST}\n    pub mod {module};"), 1);
    }
}

/// Generates the code of a test that repeats `trace`, with a comment on each fault.
fn test_source(trace: &Trace, module: &str, seed: u64, name: &str) -> String {
    let one_line = |text: &str| style::visible(text.lines().next().unwrap_or_default());
    let mut text = String::from("\n");
    if let Some(violation) = &trace.violation {
        text += &format!(
            "// This run broke {}: {}\n",
            name_of(&violation.invariant),
            one_line(&violation.message)
        );
    }
    text += &format!(
        "#[test]\nfn {name}() {{\n    let (part, seed) = ({}, {seed});\n    \
         sim::KeptRun::of({module}::{}, part, seed)\n",
        trace.part, trace.test
    );

    let mut unlisted: Vec<&str> = trace.kept.iter().map(String::as_str).collect();
    for fault in &trace.faults {
        unlisted.retain(|key| fault.key.split(',').all(|listed| listed != *key));
        text += &format!(
            "        // At {} ms, {}.\n        .with({:?})\n",
            fault.t / 1000,
            one_line(&fault.text),
            fault.key
        );
    }
    text += &unlisted_keys_source(unlisted);
    text + "        .check();\n}\n"
}

/// Generates the `.with(…)` calls for the keys that don't belong to one of the trace's faults. A
/// key identifies a random choice of the run, such as `part:0#1` or `skip:1#4`.
fn unlisted_keys_source(keys: Vec<&str>) -> String {
    let is_operation =
        |key: &&str| matches!(key.split_once(':'), Some(("skip" | "scene" | "probe", _)));
    let (operations, faults): (Vec<_>, Vec<_>) = keys.into_iter().partition(is_operation);
    let groups = [
        (
            "Faults that the replay doesn't list, such as a cut link that didn't lose any messages",
            faults,
        ),
        ("Which operations the clients request", operations),
    ];

    let mut text = String::new();
    for (comment, keys) in groups.iter().filter(|(_, keys)| !keys.is_empty()) {
        text += &format!("        // {comment}.\n");
        text.extend(
            keys.chunks(KEYS_PER_LINE)
                .map(|keys| format!("        .with({:?})\n", keys.join(","))),
        );
    }
    text
}

#[cfg(test)]
mod tests {
    #[test]
    fn unlisted_faults_and_operations_are_grouped_separately() {
        let text = super::unlisted_keys_source(vec!["skip:1#4", "part:0#1"]);
        let (faults, operations) = text.split_once("Which operations").unwrap();
        assert!(
            faults.contains("a cut") && faults.contains("part:0#1"),
            "{text}"
        );
        assert!(
            operations.contains("skip:1#4") && !operations.contains("part"),
            "{text}"
        );
    }

    #[test]
    fn a_file_from_an_earlier_release_gets_the_missing_support_once() {
        let mut text = String::from("mod support {\n    mod common;\n}\n");
        for module in ["common", "new", "new"] {
            super::declare_support(&mut text, module);
        }
        let expected = "mod support {\n    pub mod new;\n    mod common;\n}\n";
        assert_eq!(text, expected);
    }
}
