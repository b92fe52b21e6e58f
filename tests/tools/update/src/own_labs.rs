//! Protects the labs that an instructor has added to a workbook. An update leaves their files
//! alone, and keeps them in the book's table of contents.

use crate::any_release;
use crate::plan::Step;
use lab_base::error::Error;
use lab_core::workbook::generated::contents;
use lab_core::workbook::manifest::{self, Lab};
use lab_core::workbook::{LAB_PARENT_DIRS, checksums};
use lab_source::bundle::Release;
use lab_source::file_list;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

pub struct OwnLabs {
    names: Vec<String>,
}

impl OwnLabs {
    /// Finds the added labs. If `release` has a different lab with one of their names, that lab is
    /// removed from it, because the students' work and results are stored under the name.
    ///
    /// A handout never has added labs, because its course chooses them.
    pub fn find(root: &Path, release: &mut Release) -> Result<OwnLabs, Error> {
        let mut own = OwnLabs { names: Vec::new() };
        if checksums::is_handed_out(root) {
            return Ok(own);
        }

        let listed = checksums::listed(root)?;
        for name in manifest::lab_names(&root.join("tests/graded"))? {
            let path = format!("tests/graded/{name}/lab.toml");
            let Some(new) = release.files.get(&path) else {
                own.names.push(name);
                continue;
            };

            let is_added = !listed.is_empty()
                && !listed.contains_key(&path)
                && fs::read(root.join(&path)).is_ok_and(|old| old != new.bytes);
            // An instructor lists their own lab before handing it out, so the list alone can't
            // tell.
            if is_added || is_different_lab(root, &path, &new.bytes)? {
                lab_base::notes::say(&format!(
                    "keeping your own lab `{name}`, so the release's lab with that name isn't \
                     added. To use ours, create a second workbook with `lab new`"
                ));
                release.labs.remove(&name);
                release.files.retain(|path, _| !is_in_lab(&name, path));
                file_list::add(&mut release.files);
                own.names.push(name);
            }
        }
        Ok(own)
    }

    /// Returns true if the file at `path` belongs to one of these labs.
    pub fn contains(&self, path: &str) -> bool {
        self.names.iter().any(|lab| is_in_lab(lab, path))
    }

    /// Plans to add these labs to the release's table of contents. Returns `None` if there aren't
    /// any.
    pub fn plan_contents(&self, root: &Path, release: &Release) -> Result<Option<Step>, Error> {
        if self.names.is_empty() {
            return Ok(None);
        }
        let Some(new) = release.files.get(contents::FILE) else {
            return Ok(None);
        };

        let read = |path: &str| match release.files.get(path) {
            Some(file) => String::from_utf8(file.bytes.clone()).ok(),
            None => fs::read_to_string(root.join(path)).ok(),
        };
        let mut labs: Vec<Lab> = Vec::new();
        for name in release.labs.iter().chain(&self.names) {
            let path = format!("tests/graded/{name}/lab.toml");
            let text = read(&path).unwrap_or_default();
            labs.push(manifest::parse(Path::new(&path), &text)?);
        }
        manifest::sort(&mut labs);

        let mut file = new.clone();
        file.bytes = contents::with_labs(&labs, &read)?.into_bytes();
        let note = format!(
            "with the entries for your own labs: {}",
            self.names.join(", ")
        );
        let is_current = fs::read(root.join(contents::FILE)).is_ok_and(|old| old == file.bytes);
        let step = if is_current {
            Step::keep()
        } else {
            Step::merge(file)
        };
        Ok(Some(step.with_note(note)))
    }
}

fn is_in_lab(lab: &str, path: &str) -> bool {
    LAB_PARENT_DIRS
        .iter()
        .any(|parent| path.starts_with(&format!("{parent}/{lab}/")))
}

/// Returns true if the workbook's `lab.toml` at `path` and the release's have no test in common. Two
/// versions of one lab always share some, once the old one's tests have today's names.
fn is_different_lab(root: &Path, path: &str, new: &[u8]) -> Result<bool, Error> {
    let test_names = |lab: Lab| -> BTreeSet<String> {
        lab.stages
            .iter()
            .flat_map(|stage| stage.tests())
            .map(|test| test.name.clone())
            .collect()
    };
    let old = test_names(any_release::read_lab(&root.join(path))?);
    let new_lab = manifest::parse(Path::new(path), &String::from_utf8_lossy(new))?;
    let new = test_names(new_lab);
    Ok(!old.is_empty() && old.is_disjoint(&new))
}
