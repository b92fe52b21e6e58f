//! Whole screens, as a learner sees them: the real `cargo lab` on the real labs, in a terminal of 80 × 24.
//!
//! After a change that is meant to show, run these tests with `INSTA_UPDATE=always`, and read `screens/snapshots` as a newcomer would.

#![cfg(unix)]

mod diagnosis;
mod referee;
mod terminal;

use crate::support::Said;
use crate::support::laptop::Laptop;
use lab_core::workbook::Workbook;
use terminal::Terminal;

const CLIENT: &str = "labs/rpc/src/client.rs";
const TODO: &str = "todo!(\"task 1.1\")";
const SET_TIMER: &str = "cx.set_timer(Timer::Retry, cx.cfg().timeout);";

/// The body of `on_timer` after task 1.1.
const RETRY: &str = r#"if let Some((_, amount)) = self.waiting {
            println!("retrying {amount}");
            cx.send(cx.cfg().server, Msg::Request { amount });
            cx.set_timer(Timer::Retry, cx.cfg().timeout);
        }"#;

/// A helper that panics when the timer fires after the reply.
const HELPER: &str = "
impl Client {
    fn amount(&self) -> u64 {
        self.waiting.unwrap().1
    }
}
";

/// Settings that need no new build. `settings.sh` runs these tests with the others.
const SETTINGS: [(&str, &str); 13] = [
    ("RUST_BACKTRACE", "full"),
    ("RUST_LIB_BACKTRACE", "0"),
    ("RUST_LOG", "trace"),
    ("RUST_TEST_NOCAPTURE", "1"),
    ("RUST_TEST_THREADS", "7"),
    ("CARGO_TERM_COLOR", "always"),
    ("CARGO_TERM_VERBOSE", "true"),
    ("CARGO_TERM_PROGRESS_WHEN", "always"),
    ("CARGO_TERM_PROGRESS_WIDTH", "80"),
    ("CARGO_LOG", "info"),
    ("NO_COLOR", "1"),
    ("LANG", "C"),
    ("LC_ALL", "C"),
];

#[track_caller]
fn assert_screen(name: &str, screen: &str) {
    let mut settings = insta::Settings::clone_current();
    settings.set_snapshot_path("screens/snapshots");
    settings.set_prepend_module_to_snapshot(false);
    settings.set_omit_expression(true);
    settings.bind(|| insta::assert_snapshot!(name, screen));
}

/// The book's port and its progress differ from run to run.
fn without_address(screen: &str) -> String {
    let book = screen
        .lines()
        .find(|line| line.contains("http://127.0.0.1:"));
    screen.replace(book.expect("the book's address"), "  book      [address]")
}

/// Does the first stage with a typo, a panic and the planned bug on the way, and compares each screen with its snapshot.
fn do_the_first_stage(laptop: &Laptop) {
    let mut window = Terminal::start(laptop.cargo_lab("watch"));
    let mut compare = |name: &str, summary: &str| {
        assert_screen(&format!("window-{name}"), &window.window_with(summary));
        let test = Terminal::run(laptop.cargo_lab("test"));
        assert_screen(&format!("test-{name}"), &test);
    };
    compare("1-skeleton", "3 to do");

    let with_timer = laptop.read(CLIENT).replacen(TODO, SET_TIMER, 1);
    let retrying = with_timer.replace(TODO, RETRY);
    laptop.save(
        CLIENT,
        &retrying.replace("= self.waiting {", "= self.wating {"),
    );
    compare("2-compile-error", "3 not built");

    let careless = format!("let amount = self.amount();\n        {RETRY}");
    laptop.save(CLIENT, &(with_timer.replace(TODO, &careless) + HELPER));
    compare("3-panic", "PANICKED");

    laptop.save(CLIENT, &retrying);
    compare("4-failure", "2 passed, 1 failed");

    for file in ["message.rs", "client.rs", "server.rs"] {
        let solved = laptop.read(&format!("solutions/rpc/variants/after-stage-1/{file}"));
        laptop.save(&format!("labs/rpc/src/{file}"), &solved);
    }
    compare("5-finished", "3 passed");
}

#[test]
#[ignore = "compiles the real runner"]
fn first_stage_begins_with_its_header_and_its_whole_task() {
    let laptop = Laptop::with_settings(&[("RUST_BACKTRACE", "1")]);
    let mut window = Terminal::start(laptop.cargo_lab("--no-open"));
    let screen = window.window_with("3 to do");
    assert_screen("first-screen", &without_address(&screen));
}

#[test]
#[ignore = "compiles the real runner"]
fn first_stage_stays_on_the_screen_when_an_arrow_key_is_pressed() {
    let laptop = Laptop::with_settings(&[]);
    let mut window = Terminal::start(laptop.cargo_lab("watch"));
    window.window_with("3 to do");
    window.press("\x1b[Al");
    let until_the_list = window.bytes_until("stages done");
    assert!(!until_the_list.contains("quit"), "{until_the_list}");
}

#[test]
#[ignore = "compiles the real runner"]
fn first_stage_shows_each_outcome_on_one_screen() {
    do_the_first_stage(&Laptop::with_settings(&[]));
}

#[test]
#[ignore = "compiles the real runner"]
fn first_stage_looks_the_same_with_a_users_settings() {
    do_the_first_stage(&Laptop::with_settings(&SETTINGS));
}

#[test]
#[ignore = "compiles the real runner"]
fn first_stage_sends_no_escape_code_to_a_dumb_terminal() {
    let laptop = Laptop::with_settings(&[("TERM", "dumb")]);
    let sent = Terminal::start(laptop.cargo_lab("watch")).bytes_until("count twice");
    let (_, ours) = sent.split_once("Distributed systems").unwrap();
    assert!(!ours.contains('\x1b'), "{ours:?}");
    assert_screen("test-1-skeleton", &Terminal::run(laptop.cargo_lab("test")));
}

#[test]
#[ignore = "compiles the real runner"]
fn first_stage_names_a_helper_and_never_shows_its_probe() {
    let laptop = Laptop::with_settings(&[]);
    let with_timer = laptop.read(CLIENT).replacen(TODO, SET_TIMER, 1);
    let retrying = with_timer.replace(TODO, &format!("shouldRetry();\n{RETRY}"));
    let test_with = |helper: &str| {
        laptop.save(CLIENT, &format!("{retrying}{helper}"));
        let output = Said::of(laptop.cargo_lab("test").output().unwrap());
        let text = format!("{}{}", output.err, output.out);
        assert!(!text.contains("probe"), "{text}");
        assert!(text.contains("2 passed, 1 failed"), "{text}");
        let replay = Said::of(laptop.cargo_lab("replay --at 5").output().unwrap());
        assert!(replay.out.contains("shouldRetry"), "{replay:?}");
        text
    };

    // The name causes a warning, which quotes the line that has the probe.
    let text = test_with("fn shouldRetry() {}\n");
    assert!(text.contains("| fn shouldRetry() {}"), "{text}");

    // An inner attribute has to come before the probe.
    test_with("fn shouldRetry() {\n#![allow(unused)]\n}\n");
}

#[test]
#[ignore = "compiles the real runner"]
fn first_stage_reports_a_compile_error_once_and_in_the_learners_own_line() {
    let laptop = Laptop::with_settings(&[]);
    let skeleton = laptop.read(CLIENT);
    let last_line = skeleton.lines().count() + 1;
    // In the second function, the probe comes before the error on the same line.
    for (helper, column, builds) in [
        ("fn helper(_: Missing) {}", 14, 1),
        ("fn helper() { missing() }", 15, 2),
    ] {
        laptop.save(CLIENT, &format!("{skeleton}{helper}\n"));
        let errors = Said::of(laptop.cargo_lab("test").output().unwrap()).err;
        let location = format!("--> {CLIENT}:{last_line}:{column}\n");
        assert_eq!(errors.matches(&location).count(), 1, "{errors}");
        assert!(errors.contains(&format!("| {helper}\n")), "{errors}");
        assert_eq!(
            errors.matches("Compiling rpc-lab").count(),
            builds,
            "{errors}"
        );
    }
}

#[test]
#[ignore = "compiles the real runner"]
fn first_stage_names_the_learners_file_for_a_panic_in_a_library() {
    let laptop = Laptop::with_settings(&[]);
    let overflow = "let _ = cx.cfg().timeout - std::time::Duration::MAX;";
    laptop.save(CLIENT, &laptop.read(CLIENT).replacen(TODO, overflow, 1));
    let output = Said::of(laptop.cargo_lab("test").output().unwrap());
    assert!(
        !output
            .has(&format!("called from {CLIENT}:"))
            .out
            .contains("lab-copies"),
        "{output:?}"
    );
}

#[test]
#[ignore = "compiles the real runner"]
fn first_stage_quotes_a_function_that_a_test_can_no_longer_call() {
    const GIVEN: &str = "labs/rpc/src/given.rs";
    let laptop = Laptop::with_settings(&[]);
    let changed = "pub fn new(server: Addr, _port: u16) -> Config {";
    let given = laptop.read(GIVEN);
    laptop.save(
        GIVEN,
        &given.replace("pub fn new(server: Addr) -> Config {", changed),
    );

    let output = Said::of(laptop.cargo_lab("test").output().unwrap());
    let text = format!("{}{}", output.err, output.out);
    assert!(text.contains(&format!("|     {changed}\n")), "{text}");
}

#[test]
#[ignore = "compiles the real runner and the capstone"]
fn the_shop_begins_with_its_header_and_its_whole_task() {
    let laptop = Laptop::with_settings(&[]);
    Terminal::run(laptop.cargo_lab("goto capstone"));
    let screen = Terminal::start(laptop.cargo_lab("--no-open")).window_with("7 to do");
    assert_screen("first-screen-of-the-shop", &without_address(&screen));
}

#[test]
#[ignore = "compiles the tests of every stage"]
fn every_stage_fits_on_the_skeleton() {
    let laptop = Laptop::with_settings(&[("RUST_BACKTRACE", "1")]);
    let workbook = Workbook::at(laptop.root.clone()).unwrap();
    for lab in &workbook.labs {
        for stage in &lab.stages {
            let name = format!("{} {}", lab.name, stage.number());
            Terminal::run(laptop.cargo_lab(&format!("goto {name}")));
            let screen = Terminal::start(laptop.cargo_lab("watch")).window_with(&name);
            println!("{screen}\n");
            assert!(screen.starts_with("Distributed systems patterns"), "{name}");
            assert!(
                screen.contains(&format!("Task {}", stage.tasks[0])),
                "{name}"
            );
            assert!(
                !screen.contains("    | "),
                "{name}: no learner has printed this"
            );
            for line in screen.lines().filter(|it| it.starts_with("    to do")) {
                assert!(line.contains("   task "), "{name}: a to-do is one line");
            }
        }
    }
}
