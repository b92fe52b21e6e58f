//! A learner's copy of the real workbook. The tests take turns with one copy, so that the runner is compiled once.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

type Settings = &'static [(&'static str, &'static str)];

pub struct Laptop {
    pub root: PathBuf,
    settings: Settings,
    _turn: File,
}

impl Laptop {
    /// A copy of the working tree without progress. Its commands have these environment variables, besides those of this process.
    pub fn with_settings(settings: Settings) -> Laptop {
        let root = Path::new(env!("CARGO_TARGET_TMPDIR")).join("my workbook");
        let turn = File::create(root.with_extension("lock")).unwrap();
        turn.lock().unwrap();
        let original = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        mirror(&original, &root);
        Laptop {
            root,
            settings,
            _turn: turn,
        }
    }

    pub fn cargo_lab(&self, words: &str) -> Command {
        let mut command = Command::new(env!("CARGO"));
        command.arg("lab").args(words.split(' '));
        command.current_dir(&self.root);
        // Cargo would confuse this copy with the original if both built into one folder.
        command.env("CARGO_TARGET_DIR", self.root.join("target"));
        command.env_remove("CARGO_BUILD_BUILD_DIR");
        command.envs(self.settings.iter().copied());
        command
    }

    pub fn read(&self, file: &str) -> String {
        fs::read_to_string(self.root.join(file)).unwrap()
    }

    pub fn save(&self, file: &str, text: &str) {
        fs::write(self.root.join(file), text).unwrap();
    }
}

/// Makes `to` equal to `from`. Equal files keep their times, so cargo does not compile them again.
fn mirror(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    let mut wanted = names(from);
    wanted.remove(".lab");
    for name in names(to).difference(&wanted) {
        let stale = to.join(name);
        match stale.is_dir() {
            true => fs::remove_dir_all(stale).unwrap(),
            false => fs::remove_file(stale).unwrap(),
        }
    }
    for name in wanted {
        let (from, to) = (from.join(&name), to.join(&name));
        if from.is_dir() {
            mirror(&from, &to);
        } else if !to.exists() || fs::read(&to).unwrap() != fs::read(&from).unwrap() {
            fs::copy(from, to).unwrap();
        }
    }
}

/// The entries of a folder, without those that tools have made.
fn names(folder: &Path) -> BTreeSet<String> {
    fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .filter(|name| ![".git", "node_modules", "target"].contains(&name.as_str()))
        .collect()
}
