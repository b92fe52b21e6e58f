//! The table of all `cargo lab` commands and their options.
//!
//! The table determines what the command line accepts, what `--help` prints, and which program runs
//! a command. An option that takes a value also has to be listed in [`WITH_VALUE`].

mod help;
mod values;

pub use values::WITH_VALUE;

/// The program that carries out a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Program {
    /// `lab` itself, so nothing has to be built.
    FrontDoor,
    Learn,
    Check,
    Course,
    Update,
    Site,
}

impl Program {
    /// Returns the name of the program's directory in `tests/tools`.
    pub fn dir(self) -> &'static str {
        match self {
            Program::FrontDoor => "lab",
            Program::Learn => "learn",
            Program::Check => "check",
            Program::Course => "course",
            Program::Update => "update",
            Program::Site => "site",
        }
    }
}

/// An entry in [`COMMANDS`].
#[derive(Debug)]
pub struct Command {
    /// Empty for a bare `cargo lab`.
    pub name: &'static str,
    /// The positional arguments as the help shows them, such as `LAB [STAGE]`.
    pub words: &'static str,
    pub program: Program,
    /// One line for the list of all commands.
    pub summary: &'static str,
    /// Extra text for the command's own `--help`.
    pub details: &'static str,
    /// The name and the help text of each option, apart from the [`COMMON`] ones.
    pub options: &'static [(&'static str, &'static str)],
}

/// The options that every command accepts.
pub const COMMON: [(&str, &str); 3] = [
    ("plain", "turn off colors, keyboard shortcuts and prompts"),
    ("help", "show help for a command"),
    ("version", "show the workbook's release"),
];

/// An option's name and help text.
type OptionHelp = (&'static str, &'static str);

const PORT: OptionHelp = ("port", "the first port to try for the book (default: 4173)");
const NO_OPEN: OptionHelp = ("no-open", "print the address without opening a browser");
const SEEDS: OptionHelp = ("seeds", "run each random test with N seeds");
const SEED: OptionHelp = ("seed", "run each random test with this seed only");
const KEEP: OptionHelp = (
    "keep",
    "inject only these of the seed's faults, as printed by a failure",
);
const SCHEDULE: OptionHelp = ("schedule", "run the events in this file");
const YES: OptionHelp = ("yes", "don't ask before giving away unfinished stages");
const TASK: OptionHelp = (
    "task",
    "only this task; a bare 2.3 can also mean all of stage 2",
);
const STAGES: OptionHelp = ("stages", "only these stages");

/// The subcommands of `cargo lab check`. Any other word names a lab, so a lab can't have one of
/// these names.
pub const CHECKS: [&str; 12] = [
    "files",
    "foreign",
    "further",
    "generated",
    "hunts",
    "links",
    "mutants",
    "release",
    "short",
    "stages",
    "tasks",
    "variants",
];

const CHECK_DETAILS: &str = "\
To run a single check:
  check files                     everything that doesn't need a compiler: skeletons, diffs, \
                                  points, links
  check generated                 the manifests and the table of contents match lab.toml
  check links                     links and included code exist, and all Markdown renders
  check release                   tests/release.sha256 matches the files
  check stages [LAB [N…]]         each stage passes without the tasks of later stages
  check tasks [LAB [N…]]          each task makes the tests pass that the chapter says it will
  check short [LAB]               each short course step fails at first and with its obvious \
                                  version, then passes
  check hunts [LAB [NAME…]]       each hunt fails with its bug, and passes once it's fixed
  check further [LAB [ID…]]       the tests catch each of the further wrong solutions
  check foreign [LAB [ID…]]       the tests catch the mistakes in a solution they weren't \
                                  written for
  check variants [LAB [NAME…]]    each correct variant passes
  check mutants [LAB [FILE…]]     the tests catch each mutation from cargo-mutants";

/// All commands, in the order that `--help` lists them. The bare `cargo lab` has to come first.
pub static COMMANDS: &[Command] = &[
    Command {
        name: "",
        words: "",
        program: Program::Learn,
        summary: "open the book in your browser, and test as you save",
        details: "",
        options: &[PORT, NO_OPEN],
    },
    Command {
        name: "test",
        words: "[LAB [STAGE [TEST]]]",
        program: Program::Learn,
        summary: "run the graded tests once; --mine runs your own tests",
        details: "Without a lab, it tests the current stage. Example: cargo lab test lock 3\n\
                  TEST is the name of a test's function, or its title in quotes.",
        options: &[
            (
                "mine",
                "run your own tests; graded ones run on our solution and our bugs",
            ),
            (
                "seconds",
                "once the tests pass, try new seeds for N seconds",
            ),
            SEEDS,
            SEED,
            KEEP,
            SCHEDULE,
        ],
    },
    Command {
        name: "watch",
        words: "",
        program: Program::Learn,
        summary: "test as you save, without the book",
        details: "",
        options: &[],
    },
    Command {
        name: "short",
        words: "",
        program: Program::Learn,
        summary: "take the short course: all six patterns in 15 hours",
        details: "You write the key functions of each pattern, and we fill in the other tasks.\n\
                  Our code doesn't earn points. On a new computer, this command also restores your \
                  progress.",
        options: &[
            ("leave", "remove the code we filled in, and keep your own"),
            YES,
        ],
    },
    Command {
        name: "list",
        words: "[LAB]",
        program: Program::Learn,
        summary: "show the labs, their stages and your points",
        details: "",
        options: &[],
    },
    Command {
        name: "next",
        words: "",
        program: Program::Learn,
        summary: "go to the next unfinished stage",
        details: "",
        options: &[],
    },
    Command {
        name: "goto",
        words: "LAB [STAGE]",
        program: Program::Learn,
        summary: "choose the current stage",
        details: "Without a stage, it goes to the lab's first unfinished stage.",
        options: &[],
    },
    Command {
        name: "route",
        words: "LAB [ROUTE]",
        program: Program::Learn,
        summary: "write a whole lab from an empty file, or go back",
        details: "ROUTE is `guided` or `whole`. Both have the same tests, and each keeps its own \
                  code and points.\nExample: cargo lab route raft whole",
        options: &[],
    },
    Command {
        name: "hint",
        words: "[LAB STAGE]",
        program: Program::Learn,
        summary: "show the next hint for a stage",
        details: "Each stage has three hints. They're free, except in a course's handout, where \
                  hint 2 costs 10% of the\nstage's points and hint 3 brings that to 30%, unless \
                  your instructor has set different rules.",
        options: &[
            ("yes", "in a course, pay for the hint without asking"),
            ("format", "text or json; json never asks"),
        ],
    },
    Command {
        name: "replay",
        words: "[LAB [TEST]]",
        program: Program::Learn,
        summary: "step through the last failure; --open shows a diagram",
        details: "TEST is a graded test, one of your own tests, or a run that you saved in the \
                  explorer.",
        options: &[
            ("open", "show the run as a diagram in your browser"),
            ("whole", "show every step, without collapsing any"),
            (
                "only",
                "show only the steps that mention TEXT, such as 2082 or \"voucher 4\"",
            ),
            ("at", "show this step, and every node's fields after it"),
            ("without", "run again without this fault (give its number)"),
            (
                "from",
                "take over after this step, and list what can happen next",
            ),
            ("choose", "with --from: the numbers of your choices so far"),
            (
                "save",
                "add the run to tests/mine.rs, as a test with this name",
            ),
            SEEDS,
            SEED,
            KEEP,
            SCHEDULE,
            PORT,
            NO_OPEN,
        ],
    },
    Command {
        name: "explore",
        words: "[LAB [last|RUN]]",
        program: Program::Learn,
        summary: "run your node in the browser, and choose each event yourself",
        details: "`last` starts from your last failure, and RUN from a run that the book shows.",
        options: &[
            ("schedule", "start from the events in this file"),
            PORT,
            NO_OPEN,
            (
                "format",
                "json answers one request from the page, read from standard input",
            ),
        ],
    },
    Command {
        name: "hunt",
        words: "[LAB|HUNT]",
        program: Program::Learn,
        summary: "find the one bug in a copy of our solution",
        details: "Without a hunt, it lists the hunts. Once you've started one, `test`, `watch`,\n\
                  `replay`, `hint`, `reset`, `diff` and `solution` accept its name in place of a \
                  lab.",
        options: &[YES, PORT, NO_OPEN],
    },
    Command {
        name: "diff",
        words: "[LAB [STAGE]]",
        program: Program::Learn,
        summary: "compare your code with our solution",
        details: "Without a lab, it compares the current stage. Example: cargo lab diff lock 2",
        options: &[TASK, STAGES, YES],
    },
    Command {
        name: "solution",
        words: "LAB [STAGE]",
        program: Program::Learn,
        summary: "show our solution; --write copies it into your lab",
        details: "Stuck on one task? `cargo lab solution lock --task 2.3 --write` copies only that \
                  one.\nIf our task or stage doesn't compile with the rest of your code, your code \
                  is restored.",
        options: &[
            TASK,
            STAGES,
            (
                "write",
                "replace this part of your code, after saving it in .lab/backup",
            ),
            ("yes", "show or replace without asking"),
        ],
    },
    Command {
        name: "reset",
        words: "LAB [STAGE]",
        program: Program::Learn,
        summary: "restore the starter code; your work is saved in .lab/backup",
        details: "If you name a stage or a task, only that part is reset.",
        options: &[
            TASK,
            STAGES,
            (
                "yes",
                "replace files that other stages share, without asking",
            ),
            (
                "manifest",
                "restore only the lab's Cargo.toml, Cargo.lock and README.md",
            ),
        ],
    },
    Command {
        name: "grade",
        words: "[LAB]",
        program: Program::Learn,
        summary: "run all tests, including your own, and report your points",
        details: "",
        options: &[
            ("format", "text, json or junit"),
            (
                "seed-key",
                "derive the seeds of the random tests from the secret in this file",
            ),
            ("stages", "grade only these stages of the lab"),
        ],
    },
    Command {
        name: "real",
        words: "LAB [CHALLENGE]",
        program: Program::Learn,
        summary: "run a lab with its real system, or your design as real processes",
        details: "A design is your solution to a challenge or to `shards`. Other labs only take \
                  --yes,\nand `raft` also takes --solution. --ours and the options that name a \
                  system are for the capstone, which\nnever kills a system that you name.",
        options: &[
            ("yes", "download Kafka or build Consul without asking"),
            ("solution", "run our solution instead of your code"),
            (
                "check",
                "for a design: skip the page, inject faults, and print a result",
            ),
            (
                "port",
                "the first port to try for a design's page (default: 4300)",
            ),
            ("own-raft", "for shards: run the groups on your own Raft"),
            NO_OPEN,
            ("ours", "use the workbook's servers, not the installed ones"),
            ("seconds", "how long the load runs (default: 30)"),
            ("seed", "the seed that chooses the orders and the kills"),
            ("etcd", "use this etcd as the store"),
            ("postgres", "use this PostgreSQL database for the ledger"),
            ("redis", "use this Redis for the locks"),
            ("kafka", "use this Kafka as the log"),
            ("memcached", "use this memcached as the cache"),
            ("consul", "use this Consul agent as the registry"),
        ],
    },
    Command {
        name: "shop",
        words: "[--mine LAB…]",
        program: Program::Learn,
        summary: "run the capstone's ticket shop, and open it in your browser",
        details: "The page lets you sell seats, and kill, pause or restart any process. Ctrl-C \
                  stops them all.\nThe shop runs on our servers. In the short course, our shop \
                  uses your server for each lab whose steps pass.",
        options: &[
            ("solution", "run our shop instead of yours"),
            ("mine", "use your own servers from these finished labs"),
            ("port", "the first port to try for the page (default: 4200)"),
            NO_OPEN,
        ],
    },
    Command {
        name: "bench",
        words: "LAB [FILTER]",
        program: Program::Learn,
        summary: "benchmark your code against our solution, using criterion",
        details: "FILTER is a regular expression that selects cases by name, such as `maglev`.",
        options: &[],
    },
    Command {
        name: "doctor",
        words: "",
        program: Program::Learn,
        summary: "check the toolchain, the disk, the port and the real systems",
        details: "",
        options: &[("port", "the port to check (default: 4173)")],
    },
    Command {
        name: "new",
        words: "FOLDER",
        program: Program::FrontDoor,
        summary: "create a workbook in a new directory, with its own git history",
        details: "Inside another git repository, the workbook becomes part of that one instead.",
        options: &[],
    },
    Command {
        name: "new-system",
        words: "FOLDER",
        program: Program::FrontDoor,
        summary: "create a crate for your own system, with simulation tests",
        details: "The crate has a path dependency on this workbook's simulator. An installed `lab` \
                  copies the simulator into the crate.",
        options: &[
            ("git", "use the workbook at this git URL instead"),
            (
                "with",
                "start from a four-step exercise on this library (only `raft`)",
            ),
        ],
    },
    Command {
        name: "update",
        words: "[FOLDER]",
        program: Program::Update,
        summary: "update an older workbook to this release, keeping your work",
        details: "An installed `lab` updates the workbook you're in. From a clone, pass the older \
                  workbook's directory.",
        options: &[("undo", "undo the last update")],
    },
    Command {
        name: "course",
        words: "…",
        program: Program::Course,
        summary: "for instructors: hand out the workbook and grade submissions",
        details: "`cargo lab course --help` lists its commands.",
        options: &[],
    },
    Command {
        name: "site",
        words: "FOLDER",
        program: Program::Site,
        summary: "build the book as a static site, with interactive diagrams",
        details: "Interactive diagrams contain the compiled reference solution, so a handout's \
                  site leaves them out by default.",
        options: &[(
            "references",
            "build the interactive diagrams from this full workbook",
        )],
    },
    Command {
        name: "live",
        words: "LAB [WORDS]",
        program: Program::Site,
        summary: "for authors: play and check a lab's interactive diagrams and puzzles",
        details: "`cargo lab live LAB help` lists the words.",
        options: &[],
    },
    Command {
        name: "check",
        words: "[LAB]",
        program: Program::Check,
        summary: "for authors: check skeletons, solutions, bugs and links",
        details: CHECK_DETAILS,
        options: &[
            ("write", "write the generated files"),
            ("sample", "also run a tenth of the further wrong solutions"),
            (
                "screens",
                "with `foreign`: save each failure's screen and replay",
            ),
            SEEDS,
        ],
    },
    Command {
        name: "release",
        words: "VERSION",
        program: Program::Check,
        summary: "for authors: run the jobs, then commit and tag a release",
        details: "It needs a clone with no uncommitted changes. It doesn't push anything.",
        options: &[],
    },
    Command {
        name: "help",
        words: "[COMMAND]",
        program: Program::FrontDoor,
        summary: "show this list, or the options of a command",
        details: "",
        options: &[],
    },
];

pub fn find(name: &str) -> Option<&'static Command> {
    COMMANDS.iter().find(|command| command.name == name)
}

impl Command {
    /// Returns the command as a user types it, without arguments, such as `cargo lab test`.
    pub fn title(&self) -> String {
        format!("cargo lab {}", self.name).trim_end().to_string()
    }
}
