//! The end of the short course, in which `cargo lab shop` runs our shop on the learner's servers.
//!
//! This module picks the servers, and writes the text that shows the learner their code at work.

use super::texts;
use lab_base::style::{Color, paint};
use lab_base::wrap;
use lab_core::report::readable::wrap_to_terminal;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::{Workbook, standing};

/// Describes which of the learner's functions the shop calls. `tests/proofs/browser/ending.mjs`
/// checks this against a real run.
const FUNCTIONS_BY_LAB: [(&str, &str); 6] = [
    (
        "raft",
        "Your `is_up_to_date`, `on_request_vote` and `on_vote` elect the leader. Your `store` and \
         `advance_commit` replicate every sale, and your `confirm_reads` keeps the reads fresh.",
    ),
    (
        "two-phase-commit",
        "Your `prepare` and `decide` move the money. The shop doesn't call `on_silence`.",
    ),
    (
        "hash-ring",
        "Your `clockwise`, `next` and `ended` route every order.",
    ),
    (
        "lock",
        "Your `release` is only used to check each new connection. The shop doesn't call \
         `granted`, `open` or `take_effect`.",
    ),
    (
        "cache",
        "The shop doesn't call your `fill`, `delete` or `write`.",
    ),
    ("message-log", "The shop doesn't call your `to_commit`."),
];

/// The shop's processes that don't call any function from the course's steps, each after its lab.
/// `ending.mjs` checks this too.
const UNCREDITED_PROCESSES: [(&str, &str); 3] = [
    ("hash-ring", "registry"),
    ("cache", "cache"),
    ("message-log", "log"),
];

/// Returns a warning about the steps that keep the shop from using the learner's servers, or an
/// empty string. Show it before the long build.
pub fn unpassed_steps_warning(workbook: &Workbook, progress: &Progress) -> String {
    let mut lines = String::new();
    for (name, _) in FUNCTIONS_BY_LAB {
        let steps: Vec<_> = (1..)
            .zip(standing::short_course_stages(workbook))
            .filter(|(_, (lab, stage))| lab.name == name && !progress.is_passing(name, stage))
            .collect();
        lines += &match steps[..] {
            [] => continue,
            [(step, (_, stage))] => {
                format!(
                    "  step {step}: `cargo lab test {name} {}`\n",
                    stage.number()
                )
            }
            _ => {
                let numbers: Vec<_> = steps.iter().map(|(step, _)| step.to_string()).collect();
                format!("  steps {}: `cargo lab test {name}`\n", numbers.join(", "))
            }
        };
    }

    if lines.is_empty() {
        return lines;
    }
    format!(
        "The steps below are untested or failed their last test, so the shop will use our servers \
         for those labs. If your code is ready, press Ctrl-C and test it first:\n{lines}"
    )
}

/// Returns the shop's command-line options: `--mine` for each lab whose steps all pass, and the
/// texts for the shop to show.
pub fn options(workbook: &Workbook, progress: &Progress) -> Vec<String> {
    let steps = standing::short_course_stages(workbook);
    let mut arguments = Vec::new();
    let mut functions = String::new();
    for (name, calls) in FUNCTIONS_BY_LAB {
        let failing_step = steps
            .iter()
            .position(|(lab, stage)| lab.name == name && !progress.is_passing(name, stage));
        let text = match failing_step {
            Some(index) => format!("Using our server, because step {} doesn't pass.", index + 1),
            None => {
                arguments.extend(["--mine".into(), name.into()]);
                calls.to_string()
            }
        };
        functions += &format!("{name}: {text}\n");
    }

    for (name, process) in UNCREDITED_PROCESSES {
        // If we haven't filled anything in, the learner wrote the lab's other tasks too.
        let has_our_code = |lab: &Lab| lab.name == name && !lab.lent.is_empty();
        if workbook.labs.iter().any(has_our_code) {
            arguments.extend(["--uncredited".into(), process.into()]);
        }
    }

    let instructions = paint(
        Color::Bold,
        "Open the page, start a flash sale, and kill the leader while the seats are selling.",
    );
    let list = wrap::indented("- ", &functions);
    let greeting = format!("\nOur ticket shop is open.\n\n{list}\n{instructions}");
    let is_finished = steps
        .iter()
        .all(|(lab, stage)| progress.is_passing(&lab.name, stage));

    arguments.extend(["--greeting".into(), wrap_to_terminal(&greeting)]);
    arguments.extend(["--functions".into(), functions]);
    arguments.extend([
        "--farewell".into(),
        wrap_to_terminal(&texts::after_the_shop(is_finished)),
    ]);
    arguments
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_core::short;
    use std::path::Path;

    #[test]
    fn each_step_that_does_not_pass_comes_with_the_command_that_tests_it() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let mut workbook = Workbook::at(root).unwrap();
        let steps = [("rpc", 1), ("lock", 2), ("raft", 1), ("raft", 2)]
            .map(|(lab, stage)| format!("[[step]]\nlab = '{lab}'\nstage = {stage}\ntasks = []\n"));
        workbook.steps = short::parse(&steps.concat()).unwrap();

        let text = unpassed_steps_warning(&workbook, &Progress::default());
        let commands = [
            "  steps 3, 4: `cargo lab test raft`",
            "  step 2: `cargo lab test lock 2`",
        ];
        assert_eq!(text.lines().skip(1).collect::<Vec<_>>(), commands);

        // The shop has no server from the warm-up.
        workbook.steps.truncate(1);
        assert_eq!(unpassed_steps_warning(&workbook, &Progress::default()), "");
    }
}
