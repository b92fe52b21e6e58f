//! Builds the program that plays a lab's *scenes*, the setups that a learner can explore.
//!
//! Running cargo takes longer than handling a click in the explorer, so we cache the result in
//! `.lab/explore/LAB.json`, and reuse it until a source file changes, or another build deletes our
//! copy of the program.

use super::TARGET;
use lab_base::error::Error;
use lab_core::build::cargo;
use lab_core::build::pinned::PinnedProgram;
use lab_core::run::testing::{self, Side};
use lab_core::workbook::Workbook;
use lab_core::workbook::durable;
use lab_core::workbook::manifest::Lab;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

pub struct Program {
    pub file: Arc<PinnedProgram>,
    /// The error of each independent stage that doesn't compile, by its slug. The scene with that
    /// name must not be played, because it was built with the skeleton's node.
    pub left_out: BTreeMap<String, String>,
}

/// The contents of the cache's file, which describe a [`Program`].
#[derive(Serialize, Deserialize)]
struct Cached {
    /// The hash of the sources that it was built from.
    stamp: Option<u64>,
    program: PathBuf,
    left_out: BTreeMap<String, String>,
}

/// Whether a build prints the compiler's messages.
#[derive(PartialEq)]
pub enum CompilerOutput {
    Shown,
    Hidden,
}

pub enum Build {
    Ready(Program),
    /// The code doesn't compile.
    Failed {
        compiler_output: String,
    },
}

/// Returns the cached program if it's up to date, and builds it otherwise.
pub fn ensure_built(
    workbook: &Workbook,
    lab: &Lab,
    output: CompilerOutput,
) -> Result<Build, Error> {
    let cache_dir = workbook.own_folder().join("explore");
    let cache_file = cache_dir.join(format!("{}.json", lab.name));
    let mut package = testing::package(workbook, lab, Side::Learner);
    let stamp = package.code_hash();
    if let Ok(text) = fs::read_to_string(&cache_file)
        && let Ok(cached) = serde_json::from_str::<Cached>(&text)
        && stamp.is_some()
        && cached.stamp == stamp
        && let Some(file) = PinnedProgram::reopen(cached.program, &package.build_dir)?
    {
        return Ok(Build::Ready(Program {
            file: Arc::new(file),
            left_out: cached.left_out,
        }));
    }

    package.quiet = output == CompilerOutput::Hidden;
    let built = cargo::build_tests(&package, &[TARGET.to_owned()], &AtomicBool::new(false))?;
    let Some(executable) = built.programs.get(TARGET) else {
        return Ok(Build::Failed {
            compiler_output: built.output_with_hint(),
        });
    };
    let left_out = lab
        .stages
        .iter()
        .filter_map(|stage| {
            let error = built.left_out.get(&stage.target())?;
            Some((stage.slug.clone(), error.clone()))
        })
        .collect();
    let program = Program {
        file: Arc::clone(executable),
        left_out,
    };

    // If a file was saved during the build, we don't know which version was compiled.
    if package.code_hash() != stamp {
        return Ok(Build::Ready(program));
    }

    program.file.keep();
    let cached = Cached {
        stamp,
        program: program.file.path().into(),
        left_out: program.left_out.clone(),
    };
    fs::create_dir_all(&cache_dir).map_err(Error::file("create", &cache_dir))?;
    // Without the cache, the next request only has to run cargo again.
    if let Ok(text) = serde_json::to_string(&cached) {
        durable::replace(&cache_file, text.as_bytes())?;
    }
    Ok(Build::Ready(program))
}
