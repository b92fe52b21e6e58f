//! The command line of `cargo jobs`.

use lab_jobs::table::Kind;
use lexopt::prelude::*;
use std::num::NonZeroUsize;
use std::time::Duration;

pub const HELP: &str = "\
cargo jobs: runs the checks of tests/proofs/jobs.toml

Choose jobs. The choices add up:
  NAME…          these jobs; `*` stands for any text, as in 'lab-*'
  --quick        the jobs of .ci/run
  --full         the jobs of the kind `full`
  --all          the weekly run: the quick, full and slow jobs
  --since REV    the quick jobs, and those about your changes since REV
  --gate         with --since: only the linters, the unit tests of what has
                 changed, and the quick and full jobs that are about it
  --release      what a release needs: the quick jobs, and those that protect
                 the data that users have stored

Run them:
  --fresh        also those that have passed already
  --parallel N   N jobs at a time, and not 2
  --timeout N    fail a job when one of its steps has run for N seconds
  --verbose      print each job's log when the job ends

Or run nothing, and print this of the chosen jobs, or of all:
  --list         each job's last time in this clone, what it proves or why it is
                 chosen, and whether it has passed at this commit
  --names        their names
  --inputs       the files that they are about, which are not all that they read
  --missing      how to install what they lack: `apt PACKAGES` or `sh COMMAND`

Exit code: 0 all passed, 1 a job failed, 2 wrong usage, 3 a job did not run.
";

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Action {
    #[default]
    Run,
    List,
    Names,
    Inputs,
    Missing,
    Help,
}

#[derive(Default)]
pub struct Args {
    pub action: Action,
    pub names: Vec<String>,
    pub kinds: Vec<Kind>,
    pub since: Option<String>,
    pub gate: bool,
    pub release: bool,
    pub fresh: bool,
    pub verbose: bool,
    pub parallel: usize,
    pub timeout: Option<Duration>,
}

impl Args {
    pub fn parse() -> Result<Args, lexopt::Error> {
        let mut args = Args {
            parallel: 2,
            ..Args::default()
        };
        let mut parser = lexopt::Parser::from_env();
        while let Some(argument) = parser.next()? {
            match argument {
                Value(name) => args.names.push(name.string()?),
                Long("quick") => args.kinds.push(Kind::Quick),
                Long("full") => args.kinds.push(Kind::Full),
                Long("all") => args.kinds.extend([Kind::Quick, Kind::Full, Kind::Slow]),
                Long("release") => args.release = true,
                Long("gate") => args.gate = true,
                Long("since") => args.since = Some(parser.value()?.string()?),
                Long("fresh") => args.fresh = true,
                Long("parallel") => args.parallel = parser.value()?.parse::<NonZeroUsize>()?.get(),
                Long("timeout") => {
                    args.timeout = Some(Duration::from_secs(parser.value()?.parse()?))
                }
                Long("verbose") => args.verbose = true,
                Long("list") => args.action = Action::List,
                Long("names") => args.action = Action::Names,
                Long("inputs") => args.action = Action::Inputs,
                Long("missing") => args.action = Action::Missing,
                Long("help") | Short('h') => args.action = Action::Help,
                _ => return Err(argument.unexpected()),
            }
        }
        if args.gate && args.since.is_none() {
            return Err("`--gate` needs a base, such as `--since main`".into());
        }
        if args.action == Action::Run && !args.has_choice() {
            return Err("choose the jobs, for example with `--since main`".into());
        }
        Ok(args)
    }

    pub fn has_choice(&self) -> bool {
        !self.names.is_empty() || !self.kinds.is_empty() || self.since.is_some() || self.release
    }
}
