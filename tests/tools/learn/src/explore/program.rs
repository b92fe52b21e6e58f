//! The program with the lab's scenes. It is built again when a source has changed.

use super::TARGET;
use lab::error::Error;
use lab_core::build::cargo;
use lab_core::build::freshness;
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
    /// The content of the sources that it was built from.
    stamp: Option<u64>,
    #[serde(rename = "program")]
    pub file: PathBuf,
    /// The slug of each independent stage that does not compile → its error. The stage's scene has the same name, and must not be
    /// played, because it has the skeleton's node.
    #[serde(default)]
    pub left_out: BTreeMap<String, String>,
}

/// The program, or the compiler's errors. Cargo runs only if a file has changed, because it takes longer than playing a path.
pub fn ensure_built(
    workbook: &Workbook,
    lab: &Lab,
    quiet: bool,
) -> Result<Result<Program, String>, Error> {
    let cache_dir = workbook.own_folder().join("explore");
    let cache_file = cache_dir.join(format!("{}.json", lab.name));
    let mut package = testing::package(workbook, lab, Side::Learner);
    let stamp = freshness::content_hash(&package.parts);
    if let Ok(text) = fs::read_to_string(&cache_file)
        && let Ok(cached) = serde_json::from_str::<Program>(&text)
        && stamp.is_some()
        && cached.stamp == stamp
        && cached.file.is_file()
    {
        return Ok(Ok(cached));
    }

    package.quiet = quiet;
    // The build replaces the program that it names, also where a file changes meanwhile.
    let _ = fs::remove_file(&cache_file);
    let built = cargo::build_tests(&package, &[TARGET.to_owned()], &AtomicBool::new(false))?;
    let Some(executable) = built.programs.get(TARGET) else {
        return Ok(Err(built.explained()));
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
        file: executable.clone(),
        left_out,
    };

    // A file that was saved meanwhile may be in the program or not.
    if freshness::content_hash(&package.parts) != stamp {
        return Ok(Ok(program));
    }
    fs::create_dir_all(&cache_dir).map_err(Error::file("create", &cache_dir))?;
    // Without it the next question asks cargo again.
    if let Ok(text) = serde_json::to_string(&program) {
        durable::replace(&cache_file, text.as_bytes())?;
    }
    Ok(Ok(program))
}
