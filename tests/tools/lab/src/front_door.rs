//! The main logic of `lab`: runs a command itself, or hands it over to the program that implements
//! it, building that program first if necessary.

use crate::command_line::{CommandLine, without_comment};
use crate::commands::{self, Program};
use crate::error::{Error, GOOD};
use crate::installed::EmbeddedRelease;
use crate::program::Build;
use crate::{
    build_folder, bundle, first_screen, new, new_system, next_handout, notes, root, style,
};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Runs the command in `arguments`, and returns its exit code. On Unix, this doesn't return after a
/// successful handover. Only an installed `lab` has an `embedded` release.
pub fn run(arguments: &[OsString], embedded: Option<EmbeddedRelease>) -> Result<u8, Error> {
    if cfg!(windows) {
        // An old console prints escape codes as text until they're enabled, which `std` can't do.
        style::set_colorless();
    }

    let mut command = match (CommandLine::parse(arguments.to_vec()), embedded) {
        (Ok(line), _) if is_own(&line) => return answer(&line, embedded),
        (Ok(line), Some(embedded)) if line.command.program == Program::Update => {
            build_updater(&line, embedded)?
        }
        // Another release may understand a command line that we can't parse.
        (line, Some(embedded)) => match root::enclosing()? {
            Some(root) if !embedded.is_release_of(&root) => defer_to_workbook(&root),
            root => program_for(&line?, &root.ok_or_else(root::no_workbook)?, None)?,
        },
        (line, None) => {
            let line = line?;
            if let Some(command) = next_handout::delegated(&line)? {
                return hand_over(command);
            }
            program_for(&line, &root::find()?, root::from_cargo())?
        }
    };

    command.args(without_comment(arguments.to_vec()));
    hand_over(command)
}

/// Returns the program that implements `line`, building it if necessary. Its sources are in
/// `workspace`, which defaults to the workbook at `root`.
fn program_for(
    line: &CommandLine,
    root: &Path,
    workspace: Option<PathBuf>,
) -> Result<Command, Error> {
    let workspace = workspace.as_deref().unwrap_or(root);
    let build = Build::new(line.command.program, workspace, workspace);
    ensure_built(&build, line, root)
}

fn ensure_built(build: &Build, line: &CommandLine, root: &Path) -> Result<Command, Error> {
    match build.cached_executable() {
        Some(file) => Ok(Command::new(file)),
        None => first_screen::while_building(build, line, root),
    }
}

/// Returns the embedded release's updater. We build it in the old workbook's build directory, so
/// that the workbook can reuse the compiled crates after the update.
fn build_updater(line: &CommandLine, embedded: EmbeddedRelease) -> Result<Command, Error> {
    line.at_most(1)?;
    let root = match line.word(0) {
        Some(dir) => root::named(Path::new(&dir))?,
        None => root::enclosing()?.ok_or_else(root::no_workbook)?,
    };

    let release = build_folder::for_workbook(&root).join("release");
    embedded.unpack(&release)?;
    let mut command = ensure_built(&Build::new(Program::Update, &release, &root), line, &root)?;
    command.env(bundle::UNPACKED, release);
    Ok(command)
}

/// Returns the workbook's own `cargo lab`, and tells the user why. A workbook from another release
/// needs its own tools, because they change together with the tests and their reports.
fn defer_to_workbook(root: &Path) -> Command {
    // A handout gets its updates from the course.
    let advice = if root::is_handed_out(root) {
        ""
    } else {
        ". Run `lab update` to bring the workbook up to date"
    };
    notes::say(&format!(
        "this workbook and the installed `lab` are from different releases, so the workbook's own \
         `cargo lab` will run instead{advice}"
    ));

    let mut command = Command::new("cargo");
    command.arg("lab");
    command
}

/// Replaces this process, so that keys and Ctrl-C reach only the other program.
#[cfg(unix)]
fn hand_over(mut command: Command) -> Result<u8, Error> {
    let error = std::os::unix::process::CommandExt::exec(&mut command);
    let program = Path::new(command.get_program());
    Err(Error::file("start", program)(error))
}

#[cfg(not(unix))]
fn hand_over(mut command: Command) -> Result<u8, Error> {
    let status = command
        .status()
        .map_err(Error::file("start", Path::new(command.get_program())))?;
    let code = status.code().and_then(|code| u8::try_from(code).ok());
    Ok(code.unwrap_or(crate::error::ENVIRONMENT))
}

/// Returns true if `lab` can [`answer`] this command line itself, without building anything.
pub fn is_own(line: &CommandLine) -> bool {
    line.command.program == Program::FrontDoor || line.flag("help") || line.flag("version")
}

/// Runs `help`, `--help`, `--version`, `new` or `new-system`.
pub fn answer(line: &CommandLine, embedded: Option<EmbeddedRelease>) -> Result<u8, Error> {
    if line.command.name == "help" {
        let named = line.word(0).and_then(|name| commands::find(&name));
        style::put(&named.unwrap_or(&commands::COMMANDS[0]).help());
    } else if line.flag("help") {
        style::put(&line.command.help());
    } else if line.flag("version") {
        style::put(concat!("workbook ", env!("CARGO_PKG_VERSION"), "\n"));
    } else if line.command.name == "new-system" {
        new_system::command(line, embedded)?;
    } else {
        new::command(line, embedded)?;
    }
    Ok(GOOD)
}
