//! The program behind `cargo jobs`: chooses jobs, and runs or lists them.

mod args;
mod report;

use args::{Action, Args};
use lab::error::{self, Error};
use lab::style::put;
use lab_jobs::inputs::{self, Changes, Dependence};
use lab_jobs::machine::Machine;
use lab_jobs::run::{Runner, Verdict};
use lab_jobs::table::{Job, Kind, Table, matches};
use lab_jobs::{git, schedule};
use report::Ended;
use std::collections::BTreeSet;
use std::path::Path;
use std::process::ExitCode;
use std::time::Instant;

fn main() -> ExitCode {
    let args = Args::parse().map_err(|why| Error::Usage(format!("{why}. See `cargo jobs --help`")));
    error::exit_code(args.and_then(|args| execute(&args)))
}

fn execute(args: &Args) -> Result<u8, Error> {
    let root = git::root()?;
    let table = Table::read(&root)?;
    let machine = Machine::new(&root)?;
    let chosen = choose(args, &root, &table)?;
    let jobs: Vec<&Job> = chosen.iter().map(|(job, _)| *job).collect();
    match args.action {
        Action::Run => return run(args, &table, &machine, &jobs),
        Action::Help => put(args::HELP),
        Action::Names => jobs.iter().for_each(|job| put(&format!("{}\n", job.name))),
        Action::Missing => print_missing(&table, &machine, &jobs),
        Action::List => {
            for (job, note) in &chosen {
                let kind = format!("{:?}", job.kind).to_lowercase();
                put(&format!("{:<26} {kind:<10} {note}\n", job.name));
                if let Some(complaint) = machine.complaint(&table, job) {
                    put(&format!("    {complaint}\n"));
                }
            }
        }
        Action::Inputs => {
            for path in git::files(&root)? {
                if jobs
                    .iter()
                    .any(|job| inputs::dependence(&table, job, &path) != Dependence::Nothing)
                {
                    put(&format!("{path}\n"));
                }
            }
        }
    }
    Ok(error::GOOD)
}

/// The chosen jobs in the table's order, each with its note for `--list`.
fn choose<'t>(args: &Args, root: &Path, table: &'t Table) -> Result<Vec<(&'t Job, String)>, Error> {
    for name in &args.names {
        if !table.jobs.iter().any(|job| matches(name, &job.name)) {
            return Err(Error::Usage(format!(
                "there is no job `{name}`. `cargo jobs --list` lists all"
            )));
        }
    }
    let mut kinds = args.kinds.clone();
    let mut changes = None;
    if let Some(revision) = &args.since {
        match git::merge_base(root, revision) {
            Ok(base) => changes = Some(Changes::since(root, &base)?),
            Err(why) => {
                eprintln!("{why}\nWithout a base, every quick and full job counts as affected.");
                kinds.extend([Kind::Quick, Kind::Full]);
            }
        }
    }
    let note = |job: &Job| {
        let is_named = args.names.iter().any(|name| matches(name, &job.name));
        if is_named || kinds.contains(&job.kind) || !args.has_choice() {
            Some(job.about.clone())
        } else if job.kind == Kind::Occasional {
            None
        } else {
            changes.as_ref()?.reason_for(table, job)
        }
    };
    Ok(table
        .jobs
        .iter()
        .filter_map(|job| Some((job, note(job)?)))
        .collect())
}

fn print_missing(table: &Table, machine: &Machine, jobs: &[&Job]) {
    let names: BTreeSet<&str> = jobs
        .iter()
        .flat_map(|job| machine.missing(table, job))
        .collect();
    for name in names {
        let program = &table.programs[name];
        if let Some(packages) = &program.apt {
            put(&format!("apt {packages}\n"));
        }
        if let Some(line) = &program.install {
            put(&format!("sh {line}\n"));
        }
    }
}

fn run(args: &Args, table: &Table, machine: &Machine, jobs: &[&Job]) -> Result<u8, Error> {
    let runner = Runner::new(table, machine)?;
    // Said first, so that the user can install a program before its job's turn.
    for job in jobs {
        if let Some(complaint) = machine.complaint(table, job) {
            put(&format!("note     {:<26} {complaint}\n", job.name));
        }
    }
    let start = Instant::now();
    let ended = schedule::run_all(jobs, args.parallel, |job| run_one(args, &runner, job));
    Ok(report::summarize(&ended, start.elapsed().as_secs()))
}

fn run_one<'j>(args: &Args, runner: &Runner<'_>, job: &'j Job) -> Ended<'j> {
    let start = Instant::now();
    let mut log = None;
    let verdict = runner.run(job, args.fresh, || {
        let path = log.insert(runner.log(job));
        put(&format!("started  {:<26} {}\n", job.name, path.display()));
    });
    let ended = Ended {
        name: &job.name,
        verdict: verdict.unwrap_or_else(|error| Verdict::Failed(error.to_string())),
        seconds: start.elapsed().as_secs(),
        log,
    };
    if args.verbose {
        put(&format!(
            "\n=== {}\n{}{}",
            job.name,
            ended.output(),
            ended.line()
        ));
    } else {
        put(&ended.line());
    }
    ended
}
