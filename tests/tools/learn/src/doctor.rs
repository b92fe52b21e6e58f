//! `cargo lab doctor` checks this machine's setup, and says how to get whatever is missing.
//!
//! Each check prints its own result. The ones that grading depends on also return whether they
//! passed.

use crate::args;
use lab_base::build_folder;
use lab_base::error::Error;
use lab_base::machine;
use lab_base::style::{self, Color, paint};
use lab_core::build::linker;
use lab_core::exec::process::End;
use lab_core::exec::{capture, temporary};
use lab_core::hunt::sources::GET_RUSTFMT;
use lab_core::limits::{Enforced, Limits};
use lab_core::workbook::checksums::version::Version;
use lab_core::workbook::limits_table::LimitsTable;
use lab_core::workbook::manifest::{Lab, Program};
use lab_core::workbook::pin::Pin;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::{Workbook, durable};
use std::fs;
use std::io::ErrorKind;
use std::net::{Ipv4Addr, TcpListener};
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::time::Duration;

/// Runs all checks. Returns true if grading has all it needs, which doesn't include real systems.
pub fn command(workbook: &Workbook, args: &args::Doctor) -> Result<bool, Error> {
    let mut passed = check_toolchain(workbook);
    passed &= check_linker(workbook);
    check_rustfmt();
    passed &= check_progress(workbook);
    passed &= check_disk(workbook);
    passed &= check_temp_dir();
    check_port(args.port);
    check_browser();
    check_limits();

    style::put("\n  real systems, for the exercises after each lab (optional)\n");
    if !cfg!(unix) {
        report_note("all", "`cargo lab real` and `cargo lab shop` need WSL 2");
        return Ok(passed);
    }
    for (program, labs) in needed_programs(&workbook.labs) {
        check_real_system(program, &labs);
    }
    Ok(passed)
}

fn report(color: Color, status: &str, what: &str, text: &str) {
    let status = paint(color, &format!("{status:<8}"));
    style::put(&format!("  {status}  {what:<13} {text}\n"));
}

fn report_ok(what: &str, text: &str) {
    report(Color::Green, "ok", what, text);
}

fn report_note(what: &str, text: &str) {
    report(Color::Yellow, "note", what, text);
}

/// Reports a failed check. Always returns false, for the check to return.
fn report_missing(what: &str, text: &str) -> bool {
    report(Color::Red, "MISSING", what, text);
    false
}

/// Runs `program` with `flag`, and returns its first nonblank line of output if it succeeds.
fn version_of(program: &Path, flag: &str) -> Option<String> {
    let limits = Limits {
        wall: Duration::from_secs(10),
        memory_bytes: 64 << 30,
        ..Limits::default()
    };
    let outcome = capture::run(program, &limits, &AtomicBool::new(false), |command| {
        command.arg(flag);
    })
    .ok()?;

    let line = style::without_colors(&outcome.output)
        .lines()
        .find(|line| !line.trim().is_empty())?
        .trim()
        .to_string();
    (outcome.end == End::Exited(0)).then_some(line)
}

fn find_on_path(name: &str) -> Option<PathBuf> {
    let file = format!("{name}{}", std::env::consts::EXE_SUFFIX);
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path)
        .map(|dir| dir.join(&file))
        .find(|path| path.is_file())
}

fn check_toolchain(workbook: &Workbook) -> bool {
    let Some(found) = find_on_path("rustc").and_then(|rustc| version_of(&rustc, "--version"))
    else {
        return report_missing(
            "toolchain",
            "no rustc on PATH: install Rust from https://rustup.rs",
        );
    };
    let pin = match Pin::read(&workbook.root) {
        Ok(pin) => pin,
        Err(error) => return report_missing("toolchain", &error.to_string()),
    };

    let installed = found.split(' ').nth(1).and_then(Version::parse);
    if let Some(pin) = pin
        && let Some(wanted) = pin.version()
        && !installed.is_some_and(|installed| installed.starts_with(&wanted))
    {
        // Rustup passes its choice on in this variable.
        let advice = advice_on_toolchain(std::env::var_os("RUSTUP_TOOLCHAIN").is_some());
        let mut text = format!("{found}, but {} asks for {wanted}: {advice}", pin.file);
        if !lab_base::root::is_handed_out(&workbook.root) {
            text += ". If you aren't teaching a course, you can delete that file instead";
        }
        return report_missing("toolchain", &text);
    }
    report_ok("toolchain", &found);
    true
}

/// Returns advice for when the toolchain isn't the pinned one. Rustup obeys `rust-toolchain.toml`
/// unless something overrides it.
fn advice_on_toolchain(by_rustup: bool) -> &'static str {
    if !by_rustup {
        "this cargo doesn't come from rustup. Put ~/.cargo/bin first in PATH, or install Rust from \
         https://rustup.rs"
    } else if cfg!(windows) {
        "something is overriding it. Remove the RUSTUP_TOOLCHAIN variable, try \
         `rustup override unset`, and run `cargo lab` without `+…`"
    } else {
        "something is overriding it. Try `unset RUSTUP_TOOLCHAIN` and `rustup override unset`, and \
         run `cargo lab` without `+…`"
    }
}

/// Links a program instead of looking for `cc`, because a cargo config or conda can choose another
/// linker.
fn check_linker(workbook: &Workbook) -> bool {
    let limits = LimitsTable::default().for_compiler();
    match linker::fault(&build_folder::for_workbook(&workbook.root), &limits) {
        Ok(None) => {
            report_ok("linker", "links an empty program");
            true
        }
        Ok(Some(fault)) if fault.cause.contains("linker `cc`") => report_missing(
            "linker",
            "no cc on PATH: sudo apt install build-essential · xcode-select --install",
        ),
        Ok(Some(fault)) => report_missing("linker", &format!("{}: {}", fault.cause, fault.advice)),
        Err(error) => report_missing("linker", &error.to_string()),
    }
}

fn check_rustfmt() {
    match find_on_path("rustfmt").and_then(|rustfmt| version_of(&rustfmt, "--version")) {
        Some(version) => report_ok("rustfmt", &version),
        None => report_note(
            "rustfmt",
            &format!("only the bug hunts need it: {GET_RUSTFMT}"),
        ),
    }
}

fn check_progress(workbook: &Workbook) -> bool {
    match Progress::load(workbook) {
        Ok(loaded) => {
            let file = workbook.own_folder().join("progress.json");
            report_ok("progress", &file.display().to_string());
            if let Some(warning) = loaded.warning {
                report_note("progress", &warning);
            }
            if !durable::has_locks(&workbook.own_folder()) {
                report_note(
                    "locks",
                    "no file locking here: run only one `cargo lab` at a time",
                );
            }
            true
        }
        Err(error) => report_missing("progress", &error.to_string()),
    }
}

fn check_temp_dir() -> bool {
    match temporary::check_free_space(temporary::MIN_FREE_BYTES_FOR_BUILD) {
        Ok(()) => {
            let dir = std::env::temp_dir().display().to_string();
            report_ok("temporary", &dir);
            true
        }
        Err(error) => report_missing("temporary", &error.to_string()),
    }
}

/// Roughly how much space it takes to build everything.
const MIN_FREE_MIB: u64 = 3_000;

fn check_disk(workbook: &Workbook) -> bool {
    let build_dir = build_folder::for_workbook(&workbook.root);
    let existing = build_dir.ancestors().find(|dir| dir.is_dir());
    let Some(free) = existing.and_then(machine::free_mib) else {
        report_note("disk", "can't tell how much space is free");
        return true;
    };
    if free < MIN_FREE_MIB {
        report_missing(
            "disk",
            &format!("{free} MiB free, but a build needs up to {MIN_FREE_MIB}: try `cargo clean`"),
        )
    } else {
        report_ok("disk", &format!("{free} MiB free"));
        true
    }
}

fn check_port(requested: Option<u16>) {
    let port = requested.unwrap_or(lab_base::waiting_page::PORT);
    match TcpListener::bind((Ipv4Addr::LOCALHOST, port)) {
        Ok(_) => report_ok("port", &format!("{port} is free for the book")),
        Err(error) if error.kind() == ErrorKind::AddrInUse => report_note(
            "port",
            &format!("{port} is in use, so the book will use the next free port"),
        ),
        Err(error) if error.kind() == ErrorKind::AddrNotAvailable => report_note(
            "port",
            "can't serve the book without the address 127.0.0.1: run `ip link set lo up`",
        ),
        Err(error) => report_note(
            "port",
            &format!("can't use {port} ({error}): choose another port with --port"),
        ),
    }
}

fn check_browser() {
    let opener = lab_base::browser::Opener::current().program;
    match find_on_path(opener) {
        Some(_) => report_ok("browser", &format!("opens with {opener}")),
        None => report_note(
            "browser",
            &format!("no {opener}: open the printed address yourself"),
        ),
    }
}

fn check_limits() {
    match Enforced::on_this_system().warning() {
        Some(problem) => report_note("limits", &problem),
        None => report_ok(
            "limits",
            "wall time, CPU time, memory and output of each test",
        ),
    }
}

/// Returns each program that `labs` need, with a comma-separated list of the labs that need it.
fn needed_programs<'l>(labs: impl IntoIterator<Item = &'l Lab>) -> Vec<(&'l Program, String)> {
    let mut programs: Vec<(&Program, String)> = Vec::new();
    for lab in labs {
        for program in &lab.programs {
            let user = match &program.reason {
                Some(reason) => format!("{} ({reason})", lab.name),
                None => lab.name.clone(),
            };
            match programs
                .iter_mut()
                .find(|(other, _)| other.name == program.name)
            {
                Some((_, users)) => *users += &format!(", {user}"),
                None => programs.push((program, user)),
            }
        }
    }
    programs
}

/// Says which of this lab's real systems aren't installed, and how to get them.
pub fn report_missing_systems(lab: &Lab) {
    for (program, labs) in needed_programs([lab]) {
        if let Err(advice) = installed_version(program) {
            report_not_installed(program, &labs, &advice);
        }
    }
}

/// Finds a real system's executable. Debian doesn't put PostgreSQL's server on the `PATH`, but in a
/// directory for each version, where the exercise looks too.
fn find_installed(program: &str) -> Option<PathBuf> {
    let in_postgres_dirs = || {
        fs::read_dir("/usr/lib/postgresql")
            .ok()?
            .flatten()
            .map(|version| version.path().join("bin").join(program))
            .find(|path| path.is_file())
    };
    find_on_path(program).or_else(in_postgres_dirs)
}

/// Returns the version of a real system, or else advice on how to get it.
///
/// Finding the file isn't enough. For example, macOS always has a `java`, which only prints an
/// error unless a Java runtime is installed.
fn installed_version(program: &Program) -> Result<String, String> {
    let install = &program.install;
    let path = find_installed(&program.name).ok_or(install)?;
    version_of(&path, &program.version).ok_or_else(|| {
        let command = format!("{} {}", path.display(), program.version);
        format!("{install} (`{command}` fails)")
    })
}

fn check_real_system(program: &Program, labs: &str) {
    match installed_version(program) {
        Ok(version) => report_ok(&program.name, &format!("{version}   ({labs})")),
        Err(advice) => report_not_installed(program, labs, &advice),
    }
}

fn report_not_installed(program: &Program, labs: &str, advice: &str) {
    let text = format!("for {labs}: {advice}");
    report(Color::Yellow, "not here", &program.name, &text);
}
