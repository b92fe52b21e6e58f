//! The jobs that a command line chooses.

use crate::args::Args;
use lab_base::error::Error;
use lab_jobs::changes::Changes;
use lab_jobs::machine::Machine;
use lab_jobs::table::{Job, Kind, Table, matches};
use lab_jobs::{gate, git};

#[derive(Default)]
pub struct Choice {
    /// The chosen jobs in the table's order, each with its note for `--list`.
    pub jobs: Vec<(Job, String)>,
    /// The number of jobs that `--since` would choose, and that the gate leaves out.
    pub left_for_later: usize,
}

pub fn choose(args: &Args, table: &Table, machine: &Machine) -> Result<Choice, Error> {
    for name in &args.names {
        check_name(table, name)?;
    }
    let mut kinds = args.kinds();
    let mut changes = None;
    if let Some(revision) = &args.since {
        match git::merge_base(&machine.root, revision) {
            Ok(base) => changes = Some(Changes::since(&machine.root, &base)?),
            Err(why) if args.gate => return Err(Error::Usage(why.to_string())),
            Err(why) => {
                eprintln!("{why}\nWithout a base, every quick and full job is chosen.");
                kinds.extend([Kind::Quick, Kind::Full]);
            }
        }
    }

    let mut choice = Choice::default();
    for job in &table.jobs {
        let is_named = args.names.iter().any(|name| names(name, job));
        let is_for_release = args.release && (job.kind == Kind::Quick || job.protects_data);
        if is_named || is_for_release || kinds.contains(&job.kind) || !args.has_choice() {
            choice.jobs.push((job.clone(), job.about.clone()));
        } else if let Some(changes) = &changes {
            let reason = reason_in_pull_request(changes, job);
            if !args.gate {
                choice.jobs.extend(reason.map(|why| (job.clone(), why)));
            } else if let Some(selected) = gate::select(machine, changes, job)? {
                choice.jobs.push(selected);
            } else if reason.is_some() {
                choice.left_for_later += 1;
            }
        }
    }
    Ok(choice)
}

/// Why a pull request with these changes runs the job, if it does.
fn reason_in_pull_request(changes: &Changes, job: &Job) -> Option<String> {
    match job.kind {
        Kind::Quick => Some("every change runs it".into()),
        Kind::Full | Kind::Slow => changes.reason_for(job),
        Kind::Gate | Kind::Occasional => None,
    }
}

/// Whether a word of the command line means this job. `further` means each `further-LAB`.
fn names(word: &str, job: &Job) -> bool {
    job.kind != Kind::Gate && (matches(word, &job.name) || job.family.as_deref() == Some(word))
}

fn check_name(table: &Table, name: &str) -> Result<(), Error> {
    if table.jobs.iter().any(|job| names(name, job)) {
        return Ok(());
    }
    Err(Error::Usage(match table.job(name) {
        Some(_) => format!("`{name}` checks what has changed: use `--gate --since REV`"),
        None => format!("there is no job `{name}`. `cargo jobs --list` lists all"),
    }))
}
