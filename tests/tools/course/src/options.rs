//! What each subcommand of `cargo lab course` is asked to do, once the assignments and labs in its
//! [`args`] have been looked up.

use crate::args;
use crate::submissions::pattern::Pattern;
use crate::submissions::selection::{Decision, Tries};
use crate::syllabus::{self, Assignment, Syllabus};
use lab_base::error::Error;
use lab_core::names;
use lab_core::workbook::Workbook;
use lab_core::workbook::stage_set::StageSet;
use lab_source::route::Route;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

/// The options of `course grade`.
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
    pub settle: Option<Decision>,
    pub replace: bool,
    pub groups: bool,
}

/// The options of `course merge`.
pub struct Merge {
    pub parts: Vec<PathBuf>,
    pub roster: Option<PathBuf>,
    pub new_key: bool,
    pub output: Output,
}

/// The options of `course handout`.
pub struct Handout {
    pub dir: PathBuf,
    pub syllabus: Syllabus,
    /// `None` if the command names labs.
    pub assignment: Option<Assignment>,
    pub labs: Vec<String>,
    pub stages: Option<StageSet>,
    /// The route of each of `labs` in which students can't choose.
    pub routes: BTreeMap<String, Route>,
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
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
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

/// What an assignment, or a list of labs, stands for.
struct Work {
    syllabus: Syllabus,
    assignment: Option<Assignment>,
    labs: Vec<String>,
    stages: Option<StageSet>,
    routes: BTreeMap<String, Route>,
}

impl Work {
    /// Looks up `words`, of which there's at least one. For example, `Vouchers` is stage 3 of
    /// `challenges`.
    fn find(workbook: &Workbook, words: &[String], args: args::Assigned) -> Result<Work, Error> {
        let syllabus = Syllabus::find(workbook, args.course)?;
        let mut work = Work {
            assignment: syllabus.get(workbook, &words[0])?,
            syllabus,
            labs: Vec::new(),
            stages: None,
            routes: BTreeMap::new(),
        };

        if let Some(assignment) = &work.assignment {
            if words.len() > 1 || args.stages.is_some() || args.route.is_some() {
                return Err(Error::Usage(format!(
                    "the course file gives the lab and the stages of `{}`: name one assignment, \
                     without --stages or --route",
                    assignment.name
                )));
            }
            let named = names::find(workbook, &assignment.lab)?;
            work.labs.push(named.lab.name.clone());
            work.stages = named.stages(Some(&assignment.stages.to_string()))?;
            if let Some(route) = assignment.route {
                work.routes.insert(named.lab.name.clone(), route);
            }
            return Ok(work);
        }

        for word in words {
            let named = names::find(workbook, word)
                .map_err(|error| work.syllabus.suggest_assignments(word, error))?;
            work.labs.push(named.lab.name.clone());
            work.stages = named.stages(args.stages.as_deref())?.or(work.stages);
            let route = match &args.route {
                Some(word) => Some(syllabus::parse_route(named.lab, word)?),
                None => work
                    .syllabus
                    .route(workbook, named.lab, work.stages.as_ref())?,
            };
            if let Some(route) = route {
                work.routes.insert(named.lab.name.clone(), route);
            }
        }
        Ok(work)
    }
}

impl Grade {
    pub fn new(workbook: &Workbook, args: args::Grade) -> Result<Grade, Error> {
        let mut work = Work::find(workbook, &[args.assignment], args.assigned)?;
        Ok(Grade {
            submissions: args.folder,
            syllabus: work.syllabus,
            assignment: work.assignment,
            lab: work.labs.remove(0),
            stages: work.stages,
            route: work.routes.into_values().next(),
            output: args.output.into(),
            roster: args.roster,
            seed_key: args.seed_key,
            new_key: args.new_key,
            names: args.names,
            tries: args.tries.unwrap_or(Tries::Last),
            is_tries_explicit: args.tries.is_some(),
            shard: args.shard.unwrap_or(Shard::WHOLE),
            time_limit: Duration::from_secs(60 * args.minutes),
            no_sandbox: args.no_sandbox,
            switch_users: args.switch_users,
            dry_run: args.dry_run,
            in_handout: args.in_handout,
            students: args.student,
            settle: args.settle,
            replace: args.replace,
            groups: args.groups,
        })
    }

    /// Returns true if `--replace` applies to the whole class, and not only to named students.
    pub fn replaces_all(&self) -> bool {
        self.replace && self.students.is_empty()
    }
}

impl Handout {
    pub fn new(workbook: &Workbook, args: args::Handout) -> Result<Handout, Error> {
        let work = Work::find(workbook, &args.words, args.assigned)?;
        if work.stages.is_some() && work.labs.len() > 1 {
            return Err(Error::Usage(
                "a stage or --stages needs one lab: for several labs, name an assignment from the \
                 course file"
                    .into(),
            ));
        }
        if work.assignment.is_some() && !args.hunts.is_empty() {
            return Err(Error::Usage(
                "instead of --hunts, add `hunts = \"LAB\"` to this assignment in the course file, \
                 so that every later handout has them too"
                    .into(),
            ));
        }

        Ok(Handout {
            dir: args.folder,
            syllabus: work.syllabus,
            assignment: work.assignment,
            labs: work.labs,
            stages: work.stages,
            routes: work.routes,
            hints: args.hints,
            free_hints: args.free_hints,
            designs: args.designs,
            hunts: args.hunts,
            yes: args.yes,
        })
    }
}

impl From<args::Merge> for Merge {
    fn from(args: args::Merge) -> Merge {
        Merge {
            parts: args.parts,
            roster: args.roster,
            new_key: args.new_key,
            output: args.output.into(),
        }
    }
}

impl From<args::Output> for Output {
    fn from(args: args::Output) -> Output {
        Output {
            is_dir_explicit: args.out.is_some(),
            dir: args.out.unwrap_or_default(),
            scale: args.scale,
            reports: args.report,
            title: args.title,
        }
    }
}

impl Shard {
    pub const WHOLE: Shard = Shard { number: 1, of: 1 };

    pub fn parse(text: &str) -> Result<Shard, String> {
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
