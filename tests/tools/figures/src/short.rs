//! Writes what `tests/graded/short-course.toml` says about a step into its chapter, and the list of all steps into a page.
//!
//! The result has both views of the chapter. `book/theme/short.js` shows one of them, by these classes:
//!
//! | class | in the short view |
//! |---|---|
//! | `short-only` | is shown. It is hidden everywhere else |
//! | `full-only` | is hidden. On a heading, this holds for its section |
//! | `lent`, `optional` | the heading's section is folded |
//! | `short-attempt` | asks for an obvious version. What follows is hidden until the reader goes on |
//! | `short-end` | its `data-order` has the IDs of the parts that come first |

mod body;
mod step;

use body::Body;
use std::fs;
use std::path::Path;
use step::Step;

/// The steps, from the folder of the book's pages. No handout has this file.
pub const FILE: &str = "../../tests/graded/short-course.toml";
/// The page about the course, from a chapter's folder.
const OVERVIEW: &str = "../short-course.md";
const STEPS_DIRECTIVE: &str = "{{#steps}}";
const VIEW_SWITCH: &str = "<div class=\"short-switch\"></div>";

/// The short course of a book.
pub struct Course {
    steps: Vec<Step>,
}

impl Course {
    /// Reads the course of the book whose pages are in `source`. Without [`FILE`], it has no steps.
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

    /// The text of `page`, which is a path such as `lock/1-table.md`, with its part of the course.
    pub fn marked(&self, page: &Path, text: &str) -> Result<String, String> {
        let is_this_page = |step: &Step| Path::new(&step.page) == page;
        match self.steps.iter().position(is_this_page) {
            Some(index) => self.chapter(index, text),
            None if text.contains(STEPS_DIRECTIVE) => {
                Ok(text.replace(STEPS_DIRECTIVE, &self.steps_table()))
            }
            None => Ok(text.to_string()),
        }
    }

    fn steps_table(&self) -> String {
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

    fn chapter(&self, index: usize, text: &str) -> Result<String, String> {
        let step = &self.steps[index];
        let (title, body) = text.split_once('\n').unwrap_or((text, ""));
        let body = Body::new(step, body);
        let opening = self.opening(index);
        let marked = body.render()?;
        let closing = self.closing(index, &body.order()?);
        Ok(format!("{title}\n\n{opening}\n{marked}\n{closing}"))
    }

    fn opening(&self, index: usize) -> String {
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

    /// Also tells the script the `order`, and where the buttons "previous" and "next" lead.
    fn closing(&self, index: usize, order: &[String]) -> String {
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
        let previous = url(self.steps[..index].last());
        let next = url(next) + if next.is_none() { "#the-end" } else { "" };
        let attributes = format!(
            "class=\"short-only short-end\" data-previous=\"{previous}\" data-next=\"{next}\" \
             data-order=\"{}\"",
            order.join(" ")
        );
        div(&attributes, &text)
    }
}

fn div(attributes: &str, markdown: &str) -> String {
    format!("<div {attributes}>\n\n{markdown}\n\n</div>\n")
}

#[cfg(test)]
mod tests;
