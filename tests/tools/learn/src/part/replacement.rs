//! Replaces all of a lab's code, for `reset` and `solution --write`.
//!
//! If the lab has two routes, that only means the files of the current one. A file that both routes
//! use is replaced too, unless it has the learner's work. That takes their consent.

use super::reference::Reference;
use lab_base::error::Error;
use lab_base::portable::slashed;
use lab_base::style;
use lab_core::report::readable::{print_wrapped, wrap_to_terminal};
use lab_core::short::lending::{self, Originals};
use lab_core::source::{backup, learner_sources};
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::{Workbook, merge_base};
use lab_source::modules::LIBRARY;
use lab_source::route::block;
use lab_source::route::ownership::{Owner, Ownership, library};
use lab_source::skeleton::{self, Sources};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A learner's code in a lab with two routes.
pub struct TwoRoutes {
    yours: Sources,
    ownership: Ownership,
    has_work_on_other_route: bool,
    /// The files that both routes use, and that would be a loss to replace.
    pub shared_work: BTreeSet<PathBuf>,
}

impl TwoRoutes {
    /// Returns `None` if the lab only has one route, or if a course has left out the other.
    pub fn read(workbook: &Workbook, lab: &Lab) -> Result<Option<TwoRoutes>, Error> {
        if !lab.has_routes() {
            return Ok(None);
        }
        let other = lab.route.other();
        let solution = workbook.solution_folder(&lab.name);
        let starter = skeleton::derive(&solution)?;
        let mut yours = learner_sources::with_unused_texts(&workbook.lab_folder(&lab.name));
        let has_other = |sources| block::find(library(sources), other).is_some();
        if !has_other(&starter) && !has_other(&yours) {
            return Ok(None);
        }

        // The short course's code isn't the learner's work. If we can't separate it, it counts.
        let originals = Originals {
            skeleton: &starter,
            reference: &skeleton::read_sources(&solution)?,
        };
        if let Ok(taken) = lending::take_back(&yours, &originals) {
            yours.extend(taken.files);
        }

        let ownership = Ownership::new(&yours, &starter);
        let differences = |owner, ours| ownership.differences(owner, &yours, ours);
        let has_work_on_other_route = !differences(Owner::Only(other), &starter).is_empty();
        let mut shared_work = differences(Owner::Both, &starter);
        // A copy of our solution only matters if the other route relies on it.
        if !has_work_on_other_route {
            let stages: Vec<&Stage> = lab.stages.iter().collect();
            let solved = Reference::read(workbook, lab)?.solution(&stages);
            shared_work = &shared_work & &differences(Owner::Both, &solved);
        }

        Ok(Some(TwoRoutes {
            yours,
            ownership,
            has_work_on_other_route,
            shared_work,
        }))
    }

    /// Names the shared files whose work `ours` would overwrite, and returns those that stay.
    fn files_to_keep(&self, lab: &Lab, ours: &Sources, yes: bool) -> BTreeSet<PathBuf> {
        let changed = self.ownership.differences(Owner::Both, &self.yours, ours);
        let at_risk = &self.shared_work & &changed;
        if at_risk.is_empty() {
            return at_risk;
        }

        print_wrapped("Both routes use these files, and they have your work:\n");
        for path in &at_risk {
            style::put(&format!("  labs/{}/{}\n", lab.name, slashed(path)));
        }

        let is_confirmed = if yes {
            // Whoever typed `--yes` was thinking of the route that they're on.
            !self.has_work_on_other_route
        } else {
            let question = "Replace them too, for both routes?";
            style::interactive() && style::confirm(&wrap_to_terminal(question))
        };
        if is_confirmed {
            print_wrapped("We're replacing them too.\n");
            return BTreeSet::new();
        }
        print_wrapped("We're keeping them. To replace one, delete it and run this again.\n");
        at_risk
    }
}

/// Backs up the lab's `src`, and then makes `ours` the code of its route. With `yes`, this doesn't
/// ask any questions.
pub fn replace(workbook: &Workbook, lab: &Lab, ours: &Sources, yes: bool) -> Result<(), Error> {
    let name = &lab.name;
    let starter = skeleton::derive(&workbook.solution_folder(name))?;
    let Some(routes) = TwoRoutes::read(workbook, lab)? else {
        let remove_others = true;
        backup::replace(
            workbook,
            name,
            &learner_sources::to_files(ours),
            remove_others,
        )?;
        return merge_base::restart(&workbook.root, name, starter, |_| false);
    };

    let kept = routes.files_to_keep(lab, ours, yes);
    let is_replaced = |path: &Path| match routes.ownership.owner(path) {
        Owner::Only(route) => route == lab.route,
        Owner::Both => !kept.contains(path) && path != Path::new(LIBRARY),
        Owner::Unknown => false,
    };
    let is_missing = |path: &Path| !routes.yours.contains_key(path);

    let mut sources = ours.clone();
    sources.retain(|path, _| is_replaced(path) || is_missing(path));
    let yours = library(&routes.yours);
    let merged = if !kept.contains(Path::new(LIBRARY)) {
        block::copy(yours, library(ours), lab.route.other())
    } else if block::find(yours, lab.route).is_some() {
        block::copy(library(ours), yours, lab.route)
    } else {
        // The route's modules are declared among the lines that stay.
        yours.to_string()
    };
    sources.insert(LIBRARY.into(), merged);

    let package = workbook.lab_folder(name);
    backup::create_and_report(workbook, name, &package)?;
    learner_sources::write_and_remove(&package, &learner_sources::to_files(&sources), is_replaced)?;
    merge_base::restart(&workbook.root, name, starter, |path| !is_replaced(path))
}
