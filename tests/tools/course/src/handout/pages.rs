//! Repairs the pages of a handout (the students' copy of the workbook) that refer to files we left
//! out.
//!
//! If a page includes such a file, we copy the file after all, unless it's private or part of a
//! solution. A link to a missing page becomes plain text.

use super::packages::join_normalized;
use super::{bench, files, without_diff, write_text};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::workbook::{Workbook, trace_of};
use lab_pages::markdown::{self, includes};
use std::fs;
use std::path::{Path, PathBuf};

/// Adapts the pages of the handout at `dest`, which was copied from `workbook`.
pub fn adapt(workbook: &Workbook, dest: &Path) -> Result<(), Error> {
    let pages = markdown::pages(dest, &["book/src", "labs", "tests"])?;
    // This comes first, because another page may link to one of the copied files.
    copy_used_files(workbook, dest, pages.clone())?;
    for page in pages {
        remove_dead_references(&page, dest)?;
    }
    Ok(())
}

/// Copies the missing files that the `pending` pages use, and the files that those use in turn.
fn copy_used_files(
    workbook: &Workbook,
    dest: &Path,
    mut pending: Vec<PathBuf>,
) -> Result<(), Error> {
    while let Some(page) = pending.pop() {
        let relative = page.strip_prefix(dest).unwrap_or(&page);
        for file in files_used_by(relative, &read_text(&page)?) {
            let source = workbook.root.join(&file);
            let target = dest.join(&file);
            let is_secret = file.starts_with("solutions") || files::is_private(workbook, &file);
            if is_secret || target.exists() || !source.is_file() {
                continue;
            }

            let dir = target.parent().unwrap_or(dest);
            fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
            write_text(&target, &without_diff(&read_text(&source)?))?;
            pending.push(target);
        }
    }
    Ok(())
}

fn remove_dead_references(page: &Path, dest: &Path) -> Result<(), Error> {
    let text = read_text(page)?;
    let dir = page.parent().unwrap_or(dest);
    let has_line = |path: &str, line| {
        let included = fs::read_to_string(dir.join(path));
        included.is_ok_and(|text| text.lines().count() >= line)
    };

    let adapted = without_empty_sections(&text, &has_line);
    let adapted = without_dead_links(&adapted, &|target| dir.join(target).exists());
    if adapted != text {
        write_text(page, &adapted)?;
    }
    Ok(())
}

/// Returns the files that a page includes, the traces that it plays, and the measurements that its
/// commands run. Like `page`, they're relative to the workbook.
fn files_used_by(page: &Path, text: &str) -> Vec<PathBuf> {
    let dir = page.parent().unwrap_or(page);
    let mut files = Vec::new();
    for include in includes(text) {
        let path = include.split(':').next().unwrap_or(include);
        let file = join_normalized(dir, path);
        files.push(trace_of(&file).unwrap_or(file));
    }

    for (_, name) in markdown::attributes(text, &["data-trace"]) {
        files.push(Path::new("book/src/assets/traces").join(format!("{name}.json")));
    }

    let ends_name = |c: char| c == '`' || c.is_whitespace();
    for (option, dir) in [("--example ", "examples"), ("--bench ", "benches")] {
        for rest in text.split(option).skip(1) {
            let name = rest.split(ends_name).next().unwrap_or(rest);
            files.push(Path::new(bench::TABLES_PACKAGE).join(format!("{dir}/{name}.rs")));
        }
    }
    files
}

/// Returns the files that a page [uses](files_used_by), quotes or links to.
pub fn files_shown_by(page: &Path, text: &str) -> Vec<PathBuf> {
    let dir = page.parent().unwrap_or(page);
    let links = markdown::links(text).into_iter().map(|link| link.target);
    let attributes = markdown::attributes(text, &["href", "src"]);
    let quoted = text.lines().filter_map(markdown::directive_file);
    links
        .chain(attributes.into_iter().map(|(_, target)| target))
        .chain(quoted.map(String::from))
        .map(|target| join_normalized(dir, target.split('#').next().unwrap_or(&target)))
        .chain(files_used_by(page, text))
        .collect()
}

/// Removes each `<details>` element that includes missing lines, such as a bug's diff.
fn without_empty_sections(text: &str, has_line: &dyn Fn(&str, usize) -> bool) -> String {
    // An include has the form `PATH:FIRST_LINE:LAST_LINE`.
    let shows_nothing = |include: &str| {
        let mut parts = include.split(':');
        let path = parts.next().unwrap_or_default();
        let first = parts.next().and_then(|line| line.parse().ok());
        first.is_some_and(|line| !has_line(path, line))
    };

    let mut sections = markdown::collapsed_sections(text);
    sections.retain(|section| {
        includes(&text[section.clone()])
            .into_iter()
            .any(shows_nothing)
    });
    // Remove the blank lines after each element too.
    for section in &mut sections {
        section.end = text.len() - text[section.end..].trim_start_matches('\n').len();
    }
    markdown::apply_edits(text, sections.into_iter().map(|section| (section, "")))
}

/// Turns each link to a missing page into plain text, and each directive with a missing file into a
/// note.
fn without_dead_links(text: &str, exists: &dyn Fn(&str) -> bool) -> String {
    let is_dead = |target: &str| {
        let path = target.split('#').next().unwrap_or(target);
        path.ends_with(".md") && !path.contains("://") && !exists(path)
    };
    let mut links = markdown::links(text);
    links.retain(|link| is_dead(&link.target));
    let link_texts = links.into_iter().map(|link| (link.range, &text[link.text]));
    let directives = lab_base::fences::lines(text)
        .filter(|(_, line)| markdown::directive_file(line).is_some_and(|file| !exists(file)))
        .map(|(line, _)| (line, "*This copy of the workbook leaves out this part.*\n"));
    markdown::apply_edits(text, link_texts.chain(directives))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_to_a_missing_page_becomes_plain_text() {
        let text =
            "[one](a.md), [the `x[1]` of\ntwo](../b.md#two) and [three](https://c.org/d.md).";
        assert_eq!(
            without_dead_links(text, &|path| path == "a.md"),
            "[one](a.md), the `x[1]` of\ntwo and [three](https://c.org/d.md)."
        );
    }

    #[test]
    fn a_section_that_includes_missing_lines_is_removed() {
        let text = "{{#include a.md:1:7}}\n\n<details>Lines\n\n{{#include a.md:8:}}\n\n\
                    </details>\n\n<details>More</details>\n";
        assert_eq!(
            without_empty_sections(text, &|_, line| line <= 7),
            "{{#include a.md:1:7}}\n\n<details>More</details>\n"
        );
        assert_eq!(without_empty_sections(text, &|_, _| true), text);
    }

    #[test]
    fn includes_and_traces_count_as_used_files() {
        let text = "{{#include ../a/b.rs:part}}\n<figure data-trace=\"lock/hello\">";
        assert_eq!(
            files_used_by(Path::new("book/src/page.md"), text),
            ["book/a/b.rs", "book/src/assets/traces/lock/hello.json"].map(PathBuf::from)
        );
    }

    #[test]
    fn dead_reference_links_and_directives_are_replaced() {
        let stays = "`[a](b.md)` [c](my%20file.md)\n\n[r]: b.md\n";
        let text = format!(
            "{{{{#signature b.rs 1.1}}}}\n[*one*][r], [r], [r][] [two](<b.md> \"B\") {stays}"
        );
        assert_eq!(
            without_dead_links(&text, &|path| path == "my file.md"),
            format!("*This copy of the workbook leaves out this part.*\n*one*, r, r two {stays}")
        );
    }
}
