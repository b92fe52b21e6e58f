//! A command on one route never touches the other route's work. These tests use the real labs.

use crate::support::Copy;
use lab_source::route::Route;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use std::fs;

const LIB: &str = "labs/raft/src/lib.rs";
const STORE: &str = "labs/raft/src/kv.rs";
const ELECTION: &str = "labs/raft/src/election.rs";
const WHOLE: &str = "labs/raft/src/whole.rs";

fn append(copy: &Copy, file: &str, line: &str) {
    copy.write(file, &format!("{}{line}\n", copy.read(file)));
}

/// Returns a workbook on Raft's whole route, with work on the guided one and in a shared file.
fn after_guided_work(name: &str) -> Copy {
    let copy = Copy::of_the_real_labs(name);
    append(&copy, ELECTION, "// Mine.");
    copy.edit(STORE, "todo!(\"task 4.2\")", "my_store()");
    copy.lab("route raft whole").ends_with(0);
    copy
}

/// Replaces both blocks in Raft's `lib.rs` with `code`.
fn tidy(copy: &Copy, code: &str) {
    let library = copy.read(LIB);
    let blocks = library.find("/* route: guided").unwrap();
    copy.write(LIB, &format!("{}{code}", &library[..blocks]));
}

#[test]
fn a_tidied_library_keeps_its_route() {
    let copy = after_guided_work("apart_tidied");
    tidy(&copy, "mod whole;\npub use whole::{Raft, Timer};\n");
    copy.lab("route raft").has("raft is on the whole route");
    copy.lab("goto raft 1").has("src/whole.rs");

    append(&copy, WHOLE, "// Mine.");
    copy.lab("reset raft").has("reset the whole route");
    assert!(!copy.read(WHOLE).contains("// Mine."));
    assert!(copy.read(ELECTION).contains("// Mine."));

    copy.lab("route raft guided")
        .ends_with(2)
        .has("`// route: whole` above them");
    copy.edit(LIB, "mod whole;", "// route: whole\nmod whole;");
    append(&copy, LIB, "// route: end");
    copy.lab("route raft guided").ends_with(0);
    assert!(copy.read(LIB).contains("mod election;"));
}

#[test]
fn no_command_assumes_a_route() {
    let copy = after_guided_work("apart_unknown");
    tidy(&copy, "mod my_raft;\n");
    let library = copy.read(LIB);

    for command in [
        "route raft",
        "reset raft --yes",
        "solution raft --write --yes",
        "diff raft 1",
        "test raft 1",
        "test",
        "hint",
        "next",
        "goto raft",
        "goto election",
        "list raft",
        "grade raft",
        "grade",
        "short --yes",
    ] {
        copy.lab(command)
            .ends_with(2)
            .has("can't tell from labs/raft/src/lib.rs");
    }
    assert_eq!(copy.read(LIB), library);

    copy.lab("list").ends_with(0).has("raft is left out");
    copy.lab("goto lock").ends_with(0);

    fs::remove_file(copy.path(LIB)).unwrap();
    copy.lab("reset raft").ends_with(2);
    copy.lab("route raft whole").has("we've restored ours");
    copy.lab("list raft").has("whole route");
}

#[test]
fn a_block_that_cannot_become_a_comment_is_refused() {
    let copy = after_guided_work("apart_comment");
    copy.edit(LIB, "mod whole;", "mod whole; // and whole/*.rs");
    copy.lab("route raft guided").ends_with(2).has("unmatched");
}

#[test]
fn resetting_a_shared_task_asks_first() {
    let copy = after_guided_work("apart_task");
    copy.lab("reset raft --task 4.2")
        .ends_with(2)
        .has("in src/kv.rs (task 4.2), for both routes");
    assert!(copy.read(STORE).contains("my_store"));

    copy.lab("reset raft --task 4.2 --yes")
        .has("for both routes");
    assert!(!copy.read(STORE).contains("my_store"));
}

#[cfg(unix)]
#[test]
fn a_shared_file_is_named_and_only_replaced_with_consent() {
    use crate::support::seat::Seat;
    let copy = after_guided_work("apart_consent");
    for (answer, is_kept) in [("n\n", true), ("y\n", false)] {
        let mut seat = Seat::of(copy.command("reset raft"));
        let screen = seat.wait_for("Replace them too");
        assert!(screen.contains(STORE), "{screen}");
        seat.send(answer);
        assert!(seat.wait_for_exit().success());
        assert_eq!(copy.read(STORE).contains("my_store"), is_kept);
    }
}

#[test]
fn on_a_single_route_our_own_code_is_replaced_without_a_question() {
    let copy = Copy::of_the_real_labs("apart_ours");
    let starter = copy.read(STORE);
    copy.lab("solution raft --write --yes").ends_with(0);
    copy.lab("reset raft").ends_with(0);
    assert_eq!(copy.read(STORE), starter);

    copy.lab("short --yes").ends_with(0);
    let said = copy.lab("reset raft");
    assert!(
        !said.ends_with(0).out.contains("your work:"),
        "{}",
        said.out
    );
}

#[cfg(unix)]
#[test]
fn the_other_routes_links_and_data_stay() {
    let copy = after_guided_work("apart_links");
    copy.write("elsewhere/log.rs", "// Mine.\n");
    std::os::unix::fs::symlink(copy.path("elsewhere"), copy.path("labs/raft/src/whole")).unwrap();
    copy.write("labs/raft/src/names.txt", "S1\n");
    append(&copy, WHOLE, "const A: &str = include_str!(\"names.txt\");");

    copy.lab("route raft guided").ends_with(0);
    copy.lab("reset raft --yes").ends_with(0);
    assert!(copy.path("labs/raft/src/whole").is_symlink());
    assert!(copy.path("labs/raft/src/names.txt").exists());
}

#[test]
fn the_whole_route_may_use_the_guided_routes_names() {
    let copy = after_guided_work("apart_names");
    let names = "raft election log replication snapshot storage membership lease read_index";
    let modules: String = names
        .split(' ')
        .flat_map(|name| ["mod ", name, ";"])
        .collect();
    copy.edit(LIB, "mod whole;", &modules);
    copy.lab("route raft").has("raft is on the whole route");

    copy.lab("reset raft --yes").ends_with(0);
    assert!(copy.read(ELECTION).contains("// Mine."));
    assert!(copy.path("labs/raft/src/log.rs").exists());
}

#[test]
fn a_kept_module_does_not_get_a_second_file() {
    let copy = after_guided_work("apart_mod_rs");
    copy.write("labs/raft/src/kv/mod.rs", &copy.read(STORE));
    fs::remove_file(copy.path(STORE)).unwrap();
    copy.lab("solution raft --write --yes")
        .has("with our solution, except for src/kv/mod.rs");
    assert!(!copy.path(STORE).exists());
}

#[test]
fn an_older_starter_is_not_the_learners_work() {
    // This is what an update leaves behind if it can't merge the lab.
    let copy = Copy::of_the_real_labs("apart_old_starter");
    let base = ".lab/merge-base/raft/src";
    crate::support::copy(&copy.path("labs/raft/src"), &copy.path(base));
    for file in ["lib.rs", "op.rs", "whole.rs"] {
        let file = format!("solutions/raft/src/{file}");
        copy.write(&file, &format!("//! New.\n{}", copy.read(&file)));
    }

    copy.lab("reset raft").has("route of raft; ");
    for dir in ["labs/raft/src", base] {
        let is_new = |file| copy.read(&format!("{dir}/{file}")).contains("//! New.");
        assert_eq!(
            ["lib.rs", "op.rs", "whole.rs"].map(is_new),
            [true, true, false]
        );
    }
}

#[test]
fn the_route_is_known_without_our_solutions() {
    let copy = after_guided_work("apart_no_solutions");
    fs::remove_dir_all(copy.path("solutions")).unwrap();
    copy.lab("list raft").ends_with(0).has("whole route");
}

#[test]
fn a_guided_file_that_the_whole_route_uses_is_shared() {
    let copy = after_guided_work("apart_borrowed");
    copy.edit(LIB, "mod whole;", "mod log;\nmod whole;");
    append(&copy, "labs/raft/src/log.rs", "// Mine.");

    copy.lab("route raft guided").ends_with(0);
    copy.lab("reset raft --yes").has("labs/raft/src/log.rs");
    assert!(copy.read("labs/raft/src/log.rs").contains("// Mine."));
}

#[derive(Clone, Debug)]
enum Step {
    Switch,
    Reset {
        yes: bool,
    },
    TakeSolution,
    EditOwnFile,
    EditSharedFile,
    /// Adds a file, and declares it in the route's block.
    AddOwnModule,
    /// Adds a file, and declares it above the blocks.
    AddSharedModule,
    UseWindowsLineEndings,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        4 => Just(Step::Switch),
        3 => any::<bool>().prop_map(|yes| Step::Reset { yes }),
        2 => Just(Step::TakeSolution),
        2 => Just(Step::EditOwnFile),
        1 => Just(Step::EditSharedFile),
        2 => Just(Step::AddOwnModule),
        1 => Just(Step::AddSharedModule),
        1 => Just(Step::UseWindowsLineEndings),
    ]
}

/// Some text that the learner has written.
#[derive(Debug)]
struct Work {
    /// `None` if both routes use it.
    route: Option<Route>,
    file: String,
    text: String,
}

/// A learner who remembers everything that they've written.
struct Learner {
    copy: Copy,
    lab: &'static str,
    guided_module: &'static str,
    shared_module: &'static str,
    route: Route,
    work: Vec<Work>,
}

impl Learner {
    fn file(&self, module: &str) -> String {
        format!("labs/{}/src/{module}.rs", self.lab)
    }

    fn write(&mut self, route: Option<Route>, module: &str, name: &str) {
        let file = self.file(module);
        let text = format!("fn {name}() {{}}");
        append(&self.copy, &file, &text);
        self.work.push(Work { route, file, text });
    }

    fn declare(&mut self, route: Option<Route>, module: &str) {
        let file = self.file("lib");
        let text = format!("mod {module};");
        let (anchor, replacement) = match route {
            Some(_) => ("// route: end", format!("{text}\n// route: end")),
            None => ("mod view;", format!("{text}\nmod view;")),
        };
        self.copy.edit(&file, anchor, &replacement);
        self.work.push(Work { route, file, text });
    }

    fn add_module(&mut self, route: Option<Route>, name: &str) {
        self.copy.write(&self.file(name), "");
        self.write(route, name, name);
        self.declare(route, name);
    }

    /// Runs a command that replaces the route's code, and forgets the work that may be gone.
    fn replace(&mut self, command: &str) {
        let said = self.copy.lab(command);
        said.ends_with(0);

        let other = Some(self.route.other());
        let has_other_work = self.work.iter().any(|work| work.route == other);
        let may_replace_shared = command.contains("--yes") && !has_other_work;
        let copy = &self.copy;
        self.work.retain(|work| match work.route {
            Some(route) if route == self.route => {
                assert!(!is_in_place(copy, work), "{command} left {work:?}");
                false
            }
            Some(_) => true,
            None => {
                assert!(said.out.contains(&work.file), "{work:?}: {}", said.out);
                !may_replace_shared || is_in_place(copy, work)
            }
        });
    }

    fn take(&mut self, step: &Step, name: &str) {
        let lab = self.lab;
        let own = Some(self.route);
        match step {
            Step::Switch => {
                self.route = self.route.other();
                let command = format!("route {lab} {}", self.route);
                self.copy.lab(&command).ends_with(0);
            }
            Step::Reset { yes: true } => self.replace(&format!("reset {lab} --yes")),
            Step::Reset { yes: false } => self.replace(&format!("reset {lab}")),
            Step::TakeSolution => self.replace(&format!("solution {lab} --write --yes")),
            Step::EditOwnFile if self.route == Route::Whole => self.write(own, "whole", name),
            Step::EditOwnFile => self.write(own, self.guided_module, name),
            Step::EditSharedFile => self.write(None, self.shared_module, name),
            Step::AddOwnModule => self.add_module(own, name),
            Step::AddSharedModule => self.add_module(None, name),
            Step::UseWindowsLineEndings => {
                let library = self.copy.read(&self.file("lib"));
                let lines: String = library.lines().flat_map(|line| [line, "\r\n"]).collect();
                self.copy.write(&self.file("lib"), &lines);
            }
        }
    }
}

fn is_in_place(copy: &Copy, work: &Work) -> bool {
    fs::read_to_string(copy.path(&work.file)).is_ok_and(|text| text.contains(&work.text))
}

fn check_random_steps(lab: &'static str, guided_module: &'static str, shared_module: &'static str) {
    let mut runner = TestRunner::new(Config {
        cases: 6,
        rng_seed: RngSeed::Fixed(148),
        failure_persistence: None,
        max_shrink_iters: 30,
        ..Config::default()
    });
    let outcome = runner.run(&prop::collection::vec(step(), 20..30), |steps| {
        let mut learner = Learner {
            copy: Copy::of_the_real_labs(&format!("apart_random_{lab}")),
            lab,
            guided_module,
            shared_module,
            route: Route::Guided,
            work: Vec::new(),
        };
        for (number, step) in steps.iter().enumerate() {
            learner.take(step, &format!("mine_{number}"));
            for work in &learner.work {
                prop_assert!(is_in_place(&learner.copy, work), "{step:?} lost {work:?}");
            }
        }

        let said = learner.copy.lab(&format!("route {lab}"));
        said.has(&format!("is on the {} route", learner.route));
        Ok(())
    });
    outcome.unwrap();
}

#[test]
fn random_commands_spare_the_other_route_of_raft() {
    check_random_steps("raft", "election", "kv");
}

#[test]
fn random_commands_spare_the_other_route_of_two_phase_commit() {
    check_random_steps("two-phase-commit", "coordinator", "driver");
}
