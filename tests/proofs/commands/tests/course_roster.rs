//! `--roster`, and the files for the gradebooks of Canvas and Moodle. These tests compile nothing.

use crate::support::class::Class;

/// Moodle's file without its dates, which may depend on when the roster was saved.
fn without_dates(class: &Class, file: &str) -> String {
    let text = class.copy.read(&format!("results/{file}"));
    let undated = |line: &str| {
        format!(
            "{}\n",
            line.split(",\"").next().unwrap().trim_end_matches(",-")
        )
    };
    text.lines().map(undated).collect()
}

#[test]
fn canvas_gets_its_own_columns_back() {
    let class = Class::new("roster_canvas");
    let roster = "Student,ID,SIS User ID,SIS Login ID,Section,Sums (77)\n    Points Possible,,,,,30\n\
        \"Chen, Mia\",1,S1,mchen,A,\n\"Chen, Mia\",2,S2,mchen2,B,\n=Bo,3,S3,bo,A,\n\"Student, Test\",9,,abc,A,\n";
    class.hand_in("grades.csv", roster);
    class.hand_in("chenmia_1_10_report.pdf", "%PDF");
    class.hand_in("chenmia_2_11_lib.rs", &class.skeleton());
    class
        .grade("--no-sandbox --roster in/grades.csv --report canvas --assignment Sums")
        .ends_with(1)
        .has("skipped grades.csv: it is the roster")
        .has("3 students: 0 graded, 0 does not compile, 2 nothing handed in, 1 needs a look");
    let wanted = "Student,ID,SIS User ID,SIS Login ID,Section,Sums\nPoints Possible,,,,,30\n\
        '=Bo,3,S3,bo,A,0\n\"Chen, Mia\",2,S2,mchen2,B,0\n";
    assert_eq!(class.copy.read("results/canvas.csv"), wanted);
    class.copy.lab(
        "course merge results --out all --roster in/grades.csv --report canvas --assignment Sums",
    );
    assert_eq!(class.copy.read("all/canvas-all.csv"), wanted);
}

#[test]
fn moodle_gets_a_grading_worksheet() {
    let class = Class::new("roster_moodle");
    let roster = "\u{feff}Identifier,\"Full name\",\"Email address\",Status,Grade,\"Maximum Grade\",\"Last modified (grade)\"\n\
        \"Participant 101\",\"Mia Chen\",a@example.org,,,30.00,-\n\"Participant 102\",\"Mia Chen\",b@example.org,,,30.00,-\n";
    class.copy.write("roster.csv", roster);
    class.hand_in(
        "Mia Chen_102_assignsubmission_onlinetext/onlinetext.html",
        "Sorry",
    );
    class
        .grade("--no-sandbox --roster roster.csv --report moodle")
        .ends_with(1);
    assert_eq!(
        without_dates(&class, "moodle.csv"),
        "Identifier,Full name,ID number,Username,Email address,Grade,Last modified (grade)\n\
         Participant 101,Mia Chen,,,a@example.org,0.000001\n"
    );
}

#[test]
fn a_gradebook_names_the_students_whom_it_lacks() {
    let class = Class::new("roster_none");
    class.hand_in("ann/src/lib.rs", &class.skeleton());
    let export = "Student,ID,Section,toy (5)\nPoints Possible,,,30\nBo,2,A,\n";
    class.copy.write("export", export);
    class.grade("--no-sandbox --roster export");
    class.copy.write("list", "Name\nann\nBo\n");
    class
        .grade("--no-sandbox --roster list --report canvas")
        .ends_with(1)
        .has("canvas.csv leaves out the students whose ID is unknown: ann");
}

#[test]
fn a_name_counts_only_if_one_student_has_it() {
    let class = Class::new("roster_names");
    let roster = "Course 101\n\nLast name;First name;ID;Email\nMüller;Jörg;7;jm@example.org\nChen;Mia;8;\nChen;Mia;9;\n\
        Lee;Ann;04711;\nKim;Bo;10;bkim@example.org\nPark;Cy;11;\nLee;Amy;12;\n";
    class.copy.write("roster.csv", roster);
    for folder in [
        "mullerjorg_11_1_toy",
        "Mia Chen_55_assignsubmission_file",
        "toy_4711",
        "BKim",
        "May Lee",
    ] {
        class.hand_in(&format!("{folder}/src/lib.rs"), &class.reference());
    }
    class
        .grade("--dry-run --roster roster.csv")
        .ends_with(1)
        .has("Jörg Müller [11]: would grade mullerjorg_11_1_toy")
        .has("Cy Park [11]: nothing handed in")
        .has("Ann Lee [04711]: would grade toy_4711")
        .has("Bo Kim [10]: would grade BKim")
        .has("Mia Chen (55): needs a look: there is no ID to show who handed this in")
        .has("Mia Chen (8): needs a look: Mia Chen_55_assignsubmission_file may be")
        .has("May Lee: needs a look: not on the roster")
        .has("Amy Lee [12]: nothing handed in");
}

#[test]
fn an_excuse_and_points_by_hand_stay_in_the_gradebook() {
    let class = Class::new("roster_excused");
    let roster = "Student,ID,SIS Login ID,Section,Lab 1 (55),Lab 10 (56)\nPoints Possible,,,,30,30\nAnn,1,a,A,EX,\nBo,2,b,A,,EX\nCy,3,c,A,12.50,\n";
    class.copy.write("roster.csv", roster);
    class.grade("--no-sandbox --roster roster.csv").ends_with(0);
    class
        .copy
        .write("short.csv", "Student,ID,SIS Login ID,Section\nAnn,1,a,A\n");
    class.grade("--no-sandbox --roster short.csv").ends_with(0);
    class
        .copy
        .lab(
            "course merge results --out all --roster roster.csv --report canvas --assignment Lab-1",
        )
        .ends_with(0)
        .has("without Ann (excused)");
    assert!(
        class
            .copy
            .read("all/canvas.csv")
            .ends_with(",30\nBo,2,,b,A,0\n")
    );
    assert!(
        class
            .copy
            .read("all/course.csv")
            .ends_with(",\"3\",\"c\"\r\n")
    );
}

#[test]
fn a_groups_hand_in_counts_for_its_members_and_for_no_other_student() {
    let canvas = "Student,ID,Section,Group\nAnn Lee,11,A,Team Lee\nBo Kim,12,A,Team Lee\nCy A. Park,13,A,Team C\n";
    let moodle = canvas
        .replace("ID,Section", "Identifier,Status")
        .replace(",1", ",Participant 1");
    for (roster, upload) in [
        (canvas, "teamlee_11_90_toy"),
        (&moodle, "Team Lee_13_assignsubmission_file"),
    ] {
        let class = Class::new("roster_groups");
        class.hand_in(&format!("{upload}/lib.rs"), &class.reference());
        class.copy.write("with", roster);
        class
            .copy
            .write("without", &roster.replace("Group", "Remark"));
        class
            .grade("--dry-run --roster with")
            .ends_with(0)
            .has("Cy A. Park [13]: nothing handed in")
            .has("3 students: 2 to grade");
        class
            .grade("--dry-run --roster without")
            .ends_with(1)
            .has("the name does not match the ID")
            .has("0 to grade, 0 nothing handed in");
    }
    let class = Class::new("roster_groups");
    class.copy.write("with", canvas);
    class.hand_in("leeann_11_90_lib.rs", &class.reference());
    class
        .grade("--dry-run --roster with")
        .has("Bo Kim [12]: needs a look");
    class
        .grade("--dry-run --roster with --groups")
        .ends_with(0)
        .has("Bo Kim [12]: would grade");
}

#[test]
fn the_id_of_a_moodle_group_is_no_participant() {
    let class = Class::new("roster_group_id");
    class.hand_in("Team A_12_assignsubmission_file/lib.rs", &class.skeleton());
    class.grade("--no-sandbox").ends_with(0);
    std::fs::create_dir(class.copy.path("late")).unwrap();
    class.copy.write(
        "roster",
        "Identifier,Full name,Group,Maximum Grade\nParticipant 11,Ann Lee,Team A,30\nParticipant 13,Bo Kim,Team B,30\n",
    );
    class
        .copy
        .lab("course grade late toy --no-sandbox --roster roster --report moodle")
        .ends_with(1)
        .has("whose ID is unknown: Team A");
    let rows = without_dates(&class, "moodle.csv");
    assert!(rows.ends_with(")\nParticipant 13,Bo Kim,,,,0.000001\n"));
}

#[test]
fn a_worksheet_in_another_language_is_matched_by_id_and_gets_its_words_back() {
    for (id, name, grade, word) in [
        ("ID", "Vollständiger Name", "Bewertung", "Teilnehmer/in"),
        ("識別子", "氏名", "評点", "参加者 "),
    ] {
        let class = Class::new("roster_language");
        let roster = format!(
            "{id},{name},S,{grade},M,T (a),T (b)\n{word}7,Mia Chen,,,30.00,-,-\n{word}8,Mia Chen,,,30.00,-,-\n{word}9,Bo Kim,,,30.00,-,-\n"
        );
        class.copy.write("roster.csv", &roster);
        class.hand_in("Mia Chen_8_assignsubmission_file/report.pdf", "%PDF");
        class
            .grade("--no-sandbox --roster roster.csv --report moodle")
            .has("3 students: ");
        assert_eq!(
            without_dates(&class, "moodle.csv"),
            format!(
                "{id},Full name,ID number,Username,Email address,{grade},T (b)\n{word}9,Bo Kim,,,,0.000001\n{word}7,Mia Chen,,,,0.000001\n"
            )
        );
    }
}

#[test]
fn a_plain_list_keeps_the_words_and_the_grades_of_an_earlier_worksheet() {
    let class = Class::new("roster_plain_list");
    let worksheet = "ID,Vollständiger Name,S,Bewertung,M,T (a),T (b)\n\
        Teilnehmer/in7,Mia Chen,,12.00,30.00,-,-\nTeilnehmer/in9,Bo Kim,,,30.00,-,-\n";
    let list = "Name\nMia Chen\nBo Kim\n";
    let files = [(worksheet, "moodle.csv"), (list, "moodle-all.csv")].map(|(roster, file)| {
        class.copy.write("list", roster);
        let said = class.grade("--no-sandbox --roster list --report moodle");
        said.ends_with(0).has("without Mia Chen");
        class.copy.read(&format!("results/{file}"))
    });
    assert_eq!(files[0], files[1]);
}

#[test]
fn a_placeholder_or_another_students_id_names_no_group() {
    let class = Class::new("roster_false_groups");
    class.copy.write(
        "roster",
        "Name,ID,Group\nAnn,1,#N/A\nBo,2,#N/A\nCy,3,4\nDi,4,5\nEd,6,Solo\nFay,7,solo\n",
    );
    class.hand_in("ann/lib.rs", &class.reference());
    class.hand_in("ed/lib.rs", &class.reference());
    class.hand_in("4/lib.rs", &class.reference());
    class
        .grade("--dry-run --roster roster --groups")
        .has("Ann [1]: would grade")
        .has("Bo [2]: nothing handed in")
        .has("Fay [7]: nothing handed in")
        .has("Cy [3]: needs a look")
        .has("Di [4]: needs a look");
}

#[test]
fn points_and_groups_that_were_typed_into_a_spreadsheet_are_understood() {
    for title in ["Sums", "Sums（55）"] {
        let class = Class::new("roster_typed");
        let rows =
            "Points Possible;;;30\nAnn;11;1;\nBo;12;１;\nCy;13;;7,5\nDi;14;#REF!;\nEd;15;#REF!;\n";
        class
            .copy
            .write("roster", &format!("Name;ID;Group;{title}\n{rows}"));
        class.hand_in("ann/report.pdf", "%PDF");
        class.hand_in("di/report.pdf", "%PDF");
        class
            .grade("--no-sandbox --roster roster --groups --report canvas --assignment Sums")
            .ends_with(1);
        assert!(
            class
                .copy
                .read("results/canvas.csv")
                .ends_with(",30\nEd,,15,,,0\n")
        );
    }
}

#[test]
fn a_student_who_has_submitted_gets_no_zero() {
    let class = Class::new("roster_submitted");
    let roster = "ID,Name,Status,T (a),T (b)\nTeilnehmer/in7,Ann,Abgegeben,8. Mai,-\n\
        Teilnehmer/in8,Bo,Submitted,,-\nTeilnehmer/in9,Cy,Keine Abgabe,-,-\n";
    class.copy.write("roster", roster);
    for option in ["--dry-run", "--no-sandbox"] {
        let said = class.grade(&format!("--roster roster {option}"));
        said.ends_with(1).has("1 nothing handed in, 2 needs a look");
    }
}

#[test]
fn a_github_name_is_remembered_and_is_no_login() {
    let class = Class::new("roster_github");
    class.hand_in("Wizz-87/lib.rs", &class.skeleton());
    for (roster, file) in [
        (
            "Username (GitHub),Login,toy (5)\nPoints Possible,,30\n@wizz-87,ann,",
            "results/canvas.csv",
        ),
        ("Login\nann", "results/canvas-all.csv"),
    ] {
        class.copy.write("roster", roster);
        let said = class.grade("--no-sandbox --roster roster --report canvas");
        said.ends_with(0).has("1 student: ");
        assert!(class.copy.read(file).ends_with(",ann,,0\n"));
    }
}

#[test]
fn feedback_goes_back_under_the_numbers_of_the_download() {
    let moodle = "Owls_3_assignsubmission_file_";
    for (kind, start, end) in [
        ("canvas", "ann_1_9_", "lib.rs"),
        ("moodle", moodle, "feedback.html"),
    ] {
        let class = Class::new("roster_feedback");
        let roster = "Identifier,Name,Group\nParticipant 7,Ann,Owls\n";
        class.copy.write("roster", roster);
        class.hand_in(&format!("{start}lib.rs"), &class.skeleton());
        class.hand_in("unknown_2_8_lib.rs", &class.skeleton());
        class.grade(&format!("--no-sandbox --roster roster --report {kind}"));
        let path = class.copy.path(&format!("results/{kind}-feedback.zip"));
        let mut zip = zip::ZipArchive::new(std::fs::File::open(path).unwrap()).unwrap();
        let text = std::io::read_to_string(zip.by_name(&format!("{start}{end}")).unwrap());
        assert!(text.unwrap().contains("toy: Ann") && zip.len() == 1);
    }
}
