//! Rearranges the top of a lab's pages. The lab's name goes above the heading and into the browser
//! tab's title, and a stage's line of facts, such as its points and files, moves down to the tasks.

use std::path::Path;

const FIRST_TASK: &str = "\n### Task ";

/// Rearranges `text`, the contents of the page `file`. `name` and `parents` are the page's title
/// and its ancestors' in the table of contents. A page is returned unchanged unless it has a parent
/// and a `README.md` next to it, as a lab's chapters do.
pub fn rearrange(file: &Path, name: &str, parents: &[String], text: &str) -> String {
    let has_overview = file.with_file_name("README.md").is_file();
    let Some(lab) = parents.first().filter(|_| has_overview) else {
        return text.to_string();
    };

    let text = move_facts_to_tasks(&text.replace("\r\n", "\n"));
    let title = format!("{{{{#title {name} - {lab}}}}}");
    format!("{title}\n<div class=\"lab-name\">\n\n[{lab}](README.md)\n\n</div>\n\n{text}")
}

/// Moves the facts to just above the first task. They're recognized as an italic paragraph in the
/// introduction that mentions points, such as `*20 points · 25 minutes to read, …*`.
fn move_facts_to_tasks(text: &str) -> String {
    let Some((lesson, tasks)) = text.split_once(FIRST_TASK) else {
        return text.to_string();
    };

    let introduction = lesson.split("\n## ").next().unwrap_or(lesson);
    let is_facts = |paragraph: &&str| {
        paragraph.starts_with('*') && !paragraph.starts_with("**") && paragraph.contains(" points")
    };
    let Some(paragraph) = introduction.split("\n\n").map(str::trim).find(is_facts) else {
        return text.to_string();
    };

    let lesson = lesson.replacen(paragraph, "", 1);
    let facts = paragraph.trim_matches('*');
    format!(
        "{lesson}\n<div class=\"stage-facts \
         full-only\">\n\n{facts}\n\n</div>\n{FIRST_TASK}{tasks}"
    )
}
