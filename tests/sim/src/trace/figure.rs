//! Renders a trace as an HTML list for the book.

use std::fmt::Write as _;

use super::narrate::field_name;
use super::{Narrator, Trace, clock_text, value_text};

/// Renders the trace's title, events and violation, for a page to `{{#include}}`. The HTML has no
/// blank lines, which would end the block in Markdown. `name` is the trace's path under
/// `book/src/assets/traces` without its extension, such as `lock/d1-bug`.
///
/// With JavaScript, the player takes its captions from this list. Without it, as in a plain mdBook
/// build or in print, readers see the list itself.
pub fn figure(trace: &Trace, name: &str) -> String {
    let mut out = String::new();
    let mut narrator = Narrator::new(trace);
    let mut line = |text: String| writeln!(out, "{text}").expect("a String takes every write");

    line(format!(
        r#"<div class="trace" data-trace="{}">"#,
        escape(name)
    ));
    line(format!(
        r#"<p class="trace-title"><strong>{}</strong></p>"#,
        escape(&trace.title)
    ));

    line(r#"<ol class="trace-events">"#.to_owned());
    for event in &trace.events {
        let (sentence, changes) = narrator.tell(event);
        let changes: Vec<_> = changes
            .iter()
            .map(|change| {
                format!(
                    "{} = {}",
                    field_name(&change.field),
                    value_text(&change.now)
                )
            })
            .collect();
        let changes = if changes.is_empty() {
            String::new()
        } else {
            format!(
                r#" <span class="trace-change">[{}]</span>"#,
                escape(&changes.join("; "))
            )
        };
        let time = clock_text(event.t);
        let sentence = escape(&sentence);
        line(format!(
            "<li><span class=\"trace-time\">{time}:</span> <span \
             class=\"trace-text\">{sentence}</span>{changes}</li>"
        ));
    }
    line("</ol>".to_owned());

    if let Some(violation) = &trace.violation {
        line(format!(
            r#"<p class="trace-violation"><strong>{} is broken at {}:</strong> {}</p>"#,
            escape(&violation.invariant),
            clock_text(violation.t),
            escape_with_code(&violation.message)
        ));
    }
    line("</div>".to_owned());
    out
}

/// Escapes a checker's message, and turns the names that it quotes in backticks into `<code>`.
fn escape_with_code(message: &str) -> String {
    escape(message)
        .split('`')
        .enumerate()
        .map(|(index, part)| {
            if index.is_multiple_of(2) {
                part.to_owned()
            } else {
                format!("<code>{part}</code>")
            }
        })
        .collect()
}

/// Escapes `text` for HTML, and turns line breaks into spaces. `{` is escaped too, because mdBook
/// looks for `{{#include}}` in included text as well.
pub fn escape(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for ch in text.chars() {
        match ch {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '{' => out.push_str("&#123;"),
            '\n' | '\r' => out.push(' '),
            _ => out.push(ch),
        }
    }
    out
}
