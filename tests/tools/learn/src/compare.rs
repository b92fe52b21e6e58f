//! `cargo lab diff` and `cargo lab solution` show the reference of the stages that are done. For other stages, the learner must
//! confirm.

use crate::args;
use lab::error::Error;
use lab::markers;
use lab::skeleton::{self, Sources, Task};
use lab::style::{self, Color, paint};
use lab_core::source::backup;
use lab_core::source::diff::unified;
use lab_core::source::learner_sources;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::merge_base;
use lab_core::workbook::standing;
use std::path::{Path, PathBuf};

pub fn diff(workbook: &Workbook, args: &args::Compare) -> Result<(), Error> {
    let Some(part) = Part::asked(workbook, args)? else {
        return Ok(());
    };
    let name = &part.lab.name;
    let reference = skeleton::read_sources(&workbook.solution_folder(name))?;
    let withheld = part.withheld(&reference, args);
    let reference = part.of(without_markers(reference), &withheld);
    let yours = part.of(
        learner_sources::all_texts(&workbook.lab_folder(name))?,
        &withheld,
    );
    let mut all: Vec<_> = yours.keys().chain(reference.keys()).collect();
    all.sort();
    all.dedup();
    let empty = String::new();
    let mut differing = 0;
    for path in all {
        let here = yours.get(path).unwrap_or(&empty);
        let there = reference.get(path).unwrap_or(&empty);
        if here != there {
            differing += 1;
            let path = path.display();
            style::put(&format!(
                "--- labs/{name}/{path}\n+++ solutions/{name}/{path}\n"
            ));
            style::put(&painted(&unified(here, there)));
        }
    }
    if differing == 0 && withheld.is_empty() {
        style::put("yours and the reference are the same\n");
    }
    part.say_what_is_hidden(args, &withheld);
    Ok(())
}

pub fn solution(workbook: &Workbook, args: &args::Compare) -> Result<(), Error> {
    let Some(part) = Part::asked(workbook, args)? else {
        return Ok(());
    };
    let name = &part.lab.name;
    let sources = skeleton::read_sources(&workbook.solution_folder(name))?;
    let withheld = part.withheld(&sources, args);
    let sources = without_markers(sources);
    if args.write {
        backup::replace(workbook, name, &learner_sources::files(&sources), true)?;
        merge_base::forget(&workbook.root, name)?;
        style::put(&format!("labs/{name}/src is the reference now\n"));
        return Ok(());
    }
    let asked: Vec<&String> = part.shown.iter().flat_map(|stage| &stage.files).collect();
    for (path, text) in &part.of(sources, &withheld) {
        let shown = lab::portable::slashed(path);
        if asked.contains(&&shown) {
            let title = format!("solutions/{name}/{shown}");
            style::put(&format!("\n{}\n\n{text}", paint(Color::Bold, &title)));
        }
    }
    style::put(
        "\nOurs is one right answer. `cargo lab solution LAB --write` takes it; your work is kept.\n",
    );
    part.say_what_is_hidden(args, &withheld);
    Ok(())
}

fn without_markers(mut reference: Sources) -> Sources {
    for text in reference.values_mut() {
        *text = markers::strip(text);
    }
    reference
}

/// What of a lab may be shown.
struct Part<'w> {
    lab: &'w Lab,
    shown: Vec<&'w Stage>,
}

impl<'w> Part<'w> {
    /// The named stage, or all stages that are done. If a stage is not done, the learner is asked first; `None` if the answer is
    /// no.
    fn asked(workbook: &'w Workbook, args: &args::Compare) -> Result<Option<Part<'w>>, Error> {
        let name = &args.lab;
        let lab = workbook.lab(name)?;
        if !workbook.has_reference(name) {
            return Err(Error::Usage(format!(
                "your course has handed the workbook out without the reference of `{name}`: ask your instructor"
            )));
        }
        let wanted: Vec<&Stage> = match &args.stage {
            Some(word) => vec![workbook.stage(lab, word)?],
            None => lab.stages.iter().collect(),
        };
        let progress = standing::load(workbook)?;
        let is_done = |stage: &&Stage| progress.is_done(&lab.name, stage);
        let done: Vec<&Stage> = wanted.iter().copied().filter(is_done).collect();
        let part = |shown| Ok(Some(Part { lab, shown }));
        if args.yes || done.len() == wanted.len() {
            return part(wanted);
        }
        // A part of the reference can be shown, but not written into the lab.
        if !done.is_empty() && !args.write {
            return part(done);
        }
        let open = match &args.stage {
            Some(stage) => format!("{name} {stage} is not done yet"),
            None => format!(
                "{} of {} stages of {name} are not done yet",
                wanted.len() - done.len(),
                wanted.len()
            ),
        };
        let question = format!("{open}. See the reference all the same?");
        match style::interactive() {
            true if style::confirm(&question) => part(wanted),
            true => Ok(None),
            false => Err(Error::Usage(format!(
                "{question} Then say so: `cargo lab {} {} --yes`",
                args.command,
                args.words()
            ))),
        }
    }

    fn hides(&self, task: &Task) -> bool {
        let stage = task.label.split('.').next().unwrap_or_default();
        let is_of = |shown: &&Stage| shown.number().to_string() == stage;
        !self.shown.iter().any(is_of)
    }

    fn shows(&self, stage: u32) -> bool {
        self.shown.iter().any(|shown| shown.number() == stage)
    }

    /// Whether one of the shown stages lists the file.
    fn needs(&self, path: &Path) -> bool {
        let stages = self.lab.stages_of(path);
        stages.into_iter().any(|stage| self.shows(stage))
    }

    /// The files in which the learner writes whole items, and which would give away a stage that is not shown. No label says to which
    /// stage such an item belongs, so a file is shown whole or not at all.
    fn withheld(&self, reference: &Sources, args: &args::Compare) -> Vec<PathBuf> {
        let gives_away = |path: &Path| match self.lab.stages_of(path) {
            stages if stages.is_empty() => self.shown.len() < self.lab.stages.len(),
            _ if args.yes && self.needs(path) => false,
            stages => !stages.into_iter().all(|stage| self.shows(stage)),
        };
        let files = reference.iter();
        let files = files.filter(|(path, text)| markers::any(text) && gives_away(path));
        files.map(|(path, _)| path.clone()).collect()
    }

    /// The sources without the `withheld` files, and with the other stages' tasks still to do.
    fn of(&self, mut sources: Sources, withheld: &[PathBuf]) -> Sources {
        sources.retain(|path, _| !withheld.contains(path));
        for text in sources.values_mut() {
            // Only a learner's file can have tasks that cannot be read.
            let tasks = skeleton::tasks(text).unwrap_or_default();
            let is_shown = |task: &Task| {
                let mut same = tasks.iter().filter(|other| other.body == task.body);
                same.any(|task| !self.hides(task))
            };
            *text = skeleton::empty(text, &tasks, |task| !is_shown(task));
        }
        sources
    }

    fn say_what_is_hidden(&self, args: &args::Compare, withheld: &[PathBuf]) {
        for path in withheld.iter().filter(|path| self.needs(path)) {
            style::put(&format!(
                "\n{} is left out, because our version also solves other stages: `cargo lab {} {} --yes` shows it\n",
                path.display(),
                args.command,
                args.words()
            ));
        }
        let shown = |stage: &&Stage| self.shows(stage.number());
        let stages = self.lab.stages.iter();
        let hidden: Vec<String> = stages
            .filter(|stage| !shown(stage))
            .map(|stage| stage.number().to_string())
            .collect();
        if !hidden.is_empty() && args.stage.is_none() {
            let (command, name) = (&args.command, &self.lab.name);
            style::put(&format!(
                "\nwithout the tasks of stage {}, not done yet: `cargo lab {command} {name} --yes` shows them too\n",
                hidden.join(", ")
            ));
        }
    }
}

/// A diff for the screen.
fn painted(diff: &str) -> String {
    let lines = diff.lines().map(|line| {
        let shown = style::visible(line);
        let shown = match line.as_bytes().first() {
            Some(b'-') => paint(Color::Red, &shown),
            Some(b'+') => paint(Color::Green, &shown),
            _ => shown,
        };
        shown + "\n"
    });
    lines.collect()
}
