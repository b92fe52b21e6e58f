//! Tests the real `lab` binary in a stub workbook, where the programs that it builds only print
//! their name and arguments and exit with code 7.

use std::fs::{self, File};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

const STUB_MAIN: &str = r#"fn main() {
    let words: Vec<String> = std::env::args().skip(1).collect();
    println!("{} got {}", env!("CARGO_PKG_NAME"), words.join(" "));
    std::process::exit(7);
}"#;

struct Workbook {
    root: PathBuf,
}

impl Workbook {
    fn new(name: &str) -> Workbook {
        let workbook = Workbook {
            root: Path::new(env!("CARGO_TARGET_TMPDIR")).join(name),
        };
        let _ = fs::remove_dir_all(&workbook.root);
        workbook.write(
            "Cargo.toml",
            "[workspace]\nmembers = ['tests/sim', 'tests/tools/*']\n\
             [profile.runner]\ninherits = 'dev'\n",
        );
        workbook.write("Cargo.lock", "version = 4\n");
        for (dir, package, file, text) in [
            ("sim", "sim", "lib.rs", ""),
            ("tools/learn", "lab-learn", "lib.rs", ""),
            ("tools/learn", "lab-learn", "main.rs", STUB_MAIN),
            ("tools/check", "lab-check", "lib.rs", ""),
            ("tools/check", "lab-check", "main.rs", STUB_MAIN),
        ] {
            workbook.write(
                &format!("tests/{dir}/Cargo.toml"),
                &format!("[package]\nname = \"{package}\"\nedition = \"2024\"\n"),
            );
            workbook.write(&format!("tests/{dir}/src/{file}"), text);
        }
        workbook.write(
            "tests/tools/check/Cargo.toml",
            "[package]\nname = 'lab-check'\nedition = '2024'\n\
             [dependencies]\nlab-learn.path = '../learn'\n",
        );
        workbook.write("tests/graded/catalogue.toml", "");
        workbook
    }

    fn write(&self, path: &str, text: &str) {
        let path = self.root.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_lab"));
        command
            .args(line.split_whitespace())
            .current_dir(&self.root);
        command
            .env("CARGO_TARGET_DIR", self.root.join("target"))
            .env_remove("CARGO_MANIFEST_DIR");
        command
    }

    /// Like [`Workbook::lab`], but any attempt to start cargo fails.
    fn without_cargo(&self, line: &str) -> Exit {
        decode(
            self.command(line)
                .env("CARGO", "no-such-cargo")
                .output()
                .unwrap(),
        )
    }

    /// Runs `lab` with the arguments in `line`.
    fn lab(&self, line: &str) -> Exit {
        decode(self.command(line).output().unwrap())
    }
}

struct Exit {
    code: i32,
    out: String,
    err: String,
}

fn decode(output: Output) -> Exit {
    Exit {
        code: output.status.code().unwrap(),
        out: String::from_utf8(output.stdout).unwrap(),
        err: String::from_utf8(output.stderr).unwrap(),
    }
}

#[test]
fn the_first_screen_waits_for_no_other_crate() {
    let output = lab_base::cargo::command()
        .args(["tree", "--package", "lab", "--no-default-features"])
        .args(["--edges", "normal,build", "--prefix", "none"])
        .output()
        .unwrap();
    let Exit { out, err, .. } = decode(output);
    let names: Vec<_> = out
        .lines()
        .filter_map(|line| line.split(' ').next())
        .collect();
    assert_eq!(names, ["lab", "lab-base"], "{err}");
}

#[test]
fn the_version_needs_no_build() {
    let workbook = Workbook::new("door_version");
    let Exit { code, out, .. } = workbook.without_cargo("test --version");
    assert!(code == 0 && out.starts_with("workbook "), "{out}");
    assert!(!workbook.root.join("target").exists());
}

#[test]
fn a_program_is_built_when_it_is_first_needed_and_when_its_source_changes() {
    let workbook = Workbook::new("door_builds");
    let Exit { code, out, err } = workbook.lab("test lock --seeds 3 # a comment");
    assert_eq!(
        (code, out.as_str()),
        (7, "lab-learn got test lock --seeds 3\n"),
        "{err}"
    );
    assert!(err.contains("building  cargo lab"), "{err}");
    let Exit { code, out, err } = workbook.without_cargo("list");
    assert_eq!(
        (code, out, err),
        (7, "lab-learn got list\n".into(), String::new())
    );

    let Exit { code, err, .. } = workbook.without_cargo("check");
    assert!(
        code == 3 && err.contains("cannot start no-such-cargo"),
        "{err}"
    );
    assert_eq!(workbook.lab("check").out, "lab-check got check\n");

    // Replace the source with an older file, which cargo alone wouldn't notice.
    let main = "tests/tools/learn/src/main.rs";
    workbook.write(main, &STUB_MAIN.replace("got", "has"));
    let file = File::options()
        .append(true)
        .open(workbook.root.join(main))
        .unwrap();
    file.set_modified(std::time::UNIX_EPOCH + std::time::Duration::from_secs(1 << 30))
        .unwrap();
    assert_eq!(workbook.lab("list").out, "lab-learn has list\n");

    // `check` depends on `learn`, but not the other way around.
    assert_eq!(workbook.without_cargo("check").code, 7);
    workbook.write("tests/tools/learn/src/lib.rs", "// Changed.");
    assert_eq!(workbook.lab("list").code, 7);
    assert_eq!(workbook.without_cargo("check").code, 3);
    workbook.write("tests/tools/check/src/main.rs", "fn main() {}");
    assert_eq!(workbook.without_cargo("list").code, 7);

    workbook.write(main, "fn main() { missing() }");
    let Exit { code, out, err } = workbook.lab("list");
    assert!(
        code == 3 && out.is_empty() && err.contains("cannot find function `missing`"),
        "{err}"
    );
}

#[test]
fn a_simulator_that_is_restored_from_a_backup_is_compiled_again() {
    const SIM: &str = "tests/sim/src/lib.rs";
    let workbook = Workbook::new("door_simulator");
    assert_eq!(workbook.lab("list").code, 7);

    // A lab would reuse the simulator that the launcher built, and cargo ignores an older file.
    workbook.write(SIM, "// Restored.");
    let path = workbook.root.join(SIM);
    let file = File::options().append(true).open(&path).unwrap();
    file.set_modified(std::time::UNIX_EPOCH).unwrap();
    assert_eq!(workbook.lab("list").code, 7);

    let modified = fs::metadata(path).unwrap().modified().unwrap();
    assert!(modified > std::time::UNIX_EPOCH);
}

#[test]
fn a_new_learner_who_chooses_a_lab_sees_its_first_task_during_the_build() {
    let workbook = Workbook::new("door_goto");
    workbook.write("book/src/toy/1-sum.md", "### Task 1.1: add\nAdd them up.\n");
    workbook.write("tests/graded/toy/lab.toml", "[[stage]]\nslug = \"sum\"\n");
    let out = workbook.without_cargo("goto toy").out;
    let expected = "  read      book/src/toy/1-sum.md\n\n  Task 1.1: add\n  Add them up.\n";
    assert!(out.contains(expected), "{out}");

    // With progress, `goto` may lead to a later stage.
    workbook.write(".lab/progress.json", r#"{"version": 1}"#);
    assert_eq!(workbook.without_cargo("goto toy").out, "");
}

#[test]
fn during_the_build_the_screen_names_the_chapter_and_the_books_address_shows_it() {
    let workbook = Workbook::new("door_first_screen");
    workbook.write(
        ".lab/progress.json",
        r#"{"version": 1, "current": {"lab": "toy", "stage": 2}}"#,
    );
    workbook.write(
        "book/src/toy/2-largest.md",
        "# 2. Largest\n<script>a && b</script>\n",
    );
    workbook.write("book/src/toy/2-continued.md", "# 2b. Continued\n");
    workbook.write(
        "tests/graded/toy/lab.toml",
        "[[stage]]\nslug = \"sum\"\n[[stage]]\nslug = \"largest\"\n",
    );

    // The build script waits for this lock, so the build can't finish until we release it.
    workbook.write("gate", "");
    let gate = File::open(workbook.root.join("gate")).unwrap();
    gate.lock().unwrap();
    workbook.write(
        "tests/tools/learn/build.rs",
        r#"fn main() { std::fs::File::open("../../../gate").unwrap().lock().unwrap() }"#,
    );

    let mut child = workbook
        .command("--port 0")
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap())
        .lines()
        .map(Result::unwrap);
    let screen: Vec<String> = lines.by_ref().take(4).collect();
    assert_eq!(
        screen[2..],
        ["  stage     toy 2", "  read      book/src/toy/2-largest.md"]
    );

    let (_, url) = screen[1].split_once("http://").unwrap();
    let address = url.split('/').next().unwrap();
    let get = |path: &str, host: &str| {
        let mut stream = TcpStream::connect(address).unwrap();
        let mut response = String::new();
        write!(stream, "GET {path} HTTP/1.1\r\nHost: {host}\r\n\r\n").unwrap();
        stream.read_to_string(&mut response).unwrap();
        response
    };
    let page = get("/", address);
    assert!(
        page.contains("# 2. Largest\n&lt;script&gt;a &amp;&amp; b&lt;/script&gt;"),
        "{page}"
    );
    assert!(page.contains(r#"href="/toy/2-largest.html""#), "{page}");

    let progress = || get("/.lab/building", "localhost:1");
    assert!(progress().contains("text/plain"));
    assert!(progress().contains("\r\n\r\n/toy/2-largest.html\n"));
    workbook.write(
        ".lab/progress.json",
        r#"{"version": 1, "current": {"lab": "toy", "stage": 1}}"#,
    );
    assert!(progress().contains("\r\n\r\n/toy/1-sum.html\n"));

    // The short course doesn't show the chapter.
    workbook.write(".lab/results.json", r#"{"version": 1, "short": true}"#);
    let page = get("/", address);
    assert!(page.contains("press i") && page.contains("<pre></pre>"));

    assert!(get("/", "example.org").starts_with("HTTP/1.1 403"));

    drop(gate);
    assert_eq!(lines.next().unwrap(), "lab-learn got --port 0");
    assert_eq!(child.wait().unwrap().code(), Some(7));
}
