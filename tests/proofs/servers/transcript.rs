//! What was sent to a real server, and what it answered: recorded by `tests/exercises/real`, replayed to ours by its own tests. Both include
//! this file.
//!
//! ```text
//! == name             a new, empty server, and a connection to it
//! > get a\r\n         sent
//! < END\r\n           answered
//! ~ 2                 two seconds pass
//! ```
//!
//! Other lines are for people. A file `differences.md` of the same form has the answers that ours gives instead, each below its
//! reason.

use std::collections::BTreeMap;

/// One line of the file that means something.
#[derive(Clone, Copy, Debug)]
pub enum Step<'a> {
    /// `== name`
    Begin(&'a str),
    /// `~ seconds`
    Pass(u32),
    /// `> bytes`
    Send(&'a str),
    /// `< bytes`
    Answer(&'a str),
    /// Anything else.
    Text,
}

/// The steps of a file, line by line.
pub fn steps(text: &str) -> impl Iterator<Item = Step<'_>> {
    text.lines().map(|line| match line.split_at_checked(2) {
        Some(("==", name)) => Step::Begin(name.trim()),
        Some(("~ ", seconds)) => Step::Pass(seconds.trim().parse().expect("seconds behind ~")),
        Some(("> ", bytes)) => Step::Send(bytes),
        Some(("< ", bytes)) => Step::Answer(bytes),
        _ if line == "<" => Step::Answer(""),
        _ => Step::Text,
    })
}

/// The byte that an escape at the front of `text` stands for, and how long the escape is: `\r`, `\n`, `\t`, `\x7f`, or a sign
/// behind a `\`.
pub fn unescape(text: &str) -> (u8, usize) {
    match text.as_bytes()[1] {
        b'r' => (b'\r', 2),
        b'n' => (b'\n', 2),
        b't' => (b'\t', 2),
        b'x' => {
            let byte = u8::from_str_radix(&text[2..4], 16);
            (byte.expect("two digits behind \\x"), 4)
        }
        other => (other, 2),
    }
}

/// Records the file anew: `play` carries out each step, and answers what was sent. The new text, and the number of answers.
pub fn record<E>(
    text: &str,
    mut play: impl FnMut(Step<'_>) -> Result<String, E>,
) -> Result<(String, usize), E> {
    let (mut recorded, mut exchanges) = (String::new(), 0);
    for (line, step) in text.lines().zip(steps(text)) {
        if let Step::Answer(_) = step {
            continue;
        }
        recorded += &format!("{line}\n");
        let answer = play(step)?;
        if let Step::Send(_) = step {
            recorded += format!("< {answer}").trim_end();
            recorded += "\n";
            exchanges += 1;
        }
    }
    Ok((recorded, exchanges))
}

/// Replays a recording of at least 300 exchanges to our server, which `play` asks.
///
/// # Panics
/// If an answer is neither the recorded one nor explained in `differences`, or if one is explained that is no difference.
pub fn replay(recorded: &str, differences: &str, mut play: impl FnMut(Step<'_>) -> String) {
    let mut explained = explained(differences);
    let (mut ours, mut section, mut sent) = (String::new(), "", "");
    let (mut exchanges, mut found) = (0, Vec::new());
    for step in steps(recorded) {
        let Step::Answer(theirs) = step else {
            let answer = play(step);
            match step {
                Step::Begin(name) => section = name,
                Step::Send(text) => (ours, sent) = (answer, text),
                _ => {}
            }
            continue;
        };
        exchanges += 1;
        if ours == theirs {
            continue;
        }
        match explained.get_mut(sent) {
            Some(answers) if answers.first() == Some(&ours.as_str()) => {
                answers.remove(0);
            }
            _ => found.push(format!("{section}\n> {sent}\ntheirs: {theirs}\n< {ours}")),
        }
    }
    assert!(exchanges >= 300, "{exchanges} exchanges are recorded");
    let (count, found) = (found.len(), found.join("\n"));
    assert!(count == 0, "{count} differences without a reason:\n{found}");
    explained.retain(|_, answers| !answers.is_empty());
    assert!(
        explained.is_empty(),
        "explained, and no difference any more: {explained:#?}"
    );
}

/// The answers in `differences`, by their requests. A request that is sent twice has its answers in order.
fn explained(differences: &str) -> BTreeMap<&str, Vec<&str>> {
    let mut explained: BTreeMap<_, Vec<_>> = BTreeMap::new();
    let mut sent = "";
    for step in steps(differences) {
        match step {
            Step::Send(text) => sent = text,
            Step::Answer(text) => explained.entry(sent).or_default().push(text),
            _ => {}
        }
    }
    explained
}
