//! Tells the command-line parser and the help which options take a value.

/// Each option that takes a value, with the placeholder that `--help` shows for it. An option that
/// isn't listed here is a flag.
pub const WITH_VALUE: &[(&str, &str)] = &[
    ("at", "STEP"),
    ("choose", "N,N"),
    ("consul", "HOST:PORT"),
    ("etcd", "HOST:PORT"),
    ("format", "FORMAT"),
    ("from", "STEP"),
    ("git", "URL"),
    ("kafka", "HOST:PORT"),
    ("keep", "FAULTS"),
    ("memcached", "HOST:PORT"),
    ("only", "TEXT"),
    ("port", "N"),
    ("postgres", "URL"),
    ("redis", "HOST:PORT"),
    ("references", "FOLDER"),
    ("save", "NAME"),
    ("schedule", "FILE"),
    ("screens", "FOLDER"),
    ("seconds", "N"),
    ("seed", "S"),
    ("seed-key", "FILE"),
    ("seeds", "N"),
    ("stages", "1-3"),
    ("task", "2.3"),
    ("with", "LIBRARY"),
    ("without", "FAULT"),
];
