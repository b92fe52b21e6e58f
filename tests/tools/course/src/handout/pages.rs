//! Adapts the pages of a handout, so that every included file exists and no link leads to a missing page.

use super::packages::join_normalized;
use super::{bench, read_text, without_diff, write_text};
use lab::error::Error;
use lab_core::workbook::trace_of;
use lab_pages::markdown::{self, includes};
use std::fs;
use std::path::{Path, PathBuf};

/// Adapts the pages of the copy at `to`, which come from the workbook at `from`.
pub fn adapt(from: &Path, to: &Path) -> Result<(), Error> {
    let pages = markdown::pages(to, &["book/src", "labs", "tests"])?;
    // Included files are copied first, because another page may link to one of them.
    let mut open = pages.clone();
    while let Some(page) = open.pop() {
        let inside = page.strip_prefix(to).unwrap_or(&page);
        for shown in files_used_by(inside, &read_text(&page)?) {
            let (source, target) = (from.join(&shown), to.join(&shown));
            let is_hidden = shown.starts_with("solutions");
            if is_hidden || target.exists() || !source.is_file() {
                continue;
            }
            let dir = target.parent().unwrap_or(to);
            fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
            write_text(&target, &without_diff(&read_text(&source)?))?;
            open.push(target);
        }
    }
    for page in pages {
        let text = read_text(&page)?;
        let dir = page.parent().unwrap_or(to);
        let has_line = |path: &str, line| {
            let included = fs::read_to_string(dir.join(path));
            included.is_ok_and(|text| text.lines().count() >= line)
        };
        let changed = without_empty_folds(&text, &has_line);
        let changed = without_dead_links(&changed, &|target| dir.join(target).exists());
        if changed != text {
            write_text(&page, &changed)?;
        }
    }
    Ok(())
}

/// The files of the workbook that a page includes, the traces that it plays, and the measurements that it runs.
pub fn files_used_by(page: &Path, text: &str) -> Vec<PathBuf> {
    let dir = page.parent().unwrap_or(page);
    let included = includes(text).into_iter().map(|one| {
        let path = one.split(':').next().unwrap_or(one);
        let file = join_normalized(dir, path);
        trace_of(&file).unwrap_or(file)
    });
    let traces = Path::new("book/src/assets/traces");
    let played = markdown::attributes(text, &["data-trace"]).into_iter();
    let played = played.map(|(_, name)| traces.join(format!("{name}.json")));
    let measured = [("--example ", "examples"), ("--bench ", "benches")].map(|(option, dir)| {
        let is_end = |c: char| c == '`' || c.is_whitespace();
        let names = text.split(option).skip(1);
        let names = names.filter_map(move |rest| rest.split(is_end).next());
        names.map(move |name| Path::new(bench::TABLES_PACKAGE).join(format!("{dir}/{name}.rs")))
    });
    let measured = measured.into_iter().flatten();
    included.chain(played).chain(measured).collect()
}

/// Removes each `<details>` element that includes missing lines, such as a bug's diff.
fn without_empty_folds(text: &str, has_line: &dyn Fn(&str, usize) -> bool) -> String {
    let shows_nothing = |include: &str| {
        let mut parts = include.split(':');
        let path = parts.next().unwrap_or_default();
        let first = parts.next().and_then(|line| line.parse().ok());
        first.is_some_and(|line| !has_line(path, line))
    };
    let mut folds = markdown::folds(text);
    folds.retain(|fold| includes(&text[fold.clone()]).into_iter().any(shows_nothing));
    for fold in &mut folds {
        fold.end = text.len() - text[fold.end..].trim_start_matches('\n').len();
    }
    markdown::replaced(text, folds.into_iter().map(|fold| (fold, "")))
}

/// Turns each link to a missing page into plain text, and each directive with a missing file into a note.
fn without_dead_links(text: &str, is_there: &dyn Fn(&str) -> bool) -> String {
    let leads_nowhere = |target: &str| {
        let path = target.split('#').next().unwrap_or(target);
        path.ends_with(".md") && !path.contains("://") && !is_there(path)
    };
    let mut links = markdown::links(text);
    links.retain(|link| leads_nowhere(&link.target));
    let words = links.into_iter().map(|it| (it.place, &text[it.words]));
    let directives = lab::fences::lines(text)
        .filter(|(_, line)| markdown::directive_file(line).is_some_and(|it| !is_there(it)))
        .map(|(line, _)| (line, "*This copy of the workbook leaves out this part.*\n"));
    markdown::replaced(text, words.chain(directives))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_to_a_missing_page_becomes_its_words() {
        let text =
            "[one](a.md), [the `x[1]` of\ntwo](../b.md#two) and [three](https://c.org/d.md).";
        assert_eq!(
            without_dead_links(text, &|path| path == "a.md"),
            "[one](a.md), the `x[1]` of\ntwo and [three](https://c.org/d.md)."
        );
    }

    #[test]
    fn a_fold_of_missing_lines_goes() {
        let text = "{{#include a.md:1:7}}\n\n<details>Lines\n\n{{#include a.md:8:}}\n\n</details>\n\n<details>More</details>\n";
        assert_eq!(
            without_empty_folds(text, &|_, line| line <= 7),
            "{{#include a.md:1:7}}\n\n<details>More</details>\n"
        );
        assert_eq!(without_empty_folds(text, &|_, _| true), text);
    }

    #[test]
    fn a_page_names_what_it_shows() {
        let text = "{{#include ../a/b.rs:part}}\n<figure data-trace=\"lock/hello\">";
        assert_eq!(
            files_used_by(Path::new("book/src/page.md"), text),
            ["book/a/b.rs", "book/src/assets/traces/lock/hello.json"].map(PathBuf::from)
        );
    }

    #[test]
    fn links_of_every_form_and_directives_need_their_file() {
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
