//! Parses the pages that describe a lab's bugs and its alternative solutions.
//!
//! A bug's page is a Markdown file in `tests/graded/<lab>/bugs`. It has front matter (`key: value`
//! lines between two `---` lines), a story, and exactly one `diff` block against the reference
//! solution. The diff that a reader sees is the one that we run.

use crate::text::patch::Patch;
use crate::workbook::manifest::{Lab, Stage, line_of};
use crate::workbook::{Workbook, checksums};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_source::skeleton::{self, Sources};
use std::cmp::Ordering;
use std::fs;
use std::path::{Path, PathBuf};

/// A bug with a larger diff would be too obvious to teach anything.
const MAX_CHANGED_LINES: usize = 15;

pub struct Bug {
    /// The code that commands use, such as `D2`.
    pub id: String,
    /// What the book calls it, such as "the late vote".
    pub name: Option<String>,
    pub stage: u32,
    pub invariant: String,
    pub title: String,
    /// The Markdown after the front matter, up to the first `<details>` or the diff.
    pub story: String,
    /// Whether the learner's own tests are supposed to catch it.
    pub mine: bool,
    /// The test whose run the page describes, if several tests catch the bug.
    pub test: Option<String>,
    pub file: PathBuf,
    pub patch: Patch,
}

impl Bug {
    /// Returns true if the learner's own tests are supposed to catch this bug in `stage`.
    pub(crate) fn is_assigned_in(&self, stage: &Stage) -> bool {
        stage.own_tests && self.mine && self.stage == stage.number()
    }

    /// Returns the name of the result that says whether the learner's tests caught this bug.
    pub fn test_name(&self) -> String {
        format!("mine::{}", self.id)
    }
}

/// A different correct solution, which the tests have to accept.
pub struct Variant {
    pub id: String,
    /// Its page or its directory.
    pub file: PathBuf,
    pub change: Change,
    /// The last stage that it solves, or `None` if it solves them all.
    pub last_stage: Option<u32>,
}

/// How a variant differs from the reference.
pub enum Change {
    /// The diff in `variants/NAME.md`.
    Diff(Patch),
    /// The files in `variants/NAME/`. Each replaces the file with the same path under `src`, or is
    /// added there.
    Files(Sources),
}

impl Variant {
    /// Returns the variant's complete sources, or the reason why its diff doesn't apply.
    pub fn sources(&self, reference: &Sources) -> Result<Sources, String> {
        match &self.change {
            Change::Diff(patch) => {
                let mut sources = reference.clone();
                patch.apply(&mut sources).map(|()| sources)
            }
            Change::Files(files) => Ok(lab_source::route::overlay(reference, files.clone())),
        }
    }
}

struct Page<'t> {
    file: &'t Path,
    text: &'t str,
    front_matter: Vec<Field<'t>>,
    diff: String,
    /// The line number of the diff's opening fence.
    diff_line: usize,
}

/// A `key: value` line in a page's front matter.
struct Field<'t> {
    line: usize,
    key: &'t str,
    value: &'t str,
}

/// Reads all of a lab's bugs in natural order. `graded` is the directory of its graded tests.
pub fn read_bugs(graded: &Path, lab: &Lab) -> Result<Vec<Bug>, Error> {
    let mut bugs = Vec::new();
    for file in pages(&graded.join("bugs"))? {
        let text = read_text(&file)?;
        bugs.push(parse_bug(&file, &text, lab)?);
    }
    bugs.sort_by(|a: &Bug, b: &Bug| natural_order(&a.id, &b.id));
    Ok(bugs)
}

/// Returns true if this is a handout without the diffs of the lab's bugs, so that [`read_bugs`] would
/// fail. Even a handout that has the reference only has them if the lab's hunts are released.
pub fn are_withheld(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    if !checksums::is_handed_out(&workbook.root) {
        return Ok(false);
    }
    for file in pages(&workbook.graded_folder(&lab.name).join("bugs"))? {
        if lab_base::fences::diffs(&read_text(&file)?).next().is_none() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns the names under which the stage's assigned bugs appear in the results. The list is empty
/// if any of the lab's bug pages can't be read, which `grade` and `check` report.
pub fn assigned_names(workbook: &Workbook, lab: &Lab, stage: &Stage) -> Vec<String> {
    if !stage.own_tests {
        return Vec::new();
    }
    let bugs = read_bugs(&workbook.graded_folder(&lab.name), lab).unwrap_or_default();
    bugs.iter()
        .filter(|bug| bug.is_assigned_in(stage))
        .map(Bug::test_name)
        .collect()
}

pub(crate) fn parse_bug(file: &Path, text: &str, lab: &Lab) -> Result<Bug, Error> {
    Page::parse(file, text)?.bug(lab)
}

pub fn read_variants(workbook: &Workbook, lab: &Lab) -> Result<Vec<Variant>, Error> {
    let mut variants = Vec::new();
    for dir in workbook.proofs(&lab.name, "variants") {
        variants.extend(variants_in(&dir, lab)?);
    }
    Ok(variants)
}

fn variants_in(parent: &Path, lab: &Lab) -> Result<Vec<Variant>, Error> {
    let mut variants = Vec::new();
    for file in pages(parent)? {
        let text = read_text(&file)?;
        let page = Page::parse(&file, &text)?;
        let stem = file
            .file_stem()
            .map(|stem| stem.to_string_lossy().into_owned());
        variants.push(Variant {
            id: page
                .value("id")
                .map(str::to_string)
                .or(stem)
                .unwrap_or_default(),
            change: Change::Diff(page.patch(lab)?),
            last_stage: page.last_stage(lab)?,
            file: file.clone(),
        });
    }

    let mut dirs = entries(parent)?;
    dirs.retain(|dir| dir.is_dir());
    for dir in dirs {
        variants.push(read_variant_dir(dir, lab)?);
    }
    Ok(variants)
}

fn read_variant_dir(dir: PathBuf, lab: &Lab) -> Result<Variant, Error> {
    let mut files = skeleton::read_as_sources(&dir)?;
    let readme = files.remove(Path::new("src/README.md")).unwrap_or_default();
    let last_stage = Page::parse_front_matter(&dir.join("README.md"), &readme)?.last_stage(lab)?;

    // If the files didn't replace anything, they wouldn't be compiled, and we'd be testing the
    // reference under the variant's name.
    let replaces =
        |path: &PathBuf| path == Path::new("src/lib.rs") || !lab.stages_of(path).is_empty();
    if !files.keys().any(replaces) {
        return Err(Error::Usage(format!(
            "{} doesn't replace any file that a stage lists. Its paths are relative to `src`, so \
             `client.rs` replaces `src/client.rs`",
            dir.display()
        )));
    }

    let id = dir.file_name().unwrap_or_default().to_string_lossy();
    Ok(Variant {
        id: id.into_owned(),
        change: Change::Files(files),
        last_stage,
        file: dir,
    })
}

/// Lists the Markdown files in `dir`, except for its README.
pub(crate) fn pages(dir: &Path) -> Result<Vec<PathBuf>, Error> {
    let mut files = entries(dir)?;
    files.retain(|path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        // Editors and macOS leave hidden files such as `._A1.md`.
        name.ends_with(".md") && name != "README.md" && !name.starts_with('.')
    });
    Ok(files)
}

/// Lists a directory in sorted order. A missing directory counts as empty.
fn entries(dir: &Path) -> Result<Vec<PathBuf>, Error> {
    let mut paths = Vec::new();
    if dir.try_exists().map_err(Error::file("read", dir))? {
        for entry in fs::read_dir(dir).map_err(Error::file("read", dir))? {
            paths.push(entry.map_err(Error::file("read", dir))?.path());
        }
    }
    paths.sort();
    Ok(paths)
}

impl<'t> Page<'t> {
    fn parse(file: &'t Path, text: &'t str) -> Result<Page<'t>, Error> {
        let mut page = Page::parse_front_matter(file, text)?;
        page.read_diff()?;
        Ok(page)
    }

    fn parse_front_matter(file: &'t Path, text: &'t str) -> Result<Page<'t>, Error> {
        let mut page = Page {
            file,
            text,
            front_matter: Vec::new(),
            diff: String::new(),
            diff_line: 0,
        };

        let mut lines = text.lines().enumerate().peekable();
        if lines.next_if(|(_, line)| *line == "---").is_some() {
            for (index, line) in lines.by_ref().take_while(|(_, line)| *line != "---") {
                match line.split_once(':') {
                    Some((key, value)) => page.front_matter.push(Field {
                        line: index + 1,
                        key: key.trim(),
                        value: value.trim(),
                    }),
                    None if line.trim().is_empty() => {}
                    None => return Err(page.error(index + 1, "expected `key: value`")),
                }
            }
        }
        Ok(page)
    }

    fn read_diff(&mut self) -> Result<(), Error> {
        let mut blocks = lab_base::fences::diffs(self.text);
        let Some(block) = blocks.next() else {
            return Err(self.error(
                1,
                "no ```diff block: the page needs one, because that's the diff we run",
            ));
        };
        if let Some(second) = blocks.next() {
            let line = line_of(self.text, second.range.start);
            return Err(self.error(line, "a second ```diff block: a page can only have one"));
        }

        self.diff = self.text[block.code].replace("\r\n", "\n");
        self.diff_line = line_of(self.text, block.range.start);
        Ok(())
    }

    fn bug(&self, lab: &Lab) -> Result<Bug, Error> {
        let patch = self.patch(lab)?;
        let changed = patch.changed_lines();
        if changed > MAX_CHANGED_LINES {
            let message =
                format!("{changed} changed lines: a bug can have at most {MAX_CHANGED_LINES}");
            return Err(self.error(self.diff_line, &message));
        }

        let stage = self.stage("stage", lab)?;
        let mine = self.flag("mine")?;

        Ok(Bug {
            id: self.required("id")?.value.to_string(),
            name: self.value("name").map(str::to_string),
            stage,
            invariant: self.required("invariant")?.value.to_string(),
            title: self.required("title")?.value.to_string(),
            story: self.story(),
            mine,
            test: self.value("test").map(str::to_string),
            file: self.file.to_path_buf(),
            patch,
        })
    }

    /// Parses the value of `key` as a boolean, which is false if the key is missing.
    fn flag(&self, key: &str) -> Result<bool, Error> {
        let Some(&Field { line, value, .. }) = self.field(key) else {
            return Ok(false);
        };
        value
            .parse()
            .map_err(|_| self.error(line, &format!("{key}: `{value}` is neither true nor false")))
    }

    fn story(&self) -> String {
        let above_diff = self.text.lines().take(self.diff_line - 1);
        let body = above_diff.skip(1).skip_while(|line| *line != "---").skip(1);
        let lines: Vec<_> = body
            .take_while(|line| !line.starts_with("<details"))
            .collect();
        lines.join("\n").trim().to_string()
    }

    /// Parses the value of `key` as the number of one of the lab's stages.
    fn stage(&self, key: &str, lab: &Lab) -> Result<u32, Error> {
        let Field { line, value, .. } = *self.required(key)?;
        match value.parse() {
            Ok(number) if lab.stage(number).is_some() => Ok(number),
            _ => Err(self.error(line, &format!("the lab has no stage `{value}`"))),
        }
    }

    fn last_stage(&self, lab: &Lab) -> Result<Option<u32>, Error> {
        match self.value("last_stage") {
            Some(_) => self.stage("last_stage", lab).map(Some),
            None => Ok(None),
        }
    }

    fn patch(&self, lab: &Lab) -> Result<Patch, Error> {
        Patch::parse(&self.diff, &format!("solutions/{}", lab.name))
            .map_err(|(line, message)| self.error(self.diff_line + line, &message))
    }

    fn value(&self, key: &str) -> Option<&'t str> {
        self.field(key).map(|field| field.value)
    }

    fn field(&self, key: &str) -> Option<&Field<'t>> {
        self.front_matter.iter().find(|field| field.key == key)
    }

    /// Like [`Self::field`], but fails if the field is missing or empty.
    fn required(&self, key: &str) -> Result<&Field<'t>, Error> {
        self.front_matter
            .iter()
            .find(|field| field.key == key && !field.value.is_empty())
            .ok_or_else(|| self.error(1, &format!("the front matter needs `{key}: …`")))
    }

    fn error(&self, line: usize, message: &str) -> Error {
        Error::Manifest {
            file: self.file.to_path_buf(),
            line,
            message: message.to_string(),
        }
    }
}

/// Orders IDs by their number first, so that D2 comes before D10, and G8a before G8b.
fn natural_order(a: &str, b: &str) -> Ordering {
    let key = |id: &str| {
        let digits: String = id
            .chars()
            .skip_while(|c| !c.is_ascii_digit())
            .take_while(char::is_ascii_digit)
            .collect();
        digits.parse::<u64>().unwrap_or(0)
    };
    key(a).cmp(&key(b)).then_with(|| a.cmp(b))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_sorted_by_their_number() {
        let mut ids = ["D10", "D2", "G8b", "G8a"];
        ids.sort_by(|a, b| natural_order(a, b));
        assert_eq!(ids, ["D2", "G8a", "G8b", "D10"]);
    }

    #[test]
    fn malformed_front_matter_and_a_missing_diff_are_errors() {
        let error = Page::parse(Path::new("D1.md"), "---\nid: D1\nstage\n---\n")
            .err()
            .unwrap();
        assert!(error.to_string().starts_with("D1.md:3: "), "{error}");
        let error = Page::parse(Path::new("D1.md"), "---\nid: D1\n---\n")
            .err()
            .unwrap();
        assert!(error.to_string().contains("no ```diff block"), "{error}");
    }

    #[test]
    fn an_invalid_flag_is_reported_with_its_own_line() {
        let text = "---\nstage: 1\nmine: yes\n---\n";
        let page = Page::parse_front_matter(Path::new("D1.md"), text).unwrap();
        let error = page.flag("mine").unwrap_err().to_string();
        assert!(error.starts_with("D1.md:3: mine: `yes`"), "{error}");
    }
}
