//! Marks the text that a search must neither find nor quote, such as a hint or our solution.
//!
//! mdBook indexes every word of a page, and has no way to leave out a passage. So we put the
//! passage between two hidden brackets, `⟦` and `⟧`, which end up in the index along with it.
//! `book/theme/search.js` removes everything between them before the first search.
//!
//! A marked passage can't contain a heading, because each heading starts a new entry in the index.

/// The markers are HTML blocks, so Markdown can only follow one after a blank line.
pub(crate) const START: &str = "<div class=\"spoiler\" hidden>⟦</div>";
pub(crate) const END: &str = "<div hidden>⟧</div>";

/// The line break rules out a tag that's only mentioned in a sentence.
const SECTION_END: &str = "\n</details>";
/// Besides those that mention our solution, the summaries that start like this hide a spoiler.
const SUMMARY_PREFIXES: [&str; 3] = ["answer", "first hint", "solutions"];

/// Marks the content of each collapsed section whose summary announces a solution, a hint or an
/// answer. The section mustn't contain another one.
///
/// Call this after mdBook has expanded the page's includes, which have such sections too.
pub fn mark(page: &str) -> String {
    page.split_inclusive(SECTION_END)
        .map(|text| mark_last_section(text).unwrap_or_else(|| text.to_string()))
        .collect()
}

/// Marks the content of a recorded run's `<div>`, which the page hides or collapses as soon as it
/// has drawn the run. The run may be inside another marked passage.
pub(crate) fn mark_run(figure: &str) -> String {
    let opened = figure.replacen('>', "><span hidden>⟦</span>", 1);
    opened.replacen("</div>", "<span hidden>⟧</span></div>", 1)
}

/// Returns `None` unless `text` ends with a collapsed section that hides a spoiler.
fn mark_last_section(text: &str) -> Option<String> {
    let (head, content) = text.strip_suffix(SECTION_END)?.rsplit_once("</summary>")?;
    let (_, summary) = head.rsplit_once("<summary>")?;
    is_spoiler(summary).then(|| format!("{head}</summary>{START}{content}\n{END}</details>"))
}

fn is_spoiler(summary: &str) -> bool {
    let summary = summary.to_lowercase();
    // The space rules out "your solution".
    format!(" {summary}").contains(" our solution")
        || SUMMARY_PREFIXES
            .iter()
            .any(|prefix| summary.starts_with(prefix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_content_of_a_spoiler_is_marked() {
        let aside =
            "<details><summary>Is your solution fair?</summary>\n\nA reason.\n\n</details>\n";
        let head = "<details>\n<summary>Diff against our solution</summary>";

        let page = format!("{aside}{head}\n\nCode.\n\n</details>\n{aside}The `</details>` tag.");
        let expected = format!(
            "{aside}{head}{START}\n\nCode.\n\n{END}</details>\n{aside}The `</details>` tag."
        );
        assert_eq!(mark(&page), expected);
    }

    #[test]
    fn a_recorded_run_is_marked_inside_its_element() {
        assert_eq!(
            mark_run("<div class=\"trace\">\n<p>A</p>\n</div>\n"),
            "<div class=\"trace\"><span hidden>⟦</span>\n<p>A</p>\n<span hidden>⟧</span></div>\n"
        );
    }
}
