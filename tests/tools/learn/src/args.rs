//! The arguments of each command for learners.
//!
//! Most commands have a type here, whose `parse` function is passed to [`CommandLine::read`]. That
//! warns about any option that `parse` didn't read, so only read an option where it has an effect.
//! The options are documented in [`lab::commands`].

mod exact;
mod real;

pub use exact::with_exact_names;
pub use real::{Cluster, Real, Shop};

use lab::command_line::CommandLine;
use lab::error::Error;
use lab_core::report::grade::Format;
use lab_core::run::testing::{Filter, Settings};
use std::path::PathBuf;

/// Parses a command that doesn't take any arguments.
pub fn nothing(line: &CommandLine) -> Result<(), Error> {
    line.at_most(0)
}

/// Returns the first argument. If it's missing, the error shows the command with these `example`
/// arguments.
fn require_lab(line: &CommandLine, example: &str) -> Result<String, Error> {
    let name = line.command.name;
    let title = line.command.title();
    let and_stage = if line.command.words.contains("STAGE") {
        " and an optional stage"
    } else {
        ""
    };
    line.word(0).ok_or_else(|| {
        Error::Usage(format!(
            "`{name}` takes a lab{and_stage}, as in `{title} {example}`"
        ))
    })
}

/// Which port to try first for a web page, and whether we may open it in a browser.
#[derive(Clone, Copy)]
pub struct BookOptions {
    pub port: Option<u16>,
    pub may_open: bool,
}

impl BookOptions {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        Ok(BookOptions {
            port: line.number("port"),
            may_open: !line.flag("no-open"),
        })
    }
}

/// Selects which runs of a random test to simulate.
#[derive(Default, PartialEq)]
pub struct RunOptions {
    pub seeds: Option<u64>,
    pub seed: Option<u64>,
    /// The only faults to inject, in the form that a failure prints them.
    pub keep: Option<String>,
    pub schedule: Option<PathBuf>,
}

impl RunOptions {
    fn parse(line: &CommandLine) -> Self {
        RunOptions {
            seeds: line.number("seeds"),
            seed: line.number("seed"),
            keep: line.text("keep"),
            schedule: line.path("schedule"),
        }
    }

    /// Returns true if the options say which runs to try. `--keep` alone doesn't.
    pub fn chooses_runs(&self) -> bool {
        self.seeds.is_some() || self.seed.is_some() || self.schedule.is_some()
    }

    /// Prints a note if there's a `--keep` without a `--seed`. Only call this for graded tests,
    /// because a test from `replay --save` has its own seed, which `--keep` applies to.
    pub fn note_unused_keep(&self) {
        if self.keep.is_some() && self.seed.is_none() {
            lab::notes::say("--keep only selects faults if you also pass the run's --seed");
        }
    }

    /// Returns the settings for running `test`, or all tests if it's `None`.
    pub fn settings(&self, test: Option<String>) -> Settings {
        // Tests run in another directory.
        let absolute = |file: &PathBuf| std::path::absolute(file).unwrap_or_else(|_| file.clone());
        Settings {
            seeds: self.seeds,
            seed: self.seed,
            keep: self.keep.clone(),
            schedule: self.schedule.as_ref().map(absolute),
            filter: test.map_or(Filter::All, Filter::Named),
            ..Settings::default()
        }
    }
}

pub struct Test {
    /// `[LAB [STAGE [TEST]]]`
    pub words: Vec<String>,
    /// Run the learner's own tests instead of the graded ones.
    pub mine: bool,
    /// How long to search with new seeds after a pass.
    pub seconds: Option<u64>,
    pub run: RunOptions,
}

impl Test {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        let words = line.words.clone();
        if line.flag("mine") {
            line.at_most(1)?;
            return Ok(Test {
                words,
                mine: true,
                seconds: None,
                run: RunOptions::default(),
            });
        }

        line.at_most(3)?;
        let run = RunOptions::parse(line);
        let seconds = parse_seconds(line)?;
        if seconds.is_some() && run.chooses_runs() {
            return Err(Error::Usage(
                "--seconds picks its own seeds, so you can't combine it with --seeds, --seed or \
                 --schedule"
                    .into(),
            ));
        }

        Ok(Test {
            words,
            mine: false,
            seconds,
            run,
        })
    }
}

fn parse_seconds(line: &CommandLine) -> Result<Option<u64>, Error> {
    let Some(text) = line.text("seconds") else {
        return Ok(None);
    };
    text.parse()
        .map(Some)
        .map_err(|_| Error::Usage(format!("--seconds takes a whole number, not `{text}`")))
}

pub struct List {
    pub lab: Option<String>,
}

impl List {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        line.at_most(1)?;
        Ok(List { lab: line.word(0) })
    }
}

pub struct Goto {
    pub lab: String,
    pub stage: Option<String>,
}

impl Goto {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        line.at_most(2)?;
        Ok(Goto {
            lab: require_lab(line, "lock 3")?,
            stage: line.word(1),
        })
    }
}

pub struct Route {
    pub lab: String,
    /// `None` only shows the current route.
    pub route: Option<lab::route::Route>,
}

impl Route {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        line.at_most(2)?;
        let route = line.word(1).map(|word| word.parse()).transpose();
        Ok(Route {
            lab: require_lab(line, "raft whole")?,
            route: route.map_err(Error::Usage)?,
        })
    }
}

pub struct Hint {
    /// The lab and the stage, or `None` for the current stage.
    pub stage: Option<(String, String)>,
    pub format: Format,
    pub yes: bool,
}

impl Hint {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        line.at_most(2)?;
        if line.words.len() == 1 {
            return Err(Error::Usage(
                "`hint` takes a lab and a stage, as in `cargo lab hint lock 3`. Leave out both for \
                 the current stage".into(),
            ));
        }
        let format = Format::from_command_line(line)?;
        if format == Format::Junit {
            return Err(Error::Usage(
                "`hint` doesn't support the junit format: use text or json".into(),
            ));
        }

        Ok(Hint {
            stage: line.word(0).zip(line.word(1)),
            format,
            yes: line.flag("yes"),
        })
    }
}

pub struct Hunt {
    /// The hunt to start, or the lab whose hunts are listed.
    pub word: Option<String>,
    pub yes: bool,
    pub book: BookOptions,
}

impl Hunt {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        line.at_most(1)?;
        Ok(Hunt {
            word: line.word(0),
            yes: line.flag("yes"),
            book: BookOptions::parse(line)?,
        })
    }
}

pub struct Short {
    pub leave: bool,
    pub yes: bool,
}

impl Short {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        line.at_most(0)?;
        Ok(Short {
            leave: line.flag("leave"),
            yes: line.flag("yes"),
        })
    }
}

/// Selects which steps of a run the terminal shows.
#[derive(Default)]
pub struct StepFilter {
    /// Don't collapse any steps.
    pub whole: bool,
    /// Only show the steps that mention this text.
    pub only: Option<String>,
    /// Only show this step, and the nodes' fields after it.
    pub at: Option<usize>,
}

#[derive(Default)]
pub struct Replay {
    pub lab: Option<String>,
    pub test: Option<String>,
    pub run: RunOptions,
    pub steps: StepFilter,
    /// The number of the fault to leave out.
    pub without: Option<usize>,
    /// The step after which the learner takes over the run.
    pub from: Option<usize>,
    /// The events that the learner has chosen since then.
    pub choices: Vec<usize>,
    /// Save the run as a test with this name.
    pub save: Option<String>,
    /// Don't print the run, because the replay page will show it.
    pub is_quiet: bool,
    /// Set if `--open` asks for the replay page.
    pub open: Option<BookOptions>,
}

impl Replay {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        line.at_most(2)?;
        let open = line
            .flag("open")
            .then(|| BookOptions::parse(line))
            .transpose()?;
        let from = line.number("from");
        let without = line.number("without");
        let save = line.text("save");

        let choices = parse_choices(&line.text("choose").unwrap_or_default())?;
        if from.is_none() && !choices.is_empty() {
            return Err(Error::Usage("--choose needs --from STEP".into()));
        }
        if from.is_some() && save.is_some() {
            return Err(Error::Usage(
                "--save only records a seed and its faults, so it can't save the choices you make \
                 with --from"
                    .into(),
            ));
        }

        Ok(Replay {
            lab: line.word(0),
            test: line.word(1),
            run: RunOptions::parse(line),
            steps: StepFilter {
                whole: line.flag("whole"),
                only: line.text("only"),
                at: line.number("at"),
            },
            without,
            from,
            choices,
            save,
            is_quiet: false,
            open,
        })
    }
}

fn parse_choices(text: &str) -> Result<Vec<usize>, Error> {
    text.split([',', ' '])
        .filter(|number| !number.is_empty())
        .map(str::parse)
        .collect::<Result<_, _>>()
        .map_err(|_| Error::Usage(format!("--choose takes numbers such as 4,12, not `{text}`")))
}

pub struct Explore {
    pub lab: Option<String>,
    /// `last`, or the name of a run.
    pub from: Option<String>,
    pub schedule: Option<PathBuf>,
    pub format: Format,
    pub book: BookOptions,
}

impl Explore {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        line.at_most(2)?;
        let from = line.word(1);
        Ok(Explore {
            lab: line.word(0),
            schedule: if from.is_none() {
                line.path("schedule")
            } else {
                None
            },
            from,
            format: Format::from_command_line(line)?,
            book: BookOptions::parse(line)?,
        })
    }
}

/// The arguments of `diff`, `solution` and `reset`, which select a part of a lab.
pub struct Part {
    pub command: &'static str,
    pub lab: String,
    /// The number of a stage, or of one of its tasks.
    pub stage: Option<String>,
    pub stages: Option<String>,
    pub task: Option<String>,
    pub yes: bool,
}

impl Part {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        line.at_most(2)?;
        Ok(Part {
            command: line.command.name,
            lab: require_lab(line, "lock 2")?,
            stage: line.word(1),
            stages: line.text("stages"),
            task: line.text("task"),
            yes: line.flag("yes"),
        })
    }
}

pub enum Reset {
    /// Restore only the generated files of the lab with this name.
    Manifest(String),
    Code(Part),
}

impl Reset {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        if !line.flag("manifest") {
            return Part::parse(line).map(Reset::Code);
        }
        line.at_most(1)?;
        require_lab(line, "lock 2").map(Reset::Manifest)
    }
}

pub struct Bench {
    pub lab: String,
    pub filter: Option<String>,
}

impl Bench {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        line.at_most(2)?;
        Ok(Bench {
            lab: require_lab(line, "cache")?,
            filter: line.word(1),
        })
    }
}

pub struct Doctor {
    pub port: Option<u16>,
}

impl Doctor {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        line.at_most(0)?;
        Ok(Doctor {
            port: line.number("port"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_must_be_a_whole_number() {
        let parse = |value: &str| {
            let line = CommandLine::parse(["test", "--seconds", value].map(Into::into))?;
            Test::parse(&line).map(|args| args.seconds)
        };
        assert_eq!(parse("300").unwrap(), Some(300));
        for value in ["5m", "1.5", "-1"] {
            assert!(matches!(parse(value), Err(Error::Usage(_))), "{value}");
        }
    }
}
