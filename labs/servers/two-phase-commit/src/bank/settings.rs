//! The settings of a session: `set`, `show`, and what a client is told of them.

use super::SERVER_VERSION;
use crate::wire::Report;
use std::collections::BTreeMap;
use std::time::Duration;

/// A setting's name as PostgreSQL spells it, its default, and whether clients can change it.
type Definition = (&'static str, &'static str, bool);

/// The settings that PostgreSQL reports to the client at startup and whenever they change.
const REPORTED: [Definition; 13] = [
    ("application_name", "", true),
    ("client_encoding", "UTF8", false),
    ("DateStyle", "ISO, MDY", false),
    ("default_transaction_read_only", "off", false),
    ("in_hot_standby", "off", false),
    ("integer_datetimes", "on", false),
    ("IntervalStyle", "postgres", true),
    ("is_superuser", "on", false),
    ("server_encoding", "UTF8", false),
    ("server_version", SERVER_VERSION, false),
    ("session_authorization", "", false),
    ("standard_conforming_strings", "on", false),
    ("TimeZone", "UTC", true),
];

/// The others.
const UNREPORTED: [Definition; 11] = [
    ("bytea_output", "hex", true),
    ("client_min_messages", "notice", true),
    ("default_transaction_isolation", "read committed", false),
    ("extra_float_digits", "1", true),
    ("idle_in_transaction_session_timeout", "0", false),
    ("lock_timeout", "0", true),
    ("search_path", "\"$user\", public", true),
    ("statement_timeout", "0", true),
    ("synchronous_commit", "on", true),
    ("transaction_isolation", "read committed", false),
    ("transaction_read_only", "off", false),
];

/// A client may set these, but the server cannot follow them. So they keep their values, which are the ones in effect.
const IGNORED: [&str; 2] = ["client_min_messages", "synchronous_commit"];

/// The settings of a session.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// What the client has sent when it connected. `reset` returns to it.
    initial: BTreeMap<&'static str, String>,
    /// What `rollback` returns to.
    committed: BTreeMap<&'static str, String>,
    /// What the client was notified of.
    reported: BTreeMap<&'static str, String>,
    session: BTreeMap<&'static str, String>,
    /// What `set local` has changed, until the transaction ends.
    local: BTreeMap<&'static str, String>,
}

/// How long a statement may wait.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct WaitLimit {
    /// For so long.
    pub duration: Duration,
    /// Whether it is `lock_timeout` that says so, and not `statement_timeout`.
    pub is_lock_timeout: bool,
}

impl Settings {
    /// The settings of a new session, with those that its client has sent.
    pub fn new<'a>(
        user: &str,
        parameters: impl Iterator<Item = (&'a str, &'a str)>,
    ) -> Result<Settings, Report> {
        let mut settings = Settings::default();
        settings
            .session
            .insert("session_authorization", user.into());
        for (name, value) in parameters {
            match name {
                "options" => settings.set_options(value)?,
                "user" | "database" => {}
                "replication" if matches!(value, "false" | "off" | "no" | "0") => {}
                _ if name.starts_with("_pq_.") => {}
                _ => settings.set(name, Some(value), false)?,
            }
        }

        settings.initial = settings.session.clone();
        settings.end_transaction(true);
        Ok(settings)
    }

    /// The parameter `options`: `-c name=value --name=value`.
    fn set_options(&mut self, options: &str) -> Result<(), Report> {
        // A space behind a backslash is part of a value, and no text has a zero byte.
        let options = options.replace("\\ ", "\0").replace("-c ", "-c");
        for option in options.split_whitespace() {
            let setting = option.strip_prefix("-c").or(option.strip_prefix("--"));
            let Some((name, value)) = setting.and_then(|setting| setting.split_once('=')) else {
                let message =
                    format!("bank-server takes options as \"-c name=value\", not \"{option}\"");
                return Err(Report::error("0A000", message));
            };
            self.set(
                &name.replace('-', "_"),
                Some(&value.replace('\0', " ")),
                false,
            )?;
        }
        Ok(())
    }

    /// Changes a setting; `None` is the value that the session began with.
    pub fn set(&mut self, name: &str, value: Option<&str>, local: bool) -> Result<(), Report> {
        let (name, default, can_change) = look_up(name)?;
        let value = value.unwrap_or(self.initial.get(name).map_or(default, String::as_str));

        if !can_change && !is_equivalent(name, value, self.get(name)?) {
            let message = format!("bank-server has no other value of {name} than {default}");
            return Err(Report::error("0A000", message));
        }
        if matches!(name, "lock_timeout" | "statement_timeout") {
            parse_duration(value).ok_or_else(|| {
                let message = format!("invalid value for parameter \"{name}\": \"{value}\"");
                Report::error("22023", message)
            })?;
        }

        if !can_change || IGNORED.contains(&name) {
            return Ok(());
        }
        if local {
            self.local.insert(name, value.into());
        } else {
            self.local.remove(name);
            self.session.insert(name, value.into());
        }
        Ok(())
    }

    /// The value of a setting.
    pub fn get(&self, name: &str) -> Result<&str, Report> {
        let (name, default, _) = look_up(name)?;
        let value = self.local.get(name).or_else(|| self.session.get(name));
        Ok(value.map_or(default, String::as_str))
    }

    /// The name and the value of each reported setting that has changed since the last call.
    pub fn take_changes(&mut self) -> Vec<(&'static str, String)> {
        let mut changes = Vec::new();
        for (name, default, _) in REPORTED {
            let value = self.get(name).unwrap_or(default);
            if self.reported.get(name).map(String::as_str) != Some(value) {
                let value = value.to_string();
                self.reported.insert(name, value.clone());
                changes.push((name, value));
            }
        }
        changes
    }

    /// The transaction has ended. Unless it is committed, its `set` is undone.
    pub fn end_transaction(&mut self, is_committed: bool) {
        self.local.clear();
        if is_committed {
            self.committed.clone_from(&self.session);
        } else {
            self.session.clone_from(&self.committed);
        }
    }

    /// All settings as they were at the beginning.
    pub fn reset(&mut self) {
        self.local.clear();
        self.session.clone_from(&self.initial);
    }

    /// How long a statement may wait; `None` for ever.
    pub fn wait_limit(&self) -> Option<WaitLimit> {
        [("lock_timeout", true), ("statement_timeout", false)]
            .into_iter()
            .filter_map(|(name, is_lock_timeout)| {
                let duration = self.get(name).ok().and_then(parse_duration)?;
                (!duration.is_zero()).then_some(WaitLimit {
                    duration,
                    is_lock_timeout,
                })
            })
            .min_by_key(|limit| limit.duration)
    }
}

fn look_up(name: &str) -> Result<Definition, Report> {
    REPORTED
        .iter()
        .chain(&UNREPORTED)
        .find(|(known, ..)| known.eq_ignore_ascii_case(name))
        .copied()
        .ok_or_else(|| {
            let message = format!("unrecognized configuration parameter \"{name}\"");
            Report::error("42704", message)
        })
}

/// Whether a value that cannot be changed is asked for as it is.
fn is_equivalent(name: &str, requested: &str, value: &str) -> bool {
    let normalize = |text: &str| text.to_lowercase().replace(['-', ' ', '\''], "");
    match name {
        // All text is UTF-8, and ASCII is a part of it.
        "client_encoding" => {
            matches!(
                normalize(requested).as_str(),
                "utf8" | "unicode" | "sql_ascii"
            )
        }
        "DateStyle" => normalize(requested).starts_with("iso"),
        _ if value == "on" => matches!(normalize(requested).as_str(), "on" | "true" | "yes" | "1"),
        _ if value == "off" => {
            matches!(normalize(requested).as_str(), "off" | "false" | "no" | "0")
        }
        _ => normalize(requested) == normalize(value),
    }
}

/// `100`, in milliseconds, or with a unit: `2s`, `5min`.
fn parse_duration(text: &str) -> Option<Duration> {
    let text = text.trim();
    let digits_end = text
        .find(|c: char| !c.is_ascii_digit())
        .unwrap_or(text.len());
    let number: u64 = text[..digits_end].parse().ok()?;
    let unit_millis = match text[digits_end..].trim() {
        "" | "ms" => 1,
        "s" => 1000,
        "min" => 60_000,
        "h" => 3_600_000,
        "d" => 86_400_000,
        _ => return None,
    };
    number.checked_mul(unit_millis).map(Duration::from_millis)
}
