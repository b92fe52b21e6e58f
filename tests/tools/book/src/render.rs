//! Builds the book. This runs mdBook as a library, and then embeds each trace's data in the pages
//! that show it.

use std::fs;
use std::path::{Path, PathBuf};

use lab_figures::short::Course;
use lab_figures::{opening, spoilers};
use mdbook_driver::MDBook;
use mdbook_driver::config::Config;
use mdbook_driver::errors::Error;
use mdbook_html::HtmlHandlebars;
use mdbook_renderer::{RenderContext, Renderer};
use sim::internal::trace::Trace;

/// Searches `from` and its ancestors for `book/book.toml`, and returns that `book` directory.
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

/// Builds the book at `book` into `out`.
///
/// A missing trace or include doesn't keep the other pages from being built. All such problems are
/// returned together at the end, one per line.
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
                let name = page.trim_prefix(out).display();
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

/// Renders the pages, without copying their assets. Returns our preprocessor's errors, which only
/// affect single pages.
fn render_pages(book: &Path, out: &Path) -> Result<Vec<String>, Error> {
    let out = std::path::absolute(out)?;
    let mut config = Config::from_disk(book.join("book.toml"))?;
    config.update_from_env()?;
    // Stock mdBook runs these preprocessors through cargo. Turn them off, and call them directly.
    config.set("preprocessor.figures.renderers", Vec::<String>::new())?;
    config.set("preprocessor.spoilers.renderers", Vec::<String>::new())?;
    let mut driver = MDBook::load_with_config(book, config)?;

    let errors = preprocess(&mut driver)?;

    let html = HtmlHandlebars::new();
    let (mut pages, preprocessed) = driver.preprocess_book(&html)?;
    pages.for_each_chapter_mut(|page| page.content = spoilers::mark(&page.content));
    // Keep `README.md` as `README.html`, where links expect it, even if an instructor's `book.toml`
    // lets mdBook rename the page.
    pages.for_each_chapter_mut(|page| page.path = page.source_path.clone().or(page.path.take()));

    let mut config = driver.config.clone();
    // mdBook would copy every other file in the source directory, and stop at the first one that it
    // can't read, such as an editor's lock file. It skips that step if the source and the
    // destination are the same.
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

/// Does the work of the `lab-figures` preprocessor. Returns an error message for each page that it
/// had to leave unchanged.
fn preprocess(driver: &mut MDBook) -> Result<Vec<String>, Error> {
    let source = driver.source_dir();
    let course = Course::read(&source).map_err(Error::msg)?;

    let mut errors = Vec::new();
    driver.book.for_each_chapter_mut(|page| {
        let path = page.source_path.clone().unwrap_or_default();
        let marked = course.add_markup(&path, &page.content);
        let file = source.join(&path);
        match marked.and_then(|text| lab_figures::expand(&file, &text)) {
            Ok(text) => {
                page.content = opening::rearrange(&file, &page.name, &page.parent_names, &text)
            }
            Err(error) => errors.push(error),
        }
    });
    Ok(errors)
}

/// Gives each page's preview image an absolute URL, which most chat apps require. The theme can't
/// do that, because its templates don't know the site's URL.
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

/// Changes the browser's URL from `lab/` to `lab/README.html`, because the sidebar finds the
/// current page by its URL.
const HEAD_WITH_README_URL: &str = r#"<head><script>
if (location.protocol !== "file:") history.replaceState(null, "",
    location.pathname.replace(/\/(index(\.html)?)?$/, "") + "/README.html" + location.search + location.hash);
</script>"#;

/// Copies each subdirectory's `README.html` to `index.html`, so that the directory's URL shows it.
/// A directory with its own `index.md` is left alone.
fn write_index_pages(book: &Path, out: &Path) -> Result<(), String> {
    for page in find_files(out, "html")? {
        let index = page.with_file_name("index.html");
        let relative = index.trim_prefix(out);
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

/// Recursively copies everything except Markdown, hidden files and editors' temporary files.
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
                // An editor's temporary file can disappear while we're copying.
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
                Err(error) => return Err(error),
                Ok(_) => {}
            }
        }
    }
    Ok(())
}

/// Checks that every trace in the book can be read, and returns how many there are.
pub fn check_traces(book: &Path) -> Result<usize, String> {
    let traces = find_files(&book.join("src/assets/traces"), "json")?;
    for path in &traces {
        lab_figures::render_trace("", path)?;
    }
    Ok(traces.len())
}

/// Returns every file under `root` with this extension, sorted.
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

/// Inserts a trace's JSON after each tag that has a `data-trace="NAME"` attribute. Returns `None`
/// if the page has no such tag, and an error if mdBook left an include unresolved.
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

/// Returns a `<script>` element with the trace's JSON. Every `<` is escaped, so that the data can't
/// close the element.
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
    fn a_trace_name_cannot_refer_to_a_parent_directory() {
        let error = embed_traces("<div data-trace=\"../../secret\">", Path::new("nowhere"))
            .expect_err("it leaves");
        assert!(error.contains("isn't a valid trace name"), "{error}");
    }
}
