//! Removes the text that the book's authors marked as unsuitable for a handout.
//!
//! Marked text looks like `<!-- NAME -->text<!-- /NAME -->`. [`REFERENCE`] text needs the reference
//! solution, so it's always removed. [`DESIGN`] text and the collapsed "Our solution" sections
//! describe that solution, and only stay with `--designs`. Even then, they lose the code that their
//! `{{#solution …}}` directives show.
//!
//! If a route is assigned, the text about the other one is removed, along with the [`ROUTES`] text.

use super::pages::files_shown_by;
use super::write_text;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_pages::markdown;
use lab_pages::marks::{self, DESIGN, REFERENCE, ROUTES};
use lab_source::route::Route;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

const LEFT_OUT: &str = "*This copy of the workbook leaves out the description of our solution.*";
const CODE_LEFT_OUT: &str = "*This copy of the workbook leaves out our code.*";

/// Rewrites the pages of the handout at `dest`, and deletes the book's files that only the removed
/// text showed, such as traces and diagrams. `routes` has each of the handout's labs that has two
/// routes, with the assigned one.
pub fn remove(
    dest: &Path,
    keeps_designs: bool,
    absent_labs: &[&str],
    routes: &BTreeMap<&str, Option<Route>>,
) -> Result<(), Error> {
    let mut used_before = BTreeSet::new();
    let mut still_used = BTreeSet::new();
    for page in markdown::pages(dest, &["book/src", "labs"])? {
        let text = read_text(&page)?;
        let relative = page.strip_prefix(dest).unwrap_or(&page);
        let mut changed = without_other_routes(&text, relative, routes);
        changed = without_reference_commands(&without_marked(&changed, REFERENCE, ""));
        if !keeps_designs {
            changed = without_solution_sections(&without_marked(&changed, DESIGN, LEFT_OUT));
        }
        changed = without_solution_code(&changed);
        changed = with_absent_labs_note(&changed, absent_labs);
        if changed != text {
            write_text(&page, &changed)?;
        }

        used_before.extend(files_shown_by(relative, &text));
        still_used.extend(files_shown_by(relative, &changed));
    }

    for file in used_before.difference(&still_used) {
        if file.starts_with("book/src") && dest.join(file).is_file() {
            let file = dest.join(file);
            fs::remove_file(&file).map_err(Error::file("remove", &file))?;
        }
    }
    Ok(())
}

/// Removes what the page at `path` says about routes that students can't take. A page outside a
/// lab's directory keeps its [`ROUTES`] text as long as any lab leaves a choice.
fn without_other_routes(page: &str, path: &Path, routes: &BTreeMap<&str, Option<Route>>) -> String {
    let of_lab = routes
        .iter()
        .find(|(lab, _)| path.starts_with(Path::new("book/src").join(lab)));
    match of_lab {
        Some((_, Some(route))) => without_marked(
            &without_marked(page, ROUTES, ""),
            &route.other().to_string(),
            "",
        ),
        _ if routes.values().any(Option::is_none) => page.to_string(),
        _ => without_marked(page, ROUTES, ""),
    }
}

/// Removes the text that has the marker `name`. If it starts on its own line, `note` takes its
/// place.
fn without_marked(page: &str, name: &str, note: &str) -> String {
    let edits = marks::marked_ranges(page, name).map(|range| {
        let is_paragraph = page[..range.start].ends_with('\n');
        (range, if is_paragraph { note } else { "" })
    });
    markdown::apply_edits(page, edits)
}

fn without_solution_sections(page: &str) -> String {
    markdown::apply_edits(
        page,
        marks::solution_sections(page).map(|section| (section, LEFT_OUT)),
    )
}

fn without_solution_code(page: &str) -> String {
    markdown::apply_edits(
        page,
        marks::solution_directives(page).map(|line| (line, CODE_LEFT_OUT)),
    )
}

/// Removes lines such as `cargo run # the reference`. They're in code blocks, which can't contain
/// markers.
fn without_reference_commands(page: &str) -> String {
    let needs_reference =
        |line: &str| line.starts_with("cargo ") && line.contains(" # the reference");
    page.split_inclusive('\n')
        .filter(|line| !needs_reference(line))
        .collect()
}

/// Adds a note below the title if the page's cargo commands mention labs that students don't have.
fn with_absent_labs_note(page: &str, absent_labs: &[&str]) -> String {
    let arguments: Vec<&str> = page
        .split("cargo ")
        .skip(1)
        .filter_map(|rest| rest.split(['`', '#', '\n']).next())
        // In `new-system --with raft`, `raft` is a library and not the lab.
        .filter(|command| !command.starts_with("lab new-system"))
        .flat_map(str::split_whitespace)
        .map(|argument| argument.trim_end_matches("-lab"))
        .collect();
    let named: Vec<String> = absent_labs
        .iter()
        .filter(|lab| arguments.contains(lab))
        .map(|lab| format!("`{lab}`"))
        .collect();

    match page.split_once('\n') {
        Some((title, rest)) if !named.is_empty() && title.starts_with("# ") => format!(
            "{title}\n\n> The examples on this page use labs that aren't in this copy of the \
             workbook: {}. Use one of your labs instead.\n{rest}",
            named.join(", ")
        ),
        _ => page.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inline_block_and_unclosed_markers_remove_their_text() {
        let page = "A<!-- x --> b<!-- /x -->.\r\n\r\n<!-- x -->\r\nC\r\n<!-- /x -->\r\n\r\nD\n\n\
                    <!-- x -->\nE\n";
        assert_eq!(
            without_marked(page, "x", "Note."),
            "A.\r\n\r\nNote.\r\n\r\nD\n\nNote.\n"
        );
    }

    #[test]
    fn a_library_is_not_mistaken_for_a_lab_with_the_same_name() {
        let page = "# A\n`cargo lab new-system ../b --with raft`";
        assert_eq!(with_absent_labs_note(page, &["raft"]), page);
    }

    #[test]
    fn a_solution_section_is_recognized_by_its_summary() {
        let stays = "<details><summary>Is your solution fair?</summary>Our solution</details>";
        let page = format!("{stays}<details><summary>Our solution, too</summary>A map.</details>");
        assert_eq!(
            without_solution_sections(&page),
            format!("{stays}{LEFT_OUT}")
        );
    }

    #[test]
    fn a_solution_section_is_removed_despite_unusual_markup() {
        for section in [
            "<details class=\"answer\"><summary>Our solution</summary>A</details>",
            "<DETAILS\r\n open>\r\n<Summary>Our\r\n <b>solution</b></Summary>A</DETAILS >",
            "<details><summary>Our solution</summary><details>\
             <summary>Why</summary>A</details>B</details>",
            "<details><summary>Our solution</summary>\n\n`</details>`\n\n~~~\n</details>\n~~~\n\
             <!-- </details> -->A</details>",
        ] {
            for around in [
                "É `<details>`\n\n@\n\nEnd.",
                "<details><summary>Hint</summary>\n\n@\n\n</details>",
            ] {
                assert_eq!(
                    without_solution_sections(&around.replace('@', section)),
                    around.replace('@', LEFT_OUT)
                );
            }
        }
        assert_eq!(
            without_solution_sections("<details><summary>Our solution</summary>\n\nA"),
            LEFT_OUT
        );
    }

    #[test]
    fn a_marker_may_have_other_spaces_and_capitals() {
        assert_eq!(without_marked("A<!--X--> b<!--  /x-->.", "x", ""), "A.");
    }
}
