//! Machines that differ from ours: another linker, an older Rust, a full disk, or no network. The
//! learner's code isn't blamed for any of them.

#![cfg(target_os = "linux")]

use crate::support::{Copy, Said};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;
use std::{env, fs};

/// Like mold 2.42, it reserves 8 GiB that it doesn't use. Then it runs the usual linker.
const RESERVING_LINKER: &str = r#"
use std::os::unix::process::CommandExt;

fn main() {
    // Small pieces, because a machine with little memory refuses a single large one.
    let reserved: Vec<Vec<u8>> = (0..64).map(|_| Vec::with_capacity(128 << 20)).collect();
    std::hint::black_box(&reserved);
    let error = std::process::Command::new("cc").args(std::env::args_os().skip(1)).exec();
    panic!("{error}");
}
"#;

fn write_script(copy: &Copy, path: &str, commands: &str) {
    copy.write(path, &format!("#!/bin/sh\n{commands}\n"));
    fs::set_permissions(copy.path(path), fs::Permissions::from_mode(0o755)).unwrap();
}

/// Chooses the program `linker` in the copy's top directory, as a user's cargo config would.
fn use_linker(copy: &Copy) {
    let config = format!("target.'cfg(all())'.linker = {:?}", copy.path("linker"));
    copy.write(".cargo/config.toml", &config);
}

#[test]
fn a_linker_may_reserve_more_memory_than_the_compiler_may_use() {
    let copy = Copy::solved("reserving_linker");
    copy.write("linker.rs", RESERVING_LINKER);
    let mut rustc = Command::new("rustc");
    rustc
        .args(["--edition=2024", "linker.rs"])
        .current_dir(&copy.root);
    assert!(rustc.status().unwrap().success());
    use_linker(&copy);

    copy.lab("test toy 1").ends_with(0).has("4 tests: 4 passed");
    copy.lab("doctor --port 0").has("links an empty program");
}

#[test]
fn a_linker_that_links_nothing_is_named_and_gives_no_grade() {
    let copy = Copy::solved("broken_linker");
    write_script(&copy, "linker", "echo 'ld: unknown option' >&2; exit 1");
    use_linker(&copy);

    for line in ["test toy 1", "grade toy --format json"] {
        let said = copy.lab(line);
        said.ends_with(3)
            .has("even an empty program doesn't link (ld: unknown option)");
        assert_eq!(said.out, "");
    }
    copy.lab("doctor --port 0")
        .ends_with(3)
        .has("(ld: unknown option): check `linker`");
}

/// A copy whose linker works, except that it dies silently on the tests of stage 1.
fn failing_to_link_the_tests(name: &str) -> Copy {
    let copy = Copy::solved(name);
    let script = r#"case "$*" in *s1_sum*) exit 1 ;; esac; exec cc "$@""#;
    write_script(&copy, "linker", script);
    use_linker(&copy);
    copy
}

/// Runs the tests of stage 1 while `df` reports this much free space.
fn test_with_free_kib(copy: &Copy, kib: u64) -> Said {
    let table = format!("echo heading; echo disk 0 0 {kib} 99% /");
    write_script(copy, "bin/df", &table);
    let path = format!(
        "{}:{}",
        copy.path("bin").display(),
        env::var("PATH").unwrap()
    );
    Said::of(
        copy.command("test toy 1")
            .env("PATH", path)
            .output()
            .unwrap(),
    )
}

#[test]
fn a_failed_link_is_blamed_on_the_disk_only_if_that_is_nearly_full() {
    let copy = failing_to_link_the_tests("link_without_space");
    test_with_free_kib(&copy, 6 << 10)
        .ends_with(3)
        .has("the disk has only 6 MiB free. To continue, free up some space");
    test_with_free_kib(&copy, 6 << 20)
        .ends_with(1)
        .has("4 tests: 4 not built");
}

#[test]
fn a_crate_that_is_missing_offline_names_cargo_fetch() {
    let copy = Copy::solved("missing_crate");
    copy.edit(
        "tests/graded/toy/Cargo.toml",
        "[dev-dependencies]",
        "[dev-dependencies]\nitoa = \"1\"",
    );
    let mut command = copy.command("test toy 1");
    command
        .env("CARGO_HOME", copy.path("empty-home"))
        .env("CARGO_NET_OFFLINE", "true");
    Said::of(command.output().unwrap())
        .ends_with(3)
        .has("go online and run `cargo fetch`");
}

#[test]
fn code_that_needs_an_unstable_feature_gets_advice() {
    let unstable = "{ std::intrinsics::likely(true); left + right }";
    let fresh = Copy::solved("unstable_feature");
    fresh.edit("labs/toy/src/lib.rs", "left + right", unstable);
    fresh
        .lab("test toy 1")
        .ends_with(1)
        .has("doesn't have this feature")
        .has("`rustup update`");

    fresh.write("rust-toolchain.toml", "toolchain.channel = \"1.999.0\"\n");
    fresh.lab("test toy 1").has("asks for Rust 1.999.0");
}

#[test]
fn an_unknown_method_only_suggests_the_pinned_rust_in_finished_code() {
    const ADVICE: &str = "asks for Rust 1.999.0";
    let copy = Copy::solved("unknown_method");
    copy.write("rust-toolchain.toml", "toolchain.channel = \"1.999.0\"\n");
    let (old, new) = ("left + right", "left.added_later(right)");
    copy.edit("labs/toy/src/lib.rs", old, new);
    let unfinished = copy.lab("test toy 1");
    assert!(!unfinished.ends_with(1).out.contains(ADVICE));

    copy.edit("labs/toy/src/lib.rs", new, old);
    copy.lab("test toy 1").ends_with(0);
    copy.edit("labs/toy/src/lib.rs", old, new);
    copy.lab("test toy 1").ends_with(1).has(ADVICE);
}
