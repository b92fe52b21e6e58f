//! Code that reads a real clock or includes an outside file fails, both at home and in class.

use crate::support::Copy;
use crate::support::class::Class;

const FILE: &str = "labs/toy/src/lib.rs";
const CLOCK: &str = "pub fn now() -> std::time::Instant { std::time::Instant::now() }\n";
const BORROWED: &str = "#[path = \"../../../solutions/toy/src/lib.rs\"] pub mod ours;\n";
const PRINTED: &str = "compile_error!(include_str!(\"../../../solutions/toy/src/lib.rs\"));\n";

/// Each line, and what we say about it.
const VIOLATIONS: [(&str, &str); 3] = [
    (CLOCK, "reads a real clock"),
    (BORROWED, "includes a file from outside src"),
    (PRINTED, "includes a file from outside src"),
];

#[test]
fn a_broken_rule_fails_the_stage_and_names_the_line() {
    let copy = Copy::solved("rules_home");
    let solved = copy.read(FILE);
    let line = solved.lines().count() + 1;
    for (code, mistake) in VIOLATIONS {
        copy.write(FILE, &(solved.clone() + code));
        for command in ["test toy 1", "grade toy --stages 1"] {
            let message = format!("the code {mistake} at {FILE}:{line}.");
            copy.lab(command).ends_with(1).has(&message);
        }
        copy.lab("list").has("0 of 3 stages done · 0/45 points");
    }

    copy.write(FILE, &solved);
    copy.lab("grade toy --stages 1").ends_with(0);
}

#[test]
fn a_broken_rule_earns_no_points_in_class() {
    let class = Class::new("rules_class");
    for (index, (code, _)) in VIOLATIONS.iter().enumerate() {
        class.hand_in(&format!("s{index}/src/lib.rs"), &(class.reference() + code));
    }
    class.grade("--stages 1 --no-sandbox").ends_with(0);

    for (index, (_, mistake)) in VIOLATIONS.iter().enumerate() {
        let result = class.result("results", &format!("s{index}"));
        assert_eq!(result["points"], 0, "{result}");
        let note = result["note"].as_str().unwrap();
        assert!(
            note.starts_with(&format!("the code {mistake} at {FILE}:")),
            "{note}"
        );
        assert!(!result.to_string().contains("left + right"), "{result}");
    }
}
