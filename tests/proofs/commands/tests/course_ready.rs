//! The ready files of `tests/course`: their own commands run on the small workbook.

use crate::support::class::Class;
use crate::support::{Copy, Said, formats};
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;

fn read(name: &str) -> String {
    let ready = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../course");
    fs::read_to_string(ready.join(name)).unwrap()
}

/// Runs a script in the workbook, where `cargo lab` is the runner under test. No sandbox is needed, because the tests write the
/// submissions.
pub fn run(copy: &Copy, script: &str, variables: &[(&str, &str)]) -> Said {
    let (runner, cargo) = (env!("CARGO_BIN_EXE_lab-end-to-end"), env!("CARGO"));
    let shim = format!(
        "#!/bin/sh\n[ \"$1\" = lab ] || exec '{cargo}' \"$@\"\nshift\n[ \"$1 $2\" != 'course grade' ] || set -- \"$@\" --no-sandbox\nexec '{runner}' \"$@\"\n"
    );
    copy.write(".bin/cargo", &shim);
    fs::set_permissions(copy.path(".bin/cargo"), fs::Permissions::from_mode(0o755)).unwrap();
    let mut shell = Command::new("bash");
    shell.args(["-ec", &format!("PATH=$PWD/.bin:$PATH\n{script}")]);
    shell
        .current_dir(&copy.root)
        .envs(variables.iter().copied());
    Said::of(
        shell
            .env("CARGO_TARGET_DIR", copy.path("target"))
            .output()
            .unwrap(),
    )
}

/// The script of the workflow's step with this name.
fn step(workflow: &str, name: &str) -> String {
    let text = read(workflow);
    let (_, step) = text.split_once(&format!("- name: {name}")).unwrap();
    let lines = step.split_once("run: |\n").unwrap().1.lines();
    Vec::from_iter(lines.map_while(|line| line.strip_prefix("          "))).join("\n")
}

#[test]
fn githubs_and_gitlabs_jobs_merge_a_single_part() {
    let gitlab = read("gitlab-ci.yml");
    let lines = gitlab
        .lines()
        .filter_map(|line| line.strip_prefix("    - "));
    let gitlab = Vec::from_iter(lines.filter(|line| line.starts_with("cargo")));
    let github = ["Grade one part", "Merge the parts"].map(|name| step("github.yml", name));
    for script in [github.join("\n"), gitlab.join("\n")] {
        let class = Class::new("ready_parts");
        class
            .copy
            .write("handed-in/ann/src/lib.rs", &class.skeleton());
        class.copy.write("the secret", "12345678\n");
        let ones = ["PART", "PARTS", "CI_NODE_INDEX", "CI_NODE_TOTAL"].map(|name| (name, "1"));
        let others = [
            ("LAB", "toy"),
            ("SEED_KEY", "the secret"),
            ("RUNNER_TEMP", "."),
        ];
        run(&class.copy, &script, &[&ones[..], &others].concat()).ends_with(0);
        assert_eq!(class.table("results")[0].1, "nothing handed in");
        // Both directories become artifacts.
        let keys = run(&class.copy, "find parts results -name '*.key'", &[]);
        assert_eq!(keys.ends_with(0).out, "");
    }
    // Only then does one artifact get the same paths as several.
    let github = read("github.yml");
    assert!(
        github.contains("merge-multiple: true") && github.matches("path: parts\n").count() == 2
    );
}

#[test]
fn no_workflow_shows_the_references_to_the_public() {
    let copy = Copy::of_the_workbook("ready_public");
    let pages = step("github-pages.yml", "Check that this is a handout");
    run(&copy, &pages, &[("PUBLISH_REFERENCES", "false")]).ends_with(1);
    run(&copy, &pages, &[("PUBLISH_REFERENCES", "true")]).ends_with(0);
    let github = step("github.yml", "Check that the repository is private");
    let gitlab = read("gitlab-ci.yml");
    let gitlab = gitlab.lines().find(|line| line.contains("VISIBILITY"));
    for (script, name) in [
        (&*github, "VISIBILITY"),
        (gitlab.unwrap(), "CI_PROJECT_VISIBILITY"),
    ] {
        run(&copy, script, &[(name, "private")]).ends_with(0);
        assert_ne!(run(&copy, script, &[(name, "public")]).code, 0);
    }
}

#[test]
fn the_graders_install_the_recorded_rust_or_say_how_to_record_one() {
    let gitlab = read("gitlab-ci.yml");
    let gitlab = gitlab
        .lines()
        .map(|line| line.trim_start_matches([' ', '-']));
    let gitlab = gitlab.filter(|line| line.starts_with("[ -f rust") || line.starts_with("rustup"));
    let gradescope = read("gradescope/setup.sh");
    let gradescope = gradescope.split_once("# An editor").unwrap().0;
    let scripts = [
        step("github.yml", "Install the course's Rust"),
        Vec::from_iter(gitlab).join("\n"),
        gradescope
            .replace("/autograder/source/workbook", ".")
            .replace("/autograder", ".")
            .replace("/opt/", "$PWD/opt/")
            .replace(". \"$HOME/.cargo/env\"", ""),
    ];
    let mocks = "apt-get() { :; }; curl() { :; }; rustup() { echo \"rustup $*.\"; }";

    let copy = Copy::of_the_workbook("ready_rust");
    for script in &scripts {
        run(&copy, &format!("{mocks}\n{script}"), &[])
            .ends_with(2)
            .has("cargo lab course rust VERSION");
    }
    copy.lab("course rust 1.102.0").ends_with(0);
    for script in &scripts {
        run(&copy, &format!("{mocks}\n{script}"), &[])
            .ends_with(0)
            .has("rustup toolchain install.");
    }
}

#[test]
fn gitlab_fails_if_it_cannot_install_rust_and_both_need_a_key() {
    let copy = Copy::of_the_workbook("ready_failures");
    let gitlab = read("gitlab-ci.yml");
    let lines = || {
        gitlab
            .lines()
            .map(|line| line.trim_start_matches([' ', '-']))
    };
    let installs = Vec::from_iter(lines().filter(|line| line.starts_with("rustup")));
    assert_eq!(installs.len(), 2);
    for line in installs {
        // The jobs allow exit code 1.
        run(&copy, &format!("rustup() {{ return 1; }}\n{line}"), &[]).ends_with(2);
    }

    let check = lines()
        .find(|line| line.starts_with("[ -f \"$SEED_KEY"))
        .unwrap();
    for script in [check, &step("github.yml", "Grade one part")] {
        run(&copy, script, &[("SEED_KEY", "")])
            .ends_with(2)
            .has("called SEED_KEY");
    }
}

#[test]
fn github_grades_the_last_push_before_the_deadline() {
    let class = Class::new("ready_deadline");
    let origin = Copy {
        root: class.copy.path("origin"),
    };
    origin.write("src/lib.rs", &class.doing("// on time"));
    origin.commit("On time");
    origin.write("src/lib.rs", &class.doing("// latest"));
    origin.commit("Late");

    // The deadline is at 04:59:59 UTC. Ann pushed on both sides of it, Bo before, and Cy after.
    let gh = r#"gh() {
        late="2027-03-02T05:00:00Z $(git -C origin rev-parse HEAD)"
        case "$*" in
          "repo list"*) printf '%s\n' "ds-ann ${late% *}" "ds-bo 2027-03-02T04:59:59Z" "ds-cy ${late% *}" "other ${late% *}" ;;
          "repo clone"*) git clone --quiet --depth 1 "file://$PWD/origin" "$4" ;;
          api*ds-ann/activity*) printf '%s\n' "$late" "2027-03-02T04:59:59Z $(git -C origin rev-parse HEAD~)" ;;
          api*ds-cy/activity*) echo "$late" ;;
          *) return 9 ;;
        esac
    }"#;
    let script = format!("{gh}\n{}", step("github.yml", "Fetch what was handed in"));
    let fetch = |deadline| {
        let owner = ("GITHUB_REPOSITORY_OWNER", "class");
        run(
            &class.copy,
            &script,
            &[owner, ("PREFIX", "ds-"), ("DEADLINE", deadline)],
        )
    };
    fetch("2027-03-01").ends_with(2).has("time zone");
    fetch("2027-03-01 23:59:59 -0500").ends_with(0);

    assert!(
        class
            .copy
            .read("handed-in/ann/src/lib.rs")
            .contains("// on time")
    );
    assert!(
        class
            .copy
            .read("handed-in/bo/src/lib.rs")
            .contains("// latest")
    );
    class
        .copy
        .lab("course grade handed-in toy --dry-run")
        .has("no-push-before-the-deadline.txt")
        .has("3 students: 2 to grade, 0 nothing handed in, 1 needs a look");
}

#[test]
fn gradescope_reads_files_that_were_typed_on_windows() {
    let class = Class::new("ready_gradescope");
    let root = class.copy.root.display().to_string();
    for (file, text) in [("lab", "toy"), ("stages", "1")] {
        class.copy.write(file, &format!("\u{feff}{text} \r\n\r\n"));
    }
    class.copy.write("submission/lib.rs", &class.skeleton());
    class.copy.write("seed.key", "what setup.sh wrote");
    let script = read("gradescope/run_autograder")
        .replace(". \"$HOME/.cargo/env\"", "mkdir results")
        .replace("export RUSTUP_HOME=", "UNUSED=")
        .replace(" TMPDIR=/opt/grader", "")
        .replace(" --switch-users", "")
        .replace("/autograder/source/workbook", "/autograder")
        .replace("/autograder", &root)
        .replace(" ../", " ./");
    run(&class.copy, &script, &[]).ends_with(0);
    let result = serde_json::from_str(&class.copy.read("results/results.json")).unwrap();
    formats::check_gradescope(&result);
    assert_eq!(class.result("graded", "student")["max"], 10);
    let course = class.copy.read("graded/course.json");
    assert!(course.contains("seed.key"), "{course}");
}

#[test]
fn the_manuals_archive_for_gradescope_has_the_course_file_and_no_results() {
    let copy = Copy::of_the_workbook("ready_archive");
    copy.write(
        "course.toml",
        "assignment = [{name='week-2', lab='toy', stages=1}]",
    );
    for file in ["setup.sh", "run_autograder"] {
        let path = format!("gradescope/{file}");
        copy.write(&format!("tests/course/{path}"), &read(&path));
    }
    let source = "tests/tools/course/src/results/record.rs";
    for file in [
        "target/big",
        "results-week-1/course.csv",
        "results/course.csv",
        source,
    ] {
        copy.write(file, "");
    }

    let recipe = recipe("grading-a-class", "#### Set up Gradescope");
    let start = "rm -rf ../ready_autograder; zip() { find . -type f; }";
    let said = run(&copy, &format!("{start}{recipe}"), &[]);
    for file in ["setup.sh", "run_autograder", "lab", "workbook/course.toml"] {
        said.ends_with(0).has(&format!("./{file}\n"));
    }
    said.has(source);
    assert!(!said.out.contains("target/big") && !said.out.contains("course.csv"));
}

#[test]
fn classroom_50_grades_in_a_handout_and_nowhere_else() {
    let class = Class::new("ready_classroom");
    let root = class.copy.root.with_file_name("ready_classroom_out");
    let _ = fs::remove_dir_all(&root);
    class
        .copy
        .lab("course handout ../ready_classroom_out toy")
        .ends_with(0);
    let student = Copy { root };
    student
        .lab("course grade labs toy --no-sandbox")
        .ends_with(2)
        .has("a handout, so it has no reference");
    assert!(!student.path("target/course").exists());
    student.write("labs/toy/src/lib.rs", &class.reference());
    let script = read("classroom50/autograder.py").replace("\"lock\"", "\"toy\"");
    let names = "CLASSROOM ASSIGNMENT SUBMISSION_TAG COMMIT_URL RELEASE_URL".split(' ');
    let variables = Vec::from_iter(names.map(|name| (name, "x")));
    let grade = |copy: &Copy| {
        run(
            copy,
            "mkdir -p .tmp; TMPDIR=$PWD/.tmp python3 autograder.py",
            &variables,
        )
    };
    for copy in [&student, &class.copy] {
        copy.write("autograder.py", &script);
        copy.commit("Hand in");
    }
    grade(&class.copy).ends_with(2).has("needs a handout");
    grade(&student).ends_with(0);
    let result: Value = serde_json::from_str(&student.read("result.json")).unwrap();
    formats::check_classroom50(&result);
    assert!(
        result["score"] == 27 && result["max-score"] == 27,
        "{result}"
    );
    student.edit("tests/graded/toy/s1_sum.rs", "== 4", "> 0");
    grade(&student)
        .ends_with(2)
        .has("s1_sum.rs has changed since it was handed out");
}

#[test]
fn the_ready_files_use_options_that_exist() {
    let help = Class::new("course_ready")
        .copy
        .lab("course grade --help")
        .out;
    let mut count = 0;
    for name in [
        "github.yml",
        "gitlab-ci.yml",
        "gradescope/setup.sh",
        "gradescope/run_autograder",
        "classroom50/autograder.py",
    ] {
        let text = read(name);
        let calls = text
            .lines()
            .filter(|line| line.contains("cargo lab course") || line.starts_with("grade "));
        let words = calls.flat_map(|line| line.split([' ', '"', ',']));
        for option in words.filter(|word| word.starts_with("--")) {
            assert!(help.contains(&format!("  {option} ")), "{name}: {option}");
            count += 1;
        }
    }
    assert!(count > 10, "{count}");
    // As many jobs as parts, and no more than GitLab allows.
    let github = read("github.yml");
    let after = |text: &str, name: &str| {
        let line = text.lines().find_map(|line| line.trim().strip_prefix(name));
        line.unwrap().trim().to_string()
    };
    let parts: usize = after(&github, "PARTS:").parse().unwrap();
    assert_eq!(after(&github, "part:").split(',').count(), parts);
    let parallel: usize = after(&read("gitlab-ci.yml"), "parallel:").parse().unwrap();
    assert!((1..=200).contains(&parallel));
}

/// The first commands below a heading of the book, for the small workbook.
pub fn recipe(page: &str, heading: &str) -> String {
    let text = read(&format!("../../book/src/{page}.md"));
    let (_, section) = text.split_once(heading).unwrap();
    let block = section.split("```").nth(1).unwrap()["sh".len()..].replace("lock", "toy");
    block.replace("../", "../ready_").replace(" --open", "")
}

#[test]
fn the_manuals_recipe_publishes_a_handout() {
    let class = Class::new("ready_recipes");
    let course =
        "assignment = [{name='week-2', lab='sum'}, {name='week-6', lab='nasty', stages=1}]";
    class.copy.write("course.toml", course);
    let start = "rm -rf ../ready_{for-students,week-6}
        cargo lab course handout ../ready_for-students week-2
        git init --bare remote && cd ../ready_for-students && touch own.txt
        git init && git config user.name A && git config user.email a@example.org
        git add . && git commit -m first && git push -u $OLDPWD/remote HEAD";
    run(&class.copy, start, &[]).ends_with(0);
    run(&class.copy, &recipe("teaching", "### Publish next"), &[]).ends_with(0);
    let compare = "git clone remote got && rm got/own.txt && diff -r -x '.*' got ../ready_week-6";
    run(&class.copy, compare, &[]).ends_with(0);
}
