//! Whatever the grader leaves out or cannot be sure of makes the row need a look, and such a row has no number in any gradebook.

use crate::support::class::{Class, zip};
use serde_json::Value;
use std::process::Command;

/// `src/price_tag.rs`, solved.
const PRICE: &str = "/// **Task 2.2**: the price.\npub fn price() -> u64 {\n    7\n}\n";

/// A class whose lab has the file `src/price_tag.rs` too.
fn two_files(name: &str) -> Class {
    let class = Class::new(name);
    class.copy.write("solutions/toy/src/price_tag.rs", PRICE);
    let library = class.reference() + "pub mod price_tag;\n";
    class.copy.write("solutions/toy/src/lib.rs", &library);
    class
}

fn run(class: &Class, folder: &str, line: &str) {
    let mut shell = Command::new("sh");
    shell
        .args(["-c", line])
        .current_dir(class.copy.path(folder));
    assert!(shell.status().unwrap().success(), "{line}");
}

/// A file beside the lab, its content, and why the row needs a look.
const LEFT_OUT: [(&str, &str, &str); 12] = [
    (
        "toy/src/Price_Tag.rs",
        PRICE,
        "declares it with `mod`: src/Price_Tag.rs",
    ),
    (
        "toy/src/price_tag_final.rs",
        PRICE,
        "declares it with `mod`: src/price_tag_final.rs",
    ),
    (
        "toy/src/price_tag.RS",
        PRICE,
        "declares it with `mod`: src/price_tag.RS",
    ),
    (
        "toy/src/new/price_tag.rs",
        PRICE,
        "declares it with `mod`: src/new/price_tag.rs",
    ),
    (
        "toy/src/main.rs",
        PRICE,
        "declares it with `mod`: src/main.rs",
    ),
    (
        "toy/src/price_tag.txt",
        PRICE,
        "may be meant to replace src/price_tag.rs",
    ),
    (
        "Price Tag.pdf",
        "%PDF",
        "may be meant to replace src/price_tag.rs",
    ),
    (
        "tag_final.rs",
        PRICE,
        "tag_final.rs (it is unclear where it belongs in the lab)",
    ),
    (
        "fix/src/tag.rs",
        PRICE,
        "fix (it is unclear where it belongs in the lab)",
    ),
    ("fix.7z", "7z", "fix.7z (it is not a zip"),
    (
        "toy/tests/my_tests.rs",
        "#[test]\nfn mine() {}",
        "only tests/mine.rs counts: tests/my_tests.rs",
    ),
    (
        "toy/src/lib.rs.txt",
        PRICE,
        "two files for src/lib.rs differ",
    ),
];

#[test]
fn code_that_is_left_out_needs_a_look() {
    let class = two_files("left_out_code");
    let library = class.reference();
    let nested = "toy/src/lib.rs";
    for (number, (file, text, _)) in LEFT_OUT.iter().enumerate() {
        class.hand_in(&format!("s{number}/{nested}"), &library);
        class.hand_in(&format!("s{number}/{file}"), text);
    }
    let outside = [(nested, &*library), ("../price_tag.rs", PRICE)];
    class.hand_in_bytes("outside.zip", &zip(&outside, true));
    class.hand_in("single/price_tag.rs", PRICE);
    class.hand_in("single/Lib_final.rs", &library);
    class.hand_in("unknown/x/src/lib.rs", "pub fn hello() {}");
    class.hand_in_bytes("added_1_10_toy.zip", &zip(&[(nested, &library)], true));
    class.hand_in("added_LATE_1_11_price_tag.rs", PRICE);
    class.hand_in("older_2_12_lib.rs", &library);
    class.hand_in("older_2_13_old_lib.rs", &class.doing("let _ = 1;"));
    class.hand_in(&format!("link/{nested}"), &library);
    run(
        &class,
        "in/link",
        "ln -s ../../elsewhere toy/src/price_tag.rs",
    );
    class.tar("packed.tar.gz", "in/link");
    let said = class.grade("--dry-run");
    said.ends_with(1)
        .has("19 students: 0 to grade, 0 nothing handed in, 19 needs a look");
    for (.., why) in LEFT_OUT {
        said.has(why);
    }
    said.has("price_tag.rs (its path leads out of the archive)")
        .has("single/Lib_final.rs (it is unclear where")
        .has("unknown/x may not be the lab `toy`")
        .has("only another copy has it: src/lib.rs")
        .has("packed.tar.gz/toy/src/price_tag.rs (a link, which is not followed)");
}

#[test]
fn what_holds_no_work_needs_no_look() {
    let class = two_files("left_out_nothing");
    let library = class.reference() + "mod helper;\n#[path = \"x/y.rs\"]\nmod other;\n";
    for (file, text) in [
        ("src/lib.rs", &*library),
        ("src/price_tag.rs", PRICE),
        ("src/price_tag_copy.rs", PRICE),
        ("src/price_tag.rs.bak", "older"),
        ("src/helper.rs", "mod inner;"),
        ("src/helper/inner.rs", "fn inner() {}"),
        ("src/x/y.rs", "fn y() {}"),
        ("src/main.rs", "fn main() {}"),
        ("src/balance.rs", "fn main() {}"),
        ("build.rs", "fn main() {}"),
        ("tests/s1_sum.rs", "#[test]\nfn easy() {}"),
    ] {
        class.copy.write(&format!("work/toy/{file}"), text);
    }
    class.tar("ann_1_10_toy.tar.gz", "work");
    run(&class, "in", "seq 1000 | gzip >ann_1_11_run.log.gz");
    class.hand_in("bo/v1/Price_Tag.rs", "fn early() {}");
    class.hand_in("bo/v2/src/lib.rs", &class.reference());
    class
        .grade("--dry-run")
        .ends_with(0)
        .has("note: not the lab, so not graded: ann_1_11_run.log.gz\n")
        .has("2 students: 2 to grade");
}

/// Comparing each of these files with every other one would take far longer than the test suite.
#[test]
fn a_submission_with_thousands_of_files_is_read() {
    let class = Class::new("left_out_many");
    let mut files = vec![("toy/src/lib.rs".to_string(), class.reference())];
    files.extend((0..20_000).map(|n| (format!("toy/src/m{n}.rs"), format!("fn f{n}() {{}}"))));
    let files = Vec::from_iter(files.iter().map(|(name, text)| (name.as_str(), text)));
    class.hand_in_bytes("ann.zip", &zip(&files, false));
    class
        .grade("--dry-run")
        .ends_with(1)
        .has("declares it with `mod`: src/m0.rs");
}

#[test]
fn a_row_that_needs_a_look_has_no_grade_in_any_gradebook() {
    let class = Class::new("left_out_numbers");
    class
        .copy
        .write("list", "Name,ID,toy (5)\nPoints Possible,,10\nann,7,\n");
    class.hand_in("ann/src/lib.rs", &class.reference());
    let options = "--no-sandbox --stages 1 --roster list --report canvas --report gradescope --report classroom50";
    class.grade(options).ends_with(0).has("10 of 10 points");
    class
        .copy
        .lab("course merge results --out all")
        .ends_with(0);
    class.hand_in("ann/src/lib_final.rs", &class.doing("let _ = 1;"));
    class.grade(options).ends_with(1);
    class
        .copy
        .lab("course merge results --out all")
        .ends_with(1);
    let read = |file: &str| class.copy.read(&format!("results/{file}"));
    assert!(read("canvas.csv").ends_with("\nPoints Possible,,,,,10\n"));
    let table = read("course.csv");
    assert!(table.contains("\"ann\",needs a look,,10,,1,"), "{table}");
    assert!(
        table.contains("the code that was tested earned 10 points"),
        "{table}"
    );
    let gradescope: Value = serde_json::from_str(&read("students/ann/gradescope.json")).unwrap();
    // Gradescope publishes a score in any case, so it gets the one that the tested code earned.
    let output = gradescope["output"].to_string();
    assert_eq!(gradescope["score"], 10);
    assert!(
        output.contains("may not be your grade") && output.contains("lib_final.rs"),
        "{output}"
    );
    for results in ["results", "all"] {
        assert!(
            !class
                .copy
                .path(results)
                .join("students/ann/classroom50.json")
                .exists()
        );
    }
    assert!(!read("students/ann/junit.xml").contains("points"));
    assert!(!read("students/ann/feedback.html").contains("You earned"));

    let worksheet = "Identifier,Name,Grade,Maximum Grade\nParticipant 7,ann,,10\n";
    class.copy.write("list", worksheet);
    let options = "--no-sandbox --stages 1 --roster list --report moodle";
    class.grade(options).has("without ann (needs a look)");
    assert_eq!(read("moodle.csv").lines().count(), 1);
}
