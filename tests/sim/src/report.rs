//! A graded test's input and output.
//!
//! [`Settings`] come from `LAB_*` environment variables. The result goes to `cargo lab` through a
//! [`Channel`], or is formatted as text under plain `cargo test`.

mod lists;

use crate::internal::seed_key;
use crate::key::{FaultKey, mix, parse_keys, print_keys};
use crate::scenario::{Scenario, Takeover};
use crate::trace::{self, Trace};
use node::Node;
use sim_trace::protocol::{Record, Verdict};
use std::env;
use std::fs;
use std::hash::Hasher;
use std::path::{Path, PathBuf};

/// The limit on a report's message, which may come from the code under test.
const MAX_MESSAGE_BYTES: usize = 16 * 1024;

/// How much we keep of a trace that's too large. More would only make its replay slow.
const MAX_EVENTS_IN_CUT_TRACE: usize = 10_000;

/// The default for `LAB_HANDLER_SECONDS`. A typical handler takes microseconds.
const DEFAULT_HANDLER_SECONDS: u64 = 10;

/// Cuts `text` down to `max_bytes`. If anything was removed, appends a note that says so.
pub(crate) fn truncate(mut text: String, max_bytes: usize) -> String {
    let original_len = text.len();
    if original_len > max_bytes {
        text.truncate(text.floor_char_boundary(max_bytes));
        text += &format!(" … (truncated from {original_len} bytes)");
    }
    text
}

/// Truncates the message, because the test's result would be lost if the report file got too
/// large.
pub(crate) fn shorten(mut record: Record) -> Record {
    record.message = truncate(record.message, MAX_MESSAGE_BYTES);
    record
}

/// Formats a failure for plain `cargo test`.
pub(crate) fn describe(record: &Record) -> String {
    let invariant = record.invariant.trim_start_matches("the kit: ");
    let label = match record.outcome {
        Verdict::Todo => "not yet implemented",
        Verdict::Panicked => "a panic",
        _ => invariant,
    };
    let mut text = format!("{label}: {}", lists::wrap(&record.message));
    if let Some(finding) = record.findings.first() {
        text += &format!("\n  the first broken rule: {finding}");
    }
    if let Some(location) = &record.location {
        text += &format!("\n  at {location}");
    }

    if let Some(seed) = record.seed {
        let faults = record
            .kept
            .iter()
            .filter(|key| key.parse().is_ok_and(|key: FaultKey| key.is_fault()));
        let summary = match (faults.count(), record.of.unwrap_or_default()) {
            (0, _) => "it fails without any fault".to_string(),
            // A judge's list groups related faults, so our count wouldn't match it.
            _ if record.message.contains(crate::judge::FAULTS_HEADING) => {
                "with the faults above".to_string()
            }
            (kept, 0) => format!("with {kept} of its faults"),
            (1, total) => format!("1 of its {total} faults is enough"),
            (kept, total) => format!("{kept} of its {total} faults are enough"),
        };
        text += &format!("\n  seed {seed}, {summary}");
    }

    if let Some(replay) = &record.replay {
        text += &format!("\n  replay: {replay}");
    }
    text
}

/// The file through which a test reports to `cargo lab`.
pub(crate) struct Channel {
    path: PathBuf,
    nonce: String,
}

impl Channel {
    /// Reads the nonce from the file `LAB_REPORT`, and then empties the file to hide the nonce from
    /// the code under test. Returns `None` under plain `cargo test`.
    pub(crate) fn open() -> Option<Self> {
        let path = PathBuf::from(env::var_os("LAB_REPORT")?);
        let text = fs::read_to_string(&path).ok()?;
        let nonce = text.lines().next()?.to_string();
        fs::write(&path, "").ok()?;
        Some(Channel { path, nonce })
    }

    /// Sends a failure that a later record may replace, unless this is plain `cargo test`. It has
    /// no nonce, because the code under test is still running and could read the file.
    pub(crate) fn send_early(record: Record) {
        if let Some(path) = env::var_os("LAB_REPORT") {
            let nonce = String::new();
            Channel {
                path: path.into(),
                nonce,
            }
            .send(record);
        }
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

/// A test's options, most of which come from the environment.
#[derive(Clone, Debug, Default)]
pub(crate) struct Settings {
    /// `LAB_TEST`: the test's name. The default comes from the name of the thread.
    pub(crate) test: String,
    /// `LAB_SEEDS`: how many seeds a swarm tries.
    pub(crate) seeds: Option<u64>,
    /// `LAB_SEED`: run only this seed.
    pub(crate) seed: Option<u64>,
    /// `LAB_KEEP`: inject only these faults of that seed.
    pub(crate) keep: Option<Vec<FaultKey>>,
    /// `LAB_SEED_KEY`: selects the sequence of seeds. See [`Settings::nth_seed`].
    pub(crate) key: u64,
    /// `LAB_KEYS`: makes a swarm try as many seeds as this many keys would, in one process.
    pub(crate) keys: Option<u64>,
    /// `LAB_HANDLER_SECONDS`: how long one handler may run under plain `cargo test`. 0 is no limit.
    pub(crate) handler_seconds: u64,
    /// `LAB_TRACE`: where to write the trace.
    pub(crate) trace: Option<PathBuf>,
    /// `LAB_FAILURE`: where to write the trace of a failed run, so that it can be shown without a
    /// rerun.
    pub(crate) failure: Option<PathBuf>,
    /// `LAB_FILE_BYTES`: the size of a file above which `cargo lab` kills the test.
    max_file_bytes: Option<u64>,
    /// `LAB_SCHEDULE`: a file with a schedule to play instead of exploring.
    #[allow(dead_code)]
    pub(crate) schedule: Option<PathBuf>,
    /// `LAB_TITLE`: the trace's title, for a test whose name doesn't read well.
    pub(crate) title: Option<String>,
    /// `LAB_NAME`: the lab.
    pub(crate) lab: Option<String>,
    /// `LAB_BUG`: the bug that was planted in the reference solution, for the trace's title.
    pub(crate) bug: Option<String>,
    /// `LAB_COUNT`: count the failing seeds of a swarm instead of ending at the first.
    pub(crate) count: bool,
    /// `LAB_DETAILED`: the trace is [detailed](crate::Scenario::detailed).
    pub(crate) detailed: bool,
    /// `LAB_PART`: the [part](Trace::part) of the test to replay.
    pub(crate) part: Option<u64>,
    /// `LAB_TAKEOVER`: [`Takeover::after`] followed by the choices, separated by commas.
    takeover: Option<Takeover>,
    /// How many of the test's scripts and swarms have started.
    pub(crate) parts: u64,
}

impl Settings {
    /// Reads the environment variables. Panics on an invalid value rather than ignoring it.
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
            key: seed_key::get().map_or(0, fold_key),
            keys: env_number("LAB_KEYS"),
            handler_seconds: env_number("LAB_HANDLER_SECONDS").unwrap_or(DEFAULT_HANDLER_SECONDS),
            trace: env::var_os("LAB_TRACE").map(PathBuf::from),
            failure: env::var_os("LAB_FAILURE").map(PathBuf::from),
            max_file_bytes: env_number("LAB_FILE_BYTES"),
            schedule: env::var_os("LAB_SCHEDULE").map(PathBuf::from),
            title: env_text("LAB_TITLE"),
            lab: env_text("LAB_NAME"),
            bug: env_text("LAB_BUG"),
            count: env_flag("LAB_COUNT"),
            part: env_number("LAB_PART"),
            takeover: env_text("LAB_TAKEOVER").as_deref().map(parse_takeover),
            parts: 0,
            detailed: env_flag("LAB_DETAILED"),
        }
    }

    /// Returns how many seeds a swarm tries, which is at least one per scenario. `default` applies
    /// unless `LAB_SEEDS` is set.
    pub(crate) fn seed_count(&self, default: u64, scenarios: u64) -> u64 {
        self.seeds.unwrap_or(default).max(scenarios) * self.keys.unwrap_or(1)
    }

    /// Returns a swarm's `i`th seed.
    ///
    /// For key 0, that's `i` itself. Any other key has its own seeds, which stay below 2^53 so that
    /// no JSON parser rounds them. A seed selects its scenario by its remainder, so we give it the
    /// same remainder as `i` to make the scenarios take turns.
    pub(crate) fn nth_seed(&self, i: u64, scenarios: u64) -> u64 {
        if self.key == 0 {
            return i;
        }
        let drawn = one_way(self.key, i) >> 11;
        drawn % ((1 << 53) / scenarios) * scenarios + i % scenarios
    }

    /// Counts the start of a script or a swarm. Returns false if `LAB_PART` selects a different
    /// one.
    pub(crate) fn begin_part(&mut self) -> bool {
        self.parts += 1;
        self.is_wanted()
    }

    fn is_wanted(&self) -> bool {
        self.part.is_none_or(|part| part == self.parts)
    }

    /// Returns a copy of `scenario` that records the extra details a replay asked for, or `None` if
    /// this part only needs the usual trace.
    pub(crate) fn with_details<N: Node>(&self, scenario: &Scenario<N>) -> Option<Scenario<N>> {
        if !self.is_wanted() || !self.detailed {
            return None;
        }

        let mut scenario = scenario.clone();
        scenario.internal.detailed = true;
        scenario.internal.takeover = self.takeover.clone();
        Some(scenario)
    }

    /// Returns whether the trace is detailed or goes to `LAB_FAILURE`. Other traces, such as the
    /// book's, don't include facts or the test's name.
    fn is_for_debugger(&self) -> bool {
        self.detailed || self.failure.is_some()
    }

    /// Sets the trace's title, which mentions the planted bug if there is one. For the debugger,
    /// also records the test and the part.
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

    /// Returns the command that replays a failure, if there is one. The keys are quoted, because a
    /// shell would treat their `>` as a redirection.
    pub(crate) fn replay_command(
        &self,
        lab: Option<&str>,
        seed: Option<u64>,
        keep: &[FaultKey],
    ) -> Option<String> {
        // A crate made by `cargo lab new-system` has its own command.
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

    /// Writes the trace to the requested files. If `LAB_TRACE` isn't set and the run failed, prints
    /// the nodes' notes so that they appear in the test's output.
    pub(crate) fn save_trace(&self, trace: &Trace, failed: bool) {
        match &self.trace {
            Some(path) => write_trace(path, &self.serialize(trace)),
            None if failed => print!("{}", trace::notes(trace)),
            None => {}
        }
        if let Some(path) = self.failure.as_ref().filter(|_| failed) {
            write_trace(path, &self.serialize(trace));
        }
    }

    /// Returns the trace as JSON. If that's too large for a file, as in a message storm, it only
    /// has the start of the run.
    fn serialize(&self, trace: &Trace) -> String {
        let to_json = if self.is_for_debugger() {
            Trace::to_json
        } else {
            Trace::to_json_without_facts
        };
        let max_bytes = self.max_file_bytes.unwrap_or(u64::MAX);

        let mut json = to_json(trace);
        let mut count = trace.events.len();
        while json.len() as u64 > max_bytes && count > 0 {
            count = MAX_EVENTS_IN_CUT_TRACE.min(count / 2);
            json = to_json(&first_events(trace, count));
        }
        json
    }
}

/// Returns a copy of `trace` that ends after `count` events, and whose title says so.
fn first_events(trace: &Trace, count: usize) -> Trace {
    let total = trace.events.len();
    let mut facts = trace.facts.clone();
    // Each of these entries belongs to a different event.
    facts.passed_probes.truncate(count);
    facts.is_cut = true;
    Trace {
        title: format!("{} (only the first {count} of {total} events)", trace.title),
        folded: trace.folded + total - count,
        facts,
        events: trace.events[..count].to_vec(),
        ..trace.head()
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

fn env_flag(name: &str) -> bool {
    env_text(name).is_some_and(|value| value != "0")
}

fn env_number(name: &str) -> Option<u64> {
    env_text(name).map(|value| match value.parse() {
        Ok(n) => n,
        Err(_) => panic!("{name}={value:?} is not a whole number: use only digits"),
    })
}

/// Parses text such as `40,2,1`: after 40 events, the reader chooses offer 2 and then offer 1.
fn parse_takeover(text: &str) -> Takeover {
    let mut numbers = text
        .split(',')
        .map(|part| part.parse().expect("LAB_TAKEOVER has whole numbers"));
    Takeover {
        after: numbers.next().unwrap_or(0),
        choices: numbers.collect(),
    }
}

/// Hashes `i` with a secret `key`. Students see the seeds that they failed, and `mix` can be
/// inverted, so two of its outputs would give the key away.
#[allow(deprecated)] // unlike its replacement, it takes a key and is the same in every release
fn one_way(key: u64, i: u64) -> u64 {
    let mut hasher = std::hash::SipHasher::new_with_keys(key, 0);
    hasher.write(&i.to_le_bytes());
    hasher.finish()
}

/// Folds any number of hexadecimal digits into 64 bits. Zero stays zero.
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

#[cfg(test)]
mod tests {
    use super::Settings;

    #[test]
    fn a_secret_seed_is_a_keyed_hash() {
        let settings = Settings {
            key: 0xdead_beef,
            ..Settings::default()
        };
        // The top 53 bits of SipHash-2-4, from a separate implementation.
        assert_eq!(settings.nth_seed(7, 1), 3_783_646_583_674_330);
    }
}
