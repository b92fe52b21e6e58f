//! Compiles the *live programs*, which run the book's interactive diagrams, either for this machine
//! or to WebAssembly. [`workspace`] generates their sources.

use crate::live_program::Program;
use crate::workspace;
use lab_base::cargo::BUILD_DIR_VAR;
use lab_base::error::Error;
use lab_base::machine::advice_after_build;
use lab_base::{build_folder, cargo};
use lab_core::build::cargo::{allowing_warnings, executables};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::AtomicBool;

const WASM_TARGET: &str = "wasm32-unknown-unknown";
const RUSTFLAGS_SEPARATOR: &str = "\x1f";

/// Cargo's settings for a WebAssembly module, which readers have to download. Link-time
/// optimization doesn't make it any smaller.
const OPTIMIZE_FOR_SIZE: [&str; 2] = ["profile.dev.opt-level='z'", "profile.dev.codegen-units=1"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Platform {
    Native,
    Wasm,
}

/// Explains why this workbook can't build the lab's live program, or returns `None` if it can.
pub fn unavailable_reason(workbook: &Workbook, lab: &Lab) -> Option<String> {
    let name = &lab.name;
    if !workbook.graded_folder(name).join("live.rs").is_file() {
        return Some(format!(
            "the lab `{name}` has no interactive diagrams (tests/graded/{name}/live.rs)"
        ));
    }
    if !workbook.has_reference(name) {
        return Some(format!(
            "this workbook has no reference solution for `{name}` to run"
        ));
    }
    None
}

/// Returns an error that says what to install if rustc doesn't have the WebAssembly target.
pub fn require_wasm(root: &Path) -> Result<(), Error> {
    let output = Command::new(std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()))
        .args(["--print", "target-libdir", "--target", WASM_TARGET])
        .current_dir(root)
        .output()
        .map_err(Error::file("start", Path::new("rustc")))?;

    let lib_dir = String::from_utf8_lossy(&output.stdout);
    if !Path::new(lib_dir.trim()).is_dir() {
        return Err(Error::Environment(format!(
            "the interactive diagrams need Rust's WebAssembly target. Install it from the \
             workbook's directory, then run this command again:\n  rustup target add \
             {WASM_TARGET}"
        )));
    }
    Ok(())
}

/// Builds `programs`, and returns the paths of their executables or modules in the same order.
pub fn build(
    workbook: &Workbook,
    programs: &[Program],
    platform: Platform,
) -> Result<Vec<PathBuf>, Error> {
    let dir = build_folder::for_book(&workbook.root);
    let _lock = build_folder::lock(&dir, &AtomicBool::new(false))?;
    build_folder::claim(&build_folder::for_workbook(&workbook.root), &workbook.root);

    let mut command = build_command(&workbook.root, &dir, platform);
    workspace::for_programs(workbook, programs)?.write(&dir.join("live"), &mut command)?;
    let mut built = compile(command, &workbook.root)?;
    programs
        .iter()
        .map(|&program| {
            built
                .remove(&workspace::program_name(program))
                .ok_or_else(|| {
                    Error::Environment(format!(
                        "cargo didn't build a program for `{}`",
                        program.name()
                    ))
                })
        })
        .collect()
}

/// Returns the `cargo build` that compiles the live programs into `build_dir`.
fn build_command(root: &Path, build_dir: &Path, platform: Platform) -> Command {
    let mut command = allowing_warnings();
    command.args(["build", "--bins"]);

    if platform == Platform::Wasm {
        command
            .args(["--target", WASM_TARGET, "--target-dir"])
            .arg(build_dir);
        for setting in OPTIMIZE_FOR_SIZE {
            command.args(["--config", setting]);
        }
        command.env(BUILD_DIR_VAR, build_dir);
        command.env("CARGO_ENCODED_RUSTFLAGS", wasm_flags(root));
    } else {
        cargo::build_in(command.arg("--quiet"), build_dir);
    }

    // This variable would override the generated workspace's profile.
    command.env_remove("CARGO_INCREMENTAL");
    command
}

/// Returns the value of `CARGO_ENCODED_RUSTFLAGS` for a module. Modules get published, so we strip
/// their symbols, and keep this machine's paths out of their panic messages.
fn wasm_flags(root: &Path) -> String {
    let cargo_home = std::env::var_os("CARGO_HOME").map(PathBuf::from);
    let dirs = [std::env::home_dir(), cargo_home, Some(root.to_path_buf())];
    let remap = |dir: PathBuf| format!("--remap-path-prefix={}=", dir.display());
    let mut flags: Vec<String> = dirs.into_iter().flatten().map(remap).collect();
    flags.push("-Cstrip=symbols".to_owned());
    // Otherwise the linker pads every function index and address to five bytes.
    flags.push("-Clink-arg=--compress-relocations".to_owned());
    flags.join(RUSTFLAGS_SEPARATOR)
}

/// Runs `command`, a `cargo build`, and returns the executables by name. Cargo's messages go to
/// stderr.
pub fn compile(mut command: Command, root: &Path) -> Result<BTreeMap<String, PathBuf>, Error> {
    let output = command
        .arg("--message-format=json-render-diagnostics")
        .current_dir(root)
        .stdin(Stdio::null())
        .stderr(Stdio::inherit())
        .output()
        .map_err(Error::file("start", Path::new("cargo")))?;

    if !output.status.success() {
        return Err(Error::Environment(format!(
            "the build failed; see cargo's messages above. {}",
            advice_after_build(&build_folder::for_book(root))
        )));
    }
    Ok(executables(&output.stdout[..], "bin"))
}
