//! Parses `tests/graded/<lab>/lab.toml` and `tests/graded/catalogue.toml`.
//!
//! A [`Lab`] has [`Stage`]s, and a stage has [`Test`]s. `book/src/writing-a-lab.md` describes the
//! format. Some fields are [`Spanned`] so that a validation error can point to their line.

mod for_hunt;
mod for_short;
mod for_whole;
mod step;
mod validation;

pub use for_short::{Extra, LEAVE};
pub use for_whole::{WHOLE_INTRODUCTION, WholeStage};
pub use step::{Borrowed, Step, own_tasks};

use crate::limits::Limits;
use crate::workbook::assignments::Assignments;
use crate::workbook::design_costs::{self, DesignCosts};
use crate::workbook::hint_rules::HintRules;
use crate::workbook::limits_table::LimitsTable;
use crate::workbook::points::Points;
use crate::workbook::verdict::{as_name, as_sentence};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_source::route::Route;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use toml::Spanned;
use validation::{validate, validate_points};

/// Settings for the whole workbook. It doesn't list the labs, since any directory with a `lab.toml`
/// is one.
#[derive(Debug, Default, Deserialize)]
pub struct Catalogue {
    #[serde(default)]
    pub hints: Option<HintRules>,
    #[serde(flatten)]
    pub assignments: Assignments,
}

/// The contents of a `lab.toml`. A bug hunt, the short course and the learner's route adapt them
/// after they're read.
#[derive(Debug, Deserialize)]
pub struct Lab {
    #[serde(rename = "lab")]
    pub name: String,
    #[serde(default)]
    pub title: String,
    /// Other names that commands accept for the lab.
    #[serde(default)]
    pub aliases: Vec<String>,
    /// The real system that the lab is compared with, if it has one.
    #[serde(default)]
    pub real: String,
    /// The first stage after which the lab's server can run, if it doesn't need the whole lab.
    pub server_stage: Option<u32>,
    /// Whether the stages can be done in any order, because they don't use each other's code. If
    /// so, a stage that doesn't compile only loses its own points.
    #[serde(default)]
    pub independent: bool,
    /// The lab's position in the curriculum. Labs without one come last.
    order: Option<u32>,
    /// The files in `book/src/<lab>` that the book's contents list after the last chapter.
    #[serde(default)]
    pub pages: Vec<String>,
    #[serde(default, rename = "program")]
    pub programs: Vec<Program>,
    /// The solution's dev-dependencies that the graded tests don't need.
    #[serde(default)]
    pub solution_only: Vec<String>,
    /// The labs whose complete reference solutions this lab runs on. Making a handout asks for
    /// confirmation before it reveals them.
    #[serde(default)]
    pub built_on: Vec<String>,
    /// The most hints that a handout has for each stage, if the later ones give the answers away.
    pub handout_hints: Option<u8>,
    /// The declared total, which `cargo lab check` compares with the sum of the stages.
    #[serde(rename = "points")]
    stated_points: Spanned<Points>,
    #[serde(default)]
    limits: LimitsTable,
    #[serde(rename = "stage")]
    pub stages: Vec<Stage>,
    #[serde(default, rename = "figure")]
    pub figures: Vec<Figure>,
    /// By invariant name, the questions that a learner can ask when it's violated.
    #[serde(default)]
    pub questions: BTreeMap<String, Vec<String>>,
    #[serde(skip)]
    pub costs: DesignCosts,
    /// In a hunt, the name of the lab that was copied. The simulator knows only this name.
    #[serde(skip)]
    pub original: Option<String>,
    /// On the short course, the tasks that have our code. They're removed from [`Stage::tasks`].
    #[serde(skip)]
    pub lent: BTreeSet<String>,
    /// The route that the stages describe. See [`Lab::take_route`].
    #[serde(skip)]
    pub route: Route,
}

/// An external program that's needed to try the lab against the real system.
#[derive(Debug, Deserialize)]
pub struct Program {
    pub name: String,
    /// The argument that makes it print its version.
    pub version: String,
    /// How to install it.
    pub install: String,
    /// Why the lab needs it, if that isn't obvious from its name.
    pub reason: Option<String>,
}

/// A trace for the book, which is recorded by running `test` on the reference solution.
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
    /// For a challenge, the lab after which it's offered.
    pub after: Option<String>,
    /// The later lab that this stage prepares for. `next` puts the stage off until that lab begins.
    pub before: Option<String>,
    /// A word such as `easy`. The book's contents show it in place of the stage's number.
    pub difficulty: Option<String>,
    /// Whether the stage's tests run even if the code reads a real clock. Only the grader sets this.
    #[serde(default)]
    pub allows_real_clocks: bool,
    /// The scene that `cargo lab explore` opens after this stage was tested.
    pub scene: Option<String>,
    /// Whether the learner also writes tests, for [`OWN_TESTS_PERCENT`] of the points.
    #[serde(default)]
    pub own_tests: bool,
    #[serde(default)]
    pub tasks: Vec<String>,
    /// The tasks that don't make any test pass by themselves. `cargo lab check tasks` finds them.
    #[serde(default)]
    pub groundwork: Vec<String>,
    /// The files that the learner edits, such as `src/client.rs`.
    #[serde(default)]
    pub files: Vec<String>,
    /// The files in `book/src/<lab>` that continue the stage's chapter. They can have tasks.
    #[serde(default)]
    pub pages: Vec<String>,
    /// The cargo features that only this stage needs, so that the others don't wait for its crates.
    #[serde(default)]
    pub features: Vec<String>,
    /// The modules in the lab's `support` directory that the stage's tests use. With this key, the
    /// stage's file is a module of a generated program. Without it, the file is a program itself,
    /// and declares its own modules.
    pub support: Option<Vec<String>>,
    hints: Spanned<Vec<String>>,
    tests: Spanned<Vec<Test>>,
    /// Bonus tests, which count once all the others pass. Each earns a star instead of points.
    #[serde(default)]
    pub stars: Vec<Test>,
    /// What's different on the whole route, if anything.
    pub whole: Option<WholeStage>,
    /// The route that the other fields describe. It stays guided if `whole` is `None`.
    #[serde(skip)]
    pub route: Route,
    /// Whether some of its tasks are in [`Lab::lent`].
    #[serde(skip)]
    pub has_lent_tasks: bool,
    /// If it has lent tasks, the `files` that contain the learner's tasks.
    #[serde(skip)]
    pub own_files: Vec<String>,
}

#[derive(Debug, Deserialize)]
pub struct Test {
    /// The name of the test's function, and its ID in saved progress, reports and commands. A hunt
    /// replaces it with a numbered name.
    pub name: String,
    /// The sentence to display, if it needs more than spaces and a capital.
    #[serde(default)]
    pub title: Option<String>,
    /// More names that commands accept. Only instructors' labs have these.
    #[serde(default)]
    pub aliases: Vec<String>,
    pub invariant: String,
    /// The task that makes this test pass. `cargo lab` needs this if the task has no `todo!`.
    #[serde(default)]
    pub task: Option<String>,
    /// On the whole route, the position of `task` in its stage. Otherwise 0.
    #[serde(skip)]
    pub task_index: usize,
    /// The test's weight in its stage. [`Stage::test_points`] says what it's actually worth.
    points: Option<Points>,
    pub kind: Kind,
    /// Whether the test injects no faults, and so has to pass even with one of our bugs applied.
    #[serde(default)]
    pub fault_free: bool,
    /// The name of its function, if a hunt has replaced `name`.
    #[serde(skip)]
    function: Option<String>,
    /// Set if the short course added this test to the stage.
    #[serde(skip)]
    pub extra: Option<Extra>,
}

impl Test {
    /// Returns the name of the test's function.
    pub fn function(&self) -> &str {
        self.function.as_ref().unwrap_or(&self.name)
    }

    /// Returns true if `word` on a command line is this test's name, title or alias, ignoring case
    /// and punctuation. A `word` that ends in `…` was cut off by the screen, so it only has to
    /// match the beginning, and may match other tests too.
    pub fn is_called(&self, word: &str) -> bool {
        if let Some(start) = word.strip_suffix('…') {
            let shown = self
                .title
                .clone()
                .unwrap_or_else(|| as_sentence(&self.name));
            return shown.starts_with(start);
        }

        let word = as_name(word);
        let mut names = self.title.iter().chain([&self.name]).chain(&self.aliases);
        names.any(|name| as_name(name) == word)
    }

    /// Returns true for a test with `points = 0`, such as one that only decides whether other tests
    /// count. That doesn't include star tests.
    pub fn has_zero_points(&self) -> bool {
        self.points == Some(Points::default())
    }

    /// Creates an entry for a test that no `lab.toml` lists, such as one of the learner's own.
    pub fn own(name: &str) -> Test {
        Test {
            name: name.to_string(),
            // The learner looks for the name that they typed, not for a sentence.
            title: Some(name.to_string()),
            aliases: Vec::new(),
            invariant: String::new(),
            task: None,
            task_index: 0,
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
    /// Calls the code directly.
    Unit,
    /// Follows a schedule that the author wrote.
    Scripted,
    /// Searches the possible schedules systematically.
    Explored,
    /// Tries many random schedules, one per seed.
    Swarm,
    /// Random runs with a black-box checker. A script can't know the learner's design, so the
    /// default runs have to catch the bugs.
    Judged,
}

impl Kind {
    pub fn label(self) -> &'static str {
        match self {
            Kind::Unit => "unit",
            Kind::Scripted => "scripted",
            Kind::Explored => "explored",
            Kind::Swarm => "swarm",
            Kind::Judged => "judged",
        }
    }
}

/// The share of the points that comes from the learner's own tests, in a stage that asks for them.
pub const OWN_TESTS_PERCENT: u64 = 15;

impl Lab {
    /// Returns a title such as "Distributed lock (Redis)".
    pub fn long_title(&self) -> String {
        if self.real.is_empty() {
            self.title.clone()
        } else {
            format!("{} ({})", self.title, self.real)
        }
    }

    /// Returns the sum of the stages' points.
    pub fn points(&self) -> Points {
        self.stages.iter().map(Stage::points).sum()
    }

    pub fn limits(&self) -> Limits {
        self.limits.for_test()
    }

    /// Returns the compiler's limits for one target of the lab.
    pub fn compiler_limits(&self) -> Limits {
        self.limits.for_compiler()
    }

    pub fn stage(&self, number: u32) -> Option<&Stage> {
        self.stages.iter().find(|stage| stage.number() == number)
    }

    /// Returns the numbers of the stages that list `file` in [`Stage::files`].
    pub fn stages_of(&self, file: &Path) -> Vec<u32> {
        let lists_file =
            |stage: &&Stage| stage.files.iter().any(|listed| Path::new(listed) == file);
        self.stages
            .iter()
            .filter(lists_file)
            .map(Stage::number)
            .collect()
    }

    /// Finds a stage by its exact number or slug.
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

    /// Returns the regular tests, followed by the star tests.
    pub fn all_tests(&self) -> impl Iterator<Item = &Test> {
        self.tests().iter().chain(&self.stars)
    }

    /// If `task` doesn't make any test pass, returns the next task that does.
    pub fn next_green_task(&self, task: &str) -> Option<&String> {
        self.tasks
            .iter()
            .skip_while(|other| *other != task)
            .find(|other| !self.groundwork.contains(other))
            .filter(|next| *next != task)
    }

    /// Returns the name of the stage's `[[test]]` target and of its file, such as `s1_table`.
    pub fn target(&self) -> String {
        format!("s{}_{}", self.number(), self.slug.replace('-', "_"))
    }

    /// Returns the points that the learner's own tests can earn.
    pub fn own_points(&self) -> Points {
        if self.own_tests {
            self.points().percent(OWN_TESTS_PERCENT)
        } else {
            Points::default()
        }
    }

    /// Splits [`Stage::own_points`] evenly among the bugs that those tests have to catch.
    pub fn bug_points(&self, bug_count: usize) -> Vec<Points> {
        self.own_points()
            .split(&vec![Points::from_thousandths(1); bug_count])
    }

    /// Returns what each test is worth, in order. The tests share the stage's points by weight,
    /// after subtracting those for the learner's own tests.
    pub fn test_points(&self) -> Vec<Points> {
        let weights: Vec<Points> = self.tests().iter().flat_map(|test| test.points).collect();
        (self.points() - self.own_points()).split(&weights)
    }
}

/// Lists the directories in `graded` that have a `lab.toml`.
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

/// Sorts the labs into curriculum order.
pub fn sort(labs: &mut [Lab]) {
    labs.sort_by_cached_key(|lab| (lab.order.unwrap_or(u32::MAX), lab.name.clone()));
}

pub fn read_toml<T: for<'de> Deserialize<'de>>(file: &Path) -> Result<T, Error> {
    parse(file, &read_text(file)?)
}

/// Reads and validates a `lab.toml`, and loads the costs file next to it if there is one.
pub fn read_lab(file: &Path) -> Result<Lab, Error> {
    let text = read_text(file)?;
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
    if let Some(first) = lab.server_stage.filter(|first| lab.stage(*first).is_none()) {
        return Err(Error::Manifest {
            file: file.to_path_buf(),
            line: line_of(&text, text.find("server_stage").unwrap_or(0)),
            message: format!("`server_stage` is {first}, but the lab has no such stage"),
        });
    }
    validate(&lab).map_err(|error| error.in_file(file, &text))?;
    Ok(lab)
}

/// Checks that a lab's points add up. [`read_lab`] doesn't, so that an author can try a
/// half-written lab.
pub fn check_points(file: &Path) -> Result<(), Error> {
    let text = read_text(file)?;
    let lab: Lab = parse(file, &text)?;
    validate_points(&lab).map_err(|error| error.in_file(file, &text))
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

/// Returns the 1-based line number of a byte offset.
pub fn line_of(text: &str, offset: usize) -> usize {
    1 + text.bytes().take(offset).filter(|b| *b == b'\n').count()
}

#[cfg(test)]
mod tests;
