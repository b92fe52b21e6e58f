//! Works out which `#fragment`s a link to a page can use, by computing IDs the way mdBook does.

use lab_pages::markdown::{self, Event, Tag, TagEnd};
use std::collections::BTreeSet;

/// Returns the IDs of the headings and HTML elements in a page of Markdown.
pub fn page_ids(text: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    let mut events = markdown::events(text).map(|(event, _)| event);
    while let Some(event) = events.next() {
        if let Event::Start(Tag::Heading { id, .. }) = event {
            let id = id.map_or_else(|| heading_id(&mut events), String::from);
            // A repeated heading gets the first free suffix: `again`, `again-1`, `again-2`, …
            let mut candidates =
                std::iter::once(id.clone()).chain((1..).map(|n| format!("{id}-{n}")));
            anchors.extend(candidates.find(|id| !anchors.contains(id)));
        }
    }

    let element_ids = markdown::attributes(text, &["id", "name"]);
    anchors.extend(element_ids.into_iter().map(|(_, id)| id));
    anchors
}

/// Consumes the events of one heading, and returns its ID: the text in lowercase, with `-` for
/// whitespace, and without any punctuation except `_` and `-`.
fn heading_id<'t>(heading: impl Iterator<Item = Event<'t>>) -> String {
    let mut text = String::new();
    for event in heading.take_while(|event| !matches!(event, Event::End(TagEnd::Heading(_)))) {
        if let Event::Text(part) | Event::Code(part) = event {
            text.push_str(&part);
        }
    }

    let id = text.trim().to_lowercase().replace(char::is_whitespace, "-");
    id.replace(|c: char| !c.is_alphanumeric() && !"_-".contains(c), "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headings_become_ids_as_in_mdbook() {
        let page = "# D1: `DEL` without a question?\n## Again\n## Again\n### [A link](x.md) \
            here\n## Own {#mine}\n```\n# not this\n```\n<a id=\"spot\"></a>";
        let anchors = page_ids(page);
        for id in [
            "d1-del-without-a-question",
            "again",
            "again-1",
            "a-link-here",
            "mine",
            "spot",
        ] {
            assert!(anchors.contains(id), "{id} in {anchors:?}");
        }
        assert!(!anchors.contains("not-this"));
    }
}
