//! Describes what to build: a Cargo package, and the settings that we build it with.

use crate::limits::Limits;
use crate::workbook::manifest::Lab;
use lab::freshness::Part;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A package whose tests we can build, such as the learner's lab, a bug hunt, the reference
/// solution or a modified copy of it.
#[derive(Clone, Debug)]
pub struct Package {
    /// Usually the lab's name plus a suffix, such as `lock-lab` or `lock-solution`.
    pub name: String,
    /// The root of the workbook.
    pub root: PathBuf,
    /// The directory that the tests treat as their package's.
    pub dir: PathBuf,
    /// The path of the workspace's `Cargo.toml`.
    pub workspace: PathBuf,
    /// The compiler's limits for one target of the package.
    pub compiler_limits: Limits,
    /// The runner's own build directory, or `None` to use cargo's default.
    pub build_dir: Option<PathBuf>,
    /// The sources whose contents decide whether cargo has to recompile.
    pub parts: Vec<Part>,
    /// Whether all stages are built as one program, with a module for each. That's faster when we
    /// need all of them. A learner has one program per stage, so that a save only builds one.
    pub single_program: bool,
    /// Whether to hide the compiler's output.
    pub quiet: bool,
    /// Which modified copy to run, if the program contains several (see [`super::schemata`]).
    pub planted: Option<u32>,
    /// The features that each test target needs. A build that includes an unlisted target uses the
    /// default features.
    pub features: BTreeMap<String, Vec<String>>,
    /// The modules of the stages that count even if another stage doesn't compile (see
    /// [`super::independent`]).
    pub independent: Vec<Module>,
    /// Values for cargo's `--config` option.
    pub settings: Vec<&'static str>,
}

impl Package {
    /// Returns the package's name without its suffix, which for a lab's package is the lab.
    pub fn lab(&self) -> &str {
        self.name
            .rsplit_once('-')
            .map_or(&self.name, |(lab, _)| lab)
    }

    /// Tells the test program that `command` starts which of its modified copies to run.
    pub fn select_copy(&self, command: &mut Command) {
        if let Some(number) = self.planted {
            command.env("LAB_PLANTED", number.to_string());
        }
    }
}

/// A source module that belongs to one independent stage.
#[derive(Clone, Debug)]
pub struct Module {
    pub(super) name: String,
    /// The stage's test target.
    pub(super) target: String,
}

impl Module {
    /// Returns the modules of all the lab's stages, or nothing if the stages build on each other.
    pub fn for_lab(lab: &Lab) -> Vec<Module> {
        lab.stages
            .iter()
            .filter(|_| lab.independent)
            .flat_map(|stage| {
                stage.files.iter().map(|file| Module {
                    name: module_of(Path::new(file)),
                    target: stage.target(),
                })
            })
            .collect()
    }

    /// Returns true if `file` is the one that the stage lists, where the learner designs the types.
    pub fn is_in(&self, file: &Path) -> bool {
        file.with_extension("") == Path::new("src").join(&self.name)
    }

    /// Returns true if `file` belongs to this module or is the stage's test file. The path is
    /// relative to the lab's directory, or to the directory of its graded tests.
    pub(super) fn owns(&self, file: &Path) -> bool {
        let file = file.with_extension("");
        file == Path::new(&self.target) || file.iter().any(|part| *part == *self.name)
    }
}

/// Returns `queue` for both `src/queue.rs` and `src/queue/mod.rs`.
pub fn module_of(file: &Path) -> String {
    let file = file.with_extension("");
    let name = file.iter().rfind(|part| *part != "mod");
    name.unwrap_or_default().to_string_lossy().into_owned()
}
