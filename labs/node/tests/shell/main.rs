//! The tokio driver, with toy nodes.

mod directory;
mod disk;
mod network;
mod program;
mod steps;
mod strangers;
mod toy;

use tempfile::TempDir;

/// Creates a temporary directory.
fn folder() -> TempDir {
    TempDir::new().expect("a temporary folder can be made")
}

/// Runs a test in a `LocalSet`, which a shell needs.
fn local(test: impl Future<Output = ()>) {
    run(test, false);
}

/// Like [`local`], but the clock jumps to the next timer whenever all tasks are waiting.
fn paused(test: impl Future<Output = ()>) {
    run(test, true);
}

fn run(test: impl Future<Output = ()>, paused: bool) {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .start_paused(paused)
        .build()
        .expect("a runtime starts");
    tokio::task::LocalSet::new().block_on(&runtime, test);
}
