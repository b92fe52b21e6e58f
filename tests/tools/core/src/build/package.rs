//! Describes what to build: a Cargo package, and the settings that we build it with.

use crate::build::lab_copy::LearnerFiles;
use crate::build::workspace::Workspace;
use crate::limits::Limits;
use crate::workbook::manifest::Lab;
use lab_base::stamp;
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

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
    pub code: Code,
    /// The compiler's limits for one target of the package.
    pub compiler_limits: Limits,
    /// The runner's own build directory. [`Code::InPlace`] only uses it for the copies of its
    /// programs.
    pub build_dir: PathBuf,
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

/// Where a package's code comes from.
#[derive(Clone, Debug)]
pub enum Code {
    /// Our own code as it is, which builds in cargo's default directory like a plain `cargo test`.
    InPlace,
    /// A copy of what's in this directory when the build starts. The path is relative to the
    /// workbook's root.
    Learner(String),
    /// A copy that the caller has put together.
    Prepared(Arc<Workspace>),
}

impl Package {
    /// Returns a hash that changes when the learner's code, the graded tests or the simulator do.
    /// Returns `None` for any other code, or if it can't be read.
    pub fn code_hash(&self) -> Option<u64> {
        let Code::Learner(dir) = &self.code else {
            return None;
        };
        let mut files = LearnerFiles::read(&self.root.join(dir)).ok()?;
        files.others.retain(|path, _| path.starts_with("src"));
        let ours = [
            "tests/sim",
            "labs/node",
            "labs/services",
            &format!("tests/graded/{}", self.lab()),
        ];

        let mut hasher = DefaultHasher::new();
        (files.sources, files.others).hash(&mut hasher);
        stamp::below(ours.map(|dir| self.root.join(dir)).into()).hash(&mut hasher);
        Some(hasher.finish())
    }

    /// Returns where the builder writes the copy that it compiles. The simulator looks for the name
    /// `lab-copies` when it shortens a backtrace.
    pub fn copy_dir(&self) -> PathBuf {
        self.build_dir.join("lab-copies").join(&self.name)
    }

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
