//! Notices changes by looking: a few dozen files, a few times a second.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use super::Site;
use crate::render;
use lab_replay::stamp::below;
pub use lab_replay::stamp::{Stamp, file};

const PAUSE: Duration = Duration::from_millis(200);

/// The stamp of everything below the book's sources.
pub fn stamp(book: &Path) -> Stamp {
    below(vec![
        book.join("src"),
        book.join("theme"),
        book.join("book.toml"),
        book.join("src").join(lab_figures::short::FILE),
    ])
}

/// Rebuilds and tells open pages, until the process ends.
pub fn watch(site: &Site, mut pages: Stamp) {
    let (mut results, mut trace) = (Stamp::new(), file(&site.trace));
    let mut code = None;
    // The runner names the folder of a hunt, which is not in `labs`.
    let named = std::env::var_os("LAB_CODE").map(PathBuf::from);
    loop {
        // The code whose run the replay page shows.
        let now = site.shown.lab().map(|lab| {
            let folder = named
                .clone()
                .unwrap_or_else(|| site.root.join("labs").join(&lab));
            (below(vec![folder.join("src")]), lab)
        });
        if code
            .iter()
            .zip(&now)
            .any(|(old, new): (&(Stamp, String), _)| old.1 == new.1 && old.0 != new.0)
        {
            site.live.say("saved", "");
        }
        code = now;
        let now = file(&site.results);
        if now != results {
            results = now;
            tell_results(site);
        }
        let now = file(&site.trace);
        if now != trace {
            trace = now;
            site.live.say("trace", "");
        }
        let now = stamp(&site.book);
        if now != pages {
            pages = now;
            rebuild(site);
        }
        thread::sleep(PAUSE);
    }
}

/// The runner replaces the file in one step, so what does not parse is damaged, and is not shown.
fn tell_results(site: &Site) {
    let Ok(text) = fs::read_to_string(&site.results) else {
        return;
    };
    if let Ok(value) = serde_json::from_str::<serde_json::Value>(&text) {
        site.live.say("results", &value.to_string());
    }
}

fn rebuild(site: &Site) {
    let held = site.built.write();
    let done = render::build(&site.book, &site.out);
    drop(held);
    match done {
        Ok(()) => {
            site.live.say("problem", "");
            site.live.say("reload", "");
        }
        Err(problem) => {
            eprintln!("lab-book: {problem}");
            site.live.say("problem", &problem);
        }
    }
}
