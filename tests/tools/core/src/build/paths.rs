//! Rewrites the compiler's paths into the ones that a learner knows.
//!
//! A lab's own files already have them (see [`super::workspace`]), but the compiler gives the full
//! path of a file in another crate, such as `node`. On Windows it also mixes both kinds of separator.

use crate::hunt;
use std::path::Path;

/// Makes every path in `text` relative to the workbook's `root`. Other backslashes are left alone,
/// because the compiler's output also quotes code.
pub fn tidy(text: &str, root: &Path) -> String {
    text.replace(&root.join("").display().to_string(), "")
        .split_inclusive(char::is_whitespace)
        .map(|word| {
            if word.contains(".rs:") {
                word.replace('\\', "/")
            } else {
                word.to_string()
            }
        })
        .collect()
}

/// Shortens the location that `dbg!` prints before a value, from
/// `[labs/rpc/src/server.rs:33:9]` to `[server.rs:33]`. Returns `None` if the line doesn't
/// have one.
pub fn with_short_dbg(line: &str) -> Option<String> {
    let (before, after) = line.split_once(".rs:")?;
    let (prefix, path) = before.rsplit_once('[')?;
    let (position, value) = after.split_once(']')?;
    let (row, column) = position.split_once(':')?;
    let (_, name) = path.rsplit_once(['/', '\\'])?;

    let is_position = row.parse::<u32>().is_ok() && column.parse::<u32>().is_ok();
    is_position.then(|| format!("{prefix}[{name}.rs:{row}]{value}"))
}

/// Returns `location` relative to the workbook's root, or `None` if it isn't in one of the files
/// that a learner edits in `lab`.
pub fn in_lab(location: &str, lab: &str) -> Option<String> {
    let location = location.replace('\\', "/");
    let start = [
        ("labs", "src/"),
        ("labs", "tests/mine"),
        (hunt::CODE, "src/"),
    ]
    .iter()
    .find_map(|(dir, part)| location.rfind(&format!("{dir}/{lab}/{part}")))?;
    Some(location[start..].to_string())
}

#[cfg(test)]
mod tests {
    use super::{tidy, with_short_dbg};
    use std::path::Path;

    #[test]
    fn paths_are_relative_to_the_workbook() {
        let root = Path::new("my").join("work book");
        let node = root.join("labs/node/src/ctx.rs");
        let text = format!(
            "  --> labs/lock/src\\lib.rs:1:2\n ::: {}:3\n",
            node.display()
        );
        let tidied = "  --> labs/lock/src/lib.rs:1:2\n ::: labs/node/src/ctx.rs:3\n";
        assert_eq!(tidy(&text, &root), tidied);
    }

    #[test]
    fn only_the_location_of_a_dbg_is_shortened() {
        let line = "1 ms  A prints: [labs/rpc/src/a.rs:33:9] b[0] = [1]";
        let short = "1 ms  A prints: [a.rs:33] b[0] = [1]";
        assert_eq!(with_short_dbg(line).unwrap(), short);
        assert_eq!(with_short_dbg(&line.replace('/', "\\")).unwrap(), short);
        for other in [short, "[src/a.rs: one: two]", "[1] src/a.rs:3:4 x[2]"] {
            assert_eq!(with_short_dbg(other), None, "{other}");
        }
    }

    #[test]
    fn quoted_code_keeps_its_backslashes() {
        let text = r#"labs/rpc/src\a.rs:3 print!("\n")"#;
        assert_eq!(
            tidy(text, Path::new("/work")),
            r#"labs/rpc/src/a.rs:3 print!("\n")"#
        );
    }
}
