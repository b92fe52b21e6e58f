//! The top of a lab's page: it names the lab, and leaves the line with the points and the files to the tasks.

use std::path::Path;

const FIRST_TASK: &str = "\n### Task ";

/// The text of the page `file`, which the contents list as `name` below `parents`. A page outside a lab stays as it is.
pub fn arranged(file: &Path, name: &str, parents: &[String], text: &str) -> String {
    let has_overview = file.with_file_name("README.md").is_file();
    let Some(lab) = parents.first().filter(|_| has_overview) else {
        return text.to_string();
    };

    let text = move_facts_to_tasks(&text.replace("\r\n", "\n"));
    let title = format!("{{{{#title {name} - {lab}}}}}");
    format!("{title}\n<div class=\"lab-name\">\n\n[{lab}](README.md)\n\n</div>\n\n{text}")
}

/// Moves a stage's opening line, which is in italics and has the points, to its first task.
fn move_facts_to_tasks(text: &str) -> String {
    let Some((lesson, tasks)) = text.split_once(FIRST_TASK) else {
        return text.to_string();
    };

    let introduction = lesson.split("\n## ").next().unwrap_or(lesson);
    let is_facts = |paragraph: &&str| {
        paragraph.starts_with('*') && !paragraph.starts_with("**") && paragraph.contains(" points")
    };
    let Some(line) = introduction.split("\n\n").map(str::trim).find(is_facts) else {
        return text.to_string();
    };

    let lesson = lesson.replacen(line, "", 1);
    let facts = line.trim_matches('*');
    format!(
        "{lesson}\n<div class=\"stage-facts \
         full-only\">\n\n{facts}\n\n</div>\n{FIRST_TASK}{tasks}"
    )
}
