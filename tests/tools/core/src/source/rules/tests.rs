use super::*;

/// Returns the lines of `source` that break `rule`, in a crate that exports a clock as `Shared`
/// and has a file `node/helper.rs` that reads one.
fn lines_that_break(rule: Rule, source: &str) -> Vec<usize> {
    let files = [
        (
            "src/lib.rs",
            "mod node; pub use std::time::Instant as Shared;",
        ),
        ("src/node.rs", source),
        (
            "src/node/helper.rs",
            "\n\n\nfn f() { crate::Shared::now() }",
        ),
    ];
    search(files.map(|(path, text)| (path.into(), text.into())).into())
        .into_iter()
        .filter(|violation| violation.rule == rule)
        .map(|violation| violation.line)
        .collect()
}

fn lines(source: &str) -> Vec<usize> {
    lines_that_break(Rule::RealClock, source)
}

#[test]
fn a_clock_is_found_under_any_name() {
    for (import, read) in [
        ("", "Waiter { since: std::time::Instant::now() }"),
        ("", "return ::std::time::SystemTime::now()"),
        (
            "use std::time::{Duration, Instant};",
            "it.unwrap_or_else(Instant::now)",
        ),
        (
            "use std::{fmt, time::{self, Duration}};",
            "time::Instant::now()",
        ),
        ("use std::time::Instant as Clock;", "Clock::now().elapsed()"),
        ("use std::time; type Clock = time::Instant;", "Clock::now()"),
        ("use std::time::*;", "UNIX_EPOCH\n.elapsed()"),
        ("use super::*;", "Shared::now()"),
        ("struct A { #[cfg(test)] b: u8 }", "crate::Shared::now()"),
        ("impl Node for A {}", "tokio::time::Instant::now()"),
        ("fn g() -> impl Sized + use<> {}", "crate::Shared::now()"),
        (
            "fn g<T>(r#use: T) -> impl Sized + use <T> {}",
            "crate::Shared::now()",
        ),
        ("use crate::Shared;", "Shared::now()"),
        ("#[cfg(test)] mod tests;", "crate::Shared::now()"),
    ] {
        assert_eq!(
            lines(&format!("{import}\r\nfn f() {{ {read} }}")),
            [2],
            "{import} {read}"
        );
    }
}

#[test]
fn other_clocks_and_code_that_is_not_simulated_are_left_alone() {
    for source in [
        "use std::time::*; use tokio::time::{\n Instant, sleep }; fn f() { Instant::now() }",
        "use std::time::Duration; struct Instant; fn f() { Instant::now() }",
        "// std::time::Instant::now()\nconst Ä: &str = \"std::time::Instant::now()\";",
        "#[cfg(test)]\nmod tests { use super::*; fn f() { std::time::Instant::now() } }",
        "#[test] fn f() -> Result<(), String> { std::time::Instant::now() }",
        "#[cfg(test)] impl<K, V> Table<K, V> { fn f() { std::time::Instant::now() } }",
        "//! Tests.\n#![cfg(test)]\nfn f() { std::time::Instant::now() }",
        "macro_rules! m { ($a:ident) => { mod $a {} } } #[cfg(test)] mod helper;",
        "use a::b; use b::a; fn f() { a::now() } use std::{",
    ] {
        assert!(lines(source).is_empty(), "{source}");
    }
}

#[test]
fn a_file_is_exempt_if_only_tests_declare_it() {
    assert_eq!(lines("mod helper;"), [4]);
    assert!(lines("#[cfg(test)] mod helper;").is_empty());
    assert!(lines("#[cfg(all(test, unix))] mod helper;").is_empty());
}

#[test]
fn a_file_from_outside_src_is_found() {
    for line in [
        r#"#[path = "../../../solutions/rpc/src/server.rs"] pub mod server;"#,
        r#"#[cfg_attr(all(), path = "../referee.rs")] mod referee;"#,
        r#"#[path = "../../other/src"] mod outer { mod inner; }"#,
        r#"include!("../../rpc/src/server.rs");"#,
        r#"fn f() { let a = 1; panic!("{}", include_str!("../Cargo.toml")) }"#,
        r#"const KEY: &[u8] = include_bytes ! [r"/seed.key"];"#,
        r#"const A: &str = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../README.md"));"#,
        r#"macro_rules! m { ($a:ident) => { mod $a; } } include!("../a.rs");"#,
    ] {
        let source = format!("// é\r\n{line}\nfn g() {{}}");
        assert_eq!(lines_that_break(Rule::OutsideFile, &source), [2], "{line}");
    }
}

#[test]
fn a_path_that_we_cannot_follow_is_found() {
    for line in [
        r#"include!(concat!("../..", "/referee.rs"));"#,
        r#"include!("\x2e\x2e/referee.rs");"#,
        r#"macro_rules! m { ($a:literal) => { #[path = $a] mod a; } }"#,
    ] {
        assert_eq!(lines_that_break(Rule::ComputedPath, line), [1], "{line}");
    }
}

#[test]
fn files_in_src_and_the_readme_are_allowed() {
    for source in [
        r#"#![doc = include_str!("../README.md")]"#,
        r#"#![doc = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/README.md"))]"#,
        r#"#[path = "../src/other.rs"] mod other; const A: &str = include_str!("table.txt");"#,
        r#"mod inner { #[path = "../../other.rs"] mod other; }"#,
        r#"// #[path = "../../referee.rs"] mod referee;"#,
        r#"#[cfg(test)] mod tests { const A: &str = include_str!("../tests/data.txt"); }"#,
        r#"fn f(include: u8) { if include != 0 { println!("{path}", path = "../a"); } } mod a;"#,
        "macro_rules! m { ($a:ident) => { mod $a {} } }",
    ] {
        for rule in [Rule::OutsideFile, Rule::ComputedPath] {
            assert!(lines_that_break(rule, source).is_empty(), "{source}");
        }
    }
}
