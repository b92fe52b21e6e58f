//! Reads the job table.

use crate::git;
use lab_base::error::Error;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// The table's path below the repository.
pub const FILE: &str = "tests/proofs/jobs.toml";

/// The table, with one job for each value of `each`.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Table {
    /// The jobs, in the order in which they start.
    #[serde(rename = "job")]
    pub jobs: Vec<Job>,
    /// Exact versions of Rust, by name. For the name `newest`, [`Table::programs`] gets the entry
    /// `rust-newest`, and each job that needs it finds the version in `NEWEST_RUST`.
    rust: BTreeMap<String, String>,
    /// What a job can need, by name.
    pub programs: BTreeMap<String, Program>,
    /// Pattern of tests or scripts → why no step of a job starts them itself.
    pub indirect: BTreeMap<String, String>,
}

/// When a job runs.
#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Eq)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// In each run of `.ci/run`, and for each pull request.
    Quick,
    /// After a change of its subject, and each week.
    Full,
    /// Like a full job, but the gate leaves it out.
    Slow,
    /// Only in the gate, which fills in its steps. It is a part of a quick or full job.
    Gate,
    /// Only by name.
    Occasional,
}

/// One check.
#[derive(Clone, Debug, Deserialize, PartialEq, Eq)]
#[serde(deny_unknown_fields)]
pub struct Job {
    /// Its name on the command line.
    pub name: String,
    /// When it runs.
    pub kind: Kind,
    /// Whether it proves that what users stored with earlier releases still opens. Every release runs these jobs.
    #[serde(default)]
    pub protects_data: bool,
    /// What it proves.
    pub about: String,
    /// Its steps. Each is a program and its arguments, separated by white space.
    pub run: Vec<String>,
    /// The values of `{}` in a row that stands for several jobs.
    #[serde(default)]
    each: Vec<String>,
    /// The name of such a row without its `-{}`. On the command line, it means all jobs of the row.
    #[serde(skip)]
    pub family: Option<String>,
    /// Variables for its steps. `{target}` stands for cargo's target folder, and `{NEWEST_RUST}` or
    /// `{OLDEST_RUST}` for a version that the job needs.
    #[serde(default)]
    pub env: BTreeMap<String, String>,
    /// Patterns of the files that it is about. A change of one of these selects it.
    #[serde(default)]
    pub subject: Vec<String>,
    /// Folders in cargo's target folder that only this job uses. They are deleted when it has passed.
    #[serde(default)]
    pub scratch: Vec<String>,
    /// Keys of [`Table::programs`].
    #[serde(default)]
    pub needs: Vec<String>,
    /// Jobs with the same lock work in the same folder, so only one of them runs at a time.
    pub lock: Option<String>,
    /// Whether it tests a clone of the last commit, and not the working tree.
    #[serde(default)]
    pub clones: bool,
    /// Whether it runs with a low priority, so that other jobs' clients and browsers do not time out.
    #[serde(default)]
    pub nice: bool,
}

/// Something that must be installed.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Program {
    /// A line of shell that succeeds if it is installed. Without one, its name is looked up in `PATH`.
    pub probe: Option<String>,
    /// Its Debian packages.
    pub apt: Option<String>,
    /// A line of shell that installs it without root. If there are Debian packages too, it's for
    /// the systems where they're too old.
    pub install: Option<String>,
}

impl Program {
    fn toolchain(version: &str) -> Program {
        // Unlike `cargo +VERSION`, `rustup run` never starts a download.
        let cargo = format!("rustup run {version} cargo");
        Program {
            probe: Some(format!("{cargo} fmt --version && {cargo} clippy --version")),
            apt: None,
            install: Some(format!(
                "rustup toolchain install {version} --no-self-update --profile minimal \
                 --component rustfmt,clippy"
            )),
        }
    }
}

impl Table {
    /// The table of the repository at `root`.
    pub fn read(root: &Path) -> Result<Table, Error> {
        let path = root.join(FILE);
        let text = fs::read_to_string(&path).map_err(Error::file("read", &path))?;
        Table::parse(&text).map_err(|why| Error::Usage(format!("{FILE}: {why}")))
    }

    /// The table as of `commit`. It's empty if git doesn't have it, or if it can't be parsed.
    pub fn at(root: &Path, commit: &str) -> Table {
        let text = git::content(root, commit, FILE).unwrap_or_default();
        Table::parse(&String::from_utf8_lossy(&text)).unwrap_or_default()
    }

    /// The table in `text`, or what is wrong with it.
    pub fn parse(text: &str) -> Result<Table, String> {
        let mut table: Table = toml::from_str(text).map_err(|error| error.to_string())?;
        for (name, version) in &table.rust {
            let toolchain = Program::toolchain(version);
            table.programs.insert(format!("rust-{name}"), toolchain);
        }

        let rows = std::mem::take(&mut table.jobs);
        for mut job in rows.iter().flat_map(Job::instances) {
            job.fill_in_rust(&table.rust);
            let name = job.name.clone();
            table
                .add(job)
                .map_err(|why| format!("the job `{name}` {why}"))?;
        }
        Ok(table)
    }

    /// The job of this name.
    pub fn job(&self, name: &str) -> Option<&Job> {
        self.jobs.iter().find(|job| job.name == name)
    }

    fn add(&mut self, job: Job) -> Result<(), String> {
        if self.job(&job.name).is_some() {
            return Err("is declared twice".into());
        }
        if job.run.is_empty() || job.run.iter().any(|step| step.trim().is_empty()) {
            return Err("has nothing to run".into());
        }
        if job
            .run
            .iter()
            .any(|step| step.contains(['"', '\'', '$', '|', '&', ';', '<', '>']))
        {
            return Err("has a step that needs a shell: put that step into a script".into());
        }
        if let Some(name) = job
            .needs
            .iter()
            .find(|name| !self.programs.contains_key(*name))
        {
            return Err(format!("needs `{name}`, which is not in [programs]"));
        }
        let is_name = |it: &String| Path::new(it).file_name() == Some(it.as_ref());
        if !job.scratch.iter().all(is_name) {
            return Err("has a `scratch` that is not the plain name of a folder".into());
        }
        self.jobs.push(job);
        Ok(())
    }
}

impl Job {
    /// Whether the file at `path` is in its subject.
    pub fn is_about(&self, path: &str) -> bool {
        self.subject.iter().any(|pattern| matches(pattern, path))
    }

    /// Puts the versions that the job needs into its variables. That makes them part of its row, so
    /// raising a version selects the job and voids its pass.
    fn fill_in_rust(&mut self, versions: &BTreeMap<String, String>) {
        for (name, version) in versions {
            if self.needs.contains(&format!("rust-{name}")) {
                let variable = format!("{}_RUST", name.to_uppercase());
                for value in self.env.values_mut() {
                    *value = value.replace(&format!("{{{variable}}}"), version);
                }
                self.env.insert(variable, version.clone());
            }
        }
    }

    /// The jobs that this row stands for.
    fn instances(&self) -> Vec<Job> {
        if self.each.is_empty() {
            return vec![self.clone()];
        }
        let instance = |value: &String| {
            let fill = |text: &String| text.replace("{}", value);
            Job {
                name: fill(&self.name),
                run: self.run.iter().map(fill).collect(),
                subject: self.subject.iter().map(fill).collect(),
                needs: self.needs.iter().map(fill).collect(),
                scratch: self.scratch.iter().map(fill).collect(),
                family: self.name.strip_suffix("-{}").map(String::from),
                each: Vec::new(),
                ..self.clone()
            }
        };
        self.each.iter().map(instance).collect()
    }
}

/// Whether `text` fits a pattern in which `*` stands for any text, also for one with `/`.
pub fn matches(pattern: &str, text: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('*') else {
        return pattern == text;
    };
    text.strip_prefix(start).is_some_and(|text| {
        let mut ends = (0..=text.len()).rev().filter_map(|at| text.get(at..));
        ends.any(|end| matches(rest, end))
    })
}
