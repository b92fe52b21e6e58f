//! The program behind `cargo jobs`: chooses jobs, and runs or lists them.

mod args;
mod choice;
mod report;

use args::Args;
use clap::Parser;
use lab_base::error::{self, Error};
use lab_base::style::put;
use lab_jobs::machine::Machine;
use lab_jobs::passes::{Passes, Tested};
use lab_jobs::run::{Runner, Verdict};
use lab_jobs::table::{Job, Table};
use lab_jobs::{git, schedule};
use report::Ended;
use std::collections::BTreeSet;
use std::process::ExitCode;
use std::time::{Duration, Instant};

fn main() -> ExitCode {
    error::exit_code(execute(&Args::parse()))
}

fn execute(args: &Args) -> Result<u8, Error> {
    let root = git::root()?;
    let table = Table::read(&root)?;
    let machine = Machine::new(&root)?;
    let choice = choice::choose(args, &table, &machine)?;
    let passes = Passes::open(&machine)?;
    let jobs: Vec<&Job> = choice.jobs.iter().map(|(job, _)| job).collect();
    let mut code = error::GOOD;
    if args.print_names {
        for job in &jobs {
            put(&format!("{}\n", job.name));
        }
        return Ok(code);
    } else if args.missing {
        print_missing(&table, &machine, &jobs);
        return Ok(code);
    } else if args.inputs {
        for path in git::files(&root)? {
            if jobs.iter().any(|job| job.is_about(&path)) {
                put(&format!("{path}\n"));
            }
        }
        return Ok(code);
    } else if args.list {
        print_list(&table, &machine, &passes, &choice.jobs);
    } else if args.has_choice() {
        code = run(args, &table, &machine, &passes, &jobs)?;
    } else {
        return Err(Error::Usage(
            "choose the jobs, for example with `--since main`. See `cargo jobs --help`".into(),
        ));
    }

    if args.gate
        && let Some(base) = &args.since
    {
        let left = choice.left_for_later;
        put(&format!(
            "jobs left for `cargo jobs --since {base}`: {left}\n"
        ));
    }
    Ok(code)
}

fn print_list(table: &Table, machine: &Machine, passes: &Passes, chosen: &[(Job, String)]) {
    for (job, note) in chosen {
        let kind = format!("{:?}", job.kind).to_lowercase();
        let last = passes.last(job);
        let time = last.map_or("-".into(), |pass| format!("{} s", pass.seconds));
        put(&format!("{:<28} {kind:<10} {time:>6}  {note}\n", job.name));
        if let Some(complaint) = machine.complaint(table, job) {
            put(&format!("    {complaint}\n"));
        }
        if let Some(commit) = passes.find(job) {
            put(&format!("    {}\n", report::passed_at(&commit)));
        }
    }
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

fn run(
    args: &Args,
    table: &Table,
    machine: &Machine,
    passes: &Passes,
    jobs: &[&Job],
) -> Result<u8, Error> {
    let runner = Runner::new(
        table,
        machine,
        passes,
        args.timeout.map(Duration::from_secs),
    )?;
    if let Tested::Other(why) = &passes.tested {
        if args.release {
            return Err(Error::Environment(format!(
                "{why}. A release needs a commit without further changes or settings"
            )));
        }
        put(&format!("note     {why}, so no pass is recorded\n"));
    }
    // Said first, so that the user can install a program before its job's turn.
    for job in jobs {
        if let Some(complaint) = machine.complaint(table, job) {
            put(&format!("note     {:<28} {complaint}\n", job.name));
        }
    }
    let start = Instant::now();
    let ended = schedule::run_all(jobs, args.parallel.get(), |job| run_one(args, &runner, job));
    Ok(report::summarize(&ended, start.elapsed().as_secs()))
}

fn run_one<'j>(args: &Args, runner: &Runner<'_>, job: &'j Job) -> Ended<'j> {
    let start = Instant::now();
    let mut log = None;
    let verdict = runner.run(job, args.fresh, || {
        let path = log.insert(runner.log(job));
        put(&format!("started  {:<28} {}\n", job.name, path.display()));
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
