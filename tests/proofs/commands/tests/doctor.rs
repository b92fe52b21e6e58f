//! `cargo lab doctor`: what it advises must help.

#![cfg(unix)]

use crate::support::{Copy, Said};
use std::os::unix::fs::PermissionsExt;

#[test]
fn a_toolchain_that_something_else_chose_is_not_to_be_installed() {
    let copy = Copy::of_the_workbook("doctor");
    copy.write("rust-toolchain.toml", "[toolchain]\nchannel = \"1.95\"\n");
    copy.write(
        "bin/rustc",
        "#!/bin/sh\necho 'rustc 1.99.0-nightly (0 2026-01-01)'\n",
    );
    let program = copy.path("bin/rustc");
    std::fs::set_permissions(program, std::fs::Permissions::from_mode(0o755)).unwrap();
    let path = format!("{}:/usr/bin:/bin", copy.path("bin").display());
    let advice = |chosen: Option<&str>| {
        let mut command = copy.command("doctor --port 0");
        command.env("PATH", &path).env_remove("RUSTUP_TOOLCHAIN");
        command.envs(chosen.map(|chosen| ("RUSTUP_TOOLCHAIN", chosen)));
        let output = command.output().unwrap();
        assert_eq!(output.status.code(), Some(3));
        let said = String::from_utf8(output.stdout).unwrap();
        let line = said.lines().find(|line| line.contains("toolchain"));
        line.unwrap().to_string()
    };
    let by_hand = advice(Some("nightly"));
    assert!(by_hand.contains("`unset RUSTUP_TOOLCHAIN`"), "{by_hand}");
    assert!(!by_hand.contains("install"), "{by_hand}");
    let other = advice(None);
    assert!(other.contains("Put ~/.cargo/bin first in PATH"), "{other}");
}

#[test]
fn the_disk_that_counts_is_the_one_with_the_target_directory() {
    let copy = Copy::of_the_workbook("doctor_disk");
    let df = "echo header\n\
        case $2 in */doctor_disk/target*) free=93000;; *) free=93000000;; esac\n\
        echo //server/our share 99000000 6000000 $free 7% /mnt/our share";
    doctor_with(&copy, "df", df)
        .ends_with(3)
        .has("90 MiB free, but a build needs");
}

#[test]
fn a_program_that_cannot_print_its_version_is_not_installed() {
    let copy = Copy::of_the_workbook("doctor_java");
    let manifest = "tests/graded/toy/lab.toml";
    let java = "[[program]]\nname = \"java\"\nversion = \"-version\"\ninstall = \"get one\"\n";
    copy.write(manifest, &format!("{}\n{java}", copy.read(manifest)));

    doctor_with(&copy, "java", "echo 'version 25' >&2").has("ok        java          version 25");
    doctor_with(&copy, "java", "echo 'no runtime' >&2; exit 1")
        .has("not here  java          for toy: get one")
        .has("-version` fails");
}

/// Runs `doctor` with a shell script in the place of `program`.
fn doctor_with(copy: &Copy, program: &str, script: &str) -> Said {
    let file = format!("bin/{program}");
    copy.write(&file, &format!("#!/bin/sh\n{script}\n"));
    let permissions = std::fs::Permissions::from_mode(0o755);
    std::fs::set_permissions(copy.path(&file), permissions).unwrap();
    let path = format!(
        "{}:{}",
        copy.path("bin").display(),
        std::env::var("PATH").unwrap()
    );

    let mut command = copy.command("doctor --port 0");
    Said::of(command.env("PATH", path).output().unwrap())
}
