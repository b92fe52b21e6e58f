//! A git repository in a temporary folder.

use std::path::Path;
use std::process::Command;
use std::{env, fs};
use tempfile::TempDir;

/// The workbook's own repository.
pub fn real_root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .ancestors()
        .nth(3)
        .unwrap()
}

pub struct Repository(TempDir);

impl Repository {
    pub fn empty() -> Repository {
        let repository = Repository(TempDir::new().unwrap());
        repository.git("init --initial-branch main");
        repository.write(".gitignore", "/target/\n");
        repository
    }

    pub fn root(&self) -> &Path {
        self.0.path()
    }

    pub fn read(&self, path: &str) -> String {
        fs::read_to_string(self.root().join(path)).unwrap()
    }

    pub fn write(&self, path: &str, text: &str) {
        let path = self.root().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    pub fn append(&self, path: &str, text: &str) {
        self.write(path, &(self.read(path) + text));
    }

    pub fn git(&self, line: &str) {
        let mut git = Command::new("git");
        git.args([
            "-c",
            "user.name=Test",
            "-c",
            "user.email=test@example.org",
            "-c",
            "commit.gpgsign=false",
        ]);
        let output = git
            .args(line.split(' '))
            .current_dir(self.root())
            .output()
            .unwrap();
        assert!(output.status.success(), "git {line}: {output:?}");
    }

    pub fn commit(&self) {
        self.git("add --all");
        self.git("commit --message change");
    }

    /// `cargo jobs` with these arguments. A word `NAME=VALUE` among them sets a variable.
    pub fn command(&self, line: &str) -> Command {
        let mut jobs = Command::new(env!("CARGO_BIN_EXE_lab-jobs"));
        // With one of the user's own settings, no pass would be recorded.
        for (name, _) in env::vars() {
            if name.starts_with("LAB_") || name.ends_with("RUSTFLAGS") {
                jobs.env_remove(name);
            }
        }
        jobs.env_remove("RUSTUP_TOOLCHAIN");
        for word in line.split_whitespace() {
            match word.split_once('=') {
                Some((name, value)) => jobs.env(name, value),
                None => jobs.arg(word),
            };
        }
        jobs.current_dir(self.root());
        jobs.env("CARGO_TARGET_DIR", self.root().join("target"));
        jobs
    }

    /// Runs `cargo jobs`, which must exit with `code`. Returns its output, with single spaces between the words.
    #[track_caller]
    pub fn jobs(&self, line: &str, code: i32) -> String {
        let output = self.command(line).output().unwrap();
        let printed = String::from_utf8([output.stderr, output.stdout].concat()).unwrap();
        assert_eq!(output.status.code(), Some(code), "{printed}");
        printed.split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// The same, and the output must contain `text`.
    #[track_caller]
    pub fn expect(&self, line: &str, code: i32, text: &str) {
        let printed = self.jobs(line, code);
        assert!(printed.contains(text), "no `{text}` in: {printed}");
    }
}
