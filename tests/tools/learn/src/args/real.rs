//! The arguments of `real` and `shop`, the commands that start real processes.

use super::{BookOptions, require_lab};
use crate::exercises;
use lab::command_line::CommandLine;
use lab::error::Error;

/// The options of `real` that only a [`Cluster`] understands.
const CLUSTER_OPTIONS: [&str; 4] = ["check", "port", "no-open", "own-raft"];

/// The labs whose exercise can also run on our solution.
const LABS_WITH_SOLUTION: [&str; 2] = ["capstone", "raft"];

const DEFAULT_LOAD_SECS: u64 = 30;
/// A longer load could fill the cluster's history of operations.
const MAX_LOAD_SECS: u64 = 240;

/// The arguments of `real` for a lab that doesn't run as a [`Cluster`].
pub struct Real {
    pub lab: String,
    pub solution: bool,
    /// The options to pass on to the exercise. Most labs only take `--yes`.
    pub options: Vec<String>,
}

impl Real {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        line.at_most(1)?;
        let lab = require_lab(line, "lock")?;

        let takes_solution = LABS_WITH_SOLUTION.contains(&lab.as_str());
        let is_forwarded = |(name, _): &&(&str, &str)| {
            *name == "yes"
                || (takes_solution && *name == "solution")
                || (lab == "capstone" && !CLUSTER_OPTIONS.contains(name))
        };
        let mut options = Vec::new();
        for (name, _) in line.command.options.iter().filter(is_forwarded) {
            match line.text(name) {
                // These are flags, so they have no value to pass on.
                Some(_) if matches!(*name, "solution" | "ours" | "yes") => {
                    options.push(format!("--{name}"));
                }
                Some(value) => options.extend([format!("--{name}"), value]),
                None => {}
            }
        }

        Ok(Real {
            solution: takes_solution && line.flag("solution"),
            lab,
            options,
        })
    }
}

pub struct Shop {
    pub solution: bool,
    /// The labs whose servers run the learner's code.
    pub mine: Vec<String>,
    pub page: BookOptions,
}

impl Shop {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        let names_labs = !line.words.is_empty();
        if line.flag("mine") != names_labs {
            return Err(Error::Usage(
                "to use your own servers, pass --mine followed by their labs, as in \
                 `cargo lab shop --mine lock raft`"
                    .into(),
            ));
        }
        Ok(Shop {
            solution: line.flag("solution"),
            mine: line.words.clone(),
            page: BookOptions::parse(line)?,
        })
    }
}

/// The arguments of `real challenges` and `real shards`.
pub struct Cluster {
    pub lab: String,
    pub own_raft: bool,
    pub stage: Option<String>,
    pub solution: bool,
    /// Inject faults and print a result, instead of serving the page.
    pub check: bool,
    /// How long the load runs with `--check`.
    pub seconds: u64,
    pub seed: Option<u64>,
    pub page: BookOptions,
}

impl Cluster {
    pub fn parse(line: &CommandLine) -> Result<Self, Error> {
        let lab = require_lab(line, exercises::CHALLENGES)?;
        let is_shards = lab == exercises::SHARDS;
        line.at_most(if is_shards { 1 } else { 2 })?;

        let check = line.flag("check");
        let seconds = if check {
            parse_load_secs(line)?
        } else {
            DEFAULT_LOAD_SECS
        };

        Ok(Cluster {
            lab,
            own_raft: is_shards && line.flag("own-raft"),
            stage: line.word(1),
            solution: line.flag("solution"),
            check,
            seconds,
            seed: line.number("seed"),
            page: BookOptions::parse(line)?,
        })
    }
}

fn parse_load_secs(line: &CommandLine) -> Result<u64, Error> {
    match line.text("seconds").map(|text| text.parse()) {
        None => Ok(DEFAULT_LOAD_SECS),
        Some(Ok(seconds @ 1..=MAX_LOAD_SECS)) => Ok(seconds),
        Some(_) => Err(Error::Usage(format!(
            "--seconds needs a whole number from 1 to {MAX_LOAD_SECS}"
        ))),
    }
}
