//! A lab's two routes: the guided one, which has tasks in our code, and one on which the learner
//! writes the whole thing.
//!
//! The files of both are in one `src`, so switching never moves any code. A lab is on the route
//! whose modules its `lib.rs` declares. That's what cargo and rust-analyzer go by, and it travels
//! with the learner's code, so we don't store the route anywhere else.
//!
//! To switch, we turn one [`block`] of declarations into a comment, and the other into code.
//! [`ownership`] tells the routes' files apart.

pub mod block;
pub mod ownership;

use crate::modules::{self, LIBRARY};
use crate::rust_text::words;
use crate::skeleton::Sources;
use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

/// What the name of a stage's page starts with on the whole route.
pub const WHOLE_PAGE_PREFIX: &str = "whole-";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Route {
    #[default]
    Guided,
    Whole,
}

impl Route {
    pub const ALL: [Route; 2] = [Route::Guided, Route::Whole];

    /// Returns the route that `library` is on, or `None` if we can't tell. Both arguments are the
    /// text of a `lib.rs`.
    pub fn detect(library: &str, starter: &str) -> Option<Route> {
        let is_offered = |route| block::find(starter, route).is_some();
        match Route::candidates(library, starter)[..] {
            [route] => Some(route),
            [] if !is_offered(Route::Whole) => Some(Route::Guided),
            [] if !is_offered(Route::Guided) => Some(Route::Whole),
            _ => None,
        }
    }

    /// Returns each route whose block is on in `library`, or whose modules it declares.
    ///
    /// A route's modules are those of its block in `starter`. Learners rename and delete some, so
    /// three quarters are enough. To cast doubt on a block that's on, it takes all of them, because
    /// the learner's own design may well have an `election.rs` and a `log.rs` too.
    pub fn candidates(library: &str, starter: &str) -> Vec<Route> {
        let is_on = |route| block::find(library, route).is_some_and(|block| block.is_on);
        let quarters = if Route::ALL.into_iter().any(is_on) {
            4
        } else {
            3
        };
        let declared = declared_modules(library);
        let is_declared = |route| {
            let modules = declared_modules(block::code(starter, route));
            let found = modules.intersection(&declared).count();
            found > 0 && 4 * found >= quarters * modules.len()
        };

        let routes = Route::ALL.into_iter();
        routes
            .filter(|route| is_on(*route) || is_declared(*route))
            .collect()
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
        block::find(library, self)?;
        let switched = block::turn(library, self, true);
        Some(block::turn(&switched, self.other(), false))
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
            *library = block::remove(library, self.other());
        }
        selected
    }
}

/// Returns the names of the modules that `code` loads from other files.
fn declared_modules(code: &str) -> BTreeSet<&str> {
    let declared = |window: &[_; 3]| match *window {
        ["mod", name, ";"] => Some(name),
        _ => None,
    };
    words(code).array_windows().filter_map(declared).collect()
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
            assert_eq!(Route::detect(&guided, GUIDED), Some(Route::Guided));
            assert_eq!(Route::detect(&whole, GUIDED), Some(Route::Whole));
            assert_eq!(Route::Whole.switch_on(&whole).unwrap(), whole);
            assert_eq!(Route::Guided.switch_on(&whole).unwrap(), guided);
        }
    }

    #[test]
    fn the_modules_tell_the_route_and_a_marker_helps() {
        let on = |route, code| format!("// route: {route}\n{code}\n// route: end\n");
        for (library, route) in [
            ("mod shared; pub mod whole;".into(), Some(Route::Whole)),
            ("mod tasks; // mod whole;".into(), Some(Route::Guided)),
            (on("whole", "mod renamed;"), Some(Route::Whole)),
            (on("whole", "mod whole; mod tasks;"), None),
            (on("guided", "mod whole;"), None),
            (
                on("guided", "mod tasks;") + &on("whole", "mod whole;"),
                None,
            ),
            ("mod tasks; mod whole;".into(), None),
            ("mod shared; mod renamed;".into(), None),
            (String::new(), None),
        ] {
            assert_eq!(Route::detect(&library, GUIDED), route, "{library}");
        }
    }

    #[test]
    fn a_lab_with_one_route_is_on_it() {
        for route in Route::ALL {
            let starter = &route.select_for_good(lab())[Path::new(LIBRARY)];
            assert_eq!(Route::detect("mod renamed;", starter), Some(route));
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
            Route::detect(&sources[Path::new(LIBRARY)], GUIDED).unwrap()
        };
        assert_eq!(route("src/whole.rs", "struct Mine;"), Route::Whole);
        assert_eq!(route("src/whole.rs", "mod log;"), Route::Guided);
        assert_eq!(route("src/tasks.rs", "struct Mine;"), Route::Guided);
    }
}
