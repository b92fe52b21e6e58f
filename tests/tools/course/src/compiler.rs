//! Keeps a course on one version of Rust.
//!
//! We record the version as a [`Pin`] (`rust-toolchain.toml`) in the instructor's workbook, because
//! rustup obeys that file on every machine that gets a copy: a student's, a CI runner or an
//! autograder. `handout` and `rust` write the pin, and `grade` only checks it.
//!
//! Releases up to 0.6.1 came with a pin, which `git pull` deletes. A workbook without a pin may
//! therefore have a class already, whose version [`earlier_version`] looks for.

use crate::options::Grade;
use crate::results::{Course, siblings};
use lab_base::error::Error;
use lab_base::{notes, style};
use lab_core::workbook::checksums::version::Version;
use lab_core::workbook::durable;
use lab_core::workbook::pin::{self, MINIMUM_RUST, Pin};
use lab_source::contents::PIN;
use std::env;
use std::path::Path;

const HOW_TO_RECORD: &str = "`cargo lab course rust VERSION`";

/// A version of Rust that the course should use.
struct Choice {
    version: Version,
    /// How we know, as a clause that "Rust 1.95.0" can follow, such as "this clone used to pin".
    reason: String,
}

/// Runs `cargo lab course rust VERSION`.
pub fn command(root: &Path, text: &str) -> Result<(), Error> {
    let version = exact_version(text).ok_or_else(|| {
        Error::Usage(format!(
            "`{text}` isn't the full version of a stable Rust: name one such as {MINIMUM_RUST}.0"
        ))
    })?;
    if pin::is_too_old(&version) {
        return Err(Error::Usage(format!(
            "Rust {version} is too old for this workbook: choose {MINIMUM_RUST}.0 or later"
        )));
    }
    write_pin(root, &version, "")
}

/// Returns the pin for a handout to copy. If the workbook doesn't have one yet, this pins the
/// version that the course used before, or else the one that's running.
pub fn ensure_pin(root: &Path) -> Result<Pin, Error> {
    if let Some(pin) = Pin::read(root)? {
        if let Some(version) = pin.version().filter(pin::is_too_old) {
            return Err(Error::Usage(format!(
                "{} names Rust {version}, with which your students couldn't compile this \
                 workbook. {}",
                pin.file,
                upgrade_advice()
            )));
        }
        note_if_unversioned(&pin);
        return Ok(pin);
    }

    let running = lab_grade::toolchain();
    let Choice { version, reason } = earlier_version(root, None)
        .or_else(|| {
            Some(Choice {
                version: stable_version(&running)?,
                reason: "you're running".into(),
            })
        })
        .ok_or_else(|| {
            Error::Usage(format!(
                "a course needs a stable version of Rust, but the compiler here is {running}. \
                 Choose one with {HOW_TO_RECORD}, then write the handout again"
            ))
        })?;

    write_pin(root, &version, &format!(", which {reason}"))?;
    style::put(&format!(
        "If your class already has a different version, or you'd prefer one, run {HOW_TO_RECORD} \
         and write a new handout.\n"
    ));
    Ok(Pin::parse(PIN, &pin_text(&version)))
}

/// Fails if grading would use a different compiler than the course's. It only prints a note for
/// another patch release, a dry run or `--in-handout`. `earlier` has the results that this run adds
/// to.
pub fn check(root: &Path, earlier: Option<&Course>, options: &Grade) -> Result<(), Error> {
    let running = lab_grade::toolchain();
    let pin = Pin::read(root)?;

    let (wanted, reason, fix) = if let Some(pin) = &pin {
        note_if_unversioned(pin);
        let Some(version) = pin.version() else {
            return Ok(());
        };
        let fix = if pin::is_too_old(&version) {
            upgrade_advice()
        } else {
            override_advice().into()
        };
        (version, format!("{} names", pin.file), fix)
    } else if let Some(Choice { version, reason }) = earlier_version(root, earlier) {
        let fix = format!("Run `cargo lab course rust {version}` to record that version");
        (version, reason, fix)
    } else {
        notes::say(&format!(
            "your course hasn't recorded a version of Rust, so this run uses {running}. \
             Record the version that your class has with {HOW_TO_RECORD}"
        ));
        return Ok(());
    };

    let found = stable_version(&running);
    let is_running = |version: &Version| {
        found
            .as_ref()
            .is_some_and(|found| found.starts_with(version))
    };
    if is_running(&wanted) {
        if pin.is_none() {
            notes::say(&format!(
                "{PIN} is missing, but {reason} Rust {wanted}. {fix}"
            ));
        }
        return Ok(());
    }

    let mismatch = format!("the compiler here is {running}, but {reason} Rust {wanted}. {fix}");
    // A platform may only offer the latest patch release, or choose the compiler for a student's
    // repository. Neither should cost students their feedback.
    if is_running(&wanted.without_patch()) || options.in_handout || options.dry_run {
        notes::say(&mismatch);
        return Ok(());
    }
    Err(Error::Environment(format!(
        "no student was graded, because {mismatch}"
    )))
}

fn upgrade_advice() -> String {
    format!("Move your course to {MINIMUM_RUST}.0 or later with {HOW_TO_RECORD}")
}

/// Returns advice on how to make the pin take effect.
fn override_advice() -> &'static str {
    // Rustup sets this variable for every cargo that it starts.
    if env::var_os("RUSTUP_TOOLCHAIN").is_some() {
        "Unset the variables RUSTUP_TOOLCHAIN and RUSTC, run `rustup override unset` and \
         `rustup toolchain install`, and start `cargo lab` without `+…`"
    } else {
        "This cargo doesn't come from rustup. Install rustup from https://rustup.rs, put \
         ~/.cargo/bin first in PATH, and run `rustup toolchain install`"
    }
}

fn note_if_unversioned(pin: &Pin) {
    if pin.version().is_none() {
        notes::say(&format!(
            "{} doesn't name a version of Rust, so you and your students may get different \
             compilers. Record one with {HOW_TO_RECORD}",
            pin.file
        ));
    }
}

/// Pins `version`, and tells the instructor what to do next. `origin` follows the version in that
/// message.
fn write_pin(root: &Path, version: &Version, origin: &str) -> Result<(), Error> {
    // If the workbook has the legacy file, rustup ignores the other one.
    let file = Pin::read(root)?.map_or(PIN, |pin| pin.file);
    durable::replace(&root.join(file), pin_text(version).as_bytes())?;
    style::put(&format!(
        "Your course now uses Rust {version}{origin}. That's recorded in {file}.\n\
         Commit that file, and run `rustup toolchain install` here to download the version.\n"
    ));
    Ok(())
}

fn pin_text(version: &Version) -> String {
    // An editor uses the pinned toolchain's rust-analyzer, which needs `rust-src`.
    format!(
        r#"# This course's version of Rust. Instructors change it with `cargo lab course rust VERSION`.
[toolchain]
channel = "{version}"
components = ["rustfmt", "clippy", "rust-analyzer", "rust-src"]
profile = "minimal"
"#
    )
}

/// Looks in git's reflog and in stored results for the version that the course used before. One
/// that can't compile this release doesn't count.
fn earlier_version(root: &Path, earlier: Option<&Course>) -> Option<Choice> {
    let is_supported = |version: &Version| !pin::is_too_old(version);
    if let Some(version) = pin::version_in_reflog(root).filter(is_supported) {
        return Some(Choice {
            version,
            reason: "this clone used to pin".into(),
        });
    }

    // If the results disagree, we assume that the course moved to the newer version.
    let version = siblings::find_under(root)
        .iter()
        .map(|(_, course)| course)
        .chain(earlier)
        .filter(|course| !course.students.is_empty())
        .filter_map(|course| stable_version(course.conditions.compiler()?))
        .filter(is_supported)
        .max()?;
    Some(Choice {
        version,
        reason: "your earlier results were graded with".into(),
    })
}

/// Parses the output of `rustc --version`. Returns `None` for a beta or a nightly compiler.
fn stable_version(compiler: &str) -> Option<Version> {
    exact_version(compiler.split(' ').nth(1)?)
}

/// Accepts `1.95.0`, but neither `1.95` nor `1.95.0-nightly`.
fn exact_version(text: &str) -> Option<Version> {
    Version::parse(text)
        .filter(|version| version.to_string() == text && text.split('.').count() == 3)
}
