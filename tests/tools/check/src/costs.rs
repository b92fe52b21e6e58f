//! Measures the costs that the tests report for each design of a lab, and compares them with the
//! lab's `costs.toml`.
//!
//! The designs are the reference and its correct variants. A design that needs crates that the lab
//! doesn't have can't be a variant, so it stands alone in `solutions/LAB/designs/NAME.rs`.
//! That file is the test target `LAB-NAME`, and has a test with the same name as the graded one.

use crate::output::report;
use crate::program::{NEVER_CANCEL, TestProgram};
use lab_base::error::Error;
use lab_core::run::testing::{self, Filter, Settings};
use lab_core::workbook::checksums::files_below;
use lab_core::workbook::design_costs::{DesignCosts, FILE, Figures, REFERENCE};
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::StageResult;
use lab_core::workbook::{Workbook, durable};
use std::collections::BTreeSet;

const FILE_HEADER: &str = "# What each design costs with the public seeds. `cargo lab check LAB \
    --write` measures it and writes this file.";

/// The costs of the designs that have run so far.
pub struct Measurements<'l> {
    lab: &'l Lab,
    costs: DesignCosts,
    /// Every design that ran, including those that `costs` leaves out.
    designs: BTreeSet<String>,
}

impl<'l> Measurements<'l> {
    /// Starts with the reference's `results`, which must come from running every test with the
    /// default seeds.
    pub fn new(lab: &'l Lab, results: &[StageResult]) -> Self {
        let mut measurements = Measurements {
            lab,
            costs: DesignCosts::default(),
            designs: BTreeSet::new(),
        };
        measurements.record(REFERENCE, results);
        measurements
    }

    /// Runs `program` on the tests for which the reference reported costs.
    pub fn measure(&mut self, design: &str, program: &TestProgram<'_>) -> Result<(), Error> {
        for stage in &self.lab.stages {
            for test in stage.tests() {
                if self.has_costs(&test.name) {
                    let settings = Settings {
                        filter: Filter::Named(test.name.clone()),
                        ..Settings::default()
                    };
                    self.record(design, &program.run(&[stage], &settings)?);
                }
            }
        }
        Ok(())
    }

    fn has_costs(&self, test: &str) -> bool {
        let DesignCosts(by_test) = &self.costs;
        by_test.contains_key(test)
    }

    fn measure_standalone_designs(&mut self, workbook: &Workbook) -> Result<(), Error> {
        let lab = self.lab;
        let stages: Vec<&Stage> = lab.stages.iter().collect();
        let package = testing::proofs(workbook, lab);
        for file in files_below(&[workbook.solution_folder(&lab.name).join("designs")])? {
            let name = file.file_stem().unwrap_or_default().to_string_lossy();
            let target = format!("{}-{name}", lab.name);
            let built = testing::build_together(&package, &target, &stages, &NEVER_CANCEL)?;
            if built.programs.is_empty() {
                return Err(Error::Environment(format!(
                    "{}: {}",
                    file.display(),
                    built.first_error()
                )));
            }

            let program = TestProgram {
                lab,
                package: package.clone(),
                built,
            };
            self.measure(&name, &program)?;
        }
        Ok(())
    }

    fn record(&mut self, design: &str, results: &[StageResult]) {
        self.designs.insert(design.into());
        let DesignCosts(by_test) = &mut self.costs;
        for test in results.iter().flat_map(|stage| &stage.tests) {
            let figures: Figures = test
                .costs
                .iter()
                .map(|cost| (cost.name.clone(), round_to_thousandths(cost.seen)))
                .collect();
            let reference = by_test
                .get(&test.name)
                .and_then(|designs| designs.get(REFERENCE));
            // A variant that costs the same as the reference isn't a different design for this
            // test.
            if !figures.is_empty() && reference != Some(&figures) {
                let designs = by_test.entry(test.name.clone()).or_default();
                designs.insert(design.into(), figures);
            }
        }
    }

    /// Measures the standalone designs, and then checks that `costs.toml` is up to date. With
    /// `write`, updates it instead.
    pub fn finish(mut self, workbook: &Workbook, write: bool) -> Result<bool, Error> {
        self.measure_standalone_designs(workbook)?;

        let name = &self.lab.name;
        let stored = self.lab.costs.clone();
        let file = workbook.graded_folder(name).join(FILE);
        if write && stored != self.costs {
            let text = toml::to_string(&self.costs)
                .map_err(|error| Error::Environment(format!("cannot write {FILE}: {error}")))?;
            durable::replace(&file, format!("{FILE_HEADER}\n\n{text}").as_bytes())?;
        } else if !file.is_file() {
            // The lab has no costs, or its tests bring their own figures.
            return Ok(true);
        }

        let is_current = write || stored == self.costs;
        let designs = self.designs.into_iter().collect::<Vec<_>>().join(", ");
        let message = if is_current {
            format!("{name}: {FILE} matches the measurements for {designs}")
        } else {
            format!(
                "{name}: {FILE} differs from the measurements for {designs}; run `cargo lab check \
                 {name} --write` to update it"
            )
        };
        Ok(report(is_current, "costs", &message))
    }
}

fn round_to_thousandths(value: f64) -> f64 {
    (value * 1e3).round() / 1e3
}
