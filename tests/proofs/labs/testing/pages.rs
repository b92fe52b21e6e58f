//! The histories and the model in the lab's chapters mean what the chapters say.

use crate::support::drawing::parse;
use crate::support::referee::{ALL, wrong_calls};

const PAGES: [&str; 3] = [
    include_str!("../../../../book/src/testing/1-checker.md"),
    include_str!("../../../../book/src/testing/2-workload.md"),
    include_str!("../../../../book/src/testing/3-blind-spots.md"),
];

fn between<'t>(text: &'t str, before: &str, after: &str) -> &'t str {
    let (_, rest) = text.split_once(before).unwrap_or_else(|| panic!("no `{before}` in {text}"));
    rest.split_once(after).unwrap().0
}

#[test]
fn each_history_breaks_the_promises_that_its_comment_names() {
    let parts = PAGES.iter().flat_map(|page| page.split("<lab-history labels>").skip(1));
    let parts = Vec::from_iter(parts);
    assert!(!parts.is_empty());
    for part in parts {
        let drawing = between(part, "```text\n", "```");
        let history = parse(drawing);
        let broken = ALL.iter().filter(|promise| !wrong_calls(&history, &[**promise]).is_empty());
        let broken = Vec::from_iter(broken.map(|promise| format!("{promise:?}")));
        let verdict = if broken.is_empty() { "nothing".to_string() } else { broken.join(", ") };
        assert_eq!(verdict, between(part, "<!-- breaks: ", " -->"), "\n{drawing}");
    }
}

#[test]
fn the_model_on_the_last_page_is_the_one_that_we_compile() {
    let page = include_str!("../../../../book/src/testing/at-work.md");
    let squeezed = |code: &str| String::from_iter(code.split_whitespace());
    let (_, section) = page.split_once("## When a model is shorter").unwrap();
    let listing = squeezed(between(section, "```rust,ignore\n", "```"));
    assert!(squeezed(include_str!("model.rs")).contains(&listing));
}
