//! Every submission gets a report, whatever it does to the compiler, and leaves nothing behind.

use crate::support::Copy;
use serde_json::Value;

/// The first test's verdict and message in the report on the toy lab.
#[track_caller]
fn first_test(copy: &Copy) -> (String, String) {
    let said = copy.lab("grade toy --format json");
    said.ends_with(1);
    let report: Value = serde_json::from_str(&said.out).unwrap();
    let test = &report["labs"][0]["stages"][0]["tests"][0];
    let text = |name: &str| test[name].as_str().unwrap().to_string();
    (text("verdict"), text("message"))
}

#[cfg(unix)]
#[track_caller]
fn is_not_built(copy: &Copy, why: &str) {
    let (verdict, message) = first_test(copy);
    assert_eq!(verdict, "not_built", "{message}");
    assert!(message.contains(why), "{message}");
}

/// A solved lab with more code, and little patience with its compiler.
#[cfg(unix)]
fn with(name: &str, code: &str) -> Copy {
    let copy = Copy::solved(name);
    let text = copy.read("labs/toy/src/lib.rs");
    copy.write("labs/toy/src/lib.rs", &format!("{text}\n{code}\n"));
    let limits = "hours = 1\n[limits]\ncompiler_seconds = 3\ncompiler_mib = 1500\n";
    copy.edit("tests/graded/toy/lab.toml", "hours = 1\n", limits);
    copy
}

/// The lint that would refuse it is off.
#[cfg(target_os = "linux")]
const ENDLESS: &str =
    "#[allow(long_running_const_eval)]\npub const ENDLESS: () = loop {};\npub fn f() { ENDLESS }";

#[cfg(target_os = "linux")]
#[test]
fn a_constant_without_end_is_not_built() {
    is_not_built(&with("endless", ENDLESS), "not done after 3 s of CPU time");
}

#[cfg(target_os = "linux")]
#[test]
fn a_macro_that_doubles_itself_is_not_built() {
    let code =
        "macro_rules! double { ($($t:tt)*) => { double! { $($t)* $($t)* } } }\ndouble! { a }";
    is_not_built(&with("doubling", code), "the compiler was stopped");
}

#[cfg(target_os = "linux")]
#[test]
fn a_static_larger_than_all_memory_is_not_built() {
    let code = "pub static HUGE: [u8; 1 << 42] = [1; 1 << 42];";
    is_not_built(&with("huge", code), "");
}

#[cfg(target_os = "linux")]
#[test]
fn a_compiler_that_uses_too_much_memory_is_stopped() {
    let code = "pub static LARGE: [u8; 900 << 20] = [1; 900 << 20];";
    let copy = with("large", code);
    let limits = "compiler_seconds = 3\ncompiler_mib = 1500";
    copy.edit("tests/graded/toy/lab.toml", limits, "compiler_mib = 400");
    is_not_built(
        &copy,
        "it used too much memory. Its memory limit is 400 MiB",
    );
}

#[cfg(unix)]
#[test]
fn a_pipe_in_the_place_of_a_file_is_not_built() {
    let copy = with("pipe", "mod table;");
    let pipe = copy.path("labs/toy/src/table.rs");
    let made = std::process::Command::new("mkfifo").arg(&pipe).status();
    assert!(made.unwrap().success());
    is_not_built(&copy, "table.rs is a pipe or a device");
    // Hidden files aren't copied, just as they aren't graded.
    std::fs::rename(&pipe, copy.path("labs/toy/src/.pipe")).unwrap();
    let include = "#[path = \".pipe\"]\nmod table;";
    copy.edit("labs/toy/src/lib.rs", "mod table;", include);
    is_not_built(&copy, "labs/toy/src/.pipe");
}

#[test]
fn a_lab_that_is_not_there_is_not_built() {
    let copy = Copy::solved("no_lab");
    std::fs::remove_dir_all(copy.path("labs/toy")).unwrap();
    let (verdict, message) = first_test(&copy);
    assert_eq!(verdict, "not_built", "{message}");
    // The verb depends on the version of Rust.
    let is_named = |verb| message.contains(&format!("couldn't {verb} `labs/toy/src/lib.rs`"));
    assert!(is_named("find file") || is_named("read"), "{message}");
}

#[test]
fn a_manifest_beside_the_code_is_named_and_changes_nothing() {
    let copy = Copy::of_the_workbook("manifests");
    copy.write("tests/release.sha256", "");
    for text in [
        "[package]",
        "[package]\nname = \"toy-lab\"\n[[test]]\nname = \"s1_sum\"\npath = \"tests/easy.rs\"\n",
    ] {
        copy.write("labs/toy/Cargo.toml", text);
        copy.write("labs/toy/build.rs", "fn main() { loop {} }");
        let said = copy.lab("grade toy --format json");
        said.ends_with(1);
        let report: Value = serde_json::from_str(&said.out).unwrap();
        let stage = &report["labs"][0]["stages"][0];
        assert_eq!(stage["tests"][0]["verdict"], "todo", "{stage}");
        let changed = report["changed"].as_array().unwrap();
        for name in ["labs/toy/Cargo.toml", "labs/toy/build.rs"] {
            assert!(changed.iter().any(|path| path == name), "{changed:?}");
        }
    }
}

#[cfg(target_os = "linux")]
mod leftovers {
    use super::*;
    use std::path::Path;
    use std::process::{Command, Stdio};
    use std::time::{Duration, Instant};

    /// Whether a process with this argument runs.
    fn runs(argument: &str) -> bool {
        let processes = std::fs::read_dir("/proc").unwrap().flatten();
        let mut lines = processes.filter_map(|one| std::fs::read(one.path().join("cmdline")).ok());
        lines.any(|line| {
            line.split(|byte| *byte == 0)
                .any(|word| word == argument.as_bytes())
        })
    }

    #[track_caller]
    fn wait_until(what: &str, is_so: impl Fn() -> bool) {
        let start = Instant::now();
        while !is_so() {
            assert!(start.elapsed() < Duration::from_secs(120), "{what}");
            std::thread::yield_now();
        }
    }

    /// Code whose every call leaves a process in a session of its own, with this argument.
    fn leaving(name: &str, argument: &str, then: &str) -> Copy {
        let copy = Copy::solved(name);
        let code = format!(
            "{{ std::process::Command::new(\"setsid\").args([\"--fork\", \"sleep\", \"{argument}\"]).status().unwrap(); {then} left + right }}"
        );
        copy.edit("labs/toy/src/lib.rs", "left + right", &code);
        std::fs::create_dir(copy.path("tmp")).unwrap();
        copy
    }

    fn is_empty(folder: &Path) -> bool {
        std::fs::read_dir(folder).unwrap().next().is_none()
    }

    #[test]
    fn a_process_in_a_session_of_its_own_ends_with_its_test() {
        let copy = leaving("own_session", "86391", "");
        copy.lab("test toy 1 two_and_two_are_four").ends_with(0);
        assert!(!runs("86391"));
    }

    #[test]
    fn a_runner_that_is_ended_leaves_no_process_and_no_folder() {
        let copy = leaving(
            "ended",
            "86392",
            "std::thread::sleep(std::time::Duration::MAX);",
        );
        let mut command = copy.command("test toy 1");
        command
            .env("TMPDIR", copy.path("tmp"))
            .stdout(Stdio::null());
        let mut runner = command.spawn().unwrap();
        wait_until("the test has begun", || runs("86392"));
        let id = runner.id().to_string();
        assert!(Command::new("kill").arg(&id).status().unwrap().success());
        runner.wait().unwrap();
        wait_until("the process is gone", || !runs("86392"));
        wait_until("the folders are gone", || is_empty(&copy.path("tmp")));
        let programs = copy.path("target/lab");
        let held = Command::new("find")
            .arg(programs)
            .args(["-name", "lab-*-*"])
            .output();
        assert_eq!(String::from_utf8(held.unwrap().stdout).unwrap(), "");
    }

    #[test]
    fn a_compiler_ends_with_the_runner() {
        let copy = with("ended_compiler", ENDLESS);
        copy.edit("tests/graded/toy/lab.toml", "compiler_seconds = 3", "");
        let place = copy.path("target/lab").display().to_string();
        let is_compiling = || {
            let processes = std::fs::read_dir("/proc").unwrap().flatten();
            let mut all = processes.map(|one| one.path());
            all.any(|process| {
                let read = |name: &str| std::fs::read_to_string(process.join(name));
                let is_compiler = read("comm").is_ok_and(|name| name == "rustc\n");
                is_compiler && read("cmdline").is_ok_and(|line| line.contains(&place))
            })
        };
        let mut runner = copy.command("test toy 1").spawn().unwrap();
        wait_until("it compiles", is_compiling);
        runner.kill().unwrap();
        runner.wait().unwrap();
        wait_until("the compiler is gone", || !is_compiling());
    }
}

#[test]
fn an_own_comparison_decides_no_verdict() {
    let copy = Copy::solved("own_comparison");
    let given = "\n#[derive(PartialEq)]\npub struct Total {\n    pub of: u64,\n}\n";
    let own = "\npub struct Total {\n    pub of: u64,\n}\nimpl PartialEq for Total {\n    fn eq(&self, _: &Total) -> bool {\n        true\n    }\n}\n";
    for (file, text) in [("solutions/toy", given), ("labs/toy", own)] {
        let file = format!("{file}/src/lib.rs");
        copy.write(&file, &(copy.read(&file) + text));
    }
    let compared = "toy::Total { of: toy::sum(&[2, 2]) } == (toy::Total { of: 4 })";
    let tests = "tests/graded/toy/s1_sum.rs";
    copy.edit(tests, "toy::sum(&[2, 2]) == 4", compared);
    let test = "test toy 1 two_and_two_are_four";
    copy.lab(test).ends_with(0);
    copy.edit("labs/toy/src/lib.rs", "left + right", "left + right + 1");
    copy.lab(test).ends_with(1).has("two and two");
    // A right sum passes, whatever its comparison says; and an error has its place in the learner's file.
    copy.edit("labs/toy/src/lib.rs", "left + right + 1", "left + right");
    copy.edit("labs/toy/src/lib.rs", "true", "false");
    copy.lab(test).ends_with(0);
    copy.edit("labs/toy/src/lib.rs", "left + right", "left + wrong");
    copy.lab(test).ends_with(1).has("labs/toy/src/lib.rs:");
}
