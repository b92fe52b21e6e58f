//! Derives a lab's skeleton, the code that a learner starts with, from its reference solution.
//!
//! A function whose doc comment has a label such as `**Task 1.1**` gets the body
//! `todo!("task 1.1")`. If the body contains [`markers`], those decide what's left instead. Markers
//! can also remove code outside of tasks.
//!
//! We edit the text instead of a syntax tree, which preserves formatting and comments, and keeps
//! this crate small.

use crate::markers::{self, Marked, ParseError};
use crate::rust_text::{code_only, next_body};
use lab_base::error::Error;
use lab_base::portable::read_text;
use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};
use walkdir::{DirEntry, FileType, WalkDir};

/// The text of each file by its path in the package, such as `src/lib.rs`.
pub type Sources = BTreeMap<PathBuf, String>;

/// Reads all files under the package's `src`, except hidden ones.
pub fn read_sources(package: &Path) -> Result<Sources, Error> {
    read_as_sources(&package.join("src"))
}

/// Like [`read_sources`], but treats `dir` itself as the `src` directory.
pub fn read_as_sources(dir: &Path) -> Result<Sources, Error> {
    let mut sources = Sources::new();
    for (path, _) in visible_entries(dir)? {
        let file = dir.join(&path);
        if file.is_file() {
            sources.insert(Path::new("src").join(path), read_text(&file)?);
        }
    }
    Ok(sources)
}

/// Lists what's under `dir`, relative to it, with each directory before its contents. Skips hidden
/// files, and doesn't follow the symlinks in there.
pub fn visible_entries(dir: &Path) -> Result<Vec<(PathBuf, FileType)>, Error> {
    let is_visible = |entry: &DirEntry| !entry.file_name().as_encoded_bytes().starts_with(b".");
    let mut entries = Vec::new();
    for entry in WalkDir::new(dir)
        .min_depth(1)
        .into_iter()
        .filter_entry(is_visible)
    {
        let entry = entry.map_err(|error| {
            let path = error.path().unwrap_or(dir).to_path_buf();
            let cause = error
                .into_io_error()
                .expect("only symlinks can form a loop");
            Error::file("read", &path)(cause)
        })?;
        let path = entry.path().strip_prefix(dir).unwrap_or(entry.path());
        entries.push((path.into(), entry.file_type()));
    }
    Ok(entries)
}

/// Returns the skeleton of the reference solution in the directory `solution`.
pub fn derive(solution: &Path) -> Result<Sources, Error> {
    derive_sources(&read_sources(solution)?, solution)
}

/// Returns the skeleton of `reference`. Errors name its files by their paths under `solution`.
pub fn derive_sources(reference: &Sources, solution: &Path) -> Result<Sources, Error> {
    let mut skeletons = Sources::new();
    for (path, text) in reference {
        let skeleton = derive_file(text).map_err(|(line, message)| Error::Manifest {
            file: solution.join(path),
            line,
            message,
        })?;
        skeletons.extend(skeleton.map(|skeleton| (path.clone(), skeleton)));
    }
    Ok(skeletons)
}

/// Returns the files that stand in for the reference in a handout. They don't contain the solution,
/// but [`derive()`] turns them into the same skeleton.
pub fn in_place_of_reference(solution: &Path) -> Result<Sources, Error> {
    let reference = read_sources(solution)?;
    let mut skeletons = derive_sources(&reference, solution)?;
    for (path, skeleton) in &mut skeletons {
        if markers::any(&reference[path]) {
            skeleton.insert_str(0, markers::SKELETON);
        }
    }
    Ok(skeletons)
}

/// A function that's labeled as a task.
pub struct Task {
    /// The task's number, such as `1.1`.
    pub label: String,
    /// The start and end of the function's body in bytes, including its braces.
    pub body: (usize, usize),
    indent: String,
}

impl Task {
    fn body_range(&self) -> Range<usize> {
        let (start, end) = self.body;
        start..end
    }

    fn has_markers(&self, text: &str) -> bool {
        markers::any(&text[self.body_range()])
    }

    fn empty_body(&self) -> String {
        let indent = &self.indent;
        format!("{{\n{indent}    todo!(\"task {}\")\n{indent}}}", self.label)
    }
}

/// Returns the tasks in `text` that label a function, in order. A label is a line that starts like
/// `/// **Task 1.1**`, and a function can have several.
pub fn tasks(text: &str) -> Result<Vec<Task>, ParseError> {
    let mut tasks: Vec<Task> = Vec::new();
    let mut offset = 0;
    for (index, line) in text.split_inclusive('\n').enumerate() {
        let start = offset;
        offset += line.len();
        let Some(label) = label(line) else {
            continue;
        };

        // The label may belong to a type or an `impl` that comes before the next function.
        let is_next_item = |&(body_start, _): &(usize, usize)| {
            let code = code_only(&text[start..body_start]);
            let before_fn = code.split("fn ").next().unwrap_or_default();
            !before_fn.contains(['{', '}', ';'])
        };
        let Some(body) = next_body(text, start).filter(is_next_item) else {
            continue;
        };

        let encloses = |last: &Task| start < last.body_range().end && last.body != body;
        if tasks.last().is_some_and(encloses) {
            let message = format!("task {label} is inside another task: move it out");
            return Err((index + 1, message));
        }

        let indent = &line[..line.len() - line.trim_start().len()];
        tasks.push(Task {
            label: label.to_string(),
            body,
            indent: indent.to_string(),
        });
    }
    Ok(tasks)
}

fn label(line: &str) -> Option<&str> {
    let (label, _) = line
        .trim_start()
        .strip_prefix("/// **Task ")?
        .split_once("**")?;
    Some(label)
}

/// Returns every task label in `text`, including those on a type or an `impl`.
pub fn labels(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter_map(label)
}

/// Returns the skeleton of one file, or `None` if the learner has to write the whole file.
pub fn derive_file(text: &str) -> Result<Option<String>, ParseError> {
    let tasks = tasks(text)?;
    if !markers::any(text) {
        require_labels_on_functions(text, &tasks)?;
        return Ok(Some(empty(text, &tasks, |_| true)));
    }

    // Parse the original text first, so that an error has the reference's line number.
    let marked = Marked::read(text)?;
    if marked.is_skeleton() {
        return Ok(marked.skeleton());
    }
    let emptied = empty(text, &tasks, |task| !task.has_markers(text));
    Ok(Marked::read(&emptied)?.skeleton())
}

/// Fails if `text` has a label that isn't among `tasks`. Without markers, nothing would remove that
/// task's solution.
fn require_labels_on_functions(text: &str, tasks: &[Task]) -> Result<(), ParseError> {
    for (index, line) in text.lines().enumerate() {
        if let Some(label) = label(line)
            && !tasks.iter().any(|task| task.label == label)
        {
            let message = format!(
                "task {label} isn't above a function with a body: label the function itself"
            );
            return Err((index + 1, message));
        }
    }
    Ok(())
}

/// Returns a predicate that says whether the learner has to write the code at a given byte offset
/// in the reference `text`.
pub fn is_learners(text: &str) -> impl Fn(usize) -> bool {
    let mut emptied = tasks(text).unwrap_or_default();
    emptied.retain(|task| !task.has_markers(text));
    let marked = Marked::read(text).ok();
    move |offset| {
        let line = 1 + text[..offset].matches('\n').count();
        let is_in = |task: &Task| task.body_range().contains(&offset);
        emptied.iter().any(is_in)
            || marked
                .as_ref()
                .is_some_and(|marked| marked.is_learners(line))
    }
}

/// Returns `text` with a `todo!` as the body of each task that `should_empty` selects.
pub fn empty(text: &str, tasks: &[Task], should_empty: impl Fn(&Task) -> bool) -> String {
    let mut skeleton = String::with_capacity(text.len());
    let line_end = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let mut copied_to = 0;
    for task in tasks.iter().filter(|task| should_empty(task)) {
        let body = task.body_range();
        // An earlier task labels the same function, so it's already empty.
        if body.start < copied_to {
            continue;
        }
        skeleton.push_str(&text[copied_to..body.start]);
        skeleton.push_str(&task.empty_body().replace('\n', line_end));
        copied_to = body.end;
    }
    skeleton.push_str(&text[copied_to..]);
    skeleton
}

/// Makes the package's `src` contain exactly `sources`, apart from hidden files. Unchanged files
/// aren't rewritten, so that cargo doesn't recompile them.
pub fn lay(package: &Path, sources: &Sources) -> Result<(), Error> {
    if package.join("src").is_dir() {
        for path in read_sources(package)?.into_keys() {
            if !sources.contains_key(&path) {
                let path = package.join(path);
                fs::remove_file(&path).map_err(Error::file("remove", &path))?;
            }
        }
    }

    for (path, text) in sources {
        let path = package.join(path);
        if fs::read(&path).is_ok_and(|old| old == text.as_bytes()) {
            continue;
        }
        if let Some(dir) = path.parent() {
            fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
        }
        fs::write(&path, text).map_err(Error::file("write", &path))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_skeleton_keeps_the_line_ends_of_its_file() {
        let text = "/// **Task 1.1**: one.\nfn one() -> u8 {\n    1\n}\n";
        let skeleton = |text: &str| derive_file(text).unwrap().unwrap();
        let with_crlf = |text: &str| text.replace('\n', "\r\n");
        assert!(skeleton(text).contains("todo!"));
        assert_eq!(skeleton(&with_crlf(text)), with_crlf(&skeleton(text)));
    }

    const REFERENCE: &str = r#"
/// **Task 1.1** (§5.2): grants.
///
/// More about it.
#[must_use]
pub fn grant(&self) -> Option<'static str> {
    if true { Some("}") } else { None }
}

/// Given.
fn given() { grant() }

impl Table {
    /// **Task 1.2**: releases.
    fn release(&mut self) { self.held = false }
}
"#;

    #[test]
    fn only_task_bodies_are_replaced() {
        let skeleton = derive_file(REFERENCE).unwrap().unwrap();
        assert!(
            skeleton.contains("-> Option<'static str> {\n    todo!(\"task 1.1\")\n}\n\n/// Given.")
        );
        assert!(skeleton.contains("fn given() { grant() }"));
        assert!(
            skeleton
                .contains("    fn release(&mut self) {\n        todo!(\"task 1.2\")\n    }\n}\n")
        );
        assert_eq!(derive_file(&skeleton).unwrap(), Some(skeleton));
    }

    #[test]
    fn a_task_with_markers_keeps_its_starter_body_also_in_a_handout() {
        let reference = "\
/// **Task 1.1**
/// **Task 2.1**
fn a() {
    send();
    // lab: yours
    retry();
}

/// **Task 2.2**
impl A {
    fn given() {}

    /// **Task 2.3**
    /// **Task 3.1**
    fn b() {}
}
";
        let skeleton = derive_file(reference).unwrap().unwrap();
        let expected = reference
            .replace("    // lab: yours\n    retry();\n", "")
            .replace("b() {}", "b() {\n        todo!(\"task 2.3\")\n    }");
        assert_eq!(skeleton, expected);
        assert_eq!(labels(&skeleton).count(), 5);

        let handed_out = format!("{}{skeleton}", markers::SKELETON);
        assert_eq!(derive_file(&handed_out).unwrap(), Some(skeleton));

        let is_learners = is_learners(reference);
        let offsets =
            ["send", "retry", "{}\n\n", "{}\n}"].map(|code| reference.find(code).unwrap());
        assert_eq!(offsets.map(is_learners), [false, true, false, true]);
    }

    #[test]
    fn only_the_chosen_tasks_are_emptied() {
        let tasks = tasks(REFERENCE).unwrap();
        let text = empty(REFERENCE, &tasks, |task| task.label == "1.2");
        assert!(text.contains("Some(\"}\")") && text.contains("todo!(\"task 1.2\")"));
    }

    #[test]
    fn a_label_without_a_body_is_reported_with_its_line() {
        let Err((line, message)) = derive_file("\n/// **Task 2.1**: x\nfn f(&self);\n") else {
            panic!("no complaint");
        };
        assert_eq!(line, 2);
        assert!(message.contains("task 2.1"));
    }
}
