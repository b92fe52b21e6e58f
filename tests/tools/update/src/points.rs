//! Makes sure that a learner keeps their points when a release adds tests to a stage.
//!
//! Call [`earned`] before the workbook's files change, and pass its result to [`keep`] afterward.

use lab::error::Error;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{self, Catalogue, Lab};
use lab_core::workbook::points::Points;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::standing;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use toml::{Table, Value};

/// Maps a lab's name and a stage's number to the stage's points before hints are deducted, and
/// whether the stage is done.
pub type Earned = BTreeMap<(String, u32), (Points, bool)>;

/// Scores each stage with the tests that the workbook has now. Stages without any points are left
/// out.
pub fn earned(root: &Path) -> Result<Earned, Error> {
    let workbook = read_workbook(root)?;
    let mut progress = Progress::load(&workbook)?.progress;
    for stage in progress.labs.values_mut().flat_map(BTreeMap::values_mut) {
        stage.hints_used = 0;
    }

    let mut earned = Earned::new();
    for lab in &workbook.labs {
        for stage in &lab.stages {
            let points = standing::stage_points(&workbook, &progress, lab, stage);
            let is_done = progress.is_done(&lab.name, stage);
            if points > Points::default() {
                earned.insert((lab.name.clone(), stage.number()), (points, is_done));
            }
        }
    }
    Ok(earned)
}

/// Stores `earned` in the learner's progress, for the stages that still exist.
pub fn keep(root: &Path, earned: &Earned) -> Result<(), Error> {
    if earned.is_empty() {
        return Ok(());
    }

    let workbook = read_workbook(root)?;
    Progress::update(&workbook, |progress| {
        for lab in &workbook.labs {
            for stage in &lab.stages {
                let key = (lab.name.clone(), stage.number());
                if let Some((points, is_done)) = earned.get(&key) {
                    progress.keep(&lab.name, stage, *points, *is_done);
                }
            }
        }
    })?;
    Ok(())
}

/// Reads the labs of the workbook at `root`, which may be from an earlier release. The catalogue is
/// left empty.
pub fn read_workbook(root: &Path) -> Result<Workbook, Error> {
    let graded = root.join("tests/graded");
    let labs = manifest::lab_names(&graded)?
        .into_iter()
        .map(|name| read_lab(&graded.join(name).join("lab.toml")))
        .collect::<Result<Vec<Lab>, Error>>()?;
    Ok(Workbook {
        root: root.to_path_buf(),
        catalogue: Catalogue::default(),
        labs,
        hunt: None,
        steps: Vec::new(),
    })
}

/// Reads a `lab.toml` from any release.
pub fn read_lab(file: &Path) -> Result<Lab, Error> {
    let text = fs::read_to_string(file).map_err(Error::file("read", file))?;
    let invalid = |message: &str| Error::Manifest {
        file: file.to_path_buf(),
        line: 1,
        message: message.to_string(),
    };
    let mut lab: Table = text
        .parse()
        .map_err(|error: toml::de::Error| invalid(error.message()))?;

    // The first release used the key `test` instead of `tests`.
    let stages = lab.get_mut("stage").and_then(Value::as_array_mut);
    for stage in stages.into_iter().flatten().filter_map(Value::as_table_mut) {
        if let Some(tests) = stage.remove("test") {
            stage.insert("tests".into(), tests);
        }
    }
    toml::from_str(&lab.to_string()).map_err(|error| invalid(error.message()))
}
