//! Which jobs `--since` selects, with a small table.

use crate::repository::Repository;
use lab_jobs::table::FILE;

const TABLE: &str = r#"job = [
    { name = "quick", kind = "quick", about = "", run = ["true"] },
    { name = "lab-{}", each = ["lock", "raft"], kind = "full", about = "", run = ["true"], subject = ["{}/*"] },
    { name = "update", kind = "slow", protects_data = true, about = "", run = ["true"] },
    { name = "daily", kind = "full", about = "", run = ["echo daily"] },
    { name = "long", kind = "slow", about = "", run = ["true"], subject = ["long.sh"] },
    { name = "soak", kind = "occasional", about = "", run = ["true"], subject = ["*"] },
]"#;

fn with_labs() -> Repository {
    let repository = Repository::empty();
    repository.write(FILE, TABLE);
    repository.write("lock/table.rs", "fn f() {}");
    repository.write("raft/log.rs", "");
    repository.commit();
    repository
}

fn selected(repository: &Repository) -> String {
    repository.jobs("--since main --names", 0)
}

#[test]
fn a_change_selects_the_quick_jobs_and_those_about_it() {
    let repository = with_labs();
    repository.write("in-no-subject.txt", "");
    assert_eq!(selected(&repository), "quick");
    repository.append("lock/table.rs", "fn g() {}");
    repository.write("long.sh", "");
    assert_eq!(selected(&repository), "quick lab-lock long");
    assert_eq!(repository.jobs("lab-lock --inputs", 0), "lock/table.rs");
}

#[test]
fn a_release_runs_the_quick_jobs_and_those_that_protect_stored_data() {
    let repository = with_labs();
    repository.append("lock/table.rs", "fn g() {}");
    assert_eq!(repository.jobs("--release --names", 0), "quick update");
}

#[test]
fn a_moved_file_counts_in_both_places() {
    let repository = with_labs();
    repository.git("mv lock/table.rs raft");
    assert_eq!(selected(&repository), "quick lab-lock lab-raft");
}

#[test]
fn a_changed_row_selects_its_job() {
    let repository = with_labs();
    repository.write(FILE, &TABLE.replace("echo daily", "echo nightly"));
    assert_eq!(selected(&repository), "quick daily");
}

#[test]
fn a_branch_is_judged_by_its_own_commits() {
    let repository = with_labs();
    repository.git("branch fix");
    repository.append("raft/log.rs", "fn g() {}");
    repository.commit();
    repository.git("switch fix");
    repository.append("lock/table.rs", "fn g() {}");
    repository.commit();
    assert_eq!(selected(&repository), "quick lab-lock");
}

#[test]
fn an_unknown_base_selects_every_quick_and_full_job() {
    let printed = with_labs().jobs("--since no-such-branch --names", 0);
    assert!(
        printed.ends_with("quick lab-lock lab-raft daily"),
        "{printed}"
    );
}
