//! What the program `lab` does with a command line.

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

/// Answers the command line, or hands it over. An installed `lab` has a `embedded` release. Returns the exit code.
pub fn run(arguments: &[OsString], embedded: Option<EmbeddedRelease>) -> Result<u8, Error> {
    if cfg!(windows) {
        // An old console prints escape codes as text until a program enables them, which `std` cannot do.
        style::set_colorless();
    }

    let mut command = match (CommandLine::parse(arguments.to_vec()), embedded) {
        (Ok(line), _) if is_own(&line) => return answer(&line, embedded),
        (Ok(line), Some(embedded)) if line.command.program == Program::Update => {
            updater(&line, embedded)?
        }
        // Hand over even a line that this program cannot parse, because the other release may know it.
        (line, Some(embedded)) => match root::around()? {
            Some(root) if !embedded.is_release_of(&root) => other_release(&root),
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

/// The program for this line, built if necessary. Its sources are in `workspace`, or else in the workbook at `root`.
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

/// The updater of the carried release. It is built in the old workbook's build folder, where the updated workbook finds the
/// crates again.
fn updater(line: &CommandLine, embedded: EmbeddedRelease) -> Result<Command, Error> {
    line.at_most(1)?;
    let root = match line.word(0) {
        Some(dir) => root::named(Path::new(&dir))?,
        None => root::around()?.ok_or_else(root::no_workbook)?,
    };

    let release = build_folder::of(&root).join("release");
    embedded.unpack(&release)?;
    let mut command = ensure_built(&Build::new(Program::Update, &release, &root), line, &root)?;
    command.env(bundle::UNPACKED, release);
    Ok(command)
}

/// The workbook's own `cargo lab`, because tests, reports and runner change together.
fn other_release(root: &Path) -> Command {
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

/// Whether `lab` answers this line itself, without a build.
pub fn is_own(line: &CommandLine) -> bool {
    line.command.program == Program::FrontDoor || line.flag("help") || line.flag("version")
}

/// Answers `--help`, `help`, `--version`, `new` or `new-system`.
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
