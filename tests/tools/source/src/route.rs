//! A lab's two routes: the guided one, which has tasks in our code, and one on which the learner
//! writes the whole thing.
//!
//! The files of both are in one `src`, so switching never moves any code. `lib.rs` has a block for
//! each route, and the one that's off is a comment:
//!
//! ```text
//! // route: guided
//! mod election;
//! // route: end
//!
//! /* route: whole
//! mod whole;
//! route: end */
//! ```
//!
//! Those four lines are the only state, so the route travels with the learner's code.

use crate::modules::{self, LIBRARY};
use crate::skeleton::Sources;
use std::collections::BTreeSet;
use std::fmt;
use std::fs;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::str::FromStr;

/// What the name of a stage's page starts with on the whole route.
pub const WHOLE_PAGE_PREFIX: &str = "whole-";

const END_OF_CODE: &str = "// route: end";
const END_OF_COMMENT: &str = "route: end */";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Route {
    #[default]
    Guided,
    Whole,
}

impl Route {
    /// Returns the route that's on in the text of a `lib.rs`.
    pub fn in_library(library: &str) -> Route {
        let start = Route::Whole.start_of_code();
        if library.lines().any(|line| line.trim() == start) {
            Route::Whole
        } else {
            Route::Guided
        }
    }

    /// Returns the route that's on in the package. If `lib.rs` is unreadable, the build will report
    /// that.
    pub fn in_package(package: &Path) -> Route {
        let library = fs::read(package.join(LIBRARY)).unwrap_or_default();
        Route::in_library(&String::from_utf8_lossy(&library))
    }

    pub fn other(self) -> Route {
        match self {
            Route::Guided => Route::Whole,
            Route::Whole => Route::Guided,
        }
    }

    /// Returns the name of a stage's page in its lab's part of the book, without the extension.
    pub fn page(self, stage: u32, slug: &str) -> String {
        match self {
            Route::Guided => format!("{stage}-{slug}"),
            Route::Whole => format!("{WHOLE_PAGE_PREFIX}{stage}-{slug}"),
        }
    }

    /// Returns `library` with this route on and the other one off, or `None` if it has no block for
    /// this route.
    pub fn switch_on(self, library: &str) -> Option<String> {
        let mut lines: Vec<String> = library.split_inclusive('\n').map(String::from).collect();
        let block = self.block(&lines)?;
        mark(&mut lines, &block, &self.start_of_code(), END_OF_CODE);

        let other = self.other();
        if let Some(block) = other.block(&lines) {
            let start = other.start_of_comment();
            mark(&mut lines, &block, &start, END_OF_COMMENT);
        }
        Some(lines.concat())
    }

    /// Returns `sources` with this route on. They don't change if they don't have the route.
    pub fn switched(self, mut sources: Sources) -> Sources {
        if let Some(library) = sources.get_mut(Path::new(LIBRARY))
            && let Some(switched) = self.switch_on(library)
        {
            *library = switched;
        }
        sources
    }

    /// Returns the files in `sources` that only this route compiles.
    pub fn own_files(self, sources: &Sources) -> BTreeSet<PathBuf> {
        let compiled = |route: Route| modules::compiled(route.switched(sources.clone()));
        let others = compiled(self.other());
        compiled(self)
            .into_keys()
            .filter(|path| !others.contains_key(path))
            .collect()
    }

    /// Returns `sources` with this route on, and without the other route's files.
    pub fn select(self, sources: Sources) -> Sources {
        let others = self.other().own_files(&sources);
        let mut selected = self.switched(sources);
        selected.retain(|path, _| !others.contains(path));
        selected
    }

    /// Like [`Route::select`], but also removes the other route's block, so there's no way back.
    pub fn select_for_good(self, sources: Sources) -> Sources {
        let mut selected = self.select(sources);
        if let Some(library) = selected.get_mut(Path::new(LIBRARY)) {
            let mut lines: Vec<String> = library.split_inclusive('\n').map(String::from).collect();
            if let Some(block) = self.other().block(&lines) {
                let blank_above = lines[..*block.start()]
                    .iter()
                    .rev()
                    .take_while(|line| line.trim().is_empty())
                    .count();
                lines.drain(block.start() - blank_above..=*block.end());
            }
            *library = lines.concat();
        }
        selected
    }

    /// Returns the indexes of this route's block in `lines`, whether it's on or off.
    fn block(self, lines: &[String]) -> Option<RangeInclusive<usize>> {
        let starts = [self.start_of_code(), self.start_of_comment()];
        let first = lines
            .iter()
            .position(|line| starts.iter().any(|start| start == line.trim()))?;
        let length = lines[first..]
            .iter()
            .position(|line| [END_OF_CODE, END_OF_COMMENT].contains(&line.trim()))?;
        Some(first..=first + length)
    }

    fn start_of_code(self) -> String {
        format!("// route: {self}")
    }

    fn start_of_comment(self) -> String {
        format!("/* route: {self}")
    }
}

/// Replaces the first and the last line of `block`, but keeps their line endings.
fn mark(lines: &mut [String], block: &RangeInclusive<usize>, start: &str, end: &str) {
    for (index, marker) in [(*block.start(), start), (*block.end(), end)] {
        lines[index] = lines[index].replacen(lines[index].trim(), marker, 1);
    }
}

/// Lays the `files` of another solution over `base`. If they don't include `lib.rs`, but change a
/// file of the whole route, that route is switched on.
pub fn overlay(base: &Sources, files: Sources) -> Sources {
    let mut sources = base.clone();
    sources.extend(files.clone());

    let is_changed = |path: &PathBuf| sources.get(path) != base.get(path);
    let is_whole = !files.contains_key(Path::new(LIBRARY))
        && Route::Whole.own_files(&sources).iter().any(is_changed);
    if is_whole {
        Route::Whole.switched(sources)
    } else {
        sources
    }
}

impl fmt::Display for Route {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Route::Guided => "guided",
            Route::Whole => "whole",
        })
    }
}

impl FromStr for Route {
    type Err = String;

    fn from_str(word: &str) -> Result<Route, String> {
        [Route::Guided, Route::Whole]
            .into_iter()
            .find(|route| word.trim().eq_ignore_ascii_case(&route.to_string()))
            .ok_or_else(|| format!("there is no route `{word}`: use guided or whole"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GUIDED: &str = "mod shared;\n\n// route: guided\nmod tasks;\n// route: end\n\n\
                          /* route: whole\nmod whole;\nroute: end */\n";

    fn lab() -> Sources {
        let files = [
            ("src/lib.rs", GUIDED),
            ("src/shared.rs", ""),
            ("src/tasks.rs", ""),
            ("src/whole.rs", "mod log;"),
            ("src/whole/log.rs", ""),
            ("src/words.txt", ""),
        ];
        files.map(|(path, text)| (path.into(), text.into())).into()
    }

    #[test]
    fn switching_there_and_back_changes_nothing() {
        for guided in [GUIDED.to_string(), GUIDED.replace('\n', " \r\n")] {
            let whole = Route::Whole.switch_on(&guided).unwrap();
            assert_eq!(Route::in_library(&guided), Route::Guided);
            assert_eq!(Route::in_library(&whole), Route::Whole);
            assert_eq!(Route::Whole.switch_on(&whole).unwrap(), whole);
            assert_eq!(Route::Guided.switch_on(&whole).unwrap(), guided);
        }
    }

    #[test]
    fn selecting_a_route_only_drops_the_other_routes_files() {
        let dropped = |route: Route| {
            let selected = route.select(lab());
            let mut all = lab();
            all.retain(|path, _| !selected.contains_key(path));
            all.into_keys().collect::<Vec<_>>()
        };
        assert_eq!(dropped(Route::Whole), [Path::new("src/tasks.rs")]);
        assert_eq!(
            dropped(Route::Guided),
            ["src/whole/log.rs", "src/whole.rs"].map(Path::new)
        );
    }

    #[test]
    fn a_route_that_was_selected_for_good_cannot_be_left() {
        let only_whole = Route::Whole.select_for_good(lab());
        let library = &only_whole[Path::new(LIBRARY)];
        assert_eq!(
            library,
            "mod shared;\n\n// route: whole\nmod whole;\n// route: end\n"
        );
        assert_eq!(Route::Guided.switch_on(library), None);
        assert_eq!(Route::Guided.select(only_whole.clone()), only_whole);
    }

    #[test]
    fn files_without_a_library_choose_their_route() {
        let route = |file: &str, text: &str| {
            let sources = overlay(&lab(), [(file.into(), text.into())].into());
            Route::in_library(&sources[Path::new(LIBRARY)])
        };
        assert_eq!(route("src/whole.rs", "struct Mine;"), Route::Whole);
        assert_eq!(route("src/whole.rs", "mod log;"), Route::Guided);
        assert_eq!(route("src/tasks.rs", "struct Mine;"), Route::Guided);
    }
}
