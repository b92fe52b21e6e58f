//! Terminal output and prompts, in color where the terminal supports it.
//!
//! Color only emphasizes what the words already say, so nothing is lost without it.

use std::io::{ErrorKind, IsTerminal, Write};
use std::sync::atomic::{AtomicBool, Ordering};

static PLAIN: AtomicBool = AtomicBool::new(false);

/// Turns off colors, keys and prompts, as if there were no terminal. This implements `--plain`.
pub fn set_plain() {
    PLAIN.store(true, Ordering::Relaxed);
}

static COLORLESS: AtomicBool = AtomicBool::new(false);

/// Turns off colors like `NO_COLOR`, but without affecting child processes.
pub fn set_colorless() {
    COLORLESS.store(true, Ordering::Relaxed);
}

/// Returns true if standard input and output are both a terminal that supports escape sequences,
/// and `--plain` is off.
pub fn interactive() -> bool {
    !PLAIN.load(Ordering::Relaxed)
        && std::env::var_os("TERM").is_none_or(|term| term != "dumb")
        && std::io::stdin().is_terminal()
        && std::io::stdout().is_terminal()
}

/// Returns true if a progress line on standard error can be overwritten by the next one.
pub fn can_redraw_errors() -> bool {
    interactive() && std::io::stderr().is_terminal()
}

fn color_allowed() -> bool {
    !PLAIN.load(Ordering::Relaxed)
        && !COLORLESS.load(Ordering::Relaxed)
        && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
        && std::env::var_os("TERM").is_none_or(|term| term != "dumb")
}

pub fn errors_in_color() -> bool {
    color_allowed() && std::io::stderr().is_terminal()
}

fn output_in_color() -> bool {
    color_allowed() && std::io::stdout().is_terminal()
}

static STDOUT_CLOSED: AtomicBool = AtomicBool::new(false);

/// Writes `text` to standard output, and flushes it.
///
/// A broken pipe, as in `cargo lab test | head`, is ignored so that the command can finish and save
/// its results. Any other error exits the process with code 3.
pub fn put(text: &str) {
    if is_stdout_closed() {
        return;
    }
    let mut out = std::io::stdout().lock();
    match out.write_all(text.as_bytes()).and_then(|()| out.flush()) {
        Ok(()) => {}
        Err(error) if error.kind() == ErrorKind::BrokenPipe => {
            STDOUT_CLOSED.store(true, Ordering::Relaxed)
        }
        Err(error) => {
            eprintln!("error: cannot write to standard output: {error}");
            std::process::exit(3);
        }
    }
}

/// Returns true once [`put`] has run into a broken pipe.
pub fn is_stdout_closed() -> bool {
    STDOUT_CLOSED.load(Ordering::Relaxed)
}

/// Asks a yes-or-no question. Only `y` or `Y` counts as yes.
pub fn confirm(question: &str) -> bool {
    ask(&format!("{question} [y/N]")) == "y"
}

/// Prints `question`, and returns the answer trimmed and in lowercase. It's empty if reading fails.
pub fn ask(question: &str) -> String {
    put(&format!("{question} "));
    let mut answer = String::new();
    match std::io::stdin().read_line(&mut answer) {
        Ok(_) => answer.trim().to_lowercase(),
        Err(_) => String::new(),
    }
}

#[derive(Clone, Copy)]
pub enum Color {
    Green,
    Red,
    Yellow,
    Dim,
    Bold,
}

/// Colors `text` if standard output supports it.
pub fn paint(color: Color, text: &str) -> String {
    paint_if(output_in_color(), color, text)
}

/// Colors `text` if standard error supports it.
pub fn paint_error(color: Color, text: &str) -> String {
    paint_if(errors_in_color(), color, text)
}

fn paint_if(enabled: bool, color: Color, text: &str) -> String {
    if !enabled {
        return text.to_string();
    }
    let code = match color {
        Color::Green => "32",
        Color::Red => "1;31",
        Color::Yellow => "33",
        Color::Dim => "2",
        Color::Bold => "1",
    };
    format!("\x1b[{code}m{text}\x1b[0m")
}

/// Escapes the control characters in untrusted text, so that a terminal shows them instead of
/// acting on them. Tabs and newlines are kept, and `\r\n` becomes `\n`.
pub fn visible(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '\n' | '\t' => escaped.push(c),
            '\r' if chars.peek() == Some(&'\n') => {}
            '\r' => escaped.push_str("\\r"),
            '\x1b' => escaped.push_str("\\x1b"),
            // Bidirectional controls can reorder the text that follows them.
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => escaped.extend(c.escape_unicode()),
            other if other.is_control() => escaped.extend(other.escape_unicode()),
            other => escaped.push(other),
        }
    }
    escaped
}

/// Formats a number with a singular or plural noun, as in `1 test` and `2 tests`.
pub fn count(number: usize, noun: &str) -> String {
    match number {
        1 => format!("1 {noun}"),
        _ => format!("{number} {noun}s"),
    }
}

/// Removes escape sequences of the form `ESC [ … letter`.
pub fn without_colors(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        if c != '\x1b' {
            plain.push(c);
        } else if chars.next() == Some('[') {
            // Parameters end at the first letter.
            let _ = chars.by_ref().find(char::is_ascii_alphabetic);
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    #[test]
    fn control_characters_are_escaped() {
        let escaped = super::visible("\x1b[2J a\tb\r\nc\rd\u{9b}31m\u{202e}\n");
        assert_eq!(escaped, "\\x1b[2J a\tb\nc\\rd\\u{9b}31m\\u{202e}\n");
        assert_eq!(super::visible("größer → kleiner"), "größer → kleiner");
    }

    #[test]
    fn escape_sequences_are_dropped_and_nothing_else() {
        let colored = "\x1b[1m\x1b[38;5;9merror\x1b[0m: [x]\n";
        assert_eq!(super::without_colors(colored), "error: [x]\n");
    }
}
