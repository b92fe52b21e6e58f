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
    let script = "#!/bin/sh\necho header\n\
        case $2 in */doctor_disk/target*) echo d 0 0 93000;; *) echo d 0 0 93000000;; esac\n";
    copy.write("bin/df", script);
    let permissions = std::fs::Permissions::from_mode(0o755);
    std::fs::set_permissions(copy.path("bin/df"), permissions).unwrap();
    let path = format!(
        "{}:{}",
        copy.path("bin").display(),
        std::env::var("PATH").unwrap()
    );

    let mut command = copy.command("doctor --port 0");
    Said::of(command.env("PATH", path).output().unwrap())
        .ends_with(3)
        .has("90 MiB free, but a build needs");
}
