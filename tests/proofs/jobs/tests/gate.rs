//! What the gate selects and runs, in a small workspace.

use crate::repository::Repository;
use lab_jobs::table::FILE;

const TABLE: &str = r#"
job = [
    { name = "unit", kind = "gate", about = "", run = ["echo {packages}"], subject = ["*"] },
    { name = "page", kind = "gate", about = "", run = ["cat {files}"], subject = ["*.md"] },
    { name = "of-{}", each = ["base", "top"], kind = "full", about = "", run = ["true"], subject = ["{}/*"] },
    { name = "all-{}", each = ["base", "top"], kind = "slow", about = "", run = ["true"], subject = ["{}/*"] },
]
"#;

/// `top` depends on `base` through `middle`, which is no default member.
fn workspace() -> Repository {
    let repository = Repository::empty();
    repository.write(FILE, TABLE);
    repository.write(
        "Cargo.toml",
        r#"workspace = { members = ["base", "base2", "middle", "top"], default-members = ["base", "base2", "top"] }"#,
    );
    for (name, dependency) in [
        ("base", ""),
        ("base2", ""),
        ("middle", "dependencies.base.path = '../base'"),
        ("top", "dev-dependencies.middle.path = '../middle'"),
    ] {
        let manifest = format!("package.name = '{name}'\n{dependency}");
        repository.write(&format!("{name}/Cargo.toml"), &manifest);
        repository.write(&format!("{name}/src/lib.rs"), "");
    }
    repository.write("old.md", "");
    repository.commit();
    repository
}

#[test]
fn code_selects_its_dependents_tests_and_the_jobs_about_it() {
    let repository = workspace();
    repository.append("base/src/lib.rs", "fn f() {}");
    assert_eq!(
        repository.jobs("--gate --since main --names", 0),
        "unit of-base"
    );
    assert_eq!(
        repository.jobs("--since main --names", 0),
        "of-base all-base"
    );
    let printed = repository.jobs("--gate --since main", 0);
    assert!(
        printed.ends_with("`cargo jobs --since main`: 1"),
        "{printed}"
    );
    let log = repository.read("target/jobs/unit.log");
    assert!(log.contains("\n-p base -p top\n"), "{log}");
}

#[test]
fn the_top_manifest_belongs_to_every_package() {
    let repository = workspace();
    repository.append("Cargo.toml", "\nprofile.dev.opt-level = 1");
    repository.expect("--gate --since main --list", 0, "-p base -p base2 -p top");
}

#[test]
fn a_page_is_checked_unless_it_is_deleted() {
    let repository = workspace();
    repository.git("rm old.md");
    assert_eq!(repository.jobs("--gate --since main --names", 0), "");
    repository.write("new.md", "Its words.");
    repository.expect("--gate --since main --verbose", 0, "cat new.md Its words.");
}

#[test]
fn the_gate_needs_a_base() {
    let repository = workspace();
    repository.expect("--gate", 2, "--since");
    repository.expect("--gate --since no-such-branch", 2, "no-such-branch");
    repository.expect("unit", 2, "--gate --since");
}
