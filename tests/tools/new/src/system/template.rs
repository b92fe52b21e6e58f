//! The templates that `new-system` creates a crate from.
//!
//! The caller fills in two kinds of placeholders: `@name` is the crate's name, and one like
//! `@tests/sim` is the `path` or `git` source of the workbook's package in that directory.

use lab_source::markers::{self, Marked};
use std::collections::BTreeMap;

const MANIFEST: &str = include_str!("common/Cargo.toml.txt");

const COMMON_FILES: [(&str, &str); 5] = [
    (".cargo/config.toml", include_str!("common/config.toml.txt")),
    (".gitignore", include_str!("common/gitignore.txt")),
    ("examples/replay.rs", include_str!("common/replay.rs.txt")),
    ("src/main.rs", include_str!("common/main.rs.txt")),
    ("tests/clocks.rs", include_str!("common/clocks.rs.txt")),
];

pub struct Template {
    /// The path and the text of each file, apart from the manifest and the [`COMMON_FILES`].
    files: &'static [(&'static str, &'static str)],
    /// Exercises, with the same [`markers`] as a reference solution. Each one's skeleton goes in
    /// `src`, and its solution in `src/finished`.
    steps: &'static [(&'static str, &'static str)],
    /// Text to insert in the manifest after the common dependencies.
    dependencies: &'static str,
    /// Printed once the crate exists: the commands to try, and the page to read.
    pub guide: &'static str,
}

pub const HIGH_SCORE: Template = Template {
    files: &[
        ("README.md", include_str!("high_score/README.md.txt")),
        ("src/lib.rs", include_str!("high_score/lib.rs.txt")),
        (
            "tests/simulation.rs",
            include_str!("high_score/simulation.rs.txt"),
        ),
    ],
    steps: &[],
    dependencies: "",
    guide: r#"
    cargo test      looks for a failure in the simulator
    cargo replay    opens a failure in the debugger
    cargo run       starts a real process

The book's page "Testing your own system" takes you from here to your first bug.
"#,
};

pub const RAFT: Template = Template {
    files: &[
        ("README.md", include_str!("raft/README.md.txt")),
        ("src/lib.rs", include_str!("raft/lib.rs.txt")),
        ("src/message.rs", include_str!("raft/message.rs.txt")),
        ("src/peer.rs", include_str!("raft/peer.rs.txt")),
        ("src/record.rs", include_str!("raft/record.rs.txt")),
        ("src/replayed.rs", include_str!("raft/replayed.rs.txt")),
        ("src/server.rs", include_str!("raft/server.rs.txt")),
        (
            "tests/library_alone.rs",
            include_str!("raft/library_alone.rs.txt"),
        ),
        ("tests/steps/judge.rs", include_str!("raft/judge.rs.txt")),
        ("tests/steps/kept.rs", include_str!("raft/kept.rs.txt")),
        ("tests/steps/main.rs", include_str!("raft/steps.rs.txt")),
    ],
    steps: &[
        ("ready.rs", include_str!("raft/ready.rs.txt")),
        ("recovery.rs", include_str!("raft/recovery.rs.txt")),
        ("invoices.rs", include_str!("raft/invoices.rs.txt")),
        ("reads.rs", include_str!("raft/reads.rs.txt")),
    ],
    dependencies: r#"
# Exactly this version, because `src/peer.rs` calls a function that is hidden from its documentation.
raft = { version = "=0.7.0", default-features = false, features = ["protobuf-codec"] }
# The versions that `raft` uses.
protobuf = "2"
slog = "2"

[features]
# Uses our versions of the four steps, from `src/finished`.
finished = []"#,
    guide: r#"
    cargo test step_1                 fails until you've written src/ready.rs
    cargo replay                      opens a failure in the debugger
    cargo test --features finished    tests the finished version

The book's page "Raft from a library" walks you through the four steps.
"#,
};

impl Template {
    /// Returns the text of each file by its path, with the placeholders still in it.
    pub fn texts(&self) -> BTreeMap<String, String> {
        let manifest = MANIFEST.replace("@dependencies", self.dependencies);
        let mut texts = BTreeMap::from([("Cargo.toml".to_string(), manifest)]);
        for (path, text) in COMMON_FILES.iter().chain(self.files) {
            texts.insert(path.to_string(), text.to_string());
        }

        for (name, text) in self.steps {
            let marked = Marked::read(text).expect("the template's markers are valid");
            texts.insert(format!("src/{name}"), marked.skeleton().unwrap_or_default());
            texts.insert(format!("src/finished/{name}"), markers::strip(text));
        }
        texts
    }
}
