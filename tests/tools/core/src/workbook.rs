//! The workbook's data: its directory layout, its labs, and the learner's progress.
//!
//! Commands start by opening a [`Workbook`], which reads each lab's [`manifest`]. Test results are
//! defined in [`verdict`] and accumulate in [`progress`]. [`standing`] uses them to work out where
//! the learner is.

pub mod assignments;
pub mod bugs;
pub mod checksums;
pub mod design_costs;
pub mod durable;
pub mod generated;
pub mod git;
pub mod hint_rules;
pub(crate) mod hunt_layout;
pub mod limits_table;
pub mod manifest;
pub mod merge_base;
pub mod pin;
pub mod points;
pub mod progress;
pub mod results;
pub mod stage_set;
pub mod standing;
pub mod tables;
pub mod verdict;

use hint_rules::HintRules;
use hunt_layout::Hunt;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_base::root;
use lab_source::modules::LIBRARY;
use lab_source::route::Route;
use lab_source::skeleton::{self, Sources};
use manifest::{Catalogue, Lab, Stage, Step};
use stage_set::StageSet;
use std::path::{Path, PathBuf};

/// The directories that have a subdirectory for each lab.
pub const LAB_PARENT_DIRS: [&str; 8] = [
    "labs",
    "labs/servers",
    "solutions",
    "tests/graded",
    "tests/exercises/bench",
    "tests/proofs/labs",
    "book/src",
    "book/src/assets/traces",
];

/// The directory for everything that only authors need. It gives away solutions, so handouts don't
/// include it and submissions can't read it.
pub const PROOFS: &str = "tests/proofs";

/// A lab's files that give away its solution, wherever they are: in `tests/proofs/labs`, with its
/// graded tests or with its reference. No handout has them.
pub const LAB_PROOFS: [&str; 5] = [
    "variants",
    "designs",
    "further.md",
    "survivors.md",
    "puzzles",
];

/// Maps an included `assets/traces/…/NAME.md` to its trace, `NAME.json`. The Markdown file doesn't
/// exist, because the book's build generates that listing from the trace.
pub fn trace_of(included: &Path) -> Option<PathBuf> {
    let is_list = included
        .extension()
        .is_some_and(|extension| extension == "md")
        && included
            .ancestors()
            .any(|dir| dir.ends_with("assets/traces"));
    is_list.then(|| included.with_extension("json"))
}

/// Returns the error for a command that needs the route of an [undecided](Workbook::undecided) lab.
pub fn unknown_route(lab: &str) -> Error {
    Error::Usage(format!(
        "we can't tell from labs/{lab}/{LIBRARY} which route you're on. To choose, run `cargo lab \
         route {lab} guided` or `cargo lab route {lab} whole`"
    ))
}

/// A copy of the workbook on disk, with its manifests loaded.
pub struct Workbook {
    pub root: PathBuf,
    pub catalogue: Catalogue,
    /// The labs, in curriculum order.
    pub labs: Vec<Lab>,
    /// Set by [`Hunt::enter`], after which the hunt's copy is the only lab.
    pub hunt: Option<Hunt>,
    /// The steps of the short course. [`crate::short::view`] sets them if the learner is on it.
    pub steps: Vec<Step>,
    /// The labs whose route [`Workbook::on_learners_routes`] couldn't tell. They aren't in `labs`,
    /// so no command can treat them as if they were on either route.
    pub undecided: Vec<String>,
}

impl Workbook {
    /// Finds and reads the user's workbook, and applies its hint rules to this process.
    pub fn open() -> Result<Workbook, Error> {
        let workbook = Workbook::at(root::find()?)?;
        let defaults = HintRules::defaults(root::is_handed_out(&workbook.root));
        hint_rules::set_rules(workbook.catalogue.hints.unwrap_or(defaults));
        Ok(workbook)
    }

    /// Returns true if the lab is async Rust on top of `labs/services`, and so has its own
    /// simulated world for its tests.
    pub fn has_world(&self, lab: &str) -> bool {
        self.graded_folder(lab).join("world").is_dir()
    }

    /// Reads the workbook at `root`.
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
            undecided: Vec::new(),
        })
    }

    /// Adapts each lab to the route that's on in the learner's code. Until then, all labs describe
    /// their guided route.
    pub fn on_learners_routes(mut self) -> Workbook {
        for mut lab in std::mem::take(&mut self.labs) {
            match self.learners_route(&lab) {
                Some(route) => {
                    lab.take_route(route);
                    self.labs.push(lab);
                }
                None => self.undecided.push(lab.name),
            }
        }
        self
    }

    /// Returns the route that the learner's code is on right now, or `None` if we can't tell.
    pub fn learners_route(&self, lab: &Lab) -> Option<Route> {
        if !lab.has_routes() || self.hunt.is_some() {
            return Some(lab.route);
        }

        // An unreadable file mustn't stop the other labs. A command that needs it reports the error.
        let dir = self.lab_folder(&lab.name);
        let library = std::fs::read(dir.join(LIBRARY)).unwrap_or_default();
        let library = String::from_utf8_lossy(&library);
        let Ok(starter) = self.starter_library(&lab.name) else {
            return match Route::candidates(&library, "")[..] {
                [route] => Some(route),
                _ => None,
            };
        };

        // Without `src`, there's no work on either route, and `reset` brings back the starter code.
        let has_code = dir.join("src").exists();
        Route::detect(if has_code { &library } else { &starter }, &starter)
    }

    /// Reads our `lib.rs`, which has a block for each route that this workbook offers.
    pub fn starter_library(&self, lab: &str) -> Result<String, Error> {
        read_text(&self.solution_folder(lab).join(LIBRARY))
    }

    /// Fails if any lab is [undecided](Workbook::undecided).
    pub fn require_routes(&self) -> Result<(), Error> {
        self.undecided
            .first()
            .map_or(Ok(()), |lab| Err(unknown_route(lab)))
    }

    /// Reads a lab's manifest again, without any adaptation, and adapts it to `route`.
    pub fn read_lab(&self, name: &str, route: Route) -> Result<Lab, Error> {
        let mut lab = manifest::read_lab(&self.graded_folder(name).join("lab.toml"))?;
        lab.take_route(route);
        Ok(lab)
    }

    /// Reads our solution for the lab's route, with its markers.
    pub fn reference(&self, lab: &Lab) -> Result<Sources, Error> {
        let sources = skeleton::read_sources(&self.solution_folder(&lab.name))?;
        Ok(lab.route.select(sources))
    }

    /// Returns the lab with exactly this name. For what a user typed, use [`crate::names`].
    pub fn lab(&self, name: &str) -> Result<&Lab, Error> {
        if let Some(lab) = self.labs.iter().find(|lab| lab.name == name) {
            return Ok(lab);
        }
        if self.undecided.iter().any(|lab| lab == name) {
            return Err(unknown_route(name));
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

    /// Returns the stages whose points count: those that the course assigned, or else all of them.
    pub fn assigned(&self, lab: &Lab) -> StageSet {
        self.catalogue
            .assignments
            .current
            .get(&lab.name)
            .cloned()
            .unwrap_or_else(|| StageSet::all(lab))
    }

    /// Returns the directory that the learner edits.
    pub fn lab_folder(&self, lab: &str) -> PathBuf {
        match &self.hunt {
            Some(hunt) => self.root.join(hunt.code_dir()),
            None => self.root.join("labs").join(lab),
        }
    }

    /// Formats `path` for a message: relative to the root, with forward slashes.
    pub fn display_path(&self, path: &Path) -> String {
        lab_base::portable::slashed(path.trim_prefix(&self.root))
    }

    /// Fails with advice if the lab's `lib.rs` is missing. Cargo's own error doesn't say how to
    /// restore it. Also fails if the file has changed so that we can't tell its route.
    pub fn require_lib(&self, lab: &str) -> Result<(), Error> {
        if self.learners_route(self.lab(lab)?).is_none() {
            return Err(unknown_route(lab));
        }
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

    /// Returns true if the lab's reference solution is present. A handout may not include it.
    pub fn has_reference(&self, lab: &str) -> bool {
        self.solution_folder(lab).join("Cargo.toml").is_file()
    }

    pub fn graded_folder(&self, lab: &str) -> PathBuf {
        self.root.join("tests/graded").join(lab)
    }

    pub fn proofs_folder(&self, lab: &str) -> PathBuf {
        self.root.join(PROOFS).join("labs").join(lab)
    }

    /// Returns the paths at which `name`, one of the [`LAB_PROOFS`], exists for this lab.
    pub fn proofs(&self, lab: &str, name: &str) -> Vec<PathBuf> {
        [
            self.proofs_folder(lab),
            self.graded_folder(lab),
            self.solution_folder(lab),
        ]
        .into_iter()
        .map(|dir| dir.join(name))
        .filter(|path| path.exists())
        .collect()
    }

    /// Returns the `.lab` directory, which has the learner's progress, backups and traces, and
    /// which git ignores. A hunt has its own.
    pub fn own_folder(&self) -> PathBuf {
        match &self.hunt {
            Some(hunt) => hunt.runs_dir(&self.root).join(".lab"),
            None => self.root.join(".lab"),
        }
    }

    /// Returns the version in the root `Cargo.toml`, or "unknown".
    pub fn version(&self) -> String {
        let manifest = std::fs::read(self.root.join("Cargo.toml")).unwrap_or_default();
        checksums::version::as_written(&manifest).unwrap_or_else(|| "unknown".into())
    }
}
