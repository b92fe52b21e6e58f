//! Notices changes by looking: a few dozen files, a few times a second.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use super::Site;
use crate::render;
use lab_replay::stamp::below;
pub use lab_replay::stamp::{Stamp, file};

const POLL_INTERVAL: Duration = Duration::from_millis(200);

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
    let hunt_dir = std::env::var_os("LAB_CODE").map(PathBuf::from);
    loop {
        // The code whose run the replay page shows.
        let now = site.shown.lab().map(|lab| {
            let dir = hunt_dir
                .clone()
                .unwrap_or_else(|| site.root.join("labs").join(&lab));
            (below(vec![dir.join("src")]), lab)
        });
        if code
            .iter()
            .zip(&now)
            .any(|(old, new): (&(Stamp, String), _)| old.1 == new.1 && old.0 != new.0)
        {
            site.live.publish("saved", "");
        }
        code = now;
        let now = file(&site.results);
        if now != results {
            results = now;
            publish_results(site);
        }
        let now = file(&site.trace);
        if now != trace {
            trace = now;
            site.live.publish("trace", "");
        }
        let now = stamp(&site.book);
        if now != pages {
            pages = now;
            rebuild(site);
        }
        thread::sleep(POLL_INTERVAL);
    }
}

/// The runner replaces the file in one step, so what does not parse is damaged, and is not shown.
fn publish_results(site: &Site) {
    let Ok(text) = fs::read_to_string(&site.results) else {
        return;
    };
    if let Ok(value) = serde_json::from_str::<serde_json::Value>(&text) {
        site.live.publish("results", &value.to_string());
    }
}

fn rebuild(site: &Site) {
    let guard = site.out_lock.write();
    let result = render::build(&site.book, &site.out);
    drop(guard);
    match result {
        Ok(()) => {
            site.live.publish("problem", "");
            site.live.publish("reload", "");
        }
        Err(problem) => {
            eprintln!("lab-book: {problem}");
            site.live.publish("problem", &problem);
        }
    }
}
