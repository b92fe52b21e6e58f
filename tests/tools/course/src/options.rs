//! Parses the command line of `cargo lab course`.
//!
//! We first collect all arguments in [`Args`], and then the subcommand takes the options that it
//! knows. An option that belongs to another subcommand only causes a warning, while an unknown
//! option is an error.
//!
//! To add an option, list it in [`WITH_VALUE`] or [`FLAGS`], take it in the subcommand's method of
//! [`Args`], and describe it in the help text.

use crate::submissions::pattern::Pattern;
use crate::submissions::selection::Tries;
use crate::syllabus::{self, Assignment, Syllabus};
use lab::command_line::is_option;
use lab::error::Error;
use lab::route::Route;
use lab::spelling::suggestion;
use lab::{notes, style};
use lab_core::names;
use lab_core::workbook::Workbook;
use lab_core::workbook::stage_set::StageSet;
use lexopt::Arg::{Long, Short, Value};
use lexopt::ValueExt;
use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

const HELP: &str = "\
cargo lab course handout FOLDER ASSIGNMENT  write the workbook for students, without the reference solutions
cargo lab course grade FOLDER ASSIGNMENT    grade what a class has handed in
cargo lab course merge FOLDER...            combine the results of several shards
cargo lab course sandbox test|replay ...    run `cargo lab test` or `replay` on a student's code, in the grader's sandbox
cargo lab course new-lab NAME               write a small working lab to use as a starting point
cargo lab course rust VERSION               choose the version of Rust for handouts and grading

An ASSIGNMENT is a name from the course file, such as week-2, or a lab.
Add `--help` after a command to list its options. The book's page \"Grade a class\" explains them.
";

const GRADE_HELP: &str = "\
cargo lab course grade FOLDER ASSIGNMENT
cargo lab course grade FOLDER LAB

Grades what a class has handed in. FOLDER holds a file or directory for each student, or a download from Canvas, Moodle,
Blackboard or Gradescope. You can also pass the download's zip file. Each run adds to the earlier results.

  --dry-run           only show what the run would do: who was found, and which copy would count
  --roster FILE       the class list as CSV; students who didn't hand anything in get a row too
  --groups            one member's submission counts for their whole group on the roster
  --course FILE       the course file (default: course.toml, or else the book's twelve weeks)
  --out FOLDER        where the results go (default: results-ASSIGNMENT, or results for a lab, in the workbook)
  --student WHO       grade only this student, even if nothing has changed; a name or an ID; may be repeated
  --replace           let an older or missing submission replace a stored result; without --student, for the whole class
  --stages 1-3        count only these stages of the lab
  --route ROUTE       only accept the route guided or whole; for an assignment, set `route` in the course file
  --seed-key FILE     derive the secret seeds from this file (default: a key that the first run saves with the results)
  --new-key           allow a different seed key than the stored results used; without --seed-key, create one
  --names PATTERN     the pattern of other file names: {student}, {try} for a number, {} for anything
  --tries last|best   which of several tries counts (default: last)
  --shard I/N         grade only the I-th of N parts of the class; all parts need the same --seed-key
  --minutes N         the time limit for one student (default: 30)
  --report KIND       also write the results for canvas, moodle, gradescope or classroom50; may be repeated
  --assignment TITLE  the assignment's title in Canvas (default: from the course file, or the lab's name)
  --scale             scale the points for Canvas or Moodle to the roster's maximum
  --switch-users      run students' code as other users instead of in bubblewrap; for root in a container
  --no-sandbox        run students' code with your user's rights, so that it can read the solutions and the key
  --in-handout        grade in a handout, without the points for students' own tests

exit     0 done   1 a row needs a look   2 usage   3 environment
";

const MERGE_HELP: &str = "\
cargo lab course merge FOLDER...

Combines the results of several shards, and lists any shards and students that are missing.

  --out FOLDER        where the results go (default: results-ASSIGNMENT, or results for a lab, in the workbook)
  --roster FILE       a fresh export of the gradebook, which --report canvas and --report moodle need
  --report KIND       also write the results for canvas, moodle, gradescope or classroom50; may be repeated
  --assignment TITLE  the assignment's title in Canvas (default: as in the shards)
  --new-key           allow a different seed key than the stored results used
  --scale             scale the points for Canvas or Moodle to the roster's maximum

exit     0 done   1 something is missing or needs a look   2 usage   3 environment
";

const HANDOUT_HELP: &str = "\
cargo lab course handout FOLDER ASSIGNMENT
cargo lab course handout FOLDER LAB...

Writes the workbook for students into a new directory, without reference solutions or hidden tests. It includes the labs
of all assignments up to this one, or else the labs that you name.

  --course FILE       the course file (default: course.toml, or else the book's twelve weeks)
  --stages 1-3        assign only these stages of one lab
  --route ROUTE       hand out only the route guided or whole; for an assignment, set `route` in the course file
  --hints N           how many of a stage's three hints students get (default: 3)
  --free-hints        hints don't cost points
  --designs           keep the book's descriptions of the reference solutions
  --hunts LAB,LAB     release these labs' hunts and full solutions; for an assignment, set `hunts` in the course file
  --yes               include the references that other labs or the hunts need, without asking

exit     0 done   2 usage   3 environment
";

const NEW_LAB_HELP: &str = "\
cargo lab course new-lab NAME

Writes a small working lab into this workbook: a solution, tests, one bug and a chapter. The book's page \"Writing a lab\"
(book/src/writing-a-lab.md) explains how to turn it into your own.

exit     0 done   2 usage   3 environment
";

const RUST_HELP: &str = "\
cargo lab course rust VERSION

Records your course's version of Rust, such as 1.95.0, in rust-toolchain.toml. Grading uses it from
now on, and students get it with their next handout. If you don't choose a version, your first
handout records one.

exit     0 done   2 usage   3 environment
";

/// The default and the upper limit of `--minutes`.
const DEFAULT_MINUTES: u64 = 30;
const MAX_MINUTES: u64 = 24 * 60;

const COMMANDS: [&str; 7] = [
    "handout", "grade", "merge", "sandbox", "new-lab", "rust", "help",
];

/// The options that take a value, across all subcommands.
const WITH_VALUE: [&str; 15] = [
    "course",
    "student",
    "out",
    "seed-key",
    "names",
    "tries",
    "shard",
    "minutes",
    "report",
    "assignment",
    "roster",
    "hints",
    "hunts",
    "stages",
    "route",
];
const FLAGS: [&str; 11] = [
    "scale",
    "new-key",
    "groups",
    "replace",
    "no-sandbox",
    "switch-users",
    "dry-run",
    "in-handout",
    "free-hints",
    "designs",
    "yes",
];

pub enum Command {
    Help(&'static str),
    Grade(Box<Grade>),
    Merge(Merge),
    Handout(Box<Handout>),
    /// The arguments for `cargo lab`.
    Sandbox(Vec<OsString>),
    NewLab(String),
    Rust(String),
}

/// The options of `course grade`, which [`GRADE_HELP`] describes.
pub struct Grade {
    pub submissions: PathBuf,
    pub syllabus: Syllabus,
    /// `None` if the command names a lab.
    pub assignment: Option<Assignment>,
    pub lab: String,
    pub stages: Option<StageSet>,
    /// `None` if students may choose.
    pub route: Option<Route>,
    pub output: Output,
    pub roster: Option<PathBuf>,
    pub seed_key: Option<PathBuf>,
    pub new_key: bool,
    pub names: Option<Pattern>,
    pub tries: Tries,
    /// False if `tries` is only the default, which an earlier run's choice overrides.
    pub is_tries_explicit: bool,
    pub shard: Shard,
    /// The limit for grading one copy of the lab.
    pub time_limit: Duration,
    pub no_sandbox: bool,
    pub switch_users: bool,
    pub dry_run: bool,
    pub in_handout: bool,
    /// The value of each `--student`. If there are none, everyone is graded.
    pub students: Vec<String>,
    pub replace: bool,
    pub groups: bool,
}

impl Grade {
    /// Returns true if `--replace` applies to the whole class, and not only to named students.
    pub fn replaces_all(&self) -> bool {
        self.replace && self.students.is_empty()
    }
}

/// The options of `course merge`, which [`MERGE_HELP`] describes.
pub struct Merge {
    pub parts: Vec<PathBuf>,
    pub roster: Option<PathBuf>,
    pub new_key: bool,
    pub output: Output,
}

/// The options of `course handout`, which [`HANDOUT_HELP`] describes.
pub struct Handout {
    pub dir: PathBuf,
    pub syllabus: Syllabus,
    /// `None` if the command names labs.
    pub assignment: Option<Assignment>,
    pub labs: Vec<String>,
    pub stages: Option<StageSet>,
    /// The route of each of `labs`, or `None` if students may choose.
    pub route: Option<Route>,
    pub hints: u8,
    pub free_hints: bool,
    pub designs: bool,
    /// The value of each `--hunts`.
    pub hunts: Vec<String>,
    pub yes: bool,
}

/// Where the results go, and in which formats.
pub struct Output {
    pub dir: PathBuf,
    /// Whether `--out` was given. If not, `dir` is empty until `siblings::choose_dir` sets it.
    pub is_dir_explicit: bool,
    pub scale: bool,
    pub reports: Vec<ReportKind>,
    /// The value of `--assignment`, which is the assignment's title in Canvas.
    pub title: Option<String>,
}

impl Output {
    /// Returns the name of the results directory for a run without `--out`.
    pub fn default_dir(assignment: Option<&str>) -> PathBuf {
        assignment.map_or("results".into(), |name| format!("results-{name}").into())
    }
}

/// An export format that `--report` can ask for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReportKind {
    Canvas,
    Moodle,
    Gradescope,
    Classroom50,
}

/// One part of a class, as in `--shard 3/20`. `number` counts from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Shard {
    pub number: usize,
    pub of: usize,
}

impl Command {
    /// Parses the arguments after `course`. For `grade` and `handout`, this opens the workbook to
    /// resolve the names of assignments and labs.
    pub fn parse(arguments: &[OsString]) -> Result<Command, Error> {
        // Other commands compile a student's code in ways that the sandbox doesn't cover.
        if let [first, second, ..] = arguments
            && first == "sandbox"
            && (second == "test" || second == "replay")
        {
            return Ok(Command::Sandbox(arguments[1..].to_vec()));
        }

        let mut args = Args::default();
        let result = args.read(arguments);
        let name = args.subcommand.clone();
        // An unknown subcommand is reported before any error in the options.
        if !name.is_empty() && !COMMANDS.contains(&name.as_str()) {
            return Err(Error::Usage(format!(
                "`course` has no command `{name}`: `cargo lab course` lists them{}",
                suggestion(&name, COMMANDS)
            )));
        }
        let usage = |error| usage_error(&name, error);
        result.map_err(usage)?;

        if args.wants_help {
            return Ok(Command::Help(help_for(&name)));
        }
        if matches!(name.as_str(), "grade" | "handout") {
            let workbook = Workbook::open()?;
            args.expand_assignment(&workbook)?;
            args.resolve_lab_names(&workbook)?;
        }

        let command = match name.as_str() {
            "sandbox" => Err("`sandbox` needs `test` or `replay` as its first argument".into()),
            "rust" => args.rust().map(Command::Rust),
            "new-lab" => args.new_lab().map(Command::NewLab),
            "grade" => args.grade().map(Box::new).map(Command::Grade),
            "merge" => args.merge().map(Command::Merge),
            "handout" => args.handout().map(Box::new).map(Command::Handout),
            _ => return Ok(Command::Help(HELP)),
        }
        .map_err(usage)?;

        for (option, _) in &args.options {
            notes::say(&format!("`cargo lab course {name}` ignores --{option}"));
        }
        Ok(command)
    }
}

fn help_for(command: &str) -> &'static str {
    match command {
        "grade" => GRADE_HELP,
        "merge" => MERGE_HELP,
        "handout" => HANDOUT_HELP,
        "new-lab" => NEW_LAB_HELP,
        "rust" => RUST_HELP,
        _ => HELP,
    }
}

fn usage_error(command: &str, error: lexopt::Error) -> Error {
    // Without a subcommand, there would be two spaces in a row.
    let help = format!("cargo lab course {command} --help").replace("  ", " ");
    let hint = match &error {
        lexopt::Error::UnexpectedOption(typed) => {
            let options = WITH_VALUE.iter().chain(&FLAGS).chain(&["help", "plain"]);
            suggestion(typed, options.map(|name| format!("--{name}")))
        }
        _ => String::new(),
    };
    Error::Usage(format!("{error}; `{help}` lists the options{hint}"))
}

/// The arguments, before a subcommand interprets them.
#[derive(Default)]
struct Args {
    subcommand: String,
    positional: Vec<OsString>,
    /// The names and values of the options that haven't been taken yet. A flag's value is empty.
    options: Vec<(String, OsString)>,
    wants_help: bool,
    syllabus: Syllabus,
    assignment: Option<Assignment>,
    route: Option<Route>,
}

type Parsed<T> = Result<T, lexopt::Error>;

impl Args {
    fn read(&mut self, arguments: &[OsString]) -> Parsed<()> {
        let mut parser = lexopt::Parser::from_args(arguments.iter().cloned());
        while let Some(argument) = parser.next()? {
            match argument {
                Long(name) if FLAGS.contains(&name) => self.options.push((name.into(), "".into())),
                Long(name) if WITH_VALUE.contains(&name) => {
                    let name = name.to_string();
                    let rest = parser.try_raw_args();
                    if rest.is_some_and(|rest| rest.peek().is_some_and(is_option)) {
                        return Err(format!("--{name} needs a value").into());
                    }
                    self.options.push((name, parser.value()?));
                }
                Long("plain") => style::set_plain(),
                Short('h') | Long("help") => self.wants_help = true,
                Value(arg) if self.subcommand.is_empty() => self.subcommand = arg.string()?,
                Value(arg) => self.positional.push(arg),
                other => return Err(other.unexpected()),
            }
        }
        Ok(())
    }

    /// If the argument after the directory names an assignment, replaces it with that assignment's
    /// lab and `--stages`.
    fn expand_assignment(&mut self, workbook: &Workbook) -> Result<(), Error> {
        self.syllabus = Syllabus::find(workbook, self.take("course").map(PathBuf::from))?;
        let Some(arg) = self.positional.get(1) else {
            return Ok(());
        };
        self.assignment = self.syllabus.get(workbook, &arg.to_string_lossy())?;
        let Some(assignment) = self.assignment.clone() else {
            return Ok(());
        };

        let has_own_choice = self.take("stages").or(self.take("route")).is_some();
        if self.positional.len() > 2 || has_own_choice {
            return Err(Error::Usage(format!(
                "the course file gives the lab and the stages of `{}`: name one assignment, \
                 without --stages or --route",
                assignment.name
            )));
        }

        self.positional[1] = assignment.lab.into();
        self.route = assignment.route;
        self.options
            .push(("stages".into(), assignment.stages.to_string().into()));
        Ok(())
    }

    /// Replaces each lab argument with the lab's exact name, and adjusts `--stages`. For example,
    /// `Vouchers` becomes `challenges --stages 3`.
    fn resolve_lab_names(&mut self, workbook: &Workbook) -> Result<(), Error> {
        let typed_stages = self.take("stages");
        let typed_stages = typed_stages.as_ref().map(|text| text.to_string_lossy());
        let typed_route = self.take("route");
        for arg in self.positional.iter_mut().skip(1) {
            let typed = arg.to_string_lossy().into_owned();
            let named = names::find(workbook, &typed)
                .map_err(|error| self.syllabus.suggest_assignments(&typed, error))?;
            *arg = named.lab.name.clone().into();
            if let Some(word) = &typed_route {
                self.route = Some(syllabus::parse_route(named.lab, &word.to_string_lossy())?);
            }
            if let Some(stages) = named.stages(typed_stages.as_deref())? {
                self.options
                    .push(("stages".into(), stages.to_string().into()));
            }
        }
        Ok(())
    }

    fn take_all(&mut self, option: &str) -> Vec<OsString> {
        self.options
            .extract_if(.., |(name, _)| name == option)
            .map(|(_, value)| value)
            .collect()
    }

    /// Removes every occurrence of `option`, and returns the last value.
    fn take(&mut self, option: &str) -> Option<OsString> {
        self.take_all(option).pop()
    }

    fn take_parsed<T>(
        &mut self,
        option: &str,
        parse: fn(&str) -> Result<T, String>,
    ) -> Parsed<Option<T>> {
        self.take(option)
            .map(|value| value.parse_with(parse))
            .transpose()
    }

    fn output(&mut self) -> Parsed<Output> {
        let reports = self
            .take_all("report")
            .into_iter()
            .map(|kind| {
                kind.parse_with(|value| match value {
                    "canvas" => Ok(ReportKind::Canvas),
                    "moodle" => Ok(ReportKind::Moodle),
                    "gradescope" => Ok(ReportKind::Gradescope),
                    "classroom50" => Ok(ReportKind::Classroom50),
                    _ => Err("choose canvas, moodle, gradescope or classroom50"),
                })
            })
            .collect::<Parsed<_>>()?;
        let dir = self.take("out");
        Ok(Output {
            is_dir_explicit: dir.is_some(),
            dir: dir.unwrap_or_default().into(),
            scale: self.take("scale").is_some(),
            title: self.take("assignment").map(ValueExt::string).transpose()?,
            reports,
        })
    }

    fn grade(&mut self) -> Parsed<Grade> {
        let Ok([submissions, lab]) = <[OsString; 2]>::try_from(self.positional.clone()) else {
            return Err(
                "`grade` needs the directory of submissions, and an assignment or a lab: `cargo \
                 lab course grade handed-in week-2`"
                    .into(),
            );
        };

        let tries = self.take_parsed("tries", |value| match value {
            "last" => Ok(Tries::Last),
            "best" => Ok(Tries::Best),
            _ => Err("choose last or best".into()),
        })?;
        let minutes = self.take_parsed("minutes", |value| {
            value.parse::<u64>().map_err(|error| error.to_string())
        })?;

        Ok(Grade {
            submissions: submissions.into(),
            syllabus: std::mem::take(&mut self.syllabus),
            new_key: self.take("new-key").is_some(),
            is_tries_explicit: tries.is_some(),
            assignment: self.assignment.clone(),
            students: self
                .take_all("student")
                .into_iter()
                .map(ValueExt::string)
                .collect::<Parsed<_>>()?,
            replace: self.take("replace").is_some(),
            groups: self.take("groups").is_some(),
            lab: lab.string()?,
            stages: self.take_parsed("stages", str::parse)?,
            route: self.route,
            output: self.output()?,
            roster: self.take("roster").map(PathBuf::from),
            seed_key: self.take("seed-key").map(PathBuf::from),
            names: self.take_parsed("names", |text| {
                Pattern::parse(text).map_err(|error| error.to_string())
            })?,
            tries: tries.unwrap_or(Tries::Last),
            shard: self
                .take_parsed("shard", Shard::parse)?
                .unwrap_or(Shard::WHOLE),
            time_limit: Duration::from_secs(
                60 * minutes.unwrap_or(DEFAULT_MINUTES).clamp(1, MAX_MINUTES),
            ),
            no_sandbox: self.take("no-sandbox").is_some(),
            switch_users: self.take("switch-users").is_some(),
            dry_run: self.take("dry-run").is_some(),
            in_handout: self.take("in-handout").is_some(),
        })
    }

    fn merge(&mut self) -> Parsed<Merge> {
        if self.positional.is_empty() {
            return Err(
                "`merge` needs the directories of the parts: `cargo lab course merge part-1 part-2`"
                    .into(),
            );
        }
        Ok(Merge {
            parts: self.positional.iter().map(PathBuf::from).collect(),
            roster: self.take("roster").map(PathBuf::from),
            new_key: self.take("new-key").is_some(),
            output: self.output()?,
        })
    }

    fn new_lab(&mut self) -> Parsed<String> {
        match self.positional.len() {
            1 => self.positional.remove(0).string(),
            _ => Err("`new-lab` needs one name: `cargo lab course new-lab vector-clocks`".into()),
        }
    }

    fn rust(&mut self) -> Parsed<String> {
        match self.positional.len() {
            1 => self.positional.remove(0).string(),
            _ => Err("`rust` needs one version: `cargo lab course rust 1.95.0`".into()),
        }
    }

    fn handout(&mut self) -> Parsed<Handout> {
        if self.positional.len() < 2 {
            return Err(
                "`handout` needs a new directory, and an assignment or labs: `cargo lab course \
                 handout ../for-students week-2`"
                    .into(),
            );
        }

        let hints = self.take_parsed("hints", |value| match value.parse() {
            Ok(hints @ 1..=3) => Ok(hints),
            _ => Err("a stage has three hints, and the book shows the first: choose 1 to 3".into()),
        })?;
        let stages = self.take_parsed("stages", str::parse)?;
        if stages.is_some() && self.positional.len() > 2 {
            return Err(
                "a stage or --stages needs one lab: for several labs, name an assignment from the \
                 course file"
                    .into(),
            );
        }

        let hunts = self.take_all("hunts");
        if self.assignment.is_some() && !hunts.is_empty() {
            return Err(
                "instead of --hunts, add `hunts = \"LAB\"` to this assignment in the course file, \
                 so that every later handout has them too"
                    .into(),
            );
        }

        let hunts = hunts.into_iter().map(ValueExt::string);
        let labs = self.positional.drain(1..).map(ValueExt::string);
        Ok(Handout {
            labs: labs.collect::<Parsed<_>>()?,
            dir: self.positional.remove(0).into(),
            stages,
            route: self.route,
            syllabus: std::mem::take(&mut self.syllabus),
            assignment: self.assignment.take(),
            hints: hints.unwrap_or(3),
            free_hints: self.take("free-hints").is_some(),
            hunts: hunts.collect::<Parsed<_>>()?,
            designs: self.take("designs").is_some(),
            yes: self.take("yes").is_some(),
        })
    }
}

impl Shard {
    pub const WHOLE: Shard = Shard { number: 1, of: 1 };

    fn parse(text: &str) -> Result<Shard, String> {
        let shard = text.split_once('/').and_then(|(number, of)| {
            Some(Shard {
                number: number.parse().ok()?,
                of: of.parse().ok()?,
            })
        });
        match shard {
            Some(shard) if (1..=shard.of).contains(&shard.number) => Ok(shard),
            _ => {
                Err("give the part and the number of parts, as in 3/20 (from 1/20 to 20/20)".into())
            }
        }
    }

    /// Returns true if `student` belongs to this shard. That only depends on the name, so the
    /// shards still fit together if the class changes between their runs.
    pub fn contains(self, student: &str) -> bool {
        let [a, b, c, d, ..] = hmac_sha256::Hash::hash(student.as_bytes());
        u32::from_be_bytes([a, b, c, d]) as usize % self.of == self.number - 1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_student_is_in_one_shard() {
        let shards: Vec<Shard> = (1..=3)
            .map(|number| Shard::parse(&format!("{number}/3")).unwrap())
            .collect();
        let mut sizes = [0; 3];
        for student in 0..300 {
            let name = format!("student {student}");
            let matching: Vec<usize> = (0..3).filter(|i| shards[*i].contains(&name)).collect();
            assert_eq!(matching.len(), 1);
            sizes[matching[0]] += 1;
        }
        assert!(sizes.iter().all(|size| *size > 70), "{sizes:?}");
        for invalid in ["0/3", "4/3", "3", "/", "1/0", "a/b", "-1/3"] {
            assert!(Shard::parse(invalid).is_err(), "{invalid}");
        }
    }
}
