//! `cargo lab solution` shows our solution, and `cargo lab diff` compares the learner's code with
//! it.
//!
//! Both avoid spoilers: unless the learner confirms, they only show the stages that are done. The
//! other stages' tasks are replaced with `todo!`. A file that can't be split up that way is
//! withheld if it would give them away.

use crate::args;
use crate::part::functions::{self, Function};
use crate::part::reference::{self, Reference};
use crate::part::{Part, confirm};
use lab_base::error::Error;
use lab_base::portable::slashed;
use lab_base::style::{self, Color, paint};
use lab_core::hunt::{Hunt, sources};
use lab_core::report::readable::print_wrapped;
use lab_core::source::learner_sources;
use lab_core::text::diff::unified;
use lab_core::workbook::manifest::Stage;
use lab_core::workbook::{Workbook, standing};
use lab_source::skeleton::{self, Sources, Task};
use std::collections::BTreeSet;
use std::path::Path;

pub fn diff(workbook: &Workbook, args: &args::Part) -> Result<(), Error> {
    let Some(view) = View::request(workbook, args)? else {
        return Ok(());
    };
    let yours = learner_sources::try_texts(&workbook.lab_folder(&args.lab))?;

    let mut diff = String::new();
    if view.shows_only_functions() {
        for our_function in view.functions() {
            let your_function =
                functions::find(&yours, &our_function, &view.ours).map_err(Error::Usage)?;
            let hunks = unified(your_function.lines(&yours), our_function.lines(&view.ours));
            diff += &view.with_heading(&your_function.file, &our_function.file, &hunks);
        }
    } else {
        let yours = view.redact(yours);
        let ours = view.redact(view.ours.clone());
        for (path, hunks) in differences(&yours, &ours) {
            diff += &view.with_heading(path, path, &hunks);
        }
    }

    style::put(&diff);
    if diff.is_empty() && view.withheld_files().is_empty() {
        style::put("your code is the same as our solution\n");
    }
    view.explain_omissions();
    Ok(())
}

/// Compares the learner's copy in a hunt with our code without the bug.
pub fn hunt(workbook: &Workbook, hunt: &Hunt) -> Result<(), Error> {
    let dir = hunt.code_dir();
    let yours = learner_sources::try_texts(&workbook.root.join(&dir))?;
    let ours = sources::formatted(&workbook.root, sources::fixed(workbook, hunt)?)?;

    let mut diff = String::new();
    for (path, hunks) in differences(&yours, &ours) {
        let path = slashed(path);
        diff += &format!("--- {dir}/{path}\n+++ our {path}\n{}", colorize(&hunks));
    }
    style::put(if diff.is_empty() {
        "your fix is the same as ours\n"
    } else {
        &diff
    });
    Ok(())
}

/// Returns the path and the diff hunks of each file that differs.
fn differences<'s>(yours: &'s Sources, ours: &'s Sources) -> Vec<(&'s Path, String)> {
    let mut files = Vec::new();
    let paths: BTreeSet<_> = yours.keys().chain(ours.keys()).collect();
    for path in paths {
        let your_text = yours.get(path).map_or("", String::as_str);
        let our_text = ours.get(path).map_or("", String::as_str);
        let hunks = unified(your_text, our_text);
        if !hunks.is_empty() {
            files.push((path.as_path(), hunks));
        }
    }
    files
}

pub fn solution(workbook: &Workbook, args: &args::Part) -> Result<(), Error> {
    let Some(view) = View::request(workbook, args)? else {
        return Ok(());
    };

    let show = |path: &Path, code: &str| {
        let title = paint(Color::Bold, &view.title(path));
        style::put(&format!("\n{title}\n\n{}\n", code.trim_end()));
    };
    if view.shows_only_functions() {
        for function in view.functions() {
            show(&function.file, function.lines(&view.ours));
        }
    } else {
        for (path, text) in &view.redact(view.ours.clone()) {
            if view.needs_file(path) {
                show(path, text);
            }
        }
    }

    if !view.is_excerpt() && view.part.can_be_taken() {
        print_wrapped(&format!(
            "\nThis is only one way to solve it. To use it, run `cargo lab solution {} --write`, \
             which backs up your code first.\n",
            view.part.to_args()
        ));
    }
    view.explain_omissions();
    Ok(())
}

/// The portion of our solution that the learner may see.
struct View<'w> {
    args: &'w args::Part,
    part: Part<'w>,
    /// The stages of `part` that we reveal.
    shown: Vec<&'w Stage>,
    reference: Reference<'w>,
    /// All files of our solution, before [`View::redact`].
    ours: Sources,
}

impl<'w> View<'w> {
    /// Selects the requested stages that are done, or all of them with `--yes`. If none is done,
    /// this asks the learner, and returns `None` if they decline.
    fn request(workbook: &'w Workbook, args: &'w args::Part) -> Result<Option<View<'w>>, Error> {
        reference::require(workbook, &args.lab)?;
        let Some(part) = Part::select(workbook, args)? else {
            return Ok(None);
        };

        let progress = standing::load(workbook)?;
        let mut shown = part.stages();
        shown.retain(|stage| args.yes || progress.is_done(&args.lab, stage));
        let must_ask = shown.is_empty();
        if must_ask {
            shown = part.stages();
        }

        let reference = Reference::read(workbook, part.lab)?;
        let view = View {
            ours: reference.solution(&shown),
            args,
            part,
            shown,
            reference,
        };
        if view.part.task.is_some() && view.functions().is_empty() {
            return Err(view.part.not_a_function(&view.stage_command()));
        }

        let is_wanted = !must_ask || confirm(&view.question(), &view.command())?;
        Ok(is_wanted.then_some(view))
    }

    fn question(&self) -> String {
        let title = self.part.title();
        match self.part.task {
            Some(_) => format!("Show our solution to {title}? The other tasks stay hidden."),
            None => {
                format!("You haven't finished {title} yet. Show our solution to all of its tasks?")
            }
        }
    }

    fn command(&self) -> String {
        format!("{} {}", self.args.command, self.part.to_args())
    }

    fn stage_command(&self) -> String {
        format!("{} {}", self.args.command, self.part.stage_args())
    }

    /// Returns our functions for the requested tasks in the shown stages.
    fn functions(&self) -> Vec<Function> {
        let mut tasks = self.part.tasks();
        tasks.retain(|task| self.shown.iter().any(|stage| stage.tasks.contains(task)));
        functions::of_tasks(&self.ours, &tasks)
    }

    /// Returns true if we show functions instead of files. On the short course, a whole file would
    /// mostly be code that we filled in.
    fn shows_only_functions(&self) -> bool {
        self.part.task.is_some() || !self.part.lab.lent.is_empty()
    }

    /// Returns true if we show a single task whose solution needs more than its functions.
    fn is_excerpt(&self) -> bool {
        self.part
            .task
            .is_some_and(|task| !self.reference.stands_alone(task))
    }

    fn title(&self, path: &Path) -> String {
        match self.reference.variant_of(&self.shown, path) {
            Some(stage) => format!("our {} after stage {stage}", slashed(path)),
            None => format!("solutions/{}/{}", self.args.lab, slashed(path)),
        }
    }

    fn with_heading(&self, yours: &Path, ours: &Path, hunks: &str) -> String {
        if hunks.is_empty() {
            return String::new();
        }
        let yours = format!("labs/{}/{}", self.args.lab, slashed(yours));
        format!("--- {yours}\n+++ {}\n{}", self.title(ours), colorize(hunks))
    }

    fn hides_task(&self, task: &Task) -> bool {
        let stage = task.label.split('.').next().unwrap_or_default();
        let is_its_stage = |shown: &&Stage| shown.number().to_string() == stage;
        !self.shown.iter().any(is_its_stage)
    }

    fn shows_stage(&self, stage: u32) -> bool {
        self.shown.iter().any(|shown| shown.number() == stage)
    }

    /// Returns true if one of the shown stages lists this file.
    fn needs_file(&self, path: &Path) -> bool {
        let stages = self.part.lab.stages_of(path);
        stages.into_iter().any(|stage| self.shows_stage(stage))
            || self.shown.iter().any(|stage| stage.is_solved_in(path))
    }

    /// Returns true if our file can only be shown whole, which would give away a hidden stage.
    /// `--yes` overrides that for the files that the shown stages list.
    fn withholds_file(&self, path: &Path) -> bool {
        let is_forced = self.args.yes && self.needs_file(path);
        self.ours.contains_key(path) && self.reference.solves_more(&self.shown, path) && !is_forced
    }

    /// Returns the withheld files that the shown stages need.
    fn withheld_files(&self) -> Vec<String> {
        if self.shows_only_functions() {
            return Vec::new();
        }
        self.ours
            .keys()
            .filter(|path| self.needs_file(path) && self.withholds_file(path))
            .map(|path| slashed(path))
            .collect()
    }

    /// Removes the withheld files from `sources`, and replaces the hidden tasks with `todo!`.
    fn redact(&self, mut sources: Sources) -> Sources {
        sources.retain(|path, _| !self.withholds_file(path));
        for (path, text) in &mut sources {
            if self.reference.is_whole(path) {
                continue;
            }
            // This can only fail for one of the learner's files.
            let tasks = skeleton::tasks(text).unwrap_or_default();
            // Tasks can share a function, which stays if any of them is shown.
            let is_shown = |task: &Task| {
                tasks
                    .iter()
                    .any(|other| other.body == task.body && !self.hides_task(other))
            };
            *text = skeleton::empty(text, &tasks, |task| !is_shown(task));
        }
        sources
    }

    fn explain_omissions(&self) {
        let command = self.command();
        if self.is_excerpt() {
            print_wrapped(&format!(
                "\nThis function depends on the rest of our solution to the stage. To see all of \
                 it, run `cargo lab {}`.\n",
                self.stage_command()
            ));
        }
        for path in self.withheld_files() {
            print_wrapped(&format!(
                "\n{path} is hidden because our version also solves other stages. To see it, run \
                 `cargo lab {command} --yes`.\n"
            ));
        }

        let hidden: Vec<String> = self
            .part
            .stages()
            .into_iter()
            .map(Stage::number)
            .filter(|stage| !self.shows_stage(*stage))
            .map(|stage| stage.to_string())
            .collect();
        if !hidden.is_empty() {
            print_wrapped(&format!(
                "\nOur code for stage {} is hidden until you finish it. To see it now, run \
                 `cargo lab {command} --yes`.\n",
                hidden.join(", ")
            ));
        }
    }
}

/// Colors a diff's lines, and escapes any control characters.
fn colorize(diff: &str) -> String {
    let lines = diff.lines().map(|line| {
        let escaped = style::visible(line);
        let colored = match line.as_bytes().first() {
            Some(b'-') => paint(Color::Red, &escaped),
            Some(b'+') => paint(Color::Green, &escaped),
            _ => escaped,
        };
        colored + "\n"
    });
    lines.collect()
}
