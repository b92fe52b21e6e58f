//! What the runner says about a command line: errors, help, and the commands in the book.

use crate::support::Copy;
use clap::error::ErrorKind;
use lab_base::programs::{Invocation, Program};
use lab_core::program;
use std::path::Path;

#[test]
fn exit_codes_and_advice() {
    let copy = Copy::of_the_workbook("usage");
    let cases = [
        ("tset", 2, "unrecognized subcommand 'tset'"),
        (
            "test tyo",
            2,
            "there is no lab `tyo`; the labs are toy, nasty",
        ),
        ("test later", 2, "there is no lab `later`; the labs are toy"),
        ("test toy 9", 2, "no stage or test `9`; `cargo lab list`"),
        (
            "test toy 1 nothing",
            2,
            "has no test `nothing`; its tests are two_and_two",
        ),
        ("test --seeds", 2, "a value is required for '--seeds <N>'"),
        ("goto", 2, "Usage: cargo lab goto <LAB> [STAGE]"),
        ("hint toy", 2, "`cargo lab hint lock 3`"),
        ("explore toy", 2, "has no scenes to explore"),
        ("list toy nasty", 2, "unexpected argument 'nasty'"),
        (
            "grade --format yaml",
            2,
            "possible values: text, json, junit",
        ),
        (
            "grade --seed-key nowhere",
            3,
            "cannot read nowhere: No such file or directory (os error 2). Check the spelling",
        ),
        ("replay", 2, "run `cargo lab test` first"),
        ("diff toy", 2, "cargo lab diff toy --yes"),
        ("real toy", 3, "tests/exercises/real is missing"),
        ("shop", 3, "doesn't include our servers for lock, hash-ring"),
        (
            "shop --mine",
            2,
            "a value is required for '--mine <LAB>...'",
        ),
        ("shop --mine toy", 2, "doesn't use a server from `toy`"),
        ("--help", 0, "grade       Run all tests"),
        ("list", 0, "0 of 3 stages done · 0/45 points"),
    ];
    for (line, code, text) in cases {
        copy.lab(line).ends_with(code).has(text);
    }
}

#[test]
fn each_command_has_its_own_help() {
    let copy = Copy::of_the_workbook("own_help");
    let said = copy.lab("explore --help");
    said.ends_with(0)
        .has("cargo lab explore [OPTIONS] [LAB]")
        .has("--schedule <FILE>");
    assert!(
        !said.out.contains("cargo lab grade") && !said.out.contains("--seeds"),
        "{}",
        said.out
    );
    assert_eq!(copy.lab("help explore").out, said.out);
}

#[test]
fn an_option_of_another_command_is_an_error() {
    let copy = Copy::of_the_workbook("foreign_options");
    for (line, text) in [
        ("list --undo", "unexpected argument '--undo'"),
        ("check links --write", "unexpected argument '--write'"),
        ("test toy --mine --seeds 3", "cannot be used with"),
        ("--no-open list", "options go after the command"),
    ] {
        copy.lab(line).ends_with(2).has(text);
    }
    assert_eq!(
        copy.lab("--plain list # a comment").out,
        copy.lab("list --plain").out
    );
    assert_eq!(copy.lab("hint toy 1 -y --format json").ends_with(0).err, "");
}

/// Returns the command's name and subcommand, and each of its options, for every `cargo lab …` in
/// `text`. A command ends at a backtick, at the end of its line, or at a shell's operator.
fn commands_in(text: &str) -> Vec<(Vec<&str>, Vec<&str>)> {
    let parse = |rest: &'_ str| {
        let end = rest.find(['`', '\n', '|', '#', '&', ';', '>', '<', ')']);
        end.unwrap_or(rest.len())
    };
    let mut commands = Vec::new();
    for rest in text.split("cargo lab ").skip(1) {
        let words: Vec<&str> = rest[..parse(rest)].split_whitespace().collect();
        let names = words
            .iter()
            .take_while(|word| !word.starts_with('-'))
            .take(2);
        let options = words
            .iter()
            .filter(|word| word.starts_with("--") && word.len() > 2);
        let options = options.filter_map(|word| word.split(['=', '"', '\'', ',', '.', ']']).next());
        commands.push((names.copied().collect(), options.collect()));
    }
    commands
}

#[test]
fn every_option_in_the_book_and_the_course_templates_exists() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let paths = [
        "README.md",
        "book/src",
        "tests/course",
        "tests/docs",
        "tests/README.md",
    ];
    let mut checked = 0;
    let mut unknown = Vec::new();
    for (path, file) in lab_source::contents::read_paths(&root, &paths).unwrap() {
        let text = String::from_utf8_lossy(&file.bytes);
        for (names, options) in commands_in(&text)
            .into_iter()
            .filter(|_| !path.ends_with("upgrading.md"))
        {
            let arguments = names.iter().map(Into::into).collect();
            let command = match (Invocation { arguments }).program() {
                Program::Learn => program::command::<lab_learn::CommandLine>(),
                Program::Grade => program::command::<lab_grade::CommandLine>(),
                // These options are for `cargo lab test` or `replay`.
                Program::Course if names == ["course", "sandbox"] => continue,
                Program::Course => program::command::<lab_course::CommandLine>(),
                Program::Site => program::command::<lab_site::CommandLine>(),
                Program::Check => program::command::<lab_check::CommandLine>(),
                Program::New | Program::Update => continue,
            };
            for option in options {
                checked += 1;
                let parsed = command
                    .clone()
                    .try_get_matches_from(names.iter().chain([&option]));
                if parsed.is_err_and(|error| error.kind() == ErrorKind::UnknownArgument) {
                    unknown.push(format!("{path}: {} {option}", names.join(" ")));
                }
            }
        }
    }
    assert!(
        checked > 50 && unknown.is_empty(),
        "{checked}: {unknown:#?}"
    );
}
