//! Parses the steps in `short-course.toml`, as far as the book needs them. `cargo lab` reads the
//! same file, and validates the keys outside of `book`.

use serde::Deserialize;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// Where the labs' `lab.toml` files are, relative to the book's pages.
const GRADED: &str = "../../tests/graded";

/// The part of a `lab.toml` that names the chapters.
#[derive(Deserialize)]
struct Lab {
    stage: Vec<Stage>,
}

#[derive(Deserialize)]
struct Stage {
    number: u32,
    slug: String,
}

#[derive(Deserialize)]
struct Steps {
    step: Vec<Step>,
}

#[derive(Deserialize)]
pub struct Step {
    lab: String,
    stage: u32,
    /// The numbers of the tasks that the learner writes, such as `2.7`.
    pub tasks: Vec<String>,
    /// Maps a task to the instructions for the tempting version that the learner tries first.
    #[serde(default)]
    pub obvious: BTreeMap<String, String>,
    /// Maps a task to a description of the provided code that its solution needs.
    #[serde(default)]
    given: BTreeMap<String, String>,
    /// The URL, within the book, of a diagram that runs the learner's code.
    pub ending: Option<String>,
    pub book: View,
    /// The path of the step's chapter, such as `lock/1-table.md`.
    #[serde(skip)]
    pub page: String,
    #[serde(skip)]
    title: String,
}

/// How the book presents a step. See `tests/docs/short-course.md` for details.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct View {
    /// What the learner builds, for the table of steps.
    pub builds: String,
    /// The symptom of the bug that they run into, for that table.
    pub bug: String,
    pub minutes: u32,
    /// The parts of the chapter to show first.
    #[serde(default)]
    pub order: Vec<String>,
    /// Maps a task to the text that follows the learner's failed first try.
    #[serde(default)]
    pub happened: BTreeMap<String, String>,
    /// Maps a section's ID or a task's number to a note below its heading.
    #[serde(default)]
    pub note: BTreeMap<String, String>,
    /// What the reader needs to know from the parts that they skipped.
    #[serde(default)]
    pub before: String,
    /// The IDs of the sections to collapse. `hide` and `show` also list section IDs.
    #[serde(default)]
    pub fold: Vec<String>,
    #[serde(default)]
    pub hide: Vec<String>,
    #[serde(default)]
    pub show: Vec<String>,
    /// Something to try in the [`Step::ending`] diagram.
    #[serde(default)]
    pub experiment: String,
}

/// Parses the steps in `text`, and looks up their chapters in `source`, the book's source
/// directory.
pub fn parse(text: &str, source: &Path) -> Result<Vec<Step>, String> {
    let mut steps: Steps = toml::from_str(text).map_err(|error| error.to_string())?;
    for step in &mut steps.step {
        let missing = format!("cannot read the chapter of {} {}", step.lab, step.stage);
        (step.page, step.title) = step.find_chapter(source).ok_or(missing)?;
    }
    Ok(steps.step)
}

impl Step {
    /// Returns the chapter's path, and its title without the stage's number.
    fn find_chapter(&self, source: &Path) -> Option<(String, String)> {
        let manifest = source.join(GRADED).join(&self.lab).join("lab.toml");
        let lab: Lab = toml::from_str(&fs::read_to_string(manifest).ok()?).ok()?;
        let stage = lab.stage.iter().find(|stage| stage.number == self.stage)?;
        let page = format!("{}/{}-{}.md", self.lab, stage.number, stage.slug);

        let text = fs::read_to_string(source.join(&page)).ok()?;
        let title = text.lines().next()?.split('{').next()?;
        let title = title.trim_start_matches(|c: char| !c.is_alphabetic());
        Some((page, title.trim_end().to_string()))
    }

    /// Returns a Markdown link to the chapter. `root` is the path from the linking page to the
    /// book's source directory, such as `../`.
    pub fn link(&self, root: &str) -> String {
        format!("[{}: {}]({root}{})", self.lab, self.title, self.page)
    }

    pub fn has_task(&self, task: &str) -> bool {
        self.tasks.iter().any(|other| other == task)
    }

    pub fn has_advice(&self, task: &str) -> bool {
        self.given.contains_key(task) || self.obvious.contains_key(task)
    }

    /// Returns the Markdown for the box that helps the learner with `task`, whose function is in
    /// `file`.
    pub fn render_advice(&self, task: &str, file: Option<String>) -> String {
        let mut parts = Vec::new();
        if self.obvious.contains_key(task) {
            parts.push("**Now fix your obvious version.**".to_string());
        }
        parts.extend(self.given.get(task).cloned());
        parts.extend(file.map(|file| format!("Your function is in `{file}`.")));
        parts.join(" ")
    }
}
