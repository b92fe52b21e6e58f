//! `cargo lab course new-lab`, and what becomes of an instructor's own lab. The small workbook has no real simulator, so
//! `tests/proofs/scripts/new-lab.sh` compiles and grades such a lab.

use crate::support::Copy;
use std::fs;

fn with_own_lab(name: &str) -> Copy {
    let copy = Copy::of_the_workbook(name);
    copy.lab("check release --write").ends_with(0);
    copy.lab("course new-lab my-lab").ends_with(0);
    copy
}

#[test]
fn a_new_lab_is_whole_and_goes_into_a_handout() {
    let copy = with_own_lab("new_lab");
    copy.lab("check generated").ends_with(0).has("my-lab");
    copy.lab("check links").ends_with(0);
    copy.lab("goto my-lab").has("labs/my-lab/src/lib.rs");
    let root = copy.root.with_file_name("new_lab_out");
    let _ = fs::remove_dir_all(&root);
    copy.lab("course handout ../new_lab_out my-lab")
        .ends_with(0);
    let student = Copy { root };
    let members = "members = [\"tests/graded/my-lab\", \"tests/sim\"";
    assert!(student.read("Cargo.toml").contains(members));
    assert!(
        student
            .read("solutions/my-lab/src/lib.rs")
            .contains("todo!(\"task 1.2\")")
    );
    student.lab("reset my-lab --manifest").ends_with(0);
    student
        .lab("course new-lab other")
        .ends_with(2)
        .has("is a handout");
}

#[test]
fn a_name_that_cannot_work_is_refused() {
    let copy = Copy::of_the_workbook("new_lab_names");
    for (name, why) in [
        ("toy", "already exists"),
        ("assets", "already exists"),
        ("links", "uses the name"),
        ("short", "uses the name"),
        ("target", "uses the name"),
        ("../up", "isn't a valid lab name"),
        ("Gossip", "isn't a valid lab name"),
        ("2pc", "isn't a valid lab name"),
    ] {
        copy.lab(&format!("course new-lab {name}"))
            .ends_with(2)
            .has(why);
    }
    // A failure leaves no half lab behind.
    copy.write("book/src/SUMMARY.md", "# Summary\n");
    copy.lab("course new-lab gossip")
        .has("has no line `# The labs`");
    assert!(!copy.path("solutions/gossip").exists());
}

#[test]
fn a_new_lab_does_not_reuse_the_name_of_another_library() {
    let copy = Copy::of_the_workbook("new_lab_library");
    copy.edit("solutions/toy/Cargo.toml", "\"toy\"", "\"dist_shop\"");
    copy.lab("course new-lab shop").ends_with(0);
    let manifest = copy.read("solutions/shop/Cargo.toml");
    assert!(manifest.contains("name = \"dist_shop_lab\""), "{manifest}");
}

#[test]
fn an_own_lab_survives_an_update() {
    let old = with_own_lab("own_lab_old");
    let new = Copy::of_the_workbook("own_lab_new");
    new.edit(
        "book/src/SUMMARY.md",
        "# The labs",
        "[New](toy/README.md)\n\n# The labs",
    );
    // Also when the instructor has listed the lab's files as released.
    old.lab("check release --write").ends_with(0);
    new.lab("update ../own_lab_old")
        .ends_with(0)
        .has("your own labs: my-lab");
    assert!(old.read("book/src/SUMMARY.md").contains("[New]"));
    old.lab("check generated").ends_with(0).has("my-lab");
    old.lab("check links").ends_with(0);
    assert!(old.path("tests/graded/my-lab/bugs/R1.md").is_file());
}

#[test]
fn an_own_lab_keeps_its_name_when_a_release_adds_a_lab_with_that_name() {
    const MANIFEST: &str = "tests/graded/my-lab/lab.toml";
    let new = with_own_lab("same_name_new");
    let other_tests = new.read(MANIFEST).replace("{ name = \"", "{ name = \"our_");
    new.write(MANIFEST, &other_tests);
    new.write("book/src/my-lab/ours.md", "# Ours\n");
    new.write("book/src/news.md", "# News\n");
    for is_listed in [false, true] {
        let name = format!("same_name_{is_listed}");
        let old = with_own_lab(&name);
        if is_listed {
            old.lab("check release --write").ends_with(0);
        }
        old.edit("labs/my-lab/src/lib.rs", "todo!(\"task 1.2\")", "my_work()");
        let files = [MANIFEST, "labs/my-lab/src/lib.rs"];
        let before = files.map(|file| old.read(file));
        // The second update must still know whose lab it is.
        for _ in 0..2 {
            new.lab(&format!("update ../{name}"))
                .ends_with(0)
                .has("keeping your own lab `my-lab`");
            assert_eq!(files.map(|file| old.read(file)), before);
            assert!(!old.path("book/src/my-lab/ours.md").exists());
        }
        assert!(old.path("book/src/news.md").is_file());
        old.lab("check generated").ends_with(0).has("my-lab");
    }
}
