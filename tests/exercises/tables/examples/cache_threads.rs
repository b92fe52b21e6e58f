//! Runs the cases `shared hit` of the cache's criterion benchmark: the time of a hit, with one thread and with two.

mod shared;

fn main() -> std::process::ExitCode {
    shared::criterion("cache", "shared hit")
}
