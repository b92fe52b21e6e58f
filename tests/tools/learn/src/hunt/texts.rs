//! The text that a hunt shows the learner: the bug report, the hints, and finally the bug's story.

use lab_base::chapter::without_markup;
use lab_base::error::Error;
use lab_base::style::{Color, paint};
use lab_core::hunt::Hunt;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::{Workbook, standing};

pub fn report(hunt: &Hunt) -> String {
    let on_call = paint(Color::Bold, "On call");
    format!("{on_call}     \"{}\"\n", hunt.report)
}

/// Returns the header line that says where the hunt's code is, and which stages it covers.
pub fn code_line(hunt: &Hunt) -> String {
    format!("  code      {} · {}\n", hunt.code_dir(), hunt.scope())
}

pub fn instructions(hunt: &Hunt) -> String {
    format!(
        "\n  Open {} in your editor. The code there has one bug. The doc comments are correct, and \
         your fix has to keep them true. Any `todo!` belongs to a later stage. Save a file to test \
         your fix.\n",
        hunt.code_dir()
    )
}

/// Records that the learner took another hint, and returns all of their hints so far. `entered` is
/// the workbook from [`Hunt::enter`].
pub fn next_hint(entered: &Workbook, hunt: &Hunt) -> Result<String, Error> {
    let name = &hunt.name;
    let stage = hunt.bug.stage;
    let mut level = 0;
    standing::warn(Progress::update(entered, |progress| {
        level = progress.stage(name, stage).hints_used.saturating_add(1);
        progress.take_hint(name, stage, level);
    })?);

    let mut text: String = (1..=level)
        .zip(&hunt.hints)
        .map(|(number, hint)| format!("  H{number}  {hint}\n"))
        .collect();
    if usize::from(level) >= hunt.hints.len() {
        text += &format!("  That was the last hint. `cargo lab solution {name}` shows the bug.\n");
    }
    Ok(text)
}

pub fn solved() -> String {
    format!("\n  {}\n", paint(Color::Green, "Solved: all tests pass."))
}

/// Returns the bug's title and story as plain text, without the story's headings.
pub fn story(hunt: &Hunt) -> String {
    let title = format!("Bug {}: {}", hunt.bug.id, hunt.bug.title);
    let mut text = format!("  {}\n", paint(Color::Bold, &title));
    let paragraphs = hunt.bug.story.split("\n\n");
    for paragraph in paragraphs.filter(|paragraph| !paragraph.starts_with('#')) {
        text += &format!("\n  {}\n", without_markup(&paragraph.replace('\n', " ")));
    }
    text
}

/// Returns the [`story`], followed by the URLs that it links to and the path of the bug's diff.
pub fn story_with_sources(workbook: &Workbook, hunt: &Hunt) -> String {
    let mut text = story(hunt);
    let links = hunt.bug.story.split("](http").skip(1);
    for (url_rest, _) in links.filter_map(|link| link.split_once(')')) {
        text += &format!("    http{url_rest}\n");
    }

    let file = workbook.display_path(&hunt.bug.file);
    text + &format!("\n  The changed lines are in {file}.\n")
}
