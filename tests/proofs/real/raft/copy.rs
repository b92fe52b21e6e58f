//! Builds the server on a changed copy of our Raft.
//!
//! The copy is one more member of a temporary workspace whose other directories are links to ours,
//! so cargo only has to compile that one package.

use crate::outcome::{Outcome, ensure};
use crate::servers::{Folder, this_crate};
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;

/// It's as deep as `solutions/raft`, so that the paths in the manifest still work.
const PACKAGE: &str = "copies/raft";

/// A copy of `solutions/raft`.
pub struct RaftCopy {
    /// The name of its package and of its server.
    name: &'static str,
    workspace: Folder,
}

impl RaftCopy {
    pub fn new(name: &'static str) -> Result<RaftCopy, Outcome> {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let workspace = Folder::new()?;
        let at = |path: &str| workspace.path().join(path);
        for dir in ["labs", "solutions", "tests"] {
            symlink(root.join(dir), at(dir))?;
        }
        fs::copy(root.join("Cargo.lock"), at("Cargo.lock"))?;
        let members = format!("\nmembers = [{PACKAGE:?}, ");
        let manifest = fs::read_to_string(root.join("Cargo.toml"))?;
        fs::write(
            at("Cargo.toml"),
            manifest.replace("\nmembers = [", &members),
        )?;

        fs::create_dir_all(at(PACKAGE))?;
        let manifest = fs::read_to_string(at("solutions/raft/Cargo.toml"))?
            .replace("\"raft-solution\"", &format!("{name:?}"))
            .replace("\"raft-server\"", &format!("{name:?}"));
        fs::write(at(PACKAGE).join("Cargo.toml"), manifest)?;
        let copied = Command::new("cp")
            .arg("-R")
            .args([at("solutions/raft/src"), at(PACKAGE)])
            .status()?;
        ensure(copied.success(), || "cannot copy our Raft".into())?;
        Ok(RaftCopy { name, workspace })
    }

    /// Returns the path of a file in the copy's `src`.
    pub fn source(&self, file: &str) -> PathBuf {
        self.workspace.path().join(PACKAGE).join("src").join(file)
    }

    /// Replaces a file with the one that a learner starts from.
    pub fn use_skeleton(&self, file: &str) -> Result<(), Outcome> {
        let text = fs::read_to_string(self.workspace.path().join("labs/raft/src").join(file))?;
        ensure(text.contains("todo!"), || {
            format!("labs/raft/src/{file} isn't the skeleton's file")
        })?;
        Ok(fs::write(self.source(file), text)?)
    }

    /// Builds the server as `cargo lab real raft` does after `stage`, and returns its path.
    pub fn build(&self, stage: u32) -> Result<PathBuf, Outcome> {
        let name = self.name;
        let program = std::env::current_exe()?.with_file_name(name);
        let target = program
            .ancestors()
            .nth(2)
            .expect("is in a target directory");
        let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
        let output = Command::new(cargo)
            .args(["build", "--package", name, "--bin", name])
            .args(["--features", &format!("{name}/server")])
            .args(this_crate())
            .env("CARGO_TARGET_DIR", target)
            .env("CARGO_BUILD_BUILD_DIR", target)
            .env("LAB_SERVER_STAGE", stage.to_string())
            .current_dir(self.workspace.path())
            .output()?;
        ensure(output.status.success(), || {
            String::from_utf8_lossy(&output.stderr).into_owned()
        })?;
        Ok(program)
    }
}
