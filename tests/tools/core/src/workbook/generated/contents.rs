//! Generates the labs' entries in the book's table of contents. The other parts of that file are
//! written by hand, and stay as they are.

use super::Generated;
use crate::workbook::Workbook;
use crate::workbook::manifest::{Lab, Stage, WHOLE_INTRODUCTION};
use lab_base::error::Error;
use lab_source::route::Route;
use std::fs;

pub const FILE: &str = "book/src/SUMMARY.md";

const LABS_HEADING: &str = "# The labs\n";
/// If the file has this heading, the warm-up lab is listed under it.
const WARM_UP_HEADING: &str = "# The warm-up\n";
const WARM_UP_LAB: &str = "rpc";

/// Returns the table of contents, updated for the workbook's labs.
pub fn generate(workbook: &Workbook) -> Result<Generated, Error> {
    let read = |path: &str| fs::read_to_string(workbook.root.join(path)).ok();
    let text = with_labs(&workbook.labs, &read)?;
    Ok((FILE.to_string(), text))
}

/// Returns the table of contents, updated for `labs`. `read` takes a path relative to the
/// workbook's root, and returns that file's text.
pub fn with_labs(labs: &[Lab], read: &dyn Fn(&str) -> Option<String>) -> Result<String, Error> {
    let old = read(FILE).unwrap_or_default().replace("\r\n", "\n");
    let has_warm_up = old.contains(WARM_UP_HEADING);
    let mut warm_up = Vec::new();
    let mut others = Vec::new();
    let preface = old
        .split(WARM_UP_HEADING)
        .flat_map(|part| part.split(LABS_HEADING))
        .next()
        .unwrap_or_default();

    for lab in labs {
        let lines = if has_warm_up && lab.name == WARM_UP_LAB {
            &mut warm_up
        } else {
            &mut others
        };
        let name = &lab.name;
        let page = |file: &String| page_entry(name, file, read);

        lines.push(format!("- [{}]({name}/README.md)\n", lab.title));
        for stage in stages_in_order(labs, lab) {
            let number = stage.number();
            let title = &stage.title;
            let slug = &stage.slug;
            let link = format!("({name}/{number}-{slug}.md)");
            // A stage may already be listed before the labs, and mdBook rejects duplicates.
            if !preface.contains(&link) {
                lines.push(match &stage.difficulty {
                    Some(difficulty) => format!("  - [{title} ({difficulty})]{link}\n"),
                    None => format!("  - [{number}. {title}]{link}\n"),
                });
            }
            lines.push(stage.pages.iter().map(page).collect::<Result<_, _>>()?);
        }
        if lab.has_routes() {
            lines.push(whole_route_entries(lab, read)?);
        }
        lines.push(lab.pages.iter().map(page).collect::<Result<_, _>>()?);
    }

    let text = replace_part(&old, LABS_HEADING, &others).ok_or_else(|| {
        Error::Usage(format!(
            "{FILE} has no line `# The labs`: add it where the labs belong"
        ))
    })?;
    Ok(replace_part(&text, WARM_UP_HEADING, &warm_up).unwrap_or(text))
}

/// Returns the entries for the introduction to the lab's whole route, and for its briefs. A handout
/// that assigns the guided route doesn't have those pages.
fn whole_route_entries(lab: &Lab, read: &dyn Fn(&str) -> Option<String>) -> Result<String, Error> {
    let Ok(mut entries) = page_entry(&lab.name, WHOLE_INTRODUCTION, read) else {
        return Ok(String::new());
    };
    for stage in lab.stages.iter().filter(|stage| stage.whole.is_some()) {
        let page = Route::Whole.page(stage.number(), &stage.slug);
        entries += "  ";
        entries += &page_entry(&lab.name, &format!("{page}.md"), read)?;
    }
    Ok(entries)
}

/// Returns the entry for one of a lab's extra pages, whose title is the page's first top-level
/// heading.
fn page_entry(
    lab: &str,
    file: &str,
    read: &dyn Fn(&str) -> Option<String>,
) -> Result<String, Error> {
    let path = format!("book/src/{lab}/{file}");
    let text = read(&path).unwrap_or_default();
    match text.lines().find_map(|line| line.strip_prefix("# ")) {
        Some(title) => Ok(format!("  - [{}]({lab}/{file})\n", title.trim())),
        None => Err(Error::Usage(format!(
            "tests/graded/{lab}/lab.toml lists the page {path}, which is missing or has no title \
             (`# …`)"
        ))),
    }
}

/// Returns the stages of `lab` in the book's order. Challenges are sorted by the lab they follow.
pub fn stages_in_order<'l>(labs: &[Lab], lab: &'l Lab) -> Vec<&'l Stage> {
    let mut stages: Vec<_> = lab.stages.iter().collect();
    stages.sort_by_key(|stage| {
        let is_followed = |other: &Lab| stage.after.as_ref() == Some(&other.name);
        labs.iter().position(is_followed).unwrap_or(labs.len())
    });
    stages
}

/// Replaces the text between `heading` and the next top-level heading. Returns `None` if `heading`
/// is missing.
fn replace_part(text: &str, heading: &str, lines: &[String]) -> Option<String> {
    let (before, rest) = text.split_once(heading)?;
    let after = rest.find("\n# ").map_or("", |offset| &rest[offset..]);
    Some(format!("{before}{heading}\n{}{after}", lines.concat()))
}

/// Removes the warm-up's heading if no page is listed under it.
pub fn without_empty_warm_up(text: &str) -> String {
    text.replace(&format!("{WARM_UP_HEADING}\n\n# "), "# ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_empty_warm_up_loses_its_heading() {
        let full = "# The warm-up\n\n- [Calls](rpc/README.md)\n\n# The labs\n";
        assert_eq!(without_empty_warm_up(full), full);
        let empty = replace_part(full, WARM_UP_HEADING, &[]).unwrap();
        assert_eq!(without_empty_warm_up(&empty), LABS_HEADING);
    }
}
