//! Where things are: the workbook's folders, its labs, and what belongs to the learner.

pub mod assignments;
pub mod checksums;
pub mod design_costs;
pub mod durable;
pub mod generated;
pub mod git;
pub mod hint_rules;
pub mod limits_table;
pub mod manifest;
pub mod merge_base;
pub mod pin;
pub mod points;
pub mod progress;
pub mod results;
pub mod stage_set;
pub mod standing;
pub mod verdict;

use crate::hunt::Hunt;
use crate::short::Step;
use hint_rules::HintRules;
use lab::error::Error;
use lab::root;
use manifest::{Catalogue, Lab, Stage};
use stage_set::StageSet;
use std::path::{Path, PathBuf};

/// The folders in which each lab has one of its own.
pub const LAB_PLACES: [&str; 8] = [
    "labs",
    "labs/servers",
    "solutions",
    "tests/graded",
    "tests/exercises/bench",
    "tests/proofs/labs",
    "book/src",
    "book/src/assets/traces",
];

/// The folder of all that only authors need. It gives answers away, so no handout has it, and no submission can read it.
pub const PROOFS: &str = "tests/proofs";

/// What a lab has in `tests/proofs/labs`. An instructor's lab may have these files among its graded tests instead.
pub const LAB_PROOFS: [&str; 4] = ["variants", "further.md", "survivors.md", "puzzles"];

/// The trace whose list a page means if it includes this file. The book's build makes the list, so the file does not exist.
pub fn trace_of(included: &Path) -> Option<PathBuf> {
    let is_list = included
        .extension()
        .is_some_and(|extension| extension == "md")
        && included
            .ancestors()
            .any(|dir| dir.ends_with("assets/traces"));
    is_list.then(|| included.with_extension("json"))
}

/// A workbook on this disk.
pub struct Workbook {
    pub root: PathBuf,
    pub catalogue: Catalogue,
    /// In the order of the curriculum.
    pub labs: Vec<Lab>,
    /// The hunt whose copy is the only lab, after [`Hunt::enter`].
    pub hunt: Option<Hunt>,
    /// The steps of the short course, after [`crate::short::view`] and only while the learner is on it.
    pub steps: Vec<Step>,
}

impl Workbook {
    pub fn open() -> Result<Workbook, Error> {
        let workbook = Workbook::at(root::find()?)?;
        let usual = HintRules::usual(root::is_handed_out(&workbook.root));
        hint_rules::set_rules(workbook.catalogue.hints.unwrap_or(usual));
        Ok(workbook)
    }

    /// Whether the lab's code is async Rust on `labs/services`, which its tests run in a simulated world of their own.
    pub fn has_world(&self, lab: &str) -> bool {
        self.graded_folder(lab).join("world").is_dir()
    }

    /// Reads the workbook in this folder.
    pub fn at(root: PathBuf) -> Result<Workbook, Error> {
        let graded = root.join("tests/graded");
        let catalogue: Catalogue = manifest::read_toml(&graded.join("catalogue.toml"))?;

        let mut labs = Vec::new();
        for name in manifest::lab_names(&graded)? {
            labs.push(manifest::read_lab(&graded.join(&name).join("lab.toml"))?);
        }
        manifest::sort(&mut labs);

        Ok(Workbook {
            root,
            catalogue,
            labs,
            hunt: None,
            steps: Vec::new(),
        })
    }

    /// The lab with exactly this name. [`crate::names`] finds what a user has typed.
    pub fn lab(&self, name: &str) -> Result<&Lab, Error> {
        if let Some(lab) = self.labs.iter().find(|lab| lab.name == name) {
            return Ok(lab);
        }
        let names: Vec<&str> = self.labs.iter().map(|lab| lab.name.as_str()).collect();
        Err(Error::Usage(format!(
            "there is no lab `{name}`; the labs are {} (see `cargo lab list`)",
            names.join(", ")
        )))
    }

    pub fn stage<'l>(&self, lab: &'l Lab, name: &str) -> Result<&'l Stage, Error> {
        lab.find_stage(name).ok_or_else(|| {
            Error::Usage(format!(
                "the lab `{}` has no stage `{name}`: use a number from 1 to {}, or a name from \
                 `cargo lab list`",
                lab.name,
                lab.stages.len()
            ))
        })
    }

    /// The stages whose points count: those of the handout's assignment, or else all.
    pub fn assigned(&self, lab: &Lab) -> StageSet {
        self.catalogue
            .assignments
            .current
            .get(&lab.name)
            .cloned()
            .unwrap_or_else(|| StageSet::all(lab))
    }

    /// As [`Workbook::assigned`], but a lab's folder from an earlier release has only the stages of that release.
    pub fn graded(&self, lab: &Lab) -> StageSet {
        let dir = self.lab_folder(&lab.name);
        match std::fs::read_to_string(dir.join("src/lib.rs")) {
            Ok(library) if !self.catalogue.assignments.current.contains_key(&lab.name) => {
                StageSet::handed_out(lab, &library, |file| dir.join(file).exists())
            }
            // The build reports a library that cannot be read.
            _ => self.assigned(lab),
        }
    }

    /// What the learner edits.
    pub fn lab_folder(&self, lab: &str) -> PathBuf {
        match &self.hunt {
            Some(hunt) => self.root.join(hunt.code_folder()),
            None => self.root.join("labs").join(lab),
        }
    }

    /// A path in the workbook, as a message names it.
    pub fn shown(&self, path: &Path) -> String {
        lab::portable::slashed(path.strip_prefix(&self.root).unwrap_or(path))
    }

    /// Returns an error with advice if the lab's `lib.rs` is missing. Cargo's own message does not say how to restore it.
    pub fn require_lib(&self, lab: &str) -> Result<(), Error> {
        if self.lab_folder(lab).join("src/lib.rs").is_file() {
            return Ok(());
        }
        Err(Error::Environment(if self.hunt.is_some() {
            format!(
                "the hunt's src/lib.rs is missing: run `cargo lab reset {lab}` to restore its \
                 code"
            )
        } else {
            format!(
                "labs/{lab}/src/lib.rs is missing: run `cargo lab reset {lab}` to restore the \
                 starter code (your other files are backed up in .lab/backup)"
            )
        }))
    }

    pub fn solution_folder(&self, lab: &str) -> PathBuf {
        self.root.join("solutions").join(lab)
    }

    /// Whether the reference is here: students may have got the workbook without it.
    pub fn has_reference(&self, lab: &str) -> bool {
        self.solution_folder(lab).join("Cargo.toml").is_file()
    }

    pub fn graded_folder(&self, lab: &str) -> PathBuf {
        self.root.join("tests/graded").join(lab)
    }

    pub fn proofs_folder(&self, lab: &str) -> PathBuf {
        self.root.join(PROOFS).join("labs").join(lab)
    }

    /// The places at which the lab has this one of the [`LAB_PROOFS`].
    pub fn proofs(&self, lab: &str, name: &str) -> Vec<PathBuf> {
        [self.proofs_folder(lab), self.graded_folder(lab)]
            .into_iter()
            .map(|dir| dir.join(name))
            .filter(|path| path.exists())
            .collect()
    }

    /// Progress, backups, traces: the learner's, never in git.
    pub fn own_folder(&self) -> PathBuf {
        match &self.hunt {
            Some(hunt) => hunt.runs_folder(&self.root).join(".lab"),
            None => self.root.join(".lab"),
        }
    }

    /// The version in the root manifest; it names the kit that a seed was recorded with.
    pub fn version(&self) -> String {
        let manifest = std::fs::read(self.root.join("Cargo.toml")).unwrap_or_default();
        checksums::version::as_written(&manifest).unwrap_or_else(|| "unknown".into())
    }
}
