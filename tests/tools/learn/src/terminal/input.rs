//! Tells a keypress from text that was meant for the shell or the editor.
//!
//! Most terminals mark pasted text when we ask them to. For the others, we rely on timing: the
//! bytes of a paste arrive together in one *burst*, while a person types one key at a time.

use super::{CTRL_C, CTRL_Z};
use lab_core::console::{self, InputMode};
use std::io::{self, BufRead, ErrorKind};

const PASTE_START: &str = "\x1b[200~";
const PASTE_END: &str = "\x1b[201~";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Input {
    Key(u8),
    /// Pasted text, or several keys in one burst.
    Text,
}

/// Waits for the next input, or returns `None` if the terminal is gone. Set `needs_enter` if the
/// terminal only sends whole lines.
pub fn read(needs_enter: bool) -> Option<Input> {
    loop {
        if let Some(input) = interpret(&read_burst(needs_enter)?, needs_enter) {
            return Some(input);
        }
    }
}

fn read_burst(needs_enter: bool) -> Option<String> {
    let mut burst = String::new();
    loop {
        burst += &String::from_utf8_lossy(&read_available(needs_enter)?);
        // On a slow connection, a paste can arrive in pieces.
        let is_pasting = burst.rfind(PASTE_START) > burst.rfind(PASTE_END);
        if burst.contains(char::from(CTRL_C)) || !(is_pasting || console::more_input_follows()) {
            return Some(burst);
        }
    }
}

/// Waits for input. Returns no bytes if a signal interrupts the wait, and `None` if the terminal is
/// gone.
fn read_available(needs_enter: bool) -> Option<Vec<u8>> {
    let is_windows_console = cfg!(windows) && !needs_enter;
    let mut stdin = io::stdin().lock();
    match stdin.fill_buf().map(<[u8]>::to_vec) {
        Ok(bytes) if !bytes.is_empty() => {
            stdin.consume(bytes.len());
            Some(bytes)
        }
        // On Windows, the standard library reports Ctrl-Z as the end of the input, even though more
        // keys can follow.
        Ok(_) if is_windows_console => InputMode::current().is_ok().then(|| vec![CTRL_Z]),
        Err(error) if error.kind() == ErrorKind::Interrupted => Some(Vec::new()),
        _ => None,
    }
}

/// Classifies a burst as a key or as text. Returns `None` for special keys, such as arrows, and for
/// a single key that isn't ASCII.
fn interpret(burst: &str, needs_enter: bool) -> Option<Input> {
    // Ctrl-C has to work even if the end of a paste never arrives.
    if burst.contains(char::from(CTRL_C)) {
        return Some(Input::Key(CTRL_C));
    }
    if burst.contains(PASTE_START) {
        return Some(Input::Text);
    }

    let typed = without_escape_sequences(burst);
    match typed[..] {
        [] => None,
        [key] => key.is_ascii().then_some(Input::Key(key as u8)),
        [key, '\n'] | [key, '\r', '\n'] if needs_enter && key.is_ascii() => {
            Some(Input::Key(key as u8))
        }
        _ => Some(Input::Text),
    }
}

/// Removes special keys, such as an arrow (`ESC [ A` or `ESC O A`) or Alt-N (`ESC n`).
fn without_escape_sequences(burst: &str) -> Vec<char> {
    let mut typed = Vec::new();
    let mut rest = burst.chars();
    while let Some(character) = rest.next() {
        if character != '\x1b' {
            typed.push(character);
        } else if matches!(rest.find(|c| *c != '\x1b'), Some('[' | 'O')) {
            // Skip to the end of the sequence.
            let _ = rest.find(|c| c.is_ascii_alphabetic() || *c == '~');
        }
    }
    typed
}

#[cfg(test)]
mod tests {
    use super::{CTRL_C, Input, interpret};

    #[test]
    fn a_key_only_counts_if_it_comes_alone_and_was_not_pasted() {
        assert_eq!(interpret("n", false), Some(Input::Key(b'n')));
        for text in ["nn", "n\n", "git push\n", "\x1b[200~n\x1b[201~"] {
            assert_eq!(interpret(text, false), Some(Input::Text), "{text:?}");
        }
        let interrupted = interpret("\x1b[200~no end\x03", false);
        assert_eq!(interrupted, Some(Input::Key(CTRL_C)));
    }

    #[test]
    fn repeated_special_keys_are_ignored() {
        for special in ["\x1b[A", "\x1bOB", "\x1b[1;5C", "\x1b[5~", "\x1bn"] {
            let held = special.repeat(30);
            assert_eq!(interpret(&held, false), None, "{special:?}");
            assert_eq!(interpret(&(held + "l"), false), Some(Input::Key(b'l')));
        }
    }

    #[test]
    fn a_key_followed_by_enter_is_one_key_in_line_mode() {
        assert_eq!(interpret("r\r\n", true), Some(Input::Key(b'r')));
        assert_eq!(interpret("n\n", true), Some(Input::Key(b'n')));
        assert_eq!(interpret("\r\n", true), Some(Input::Key(b'\r')));
        assert_eq!(interpret("hh\r\n", true), Some(Input::Text));
    }
}
