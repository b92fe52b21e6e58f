//! A run of `cargo lab course grade` adds to the results of earlier runs. These tests compile nothing.

use crate::support::Said;
use crate::support::class::{Class, zip};
use serde_json::Value;
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::{Duration, UNIX_EPOCH};

const ROSTER: &str = "Student,ID,Section,Group,toy (5)\nPoints Possible,,,,30\n\
    Ann,1,A,,\nBo,2,A,,\nCy,3,A,Owls,\nDi,4,A,Owls,\nEd,5,A,,\nMia,6,A,,\nMia,7,A,,\n";

fn class(name: &str) -> Class {
    let class = Class::new(name);
    class.copy.write("roster", ROSTER);
    class
}

/// Grades a download with only these files. In place of the compiler, the result for `…_12.pdf` then gets 12 points.
fn grade_download(class: &Class, files: &[&str], options: &str) -> Said {
    fs::remove_dir_all(class.copy.path("in")).unwrap();
    fs::create_dir(class.copy.path("in")).unwrap();
    for file in files {
        class.hand_in(file, &class.skeleton());
    }
    let said = class.grade(&format!("--no-sandbox {options}"));
    for student in fs::read_dir(class.copy.path("results/students")).unwrap() {
        let path = student.unwrap().path().join("result.json");
        let mut result: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
        let upload = result["uploads"][0].as_str().unwrap_or_default();
        if let Some(Ok(points)) = upload.rsplit(['_', '.']).nth(1).map(str::parse::<u32>) {
            result["status"] = "graded".into();
            result["points"] = points.into();
            fs::write(path, result.to_string()).unwrap();
        }
    }
    said
}

/// Grades a download, and asks for Canvas's file.
fn arrive(class: &Class, files: &[&str], options: &str) -> Said {
    grade_download(class, files, &format!("--report canvas {options}"))
}

/// The points in `course.csv` as `id=points`, by id, for a class whose only IDs are Canvas's.
fn points_in_table(class: &Class) -> String {
    let text = class.copy.read("results/course.csv");
    let rows = text
        .lines()
        .skip(1)
        .map(|line| Vec::from_iter(line.split(',')))
        .filter(|cells| cells[1] != "needs a look");
    let id = |cells: &[&str]| cells[cells.len() - 1].replace('"', "");
    let mut points = Vec::from_iter(rows.map(|cells| format!("{}={}", id(&cells), cells[2])));
    points.sort();
    points.join(" ")
}

/// The grades for a Canvas that hasn't imported any yet, as `id=points`, by id.
fn grades(class: &Class) -> String {
    match class.copy.path("results/canvas-all.csv").exists() {
        true => grades_in(class, "results/canvas-all.csv"),
        false => to_import(class),
    }
}

fn to_import(class: &Class) -> String {
    grades_in(class, "results/canvas.csv")
}

fn grades_in(class: &Class, file: &str) -> String {
    let text = class.copy.read(file);
    let rows = text
        .lines()
        .skip(2)
        .map(|line| Vec::from_iter(line.split(',')));
    let mut grades = Vec::from_iter(rows.map(|cells| format!("{}={}", cells[1], cells[5])));
    grades.sort();
    grades.join(" ")
}

#[test]
fn the_order_in_which_hand_ins_arrive_changes_no_grade() {
    let class = class("results_order");
    let mut files = [
        "ann_1_10_11.pdf",
        "bo_2_11_report.pdf",
        "owls_3_12_13.pdf",
        "mia_6_13_16.pdf",
        "mia_7_14_17.pdf",
    ];
    for seed in 0..12_usize {
        let (options, read, wanted): (_, fn(&Class) -> String, _) = match seed % 2 {
            0 => (
                "--roster roster --report canvas",
                grades,
                "1=11 3=13 4=13 5=0 6=16 7=17",
            ),
            _ => ("", points_in_table, "1=11 3=13 6=16 7=17"),
        };
        files.sort_by_key(|file| {
            let mut hasher = DefaultHasher::new();
            (seed, file).hash(&mut hasher);
            hasher.finish()
        });
        for download in files.chunks(1 + seed % 5).chain([&[][..]]) {
            grade_download(&class, download, options);
        }
        assert_eq!(read(&class), wanted, "seed {seed}: {files:?}");
        fs::remove_dir_all(class.copy.path("results")).unwrap();
    }
}

#[test]
fn only_newer_work_replaces_points_unless_the_instructor_says_so() {
    let class = class("results_replace");
    arrive(
        &class,
        &["ann_1_20_11.pdf", "bo_2_21_12.pdf"],
        "--roster roster",
    );
    arrive(&class, &["ann_1_10_5.pdf", "bo_2_30_lib.rs"], "")
        .ends_with(0)
        .has("kept: this submission is older")
        .has("kept: the new submission contains no work")
        .has("no points have changed");
    let dry = class.grade("--dry-run");
    dry.has(
        "would keep \"11 of 30 points\" (this submission is older; to count it, grade with --r",
    );
    arrive(&class, &["ann_1_40_21.pdf"], "").has("changed: Ann: 11 of 30 points -> ");
    assert!(
        class
            .copy
            .read("results/history/Ann/1/result.json")
            .contains("\"points\":11")
    );
    arrive(&class, &[], "--student 2 --replace")
        .ends_with(0)
        .has("changed: Bo: 12 of 30 points -> nothing handed in");
    assert!(grades(&class).starts_with("1=21 2=0 "));
    arrive(&class, &["ann_1_40_21.pdf"], "--student ann").has("changed: Ann: 21 of");
    arrive(&class, &[], "--student Mia").ends_with(2);
    arrive(&class, &[], "--roster roster --out late").ends_with(0);
    class
        .copy
        .lab("course merge late --roster roster --report canvas")
        .ends_with(0);
    assert!(grades(&class).starts_with("1=21 "));
}

#[test]
fn a_question_stays_open_until_the_roster_answers_it() {
    let class = class("results_question");
    arrive(&class, &["larks_1_10_lib.rs"], "--roster roster").ends_with(1);
    arrive(&class, &["owls_3_11_13.pdf"], "");
    arrive(&class, &[], "").ends_with(1);
    assert_eq!(grades(&class), "3=13 4=13");
    class.copy.edit("roster", "1,A,", "1,A,Larks");
    arrive(&class, &["larks_1_10_lib.rs"], "--roster roster")
        .ends_with(0)
        .has("7 students");
    class.copy.edit("roster", "4,A,Owls", "4,A,");
    arrive(&class, &["owls_3_11_13.pdf"], "--roster roster")
        .has("changed: Di: 13 of 30 points -> needs a look");
}

#[test]
fn a_zero_for_an_empty_upload_lasts_through_later_runs_and_merges() {
    let class = class("results_settled");
    class.copy.write("key", "the class's key");
    class.hand_in_bytes("ed_5_10_toy.zip", &zip(&[] as &[(&str, &str)], false));
    let grade = |options: &str| {
        class.grade(&format!(
            "--no-sandbox --roster roster --seed-key key --report canvas {options}"
        ))
    };
    grade("--student Ed --settle zero")
        .ends_with(2)
        .has("not graded yet");
    grade("").ends_with(1).has("--settle zero");
    grade("--settle zero").ends_with(2);
    grade("--student Ann --settle zero")
        .ends_with(2)
        .has("doesn't need a look");
    grade("--student Ed --settle accept")
        .ends_with(1)
        .has("can't be accepted");
    grade("--student Ed --settle zero --dry-run")
        .ends_with(0)
        .has("would give 0");
    grade("--student Ed --settle zero").ends_with(0);

    class
        .copy
        .edit("tests/graded/toy/s1_sum.rs", "== 4", "== 2 + 2");
    for options in ["--dry-run", "", "--student Ed", "--replace"] {
        grade(options).ends_with(0);
    }
    grade("--out part").ends_with(1);
    class
        .copy
        .lab("course merge part")
        .ends_with(0)
        .has("you settled this row");
    grade("--student Ed --replace").ends_with(1);
    grade("--student Ed --settle zero").ends_with(0);

    arrive(&class, &[], "--student Ed --settle zero")
        .ends_with(2)
        .has("about other files");
    arrive(&class, &[], "").ends_with(0);
    assert!(grades(&class).contains("5=0"));
    arrive(&class, &["ed_5_11_report.pdf"], "").ends_with(1);
}

#[test]
fn settling_an_unknown_sender_gives_no_student_its_grade() {
    let class = class("results_settled_sender");
    export_from_canvas(&class, 1, ["", "", ""]);
    // The ID is Ann's, but the name isn't.
    let download = ["larks_1_10_report.pdf"];
    arrive(&class, &download, "--roster roster").ends_with(1);
    arrive(&class, &download, "--student larks --settle zero").has("larks (isn't on the roster)");
    assert!(!grades(&class).contains("1="));

    arrive(&class, &download, "--student Ann --settle accept")
        .ends_with(2)
        .has("no upload to accept");
    let everyone = "--student Ann --student Bo --student Cy --settle zero";
    arrive(&class, &download, everyone).ends_with(0);
    arrive(&class, &download, "").ends_with(0);
    arrive(&class, &[], "").ends_with(0);
    assert_eq!(grades(&class), "1=0 2=0 3=0");

    arrive(&class, &["owls_1_11_report.pdf"], "").ends_with(1);
    assert_eq!(class.result("results", "Ann")["status"], "needs_a_look");
}

#[test]
fn a_lost_result_does_not_become_zero() {
    let class = class("results_lost");
    arrive(&class, &["ann_1_20_11.pdf"], "--roster roster");
    class.copy.write("results/students/Ann/result.json", "{");
    arrive(&class, &[], "")
        .ends_with(1)
        .has("an earlier run had a submission");
}

#[test]
fn results_hold_at_another_path_and_after_an_edit_of_another_lab() {
    let (class, other) = (class("results_here"), class("results_there"));
    arrive(&class, &["ann_1_20_11.pdf"], "--roster roster");
    fs::rename(class.copy.path("results"), other.copy.path("results")).unwrap();
    other.copy.write("tests/graded/nasty/s1_tricks.rs", "");
    other.copy.write("solutions/nasty/src/more.rs", "");
    arrive(&other, &["ann_1_20_11.pdf"], "").has("(as before)");
    other
        .copy
        .edit("tests/graded/toy/s1_sum.rs", "== 4", "== 2 + 2");
    arrive(&other, &[], "").has("graded with earlier tests or options: Ann");
    assert_eq!(grades(&other), "1=11 2=0 3=0 4=0 5=0 6=0 7=0");
}

/// Writes `roster` as if it was exported on this day after January 1, 1970.
fn save_roster(class: &Class, day: u64, text: &str) {
    class.copy.write("roster", text);
    let file = fs::File::options()
        .write(true)
        .open(class.copy.path("roster"));
    let time = UNIX_EPOCH + Duration::from_secs(day * 86_400);
    file.unwrap().set_modified(time).unwrap();
}

fn export_from_canvas(class: &Class, day: u64, [ann, bo, cy]: [&str; 3]) {
    let rows = format!("Ann,1,A,{ann}\nBo,2,A,{bo}\nCy,3,A,{cy}\n");
    let header = "Student,ID,Section,toy (5)\nPoints Possible,,,30\n";
    save_roster(class, day, &format!("{header}{rows}"));
}

/// Grades `files`, and then exports their points.
fn export(class: &Class, files: &[&str], options: &str) -> Said {
    arrive(class, files, &format!("--roster roster {options}"));
    arrive(class, &[], options)
}

/// A class whose first file had 11 points for Ann, 12 for Bo and 0 for Cy.
fn exported_once(name: &str) -> Class {
    let class = class(name);
    export_from_canvas(&class, 1, ["", "", ""]);
    export(&class, &["ann_1_20_11.pdf", "bo_2_21_12.pdf"], "");
    assert_eq!(grades(&class), "1=11 2=12 3=0");
    class
}

#[test]
fn a_grade_that_was_entered_by_hand_is_never_exported_again() {
    let class = exported_once("results_by_hand");
    export_from_canvas(&class, 2, ["0.00", "7.00", "0.00"]);
    export(&class, &["cy_3_22_13.pdf"], "")
        .ends_with(0)
        .has("without Ann (keeps 0.00, ")
        .has("without Bo (keeps 7.00, ");
    assert_eq!(grades(&class), "3=13");

    export_from_canvas(&class, 1, ["", "", ""]);
    export(&class, &["ann_1_30_21.pdf"], "").has("without Ann (keeps 0.00, ");
    assert_eq!(grades(&class), "3=13");

    export_from_canvas(&class, 3, ["", "7.00", "13.00"]);
    arrive(&class, &[], "--roster roster");
    assert_eq!(to_import(&class), "1=21");
}

#[test]
fn an_old_roster_replaces_no_exported_grade() {
    let class = exported_once("results_old_roster");
    export(&class, &["bo_2_30_22.pdf"], "").has("import this instead: results/canvas-all.csv");
    assert_eq!(to_import(&class), "");
    assert_eq!(grades(&class), "1=11 2=22 3=0");

    // The instructor imported the first file, but not the second.
    export_from_canvas(&class, 2, ["11.00", "12.00", "0.00"]);
    arrive(&class, &[], "--roster roster");
    assert_eq!(to_import(&class), "2=22");
    assert!(!class.copy.path("results/canvas-all.csv").exists());
}

#[test]
fn a_merge_knows_what_was_exported() {
    let class = exported_once("results_merged_exports");
    export_from_canvas(&class, 2, ["11.00", "0.00", "0.00"]);
    fs::rename(class.copy.path("results"), class.copy.path("kept")).unwrap();
    // The part's own export can't tell that Ann's 11 points are ours.
    export(&class, &["ann_1_30_21.pdf", "bo_2_31_22.pdf"], "").has("without Ann (keeps 11.00, ");

    let merge = "course merge results --out kept --roster roster --report canvas";
    class.copy.lab(merge).has("without Bo (keeps 0.00, ");
    // The part has used this roster already.
    assert_eq!(grades_in(&class, "kept/canvas.csv"), "");
    assert_eq!(grades_in(&class, "kept/canvas-all.csv"), "1=21");

    export_from_canvas(&class, 3, ["11.00", "0.00", "0.00"]);
    class
        .copy
        .lab("course merge kept --out new --roster roster --report canvas");
    assert_eq!(grades_in(&class, "new/canvas-all.csv"), "1=21");
}

#[test]
fn a_copy_of_an_old_export_is_not_fresh() {
    let class = exported_once("results_copied_roster");
    for day in [2, 3] {
        // A checkout can change the line endings too.
        let copy = class.copy.read("roster").replace('\n', "\r\n");
        save_roster(&class, day, &copy);
        arrive(&class, &[], "--roster roster");
        assert_eq!(to_import(&class), "");
        export_from_canvas(&class, day, ["", "", ""]);
    }
}

#[test]
fn an_old_export_is_not_fresh_after_a_spreadsheet_has_saved_it() {
    let class = exported_once("results_resaved_roster");
    export_from_canvas(&class, 2, ["11.00", "12.00", "0.00"]);
    export(&class, &["ann_1_30_21.pdf", "cy_3_31_13.pdf"], "");

    let header = "Student,ID,Section,toy (5)\nPoints Possible,,,30.0\n";
    let with_group = "Student,ID,Section,Group,toy (5)\nPoints Possible,,,,30\n";
    let edited = [
        format!("\u{feff}{header}Ann,1,A,\nBo,2,A,\nCy,3,A,\n"),
        format!("{header}Ann,1,A,11\nBo,2,A,12\nCy,3,A,0\n"),
        format!("{header}Cy,3,A,0\nBo,2,A,12\nAnn,1,A,11\n"),
        format!("{with_group}Ann,1,A,Owls,11\nBo,2,A,Larks,12\nCy,3,A,,0\n"),
        format!("{header}Ann,1,A,11\nBo,2,A,12\nCy,3,A,0\nDi,4,A,\n"),
    ];
    for (day, roster) in (3..).zip(edited) {
        save_roster(&class, day, &roster);
        arrive(&class, &[], "--roster roster").has("newer than the last one: Ann, ");
        assert_eq!(to_import(&class), "", "{roster}");
    }
}

#[test]
fn a_roster_is_old_once_any_run_has_used_it() {
    let class = exported_once("results_roster_without_report");
    export_from_canvas(&class, 2, ["11.00", "12.00", "0.00"]);
    grade_download(&class, &["cy_3_31_13.pdf"], "--roster roster");
    arrive(&class, &[], "--roster roster");
    assert_eq!(to_import(&class), "");
    assert_eq!(grades(&class), "3=13");

    export_from_canvas(&class, 3, ["11.00", "12.00", "13.00"]);
    grade_download(&class, &["bo_2_32_22.pdf"], "");
    arrive(&class, &[], "--roster roster");
    assert_eq!(to_import(&class), "2=22");
}

#[test]
fn a_first_export_does_not_trust_an_earlier_runs_roster() {
    let class = class("results_inherited_roster");
    export_from_canvas(&class, 1, ["", "", ""]);
    grade_download(&class, &["ann_1_20_11.pdf"], "--roster roster");
    arrive(&class, &[], "");
    assert_eq!(to_import(&class), "");
    assert_eq!(grades(&class), "1=11 2=0 3=0");
}

#[test]
fn an_old_roster_gives_no_first_grade_to_a_row_that_needed_a_look() {
    let class = class("results_first_grade");
    export_from_canvas(&class, 1, ["", "", ""]);
    arrive(&class, &["ann_1_20_report.pdf"], "--roster roster").ends_with(1);
    // By now, the instructor may have graded the report by hand.
    export(&class, &["ann_1_21_11.pdf"], "");
    assert_eq!(to_import(&class), "");
    assert_eq!(grades(&class), "1=11 2=0 3=0");
}

#[test]
fn the_exports_of_release_0_8_do_not_make_a_used_roster_fresh() {
    let class = exported_once("results_exports_0_8");
    export_from_canvas(&class, 2, ["11.00", "12.00", "0.00"]);
    export(&class, &["ann_1_30_21.pdf"], "");
    let stored = class.copy.read("results/course.json");
    let stored = stored
        .replace("\"awaited\"", "\"roster_saved_at\":null,\"unknown\"")
        .replace("\"seen\"", "\"unused\"");
    class.copy.write("results/course.json", &stored);

    for (day, entries) in [(3, ["", "", ""]), (4, ["11", "12", "0"])] {
        export_from_canvas(&class, day, entries);
        arrive(&class, &[], "--roster roster").ends_with(0);
        assert_eq!(to_import(&class), "");
    }
    assert_eq!(grades(&class), "1=21");
}

#[test]
fn a_merge_only_exports_with_a_roster_of_its_own() {
    let class = exported_once("results_ci");
    fs::rename(class.copy.path("results"), class.copy.path("kept")).unwrap();
    // CI checks out a roster from before the first import, with one more student.
    export_from_canvas(&class, 9, ["", "", ""]);
    class.copy.edit("roster", "Cy,", "Di,4,A,\nCy,");
    let files = ["ann_1_30_21.pdf", "bo_2_31_22.pdf"];
    grade_download(&class, &files, "--roster roster");
    for out in ["new", "kept"] {
        let merge = format!("course merge results --out {out} --report canvas");
        let said = class.copy.lab(&merge);
        said.ends_with(1).has("canvas.csv wasn't written");
        arrive(&class, &[], &format!("--out {out}")).has("canvas.csv wasn't written");
    }

    export_from_canvas(&class, 2, ["0.00", "12.00", "0.00"]);
    class
        .copy
        .lab("course merge results --out kept --report canvas --roster roster")
        .has("without Ann (keeps 0.00, ")
        .has("aren't in the gradebook's export: Di");
    assert_eq!(grades_in(&class, "kept/canvas.csv"), "2=22");
}

#[test]
fn one_systems_export_gives_no_file_for_the_other() {
    let worksheet = "Identifier,Name,Grade,Maximum Grade\nParticipant 7,Ann,,30\n";
    for (roster, kind) in [(ROSTER, "moodle"), (worksheet, "canvas")] {
        let class = class("results_other_system");
        class.copy.write("roster", roster);
        class
            .grade(&format!("--no-sandbox --roster roster --report {kind}"))
            .has("note: the points can't be exported yet")
            .has(&format!("{kind}.csv wasn't written: the roster is from"))
            .ends_with(1);
        assert!(!class.copy.path(&format!("results/{kind}.csv")).exists());
    }
}

#[test]
fn a_student_who_was_in_no_export_gets_no_row() {
    let class = class("results_never_exported");
    grade_download(&class, &["di_4_20_14.pdf"], "");
    export_from_canvas(&class, 1, ["", "", ""]);
    arrive(&class, &[], "--roster roster");
    assert_eq!(grades(&class), "1=0 2=0 3=0");

    let list = "Student,ID,Section\nAnn,1,A\nEd,5,A\n";
    class.copy.write("list", list);
    arrive(&class, &[], "--roster list")
        .ends_with(1)
        .has("aren't in the gradebook's export: Ed, di");
    assert_eq!(grades(&class), "1=0 2=0 3=0");
}

#[test]
fn moodle_gets_its_own_english_dates_back() {
    let class = class("results_moodle_dates");
    let date = "\"Saturday, 3 January 1970, 10:00 AM\"";
    let header = "Identifier,Name,Grade,Maximum Grade,Last modified (grade)";
    let rows = format!("Participant 1,Ann,,30,{date}\nParticipant 2,Bo,,30,-\n");
    save_roster(&class, 9, &format!("{header}\n{rows}"));
    class.grade("--no-sandbox --roster roster --report moodle");
    let text = class.copy.read("results/moodle.csv");
    let rows = format!("1,Ann,,,,0.000001,{date}\nParticipant 2,Bo,,,,0.000001,-\n");
    assert!(text.ends_with(&rows), "{text}");
}

#[test]
fn the_grades_that_an_earlier_release_exported_are_still_ours() {
    let class = exported_once("results_old_exports");
    export(&class, &["ann_1_30_21.pdf"], "");
    // Release 0.7.1 did not write these fields.
    let stored = class.copy.read("results/course.json");
    let mut stored: Value = serde_json::from_str(&stored).unwrap();
    stored.as_object_mut().unwrap().remove("exports");
    for field in ["export_times", "latest_exports"] {
        stored["roster"].as_object_mut().unwrap().remove(field);
    }
    class.copy.write("results/course.json", &stored.to_string());

    // This is a copy of the roster that the earlier release used.
    export_from_canvas(&class, 49_000, ["", "", ""]);
    arrive(&class, &[], "--roster roster");
    assert_eq!(to_import(&class), "");

    // Ann's second grade was never imported.
    export_from_canvas(&class, 50_000, ["11.00", "0.00", "0.00"]);
    export(&class, &["ann_1_40_25.pdf", "cy_3_41_13.pdf"], "").has("without Bo (keeps 0.00, ");
    assert_eq!(grades(&class), "1=25 3=13");
}

#[test]
fn moodle_gets_dates_that_it_can_read_and_zeros_that_it_stores() {
    let class = class("results_moodle");
    let export_from_moodle = |day, [ann, bo, cy]: [&str; 3], date: &str| {
        let mut text = "ID;Vollständiger Name;S;Bewertung;M;T (a);T (b)\n".to_string();
        for (student, grade) in [("1;Ann", ann), ("2;Bo", bo), ("3;Cy", cy)] {
            text += &format!("Teilnehmer/in{student};;{grade};30,00;-;{date}\n");
        }
        save_roster(&class, day, &text);
    };
    let export_rows = |files: &[&str]| {
        export(&class, files, "--report moodle");
        let text = class.copy.read("results/moodle-all.csv");
        Vec::from_iter(text.lines().skip(1).map(str::to_string))
    };

    export_from_moodle(1, ["", "", ""], "-");
    arrive(&class, &[], "--roster roster --report moodle");
    let zero = "Teilnehmer/in2,Bo,,,,0.000001,-\n";
    assert!(class.copy.read("results/moodle.csv").contains(zero));

    export_from_moodle(
        9,
        ["5,00", "0,00", "0,00"],
        "Samstag, 3. Januar 1970, 10:00",
    );
    arrive(&class, &["Ann_1_assignsubmission_file_11.pdf"], "");
    arrive(&class, &["Bo_2_assignsubmission_file_12.pdf"], "");
    arrive(&class, &[], "--roster roster --report moodle").has("without Ann (keeps 5,00, ");
    let late = "(b)\nTeilnehmer/in2,Bo,,,,12,\"Sat, 10 Jan 1970 00:00:00 GMT\"\n";
    assert!(class.copy.read("results/moodle.csv").ends_with(late));

    // A later date would let this row replace a grade that was entered by hand since.
    let rows = export_rows(&["Bo_2_assignsubmission_file_22.pdf"]);
    assert!(
        matches!(&rows[..], [row] if row.contains(",22,") && row.contains("10 Jan 1970")),
        "{rows:?}"
    );
}

#[test]
fn one_file_never_has_points_from_two_sets_of_tests() {
    let class = class("results_two_tests");
    export_from_canvas(&class, 1, ["", "", ""]);
    arrive(&class, &["ann_1_20_11.pdf"], "--roster roster");
    class
        .copy
        .edit("tests/graded/toy/s1_sum.rs", "== 4", "== 2 + 2");
    arrive(&class, &["bo_2_21_12.pdf"], "");
    arrive(&class, &[], "")
        .ends_with(1)
        .has("without Ann (graded with earlier tests");
    assert_eq!(grades(&class), "2=12 3=0");

    arrive(&class, &["ann_1_20_11.pdf"], "");
    arrive(&class, &[], "").ends_with(0);
    assert_eq!(grades(&class), "1=11 2=12 3=0");
}

#[test]
fn no_gradebook_file_is_written_until_a_run_has_seen_an_export() {
    let advice = "Pass a fresh export as --roster";
    for roster in ["", "--roster list", "--roster excuses"] {
        let class = class("results_no_export");
        class.copy.write("list", "Name,ID\nAnn,1\n");
        class.copy.write("excuses", "Name,ID,Quiz\nAnn,1,EX\n");
        let said = grade_download(&class, &["ann_1_20_lib.rs"], roster);
        assert!(!said.ends_with(0).out.contains("exported"), "{}", said.out);

        for kind in ["canvas", "moodle"] {
            let refusal = format!("{kind}.csv wasn't written: only the gradebook's export");
            let graded = class.grade(&format!("--no-sandbox --report {kind}"));
            graded.has("note: the points can't be exported yet");
            let merge = format!("course merge results --out all --report {kind}");
            for (said, dir) in [(graded, "results"), (class.copy.lab(&merge), "all")] {
                said.ends_with(1).has(&refusal).has(advice);
                assert!(!class.copy.path(&format!("{dir}/{kind}.csv")).exists());
                assert_eq!(class.table(dir)[0].1, "nothing handed in");
                assert!(
                    class
                        .copy
                        .path(&format!("{dir}/canvas-feedback.zip"))
                        .exists()
                );
            }
        }

        export_from_canvas(&class, 1, ["7.00", "", ""]);
        for roster in ["--roster roster", "--roster list"] {
            arrive(&class, &[], roster)
                .ends_with(0)
                .has("(keeps 7.00, ");
            assert_eq!(grades(&class), "2=0 3=0");
        }
    }
}

#[test]
fn the_gradebook_needs_one_of_the_rosters_titles() {
    let class = class("results_column");
    let roster = "Student,ID,Section,Lab1.1 (5),Lab11 (6),Week 2 (7)\nPoints Possible,,,30,30,30\n\
        Ann,1,A,11.00,9.50,\nBo,2,A,EX,,\n";
    class.copy.write("roster", roster);
    export(&class, &["ann_1_20_11.pdf", "bo_2_21_12.pdf"], "")
        .ends_with(1)
        .has("canvas.csv wasn't written: the roster has no assignment `toy`");
    assert!(!class.copy.path("results/canvas.csv").exists());
    arrive(&class, &[], "--assignment Lab11").has("without Ann (keeps 9.50, ");
    assert_eq!(grades(&class), "2=12");
    assert!(
        !arrive(&class, &[], "--assignment Lab1.1")
            .out
            .contains("note:")
    );
    arrive(&class, &[], "--assignment lab(5)").has("without Bo (excused)");
    arrive(&class, &[], "--assignment lab-1-1").has("without Bo (excused)");
    arrive(&class, &[], "--assignment lab-11").has("the roster's assignment `Lab11`");
    arrive(&class, &[], "--assignment week-2");
    assert!(class.copy.read("results/canvas.csv").contains(",Week 2\n"));
}

#[test]
fn the_summary_has_the_changes_of_a_run_that_was_stopped() {
    let class = class("results_stopped");
    arrive(&class, &["ann_1_20_11.pdf", "bo_2_21_12.pdf"], "");
    let again = ["ann_1_30_report.pdf", "bo_2_31_report.pdf"];
    class
        .copy
        .write("results/history/bo", "a file in place of a folder");
    arrive(&class, &again, "").ends_with(3);
    fs::remove_file(class.copy.path("results/history/bo")).unwrap();
    arrive(&class, &again, "").has("changed: ann: 11 of 30 points -> needs a look");
    arrive(&class, &again, "").has("no points have changed");
}

#[test]
fn an_unchanged_skeleton_counts_before_and_after_an_unknown_groups_hand_in() {
    let (own, unknown) = ("ed_5_10_lib.rs", "larks_1_11_lib.rs");
    for order in [[own, unknown], [unknown, own]] {
        let class = class("results_skeleton");
        for file in order {
            arrive(&class, &[file], "--roster roster");
        }
        assert_eq!(grades(&class), "5=0");
    }
}

#[test]
fn a_student_who_joins_the_roster_or_a_group_late_gets_no_zero_for_stored_work() {
    let class = class("results_joined");
    let download = ["owls_3_11_13.pdf", "wufay_8_12_lib.rs"];
    arrive(&class, &download, "--roster roster");
    class
        .copy
        .edit("roster", "Ed,5,A,", "Ed,5,A,Owls\nFay Wu,8,A,");
    arrive(&class, &[], "--roster roster")
        .ends_with(1)
        .has("Ed  needs a look: owls_3_11_13.pdf may be")
        .has("Fay Wu  needs a look: wufay_8_12_lib.rs may be");
    assert_eq!(grades(&class), "1=0 2=0 3=13 4=13 6=0 7=0");
    arrive(&class, &download, "").ends_with(0);
    assert_eq!(grades(&class), "1=0 2=0 3=13 4=13 5=13 6=0 7=0 8=0");
}

#[test]
fn only_a_changed_upload_is_unpacked_again_even_if_it_keeps_its_size_and_time() {
    for path in ["ann.zip", "ann/inner/work.zip"] {
        let class = class("results_digest");
        let upload = |name: &str| {
            let file = class.copy.path("in").join(path);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(&file, zip(&[(name, class.skeleton())], false)).unwrap();
            let file = fs::File::options().write(true).open(file).unwrap();
            file.set_modified(UNIX_EPOCH).unwrap();
        };
        upload("lib.rs");
        class.grade("--no-sandbox").ends_with(0);
        // A run that unpacked the upload would find that this hash is wrong.
        class.copy.edit(
            "results/students/ann/result.json",
            r#""inputs":""#,
            r#""inputs":"0"#,
        );
        class.grade("--no-sandbox").ends_with(0).has("(as before)");
        upload("lib.md");
        class
            .grade("--no-sandbox")
            .has("changed: ann: nothing handed in -> needs a look");
    }
}

#[test]
fn results_without_a_stored_roster_keep_its_ids_through_all_later_runs() {
    let class = class("results_old_ids");
    class
        .copy
        .write("roster", "Student,ID,SIS User ID,Section\nAnn,1,S1,A\n");
    grade_download(&class, &[], "--roster roster");
    // Release 0.2.0 did not write this field.
    class
        .copy
        .edit("results/course.json", r#""roster":"#, r#""unknown":"#);
    for file in ["ann_1_10_lib.rs", "ann_1_11_lib.rs"] {
        grade_download(&class, &[file], "").ends_with(0);
        let table = class.copy.read("results/course.csv");
        let rows = Vec::from_iter(table.lines().skip(1));
        assert!(
            matches!(rows[..], [row] if row.starts_with(r#""Ann",nothing handed in,0,"#) && row.ends_with(r#","S1","1""#)),
            "{table}"
        );
    }
}

#[test]
fn a_new_member_gets_the_groups_latest_result_or_a_look() {
    let (early, late) = ("owls_3_11_10.pdf", "owls_3_40_30.pdf");
    for (files, options) in [
        (&[early][..], ""),
        (&[], "--student Ed"),
        (&[], "--out part"),
    ] {
        let class = class("results_new_member");
        arrive(&class, &[late], "--roster roster");
        class.copy.edit("roster", "Ed,5,A,", "Ed,5,A,Owls");
        arrive(&class, files, &format!("--roster roster {options}"));
        let part = options.strip_prefix("--out ").unwrap_or("results");
        class
            .copy
            .lab(&format!(
                "course merge {part} --roster roster --report canvas"
            ))
            .ends_with(1)
            .has("without Ed (needs a look)");
        arrive(&class, &[late], "").ends_with(0);
        assert!(grades(&class).contains("3=30 4=30 5=30"));
    }
}

#[test]
fn a_fresh_roster_leaves_no_member_with_outdated_points() {
    let class = class("results_fresh_groups");
    arrive(&class, &["cy_3_11_10.pdf"], "--roster roster --groups");
    arrive(&class, &["cy_3_40_30.pdf"], "--roster roster");
    arrive(&class, &[], "").ends_with(0);
    assert!(grades(&class).contains("3=30 4=30"));
    class.copy.edit("roster", "4,A,Owls", "4,A,Larks");
    arrive(&class, &[], "--roster roster")
        .ends_with(1)
        .has("without Di (needs a look)");
    let own_files = || {
        let read = |name| class.copy.read(&format!("results/students/Di/{name}"));
        ["result.json", "feedback.html", "junit.xml"]
            .map(|name| read(name).contains("do not match the roster"))
    };
    assert_eq!(own_files(), [true; 3]);
    class.copy.edit("roster", "4,A,Larks", "4,A,Owls");
    arrive(&class, &[], "--roster roster")
        .ends_with(0)
        .has("changed: Di: needs a look -> 30 of");
    assert_eq!(own_files(), [false; 3]);
}

#[test]
fn a_student_who_enrols_late_gets_no_zero_from_a_part_or_a_single_run() {
    for (options, part) in [("--student 8", "results"), ("--out part", "part")] {
        let class = class("results_enrolled");
        arrive(&class, &["wu-fay/lib.rs"], "--roster roster");
        class.copy.edit("roster", "Ed,5,A,", "Ed,5,A,\nFay Wu,8,A,");
        arrive(&class, &[], &format!("--roster roster {options}"));
        class
            .copy
            .lab(&format!(
                "course merge {part} --roster roster --report canvas"
            ))
            .ends_with(1)
            .has("Fay Wu  needs a look: wu-fay may be");
        assert!(!grades(&class).contains("8="), "{options}");
    }
}

#[test]
fn points_are_scaled_to_the_gradebooks_maximum_only_when_asked() {
    for (roster, kind) in [
        (
            "Section;Student;ID;toy (5)\n;Punkte;;1.000,00\nA;Ann;1;\nA;Student, Test;9;\n",
            "canvas",
        ),
        (
            "ID,Name,Note,Max,T (a),T (b)\nTeilnehmer/in7,Ann,,1000,-,-\n",
            "moodle",
        ),
    ] {
        let class = class("results_scale");
        class.copy.write("list", "Name,ID\nAnn,1\n");
        class
            .grade("--roster list --scale")
            .has("can't find the maximum");
        class.copy.write("export", roster);
        let dry = class.grade("--roster export --dry-run");
        dry.has("a perfect score would show up as 30 of 1000");
        arrive(&class, &["ann_1_20_11.pdf"], "--roster export");
        arrive(&class, &[], "--report moodle").ends_with(1);
        for file in ["results/canvas.csv", "results/moodle.csv"] {
            assert!(!class.copy.path(file).exists(), "{file}");
        }
        for (options, suffix) in [("--scale --roster export", ""), ("", "-all")] {
            grade_download(&class, &[], &format!("--report {kind} {options}")).has("1000");
            let text = class.copy.read(&format!("results/{kind}{suffix}.csv"));
            assert!(text.contains(",366.67"), "{text}");
        }
    }
}

#[test]
fn a_maximum_with_two_readings_is_not_guessed() {
    let class = class("results_thousand");
    let roster = "Student,ID,Section,toy (5)\nPoints Possible,,,\"1,000\"\nAnn,1,A,\n";
    class.copy.write("roster", roster);
    class
        .grade("--roster roster --scale --dry-run")
        .ends_with(2)
        .has("`1,000` could mean 1 or 1000 points");

    class.copy.edit("roster", "1,000", "30.000");
    arrive(&class, &[], "--roster roster").ends_with(0);
    assert_eq!(grades(&class), "1=0");
}

#[test]
fn a_maximum_that_is_no_number_is_not_passed_over() {
    for roster in [
        "Student,ID,Section,toy (5)\nPoints Possible,,,ten\nAnn,1,A,\n",
        "Student,ID,Section,toy (5),toy (6)\nPoints Possible,,,30,9\nAnn,1,A,,\n",
        "Student,ID,Section,toy (5)\nAnn,1,A,\n",
        "Identifier,Name,Grade,Scale\nParticipant 7,Ann,,\"1\n2\"\n",
    ] {
        let class = class("results_no_number");
        class.copy.write("roster", roster);
        let dry = class.grade("--roster roster --dry-run");
        dry.has("doesn't give a single maximum");
        class.grade("--roster roster --scale").ends_with(2);
        arrive(&class, &[], "--roster roster").ends_with(1);
        assert!(!class.copy.path("results/canvas.csv").exists());
    }
}

#[test]
fn a_late_hand_in_is_graded_as_the_class_was() {
    let class = class("results_key");
    class.copy.write("key", "last week's key");
    arrive(&class, &["ann_1_20_11.pdf"], "--seed-key key --tries best").has("starts new results");
    arrive(&class, &["bo_2_21_12.pdf"], "")
        .has("run: --seed-key")
        .has("run: --tries best");
    class.copy.write("key", "this week's key");
    for options in ["", "--seed-key key", "--dry-run"] {
        class
            .grade(options)
            .ends_with(2)
            .has("a different seed key");
    }
    grade_download(&class, &[], "").ends_with(0);
    assert_eq!(points_in_table(&class), "1=11 2=12");
    // Release 0.3.1 did not store the key's file.
    let stored = class.copy.read("results/course.json");
    let stored = stored.replace("seed_key_file", "unknown");
    class.copy.write("results/course.json", &stored);
    class.copy.write("seed.key", "last week's key");
    arrive(&class, &["cy_3_22_13.pdf"], "").has("run: --seed-key seed.key");
    arrive(&class, &[], "--seed-key key --new-key").has("differ in the seed key's ID");
    arrive(&class, &["ann_1_23_14.pdf"], "--seed-key seed.key").ends_with(2);
    arrive(
        &class,
        &["ann_1_23_14.pdf"],
        "--seed-key seed.key --replace",
    )
    .has("differ in the seed key's ID");
}

#[test]
fn a_merge_takes_another_key_for_a_part_of_the_class_only_when_asked() {
    for (late, option, is_taken) in [
        ("bo_2_21_12.pdf", "", false),
        ("bo_2_21_12.pdf", "--new-key", true),
        ("ann_1_21_12.pdf", "", true),
    ] {
        let class = class("results_merged_key");
        class.copy.write("key", "last week's key");
        arrive(&class, &["ann_1_20_11.pdf"], "--seed-key key");
        arrive(&class, &[late], "--out late");
        let said = class.copy.lab(&format!("course merge late {option}"));
        match is_taken {
            true => said.has("differ in the seed key's ID"),
            false => said.ends_with(2).has("a different seed key"),
        };
    }
}

#[test]
fn a_run_in_another_folder_finds_the_results_or_names_them() {
    let class = class("results_folder");
    let in_book = |line: &str| {
        let mut command = class.copy.command(&format!("course {line}"));
        command.current_dir(class.copy.path("book"));
        Said::of(command.output().unwrap())
    };
    let grade = "grade ../in toy --dry-run";
    arrive(&class, &["ann_1_20_11.pdf"], "--roster roster");
    in_book(grade).has("adds to the results of 7");
    in_book("merge ../results").has("adds to the results of 7");
    in_book(&format!("{grade} --out new")).has("/results has results for the same");
    fs::rename(class.copy.path("results"), class.copy.path("book/results")).unwrap();
    in_book(grade).has("would keep \"11 of 30 points\"");
    class.grade("--dry-run").ends_with(2).has("book/results");
    class.grade("--no-sandbox --out results");
    in_book(grade).ends_with(2).has("results_folder/results");
}

#[test]
fn a_hand_in_that_a_run_has_seen_and_not_graded_gets_no_zero() {
    for (before, options) in [("", "--student 2"), ("--out other", "--shard 1/99")] {
        let class = class("results_seen");
        class.copy.write("key", "the parts' key");
        class.grade(&format!("--no-sandbox --roster roster {before}"));
        class.hand_in("ann_1_20_lib.rs", &class.skeleton());
        class.grade(&format!(
            "--no-sandbox --roster roster --seed-key key {options}"
        ));
        arrive(&class, &[], "").has("without Ann (needs a look)");
        arrive(&class, &[], "--student 1 --replace").ends_with(0);
        class.copy.write("roster", "Name\nFay\n");
        arrive(&class, &["bo_2_21_lib.rs"], "--roster roster").has("without Bo (needs a look)");
    }
}

#[test]
fn an_old_part_does_not_take_back_a_regrade() {
    let class = class("results_merged_twice");
    arrive(&class, &["ann_11.pdf"], "--names {student}_{}");
    fs::rename(class.copy.path("results"), class.copy.path("part")).unwrap();
    class.copy.lab("course merge part");
    arrive(&class, &["ann_21.pdf"], "");
    let said = class.copy.lab("course merge part");
    said.has("ann  21 of 30 points (kept: ");
}
