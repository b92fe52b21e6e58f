//! `cargo lab real LAB` builds a lab's exercise, and nothing for other labs or for the checks of this crate. A learner waits
//! for it.

use std::collections::BTreeSet;
use std::process::Command;

/// What the exercise has besides the lab: itself, the reference, and the few crates for options, processes, temporary
/// folders and random numbers.
const OWN: [&str; 13] = [
    "bitflags",
    "errno",
    "fastrand",
    "getrandom",
    "lexopt",
    "libc",
    "linux-raw-sys",
    "once_cell",
    "rand",
    "rand_core",
    "real",
    "rustix",
    "tempfile",
];

/// The names of the crates that cargo builds for this selection of packages and features.
fn crates(words: &[&str], edges: &str) -> BTreeSet<String> {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let output = Command::new(cargo)
        .args(["tree", "--locked", "--prefix", "none", "--format", "{p}"])
        .args(["--edges", edges])
        .args(words)
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .output()
        .expect("cargo starts");
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{words:?}: {said}");
    let names = String::from_utf8_lossy(&output.stdout);
    let names = names.lines().filter_map(|line| line.split(' ').next());
    names.map(str::to_string).collect()
}

#[test]
fn an_exercise_builds_its_lab_and_nothing_else() {
    for lab in [
        "lock",
        "cache",
        "hash-ring",
        "two-phase-commit",
        "raft",
        "message-log",
        "rpc",
    ] {
        let exercise = ["-p", "real", "--no-default-features", "--features", lab];
        let built = crates(&exercise, "normal,build");
        let package = format!("{lab}-lab");
        // gRPC has a part of its own for clients.
        let feature = match lab {
            "raft" => "client",
            "rpc" => "net",
            _ => "server",
        };
        let known = ["-p", &package, "--features", feature];
        let known = crates(&known, "normal,build,dev");
        let reference = [format!("{lab}-solution"), format!("{lab}-server")];
        let more: Vec<&String> = built
            .difference(&known)
            .filter(|name| !OWN.contains(&name.as_str()) && !reference.contains(name))
            .collect();
        // Of the others the learner's program is built when the exercise begins.
        let links = !["hash-ring", "raft"].contains(&lab);
        assert_eq!(built.contains(&package), links, "{lab}");
        assert!(more.is_empty(), "{lab}: {more:?}");
        assert_eq!(built.contains("tonic"), lab == "raft", "{lab}");
    }
}
