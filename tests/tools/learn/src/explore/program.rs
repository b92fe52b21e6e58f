//! Builds the program that plays a lab's *scenes*, the setups that a learner can explore.
//!
//! Running cargo takes longer than handling a click in the explorer, so we cache the result in
//! `.lab/explore/LAB.json`, and reuse it until a source file changes.

use super::TARGET;
use lab_base::error::Error;
use lab_core::build::cargo;
use lab_core::run::testing::{self, Side};
use lab_core::workbook::Workbook;
use lab_core::workbook::durable;
use lab_core::workbook::manifest::Lab;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;

#[derive(Serialize, Deserialize)]
pub struct Program {
    /// The hash of the sources that it was built from.
    stamp: Option<u64>,
    #[serde(rename = "program")]
    pub file: PathBuf,
    /// The error of each independent stage that doesn't compile, by its slug. The scene with that
    /// name must not be played, because it was built with the skeleton's node.
    #[serde(default)]
    pub left_out: BTreeMap<String, String>,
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
        && let Ok(cached) = serde_json::from_str::<Program>(&text)
        && stamp.is_some()
        && cached.stamp == stamp
        && cached.file.is_file()
    {
        return Ok(Build::Ready(cached));
    }

    package.quiet = output == CompilerOutput::Hidden;
    // The build overwrites the cached program, even if we end up not caching the new one.
    let _ = fs::remove_file(&cache_file);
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
        stamp,
        // The cache outlives this process, and our copy of the program doesn't.
        file: executable.original().into(),
        left_out,
    };

    // If a file was saved during the build, we don't know which version was compiled.
    if package.code_hash() != stamp {
        return Ok(Build::Ready(program));
    }
    fs::create_dir_all(&cache_dir).map_err(Error::file("create", &cache_dir))?;
    // Without the cache, the next request only has to run cargo again.
    if let Ok(text) = serde_json::to_string(&program) {
        durable::replace(&cache_file, text.as_bytes())?;
    }
    Ok(Build::Ready(program))
}
