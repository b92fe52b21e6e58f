//! Reads the labs of a workbook that may be from an earlier release than this program.

use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{self, Catalogue, Lab};
use std::path::Path;
use toml::{Table, Value};

/// Reads each `lab.toml` of the workbook at `root`. Its catalogue and short course are left empty.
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
    let text = read_text(file)?;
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
