//! Implements `{{#solution ../storage.rs 3.4 Storage::open Cell}}`, which shows items of a
//! reference solution with their bodies and comments. It drops attributes, and all but the first
//! paragraph of a doc comment.
//!
//! A search result mustn't give a solution away, and mdBook indexes everything on a page except
//! scripts and styles. That's why the code goes into a `<script type="text/plain">`.
//! `book/theme/page.js` turns it into an ordinary listing, and without JavaScript, `text.css` shows
//! the element itself. [`crate::spoilers`] takes care of the text around the code.

use crate::declaration::{self, indentation, simplify};
use crate::signature::find_functions;
use crate::source::{LEARNER_MARKER, Source};

/// A browser would take these for markup, even inside a `<script>`.
const MARKUP: [&str; 2] = ["</script", "<!--"];

/// Returns a listing of `items`, which are separated by whitespace. Each is a task's number, the
/// name of a function, type or constant, or `Type::function`.
pub fn render(Source { path, text }: &Source, items: &str) -> Result<String, String> {
    let lines: Vec<&str> = text
        .lines()
        .filter(|line| !line.trim_start().starts_with(LEARNER_MARKER))
        .collect();

    let mut code = format!("// {path}\n");
    for item in items.split_whitespace() {
        for declaration in find(&lines, item)? {
            code += "\n";
            code += &simplify(&without_indent(declaration));
        }
    }

    let lowercase = code.to_lowercase();
    if let Some(markup) = MARKUP.iter().find(|markup| lowercase.contains(*markup)) {
        return Err(format!("a listing can't contain `{markup}`"));
    }
    Ok(format!(
        "<script type=\"text/plain\" class=\"solution\">{code}</script>\n"
    ))
}

/// Returns the lines of each declaration that `item` stands for. Only a task can have several.
fn find<'l>(lines: &'l [&'l str], item: &str) -> Result<Vec<&'l [&'l str]>, String> {
    let (owner, name) = match item.split_once("::") {
        Some((owner, name)) => (Some(owner), name),
        None => (None, item),
    };
    let mut heads = find_functions(lines, name);
    heads.retain(|head| owner.is_none_or(|owner| ends_in_impl(&lines[..*head], owner)));

    let is_task = name.starts_with(|c: char| c.is_ascii_digit());
    if heads.is_empty() {
        return Ok(vec![declaration::find(lines, "", item)?]);
    }
    if heads.len() > 1 && !is_task {
        return Err(format!(
            "the file has several functions called `{name}`, so write `Type::{name}`"
        ));
    }
    heads
        .into_iter()
        .map(|head| declaration::around(lines, head).ok_or(format!("`{item}` never ends")))
        .collect()
}

/// Returns true if `lines` end inside an `impl` block whose first line names `owner`.
fn ends_in_impl(lines: &[&str], owner: &str) -> bool {
    let is_boundary = |line: &&&str| line.starts_with("impl") || **line == "}";
    lines.iter().rfind(is_boundary).is_some_and(|line| {
        line.split(|c: char| !c.is_alphanumeric() && c != '_')
            .any(|word| word == owner)
    })
}

fn without_indent<'l>(declaration: &[&'l str]) -> Vec<&'l str> {
    let indent = indentation(declaration[0]);
    declaration
        .iter()
        .map(|line| line.trim_prefix(indent))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOURCE: &str = r#"
/// A row.
#[derive(Clone)]
pub struct Row {
    // lab: yours begin
    value: u8,
    // lab: yours end
    // lab: starter // Add your state.
}

impl Row {
    fn new() -> Row {
        Row { value: 0 }
    }
}

impl<K> Table<K> {
    fn new() -> Self {
        Table("</SCRIPT>")
    }

    /// **Task 1.1**: adds a [`Row`].
    ///
    /// The rest of the contract.
    pub fn add(
        &mut self,
    ) -> bool {
        // The reason for this check takes up more columns than a listing in the book has.
        if self.is_full() {
            return false;
        }

        true
    }
}
"#;

    fn render_items(items: &str) -> Result<String, String> {
        let source = Source {
            path: "solutions/a/src/lib.rs".into(),
            text: SOURCE.replace('\n', "\r\n"),
        };
        render(&source, items)
    }

    #[test]
    fn items_are_shown_whole_with_their_comments_and_without_markers() {
        let expected = r#"<script type="text/plain" class="solution">// solutions/a/src/lib.rs

/// Task 1.1: adds a `Row`.
pub fn add(
    &mut self,
) -> bool {
    // The reason for this check takes up more columns than a listing in the
    // book has.
    if self.is_full() {
        return false;
    }

    true
}

/// A row.
pub struct Row {
    value: u8,
}

fn new() -> Row {
    Row { value: 0 }
}
</script>
"#;
        assert_eq!(render_items("1.1 Row Row::new").unwrap(), expected);
        assert_eq!(render_items("add"), render_items("1.1"));
    }

    #[test]
    fn an_item_that_cannot_be_shown_is_an_error_that_says_why() {
        for (item, reason) in [
            ("1.2", "doesn't declare `1.2`"),
            ("Row::add", "doesn't declare `Row::add`"),
            ("new", "write `Type::new`"),
            ("Table::new", "can't contain `</script`"),
        ] {
            let error = render_items(item).unwrap_err();
            assert!(error.contains(reason), "{error}");
        }
    }
}
