//! Coloured output, if the terminal supports it. Each colour has a word beside it, so no meaning depends on colour alone.

use std::io::{ErrorKind, IsTerminal, Write};
use std::sync::atomic::{AtomicBool, Ordering};

static PLAIN: AtomicBool = AtomicBool::new(false);

/// `--plain`: as if there were no terminal.
pub fn set_plain() {
    PLAIN.store(true, Ordering::Relaxed);
}

static COLORLESS: AtomicBool = AtomicBool::new(false);

/// As `NO_COLOR`, for this process only.
pub fn set_colorless() {
    COLORLESS.store(true, Ordering::Relaxed);
}

/// Whether standard input and output are both a terminal that supports escape sequences.
pub fn interactive() -> bool {
    !PLAIN.load(Ordering::Relaxed)
        && std::env::var_os("TERM").is_none_or(|term| term != "dumb")
        && std::io::stdin().is_terminal()
        && std::io::stdout().is_terminal()
}

/// Whether a line of progress on standard error can be replaced by the next.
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

/// Writes to standard output. If the reader has gone (`cargo lab test | head`), the command still finishes and stores its
/// results. Any other write error ends the process with exit code 3.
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

/// Whether the reader of standard output has gone.
pub fn is_stdout_closed() -> bool {
    STDOUT_CLOSED.load(Ordering::Relaxed)
}

/// Asks on the terminal; only `y` is yes.
pub fn confirm(question: &str) -> bool {
    ask(&format!("{question} [y/N]")) == "y"
}

/// Asks on the terminal. The answer is in lower case, and empty if none can be read.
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

/// `text` for standard output.
pub fn paint(color: Color, text: &str) -> String {
    paint_if(output_in_color(), color, text)
}

/// `text` for standard error.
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

/// Makes the control characters in untrusted text visible, so that a terminal does not execute them. Line ends and tabs stay.
pub fn visible(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '\n' | '\t' => escaped.push(c),
            '\r' if chars.peek() == Some(&'\n') => {}
            '\r' => escaped.push_str("\\r"),
            '\x1b' => escaped.push_str("\\x1b"),
            // Some of these turn the direction in which what follows is read.
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => escaped.extend(c.escape_unicode()),
            other if other.is_control() => escaped.extend(other.escape_unicode()),
            other => escaped.push(other),
        }
    }
    escaped
}

/// A number with its noun in the singular or plural: `1 test`, `2 tests`.
pub fn count(number: usize, noun: &str) -> String {
    match number {
        1 => format!("1 {noun}"),
        _ => format!("{number} {noun}s"),
    }
}

/// Drops escape sequences: `ESC [ … letter`.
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
    fn what_a_terminal_would_carry_out_is_shown_as_text() {
        let escaped = super::visible("\x1b[2J a\tb\r\nc\rd\u{9b}31m\u{202e}\n");
        assert_eq!(shown, "\\x1b[2J a\tb\nc\\rd\\u{9b}31m\\u{202e}\n");
        assert_eq!(super::visible("größer → kleiner"), "größer → kleiner");
    }

    #[test]
    fn escape_sequences_are_dropped_and_nothing_else() {
        let colored = "\x1b[1m\x1b[38;5;9merror\x1b[0m: [x]\n";
        assert_eq!(super::without_colors(colored), "error: [x]\n");
    }
}
