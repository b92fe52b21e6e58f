//! Derives what a learner starts from: the reference, with each task's body replaced by `todo!("task 1.1")`, and without
//! the code that [`markers`] give to the learner.
//!
//! By text and not by syntax tree: formatting and comments stay as they are, and the runner stays small.

use crate::error::Error;
use crate::markers::{self, Marked, ParseError};
use crate::rust_text::{code_only, next_body};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// Path under the package → content.
pub type Sources = BTreeMap<PathBuf, String>;

/// All files under `src`.
pub fn read_sources(package: &Path) -> Result<Sources, Error> {
    let mut sources = Sources::new();
    collect(package, Path::new("src"), &mut sources)?;
    Ok(sources)
}

/// All files under `dir`, as if that folder were `src`.
pub fn read_as_sources(dir: &Path) -> Result<Sources, Error> {
    let mut files = Sources::new();
    collect(dir, Path::new(""), &mut files)?;
    let in_src = |(path, text)| (Path::new("src").join(path), text);
    Ok(files.into_iter().map(in_src).collect())
}

fn collect(package: &Path, relative: &Path, sources: &mut Sources) -> Result<(), Error> {
    let dir = package.join(relative);
    for entry in fs::read_dir(&dir).map_err(Error::file("read", &dir))? {
        let entry = entry.map_err(Error::file("read", &dir))?;
        let relative = relative.join(entry.file_name());
        let path = entry.path();
        let kind = entry.file_type().map_err(Error::file("read", &path))?;
        if entry.file_name().to_string_lossy().starts_with('.') {
            continue;
        }
        if kind.is_dir() {
            collect(package, &relative, sources)?;
        } else if path.is_file() {
            let text = fs::read_to_string(&path).map_err(Error::file("read", &path))?;
            sources.insert(relative, text);
        }
    }
    Ok(())
}

/// The skeleton of every file of the reference in `solution`.
pub fn derive(solution: &Path) -> Result<Sources, Error> {
    let mut skeletons = Sources::new();
    for (path, text) in read_sources(solution)? {
        let skeleton = derive_file(&text).map_err(|(line, message)| Error::Manifest {
            file: solution.join(&path),
            line,
            message,
        })?;
        skeletons.extend(skeleton.map(|skeleton| (path, skeleton)));
    }
    Ok(skeletons)
}

/// What a handout has in place of the reference in `solution`: files from which [`derive()`] gives the same skeleton.
pub fn in_place_of_reference(solution: &Path) -> Result<Sources, Error> {
    let reference = read_sources(solution)?;
    let mut skeletons = derive(solution)?;
    for (path, skeleton) in &mut skeletons {
        if markers::any(&reference[path]) {
            skeleton.insert_str(0, markers::SKELETON);
        }
    }
    Ok(skeletons)
}

/// A task in a file: its label and its body.
pub struct Task {
    pub label: String,
    pub body: (usize, usize),
    indent: String,
}

impl Task {
    fn has_markers(&self, text: &str) -> bool {
        markers::any(&text[self.body.0..self.body.1])
    }

    fn empty_body(&self) -> String {
        let indent = &self.indent;
        format!("{{\n{indent}    todo!(\"task {}\")\n{indent}}}", self.label)
    }
}

/// The tasks of a file that are functions, in order. A task's doc begins `/// **Task 1.1**`. Several tasks can share a function.
pub fn tasks(text: &str) -> Result<Vec<Task>, ParseError> {
    let mut tasks: Vec<Task> = Vec::new();
    let mut offset = 0;
    for (index, line) in text.split_inclusive('\n').enumerate() {
        let start = offset;
        offset += line.len();
        let Some(label) = label(line) else {
            continue;
        };

        let is_next_item = |body: &(usize, usize)| {
            let code = code_only(&text[start..body.0]);
            let before_fn = code.split("fn ").next().unwrap_or_default();
            !before_fn.contains(['{', '}', ';'])
        };
        let Some(body) = next_body(text, start).filter(is_next_item) else {
            continue;
        };

        let encloses = |last: &Task| start < last.body.1 && last.body != body;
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

/// The labels of all tasks in a file, also of those that stand above a type or an `impl`.
pub fn labels(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter_map(label)
}

/// The skeleton of one file; `None` if the whole file is the learner's.
pub fn derive_file(text: &str) -> Result<Option<String>, ParseError> {
    let tasks = tasks(text)?;
    if !markers::any(text) {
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
        return Ok(Some(empty(text, &tasks, |_| true)));
    }

    // Read before any line moves, so that a complaint has the reference's line.
    let marked = Marked::read(text)?;
    if marked.is_skeleton() {
        return Ok(marked.skeleton());
    }
    let emptied = empty(text, &tasks, |task| !task.has_markers(text));
    Ok(Marked::read(&emptied)?.skeleton())
}

/// Whether the learner writes the code at a byte of the reference `text`.
pub fn is_learners(text: &str) -> impl Fn(usize) -> bool {
    let mut emptied = tasks(text).unwrap_or_default();
    emptied.retain(|task| !task.has_markers(text));
    let marked = Marked::read(text).ok();
    move |offset| {
        let line = 1 + text[..offset].matches('\n').count();
        let is_in = |task: &Task| (task.body.0..task.body.1).contains(&offset);
        emptied.iter().any(is_in)
            || marked
                .as_ref()
                .is_some_and(|marked| marked.is_learners(line))
    }
}

/// `text` with the bodies of the chosen tasks taken out.
pub fn empty(text: &str, tasks: &[Task], should_empty: impl Fn(&Task) -> bool) -> String {
    let mut skeleton = String::with_capacity(text.len());
    let line_end = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let mut copied_to = 0;
    for task in tasks.iter().filter(|task| should_empty(task)) {
        // Another task has emptied the same function.
        if task.body.0 < copied_to {
            continue;
        }
        skeleton.push_str(&text[copied_to..task.body.0]);
        skeleton.push_str(&task.empty_body().replace('\n', line_end));
        copied_to = task.body.1;
    }
    skeleton.push_str(&text[copied_to..]);
    skeleton
}

/// Makes the files of `package` under `src` exactly `sources`; what does not change is not touched, so that cargo does
/// not compile it again.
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
    fn the_bodies_of_tasks_go_and_all_else_stays() {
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
    fn a_label_without_a_body_is_told_with_its_line() {
        let Err((line, message)) = derive_file("\n/// **Task 2.1**: x\nfn f(&self);\n") else {
            panic!("no complaint");
        };
        assert_eq!(line, 2);
        assert!(message.contains("task 2.1"));
    }
}
