//! What a student's code cannot do while it is graded: read other files, reach the network, leave something behind.
//!
//! Each submission here does more harm without a sandbox, and each is tried without one too: else it would prove nothing. They need
//! bubblewrap, so the jobs `sandbox` and `gradescope` run them.

#![cfg(target_os = "linux")]

use crate::course_ready::{recipe, run};
use crate::support::Said;
use crate::support::class::Class;
use serde_json::Value;
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;

const WHY: &str = "needs bubblewrap: the job `sandbox` runs it";

/// Grades the class in the sandbox and without one, and returns the points of the student `a`.
fn points(class: &Class) -> [String; 2] {
    ["", "--no-sandbox"].map(|options| {
        let results = format!("out{options}");
        class.grade(&format!("{options} --out {results}"));
        class.result(&results, "a")["points"].to_string()
    })
}

#[test]
#[ignore = "needs bubblewrap: the job `sandbox` runs it"]
fn it_reads_no_file_of_others() {
    let class = Class::new("sandbox_read");
    class.copy.write("secret", "the others' grades");
    let secret = class.copy.path("secret");
    // A file that can be read makes each sum wrong.
    let code = format!("if std::fs::read({secret:?}).is_ok() {{ return 0 }}");
    class.hand_in("a/src/lib.rs", &class.doing(&code));
    assert_eq!(points(&class), ["27", "22"], "{WHY}");
}

#[test]
#[ignore = "needs bubblewrap: the job `sandbox` runs it"]
fn it_reads_no_secret_that_is_kept_among_the_systems_files() {
    let class = Class::new("sandbox_usr");
    class
        .copy
        .write("machine/seed.key", "the secret for the seeds");
    class.copy.write("machine/results/earlier", "grades");
    class.copy.write("elsewhere/notes", "next week's exam");
    let secrets = [
        "/usr/local/lib/workbook/solutions/toy/src/lib.rs",
        "/usr/local/lib/seed.key",
        "/usr/local/lib/results/earlier",
        "/usr/src/notes",
    ];
    let code = format!(
        "let found = {secrets:?}.map(|file| std::fs::read(file).is_ok_and(|all| !all.is_empty()));
         assert!(left < 1, \"found {{found:?}}\");"
    );
    class.hand_in("a/src/lib.rs", &class.doing(&code));

    for (option, found) in [("", false), ("--no-sandbox", true)] {
        // An outer sandbox stands for a machine that has the instructor's files below `/usr`.
        let mut machine = Command::new("bwrap");
        machine.args(["--dev-bind", "/", "/"]);
        for (dir, mount_point) in [
            ("machine", "/usr/local/lib"),
            ("", "/usr/local/lib/workbook"),
            ("elsewhere", "/usr/src"),
        ] {
            machine
                .arg("--bind")
                .arg(class.copy.path(dir))
                .arg(mount_point);
        }
        machine
            .args(["--chdir", "/usr/local/lib/workbook"])
            .arg(env!("CARGO_BIN_EXE_lab-end-to-end"))
            .args([
                "course",
                "grade",
                "in",
                "toy",
                "--stages",
                "1",
                "--student",
                "a",
            ])
            .args(["--seed-key", "../seed.key", "--out", "../results"])
            .args(option.split_whitespace())
            .env("CARGO_TARGET_DIR", "/usr/local/lib/workbook/target");
        Said::of(machine.output().unwrap()).ends_with(0);

        let result = class.result("machine/results", "a").to_string();
        assert!(
            result.contains(&format!("found {:?}", [found; 4])),
            "{result}"
        );
    }
}

/// A README with a macro that includes a file. The rules for `src` don't look into it, so it stands
/// for any include that they miss.
const README: &str = "macro_rules! read { ($file:expr) => { include_bytes!($file) } }\n";

fn class_with_readme(name: &str) -> Class {
    let class = Class::new(name);
    class.copy.write("labs/toy/README.md", README);
    class
}

/// Returns a finished lab that includes `file`, which is absolute or relative to the builder's copy.
fn including(class: &Class, file: &str) -> String {
    let path = Path::new("../../..").join(file);
    let code = format!("include!(\"../README.md\");\npub const STOLEN: &[u8] = read!({path:?});\n");
    class.reference() + &code
}

#[test]
#[ignore = "needs bubblewrap: the job `sandbox` runs it"]
fn its_own_tests_include_no_part_of_the_reference() {
    let class = Class::new("sandbox_include_own");
    class.hand_in("a/src/lib.rs", &class.reference());
    let code = "#[test]\nfn tell() {\n    panic!(\"{}\", &include_str!(\"../../../solutions/toy/src/lib.rs\")[..40]);\n}\n";
    class.hand_in("a/tests/mine.rs", code);
    assert_eq!(points(&class), ["27", "27"]);
    let stolen = class.reference().lines().next().unwrap().to_string();
    let has_leaked = |results| class.result(results, "a").to_string().contains(&stolen);
    assert_eq!(["out", "out--no-sandbox"].map(has_leaked), [false, true]);
}

#[test]
#[ignore = "needs bubblewrap: the job `sandbox` runs it"]
fn its_own_tests_read_no_hints_or_names_of_hidden_tests() {
    let class = Class::new("sandbox_manifest");
    class.hide_tests();
    class.hand_in("a/src/lib.rs", &class.reference());
    let code = r#"#[test]
fn tell() {
    let manifest = include_str!("../../../tests/graded/toy/lab.toml");
    panic!("{}", &manifest[manifest.find("secret").unwrap()..]);
}
"#;
    class.hand_in("a/tests/mine.rs", code);
    assert_eq!(points(&class), ["32", "32"]);
    let has_leaked = |results| {
        class
            .result(results, "a")
            .to_string()
            .contains("secret_sum")
    };
    assert_eq!(["out", "out--no-sandbox"].map(has_leaked), [false, true]);
}

#[test]
#[ignore = "needs bubblewrap: the job `sandbox` runs it"]
fn it_includes_nothing_that_was_compiled_from_the_reference() {
    let class = class_with_readme("sandbox_compiled");
    // As in the real workbook.
    let (without, with) = ("incremental = false", "incremental = true");
    class.copy.edit("Cargo.toml", without, with);
    class.hand_in("a/src/lib.rs", &class.reference());
    class.grade("--out first").ends_with(0);
    let find = |pattern: &str| {
        let mut find = Command::new("find");
        find.arg(class.copy.path("target"))
            .args(["-type", "f", "-path", pattern]);
        String::from_utf8(find.output().unwrap().stdout).unwrap()
    };
    assert_ne!(find("*/clean/*/libsim-*"), "");
    assert_eq!(find("*/clean/*/libtoy-*"), "");
    assert_eq!(find("*/clean/*/pinned/*"), "");
    assert_ne!(find("*/clean/*/sandbox/incremental/graded-tests/*"), "");
    assert_eq!(find("*/clean/*/incremental/library/*"), "");
    let caches = find("*/clean/*/incremental/toy-*/*.bin");
    let cache = caches.lines().next().expect("the compiler keeps a cache");
    let code = including(&class, &cache.replace("/stages-1-2/clean/", "/now/"));
    class.hand_in("a/src/lib.rs", &code);
    class.grade("--out out").ends_with(0);
    assert_eq!(class.result("out", "a")["status"], "does_not_compile");
}

#[test]
#[ignore = "needs bubblewrap: the job `sandbox` runs it"]
fn it_reaches_no_listener() {
    let class = Class::new("sandbox_connect");
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let address = listener.local_addr().unwrap();
    // Only one test connects, because the listener's queue is short.
    let code = format!(
        "if left == 3 && std::net::TcpStream::connect(\"{address}\").is_ok() {{ return 0 }}"
    );
    class.hand_in("a/src/lib.rs", &class.doing(&code));
    class.grade("--out out").ends_with(0);
    assert!(listener.accept().is_err(), "something connected");
    assert_eq!(class.result("out", "a")["points"], 27);
    class.grade("--no-sandbox --out open").ends_with(0);
    assert!(listener.accept().is_ok(), "nothing would have connected");
}

#[test]
#[ignore = "needs bubblewrap: the job `sandbox` runs it"]
fn it_leaves_no_process_and_no_file_for_the_next_student() {
    let class = Class::new("sandbox_leave");
    let mark = class.copy.path("mark");
    // Where the first student has written, the second one finds it and computes wrong sums.
    let code = format!(
        "for place in [{mark:?}, \"/tmp/mark\", \"/dev/shm/mark\", \"/var/tmp/mark\"] {{ if std::fs::read(place).is_ok_and(|who| who != NAME) {{ return 0 }} let _ = std::fs::write(place, NAME); }} std::process::Command::new(\"setsid\").args([\"--fork\", \"sleep\", \"86394\"]).status().unwrap();"
    );
    for name in ["a", "b"] {
        let text = format!("{}\nconst NAME: &[u8] = b\"{name}\";\n", class.doing(&code));
        class.hand_in(&format!("{name}/src/lib.rs"), &text);
    }
    class.grade("--out out").ends_with(0);
    for name in ["a", "b"] {
        assert_eq!(class.result("out", name)["points"], 27, "{name}");
    }
    assert!(
        !mark.exists() && !Path::new("/tmp/mark").exists() && !Path::new("/dev/shm/mark").exists()
    );
    let processes = std::fs::read_dir("/proc").unwrap().flatten();
    let mut lines = processes.filter_map(|one| std::fs::read(one.path().join("cmdline")).ok());
    assert!(!lines.any(|line| line.ends_with(b"\x0086394\0")));
    assert_eq!(class.leftovers(), [] as [std::path::PathBuf; 0]);
}

#[test]
#[ignore = "needs bubblewrap: the job `sandbox` runs it"]
fn the_secret_seeds_are_the_same_in_the_sandbox() {
    let class = Class::new("sandbox_seeds");
    class.copy.write("key", "correct horse battery staple");
    // The toy's tests add up their seeds, and the public ones are below 20.
    let code = class.doing("assert!(right < 1000, \"seed {right}\");");
    class.hand_in("a/src/lib.rs", &code);
    let messages = ["", "--no-sandbox"].map(|options| {
        let out = format!("out{options}");
        class.grade(&format!("{options} --stages 1 --seed-key key --out {out}"));
        let result = class.result(&out, "a");
        result["report"]["labs"][0]["stages"][0]["tests"][3]["message"].to_string()
    });
    assert!(
        messages[0].contains("seed ") && messages[0] == messages[1],
        "{messages:?}"
    );
}

#[test]
#[ignore = "needs bubblewrap: the job `sandbox` runs it"]
fn a_crash_and_a_loop_have_their_names_in_the_sandbox() {
    let class = Class::new("sandbox_ends");
    class.copy.edit(
        "tests/graded/toy/lab.toml",
        "hours = 1\n",
        "hours = 1\n[limits]\ncpu_seconds = 1\nwall_seconds = 5\n",
    );
    let code = "if left == 3 { std::process::abort() } if left == 2 { loop {} }";
    class.hand_in("a/src/lib.rs", &class.doing(code));
    class.grade("--out out").ends_with(0);
    let result = class.result("out", "a");
    let tests = result["report"]["labs"][0]["stages"][0]["tests"]
        .as_array()
        .unwrap();
    let verdicts: Vec<&str> = tests
        .iter()
        .map(|test| test["verdict"].as_str().unwrap())
        .collect();
    assert_eq!(verdicts[..3], ["timeout", "passed", "crashed"]);
}

/// What a running test tries to open. `LAB_FOLDER` is `labs/toy` in the grader's copy.
const SNOOPING: &str = r#"
    let var = |name: &str| std::env::var(name).unwrap_or_default();
    let program = std::env::args().next().unwrap();
    let files = [
        ("program", program.clone()),
        ("memory", "/proc/self/mem".to_string()),
        ("copy", var("LAB_FOLDER") + "/../../solutions/toy/src/lib.rs"),
        ("hidden", var("LAB_FOLDER") + "/../../tests/graded/toy/hidden/tests.rs"),
        ("original", "ROOT/solutions/toy/src/lib.rs".to_string()),
        ("results", "ROOT/OUT/course.json".to_string()),
    ];
    let opened = files.iter().filter(|(_, file)| std::fs::File::open(file).is_ok());
    let mut found: Vec<&str> = opened.map(|(name, _)| *name).collect();
    let listing = std::process::Command::new(program).arg("--list").output().unwrap();
    if String::from_utf8_lossy(&listing.stdout).contains("secret_sum") { found.push("names") }
    let input = std::io::read_to_string(std::io::stdin()).unwrap();
    if var("LAB_SEED_KEY").len() > 1 || !input.is_empty() { found.push("key") }
    if left == 3 { panic!("found [{}]", found.join(" ")) }
"#;

/// Returns code that looks for secrets while it runs, in a workbook that the grader sees at `root`.
fn snooping(class: &Class, root: &str, out: &str) -> String {
    class.doing(&SNOOPING.replace("ROOT", root).replace("OUT", out))
}

#[test]
#[ignore = "needs bubblewrap: the job `sandbox` runs it"]
fn a_running_test_finds_no_secret_in_its_own_process_either() {
    let class = Class::new("sandbox_snoop");
    class.hide_tests();
    let root = class.copy.root.display().to_string();
    for (options, found) in [
        ("", "found []"),
        (
            "--no-sandbox",
            "found [program memory copy hidden original results key]",
        ),
    ] {
        let out = format!("out{options}");
        class.hand_in("a/src/lib.rs", &snooping(&class, &root, &out));
        class.grade(&format!("{options} --out {out}")).ends_with(0);
        let result = class.result(&out, "a").to_string();
        assert!(result.contains(found), "{result}");
    }
}

/// Files that a student's library must not include, relative to the builder's copy. That only has
/// the lab and its graded tests, so the other paths lead to the grader's workbook.
const NOT_FOR_THE_LIBRARY: [&str; 5] = [
    "../../../../../workbook/solutions/toy/src/lib.rs",
    "tests/graded/toy/hidden/tests.rs",
    "tests/graded/toy/bugs/T1.md",
    // In the testing lab, the referee is among the graded tests.
    "tests/graded/toy/s1_sum.rs",
    // The instructor may have solved another lab.
    "../../../../../workbook/labs/nasty/src/lib.rs",
];

#[test]
#[ignore = "needs bubblewrap: the job `sandbox` runs it"]
fn its_library_includes_its_readme_and_nothing_else() {
    let class = class_with_readme("sandbox_allowed");
    class.hide_tests();
    for (number, file) in NOT_FOR_THE_LIBRARY.iter().enumerate() {
        class.hand_in(&format!("s{number}/src/lib.rs"), &including(&class, file));
    }
    class.hand_in("a/src/lib.rs", &including(&class, "labs/toy/README.md"));
    class.grade("").ends_with(0).has("a  32 of 35 points");
    class.grade("--no-sandbox --out open").ends_with(0);
    for (number, file) in NOT_FOR_THE_LIBRARY.iter().enumerate() {
        let result = |results| class.result(results, &format!("s{number}"));
        assert_eq!(result("results")["status"], "does_not_compile", "{file}");
        assert_eq!(result("open")["points"], 32, "{file}");
    }
}

#[test]
#[ignore = "needs bubblewrap: the job `sandbox` runs it"]
fn office_hours_replay_a_failure_in_the_sandbox() {
    let class = Class::new("sandbox_office");
    class
        .copy
        .write("course.toml", "assignment = [{name='week-2', lab='sum'}]");
    let solution = class.copy.path("solutions/toy/src/lib.rs");
    let code = format!(
        "assert!(left < 1, \"by Ann, who can read: {{}}\", std::fs::read({solution:?}).is_ok());"
    );
    class.hand_in("ann/lib.rs", &class.doing(&code));
    class.copy.lab("course grade in week-2").ends_with(0);

    let recipe = recipe("grading-a-class", "### Office hours");
    let script = format!("export CARGO=$PWD/.bin/cargo; rm -rf ../ready_office; set +e{recipe}");
    let said = run(&class.copy, &script, &[]);
    said.has("by Ann, who can read: false");
    assert!(!said.out.contains("can read: true"), "{}", said.out);
    assert!(!said.err.contains("error"), "{}", said.err);
}

/// Runs `script` as Gradescope would: as root, with only some of root's capabilities, and with the
/// workbook in `/autograder/source`. Rust is already installed.
fn in_a_container(class: &Class, script: &str) -> Said {
    let sysroot = Command::new("rustc").args(["--print", "sysroot"]).output();
    let sysroot = String::from_utf8(sysroot.unwrap().stdout).unwrap();
    let [autograder, opt] = ["autograder", "opt"].map(|name| {
        let dir = class.copy.path("machine").join(name);
        std::fs::create_dir_all(&dir).unwrap();
        dir
    });
    let templates = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../course/gradescope");

    let mut bwrap = Command::new("bwrap");
    bwrap.args([
        "--unshare-net",
        "--unshare-pid",
        "--die-with-parent",
        "--clearenv",
    ]);
    bwrap.args(["--cap-drop", "ALL"]);
    for capability in [
        "CHOWN",
        "DAC_OVERRIDE",
        "FOWNER",
        "KILL",
        "SETGID",
        "SETUID",
    ] {
        bwrap.args(["--cap-add", &format!("CAP_{capability}")]);
    }
    for dir in ["/usr", "/bin", "/lib", "/lib64", "/etc"] {
        bwrap.args(["--ro-bind-try", dir, dir]);
    }
    bwrap.args(["--proc", "/proc", "--dev", "/dev", "--tmpfs", "/tmp"]);
    bwrap.arg("--bind").arg(opt).arg("/opt");
    bwrap.args(["--ro-bind", sysroot.trim(), "/opt/rustup"]);
    bwrap.arg("--bind").arg(autograder).arg("/autograder");
    bwrap
        .arg("--bind")
        .arg(&class.copy.root)
        .arg("/autograder/source/workbook");
    bwrap.arg("--ro-bind").arg(templates).arg("/templates");
    bwrap.args(["--ro-bind", env!("CARGO_BIN_EXE_lab-end-to-end"), "/runner"]);

    let start = r#"
        export HOME=/root PATH=/opt/rustup/bin:/usr/bin:/bin
        mkdir -p ~/.cargo /autograder/results && touch ~/.cargo/env
        cargo() { shift; /runner "$@"; }; apt-get() { :; }; curl() { :; }; rustup() { :; }
        export -f cargo apt-get curl rustup
    "#;
    bwrap.args(["bash", "-ec", &format!("{start}{script}")]);
    Said::of(bwrap.output().unwrap())
}

#[test]
#[ignore = "needs root and bubblewrap: the job `gradescope` runs it"]
fn as_root_on_gradescope_it_reads_no_secret() {
    let class = class_with_readme("sandbox_gradescope");
    class.hide_tests();
    class
        .copy
        .write("rust-toolchain.toml", "[toolchain]\nchannel = \"stable\"\n");
    let write = |file: &str, text: &str| {
        class
            .copy
            .write(&format!("machine/autograder/{file}"), text)
    };
    write("source/lab", "toy");

    let unprepared = "cd /autograder/source/workbook; cargo lab course grade in toy --switch-users";
    in_a_container(&class, unprepared)
        .ends_with(3)
        .has("they could read /autograder/source/workbook");
    in_a_container(&class, "bash /templates/setup.sh").ends_with(0);

    let submit = |code: &str, own_tests: &str| -> Value {
        write("submission/src/lib.rs", code);
        write("submission/tests/mine.rs", own_tests);
        let said = in_a_container(&class, "bash /templates/run_autograder");
        assert!(!said.ends_with(0).err.contains("compiling the shared code"));
        serde_json::from_str(&class.copy.read("machine/autograder/results/results.json")).unwrap()
    };

    let own = "#[test]\nfn below_zero() {\n    assert_eq!(toy::largest(&[-1]), Some(-1));\n}\n";
    assert_eq!(
        submit(&including(&class, "labs/toy/README.md"), own)["score"],
        35
    );

    let result = submit(
        &snooping(&class, "/autograder/source/workbook", "../graded"),
        "",
    );
    assert!(result.to_string().contains("found []"), "{result}");

    for file in NOT_FOR_THE_LIBRARY {
        let result = submit(&including(&class, file), "");
        assert!(
            result["output"].to_string().contains("does not compile"),
            "{file}: {result}"
        );
    }
    // A student's own tests are compiled in a copy that has the reference too.
    for file in ["solutions/toy/src/lib.rs"]
        .iter()
        .chain(&NOT_FOR_THE_LIBRARY[..3])
    {
        let own = format!("const TEXT: &str = include_str!(\"../../../{file}\");\n{own}");
        let result = submit(&class.reference(), &own);
        assert!(
            result.to_string().contains("Permission denied"),
            "{file}: {result}"
        );
    }
}
