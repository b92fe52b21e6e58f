//! Reads `tests/graded/<lab>/lab.toml` and `tests/graded/catalogue.toml`, and says file and line of what is wrong.

mod for_hunt;
mod for_short;
mod validation;

pub use for_short::Extra;

use crate::run::launcher::Limits;
use crate::workbook::assignments::Assignments;
use crate::workbook::design_costs::{self, DesignCosts};
use crate::workbook::hint_rules::HintRules;
use crate::workbook::limits_table::LimitsTable;
use crate::workbook::points::Points;
use crate::workbook::verdict::as_name;
use lab::error::Error;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use toml::Spanned;
use validation::{validate, validate_points};

/// What holds for the whole workbook. The labs are not listed here: each folder with a `lab.toml` is one.
#[derive(Debug, Default, Deserialize)]
pub struct Catalogue {
    #[serde(default)]
    pub hints: Option<HintRules>,
    #[serde(flatten)]
    pub assignments: Assignments,
}

/// One lab: titles, points and hints have no other source.
#[derive(Debug, Deserialize)]
pub struct Lab {
    #[serde(rename = "lab")]
    pub name: String,
    #[serde(default)]
    pub title: String,
    /// Other names that commands take for the lab.
    #[serde(default)]
    pub aliases: Vec<String>,
    /// The real system that the lab is compared with, if it has one.
    #[serde(default)]
    pub real: String,
    /// Whether the stages can be done in any order, because none uses the code of another. Then a stage that does not compile
    /// costs only its own points.
    #[serde(default)]
    pub independent: bool,
    /// Its place among the labs, the smallest first. Labs without one come last.
    order: Option<u32>,
    /// The files in `book/src/<lab>` that the book's contents list after the last chapter.
    #[serde(default)]
    pub pages: Vec<String>,
    #[serde(default, rename = "program")]
    pub programs: Vec<Program>,
    /// The dev-dependencies of the solution that the graded tests do not need.
    #[serde(default)]
    pub solution_only: Vec<String>,
    /// The labs whose whole reference this lab runs on. A handout asks before it reveals them.
    #[serde(default)]
    pub built_on: Vec<String>,
    /// What the curriculum gives it; `cargo lab check` compares it with the stages.
    #[serde(rename = "points")]
    stated_points: Spanned<Points>,
    #[serde(default)]
    limits: LimitsTable,
    #[serde(rename = "stage")]
    pub stages: Vec<Stage>,
    #[serde(default, rename = "figure")]
    pub figures: Vec<Figure>,
    /// For the name of a promise, what a learner can ask when it breaks.
    #[serde(default)]
    pub questions: BTreeMap<String, Vec<String>>,
    #[serde(skip)]
    pub costs: DesignCosts,
    /// In a hunt, the name of the lab that was copied. The simulator knows only this name.
    #[serde(skip)]
    pub original: Option<String>,
    /// On the short course, the tasks that have our code. The stages do not list them.
    #[serde(skip)]
    pub lent: BTreeSet<String>,
}

/// A program that the lab's exercise with the real system needs.
#[derive(Debug, Deserialize)]
pub struct Program {
    pub name: String,
    /// The argument with which it prints its version.
    pub version: String,
    /// How to install it.
    pub install: String,
    /// Why the lab needs it, if its name does not say so.
    pub reason: Option<String>,
}

/// A run of the reference that the book plays: the trace `name` is what `test` does.
#[derive(Debug, Deserialize)]
pub struct Figure {
    pub name: String,
    pub test: String,
}

#[derive(Debug, Deserialize)]
pub struct Stage {
    number: Spanned<u32>,
    pub slug: String,
    pub title: String,
    points: Spanned<Points>,
    /// The lab whose end offers this stage as a challenge.
    pub after: Option<String>,
    /// The later lab that this stage prepares for. `next` puts the stage off until that lab begins.
    pub before: Option<String>,
    /// A word such as `easy`. The book's contents show it in place of the stage's number.
    pub difficulty: Option<String>,
    /// Whether an earlier release had the lab without this stage and its `files`. Work from that release is graded without it.
    #[serde(default)]
    pub added_later: bool,
    /// The scene with which `cargo lab explore` opens after a test of this stage.
    pub scene: Option<String>,
    #[serde(default)]
    pub own_tests: bool,
    #[serde(default)]
    pub tasks: Vec<String>,
    /// The tasks that turn no test green. `cargo lab check tasks` finds them.
    #[serde(default)]
    pub groundwork: Vec<String>,
    #[serde(default)]
    pub files: Vec<String>,
    /// The files in `book/src/<lab>` that continue the stage's chapter. They can have tasks.
    #[serde(default)]
    pub pages: Vec<String>,
    /// The cargo features that only this stage needs, so that the other stages do not wait for their crates.
    #[serde(default)]
    pub features: Vec<String>,
    /// The modules in the lab's folder `support` that the stage's tests use. With this key, the stage's file is a module of a
    /// generated program. Without it, the file is a program itself, and declares its own modules.
    pub support: Option<Vec<String>>,
    hints: Spanned<Vec<String>>,
    /// A row a test.
    tests: Spanned<Vec<Test>>,
    /// Further steps, which run when all tests pass. Each earns a star and no points.
    #[serde(default)]
    pub stars: Vec<Test>,
    /// Whether some of its tasks are in [`Lab::lent`].
    #[serde(skip)]
    pub has_lent_tasks: bool,
    /// If it has lent tasks, those of its `files` that have the other tasks.
    #[serde(skip)]
    pub own_files: Vec<String>,
}

#[derive(Debug, Deserialize)]
pub struct Test {
    /// The test's id in the progress, in reports and in commands. It never changes.
    pub name: String,
    /// What a reader is shown, where the name reads badly.
    #[serde(default)]
    pub title: Option<String>,
    /// More names that commands accept. A released title becomes one when it's reworded, because people have typed it.
    #[serde(default)]
    pub aliases: Vec<String>,
    pub invariant: String,
    /// The task that makes this test pass. The window needs it for a task that has no `todo!`.
    #[serde(default)]
    pub task: Option<String>,
    /// The share of the stage; what the test is worth comes from [`Stage::test_points`].
    points: Option<Points>,
    pub kind: Kind,
    #[serde(default)]
    pub fault_free: bool,
    /// The name of its function, where a hunt has replaced `name`.
    #[serde(skip)]
    function: Option<String>,
    /// Set if the stage has this test only as a step of the short course.
    #[serde(skip)]
    pub extra: Option<Extra>,
}

impl Test {
    /// The test's name in its program.
    pub fn function(&self) -> &str {
        self.function.as_ref().unwrap_or(&self.name)
    }

    /// Whether a command that says `word` means this test.
    pub fn is_called(&self, word: &str) -> bool {
        self.name == word
            || self.aliases.iter().any(|alias| alias == word)
            || self
                .title
                .as_deref()
                .is_some_and(|title| as_name(title) == word)
    }

    /// Whether its row says `points = 0`: such a test only shows progress. A step for a star is none.
    pub fn has_zero_points(&self) -> bool {
        self.points == Some(Points::default())
    }

    /// One of the learner's own, which no manifest names.
    pub fn own(name: &str) -> Test {
        Test {
            name: name.to_string(),
            title: None,
            aliases: Vec::new(),
            invariant: String::new(),
            task: None,
            points: None,
            kind: Kind::Scripted,
            fault_free: false,
            function: None,
            extra: None,
        }
    }
}

/// Where a test's schedules come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    Unit,
    Scripted,
    Explored,
    Swarm,
    /// Random runs that are judged from outside. No script can know the design, so the default run must catch the mistakes.
    Judged,
}

impl Kind {
    pub fn word(self) -> &'static str {
        match self {
            Kind::Unit => "unit",
            Kind::Scripted => "scripted",
            Kind::Explored => "explored",
            Kind::Swarm => "swarm",
            Kind::Judged => "judged",
        }
    }
}

/// The percentage of a ✎ stage's points that comes from the learner's own tests.
pub const OWN_TESTS_PERCENT: u64 = 15;

impl Lab {
    /// "Distributed lock (Redis)"
    pub fn long_title(&self) -> String {
        if self.real.is_empty() {
            self.title.clone()
        } else {
            format!("{} ({})", self.title, self.real)
        }
    }

    /// Over the stages that are there.
    pub fn points(&self) -> Points {
        self.stages.iter().map(Stage::points).sum()
    }

    pub fn limits(&self) -> Limits {
        self.limits.for_test()
    }

    /// The compiler's limits for one target of the lab.
    pub fn compiler_limits(&self) -> Limits {
        self.limits.of_compiler()
    }

    pub fn stage(&self, number: u32) -> Option<&Stage> {
        self.stages.iter().find(|stage| stage.number() == number)
    }

    /// The stages that list this file, such as `src/client.rs`, in `files`.
    pub fn stages_of(&self, file: &Path) -> Vec<u32> {
        let lists_file =
            |stage: &&Stage| stage.files.iter().any(|listed| Path::new(listed) == file);
        self.stages
            .iter()
            .filter(lists_file)
            .map(Stage::number)
            .collect()
    }

    /// By number or by slug.
    pub fn find_stage(&self, name: &str) -> Option<&Stage> {
        self.stages
            .iter()
            .find(|stage| stage.slug == name || stage.number().to_string() == name)
    }
}

impl Stage {
    pub fn number(&self) -> u32 {
        *self.number.get_ref()
    }

    pub fn points(&self) -> Points {
        *self.points.get_ref()
    }

    pub fn hints(&self) -> &[String] {
        self.hints.get_ref()
    }

    pub fn tests(&self) -> &[Test] {
        self.tests.get_ref()
    }

    /// The tests, then the steps for stars.
    pub fn all_tests(&self) -> impl Iterator<Item = &Test> {
        self.tests().iter().chain(&self.stars)
    }

    /// If `task` turns no test green, the next task that does.
    pub fn next_green_task(&self, task: &str) -> Option<&String> {
        self.tasks
            .iter()
            .skip_while(|other| *other != task)
            .find(|other| !self.groundwork.contains(other))
            .filter(|next| *next != task)
    }

    /// The name of the `[[test]]` target and of its file, without `.rs`.
    pub fn target(&self) -> String {
        format!("s{}_{}", self.number(), self.slug.replace('-', "_"))
    }

    pub fn own_points(&self) -> Points {
        if self.own_tests {
            self.points().percent(OWN_TESTS_PERCENT)
        } else {
            Points::default()
        }
    }

    /// What each test is worth, in order: the stage's points, less those of the learner's own tests.
    pub fn test_points(&self) -> Vec<Points> {
        let weights: Vec<Points> = self.tests().iter().flat_map(|test| test.points).collect();
        (self.points() - self.own_points()).split(&weights)
    }
}

/// The folders in `graded` that have a `lab.toml`.
pub fn lab_names(graded: &Path) -> Result<Vec<String>, Error> {
    let mut names = Vec::new();
    for entry in fs::read_dir(graded).map_err(Error::file("read", graded))? {
        let entry = entry.map_err(Error::file("read", graded))?;
        let file = entry.path().join("lab.toml");
        if entry.path().is_dir() && file.try_exists().map_err(Error::file("read", &file))? {
            names.push(entry.file_name().to_string_lossy().into_owned());
        }
    }
    Ok(names)
}

/// Puts the labs in the order of the curriculum.
pub fn sort(labs: &mut [Lab]) {
    labs.sort_by_cached_key(|lab| (lab.order.unwrap_or(u32::MAX), lab.name.clone()));
}

pub fn read_toml<T: for<'de> Deserialize<'de>>(file: &Path) -> Result<T, Error> {
    parse(file, &read(file)?)
}

pub fn read_lab(file: &Path) -> Result<Lab, Error> {
    let text = read(file)?;
    let mut lab: Lab = parse(file, &text)?;
    let costs = file.with_file_name(design_costs::FILE);
    if costs.is_file() {
        lab.costs = read_toml(&costs)?;
    }

    if !file.with_file_name("").ends_with(&lab.name) || lab.title.is_empty() {
        return Err(Error::Manifest {
            file: file.to_path_buf(),
            line: 1,
            message: "`lab` must be the name of this directory, and `title` must not be empty"
                .into(),
        });
    }
    validate(&lab).map_err(|(span, message)| Error::Manifest {
        file: file.to_path_buf(),
        line: line_of(&text, span.start),
        message,
    })?;
    Ok(lab)
}

/// Whether the points add up, for authors: a lab that is half written can be tried, but not released.
pub fn check_points(file: &Path) -> Result<(), Error> {
    let text = read(file)?;
    let lab: Lab = parse(file, &text)?;
    validate_points(&lab).map_err(|(span, message)| Error::Manifest {
        file: file.to_path_buf(),
        line: line_of(&text, span.start),
        message,
    })
}

fn read(file: &Path) -> Result<String, Error> {
    fs::read_to_string(file).map_err(Error::file("read", file))
}

pub fn parse<T: for<'de> Deserialize<'de>>(file: &Path, text: &str) -> Result<T, Error> {
    toml::from_str(text).map_err(|error| Error::Manifest {
        file: file.to_path_buf(),
        line: line_of(text, error.span().map_or(0, |span| span.start)),
        message: format!(
            "{}; see book/src/writing-a-lab.md for the format",
            error.message().trim_end()
        ),
    })
}

pub fn line_of(text: &str, offset: usize) -> usize {
    1 + text.bytes().take(offset).filter(|b| *b == b'\n').count()
}

#[cfg(test)]
mod tests;
