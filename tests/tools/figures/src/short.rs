//! Adds the short course, in which the learner only writes a few of the tasks, to the book. Each
//! step in `tests/graded/short-course.toml` is written into its chapter, and `{{#steps}}` becomes a
//! table of all the steps.
//!
//! A chapter then contains both its full view and its short view. `book/theme/short.js` shows one
//! of them, based on these classes:
//!
//! | class | meaning in the short view |
//! |---|---|
//! | `short-only` | Shown here, and hidden in the full view. |
//! | `full-only` | Hidden. On a heading, this applies to the whole section. |
//! | `lent`, `optional` | The heading's section is collapsed. |
//! | `short-attempt` | Asks for a naive first try, and hides the rest until the reader continues. |
//! | `short-end` | Its `data-order` lists the IDs of the parts to show first. |

mod body;
mod step;

use crate::spoilers::{END, START};
use body::Body;
use std::fs;
use std::path::Path;
use step::Step;

/// The file that defines the steps, relative to the book's source directory. Handouts don't have
/// it.
pub const FILE: &str = "../../tests/graded/short-course.toml";
/// The page about the course, relative to a chapter.
const OVERVIEW: &str = "../short-course.md";
const STEPS_DIRECTIVE: &str = "{{#steps}}";
const VIEW_SWITCH: &str = "<div class=\"short-switch\"></div>";

/// The short course of a book.
pub struct Course {
    steps: Vec<Step>,
}

impl Course {
    /// Reads the course for the book whose pages are in `source`. If [`FILE`] is missing, the
    /// course has no steps.
    pub fn read(source: &Path) -> Result<Course, String> {
        let file = source.join(FILE);
        if !file.is_file() {
            return Ok(Course { steps: Vec::new() });
        }

        let steps = fs::read_to_string(&file)
            .map_err(|err| err.to_string())
            .and_then(|text| step::parse(&text, source))
            .map_err(|err| format!("{}: {err}", file.display()))?;
        Ok(Course { steps })
    }

    /// Adds the course's markup to `text`, the contents of `page`. That's a relative path such as
    /// `lock/1-table.md`.
    pub fn add_markup(&self, page: &Path, text: &str) -> Result<String, String> {
        let is_this_page = |step: &Step| Path::new(&step.page) == page;
        match self.steps.iter().position(is_this_page) {
            Some(index) => self.render_chapter(index, text),
            None if text.contains(STEPS_DIRECTIVE) => {
                Ok(text.replace(STEPS_DIRECTIVE, &self.render_steps_table()))
            }
            None => Ok(text.to_string()),
        }
    }

    fn render_steps_table(&self) -> String {
        let mut table = format!("{VIEW_SWITCH}\n<div class=\"short-steps\">\n\n");
        table += "| step | chapter | what you build | the bug you meet | minutes |\n";
        table += "|--:|---|---|---|--:|\n";
        for (number, step) in (1..).zip(&self.steps) {
            let view = &step.book;
            table += &format!(
                "| {number} | {} | {} | {} | {} |\n",
                step.link(""),
                view.builds,
                view.bug,
                view.minutes
            );
        }
        table + "\n</div>"
    }

    fn render_chapter(&self, index: usize, text: &str) -> Result<String, String> {
        let step = &self.steps[index];
        let (title, body) = text.split_once('\n').unwrap_or((text, ""));
        let body = Body::new(step, body);
        let opening = self.render_opening(index);
        let marked = body.render()?;
        let closing = self.render_closing(index, &body.order()?);
        Ok(format!("{title}\n\n{opening}\n{marked}\n{closing}"))
    }

    /// Renders the view switch, and the box that introduces the step.
    fn render_opening(&self, index: usize) -> String {
        let step = &self.steps[index];
        let number = index + 1;
        let count = self.steps.len();
        let minutes = step.book.minutes;
        let tasks = step.tasks.join(", ");
        let before = &step.book.before;
        let text = format!(
            "**Step {number} of {count}** of [the short course]({OVERVIEW}) · about {minutes} \
             minutes · your tasks: {tasks}\n\n{before}"
        );
        format!("{VIEW_SWITCH}\n{}", div("class=\"short-only\"", &text))
    }

    /// Renders the box that ends the step. Its attributes tell the script the `order` of the
    /// chapter's parts, and where the "previous" and "next" buttons lead.
    fn render_closing(&self, index: usize, order: &[String]) -> String {
        let step = &self.steps[index];
        let mut text = String::new();
        if let Some(diagram) = &step.ending {
            let experiment = &step.book.experiment;
            text += &format!(
                "**[See your code at work](../{diagram})** (`cargo lab` has to be serving this \
                 book). {experiment}\n\n"
            );
        }
        let next = self.steps.get(index + 1);
        text += &match next {
            Some(next) => format!("Next, go to step {}, {}.", index + 2, next.link("../")),
            None => format!(
                "To finish, run `cargo lab shop` and read about [the ticket shop and your next \
                 steps]({OVERVIEW}#the-end)."
            ),
        };

        let url = |step: Option<&Step>| match step {
            Some(step) => format!("../{}", step.page).replace(".md", ".html"),
            None => OVERVIEW.replace(".md", ".html"),
        };
        let previous_url = url(self.steps[..index].last());
        let next_url = url(next) + if next.is_none() { "#the-end" } else { "" };
        let attributes = format!(
            "class=\"short-only short-end\" data-previous=\"{previous_url}\" \
             data-next=\"{next_url}\" data-order=\"{}\"",
            order.join(" ")
        );
        div(&attributes, &text)
    }
}

/// Wraps `markdown` in a `<div>`. Without the blank lines, it wouldn't be rendered as Markdown.
///
/// A search leaves the text out, because the full view hides it, and it may give a bug away.
fn div(attributes: &str, markdown: &str) -> String {
    format!("<div {attributes}>{START}\n\n{markdown}\n\n{END}</div>\n")
}

#[cfg(test)]
mod tests;
