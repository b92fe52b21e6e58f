//! Polls the files that open pages depend on, and publishes [events](super::live) when they change.
//! A change shows up as a different [`Stamp`], which has the files' sizes and modification times.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use super::Site;
use crate::render;
use lab_base::stamp::{self, Stamp};

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Returns the stamp of the book's pages, theme and settings, and of the short course. Files that a
/// page includes from outside the book aren't covered.
pub fn book_stamp(book: &Path) -> Stamp {
    stamp::below(vec![
        book.join("src"),
        book.join("theme"),
        book.join("book.toml"),
        book.join("src").join(lab_figures::short::FILE),
    ])
}

/// Polls forever. `pages` is the book's stamp from just before its first build.
pub fn watch(site: &Site, mut pages: Stamp) {
    // This one starts out empty, so that any existing results are published right away.
    let mut results = Stamp::new();
    let mut trace = stamp::file(&site.trace);
    let mut code = None;
    // In a bug hunt, the code isn't in `labs`, so `cargo lab` tells us where it is.
    let hunt_dir = std::env::var_os("LAB_CODE").map(PathBuf::from);

    loop {
        let new_code = replayed_code(site, hunt_dir.as_deref());
        if let (Some((old_lab, old_stamp)), Some((lab, stamp))) = (&code, &new_code)
            && old_lab == lab
            && old_stamp != stamp
        {
            site.live.publish("saved", "");
        }
        code = new_code;

        if replace_if_changed(&mut results, stamp::file(&site.results)) {
            publish_results(site);
        }
        if replace_if_changed(&mut trace, stamp::file(&site.trace)) {
            site.live.publish("trace", "");
        }
        if replace_if_changed(&mut pages, book_stamp(&site.book)) {
            rebuild(site);
        }
        thread::sleep(POLL_INTERVAL);
    }
}

/// Stores `new` in `stamp`, and returns true if that changed it.
fn replace_if_changed(stamp: &mut Stamp, new: Stamp) -> bool {
    let changed = *stamp != new;
    *stamp = new;
    changed
}

/// Returns the lab whose run the replay page shows, and the stamp of its sources.
fn replayed_code(site: &Site, hunt_dir: Option<&Path>) -> Option<(String, Stamp)> {
    let lab = site.replay_page.lab()?;
    let dir = hunt_dir.map_or_else(|| site.root.join("labs").join(&lab), PathBuf::from);
    Some((lab, stamp::below(vec![dir.join("src")])))
}

/// Publishes the test results, unless they don't parse. `cargo lab` replaces the file atomically,
/// so in that case it's corrupt rather than half written.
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
