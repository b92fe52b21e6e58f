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
use lab_source::modules::{LIBRARY, as_mod_rs};
use lab_source::route::ownership::{Owner, Ownership, library};
use lab_source::route::{Route, block};
use lab_source::skeleton::{self, Sources};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A learner's code in a lab with two routes.
pub struct TwoRoutes {
    yours: Sources,
    /// The starter code that the learner began with. It's older than today's if `update` couldn't
    /// merge the lab.
    base: Sources,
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

        let base = merge_base::read(&workbook.root, &lab.name)?.unwrap_or_else(|| starter.clone());
        let ownership = Ownership::new(&yours, &starter, lab.route);
        let differences = |owner, ours| ownership.differences(owner, &yours, ours);
        let work = |owner| &differences(owner, &base) & &differences(owner, &starter);
        let has_work_on_other_route = !work(Owner::Only(other)).is_empty();
        let mut shared_work = work(Owner::Both);
        // A copy of our solution only matters if the other route relies on it.
        if !has_work_on_other_route {
            let stages: Vec<&Stage> = lab.stages.iter().collect();
            let solved = Reference::read(workbook, lab)?.solution(&stages);
            shared_work = &shared_work & &differences(Owner::Both, &solved);
        }

        Ok(Some(TwoRoutes {
            yours,
            base,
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

        // Whoever typed `--yes` was only thinking of the route that they're on.
        let is_confirmed = if yes && !self.has_work_on_other_route {
            print_wrapped("We're replacing them too.\n");
            true
        } else if !yes && style::interactive() {
            style::confirm(&wrap_to_terminal("Replace them too, for both routes?"))
        } else {
            print_wrapped(
                "We're keeping them. To replace them, run this in a terminal, without --yes.\n",
            );
            false
        };
        if is_confirmed {
            BTreeSet::new()
        } else {
            at_risk
        }
    }
}

/// Backs up the lab's `src`, and then makes `ours` the code of its route. Returns the shared files
/// that were kept. With `yes`, this doesn't ask any questions.
pub fn replace(
    workbook: &Workbook,
    lab: &Lab,
    ours: &Sources,
    yes: bool,
) -> Result<BTreeSet<PathBuf>, Error> {
    let name = &lab.name;
    let mut starter = skeleton::derive(&workbook.solution_folder(name))?;
    let Some(routes) = TwoRoutes::read(workbook, lab)? else {
        let remove_others = true;
        backup::replace(
            workbook,
            name,
            &learner_sources::to_files(ours),
            remove_others,
        )?;
        merge_base::restart(&workbook.root, name, starter, |_| false)?;
        return Ok(BTreeSet::new());
    };

    let kept = routes.files_to_keep(lab, ours, yes);
    // With both `a.rs` and `a/mod.rs`, the lab wouldn't compile.
    let is_kept = |path: &Path| kept.contains(path) || kept.contains(&as_mod_rs(path));
    let is_replaced = |path: &Path| match routes.ownership.owner(path) {
        Owner::Only(route) => route == lab.route,
        Owner::Both => !is_kept(path) || path == Path::new(LIBRARY),
        Owner::Unknown => false,
    };
    let merge = |old: &Sources, new: &Sources| {
        merge_libraries(
            library(old),
            library(new),
            lab.route,
            is_kept(Path::new(LIBRARY)),
        )
    };

    let mut sources = ours.clone();
    sources.retain(|path, _| is_replaced(path));
    sources.insert(LIBRARY.into(), merge(&routes.yours, ours));
    let package = workbook.lab_folder(name);
    backup::create_and_report(workbook, name, &package)?;
    learner_sources::write_and_remove(&package, &learner_sources::to_files(&sources), is_replaced)?;

    starter.insert(LIBRARY.into(), merge(&routes.base, &starter));
    merge_base::restart(&workbook.root, name, starter, |path| !is_replaced(path))?;
    Ok(kept)
}

/// Returns a `lib.rs` that has the `new` block for `route`, and the `old` one for the other route.
fn merge_libraries(old: &str, new: &str, route: Route, keeps_shared_lines: bool) -> String {
    if !keeps_shared_lines {
        block::copy(old, new, route.other())
    } else if block::find(old, route).is_some() {
        block::copy(new, old, route)
    } else {
        // The route's modules are declared among the lines that stay.
        old.to_string()
    }
}

/// Returns the end of a message about a replacement that left the `kept` files alone.
pub fn describe_exceptions(kept: &BTreeSet<PathBuf>) -> String {
    let names: Vec<String> = kept.iter().map(|path| slashed(path)).collect();
    if names.is_empty() {
        String::new()
    } else {
        format!(", except for {}", names.join(", "))
    }
}
