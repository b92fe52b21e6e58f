//! The input and output of a graded test: it reads environment variables, and writes one line of JSON.

mod lists;

use crate::internal::text::floor_char_boundary;
use crate::key::{FaultKey, mix, parse_keys, print_keys};
use crate::protocol::{Record, Verdict};
use crate::scenario::{Scenario, Takeover};
use crate::trace::{self, Facts, Trace};
use node::Node;
use std::env;
use std::fs;
use std::path::{Path, PathBuf};

/// The maximum length of a message, in bytes. The code under test may have written the message.
const MAX_MESSAGE_BYTES: usize = 16 * 1024;

/// The default of `LAB_HANDLER_SECONDS`. A usual handler takes microseconds.
const DEFAULT_HANDLER_SECONDS: u64 = 10;

/// Truncates a text to `max_bytes` bytes, and says so at its end.
pub(crate) fn truncate(mut text: String, max_bytes: usize) -> String {
    let original_len = text.len();
    if original_len > max_bytes {
        text.truncate(floor_char_boundary(&text, max_bytes));
        text += &format!(" … (truncated from {original_len} bytes)");
    }
    text
}

impl Record {
    /// Truncates the message, because the test would lose its verdict if the report file grew too large.
    pub(crate) fn shortened(mut self) -> Self {
        self.message = truncate(self.message, MAX_MESSAGE_BYTES);
        self
    }

    /// What a person reads under plain `cargo test`.
    pub(crate) fn describe(&self) -> String {
        let invariant = self.invariant.trim_start_matches("the kit: ");
        let label = match self.outcome {
            Verdict::Todo => "not yet implemented",
            Verdict::Panicked => "a panic",
            _ => invariant,
        };
        let mut text = format!("{label}: {}", lists::wrapped(&self.message));
        if let Some(location) = &self.location {
            text += &format!("\n  at {location}");
        }

        if let Some(seed) = self.seed {
            let faults = self
                .kept
                .iter()
                .filter(|key| key.parse().is_ok_and(|key: FaultKey| key.is_fault()));
            let summary = match (faults.count(), self.of.unwrap_or_default()) {
                (0, _) => "it fails without any fault".to_string(),
                // A judge's list joins the faults that belong together, so it has another count.
                _ if self.message.contains(crate::judge::FAULTS_HEADING) => {
                    "with the faults above".to_string()
                }
                (kept, 0) => format!("with {kept} of its faults"),
                (1, total) => format!("1 of its {total} faults is enough"),
                (kept, total) => format!("{kept} of its {total} faults are enough"),
            };
            text += &format!("\n  seed {seed}, {summary}");
        }

        if let Some(replay) = &self.replay {
            text += &format!("\n  replay: {replay}");
        }
        text
    }
}

/// Where the record goes. Under plain `cargo test` there is none.
pub(crate) struct Channel {
    path: PathBuf,
    nonce: String,
}

impl Channel {
    /// Reads the nonce and empties the file, so that the code under test cannot read the nonce.
    pub(crate) fn open() -> Option<Self> {
        let path = PathBuf::from(env::var_os("LAB_REPORT")?);
        let text = fs::read_to_string(&path).ok()?;
        let nonce = text.lines().next()?.to_string();
        fs::write(&path, "").ok()?;
        Some(Channel { path, nonce })
    }

    pub(crate) fn send(self, mut record: Record) {
        record.nonce = self.nonce;
        let Ok(line) = serde_json::to_string(&record) else {
            return;
        };

        let temp_path = self.path.with_extension("part");
        let written = crate::files::replace(&self.path, &temp_path, &(line + "\n"));
        if let Err(err) = written {
            eprintln!(
                "the report could not be written to {}: {err}",
                self.path.display()
            );
        }
    }
}

/// What the environment asks of a test.
#[derive(Clone, Debug, Default)]
pub(crate) struct Settings {
    pub(crate) test: String,
    /// `LAB_SEEDS`: how many seeds a swarm tries.
    pub(crate) seeds: Option<u64>,
    /// `LAB_SEED`: this seed only.
    pub(crate) seed: Option<u64>,
    /// `LAB_KEEP`: of its faults, these only.
    pub(crate) keep: Option<Vec<FaultKey>>,
    /// `LAB_SEED_KEY`: which seeds a swarm tries.
    pub(crate) key: u64,
    /// `LAB_KEYS`: how many fresh keys a swarm goes through in one process, each with its own seeds.
    pub(crate) keys: Option<u64>,
    /// `LAB_HANDLER_SECONDS`: how long one handler may run under plain `cargo test`. 0 is no limit.
    pub(crate) handler_seconds: u64,
    /// `LAB_TRACE`: where to write the trace.
    pub(crate) trace: Option<PathBuf>,
    /// `LAB_FAILURE`: where to write the trace of a run that failed, so that it can be shown without another one.
    pub(crate) failure: Option<PathBuf>,
    /// `LAB_SCHEDULE`: a schedule of the explorer's to replay.
    #[allow(dead_code)]
    pub(crate) schedule: Option<PathBuf>,
    /// `LAB_TITLE`: what a reader sees of the test, where its name reads badly.
    pub(crate) title: Option<String>,
    /// `LAB_NAME`: the lab.
    pub(crate) lab: Option<String>,
    /// `LAB_BUG`: the bug that was put into the reference, for the trace's title.
    pub(crate) bug: Option<String>,
    /// `LAB_COUNT`: count the failing seeds of a swarm instead of ending at the first.
    pub(crate) count: bool,
    /// `LAB_DETAILED`: the trace is [detailed](crate::Scenario::detailed).
    pub(crate) detailed: bool,
    /// `LAB_WHOLE`, deprecated for `LAB_DETAILED`: a traced run is not [focused](crate::Scenario::focused).
    whole: bool,
    /// `LAB_PART`: the [part](Trace::part) of the test whose run is wanted.
    pub(crate) part: Option<u64>,
    /// `LAB_TAKEOVER`: [`Takeover::after`] and then the choices, with commas between them.
    takeover: Option<Takeover>,
    /// The number of the test's scripts and swarms that have begun.
    pub(crate) parts: u64,
}

impl Settings {
    /// Reads the environment variables. An invalid value causes a panic, and is never ignored.
    pub(crate) fn read() -> Self {
        let test = env_text("LAB_TEST").unwrap_or_else(|| {
            let thread = std::thread::current();
            let name = thread.name().unwrap_or("test");
            name.rsplit("::").next().unwrap_or(name).to_string()
        });
        Settings {
            test,
            seeds: env_number("LAB_SEEDS"),
            seed: env_number("LAB_SEED"),
            keep: env_text("LAB_KEEP").map(|value| match parse_keys(&value) {
                Ok(keys) => keys,
                Err(err) => panic!("LAB_KEEP: {err}"),
            }),
            key: env_text("LAB_SEED_KEY").map_or(0, |value| fold_key(&value)),
            keys: env_number("LAB_KEYS"),
            handler_seconds: env_number("LAB_HANDLER_SECONDS").unwrap_or(DEFAULT_HANDLER_SECONDS),
            trace: env::var_os("LAB_TRACE").map(PathBuf::from),
            failure: env::var_os("LAB_FAILURE").map(PathBuf::from),
            schedule: env::var_os("LAB_SCHEDULE").map(PathBuf::from),
            title: env_text("LAB_TITLE"),
            lab: env_text("LAB_NAME"),
            bug: env_text("LAB_BUG"),
            count: env_text("LAB_COUNT").is_some_and(|value| value != "0"),
            part: env_number("LAB_PART"),
            takeover: env_text("LAB_TAKEOVER").map(|text| {
                let mut numbers = text
                    .split(',')
                    .map(|part| part.parse().expect("LAB_TAKEOVER has whole numbers"));
                Takeover {
                    after: numbers.next().unwrap_or(0),
                    choices: numbers.collect(),
                }
            }),
            parts: 0,
            whole: env_text("LAB_WHOLE").is_some_and(|value| value != "0"),
            detailed: env_text("LAB_DETAILED").is_some_and(|value| value != "0"),
        }
    }

    /// How many seeds a swarm tries where `default` is the count of one key: at least one for each of its `scenarios`.
    pub(crate) fn seed_count(&self, default: u64, scenarios: u64) -> u64 {
        self.seeds.unwrap_or(default).max(scenarios) * self.keys.unwrap_or(1)
    }

    /// The `i`-th seed: 0, 1, 2, … for key 0; any other key has seeds of its own, below 2^53 so
    /// that every reader of JSON keeps them whole.
    ///
    /// A seed chooses its scenario by its remainder, and that is the remainder of `i` under every key. So the `scenarios` take turns.
    pub(crate) fn nth_seed(&self, i: u64, scenarios: u64) -> u64 {
        if self.key == 0 {
            return i;
        }
        let drawn = mix(self.key ^ mix(i.wrapping_add(1))) >> 11;
        drawn % ((1 << 53) / scenarios) * scenarios + i % scenarios
    }

    /// Counts a script or a swarm that begins, and says whether its run is wanted.
    pub(crate) fn begin_part(&mut self) -> bool {
        self.parts += 1;
        self.is_wanted()
    }

    fn is_wanted(&self) -> bool {
        self.part.is_none_or(|part| part == self.parts)
    }

    /// The scenario for the traced run of a replay; `None` unless more is wanted of this part than its usual trace.
    pub(crate) fn with_details<N: Node>(&self, scenario: &Scenario<N>) -> Option<Scenario<N>> {
        if !self.is_wanted() || !(self.detailed || self.whole) {
            return None;
        }

        let mut scenario = scenario.clone();
        if self.detailed {
            scenario.detailed = true;
            scenario.takeover = self.takeover.clone();
        }
        if self.whole {
            scenario.focused = false;
        }
        Some(scenario)
    }

    /// False for the traces of the book, which have neither the name of their test nor facts.
    fn is_for_debugger(&self) -> bool {
        self.detailed || self.failure.is_some()
    }

    /// Gives a trace its title: the test's title, or its name as a sentence, and the bug that was put in.
    pub(crate) fn label_trace(&self, trace: &mut Trace) {
        if self.is_for_debugger() {
            trace.test = self.test.clone();
            trace.part = self.parts as usize;
        }

        let name = self.test.replace('_', " ");
        let (first, rest) = name.split_at(name.chars().next().map_or(0, char::len_utf8));
        let default_title = first.to_uppercase() + rest;
        let title = self.title.clone().unwrap_or(default_title);
        trace.title = match &self.bug {
            Some(bug) => format!("{title} \u{2013} with bug {bug}"),
            None => title,
        };
    }

    /// The command that shows the failure again, event by event if there are any. A `>` in it is in
    /// quotes, or a shell would take it for a file.
    pub(crate) fn replay_command(
        &self,
        lab: Option<&str>,
        seed: Option<u64>,
        keep: &[FaultKey],
    ) -> Option<String> {
        // A crate of `lab new-system` has a command of its own.
        if let Some(command) = env_text("LAB_REPLAY") {
            return Some(format!("{command} {}", self.test));
        }

        let lab = lab
            .or(self.lab.as_deref())
            .filter(|_| self.lab.as_deref() != Some("mine"))?;
        let command = format!("cargo lab replay {lab} {}", self.test);
        Some(match seed {
            Some(seed) => format!("{command} --seed {seed} --keep \"{}\"", print_keys(keep)),
            None => command,
        })
    }

    /// Writes the trace to the requested path. Without such a path, prints the nodes' notes of a failed run, so that they
    /// appear under the test.
    pub(crate) fn save_trace(&self, trace: &Trace, facts: &Facts, failed: bool) {
        let to_json = || {
            if self.is_for_debugger() {
                trace.to_json_with(facts)
            } else {
                trace.to_json()
            }
        };

        match &self.trace {
            Some(path) => write_trace(path, &to_json()),
            None if failed => print!("{}", trace::notes(trace)),
            None => {}
        }
        if let Some(path) = self.failure.as_ref().filter(|_| failed) {
            write_trace(path, &to_json());
        }
    }
}

fn write_trace(path: &Path, text: &str) {
    if let Err(err) = fs::write(path, text) {
        eprintln!(
            "the trace could not be written to {}: {err}",
            path.display()
        );
    }
}

fn env_text(name: &str) -> Option<String> {
    env::var(name).ok().filter(|value| !value.is_empty())
}

fn env_number(name: &str) -> Option<u64> {
    env_text(name).map(|value| match value.parse() {
        Ok(n) => n,
        Err(_) => panic!("{name}={value:?} is not a whole number: use only digits"),
    })
}

/// Any number of hexadecimal digits, folded to 64 bits; 0 stays 0.
fn fold_key(text: &str) -> u64 {
    let mut key = 0u64;
    for chunk in text.as_bytes().chunks(16) {
        let digits = std::str::from_utf8(chunk).unwrap_or("");
        match u64::from_str_radix(digits, 16) {
            Ok(n) if key == 0 => key = n,
            Ok(n) => key = mix(key) ^ n,
            Err(_) => panic!("LAB_SEED_KEY={text:?} is not hexadecimal: use only 0-9 and a-f"),
        }
    }
    key
}
