//! Compiles the labs' live programs, for this machine or as WebAssembly.

use crate::workspace;
use lab::error::Error;
use lab::machine::advice_after_build;
use lab::{build_folder, cargo};
use lab_core::build::cargo::{allowing_warnings, executables};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::AtomicBool;

const WASM_TARGET: &str = "wasm32-unknown-unknown";

/// The settings of a module, which a page must download. Link-time optimisation makes it no smaller.
const OPTIMIZE_FOR_SIZE: [&str; 2] = ["profile.dev.opt-level='z'", "profile.dev.codegen-units=1"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Platform {
    Native,
    Wasm,
}

/// The package of the toy systems. They need no reference, so a handout runs them too.
pub const TOYS: &str = "tests/exercises/toys";

/// What a live program runs.
#[derive(Clone, Copy)]
pub enum Program<'w> {
    Reference(&'w Lab),
    Toys,
}

impl<'w> Program<'w> {
    /// What pages and `cargo lab live` call it.
    pub fn name(self) -> &'w str {
        match self {
            Program::Reference(lab) => &lab.name,
            Program::Toys => "toys",
        }
    }

    /// The toys, if this workbook has them.
    pub fn toys(workbook: &Workbook) -> Option<Self> {
        workbook.root.join(TOYS).is_dir().then_some(Program::Toys)
    }
}

/// Why a lab cannot run live in this workbook.
pub fn unavailable_reason(workbook: &Workbook, lab: &Lab) -> Option<String> {
    let name = &lab.name;
    if !workbook.graded_folder(name).join("live.rs").is_file() {
        return Some(format!(
            "the lab `{name}` has no interactive diagrams (tests/graded/{name}/live.rs)"
        ));
    }
    let why = || format!("this workbook has no reference solution for `{name}` to run");
    (!workbook.has_reference(name)).then(why)
}

/// Says what to install, unless the compiler can build WebAssembly.
pub fn require_wasm(root: &Path) -> Result<(), Error> {
    let mut rustc = Command::new(std::env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()));
    rustc.args(["--print", "target-libdir", "--target", WASM_TARGET]);
    let output = rustc.current_dir(root).output();
    let output = output.map_err(Error::file("start", Path::new("rustc")))?;
    match Path::new(String::from_utf8_lossy(&output.stdout).trim()).is_dir() {
        true => Ok(()),
        false => Err(Error::Environment(format!(
            "the interactive diagrams need Rust's WebAssembly target. Install it from the workbook's directory, then run this command \
             again:\n  rustup target add {WASM_TARGET}"
        ))),
    }
}

/// Builds the programs, and returns their files in the same order.
pub fn build(
    workbook: &Workbook,
    programs: &[Program],
    platform: Platform,
) -> Result<Vec<PathBuf>, Error> {
    let dir = build_folder::of_book(&workbook.root);
    let _lock = build_folder::lock(&dir, &AtomicBool::new(false))?;
    build_folder::begin(&build_folder::of(&workbook.root), &workbook.root);
    let sources = dir.join("live");
    workspace::write(workbook, programs, &sources)?;
    let mut command = allowing_warnings();
    command
        .args(["build", "--bins", "--manifest-path"])
        .arg(sources.join("Cargo.toml"));
    if platform == Platform::Wasm {
        command
            .args(["--target", WASM_TARGET, "--target-dir"])
            .arg(&dir);
        command.args(
            OPTIMIZE_FOR_SIZE
                .into_iter()
                .flat_map(|setting| ["--config", setting]),
        );
        command.env("CARGO_BUILD_BUILD_DIR", &dir);
        command.env("CARGO_ENCODED_RUSTFLAGS", wasm_flags(&workbook.root));
    } else {
        cargo::build_in(command.arg("--quiet"), &dir);
    }
    // It would override the workspace's profile.
    command.env_remove("CARGO_INCREMENTAL");
    let mut built = compile(command, &workbook.root)?;
    let file = |program: &Program| {
        let missing = || {
            Error::Environment(format!(
                "cargo didn't build a program for `{}`",
                program.name()
            ))
        };
        built
            .remove(&workspace::program_name(*program))
            .ok_or_else(missing)
    };
    programs.iter().map(file).collect()
}

/// A module is published, so it has no symbols, and its panic messages name no folder of this machine.
fn wasm_flags(root: &Path) -> String {
    let cargo_home = std::env::var_os("CARGO_HOME").map(PathBuf::from);
    let dirs = [std::env::home_dir(), cargo_home, Some(root.to_path_buf())];
    let remap = |dir: PathBuf| format!("--remap-path-prefix={}=", dir.display());
    let mut flags: Vec<String> = dirs.into_iter().flatten().map(remap).collect();
    flags.push("-Cstrip=symbols".to_owned());
    flags.join("\x1f")
}

/// Runs `cargo build`, whose messages go to standard error. Returns the programs by their names.
pub fn compile(mut command: Command, root: &Path) -> Result<BTreeMap<String, PathBuf>, Error> {
    command
        .arg("--message-format=json-render-diagnostics")
        .current_dir(root);
    let output = command
        .stdin(Stdio::null())
        .stderr(Stdio::inherit())
        .output();
    let output = output.map_err(Error::file("start", Path::new("cargo")))?;
    match output.status.success() {
        true => Ok(executables(&output.stdout[..], "bin")),
        false => Err(Error::Environment(format!(
            "the build failed; see cargo's messages above. {}",
            advice_after_build(&build_folder::of_book(root))
        ))),
    }
}
