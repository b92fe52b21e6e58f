//! rust-analyzer in the top folder of the real workbook, with the settings of `.vscode/settings.json`.

#![cfg(unix)]

use crate::support::laptop::Laptop;
use crate::support::seat::PATIENCE;
use crate::support::{Copy, Said, compiled_files};
use lab_core::workbook::manifest::lab_names;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver};

/// The client's side of the Language Server Protocol.
struct Editor {
    server: Child,
    messages: Receiver<Value>,
}

impl Editor {
    /// Opens the top folder, and waits until rust-analyzer has loaded it.
    fn open(laptop: &Laptop, build_folder: &Path) -> Editor {
        let mut server = Command::new("rust-analyzer")
            .current_dir(&laptop.root)
            .env("CARGO_TARGET_DIR", build_folder)
            .env("CARGO_BUILD_BUILD_DIR", build_folder)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut output = BufReader::new(server.stdout.take().unwrap());
        let (send, messages) = mpsc::channel();
        std::thread::spawn(move || {
            std::iter::from_fn(|| read_message(&mut output)).try_for_each(|it| send.send(it))
        });
        let mut editor = Editor { server, messages };
        let start = json!({
            "rootUri": uri(&laptop.root),
            "capabilities": { "experimental": { "serverStatusNotification": true } },
            "initializationOptions": options(&laptop.read(".vscode/settings.json")),
        });
        editor.request("initialize", start);
        editor.notify("initialized", json!({}));
        let status = editor.wait_for(|message| message["params"]["quiescent"] == true);
        assert_eq!(status["params"]["health"], "ok", "{status}");
        editor
    }

    fn request(&mut self, method: &str, params: Value) -> Value {
        self.send(json!({ "jsonrpc": "2.0", "id": method, "method": method, "params": params }));
        self.wait_for(|message| message["id"] == method)
    }

    fn notify(&mut self, method: &str, params: Value) {
        self.send(json!({ "jsonrpc": "2.0", "method": method, "params": params }));
    }

    fn send(&mut self, message: Value) {
        let text = message.to_string();
        let input = self.server.stdin.as_mut().unwrap();
        write!(input, "Content-Length: {}\r\n\r\n{text}", text.len()).unwrap();
    }

    fn wait_for(&self, is_wanted: impl Fn(&Value) -> bool) -> Value {
        let mut messages = std::iter::from_fn(|| self.messages.recv_timeout(PATIENCE).ok());
        messages.find(is_wanted).expect("rust-analyzer answers")
    }
}

impl Drop for Editor {
    fn drop(&mut self) {
        self.server.kill().unwrap();
        self.server.wait().unwrap();
    }
}

fn read_message(output: &mut impl BufRead) -> Option<Value> {
    let mut head = output.lines().map(Result::unwrap);
    let length = head
        .next()?
        .strip_prefix("Content-Length: ")?
        .parse()
        .unwrap();
    head.find(String::is_empty)?;
    let mut body = vec![0; length];
    output.read_exact(&mut body).ok()?;
    Some(serde_json::from_slice(&body).unwrap())
}

fn uri(path: &Path) -> String {
    format!("file://{}", path.display()).replace(' ', "%20")
}

fn parse(settings: &str) -> Value {
    let lines = settings.lines().filter(|it| !it.trim().starts_with("//"));
    serde_json::from_str(&lines.collect::<String>()).unwrap()
}

/// The settings as VS Code passes them on: `rust-analyzer.files.exclude` becomes `files: { exclude }`.
fn options(settings: &str) -> Value {
    let flat = parse(settings);
    let mut nested = json!({});
    for (key, value) in flat.as_object().unwrap() {
        *key.split('.')
            .fold(&mut nested, |table, part| &mut table[part]) = value.clone();
    }
    nested["rust-analyzer"].take()
}

/// The names of the crates that cargo has checked or built in this folder.
fn compiled_crates(build_folder: &Path) -> BTreeSet<String> {
    compiled_files(&build_folder.join("debug"))
        .into_iter()
        .filter_map(|file| Some(file.strip_suffix(".d")?.rsplit_once('-')?.0.to_string()))
        .collect()
}

#[test]
#[ignore = "needs rust-analyzer"]
fn the_editor_checks_the_labs_and_offers_no_solution() {
    const CLIENT: &str = "labs/rpc/src/client.rs";
    let laptop = Laptop::with_settings(&[]);
    let with_typo = laptop
        .read(CLIENT)
        .replace("self.waiting =", "self.wating =");
    laptop.save(CLIENT, &with_typo);
    let build_folder = laptop.root.join("target/editor");
    if build_folder.exists() {
        fs::remove_dir_all(&build_folder).unwrap();
    }
    let mut editor = Editor::open(&laptop, &build_folder);

    let symbols = editor.request("workspace/symbol", json!({ "query": "Client" }));
    let symbols = symbols["result"].as_array().unwrap().iter();
    let files: String = symbols
        .map(|it| format!("{}\n", it["location"]["uri"]))
        .collect();
    assert!(files.contains(CLIENT), "{files}");
    for spoiler in ["/solutions/", "/tests/proofs/labs/"] {
        assert!(!files.contains(spoiler), "{files}");
    }

    let file = uri(&laptop.root.join(CLIENT));
    editor.notify(
        "textDocument/didSave",
        json!({ "textDocument": { "uri": file } }),
    );
    editor.wait_for(|message| {
        let report = &message["params"];
        report["uri"] == file && report["diagnostics"].to_string().contains("`wating`")
    });
    let crates = compiled_crates(&build_folder);
    println!("{} crates were compiled", crates.len());
    assert!(
        crates.contains("tokio_macros") && crates.len() < 70,
        "{crates:?}"
    );
}

#[test]
fn the_settings_exclude_the_solution_of_every_lab() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let settings = fs::read_to_string(root.join(".vscode/settings.json")).unwrap();
    for lab in lab_names(&root.join("tests/graded")).unwrap() {
        let folder = format!("solutions/{lab}");
        assert!(
            settings.contains(&folder),
            "add {folder} to .vscode/settings.json"
        );
    }
}

#[test]
fn a_search_skips_the_pages_that_give_a_hunt_away() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let git = |words: &[&str]| {
        let mut git = std::process::Command::new("git");
        Said::of(git.current_dir(&root).args(words).output().unwrap()).out
    };
    let hunts = git(&["grep", "-l", "^<!-- hunt", "tests/graded"]);
    assert!(!hunts.is_empty());
    // `.ignore` has the syntax of a gitignore.
    let skipped = git(&[
        "ls-files",
        "--cached",
        "--ignored",
        "--exclude-from=.ignore",
    ]);
    let settings = parse(include_str!("../../../../.vscode/settings.json"));
    let globs = settings["search.exclude"].as_object().unwrap().keys();
    let excluded =
        String::from_iter(globs.map(|it| git(&["ls-files", &format!(":(glob){it}/**")])));
    for page in hunts.lines() {
        assert!(skipped.contains(page) && excluded.contains(page), "{page}");
    }
}

#[test]
fn the_editors_debugger_gets_one_stage_of_the_learners_code() {
    let copy = Copy::of_the_workbook("editor_launch");
    copy.edit("Cargo.toml", "[profile.book]", "[profile.debugger]");
    let settings = include_str!("../../../../.vscode/settings.json").replace("rpc-lab", "toy-lab");
    let launch = &parse(&settings)["launch"]["configurations"][0];
    let words = launch["cargo"]["args"].as_array().unwrap();
    let mut cargo = lab_base::cargo::command();
    cargo.args(words.iter().filter_map(Value::as_str));
    let said = Said::of(cargo.current_dir(&copy.root).output().unwrap());
    said.has("toy-lab").has("s1_sum.rs (target/debugger/");
    assert_eq!(said.err.matches("Executable").count(), 1, "{said:?}");
}
