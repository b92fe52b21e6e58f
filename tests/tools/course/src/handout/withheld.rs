//! Removes the marked text from the pages of a handout. The book's page "Writing a lab" describes the markers for authors.

use super::pages::shown;
use super::{put, read};
use lab::error::Error;
use lab_core::workbook::checksums;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// The marker of text that describes a reference solution.
const DESIGN: &str = "design";
/// The marker of text that is useful only with a reference solution, such as a command that runs it.
const REFERENCE: &str = "reference";

const LEFT_OUT: &str = "*This copy of the workbook leaves out the description of our solution.*";

/// Rewrites the pages of the handout at `to`, which lacks the labs `absent`. A trace or a drawing goes with the last text that
/// shows it.
pub fn remove(to: &Path, keeps_designs: bool, absent: &[&str]) -> Result<(), Error> {
    let mut pages = checksums::files_below(&["book/src", "labs"].map(|place| to.join(place)))?;
    pages.retain(|page| page.extension().is_some_and(|ending| ending == "md"));
    let (mut shown_before, mut still_shown) = (BTreeSet::new(), BTreeSet::new());
    for page in pages {
        let text = read(&page)?;
        let mut changed = without_commands(&without_marked(&text, REFERENCE, ""));
        if !keeps_designs {
            changed = without_folds(&without_marked(&changed, DESIGN, LEFT_OUT));
        }
        changed = with_note(&changed, absent);
        if changed != text {
            put(&page, &changed)?;
        }
        let inside = page.strip_prefix(to).unwrap_or(&page);
        shown_before.extend(shown(inside, &text));
        still_shown.extend(shown(inside, &changed));
    }
    for file in shown_before.difference(&still_shown) {
        let ending = file.extension().unwrap_or_default();
        if file.starts_with("book/src") && (ending == "json" || ending == "svg") {
            let file = to.join(file);
            fs::remove_file(&file).map_err(Error::file("remove", &file))?;
        }
    }
    Ok(())
}

/// Removes the text from `<!-- name -->` to `<!-- /name -->`, or else to the page's end. `note` replaces whole paragraphs.
fn without_marked(page: &str, name: &str, note: &str) -> String {
    let (begin, end) = (format!("<!-- {name} -->"), format!("<!-- /{name} -->"));
    let (mut kept, mut rest) = (String::new(), page);
    while let Some((before, marked)) = rest.split_once(&begin) {
        kept.push_str(before);
        if before.ends_with('\n') {
            kept.push_str(note);
        }
        rest = marked.split_once(&end).map_or("\n", |(_, behind)| behind);
    }
    kept + rest
}

/// Replaces each fold whose summary has the words "our solution".
fn without_folds(page: &str) -> String {
    let is_solution = |fold: &str| {
        let summary = fold.split("</summary>").next().unwrap_or_default();
        let summary = summary.to_lowercase();
        let words: Vec<&str> = summary.split(|it: char| !it.is_alphabetic()).collect();
        words.windows(2).any(|pair| pair == ["our", "solution"])
    };
    let (mut kept, mut rest) = (String::new(), page);
    while let Some((before, after)) = rest.split_once("<details>")
        && let Some((fold, behind)) = after.split_once("</details>")
    {
        kept.push_str(before);
        match is_solution(fold) {
            true => kept.push_str(LEFT_OUT),
            false => kept.push_str(&format!("<details>{fold}</details>")),
        }
        rest = behind;
    }
    kept + rest
}

/// Removes each command whose comment begins with "the reference". A code block cannot hold a marker.
fn without_commands(page: &str) -> String {
    let needs_reference =
        |line: &str| line.starts_with("cargo ") && line.contains(" # the reference");
    let lines = page.split_inclusive('\n');
    lines.filter(|line| !needs_reference(line)).collect()
}

/// Says below the title that the page's commands name a lab which students do not have.
fn with_note(page: &str, absent: &[&str]) -> String {
    let commands = page.split("cargo ").skip(1);
    let commands = commands.filter_map(|rest| rest.split(['`', '#', '\n']).next());
    // Its `--with raft` names a library, and not the lab.
    let commands = commands.filter(|it| !it.starts_with("lab new-system"));
    let words: Vec<&str> = commands.flat_map(str::split_whitespace).collect();
    let is_named = |lab: &&&str| words.iter().any(|it| it.trim_end_matches("-lab") == **lab);
    let named = absent.iter().filter(is_named);
    let named: Vec<String> = named.map(|lab| format!("`{lab}`")).collect();
    match page.split_once('\n') {
        Some((title, rest)) if !named.is_empty() && title.starts_with("# ") => format!(
            "{title}\n\n> The examples on this page name labs that this copy of the workbook does not have: {}. Use one of your \
             labs instead.\n{rest}",
            named.join(", ")
        ),
        _ => page.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_marker_takes_words_paragraphs_or_the_rest_of_the_page() {
        let page = "A<!-- x --> b<!-- /x -->.\r\n\r\n<!-- x -->\r\nC\r\n<!-- /x -->\r\n\r\nD\n\n<!-- x -->\nE\n";
        assert_eq!(
            without_marked(page, "x", "Note."),
            "A.\r\n\r\nNote.\r\n\r\nD\n\nNote.\n"
        );
    }

    #[test]
    fn a_library_is_not_taken_for_the_lab_of_its_name() {
        let page = "# A\n`cargo lab new-system ../b --with raft`";
        assert_eq!(with_note(page, &["raft"]), page);
    }

    #[test]
    fn a_fold_goes_by_its_summary() {
        let stays = "<details><summary>Is your solution fair?</summary>Our solution</details>";
        let page = format!("{stays}<details><summary>Our solution, too</summary>A map.</details>");
        assert_eq!(without_folds(&page), format!("{stays}{LEFT_OUT}"));
    }
}
