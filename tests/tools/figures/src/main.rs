//! The preprocessor that a plain `mdbook build` runs. It reads `[context, book]` as JSON from
//! stdin, and writes the modified book to stdout.
//!
//! `book.toml` runs it twice: before mdBook expands the includes, and afterward with the argument
//! `spoilers`.

use lab_figures::short::Course;
use lab_figures::{opening, spoilers};
use serde::Deserialize;
use serde_json::Value;
use std::error::Error;
use std::io;
use std::path::Path;
use std::process::ExitCode;

fn main() -> ExitCode {
    // mdBook first calls us with `supports RENDERER`. We support them all, because any page can
    // contain HTML.
    if has_argument("supports") {
        return ExitCode::SUCCESS;
    }

    match preprocess() {
        Ok(()) => ExitCode::SUCCESS,
        Err(err) => {
            eprintln!("lab-figures: {err}");
            ExitCode::FAILURE
        }
    }
}

fn has_argument(word: &str) -> bool {
    std::env::args().skip(1).any(|argument| argument == word)
}

fn preprocess() -> Result<(), Box<dyn Error>> {
    let (context, mut book): (Value, Value) = serde_json::from_reader(io::stdin().lock())?;
    let root = context["root"]
        .as_str()
        .ok_or("mdBook didn't pass the book's root directory")?;
    let source_dir = context["config"]["book"]["src"].as_str().unwrap_or("src");
    let source_dir = Path::new(root).join(source_dir);

    if has_argument("spoilers") {
        mark_spoilers(&mut book);
    } else {
        process_chapters(&mut book, &source_dir, &Course::read(&source_dir)?)?;
    }
    println!("{book}");
    Ok(())
}

/// Walks the book's JSON, and marks the spoilers of every chapter in it.
fn mark_spoilers(node: &mut Value) {
    if let Some(text) = node["content"].as_str() {
        node["content"] = spoilers::mark(text).into();
    }

    match node {
        Value::Array(items) => items.iter_mut().for_each(mark_spoilers),
        Value::Object(fields) => fields.values_mut().for_each(mark_spoilers),
        _ => {}
    }
}

/// Walks the book's JSON, and rewrites the content of every chapter in it.
fn process_chapters(node: &mut Value, source_dir: &Path, course: &Course) -> Result<(), String> {
    if let (Some(page), Some(text)) = (node["source_path"].as_str(), node["content"].as_str()) {
        let text = course.add_markup(Path::new(page), text)?;
        let file = source_dir.join(page);
        let name = node["name"].as_str().unwrap_or_default();
        let parents = Vec::deserialize(&node["parent_names"]).unwrap_or_default();
        let text = lab_figures::expand(&file, &text)?;
        node["content"] = opening::rearrange(&file, name, &parents, &text).into();
    }

    let recurse = |child| process_chapters(child, source_dir, course);
    match node {
        Value::Array(items) => items.iter_mut().try_for_each(recurse),
        Value::Object(fields) => fields.values_mut().try_for_each(recurse),
        _ => Ok(()),
    }
}
