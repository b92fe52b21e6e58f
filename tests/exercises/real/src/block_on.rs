//! Async code in a check.

/// Runs a future on a runtime of its own.
pub fn block_on<T>(work: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build();
    let runtime = runtime.expect("a runtime needs a few files and threads of the system");
    tokio::task::LocalSet::new().block_on(&runtime, work)
}
