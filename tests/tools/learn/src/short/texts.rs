//! The messages about the short course that `cargo lab`, `list`, `next` and `shop` print.

use lab_base::style::{Color, paint};
use lab_core::short::LEAVE;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::progress::Progress;
use lab_core::workbook::{Workbook, standing};

/// Returns the line that recommends the course after the first stage. `how` says which key or
/// command starts it.
pub fn offer(how: &str) -> String {
    let name = paint(Color::Bold, "We recommend the short course");
    format!("  short     {name}: the core of all six patterns in 15 hours. {how}.\n")
}

/// Returns a line for each step, or for `only` one lab's steps. It's empty on the full course.
pub fn list(workbook: &Workbook, progress: &Progress, only: Option<&Lab>) -> String {
    let current = standing::current(workbook, progress).ok();
    let mut text = String::new();
    for (number, (lab, stage)) in (1..).zip(standing::short_course_stages(workbook)) {
        if only.is_some_and(|only| only.name != lab.name) {
            continue;
        }

        let is_current = current.is_some_and(|(current_lab, current_stage)| {
            current_lab.name == lab.name && current_stage.slug == stage.slug
        });
        let is_done = progress.is_done(&lab.name, stage);
        let state = if is_done && progress.is_passing(&lab.name, stage) {
            paint(Color::Green, "done   ")
        } else if is_done {
            paint(Color::Red, "failing")
        } else if is_current {
            paint(Color::Bold, "current")
        } else {
            " ".repeat(7)
        };

        let stage_name = format!("{} {}", lab.name, stage.number());
        let title = &stage.title;
        let tasks = stage.tasks.join(", ");
        text += &format!("  {state} {number:>2}  {stage_name:<19} {title:<26} {tasks}\n");
    }
    text
}

/// Returns a reminder about the first unfinished step, unless that's `next`. Either the learner
/// skipped it, or an update added or moved it.
pub fn earlier_step_reminder(workbook: &Workbook, progress: &Progress, next: &Stage) -> String {
    let mut steps = (1..).zip(standing::short_course_stages(workbook));
    match steps.find(|(_, (lab, stage))| !progress.is_done(&lab.name, stage)) {
        Some((number, (lab, stage))) if !std::ptr::eq(stage, next) => {
            let command = format!("`cargo lab goto {} {}`", lab.name, stage.number());
            format!("  earlier   You haven't done step {number} yet: {command}\n")
        }
        _ => String::new(),
    }
}

const FINISHED: &str = "You've finished the short course.";

/// Returns the message for a learner who has finished every step.
pub fn course_finished() -> String {
    let finished = paint(Color::Green, FINISHED);
    let shop = "  shop      Sell tickets with your code, then kill the leader: `cargo lab shop`";
    format!("  {finished}\n{shop}\n{}", next_steps())
}

/// Returns the message for when the shop closes. A learner can run it before finishing the course.
pub fn after_the_shop(is_finished: bool) -> String {
    let status = if is_finished {
        paint(Color::Green, FINISHED)
    } else {
        "You haven't finished the short course yet. Run `cargo lab` to see your task.".into()
    };
    format!("  {status}\n{}", next_steps())
}

fn next_steps() -> String {
    format!(
        "  next      Design another system: `cargo lab goto vouchers`
            Write tests that find the bugs in our code: `cargo lab goto testing`
            Write the tasks that we filled in: {LEAVE}
            Or leave, and write a whole Raft: `cargo lab route raft whole`
"
    )
}
