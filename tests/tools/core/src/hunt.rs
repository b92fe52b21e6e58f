//! Bug hunts, in which the learner gets our solution up to some stage and has to find a bug in it.
//!
//! A hunt is declared on its bug's page, as TOML between `<!-- hunt` and `-->`. [`sources`] derives
//! the hunt's code, and [`folder`] writes it to where the learner can edit it. [`Hunt::enter`] then
//! returns a [`Workbook`] whose only lab is that copy, with its own `.lab` directory. That way
//! `cargo lab`, `test` and `replay` treat a hunt like any lab, and its results stay separate from
//! the learner's own work.

pub mod folder;
mod manifests;
pub mod sources;
mod task_labels;

pub use crate::workbook::hunt_layout::{CODE, Hunt};

use crate::workbook::bugs;
use crate::workbook::manifest::{self, Catalogue, Lab};
use crate::workbook::progress::Progress;
use crate::workbook::{Workbook, durable};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_source::route::Route;
use serde::Deserialize;
use std::path::Path;

/// Opens a hunt's block. It's an HTML comment so that a preview of the page doesn't show it, and
/// `lab-figures` keeps it out of the book.
pub const BEGIN: &str = "<!-- hunt";
const END: &str = "-->";

/// The TOML in a hunt's block. `last_stage` defaults to the bug's stage.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Block {
    name: String,
    last_stage: Option<u32>,
    minutes: u32,
    report: String,
    hints: [String; 3],
}

/// Returns the hunts of all labs, in curriculum order.
pub fn all(workbook: &Workbook) -> Result<Vec<Hunt>, Error> {
    let mut hunts = Vec::new();
    for lab in &workbook.labs {
        hunts.extend(of_lab(workbook, lab)?);
    }
    Ok(hunts)
}

/// Returns the hunts of one lab, shortest first.
pub fn of_lab(workbook: &Workbook, lab: &Lab) -> Result<Vec<Hunt>, Error> {
    let mut hunts = Vec::new();
    for file in bugs::pages(&workbook.graded_folder(&lab.name).join("bugs"))? {
        let page = read_text(&file)?;
        hunts.extend(Hunt::parse(&file, &page, lab)?);
    }
    hunts.sort_by_key(|hunt| hunt.minutes);
    Ok(hunts)
}

/// Removes the hunt's block from a bug's page, if it has one.
pub fn without_block(page: &str) -> String {
    match split_block(page) {
        Some((before, _, after)) => format!("{}{after}", before.trim_end()),
        None => page.to_string(),
    }
}

/// Returns the text before, inside and after the hunt's block.
fn split_block(page: &str) -> Option<(&str, &str, &str)> {
    let (before, rest) = page.split_once(BEGIN)?;
    let (block, after) = rest.split_once(END).unwrap_or((rest, "\n"));
    Some((before, block, after))
}

/// Returns true if `word` is a valid name for a hunt, which also names a directory and a package.
pub fn is_valid_name(word: &str) -> bool {
    let is_word = |part: &str| !part.is_empty() && part.chars().all(|c| c.is_ascii_lowercase());
    word.split('-').all(is_word)
}

impl Hunt {
    /// Parses the hunt on a bug's page, or returns `None` if the page doesn't declare one.
    fn parse(file: &Path, page: &str, lab: &Lab) -> Result<Option<Hunt>, Error> {
        let Some((before, block, _)) = split_block(page) else {
            return Ok(None);
        };

        // Pad the block with blank lines, so that a parse error has the page's line number.
        let lines_above = before.lines().count();
        let block: Block = manifest::parse(file, &("\n".repeat(lines_above) + block))?;
        let bug = bugs::parse_bug(file, page, lab)?;
        let last_stage = block.last_stage.unwrap_or(bug.stage);

        let reject = |message: &str| {
            Err(Error::Manifest {
                file: file.to_path_buf(),
                line: lines_above + 1,
                message: message.to_string(),
            })
        };
        if !is_valid_name(&block.name) {
            return reject("a hunt's `name` must be lowercase words separated by hyphens");
        }
        if last_stage < bug.stage || lab.stage(last_stage).is_none() {
            return reject(
                "a hunt's `last_stage` must be the bug's stage or a later stage of the same lab",
            );
        }

        Ok(Some(Hunt {
            name: block.name,
            lab: lab.name.clone(),
            last_stage,
            minutes: block.minutes,
            report: block.report,
            hints: block.hints,
            bug,
        }))
    }

    /// Returns a phrase such as "lock up to stage 3".
    pub fn scope(&self) -> String {
        format!("{} up to stage {}", self.lab, self.last_stage)
    }

    /// Returns true if the learner has finished every stage whose solution the hunt reveals.
    pub fn is_ready(&self, lab: &Lab, progress: &Progress) -> bool {
        lab.stages
            .iter()
            .filter(|stage| stage.number() <= self.last_stage)
            .all(|stage| progress.is_done(&lab.name, stage))
    }

    pub fn is_started(&self, root: &Path) -> bool {
        root.join(self.code_dir()).is_dir()
    }

    pub fn is_solved(&self, root: &Path) -> bool {
        self.runs_dir(root).join("solved").is_file()
    }

    pub fn set_solved(&self, root: &Path) -> Result<(), Error> {
        durable::replace(&self.runs_dir(root).join("solved"), b"")
    }

    /// Creates the learner's copy if necessary, and returns a workbook whose only lab is that copy.
    pub fn enter(self, workbook: &Workbook) -> Result<Workbook, Error> {
        let lab = workbook.read_lab(&self.lab, Route::Guided)?;
        let lab = lab.for_hunt(&self);
        folder::prepare(workbook, &self, &lab)?;
        Ok(Workbook {
            root: workbook.root.clone(),
            catalogue: Catalogue::default(),
            labs: vec![lab],
            hunt: Some(self),
            steps: Vec::new(),
            undecided: Vec::new(),
        })
    }
}
