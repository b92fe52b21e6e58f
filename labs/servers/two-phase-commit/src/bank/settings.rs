//! A session's settings, which clients change with `set` and read with `show`.
//!
//! As in PostgreSQL, a `set` is undone if its transaction rolls back, and a `set local` only lasts
//! until the transaction ends. Many of our settings are fixed. A client may still set one of those,
//! but only to the value that it already has.

use super::SERVER_VERSION;
use crate::wire::{Report, sqlstate};
use std::collections::BTreeMap;
use std::time::Duration;

#[derive(Clone, Copy)]
struct Definition {
    /// The name as PostgreSQL spells it.
    name: &'static str,
    default: &'static str,
    can_change: bool,
}

const fn fixed(name: &'static str, default: &'static str) -> Definition {
    Definition {
        name,
        default,
        can_change: false,
    }
}

const fn settable(name: &'static str, default: &'static str) -> Definition {
    Definition {
        name,
        default,
        can_change: true,
    }
}

/// The settings that PostgreSQL reports to the client at startup and whenever they change.
const REPORTED: [Definition; 13] = [
    settable("application_name", ""),
    fixed("client_encoding", "UTF8"),
    fixed("DateStyle", "ISO, MDY"),
    fixed("default_transaction_read_only", "off"),
    fixed("in_hot_standby", "off"),
    fixed("integer_datetimes", "on"),
    settable("IntervalStyle", "postgres"),
    fixed("is_superuser", "on"),
    fixed("server_encoding", "UTF8"),
    fixed("server_version", SERVER_VERSION),
    fixed("session_authorization", ""),
    fixed("standard_conforming_strings", "on"),
    settable("TimeZone", "UTC"),
];

const UNREPORTED: [Definition; 11] = [
    settable("bytea_output", "hex"),
    settable("client_min_messages", "notice"),
    fixed("default_transaction_isolation", "read committed"),
    settable("extra_float_digits", "1"),
    fixed("idle_in_transaction_session_timeout", "0"),
    settable("lock_timeout", "0"),
    settable("search_path", "\"$user\", public"),
    settable("statement_timeout", "0"),
    settable("synchronous_commit", "on"),
    fixed("transaction_isolation", "read committed"),
    fixed("transaction_read_only", "off"),
];

/// Clients may set these, but we can't honor them. They keep their defaults, so that `show` reports
/// what's really in effect.
const IGNORED: [&str; 2] = ["client_min_messages", "synchronous_commit"];

/// The settings of a session. A lookup tries `local`, then `session`, and then the default.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// The values from the startup message, which `reset` restores.
    initial: BTreeMap<&'static str, String>,
    /// The values that a rollback restores.
    committed: BTreeMap<&'static str, String>,
    /// The values that we last reported to the client.
    reported: BTreeMap<&'static str, String>,
    session: BTreeMap<&'static str, String>,
    /// The current transaction's `set local` values.
    local: BTreeMap<&'static str, String>,
}

/// How long a statement may wait for a lock.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct WaitLimit {
    pub duration: Duration,
    /// True if the limit comes from `lock_timeout`, and false if it's from `statement_timeout`.
    pub is_lock_timeout: bool,
}

impl Settings {
    /// Creates a session's settings from the parameters in its startup message.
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

    /// Applies the `options` parameter, which looks like `-c name=value --name=value`.
    fn set_options(&mut self, options: &str) -> Result<(), Report> {
        // An escaped space is part of a value. Hide it as a zero byte, which can't otherwise occur.
        let options = options.replace("\\ ", "\0").replace("-c ", "-c");
        for option in options.split_whitespace() {
            let setting = option.strip_prefix("-c").or(option.strip_prefix("--"));
            let Some((name, value)) = setting.and_then(|setting| setting.split_once('=')) else {
                let message =
                    format!("bank-server takes options as \"-c name=value\", not \"{option}\"");
                return Err(Report::error(sqlstate::FEATURE_NOT_SUPPORTED, message));
            };
            self.set(
                &name.replace('-', "_"),
                Some(&value.replace('\0', " ")),
                false,
            )?;
        }
        Ok(())
    }

    /// Changes a setting. `None` restores the value that the session started with.
    pub fn set(&mut self, name: &str, value: Option<&str>, local: bool) -> Result<(), Report> {
        let Definition {
            name,
            default,
            can_change,
        } = look_up(name)?;
        let value = value.unwrap_or(self.initial.get(name).map_or(default, String::as_str));

        if !can_change && !is_equivalent(name, value, self.get(name)?) {
            let message = format!("bank-server has no other value of {name} than {default}");
            return Err(Report::error(sqlstate::FEATURE_NOT_SUPPORTED, message));
        }
        if matches!(name, "lock_timeout" | "statement_timeout") {
            parse_duration(value).ok_or_else(|| {
                let message = format!("invalid value for parameter \"{name}\": \"{value}\"");
                Report::error(sqlstate::INVALID_PARAMETER_VALUE, message)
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

    pub fn get(&self, name: &str) -> Result<&str, Report> {
        let Definition { name, default, .. } = look_up(name)?;
        let value = self.local.get(name).or_else(|| self.session.get(name));
        Ok(value.map_or(default, String::as_str))
    }

    /// Returns the name and value of each reported setting that has changed since the last call.
    pub fn take_changes(&mut self) -> Vec<(&'static str, String)> {
        let mut changes = Vec::new();
        for Definition { name, default, .. } in REPORTED {
            let value = self.get(name).unwrap_or(default);
            if self.reported.get(name).map(String::as_str) != Some(value) {
                let value = value.to_string();
                self.reported.insert(name, value.clone());
                changes.push((name, value));
            }
        }
        changes
    }

    /// Drops the `set local` values, and either keeps or undoes the transaction's other changes.
    pub fn end_transaction(&mut self, is_committed: bool) {
        self.local.clear();
        if is_committed {
            self.committed.clone_from(&self.session);
        } else {
            self.session.clone_from(&self.committed);
        }
    }

    /// Restores the values that the session started with.
    pub fn reset(&mut self) {
        self.local.clear();
        self.session.clone_from(&self.initial);
    }

    /// Returns the shorter of the two timeouts, or `None` if both are off.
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
        .find(|known| known.name.eq_ignore_ascii_case(name))
        .copied()
        .ok_or_else(|| {
            let message = format!("unrecognized configuration parameter \"{name}\"");
            Report::error(sqlstate::UNDEFINED_OBJECT, message)
        })
}

/// Returns true if `requested` is another way to spell a fixed setting's `value`.
fn is_equivalent(name: &str, requested: &str, value: &str) -> bool {
    let normalize = |text: &str| text.to_lowercase().replace(['-', ' ', '\''], "");
    match name {
        // We only use UTF-8, and ASCII is a subset of it.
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

/// Parses a duration such as `2s` or `5min`. A bare number is in milliseconds.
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
