//! Hunts: the reference of a lab up to some stage, with one of its bugs, for the learner to find.
//!
//! A hunt is a block in a bug's page. [`sources`] derives its code, and [`folder`] writes that code where the learner edits it.
//! [`Hunt::enter`] then gives a [`Workbook`] whose only lab is that copy, and which has a `.lab` folder of its own. So the window,
//! `test` and `replay` work on a hunt as on a lab, and store nothing among the learner's own work.

pub mod folder;
mod manifests;
pub mod sources;
mod task_labels;

use crate::source::bugs::{self, Bug};
use crate::workbook::manifest::{self, Catalogue, Lab};
use crate::workbook::progress::Progress;
use crate::workbook::{Workbook, durable};
use lab::error::Error;
use serde::Deserialize;
use std::fs;
use std::path::{Path, PathBuf};

/// The folder in which each started hunt has its code.
pub const CODE: &str = ".lab/hunts";

/// The folder with all else. It lies outside of the code's folder, so that a search in the editor finds only code.
const RUNS_DIR: &str = ".lab/hunt-runs";

/// The block is a comment, so that a preview of the page does not show it. `lab-figures` keeps it out of the book.
pub const BEGIN: &str = "<!-- hunt";
const END: &str = "-->";

pub struct Hunt {
    /// What commands take in the place of a lab. It names the symptom, and not the cause.
    pub name: String,
    pub lab: String,
    /// The code is complete up to this stage.
    pub last_stage: u32,
    pub minutes: u32,
    /// What the system's users have noticed.
    pub report: String,
    pub hints: [String; 3],
    pub bug: Bug,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Block {
    name: String,
    last_stage: Option<u32>,
    minutes: u32,
    report: String,
    hints: [String; 3],
}

/// The hunts of all labs, in the order of the curriculum.
pub fn all(workbook: &Workbook) -> Result<Vec<Hunt>, Error> {
    let mut hunts = Vec::new();
    for lab in &workbook.labs {
        hunts.extend(of_lab(workbook, lab)?);
    }
    Ok(hunts)
}

/// The hunts of one lab, the shortest first.
pub fn of_lab(workbook: &Workbook, lab: &Lab) -> Result<Vec<Hunt>, Error> {
    let mut hunts = Vec::new();
    for file in bugs::pages(&workbook.graded_folder(&lab.name).join("bugs"))? {
        let page = fs::read_to_string(&file).map_err(Error::file("read", &file))?;
        hunts.extend(Hunt::parse(&file, &page, lab)?);
    }
    hunts.sort_by_key(|hunt| hunt.minutes);
    Ok(hunts)
}

/// A bug's page without its hunt.
pub fn without_block(page: &str) -> String {
    match split_block(page) {
        Some((before, _, after)) => format!("{}{after}", before.trim_end()),
        None => page.to_string(),
    }
}

/// The text before the block, in it, and after it.
fn split_block(page: &str) -> Option<(&str, &str, &str)> {
    let (before, rest) = page.split_once(BEGIN)?;
    let (block, after) = rest.split_once(END).unwrap_or((rest, "\n"));
    Some((before, block, after))
}

/// Whether a hunt can have this name, which also names a folder and a package.
pub fn is_name(word: &str) -> bool {
    let is_word = |part: &str| !part.is_empty() && part.chars().all(|c| c.is_ascii_lowercase());
    word.split('-').all(is_word)
}

impl Hunt {
    fn parse(file: &Path, page: &str, lab: &Lab) -> Result<Option<Hunt>, Error> {
        let Some((before, block, _)) = split_block(page) else {
            return Ok(None);
        };

        // With as many lines in front, an error names the line of the page.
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
        if !is_name(&block.name) {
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

    /// The folder that the learner edits, below the workbook's folder.
    pub fn code_folder(&self) -> String {
        format!("{CODE}/{}", self.name)
    }

    /// The folder that stands for the workbook while the hunt's tests run. The simulator finds the recorded failures from the
    /// package's folder, so this one has `labs`, `tests/graded` and `.lab` in their usual places.
    pub fn runs_folder(&self, root: &Path) -> PathBuf {
        root.join(RUNS_DIR).join(&self.name)
    }

    /// The folder of the package that joins the code with the graded tests.
    pub(crate) fn package_folder(&self, root: &Path) -> PathBuf {
        self.runs_folder(root).join("labs").join(&self.lab)
    }

    /// The lab's name and one more word, as for each package of a lab.
    pub(crate) fn package_name(&self) -> String {
        format!("{}-hunt_{}", self.lab, self.name.replace('-', "_"))
    }

    /// "lock up to stage 3"
    pub fn scope(&self) -> String {
        format!("{} up to stage {}", self.lab, self.last_stage)
    }

    /// Whether the learner has done each stage whose solution the hunt shows.
    pub fn is_ready(&self, lab: &Lab, progress: &Progress) -> bool {
        lab.stages
            .iter()
            .filter(|stage| stage.number() <= self.last_stage)
            .all(|stage| progress.is_done(&lab.name, stage))
    }

    pub fn is_started(&self, root: &Path) -> bool {
        root.join(self.code_folder()).is_dir()
    }

    pub fn is_solved(&self, root: &Path) -> bool {
        self.runs_folder(root).join("solved").is_file()
    }

    pub fn set_solved(&self, root: &Path) -> Result<(), Error> {
        durable::replace(&self.runs_folder(root).join("solved"), b"")
    }

    /// Makes the learner's copy if there is none, and returns the workbook that has this copy as its only lab.
    pub fn enter(self, workbook: &Workbook) -> Result<Workbook, Error> {
        let lab = manifest::read_lab(&workbook.graded_folder(&self.lab).join("lab.toml"))?;
        let lab = lab.for_hunt(&self);
        folder::prepare(workbook, &self, &lab)?;
        Ok(Workbook {
            root: workbook.root.clone(),
            catalogue: Catalogue::default(),
            labs: vec![lab],
            hunt: Some(self),
            steps: Vec::new(),
        })
    }
}
