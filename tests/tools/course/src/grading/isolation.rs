//! Chooses the sandbox for students' code, and lends it to `cargo lab course sandbox`.

use crate::options::Grade;
use lab_base::build_folder;
use lab_base::error::Error;
use lab_core::exec::launcher;
use lab_core::exec::sandbox::Sandbox;
use lab_core::workbook::Workbook;
use std::ffi::OsString;
use std::path::Path;

/// Returns the sandbox that `options` ask for. There's no fallback if it doesn't work, because any
/// other choice would protect less.
pub fn choose(
    workbook: &Workbook,
    key_file: Option<&Path>,
    options: &Grade,
) -> Result<Option<Sandbox>, Error> {
    let root = &workbook.root;
    let build_dir = build_folder::for_workbook(root);
    let mut secrets: Vec<&Path> = vec![root, &build_dir, &options.submissions, &options.output.dir];
    secrets.extend(key_file);
    secrets.extend(options.roster.as_deref());

    if !options.switch_users {
        let sandbox = (!options.no_sandbox).then(|| Sandbox::with_bubblewrap(root, &secrets));
        return sandbox.transpose();
    }

    // The results and the grader's copy of the workbook have to be private too.
    #[cfg(unix)]
    rustix::process::umask(rustix::fs::Mode::RWXG | rustix::fs::Mode::RWXO);
    Sandbox::with_users(root, &secrets).map(Some)
}

/// Runs `cargo lab` with these `arguments`, and with the lab's code in bubblewrap. Returns its exit
/// code.
pub fn command(workbook: &Workbook, arguments: &[OsString]) -> Result<u8, Error> {
    let mut cargo = lab_base::cargo::command();
    cargo.arg("lab").args(arguments);
    let root = &workbook.root;
    let build_dir = build_folder::for_workbook(root);
    Sandbox::with_bubblewrap(root, &[root, &build_dir])?.apply_to(&mut cargo, root)?;
    Ok(launcher::exec_or_report(&mut cargo))
}
