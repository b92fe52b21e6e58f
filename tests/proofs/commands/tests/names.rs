//! Commands understand labs and stages as people type them.

use crate::support::Copy;
use lab_core::names;
use lab_core::workbook::Workbook;
use std::fs;
use std::path::Path;

fn real_workbook() -> Workbook {
    Workbook::at(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")).unwrap()
}

#[test]
fn the_real_labs_and_stages_have_many_spellings() {
    let workbook = real_workbook();
    for (word, lab, stage) in [
        ("Raft", "raft", None),
        ("hash_ring", "hash-ring", None),
        ("MessageLog", "message-log", None),
        ("2PC", "two-phase-commit", None),
        ("Distributed lock", "lock", None),
        ("lock-lab", "lock", None),
        ("labs/lock/", "lock", None),
        (r".\labs\lock\", "lock", None),
        ("labs/servers/cache", "cache", None),
        ("vouchers", "challenges", Some(3)),
        ("Your Own Consensus", "challenges", Some(7)),
        ("labs/challenges/src/price_tag.rs", "challenges", Some(2)),
        ("book/src/lock/3-fencing.md", "lock", Some(3)),
        ("raft/replication", "raft", Some(2)),
    ] {
        let named = names::find(&workbook, word).unwrap();
        assert_eq!(named.lab.name, lab, "{word}");
        assert_eq!(named.stage.map(|it| it.number()), stage, "{word}");
    }
    for lab in &workbook.labs {
        for stage in &lab.stages {
            for word in stage.tasks.iter().chain([&stage.title]) {
                assert_eq!(names::stage(lab, word).unwrap().number(), stage.number());
            }
        }
    }
}

#[test]
fn a_word_that_names_no_one_thing_is_not_guessed() {
    let workbook = real_workbook();
    for (word, advice) in [
        ("rcp", "did you mean `rpc`?"),
        ("labs/rfat/", "did you mean `raft`?"),
        ("voucher", "did you mean `vouchers`?"),
        (
            "replication",
            "`message-log/replication` or `raft/replication`?",
        ),
        ("labs/lock/tests/mine.rs", "belongs to the lab `lock`"),
        ("labs/rpc/src/client.rs", "belongs to the lab `rpc`"),
        ("../another-workbook/labs/lock", "there is no lab"),
        ("9", "there is no lab"),
        ("", "there is no lab"),
    ] {
        let error = names::find(&workbook, word).err().expect(word);
        assert!(error.to_string().contains(advice), "{error}");
    }
}

#[test]
fn a_list_of_stages_takes_names_with_hyphens() {
    let workbook = real_workbook();
    let challenges = names::find(&workbook, "challenges").unwrap();
    for (text, set) in [
        ("price-tag", "2"),
        ("moving-day-group-chat, 9", "1-4,9"),
        ("1.1–Vouchers", "1-3"),
    ] {
        assert_eq!(
            challenges.stages(Some(text)).unwrap().unwrap().to_string(),
            set
        );
    }
    for wrong in ["", "vouchers-1", "vouchers,", "1.9", "1-12"] {
        assert!(challenges.stages(Some(wrong)).is_err(), "{wrong}");
    }
}

#[test]
fn each_command_answers_as_it_does_to_the_exact_names() {
    let copy = Copy::of_the_workbook("names_commands");
    for (typed, exact) in [
        ("goto TOY Own", "goto toy 2"),
        ("goto 1.2", "goto toy 1"),
        ("goto Task 1.2", "goto toy 1"),
        ("goto toy stage 2", "goto toy 2"),
        ("goto sum 1.2", "goto toy 1"),
        ("replay toy 1 nothing", "replay toy nothing"),
        ("replay toy 1.2", "replay toy 1"),
        ("goto tricks", "goto nasty 1"),
        ("list labs/toy/", "list toy"),
        ("diff Sum --yes", "diff toy 1 --yes"),
        ("solution Toy 2.1 --yes", "solution toy 2 --yes"),
        ("test Sum nothing", "test toy 1 nothing"),
        ("replay Toy nothing", "replay toy nothing"),
        ("explore Toy", "explore toy"),
        ("real Toy", "real toy"),
        ("bench Toy", "bench toy"),
        ("live Toy", "live toy"),
        ("shop --mine Toy", "shop --mine toy"),
        ("check variants Toy nothing", "check variants toy nothing"),
        ("list # all stages, --with points", "list"),
        ("course # for instructors", "course"),
    ] {
        let [said, expected] = [typed, exact].map(|line| copy.lab(line));
        assert_eq!(
            (said.code, said.out, said.err),
            (expected.code, expected.out, expected.err),
            "{typed}"
        );
    }
    copy.lab("reset labs/toy/ s1")
        .ends_with(0)
        .has("reset the tasks of toy 1");
    copy.lab("reset sum --manifest").ends_with(0);
    copy.lab("solution sum --write --yes")
        .ends_with(0)
        .has("copied our solution to toy 1 into");
    copy.lab("reset sum").ends_with(0);
    copy.lab("hint Sum").ends_with(0);
    copy.lab("test Toy 1.2").ends_with(1).has("toy 1   4 tests");
    copy.lab("check stages Sum").ends_with(0);
}

#[test]
fn each_command_suggests_the_name_that_was_meant() {
    let copy = Copy::of_the_workbook("names_suggestions");
    let with_lab = [
        "test",
        "list",
        "goto",
        "route",
        "hint",
        "replay",
        "explore",
        "hunt",
        "diff",
        "solution",
        "reset",
        "grade",
        "real",
        "shop --mine",
        "bench",
        "live",
        "check",
    ];
    let others = [
        "check stages",
        "course grade class",
        "course handout ../out",
    ];
    for command in with_lab.into_iter().chain(others) {
        copy.lab(&format!("{command} tyo"))
            .ends_with(2)
            .has("did you mean `toy`?");
    }
    copy.lab("tset").ends_with(2).has("'test'");
    copy.lab("test --mnie").ends_with(2).has("'--mine'");
    for (line, meant) in [
        ("test toy smu", "sum"),
        ("goto toy smu", "sum"),
        ("grade toy --stages smu", "sum"),
    ] {
        copy.lab(line)
            .ends_with(2)
            .has(&format!("did you mean `{meant}`?"));
    }
}

#[test]
fn a_stage_in_the_place_of_a_lab_is_the_assignment() {
    let copy = Copy::of_the_workbook("names_assignment");
    for words in ["Sum", "toy 1"] {
        let said = copy.lab(&format!("grade {words} --format json"));
        let report: serde_json::Value = serde_json::from_str(&said.out).unwrap();
        assert_eq!(report["labs"][0]["stages"].as_array().unwrap().len(), 1);
    }

    let handout = Copy {
        root: copy.root.with_file_name("names_handout"),
    };
    for words in ["Own", "labs/toy/ --stages 2.1"] {
        if handout.root.exists() {
            fs::remove_dir_all(&handout.root).unwrap();
        }
        copy.lab(&format!("course handout ../names_handout {words}"))
            .ends_with(0);
        assert!(
            handout
                .read("README.md")
                .contains("stage 2 of the lab `toy`")
        );
    }
    copy.lab("course handout ../names_none own nasty")
        .ends_with(2)
        .has("needs one lab");
}

#[test]
fn list_shows_only_the_named_lab() {
    let said = Copy::of_the_workbook("names_list").lab("list nasty");
    said.ends_with(0).has("nasty");
    assert!(
        !said.out.contains("toy") && !said.out.contains('✎'),
        "{}",
        said.out
    );
}
