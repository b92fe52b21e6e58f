//! Which scripts belong to a job: those that its steps name, and those that these scripts name outside of comments.

use super::Texts;
use lab_jobs::table::Job;
use std::collections::BTreeSet;

/// The shell and browser scripts. A tool finds its `*.config.mjs` by itself.
pub fn all(texts: &Texts) -> impl Iterator<Item = &String> {
    let is_script = |path: &&String| path.ends_with(".sh") || path.ends_with(".mjs");
    texts
        .keys()
        .filter(is_script)
        .filter(|path| !path.ends_with(".config.mjs"))
}

/// The paths of the job's scripts.
pub fn of<'t>(texts: &'t Texts, job: &Job) -> BTreeSet<&'t String> {
    let mut found = BTreeSet::new();
    let mut open = vec![("", job.run.join(" "))];
    while let Some((caller, text)) = open.pop() {
        let words = text.split(|c: char| !c.is_alphanumeric() && !"$/._-".contains(c));
        for path in words.filter_map(|word| named(texts, caller, word)) {
            if found.insert(path) {
                open.push((path, code(path, &texts[path])));
            }
        }
    }
    found
}

/// The script that a word such as `$browser/live.mjs` names. If several paths end with the word, the caller's neighbour counts.
fn named<'t>(texts: &'t Texts, caller: &str, word: &str) -> Option<&'t String> {
    if !word.ends_with(".sh") && !word.ends_with(".mjs") {
        return None;
    }
    let parts = word
        .split('/')
        .filter(|part| !part.contains('$') && !["", ".", ".."].contains(part));
    let end: String = parts.map(|part| format!("/{part}")).collect();
    // The word can also begin with the folder of a clone.
    let fits = |path: String| !end.is_empty() && (path.ends_with(&end) || end.ends_with(&path));
    let found = all(texts).filter(|path| fits(format!("/{path}")));
    let shared = |path: &str| {
        path.split('/')
            .zip(caller.split('/'))
            .take_while(|(a, b)| a == b)
            .count()
    };
    found.max_by_key(|path| (shared(path), usize::MAX - path.len()))
}

/// The text without comments.
fn code(path: &str, text: &str) -> String {
    let marks: &[&str] = match path.ends_with(".mjs") {
        true => &[" // ", " /*", " * "],
        false => &[" # "],
    };
    let without_comment = |line: &str| {
        let spaced = format!(" {line}");
        let comment = marks.iter().filter_map(|mark| spaced.find(mark)).min();
        format!("{}\n", &line[..comment.unwrap_or(line.len())])
    };
    text.lines().map(without_comment).collect()
}
