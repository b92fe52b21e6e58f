//! Reads the labs of a workbook that may be from an earlier release than this program.
//!
//! Its tests get today's names, because those are what a learner's progress has once it's loaded.

use lab_base::error::Error;
use lab_core::short::{self, Step};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{self, Catalogue, Lab};
use lab_core::workbook::tables::read_table;
use serde::de::DeserializeOwned;
use sim_trace::renamed::current_name;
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
        undecided: Vec::new(),
    })
}

/// Reads a `lab.toml` from any release.
pub fn read_lab(file: &Path) -> Result<Lab, Error> {
    let mut lab = read_table(file)?;
    let name = lab.get("lab").and_then(Value::as_str).map(str::to_string);

    for stage in tables_in(&mut lab, "stage") {
        // The first release used the key `test` instead of `tests`.
        if let Some(tests) = stage.remove("test") {
            stage.insert("tests".into(), tests);
        }
        for key in ["tests", "stars"] {
            for test in tables_in(stage, key) {
                if let (Some(lab), Some(Value::String(test))) = (&name, test.get_mut("name")) {
                    *test = current_name(lab, test);
                }
            }
        }
    }
    deserialize(file, &lab)
}

/// Reads the short course's steps from the workbook at `root`, which may be from any release.
pub fn read_steps(root: &Path) -> Result<Vec<Step>, Error> {
    let file = root.join(short::FILE);
    if !file.is_file() {
        return Ok(Vec::new());
    }

    let mut steps = Vec::new();
    for table in tables_in(&mut read_table(&file)?, "step") {
        // In 0.7, a step could give a test another title.
        table.remove("titles");
        let mut step: Step = deserialize(&file, table)?;

        let rename = |name: String| current_name(&step.lab, &name);
        step.extra = step.extra.into_iter().map(rename).collect();
        step.borrows = step
            .borrows
            .into_iter()
            .map(|(name, borrowed)| (rename(name), borrowed))
            .collect();
        steps.push(step);
    }
    Ok(steps)
}

/// Returns the tables in the array `key`, if `table` has one.
fn tables_in<'t>(table: &'t mut Table, key: &str) -> impl Iterator<Item = &'t mut Table> + use<'t> {
    let array = table.get_mut(key).and_then(Value::as_array_mut);
    array.into_iter().flatten().filter_map(Value::as_table_mut)
}

/// Converts `table`, which we read from `file` and then changed.
fn deserialize<T: DeserializeOwned>(file: &Path, table: &Table) -> Result<T, Error> {
    // Go through text, because a manifest's types record their positions in it.
    toml::from_str(&table.to_string()).map_err(|error| Error::Manifest {
        file: file.to_path_buf(),
        line: 1,
        message: error.message().to_string(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_core::exec::temporary::PrivateDir;
    use std::fs;

    const OLD: &str = "a_yes_that_was_not_read_in_time_counts";
    const NEW: &str = "a_client_paused_past_its_deadline_loses_the_lock_and_can_retake_it";

    #[test]
    fn the_tests_of_an_old_lab_get_todays_names() {
        let dir = PrivateDir::new().unwrap();
        let file = dir.join("lab.toml");
        let manifest = format!(
            "lab = 'lock'\npoints = 1\n\
             [[stage]]\nnumber = 1\nslug = 'a'\ntitle = 'A'\npoints = 1\nhints = []\n\
             [[stage.test]]\nname = '{OLD}'\ninvariant = 'D-I8'\nkind = 'scripted'"
        );
        fs::write(&file, manifest).unwrap();
        assert_eq!(read_lab(&file).unwrap().stages[0].tests()[0].name, NEW);
    }

    #[test]
    fn a_step_of_an_old_short_course_gets_todays_names() {
        let root = PrivateDir::new().unwrap();
        let course = format!(
            "[[step]]\nlab = 'lock'\nstage = 1\ntasks = []\nextra = ['{OLD}']\n\
             titles.{OLD} = 'A'\nborrows.{OLD} = {{ title = 'B', note = 'C' }}"
        );
        fs::create_dir_all(root.join("tests/graded")).unwrap();
        fs::write(root.join(short::FILE), course).unwrap();

        let steps = read_steps(&root.join("")).unwrap();
        assert_eq!(steps[0].extra, [NEW]);
        assert!(steps[0].borrows.contains_key(NEW));
    }
}
