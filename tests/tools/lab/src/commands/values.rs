//! Which options take a value.

/// The options that take a value, with the value's name in the help. Every other option of a command is a flag.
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
    ("without", "FAULT"),
];
