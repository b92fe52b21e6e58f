//! Splits a command line into its command, its positional arguments ("words") and its options.
//!
//! Each command converts the [`CommandLine`] to its own argument type. We record which options it
//! reads along the way, so that [`CommandLine::read`] can warn about the rest. An unused option
//! isn't an error, because scripts written for earlier releases may pass it.

use crate::commands::{self, COMMANDS, COMMON, Command, WITH_VALUE};
use crate::error::Error;
use crate::spelling::suggestion;
use crate::{notes, style};
use std::cell::Cell;
use std::ffi::{OsStr, OsString};
use std::path::{Component, Path, PathBuf};
use std::str::FromStr;

/// A command with its words and options, not yet checked against the workbook.
#[derive(Clone, Debug)]
pub struct CommandLine {
    pub command: &'static Command,
    /// The positional arguments after the command's name.
    pub words: Vec<String>,
    /// The unparsed arguments after `course`, which has its own options.
    pub rest: Vec<OsString>,
    options: Vec<ParsedOption>,
}

#[derive(Clone, Debug)]
struct ParsedOption {
    name: String,
    /// Empty for a flag.
    value: OsString,
    was_read: Cell<bool>,
}

impl CommandLine {
    /// Parses the arguments after the program's name. Options can appear anywhere, as
    /// `--name value` or `--name=value`. If `--plain` is among them, it takes effect right away.
    pub fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<CommandLine, Error> {
        let mut arguments = without_comment(arguments);
        let mut words = Vec::new();
        let mut options = Vec::new();
        let mut options_ended = false;
        while let Some(argument) = arguments.next() {
            let word = utf8(&argument)?;
            if word == "--" && !options_ended {
                options_ended = true;
            } else if word.starts_with('-') && word != "-" && !options_ended {
                options.extend(parse_option(word, &mut arguments)?);
            } else {
                words.push(word.to_string());
                if words == ["course"] {
                    break;
                }
            }
        }

        let name = if words.is_empty() {
            String::new()
        } else {
            words.remove(0)
        };
        let command = commands::find(&name).ok_or_else(|| {
            Error::Usage(format!(
                "there is no command `{name}`; `cargo lab --help` lists them{}",
                suggestion(&name, COMMANDS.iter().map(|command| command.name))
            ))
        })?;

        let rest = arguments.collect();
        let line = CommandLine {
            command,
            words,
            rest,
            options,
        };
        if line.flag("plain") {
            style::set_plain();
        }
        Ok(line)
    }

    /// Builds a command's arguments with `parse`, and warns about each option that it didn't read.
    pub fn read<T>(&self, parse: impl FnOnce(&Self) -> Result<T, Error>) -> Result<T, Error> {
        let args = parse(self)?;
        let title = self.command.title();
        for option in self.options.iter().filter(|option| !option.was_read.get()) {
            let name = &option.name;
            notes::say(&format!(
                "--{name} has no effect here and is ignored; `{title} --help` lists the options"
            ));
        }
        Ok(args)
    }

    pub fn word(&self, index: usize) -> Option<String> {
        self.words.get(index).cloned()
    }

    /// Fails with a usage error if there are more than `count` words.
    pub fn at_most(&self, count: usize) -> Result<(), Error> {
        let title = self.command.title();
        match self.words.get(count) {
            None => Ok(()),
            Some(word) => Err(Error::Usage(format!(
                "`{title}` got an unexpected argument `{word}`; see `{title} --help`"
            ))),
        }
    }

    pub fn flag(&self, name: &str) -> bool {
        self.value(name).is_some()
    }

    pub fn path(&self, name: &str) -> Option<PathBuf> {
        self.value(name).map(PathBuf::from)
    }

    pub fn text(&self, name: &str) -> Option<String> {
        Some(self.value(name)?.to_string_lossy().into_owned())
    }

    /// Returns the value of a numeric option, or `None` if it's absent or doesn't parse as a `T`.
    pub fn number<T: FromStr>(&self, name: &str) -> Option<T> {
        self.text(name)?.parse().ok()
    }

    /// Returns the last value given for the option `name`, and marks the option as read.
    ///
    /// Panics if the command's entry in [`COMMANDS`] doesn't allow the option.
    fn value(&self, name: &str) -> Option<&OsStr> {
        let mut listed = self.command.options.iter().chain(&COMMON);
        assert!(
            listed.any(|(other, _)| *other == name),
            "the help of `{}` lacks --{name}",
            self.command.name
        );

        let mut value = None;
        for option in self.options.iter().filter(|option| option.name == name) {
            option.was_read.set(true);
            value = Some(option.value.as_os_str());
        }
        value
    }
}

/// Returns the arguments before a lone `#`. Interactive zsh and cmd pass a pasted comment on to the
/// program.
pub fn without_comment(
    arguments: impl IntoIterator<Item = OsString>,
) -> impl Iterator<Item = OsString> {
    arguments.into_iter().take_while(|argument| argument != "#")
}

/// Makes `path` absolute, and resolves its symlinks and `..` components. It doesn't have to exist.
pub fn resolved(path: &Path) -> Result<PathBuf, Error> {
    let absolute = std::path::absolute(path).map_err(Error::file("find", path))?;
    let mut resolved = PathBuf::new();
    for part in absolute.components() {
        match part {
            Component::ParentDir => {
                resolved.pop();
            }
            part => resolved.push(part),
        }
        if resolved.is_symlink() {
            resolved =
                crate::portable::canonicalize(&resolved).map_err(Error::file("find", &resolved))?;
        }
    }
    Ok(resolved)
}

/// Returns true if `word` looks like an option. It can then only be a value as `--name=word`.
pub fn is_option(word: &OsStr) -> bool {
    matches!(
        word.as_encoded_bytes(),
        [b'-', b'-', ..] | b"-h" | b"-V" | b"-y"
    )
}

fn utf8(argument: &OsStr) -> Result<&str, Error> {
    argument
        .to_str()
        .ok_or_else(|| usage_error(&format!("{argument:?} is not UTF-8")))
}

fn usage_error(problem: &str) -> Error {
    Error::Usage(format!(
        "{problem}; `cargo lab --help` lists the commands and options"
    ))
}

/// Parses a long option, or a group of short flags such as `-hy`. If the option needs a value and
/// has no `=`, the value is taken from `rest`.
fn parse_option(
    word: &str,
    rest: &mut impl Iterator<Item = OsString>,
) -> Result<Vec<ParsedOption>, Error> {
    let new_option = |name: &str, value| ParsedOption {
        name: name.to_string(),
        value,
        was_read: Cell::new(false),
    };
    let Some(long) = word.strip_prefix("--") else {
        let short = |letter| match letter {
            'h' => Ok(new_option("help", OsString::new())),
            'V' => Ok(new_option("version", OsString::new())),
            'y' => Ok(new_option("yes", OsString::new())),
            _ => Err(usage_error(&format!("there is no option -{letter}"))),
        };
        return word.chars().skip(1).map(short).collect();
    };

    let (name, inline_value) = match long.split_once('=') {
        Some((name, value)) => (name, Some(OsString::from(value))),
        None => (long, None),
    };
    let known = COMMANDS
        .iter()
        .flat_map(|command| command.options)
        .chain(&COMMON);
    if !known.clone().any(|(other, _)| *other == name) {
        let unknown = usage_error(&format!("there is no option --{name}"));
        let similar = suggestion(name, known.map(|(other, _)| format!("--{other}")));
        return Err(Error::Usage(format!("{unknown}{similar}")));
    }

    let takes_value = WITH_VALUE.iter().any(|(other, _)| *other == name);
    let value = match inline_value {
        Some(_) if !takes_value => {
            return Err(usage_error(&format!("--{name} doesn't take a value")));
        }
        Some(value) => value,
        None if takes_value => rest
            .next()
            .filter(|value| !is_option(value))
            .ok_or_else(|| usage_error(&format!("--{name} needs a value")))?,
        None => OsString::new(),
    };

    validate_number(name, &value.to_string_lossy())?;
    Ok(vec![new_option(name, value)])
}

/// Fails if `name` is a numeric option and `text` doesn't parse. `--seconds` is left to the
/// commands, whose limits differ.
fn validate_number(name: &str, text: &str) -> Result<(), Error> {
    match name {
        "port" if text.parse::<u16>().is_err() => Err(usage_error(&format!(
            "--port takes a number up to 65535, not `{text}`"
        ))),
        "seed" | "seeds" | "at" | "from" | "without" if text.parse::<u64>().is_err() => Err(
            usage_error(&format!("--{name} takes a whole number, not `{text}`")),
        ),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<CommandLine, Error> {
        CommandLine::parse(line.split_whitespace().map(OsString::from))
    }

    #[test]
    fn options_can_appear_anywhere() {
        let line =
            parse("--seeds 2 test lock --seed 7 3 --keep=drop:1>2#3,dup:0>1#1 --seed 8").unwrap();
        assert_eq!(line.command.name, "test");
        assert_eq!(line.words, ["lock", "3"]);
        assert_eq!(line.number("seeds"), Some(2));
        assert_eq!(line.number("seed"), Some(8));
        assert_eq!(line.text("keep").unwrap(), "drop:1>2#3,dup:0>1#1");
        assert!(parse("hint -hy").unwrap().flag("yes"));
        assert_eq!(parse("new -- --name").unwrap().words, ["--name"]);
    }

    #[test]
    fn course_reads_its_own_options() {
        let line = parse("course grade --jobs 2 --help").unwrap();
        assert_eq!(line.rest, ["grade", "--jobs", "2", "--help"]);
        assert!(!line.flag("help"));
    }

    #[test]
    fn invalid_arguments_are_usage_errors_that_point_to_the_help() {
        for line in [
            "tset",
            "--sed 7",
            "-x",
            "test --seeds many",
            "test --seeds",
            "--port 99999",
            "hint --yes=no",
        ] {
            let error = parse(line).unwrap_err();
            assert_eq!(error.exit_code(), 2, "{line}");
            assert!(error.to_string().contains("cargo lab --help"), "{error}");
        }
    }

    #[test]
    fn an_option_is_not_the_value_of_the_one_before_it() {
        for line in ["replay --only --open", "test --only -h", "test --keep -- a"] {
            let error = parse(line).unwrap_err().to_string();
            assert!(error.contains("needs a value"), "{error}");
        }
        let line = parse("replay --only=--open").unwrap();
        assert_eq!(line.text("only").unwrap(), "--open");
    }
}
