//! Keeps the labs and bug hunts from a student's earlier handouts when the new one doesn't include
//! them, as long as both are from the same release. A *handout* is a release that an instructor has
//! cut down to an assignment.
//!
//! Before the update is planned, we copy their files into the new release, and add their entries to
//! the files that list every lab. The plan then doesn't find anything to remove.

use crate::manifests::{self, LOCK_FILE};
use crate::plan::{self, Action, Plan};
use lab_base::error::Error;
use lab_core::hunt;
use lab_core::workbook::LAB_PARENT_DIRS;
use lab_core::workbook::assignments::Assignments;
use lab_core::workbook::checksums::{self, version::Version};
use lab_core::workbook::generated;
use lab_core::workbook::manifest;
use lab_source::bundle::Release;
use lab_source::contents::{self, File, Files};
use lab_source::file_list::{self, Hashes};
use std::collections::BTreeSet;
use std::path::Path;
use toml::Table;

pub const CATALOGUE: &str = "tests/graded/catalogue.toml";

/// The code that every lab's tests are compiled with.
const SIMULATOR_DIRS: [&str; 2] = ["labs/node/src/", "tests/sim/src/"];

/// What [`add`] kept from the earlier handouts.
#[derive(Default)]
pub struct Kept {
    pub labs: Vec<String>,
    /// Whether cargo's manifests and lock file had to be merged, for a kept lab or for kept hunts.
    pub cargo_files_merged: bool,
}

/// Extends `release` with whatever the workbook at `root` has to keep, if it's a handout.
pub fn add(root: &Path, release: &mut Release) -> Result<Kept, Error> {
    if !checksums::is_handed_out(root) {
        return Ok(Kept::default());
    }

    let mut labs = manifest::lab_names(&root.join("tests/graded"))?;
    labs.retain(|lab| !release.labs.contains(lab));
    let files = &mut release.files;
    // A lab's tests only compile with the simulator of their own release.
    if !labs.is_empty() && !is_same_release(root, files)? {
        return Err(Error::Usage(format!(
            "this handout is from a newer release than your workbook, so it has to update all \
             your labs, but it doesn't have {}. Nothing was changed. Ask your instructor for a \
             handout that includes every lab so far",
            labs.join(", ")
        )));
    }
    merge_file(root, files, CATALOGUE, merge_catalogue)?;

    let mut dirs = hunt_dirs_to_keep(root, files, &release.labs)?;
    for lab in &labs {
        dirs.extend(LAB_PARENT_DIRS.map(|parent| format!("{parent}/{lab}/")));
    }
    let cargo_files_merged = !dirs.is_empty();
    let carried = if cargo_files_merged {
        carry_over(root, files, dirs)?
    } else {
        Hashes::new()
    };

    // A kept file keeps its listed hash, so that a report still shows whether the student has
    // changed it.
    let mut hashes = file_list::hashes(files);
    hashes.extend(carried);
    insert_text(files, file_list::LIST, file_list::text(&hashes));
    Ok(Kept {
        labs,
        cargo_files_merged,
    })
}

/// Returns the `bugs` directories of the labs that have hunts in the old handout, but none in the
/// new one. If the handouts come from different releases, this warns about those hunts instead.
fn hunt_dirs_to_keep(
    root: &Path,
    files: &Files,
    labs: &BTreeSet<String>,
) -> Result<Vec<String>, Error> {
    let has_hunt = |page: &[u8]| String::from_utf8_lossy(page).contains(hunt::BEGIN);
    let mut dirs = Vec::new();
    for lab in labs {
        let dir = format!("tests/graded/{lab}/bugs/");
        let mut in_old = false;
        let mut in_new = false;
        for (path, new) in files.iter().filter(|(path, _)| path.starts_with(&dir)) {
            in_old |= plan::read(root, path)?.is_some_and(|old| has_hunt(&old));
            in_new |= has_hunt(&new.bytes);
        }

        if in_old && !in_new {
            if is_same_release(root, files)? {
                dirs.push(dir);
            } else {
                // The old reference may not work with the new tests.
                lab_base::notes::say(&format!(
                    "this handout updates `{lab}` but doesn't include its hunts: ask your \
                     instructor for them. Your code is still in {}",
                    hunt::CODE
                ));
            }
        }
    }
    Ok(dirs)
}

/// Returns true if `files` have the workbook's version and its simulator. The commits between two
/// releases all have the same version.
fn is_same_release(root: &Path, files: &Files) -> Result<bool, Error> {
    let simulator = |mut hashes: Hashes| {
        hashes.retain(|path, _| SIMULATOR_DIRS.iter().any(|dir| path.starts_with(dir)));
        hashes
    };
    if simulator(checksums::listed(root)?) != simulator(file_list::hashes(files)) {
        return Ok(false);
    }

    let old = plan::read(root, "Cargo.toml")?.and_then(|bytes| Version::from_manifest(&bytes));
    let new = files.get("Cargo.toml");
    Ok(old == new.and_then(|file| Version::from_manifest(&file.bytes)))
}

/// Drops every step that touches the student's code in the kept `labs`. Those files aren't in any
/// list, so the plan may have mistaken an unchanged one for a leftover from an earlier release.
pub fn protect_kept_labs(plan: &mut Plan, labs: &[String]) {
    plan.retain(|path, _| {
        !labs
            .iter()
            .any(|lab| path.starts_with(&format!("labs/{lab}/")))
    });
}

/// Keeps a rewritten lock file from counting as the student's change, or as a reason to update
/// again. Cargo itself rewrites a merged lock file, and the lock file of any handout up to release
/// 0.2.0.
pub fn ignore_lock_file_changes(root: &Path, plan: &mut Plan, kept: &Kept) {
    if checksums::is_handed_out(root)
        && let Some(step) = plan.get_mut(LOCK_FILE)
    {
        step.note = None;
    }

    let is_derived = |path: &str| [LOCK_FILE, file_list::LIST].contains(&path);
    let changes_nothing_else = plan
        .iter()
        .all(|(path, step)| step.action == Action::Kept || is_derived(path));
    if kept.cargo_files_merged && changes_nothing_else {
        plan.retain(|path, _| !is_derived(path));
    }
}

/// Copies the workbook's files in `dirs` into `files`, along with what they depend on. Returns the
/// hashes that the workbook lists for the copied files.
fn carry_over(root: &Path, files: &mut Files, mut dirs: Vec<String>) -> Result<Hashes, Error> {
    let mut carried = checksums::listed(root)?;

    // Also keep the references and servers that the kept labs and hunts are compiled with.
    let packages = carried
        .keys()
        .filter(|path| !files.contains_key(*path))
        .filter_map(|path| path.strip_suffix("Cargo.toml"))
        .filter(|dir| dir.starts_with("solutions/") || dir.starts_with("labs/servers/"));
    dirs.extend(packages.map(String::from));
    carried.retain(|path, _| {
        let is_in_kept_dir = dirs.iter().any(|dir| path.starts_with(dir));
        // The new handout may have the reference where the old one has only the skeleton.
        let is_newer =
            path.starts_with("solutions/") && files.contains_key(&package_manifest(path));
        // A kept chapter may show a figure or include a file of another lab.
        let fills_gap = !files.contains_key(path);
        (is_in_kept_dir || fills_gap) && !is_newer && root.join(path).is_file()
    });

    // These packages have a feature for each lab.
    let is_shared =
        |path: &&String| path.starts_with("tests/exercises/") && path.ends_with("/Cargo.toml");
    let shared: Vec<String> = files.keys().filter(is_shared).cloned().collect();
    for path in shared {
        merge_file(root, files, &path, manifests::merge_package)?;
    }

    for path in carried.keys() {
        let file = root.join(path);
        files.insert(
            path.clone(),
            contents::read_file(&file).map_err(Error::file("read", &file))?,
        );
    }

    merge_indexes(root, files)?;
    Ok(carried)
}

/// Adds the kept labs to the workspace's manifest, its lock file and the book's table of contents.
fn merge_indexes(root: &Path, files: &mut Files) -> Result<(), Error> {
    let paths: Vec<String> = files.keys().cloned().collect();
    let has = |path: String| paths.binary_search(&path).is_ok();
    let inherited = inherited_dependencies(files)?;

    merge_file(root, files, "Cargo.toml", |path, old, new| {
        let member_exists = |member: &str| has(format!("{member}/Cargo.toml"));
        manifests::merge_workspace(path, old, new, &member_exists, &inherited)
    })?;
    merge_file(root, files, LOCK_FILE, manifests::merge_lock_file)?;
    merge_file(root, files, generated::contents::FILE, |_, old, new| {
        Ok(merge_contents(old, new, &|page| {
            has(format!("book/src/{page}"))
        }))
    })
}

/// Returns the names of the workspace dependencies that the packages in `files` use.
fn inherited_dependencies(files: &Files) -> Result<BTreeSet<String>, Error> {
    let mut names = BTreeSet::new();
    for (path, file) in files
        .iter()
        .filter(|(path, _)| path.ends_with("/Cargo.toml"))
    {
        let package = manifest::parse(Path::new(path), &String::from_utf8_lossy(&file.bytes))?;
        names.extend(generated::manifests::inherited_dependencies(&package));
    }
    Ok(names)
}

/// Returns `solutions/raft/Cargo.toml` for `solutions/raft/src/lib.rs`.
fn package_manifest(path: &str) -> String {
    let parts: Vec<&str> = path.split('/').take(2).chain(["Cargo.toml"]).collect();
    parts.join("/")
}

/// If the workbook and the release have different files at `path`, replaces the release's with
/// `merge(path, old, new)`.
fn merge_file(
    root: &Path,
    files: &mut Files,
    path: &str,
    merge: impl Fn(&Path, &str, &str) -> Result<String, Error>,
) -> Result<(), Error> {
    if let (Some(old), Some(new)) = (plan::read(root, path)?, files.get(path))
        && !plan::same_contents(&old, &new.bytes)
    {
        let text = merge(
            &root.join(path),
            &String::from_utf8_lossy(&old),
            &String::from_utf8_lossy(&new.bytes),
        )?;
        insert_text(files, path, text);
    }
    Ok(())
}

fn insert_text(files: &mut Files, path: &str, text: String) {
    files.insert(
        path.to_string(),
        File {
            bytes: text.into_bytes(),
            is_executable: false,
        },
    );
}

/// Adds the old catalogue's assignments to the new one, and keeps the comment at its top.
fn merge_catalogue(path: &Path, old: &str, new: &str) -> Result<String, Error> {
    let mut assignments: Assignments = manifest::parse(path, old)?;
    assignments.extend(manifest::parse(path, new)?);
    let delivered: Table = manifest::parse(path, new)?;
    let mut merged = delivered.clone();
    merged.extend(assignments.to_table()?);
    if merged == delivered {
        return Ok(new.to_string());
    }

    let comment = new
        .split_inclusive('\n')
        .take_while(|line| line.starts_with('#'));
    Ok(comment.collect::<String>() + &merged.to_string())
}

/// Adds the old table of contents' headings and kept pages to the new one. Each goes after the
/// entry that it used to follow.
fn merge_contents(old: &str, new: &str, has_page: &dyn Fn(&str) -> bool) -> String {
    fn link_target(line: &str) -> Option<&str> {
        let (_, rest) = line.rsplit_once("](")?;
        rest.strip_suffix(')')
    }

    let mut lines: Vec<&str> = new.lines().collect();
    let mut next = 0;
    let is_kept = |line: &&str| line.starts_with("# ") || link_target(line).is_some_and(has_page);
    for line in old.lines().filter(is_kept) {
        let is_same =
            |other: &&str| link_target(other).unwrap_or(other) == link_target(line).unwrap_or(line);
        match lines.iter().position(is_same) {
            Some(at) => next = at,
            None => lines.insert(next, line),
        }
        next += 1;
    }
    lines.join("\n") + "\n"
}
