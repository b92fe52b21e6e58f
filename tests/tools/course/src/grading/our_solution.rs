//! Recognizes our own solution in a submission, because anyone can find it.
//!
//! We compare *shingles*, which are overlapping runs of tokens, and ignore those that the starter
//! code has. A short task has few natural solutions, so honest code can be very close to ours. A
//! submission therefore only counts as a copy if a lot of its code is nearly the same as ours, or if
//! it has our comments. Renamed variables are left to the plagiarism checkers.

use crate::results::sources;
use crate::submissions::skeleton::{Skeleton, Work};
use crate::text::listed;
use lab_base::error::Error;
use lab_base::portable::slashed;
use lab_core::source::learner_sources::{self, Files};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_source::route::Route;
use lab_source::{rust_text, skeleton};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

const SHINGLE_TOKENS: usize = 20;
/// A file is nearly the same as ours if this share of the student's shingles in it is ours.
const COPIED_PERCENT: usize = 90;
/// How many shingles those files need between them. That's about 40 lines.
const MIN_SHINGLES: usize = 300;

/// Our comments only count in a file with this share of our code. Some of them may have been in the
/// starter code of an earlier release.
const COMMENTED_PERCENT: usize = 50;
const MIN_COMMENT_LINES: usize = 3;
/// Two people can come up with the same short comment.
const MIN_COMMENT_BYTES: usize = 40;

#[derive(Default)]
pub struct OurSolution {
    by_route: BTreeMap<Route, Files>,
    text: Fingerprint,
}

#[derive(Default)]
struct Fingerprint {
    shingles: BTreeSet<String>,
    comment_lines: BTreeSet<String>,
}

impl OurSolution {
    /// Reads the reference of each route. There's none in a handout.
    pub fn read(workbook: &Workbook, lab: &Lab) -> Result<OurSolution, Error> {
        let mut ours = OurSolution::default();
        if !workbook.has_reference(&lab.name) {
            return Ok(ours);
        }

        let reference = skeleton::read_sources(&workbook.solution_folder(&lab.name))?;
        for route in Route::ALL {
            if route == Route::Guided || lab.has_routes() {
                let files = learner_sources::to_files(&route.select(reference.clone()));
                ours.by_route.insert(route, files);
            }
        }
        ours.text = Fingerprint::new(ours.by_route.values().flat_map(Files::values));
        Ok(ours)
    }

    /// Saves each route's reference among the students' sources.
    pub fn write(&self, results: &Path) -> Result<(), Error> {
        for (route, files) in &self.by_route {
            sources::write(&sources::reference_dir(results, *route), files)?;
        }
        Ok(())
    }

    /// Returns a note for the instructor if `work` has a copy of our solution.
    pub fn find_in(&self, work: &Work, skeleton: &Skeleton) -> Option<String> {
        let provided = Fingerprint::new(skeleton.handed_out().values());
        // The book shows the comments of both routes' starter code.
        let shown = Fingerprint::new(skeleton.files.values()).comment_lines;

        let mut names = Vec::new();
        let mut copied_shingles = 0;
        let mut copied_comments = 0;
        for (path, bytes) in &work.files {
            if !path.starts_with("src") || !skeleton.is_changed(work, path) {
                continue;
            }
            let file = Fingerprint::new([bytes].into_iter());
            let written = &file.shingles - &provided.shingles;
            let shingles = written.intersection(&self.text.shingles).count();
            let comments = (&file.comment_lines - &shown)
                .intersection(&self.text.comment_lines)
                .count();

            let percent = 100 * shingles / written.len().max(1);
            if percent >= COPIED_PERCENT {
                copied_shingles += shingles;
            }
            if percent >= COPIED_PERCENT || (percent >= COMMENTED_PERCENT && comments > 0) {
                copied_comments += comments;
                names.push(format!("{} ({percent}%)", slashed(path)));
            }
        }

        let has_comments = copied_comments >= MIN_COMMENT_LINES;
        let suffix = if has_comments {
            ", with our comments"
        } else {
            ""
        };
        (has_comments || copied_shingles >= MIN_SHINGLES)
            .then(|| format!("matches our solution{suffix}: {}", listed(&names)))
    }
}

impl Fingerprint {
    fn new<'a>(files: impl Iterator<Item = &'a Vec<u8>>) -> Fingerprint {
        let mut fingerprint = Fingerprint::default();
        for bytes in files {
            let text = String::from_utf8_lossy(bytes);

            let mut tokens = rust_text::words(&text);
            // A formatter can add or remove these.
            tokens.retain(|token| ![",", "{", "}", ";"].contains(token));
            let shingles = tokens.windows(SHINGLE_TOKENS).map(|run| run.join(" "));
            fingerprint.shingles.extend(shingles);

            let lines = rust_text::line_comments(&text)
                .map(|range| text[range].trim_start_matches(['/', '!']).trim())
                .filter(|line| line.len() >= MIN_COMMENT_BYTES);
            fingerprint.comment_lines.extend(lines.map(String::from));
        }
        fingerprint
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_source::skeleton::Sources;

    /// Returns `None` in a handout, which has no solutions.
    fn workbook() -> Option<Workbook> {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        (!lab_base::root::is_handed_out(&root)).then(|| Workbook::at(root).unwrap())
    }

    fn note(
        workbook: &Workbook,
        lab: &str,
        route: Option<Route>,
        code: &Sources,
    ) -> Option<String> {
        let skeleton = Skeleton::new(workbook, lab, route).unwrap();
        let ours = OurSolution::read(workbook, workbook.lab(lab).unwrap()).unwrap();
        ours.find_in(
            &skeleton.complete(learner_sources::to_files(code)),
            &skeleton,
        )
    }

    #[test]
    fn each_reference_is_recognized_even_if_it_was_moved_and_lost_its_comments() {
        let Some(workbook) = workbook() else { return };
        for lab in &workbook.labs {
            let reference = skeleton::read_sources(&workbook.solution_folder(&lab.name)).unwrap();
            let assigned = lab.has_routes().then_some(Route::Whole);
            for route in [Some(Route::Guided), assigned].into_iter().flatten() {
                let disguised = route
                    .select(reference.clone())
                    .into_iter()
                    .map(|(path, text)| {
                        let moved = Path::new("src/whole").join(path.strip_prefix("src").unwrap());
                        (moved, rust_text::words(&text).join(" "))
                    });
                let note = note(&workbook, &lab.name, assigned, &disguised.collect());
                assert!(note.is_some(), "{} {route}", lab.name);
            }
        }
    }

    #[test]
    fn a_short_solution_is_only_a_copy_with_our_comments() {
        let Some(workbook) = workbook() else { return };
        let mut code = skeleton::read_sources(&workbook.solution_folder("lock")).unwrap();
        code.retain(|path, _| path.ends_with("table.rs"));
        let found = note(&workbook, "lock", None, &code).unwrap();
        assert_eq!(
            found,
            "matches our solution, with our comments: src/table.rs (100%)"
        );

        for text in code.values_mut() {
            *text = rust_text::words(text).join(" ");
        }
        assert_eq!(note(&workbook, "lock", None, &code), None);
    }

    #[test]
    fn provided_code_and_independent_solutions_are_not_copies() {
        let Some(workbook) = workbook() else { return };
        let mut solutions = 0;
        for lab in &workbook.labs {
            let assigned = lab.has_routes().then_some(Route::Whole);
            let starter = skeleton::derive(&workbook.solution_folder(&lab.name)).unwrap();
            assert_eq!(note(&workbook, &lab.name, assigned, &starter), None);
            let mut signed = starter.clone();
            signed
                .values_mut()
                .for_each(|text| text.push_str("// By Ann."));
            assert_eq!(note(&workbook, &lab.name, None, &signed), None);

            let entries = std::fs::read_dir(workbook.proofs_folder(&lab.name));
            for entry in entries.into_iter().flatten().map(Result::unwrap) {
                if entry.file_name().to_string_lossy().starts_with("foreign") {
                    let mut code = skeleton::read_as_sources(&entry.path()).unwrap();
                    code.retain(|path, _| {
                        path.extension().is_some_and(|extension| extension == "rs")
                    });
                    assert_eq!(
                        note(&workbook, &lab.name, assigned, &code),
                        None,
                        "{entry:?}"
                    );
                    solutions += 1;
                }
            }
        }
        assert!(solutions > 0);
    }
}
