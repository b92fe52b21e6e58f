//! Speaks mdBook's protocol for preprocessors: `[context, book]` on the standard input, and the book on the standard output.

use lab_figures::opening;
use lab_figures::short::Course;
use serde::Deserialize;
use serde_json::Value;
use std::error::Error;
use std::io;
use std::path::Path;
use std::process::ExitCode;

fn main() -> ExitCode {
    // `supports RENDERER`: the lists are HTML, which every renderer gets in a page.
    if std::env::args().nth(1).is_some() {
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

fn preprocess() -> Result<(), Box<dyn Error>> {
    let (context, mut book): (Value, Value) = serde_json::from_reader(io::stdin().lock())?;
    let root = context["root"]
        .as_str()
        .ok_or("mdBook didn't pass the book's root directory")?;
    let source_dir = context["config"]["book"]["src"].as_str().unwrap_or("src");
    let source_dir = Path::new(root).join(source_dir);

    process_chapters(&mut book, &source_dir, &Course::read(&source_dir)?)?;
    println!("{book}");
    Ok(())
}

/// Fills each chapter at any depth.
fn process_chapters(node: &mut Value, source_dir: &Path, course: &Course) -> Result<(), String> {
    if let (Some(page), Some(text)) = (node["source_path"].as_str(), node["content"].as_str()) {
        let text = course.marked(Path::new(page), text)?;
        let file = source_dir.join(page);
        let name = node["name"].as_str().unwrap_or_default();
        let parents = Vec::deserialize(&node["parent_names"]).unwrap_or_default();
        let text = lab_figures::filled(&file, &text)?;
        node["content"] = opening::arranged(&file, name, &parents, &text).into();
    }

    let recurse = |child| process_chapters(child, source_dir, course);
    match node {
        Value::Array(items) => items.iter_mut().try_for_each(recurse),
        Value::Object(fields) => fields.values_mut().try_for_each(recurse),
        _ => Ok(()),
    }
}
