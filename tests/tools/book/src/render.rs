//! mdBook's build, and the data of the figures put into its pages.

use std::fs;
use std::path::{Path, PathBuf};

use lab_figures::opening;
use lab_figures::short::Course;
use mdbook_driver::MDBook;
use mdbook_driver::config::Config;
use mdbook_driver::errors::Error;
use mdbook_html::HtmlHandlebars;
use mdbook_renderer::{RenderContext, Renderer};
use sim::trace::Trace;

/// Finds the folder with `book.toml`: `book` in this folder or in one above it.
pub fn find_book(from: &Path) -> Result<PathBuf, String> {
    from.ancestors()
        .map(|dir| dir.join("book"))
        .find(|book| book.join("book.toml").is_file())
        .ok_or_else(|| {
            format!(
                "no book/book.toml in {} or above: run this inside the workbook, or use --book",
                from.display()
            )
        })
}

/// Builds the book at `book` into `out`. A page that names a trace or an include that is not there is an error, and the
/// others are built all the same.
pub fn build(book: &Path, out: &Path) -> Result<(), String> {
    let mut errors =
        render_pages(book, out).map_err(|error| format!("{}: {error:#}", book.display()))?;
    let source = book.join("src");
    copy_assets(&source, out).map_err(file_error(&source))?;

    let traces = book.join("src/assets/traces");
    for page in find_files(out, "html")? {
        let html = fs::read_to_string(&page).map_err(file_error(&page))?;
        match embed_traces(&html, &traces) {
            Ok(Some(html)) => fs::write(&page, html).map_err(file_error(&page))?,
            Ok(None) => {}
            Err(error) => {
                let name = page.strip_prefix(out).unwrap_or(&page).display();
                errors.push(format!("{name}: {error}"));
            }
        }
    }
    write_index_pages(book, out)?;

    if errors.is_empty() {
        Ok(())
    } else {
        Err(errors.join("\n"))
    }
}

fn file_error(path: &Path) -> impl FnOnce(std::io::Error) -> String {
    move |error| format!("{}: {error}", path.display())
}

/// Writes the pages, without the files beside them. Returns what is wrong with their traces.
fn render_pages(book: &Path, out: &Path) -> Result<Vec<String>, Error> {
    let out = std::path::absolute(out)?;
    let mut config = Config::from_disk(book.join("book.toml"))?;
    config.update_from_env()?;
    // The stock mdBook starts cargo for this preprocessor. Here it is a function.
    config.set("preprocessor.figures.renderers", Vec::<String>::new())?;
    let mut driver = MDBook::load_with_config(book, config)?;

    let source = driver.source_dir();
    let mut errors = Vec::new();
    let course = Course::read(&source).map_err(Error::msg)?;
    driver.book.for_each_chapter_mut(|page| {
        let path = page.source_path.clone().unwrap_or_default();
        let marked = course.marked(&path, &page.content);
        let file = source.join(&path);
        match marked.and_then(|text| lab_figures::filled(&file, &text)) {
            Ok(text) => {
                page.content = opening::arranged(&file, &page.name, &page.parent_names, &text)
            }
            Err(error) => errors.push(error),
        }
    });

    let html = HtmlHandlebars::new();
    let (mut pages, preprocessed) = driver.preprocess_book(&html)?;
    // Links to a README.md lead to README.html, also if an instructor's own book.toml lets mdBook rename the page.
    pages.for_each_chapter_mut(|page| page.path = page.source_path.clone().or(page.path.take()));

    let mut config = driver.config.clone();
    // mdBook would copy every file beside the pages and stop at the first that it cannot read, such as an editor's lock. It
    // copies nothing where source and destination are one folder.
    config.book.src.clone_from(&out);
    let mut context = RenderContext::new(&driver.root, pages, config, out);
    let titles = preprocessed.chapter_titles.take();
    context.chapter_titles.extend(titles);
    html.render(&context)?;

    let site_url = context.config.get::<String>("output.html.site-url")?;
    if let Some(site_url) = site_url.filter(|site_url| site_url.contains("://")) {
        make_previews_absolute(&context.destination, &site_url)?;
    }
    Ok(errors)
}

/// Gives the preview image its whole address, which most chat programs need. A theme's templates do not know the site's address.
fn make_previews_absolute(out: &Path, site_url: &str) -> Result<(), Error> {
    const IMAGE: &str = "property=\"og:image\" content=\"";
    let site_url = site_url.trim_end_matches('/');
    for page in find_files(out, "html").map_err(Error::msg)? {
        if let Some((before, path)) = fs::read_to_string(&page)?.split_once(IMAGE) {
            let path = path.trim_start_matches("../");
            fs::write(&page, format!("{before}{IMAGE}{site_url}/{path}"))?;
        }
    }
    Ok(())
}

/// Shows the page's own address in place of its folder's, because the sidebar finds the open page by its address.
const HEAD_WITH_README_URL: &str = r#"<head><script>
if (location.protocol !== "file:") history.replaceState(null, "",
    location.pathname.replace(/\/(index(\.html)?)?$/, "") + "/README.html" + location.search + location.hash);
</script>"#;

/// Makes each folder's README its `index.html` too, so that the folder's address shows the page.
fn write_index_pages(book: &Path, out: &Path) -> Result<(), String> {
    for page in find_files(out, "html")? {
        let index = page.with_file_name("index.html");
        let relative = index.strip_prefix(out).unwrap_or(&index);
        let source = book.join("src").join(relative).with_extension("md");
        // The book's own index is its first chapter.
        let is_taken = relative == Path::new("index.html") || source.exists();
        if page.ends_with("README.html") && !is_taken {
            fs::read_to_string(&page)
                .and_then(|html| {
                    fs::write(&index, html.replacen("<head>", HEAD_WITH_README_URL, 1))
                })
                .map_err(file_error(&index))?;
        }
    }
    Ok(())
}

/// Copies what pages show and link to: everything but the pages themselves and what editors leave beside them.
fn copy_assets(from: &Path, to: &Path) -> std::io::Result<()> {
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let path = entry.path();
        let to = to.join(entry.file_name());
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_editor_file = name.starts_with(['.', '#']) || name.ends_with('~');
        if is_editor_file || name.ends_with(".md") {
            continue;
        }

        if path.is_dir() {
            fs::create_dir_all(&to)?;
            copy_assets(&path, &to)?;
        } else if path.is_file() {
            match fs::copy(&path, to) {
                // An editor's file that was there for a moment.
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
                copied => drop(copied?),
            }
        }
    }
    Ok(())
}

/// Reads every trace of the book, and returns their number.
pub fn read_traces(book: &Path) -> Result<usize, String> {
    let traces = find_files(&book.join("src/assets/traces"), "json")?;
    for path in &traces {
        lab_figures::list("", path)?;
    }
    Ok(traces.len())
}

/// Every file below `out` with this ending.
fn find_files(root: &Path, extension: &str) -> Result<Vec<PathBuf>, String> {
    let mut found = Vec::new();
    let mut pending = vec![root.to_path_buf()];
    while let Some(dir) = pending.pop() {
        let entries = fs::read_dir(&dir).map_err(file_error(&dir))?;
        for path in entries.flatten().map(|entry| entry.path()) {
            if path.is_dir() {
                pending.push(path);
            } else if path.extension().is_some_and(|ext| ext == extension) {
                found.push(path);
            }
        }
    }
    found.sort();
    Ok(found)
}

const TRACE_ATTRIBUTE: &str = "data-trace=\"";

/// The page with each trace's JSON inside its figure; `None` if it has none.
fn embed_traces(html: &str, traces: &Path) -> Result<Option<String>, String> {
    if let Some(offset) = html.find("{{#include") {
        let line = html[offset..].lines().next().unwrap_or_default();
        return Err(format!("mdBook found no file for {line}"));
    }
    if !html.contains(TRACE_ATTRIBUTE) {
        return Ok(None);
    }

    let mut out = String::with_capacity(html.len() * 2);
    let mut rest = html;
    while let Some(offset) = rest.find(TRACE_ATTRIBUTE) {
        let after = &rest[offset + TRACE_ATTRIBUTE.len()..];
        let (name, tail) = after.split_once('"').ok_or("an unterminated data-trace")?;
        let tag_end = tail.find('>').ok_or("an unterminated figure tag")? + 1;
        out.push_str(&rest[..rest.len() - tail.len() + tag_end]);
        out.push_str(&script(&read_trace(traces, name)?));
        rest = &tail[tag_end..];
    }
    out.push_str(rest);
    Ok(Some(out))
}

fn read_trace(traces: &Path, name: &str) -> Result<Trace, String> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '/');
    if !name.chars().all(is_allowed) {
        return Err(format!(
            "{name:?} isn't a valid trace name: use only letters, digits, - and _"
        ));
    }

    let path = traces.join(name).with_extension("json");
    let text = fs::read_to_string(&path)
        .map_err(|error| format!("trace {name}: {}: {error}", path.display()))?;
    Trace::from_json(&text).map_err(|error| format!("trace {name}: {error}"))
}

/// The trace as a script's text, which no `<` can end early.
pub fn script(trace: &Trace) -> String {
    let json = trace.to_json().replace('<', "\\u003c");
    format!("<script type=\"application/json\">{json}</script>")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_without_a_figure_is_left_alone() {
        assert_eq!(embed_traces("<p>hello</p>", Path::new("nowhere")), Ok(None));
    }

    #[test]
    fn a_missing_include_is_named() {
        let error = embed_traces("<p>{{#include ../gone.rs:a}}</p>", Path::new("nowhere"))
            .expect_err("it is missing");
        assert!(error.contains("gone.rs"), "{error}");
    }

    #[test]
    fn a_name_does_not_leave_the_folder() {
        let error = embed_traces("<div data-trace=\"../../secret\">", Path::new("nowhere"))
            .expect_err("it leaves");
        assert!(error.contains("isn't a valid trace name"), "{error}");
    }
}
