//! Finds the learner's current stage, for the first screen and the waiting page.
//!
//! This crate has no JSON or TOML parser, so we search the files as text. That's good enough
//! because the result is only displayed. The other tools parse the same files properly, and report
//! any damage.

use std::fs;
use std::path::Path;

/// A stage and its chapter.
#[derive(Debug, PartialEq, Eq)]
pub struct Position {
    pub lab: String,
    pub stage: u32,
    /// The chapter's path relative to `book/src`, without the extension, such as `lock/1-table`.
    pub page: String,
}

impl Position {
    /// Returns the stage that the learner last chose or tested, or else [`Position::first`].
    pub fn current(root: &Path) -> Option<Position> {
        let read_from = |file: &str| {
            let (lab, stage) =
                parse_current(&fs::read_to_string(root.join(".lab").join(file)).ok()?)?;
            Position::find(root, &lab, stage)
        };
        read_from("progress.json")
            .or_else(|| read_from("results.json"))
            .or_else(|| Position::first(root))
    }

    /// Returns the first stage of the first lab.
    pub fn first(root: &Path) -> Option<Position> {
        Position::find(root, &first_lab(root)?, 1)
    }

    /// Looks up a stage in the lab's `lab.toml`. Returns `None` if there's no such lab or stage.
    pub fn find(root: &Path, lab: &str, stage: u32) -> Option<Position> {
        let path = root.join("tests/graded").join(lab).join("lab.toml");
        let manifest = fs::read_to_string(path).ok()?;
        // The stages are listed in order, starting with 1.
        let (_, slug) = (1..)
            .zip(toml_values(&manifest, "slug"))
            .find(|(number, _)| *number == stage)?;

        // A stage that's the same on both routes only has its chapter.
        let library = fs::read(root.join("labs").join(lab).join("src/lib.rs")).unwrap_or_default();
        let is_on_whole_route = String::from_utf8_lossy(&library)
            .lines()
            .any(|line| line.trim() == "// route: whole");
        let page = Some(format!("{lab}/whole-{stage}-{slug}"))
            .filter(|page| is_on_whole_route && root.join(format!("book/src/{page}.md")).is_file())
            .unwrap_or_else(|| format!("{lab}/{stage}-{slug}"));
        Some(Position {
            lab: lab.to_string(),
            stage,
            page,
        })
    }

    /// Returns the path of the chapter's Markdown, relative to the workbook's root.
    pub fn chapter(&self) -> String {
        format!("book/src/{}.md", self.page)
    }
}

/// Returns true if the learner was on the short course when their results were last saved.
pub fn is_on_short_course(root: &Path) -> bool {
    let json = fs::read_to_string(root.join(".lab/results.json")).unwrap_or_default();
    let compact: String = json.split_whitespace().collect();
    compact.contains(r#""short":true"#)
}

/// Extracts the lab and the stage from a field such as `"current": {"lab": "lock", "stage": 2}`.
fn parse_current(json: &str) -> Option<(String, u32)> {
    let json: String = json.split_whitespace().collect();
    let (_, rest) = json.split_once(r#""current":{"#)?;
    let (current, _) = rest.split_once('}')?;
    let field = |name: &str| {
        current
            .split(',')
            .find_map(|field| field.strip_prefix(name))
    };

    let lab = field(r#""lab":"#)?.trim_matches('"');
    let is_valid_name = lab.chars().all(|c| c.is_alphanumeric() || "-_".contains(c));
    let stage = field(r#""stage":"#)?.parse().ok()?;
    is_valid_name.then(|| (lab.to_string(), stage))
}

/// Returns the unquoted value of each `key = value` line in `text`, whichever table it's in.
fn toml_values<'t>(text: &'t str, key: &str) -> impl Iterator<Item = &'t str> {
    text.lines()
        .filter_map(|line| line.split('#').next()?.split_once('='))
        .filter(move |(name, _)| name.trim() == key)
        .map(|(_, value)| value.trim().trim_matches(['"', '\'']))
}

/// Returns the name of the lab with the lowest `order` in its `lab.toml`.
fn first_lab(root: &Path) -> Option<String> {
    let dirs = fs::read_dir(root.join("tests/graded")).ok()?.flatten();
    let labs = dirs.filter_map(|dir| {
        let manifest = fs::read_to_string(dir.path().join("lab.toml")).ok()?;
        let order = toml_values(&manifest, "order").find_map(|order| order.parse().ok());
        let name = dir.file_name().into_string().ok()?;
        Some((order.unwrap_or(u32::MAX), name))
    });
    labs.min().map(|(_, name)| name)
}

#[cfg(test)]
mod tests {
    use super::parse_current;

    #[test]
    fn the_stored_stage_is_found_in_any_layout() {
        let lock = Some(("lock".to_string(), 2));
        assert_eq!(
            parse_current(
                "{\r\n  \"current\": {\r\n    \"lab\": \"lock\",\r\n    \"stage\": 2\r\n  }\r\n}"
            ),
            lock
        );
        assert_eq!(
            parse_current(r#"{"current":{"stage":2,"lab":"lock"},"labs":{}}"#),
            lock
        );
        for other in [
            r#"{"current": null, "labs": {"lab": "lock"}}"#,
            r#"{"current":{"lab":"../x","stage":1}}"#,
            "{",
        ] {
            assert_eq!(parse_current(other), None, "{other}");
        }
    }
}
