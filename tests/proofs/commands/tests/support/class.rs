//! A class of the toy lab, as it is handed in.

use super::{Copy, Said};
use serde_json::Value;
use std::fs;
use std::io::{Cursor, Write};
use std::path::PathBuf;
use std::process::Command;
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

/// The table of a class by student: the status, the points, and the points of each stage.
pub type Table = Vec<(String, String, String, Vec<String>)>;

pub struct Class {
    pub copy: Copy,
}

impl Class {
    pub fn new(name: &str) -> Class {
        let copy = Copy::of_the_workbook(name);
        // As in the real labs: what the learner's own tests begin with.
        copy.write("tests/graded/toy/mine.rs", "//! Your own tests.\n");
        fs::create_dir(copy.path("in")).unwrap();
        Class { copy }
    }

    pub fn reference(&self) -> String {
        self.copy.read("solutions/toy/src/lib.rs")
    }

    pub fn skeleton(&self) -> String {
        self.copy.read("labs/toy/src/lib.rs")
    }

    /// A finished lab in which each sum does this first.
    pub fn doing(&self, code: &str) -> String {
        let reference = self.reference();
        let changed = reference.replace(
            "    left + right\n",
            &format!("    {code}\n    left + right\n"),
        );
        assert_ne!(changed, reference);
        changed
    }

    /// Hands in one file.
    pub fn hand_in(&self, path: &str, text: &str) {
        self.copy.write(&format!("in/{path}"), text);
    }

    pub fn hand_in_bytes(&self, name: &str, bytes: &[u8]) {
        fs::write(self.copy.path("in").join(name), bytes).unwrap();
    }

    pub fn grade(&self, options: &str) -> Said {
        self.copy.lab(&format!("course grade in toy {options}"))
    }

    /// Adds two hidden tests, with 2 points in stage 1 and 3 points in stage 2.
    pub fn hide_tests(&self) {
        let tests = r#"use sim::grade;

#[test]
fn secret_sum() {
    grade("T-I1", |t| t.check(toy::sum(&[4711, 1]) == 4712, "secret sum"));
}

#[test]
fn secret_word() {
    grade("T-I3", |t| t.check(toy::given() == "given", "secret word"));
}
"#;
        let rows = r#"tests = [
    { name = "secret_sum", stage = 1, points = 2 },
    { name = "secret_word", stage = 2, points = 3 },
]
"#;
        self.copy.write("tests/graded/toy/hidden/tests.rs", tests);
        self.copy.write("tests/graded/toy/hidden/tests.toml", rows);
    }

    /// Packs a folder of the copy.
    pub fn tar(&self, name: &str, folder: &str) {
        let mut tar = Command::new("tar");
        tar.current_dir(self.copy.path(folder)).arg("czf");
        tar.arg(self.copy.path("in").join(name)).arg(".");
        assert!(tar.status().unwrap().success());
    }

    pub fn result(&self, results: &str, student: &str) -> Value {
        let path = format!("{results}/students/{student}/result.json");
        serde_json::from_str(&self.copy.read(&path)).unwrap()
    }

    pub fn table(&self, results: &str) -> Table {
        let text = self.copy.read(&format!("{results}/course.csv"));
        let line = |line: &str| {
            // The names here have no quotes in them.
            let (name, rest) = line[1..].split_once("\",").unwrap();
            let cells: Vec<String> = rest.split(',').map(str::to_string).collect();
            let stages = cells[3..5].to_vec();
            (name.to_string(), cells[0].clone(), cells[1].clone(), stages)
        };
        text.lines().skip(1).map(line).collect()
    }

    /// Whatever a grader leaves while it works.
    pub fn leftovers(&self) -> Vec<PathBuf> {
        let found = Command::new("find")
            .arg(self.copy.path("target"))
            .args(["-path", "*/course/*/now", "-prune", "-print"])
            .output()
            .unwrap();
        let text = String::from_utf8(found.stdout).unwrap();
        text.lines().map(PathBuf::from).collect()
    }
}

/// A zip archive of these files, compressed or stored.
pub fn zip(files: &[(&str, impl AsRef<[u8]>)], is_compressed: bool) -> Vec<u8> {
    let method = match is_compressed {
        true => CompressionMethod::Deflated,
        false => CompressionMethod::Stored,
    };
    zip_with(
        files,
        SimpleFileOptions::default().compression_method(method),
    )
}

pub fn zip_with(files: &[(&str, impl AsRef<[u8]>)], options: SimpleFileOptions) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in files {
        archive.start_file(*name, options).unwrap();
        archive.write_all(content.as_ref()).unwrap();
    }
    archive.finish().unwrap().into_inner()
}
