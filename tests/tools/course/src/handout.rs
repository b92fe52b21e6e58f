//! `cargo lab course handout`: writes the workbook that students get, with only the assigned labs
//! and without their reference solutions.
//!
//! Each reference is replaced by the lab's skeleton, so that `cargo lab reset` still works.
//! Packages that depended on it, such as the servers and the exercises with real systems, use the
//! student's lab instead. A reference only stays if another lab is compiled with it, or if its bug
//! hunts are released.
//!
//! [`Handout::write`] has the steps.

mod assigned;
mod bench;
mod files;
mod packages;
mod pages;
mod profiles;
mod readme;
mod spoilers;
mod withheld;

use crate::compiler;
use crate::options::Handout as Options;
use crate::text::print_escaped;
use files::Files;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_base::portable::resolved;
use lab_base::style;
use lab_core::hunt;
use lab_core::workbook::assignments::Assignments;
use lab_core::workbook::generated;
use lab_core::workbook::manifest::{Lab, WHOLE_INTRODUCTION};
use lab_core::workbook::pin::Pin;
use lab_core::workbook::tables::read_table;
use lab_core::workbook::{LAB_PARENT_DIRS, Workbook, checksums};
use lab_pages::{markdown, marks};
use lab_source::contents;
use lab_source::route::{Route, WHOLE_PAGE_PREFIX};
use lab_source::skeleton;
use packages::Packages;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use toml::{Table, Value};

const HINTS_PER_STAGE: u8 = 3;

struct Handout<'w> {
    workbook: &'w Workbook,
    dest: PathBuf,
    files: Files,
    /// The labs that students work on.
    labs: BTreeSet<String>,
    assignments: Assignments,
    /// The labs that only get one of their routes. The guided route provides most of what the whole
    /// route asks for.
    routes: BTreeMap<String, Route>,
    pin: Pin,
    /// The labs that keep their reference solution.
    with_reference: BTreeSet<String>,
    /// The labs that the capstone runs on. They also keep their servers, for `cargo lab shop`.
    with_server: BTreeSet<String>,
    /// The labs whose hunts are released. In a hunt, students look for a bug that's planted in the
    /// reference, so these labs' bug pages keep their diffs.
    with_hunts: BTreeSet<String>,
}

pub fn command(workbook: &Workbook, options: &Options) -> Result<(), Error> {
    let dest = resolved(&options.dir)?;
    if dest.exists() {
        return Err(Error::Usage(format!(
            "{0} already exists: choose a new directory. To update an earlier handout, write a \
             new one and run `cargo lab update {0}` in it",
            dest.display()
        )));
    }
    if dest.starts_with(resolved(&workbook.root)?) {
        return Err(Error::Usage(format!(
            "{} is inside the workbook: choose a directory outside it",
            dest.display()
        )));
    }

    let assignments = assigned::assignments(workbook, options)?;
    let labs: BTreeSet<String> = assignments.current.keys().cloned().collect();
    let packages = Packages::read(&workbook.root)?;
    let with_server = packages.references_of_worlds(&labs);
    let with_hunts = assigned::released_hunts(workbook, options, &labs)?;
    let dependencies = packages.references_of(&labs);
    let needed = &dependencies | &with_server;
    assigned::check_none_is_due(workbook, options, &needed)?;
    let with_reference = &needed | &with_hunts;

    print_escaped(&assigned::reveal_notes(workbook, options, &with_reference));
    if !options.yes {
        let may_be_due = |lab: &String| assigned::may_be_due(workbook, options, lab);
        let early_hunts = with_hunts
            .iter()
            .filter(|lab| may_be_due(lab))
            .cloned()
            .collect();
        let foundations = workbook
            .labs
            .iter()
            .filter(|lab| labs.contains(&lab.name))
            .flat_map(|lab| lab.built_on.clone())
            .chain(dependencies.into_iter().filter(may_be_due))
            .collect();
        confirm_reveals(&[
            ("the simulated services", &with_server),
            ("the labs that are built on another lab", &foundations),
            ("the hunts", &early_hunts),
        ])?;
    }

    let handout = Handout {
        workbook,
        dest,
        labs,
        assignments,
        routes: assigned::routes(workbook, options)?,
        pin: compiler::ensure_pin(&workbook.root)?,
        // This comes after the pin, which may be a new file.
        files: Files::find(workbook, &packages)?,
        with_reference,
        with_server,
        with_hunts,
    };
    handout.write(options, packages)
}

/// Returns the labs whose references `lab` or its simulated world is compiled with.
pub fn references_of(workbook: &Workbook, lab: &str) -> Result<BTreeSet<String>, Error> {
    let packages = Packages::read(&workbook.root)?;
    let labs = BTreeSet::from([lab.to_string()]);
    Ok(&packages.references_of(&labs) | &packages.references_of_worlds(&labs))
}

/// Returns how many of each stage's hints students get.
fn max_hints(lab: &Lab, options: &Options) -> u8 {
    options
        .hints
        .min(lab.handout_hints.unwrap_or(HINTS_PER_STAGE))
}

/// Asks before revealing solutions that the instructor may still want to assign. Each of `parts`
/// names a part of the handout, and the labs that it reveals.
fn confirm_reveals(parts: &[(&str, &BTreeSet<String>)]) -> Result<(), Error> {
    let mut warnings = Vec::new();
    for (part, labs) in parts.iter().filter(|(_, labs)| !labs.is_empty()) {
        let names = labs.iter().cloned().collect::<Vec<_>>().join(", ");
        warnings.push(format!(
            "{part} are compiled from reference solutions, so students can read the solutions to \
             these labs: {names}"
        ));
    }
    if warnings.is_empty() {
        return Ok(());
    }

    let warning = warnings.join("; ");
    if !style::interactive() {
        return Err(Error::Usage(format!(
            "{warning}. Add --yes to write the handout anyway"
        )));
    }
    if !style::confirm(&format!("note: {warning}.\nWrite the handout?")) {
        return Err(Error::Usage("no handout was written".into()));
    }
    Ok(())
}

impl Handout<'_> {
    fn write(&self, options: &Options, mut packages: Packages) -> Result<(), Error> {
        let dest = &self.dest;
        self.copy_files()?;
        for lab in &self.labs {
            self.write_lab(lab, max_hints(self.workbook.lab(lab)?, options))?;
        }
        write_text(
            &dest.join(checksums::HANDED_OUT),
            "This is the starter code for the labs, which `cargo lab reset` restores. Your \
             instructor has the reference solutions.\n",
        )?;
        self.write_pin()?;
        self.write_catalogue(options)?;

        // Fix the pages and manifests that refer to something we left out.
        self.write_table_of_contents()?;
        pages::adapt(self.workbook, dest)?;
        assigned::adapt_schedule(self.workbook, options, &dest.join("book/src/term.md"))?;
        packages.write(dest, &|dir| {
            let manifest = dir.join("Cargo.toml");
            !self.files.used.contains(&manifest) || !self.includes(&manifest)
        })?;

        // Remove the text that gives solutions away.
        let absent: Vec<&str> = self
            .all_labs()
            .filter(|lab| !self.labs.contains(*lab))
            .collect();
        let routes = self
            .workbook
            .labs
            .iter()
            .filter(|lab| lab.has_routes() && self.labs.contains(&lab.name))
            .map(|lab| (lab.name.as_str(), self.routes.get(&lab.name).copied()))
            .collect();
        withheld::remove(dest, options.designs, &absent, &routes)?;
        spoilers::remove(self.workbook, dest, &self.with_reference, options)?;

        self.write_readme()?;
        self.write_generated_files()?;
        self.print_summary(options);
        Ok(())
    }

    fn copy_files(&self) -> Result<(), Error> {
        for relative in &self.files.used {
            let file = self.workbook.root.join(relative);
            if self.includes(relative) && !is_for_authors(&file)? {
                copy(&file, &self.dest.join(relative))?;
            }
        }
        Ok(())
    }

    fn write_readme(&self) -> Result<(), Error> {
        let labs: Vec<&Lab> = self
            .workbook
            .labs
            .iter()
            .filter(|lab| self.labs.contains(&lab.name))
            .collect();
        let readme = readme::render(&self.dest, &labs, &self.assignments, &self.routes);
        write_text(&self.dest.join("README.md"), &readme)
    }

    /// Regenerates each lab's generated files, since the instructor may have worked in its
    /// directory, and writes the checksums.
    fn write_generated_files(&self) -> Result<(), Error> {
        let handout = Workbook::at(self.dest.clone())?.on_learners_routes();
        for lab in &handout.labs {
            for file in generated::for_learner(&handout, lab)? {
                generated::write(&handout.root, &file)?;
            }
        }
        checksums::write(&handout)?;
        Ok(())
    }

    fn print_summary(&self, options: &Options) {
        let labs: Vec<&str> = self.labs.iter().map(String::as_str).collect();
        style::put(&format!(
            "{} has {}\n",
            self.dest.display(),
            labs.join(", ")
        ));
        if options.designs {
            style::put("note: its pages describe the designs of the reference solutions\n");
        }
        for lab in &self.with_reference {
            let reason = if self.with_hunts.contains(lab) {
                "its hunts are released. It solves every stage, including the ones you haven't \
                 assigned"
            } else {
                "another lab is compiled with it"
            };
            style::put(&format!(
                "note: it includes the reference solution for `{lab}`, because {reason}\n"
            ));
        }
        for file in &self.files.stray {
            // A page may have included it after all.
            if !self.dest.join(file).exists() {
                print_escaped(&format!(
                    "note: left out {}, because no page links to it and no code uses it\n",
                    file.display()
                ));
            }
        }
    }

    fn all_labs(&self) -> impl Iterator<Item = &str> {
        self.workbook.labs.iter().map(|lab| &*lab.name)
    }

    /// Returns true if students get the workbook's file at `path`, which is relative to its root.
    fn includes(&self, path: &Path) -> bool {
        if path == Path::new(checksums::LAST_RELEASE)
            || path == Path::new(lab_core::short::FILE)
            || path == Path::new(lab_core::short::PAGE)
        {
            return false;
        }
        if let Some(is_included) = bench::includes(&self.workbook.root, &self.labs, path) {
            return is_included;
        }

        let is_in = |parent: &str, lab: &str| path.starts_with(Path::new(parent).join(lab));
        for lab in self.all_labs() {
            if is_in("solutions", lab) {
                // A reference's tests are built with the graded tests.
                let tests = Path::new("solutions").join(lab).join("tests");
                return self.with_reference.contains(lab) && !path.starts_with(tests);
            }
            let is_guided = self.routes.get(lab) == Some(&Route::Guided);
            if is_guided && is_in("book/src", lab) && is_page_of_whole_route(path) {
                return false;
            }
            if is_in("labs/servers", lab) && self.with_server.contains(lab) {
                return true;
            }
            if !self.labs.contains(lab) && LAB_PARENT_DIRS.iter().any(|parent| is_in(parent, lab)) {
                return false;
            }
        }
        true
    }

    /// Writes the lab's skeleton into `labs`, and also into `solutions` unless the reference stays.
    /// Removes the bugs' diffs and the hints that students don't get.
    fn write_lab(&self, lab: &str, hints: u8) -> Result<(), Error> {
        let solution = Path::new("solutions").join(lab);
        let route = self.routes.get(lab).copied();
        let lay = |dir: &Path, mut sources: skeleton::Sources| {
            sources.retain(|path, _| self.files.used.contains(&solution.join(path)));
            let sources = match route {
                None => sources,
                // Updates and resets derive both routes from a reference that stays.
                Some(route) if self.with_reference.contains(lab) => route.switched(sources),
                Some(route) => route.select_for_good(sources),
            };
            skeleton::lay(&self.dest.join(dir), &sources)
        };
        let reference = self.workbook.solution_folder(lab);
        lay(&Path::new("labs").join(lab), skeleton::derive(&reference)?)?;
        if !self.with_reference.contains(lab) {
            lay(&solution, skeleton::in_place_of_reference(&reference)?)?;
        }

        let graded = self.dest.join("tests/graded").join(lab);
        let own_tests = self.dest.join("labs").join(lab).join("tests/mine.rs");
        if graded.join("mine.rs").is_file() {
            copy(&graded.join("mine.rs"), &own_tests)?;
        }

        if !self.with_hunts.contains(lab) {
            for page in fs::read_dir(graded.join("bugs"))
                .into_iter()
                .flatten()
                .flatten()
            {
                let text = read_text(&page.path())?;
                write_text(&page.path(), &without_diff(&text))?;
            }
        }

        if hints < HINTS_PER_STAGE || route.is_some() {
            let path = graded.join("lab.toml");
            write_text(&path, &with_hints(&path, hints, route)?)?;
        }
        Ok(())
    }

    /// Converts a pin that has the legacy name, because updates only deliver [`contents::PIN`].
    fn write_pin(&self) -> Result<(), Error> {
        if self.pin.file == contents::PIN {
            return Ok(());
        }
        let mut text = read_text(&self.workbook.root.join(self.pin.file))?;
        if let Some(channel) = &self.pin.channel
            && !text.contains("[toolchain]")
        {
            text = format!("[toolchain]\nchannel = \"{channel}\"\n");
        }
        write_text(&self.dest.join(contents::PIN), &text)
    }

    /// Records the course's rules for hints, and the assigned stages.
    fn write_catalogue(&self, options: &Options) -> Result<(), Error> {
        let path = self.dest.join("tests/graded/catalogue.toml");
        let mut text = String::from("# This file marks the workbook's directory.\n\n");
        if options.hints < HINTS_PER_STAGE || options.free_hints {
            let rules = format!(
                "[hints]\nmost = {}\nfree = {}\n\n",
                options.hints, options.free_hints
            );
            text.push_str(&rules);
        }

        text.push_str(&self.assignments.to_table()?.to_string());
        write_text(&path, &text)
    }

    /// Removes the missing pages from the book's table of contents.
    fn write_table_of_contents(&self) -> Result<(), Error> {
        let path = self.dest.join("book/src/SUMMARY.md");
        if !path.is_file() {
            return Ok(());
        }

        let has_valid_links = |line: &&str| {
            markdown::links(line.trim_start())
                .into_iter()
                .all(|link| self.dest.join("book/src").join(link.target).is_file())
        };
        let text = read_text(&path)?;
        let lines: Vec<&str> = text.lines().filter(has_valid_links).collect();
        let text = lines.join("\n") + "\n";
        write_text(&path, &generated::contents::without_empty_warm_up(&text))
    }
}

/// Copies a file, converting it to Unix line endings. Scripts need them, and so does the code that
/// rewrites the handout's manifests and pages.
fn copy(from: &Path, to: &Path) -> Result<(), Error> {
    let mut file = contents::read_file(from).map_err(Error::file("copy", from))?;
    file.bytes = contents::with_unix_line_ends(&file.bytes).into_owned();
    file.put(to).map_err(Error::file("write", to))
}

fn is_page_of_whole_route(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name == WHOLE_INTRODUCTION || name.starts_with(WHOLE_PAGE_PREFIX)
}

fn is_for_authors(file: &Path) -> Result<bool, Error> {
    if file.extension().is_none_or(|extension| extension != "md") {
        return Ok(false);
    }
    let bytes = fs::read(file).map_err(Error::file("read", file))?;
    Ok(marks::is_for_authors(&String::from_utf8_lossy(&bytes)))
}

fn write_text(path: &Path, text: &str) -> Result<(), Error> {
    fs::write(path, text).map_err(Error::file("write", path))
}

/// Returns a bug's page without its hunt, its diff, and the `<details>` element around the diff.
/// The lines above keep their numbers, because other pages include them by number.
fn without_diff(page: &str) -> String {
    let page = hunt::without_block(page);
    let Some(diff) = lab_base::fences::diffs(&page).next() else {
        return page;
    };
    let removed = markdown::collapsed_sections(&page)
        .into_iter()
        .find(|section| section.contains(&diff.range.start))
        .unwrap_or(diff.range);
    format!(
        "{}{}",
        &page[..removed.start],
        page[removed.end..].trim_start()
    )
}

/// Returns the `lab.toml` at `path`, with all but the first `max_hints` hints of each stage blanked
/// out. If a route is `assigned`, the other one keeps none.
fn with_hints(path: &Path, max_hints: u8, assigned: Option<Route>) -> Result<String, Error> {
    let blank_out = |keys: &mut Value, is_unassigned: bool| {
        let kept = if is_unassigned { 0 } else { max_hints };
        let hints = keys.get_mut("hints").and_then(Value::as_array_mut);
        for hint in hints.into_iter().flatten().skip(usize::from(kept)) {
            *hint = Value::String(String::new());
        }
    };

    let mut table: Table = read_table(path)?;
    let stages = table.get_mut("stage").and_then(Value::as_array_mut);
    for stage in stages.into_iter().flatten() {
        let is_replaced = assigned == Some(Route::Whole) && stage.get("whole").is_some();
        blank_out(stage, is_replaced);
        if let Some(whole) = stage.get_mut("whole") {
            blank_out(whole, assigned == Some(Route::Guided));
        }
    }
    Ok(table.to_string())
}

#[cfg(test)]
mod tests {
    use super::without_diff;

    #[test]
    fn a_page_keeps_its_story_and_loses_its_diff() {
        let page = "---\nid: D2\n---\n\nStory.\n\n<details><summary>Lines</summary>\n\n```diff\n- \
                    a\n```\n\n</details>\n\nEnd.\n";
        assert_eq!(without_diff(page), "---\nid: D2\n---\n\nStory.\n\nEnd.\n");
        assert_eq!(
            without_diff("Story.\n\n```diff\n- a\n```\nEnd.\n"),
            "Story.\n\nEnd.\n"
        );
        assert_eq!(without_diff("Story.\n"), "Story.\n");
        let with_hunt = "Story.\n\n```diff\n- a\n```\n\n<!-- hunt\nminutes = 5\n-->\n";
        assert_eq!(without_diff(with_hunt), "Story.\n\n");
    }
}
