//! Checks the stages and points in a `lab.toml`, and reports the line of the first mistake.
//!
//! The lab's name and title are checked by [`super::read_lab`].

use super::{Lab, Stage, line_of};
use crate::workbook::points::Points;
use lab_base::error::Error;
use std::path::Path;
use toml::Spanned;

const HINTS_PER_STAGE: usize = 3;

pub(super) struct ValidationError {
    /// The byte offset of the offending value.
    offset: usize,
    message: String,
}

impl ValidationError {
    fn at<T>(value: &Spanned<T>, message: String) -> Self {
        ValidationError {
            offset: value.span().start,
            message,
        }
    }

    /// Converts this to an error that names a line of `file`, whose contents are `text`.
    pub(super) fn in_file(self, file: &Path, text: &str) -> Error {
        Error::Manifest {
            file: file.to_path_buf(),
            line: line_of(text, self.offset),
            message: self.message,
        }
    }
}

/// Checks the stages' numbers, hints and tests.
pub(super) fn validate(lab: &Lab) -> Result<(), ValidationError> {
    for (index, stage) in lab.stages.iter().enumerate() {
        validate_stage(stage, index as u32 + 1)?;
    }
    Ok(())
}

/// Checks that the tests' points add up to their stage's, and the stages' to the lab's.
pub(super) fn validate_points(lab: &Lab) -> Result<(), ValidationError> {
    for stage in &lab.stages {
        let weights: Points = stage.tests().iter().flat_map(|test| test.points).sum();
        // The sum may or may not include the share for the learner's own tests.
        let allowed = [stage.points(), stage.points() - stage.own_points()];
        if !allowed.contains(&weights) {
            let message = format!(
                "the tests of stage {} add up to {weights} points, but the stage says {}: make \
                 them equal",
                stage.number(),
                stage.points()
            );
            return Err(ValidationError::at(&stage.points, message));
        }
    }

    let total = lab.points();
    let stated = lab.stated_points.get_ref();
    if total != *stated {
        let message = format!(
            "the stages add up to {total} points, but the lab says {stated}: make them equal"
        );
        return Err(ValidationError::at(&lab.stated_points, message));
    }
    Ok(())
}

fn validate_stage(stage: &Stage, expected: u32) -> Result<(), ValidationError> {
    if stage.number() != expected {
        let message = format!(
            "found stage {} where stage {expected} should be: number them 1, 2, 3, …",
            stage.number()
        );
        return Err(ValidationError::at(&stage.number, message));
    }

    let whole_hints = stage.whole.as_ref().map(|whole| &whole.hints);
    for hints in [&stage.hints].into_iter().chain(whole_hints) {
        let count = hints.get_ref().len();
        if count != HINTS_PER_STAGE {
            let message = format!(
                "stage {expected} has {count} hints, but it needs three, going from the idea to a \
                 sketch of the code"
            );
            return Err(ValidationError::at(hints, message));
        }
    }

    for (index, test) in stage.all_tests().enumerate() {
        let name = &test.name;
        let is_star = index >= stage.tests().len();
        let is_duplicate = stage
            .all_tests()
            .take(index)
            .any(|other| other.name == *name);
        let message = if is_duplicate {
            format!("stage {expected} names the test `{name}` twice: keep one")
        } else if is_star && test.points.is_some() {
            format!("`{name}` earns a star instead of points: remove its `points`")
        } else if !is_star && test.points.is_none() {
            format!("the test `{name}` has no `points`: add them, or move its row to `stars`")
        } else {
            continue;
        };
        return Err(ValidationError::at(&stage.tests, message));
    }
    Ok(())
}
