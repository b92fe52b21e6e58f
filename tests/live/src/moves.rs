//! [`Move`] and [`Action`], and their text. [`crate::protocol::Run::moves`] lists the actions.

use std::fmt;
use std::str::FromStr;

/// The kind of an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verb {
    Crash,
    Restart,
    Wipe,
    Pause,
    Resume,
    Stall,
    Unstall,
    Cut,
    Heal,
    Isolate,
    Rejoin,
    Drop,
    Copy,
    Hold,
    Release,
    Fire,
    Ask,
}

/// Each verb with its word, its letter in a link, and the text of its button. Links that were shared contain the letters.
const VERBS: [(Verb, &str, char, &str); 17] = [
    (Verb::Crash, "crash", 'C', "Crash"),
    (Verb::Restart, "restart", 'R', "Restart"),
    (Verb::Wipe, "wipe", 'W', "Restart with an empty disk"),
    (Verb::Pause, "pause", 'P', "Pause"),
    (Verb::Resume, "resume", 'G', "Resume"),
    (Verb::Stall, "stall", 'S', "Stall its disk"),
    (Verb::Unstall, "unstall", 'U', "Let its disk continue"),
    (Verb::Cut, "cut", 'X', "Cut"),
    (Verb::Heal, "heal", 'H', "Heal"),
    (Verb::Isolate, "isolate", 'I', "Cut all its links"),
    (Verb::Rejoin, "rejoin", 'J', "Heal all its links"),
    (Verb::Drop, "drop", 'D', "Drop"),
    (Verb::Copy, "copy", 'Y', "Duplicate"),
    (Verb::Hold, "hold", 'O', "Hold"),
    (Verb::Release, "release", 'L', "Release"),
    (Verb::Fire, "fire", 'F', "Time out now"),
    (Verb::Ask, "ask", 'A', "Ask"),
];

impl Verb {
    pub fn word(self) -> &'static str {
        VERBS[self as usize].1
    }
    pub fn letter(self) -> char {
        VERBS[self as usize].2
    }
    pub fn label(self) -> &'static str {
        VERBS[self as usize].3
    }
    pub fn of_letter(letter: char) -> Option<Verb> {
        let found = VERBS.iter().find(|row| row.2 == letter);
        found.map(|row| row.0)
    }
    /// Whether it concerns a link or a message, and so names two nodes.
    fn has_peer(self) -> bool {
        matches!(self, Verb::Cut | Verb::Heal) || self.is_about_a_message()
    }
    pub fn is_about_a_message(self) -> bool {
        matches!(self, Verb::Drop | Verb::Copy | Verb::Hold | Verb::Release)
    }
}

/// What a reader does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Action {
    pub verb: Verb,
    /// The address of the node, or of the sender.
    pub node: u32,
    /// The other end of the link, or the receiver.
    pub peer: Option<u32>,
    /// Which of the messages or timers.
    pub nth: usize,
    /// The name of the request; empty for other verbs.
    pub request: String,
}

impl Action {
    pub fn new(verb: Verb, node: u32) -> Action {
        Action {
            verb,
            node,
            peer: None,
            nth: 0,
            request: String::new(),
        }
    }

    /// The words after the verb.
    pub fn arguments(&self) -> Vec<String> {
        let mut words = vec![self.node.to_string()];
        words.extend(self.peer.map(|peer| peer.to_string()));
        words.extend((self.nth > 0).then(|| self.nth.to_string()));
        words.extend((self.verb == Verb::Ask).then(|| self.request.clone()));
        words
    }

    /// The inverse of [`Action::arguments`].
    pub fn of<'w>(verb: Verb, mut words: impl Iterator<Item = &'w str>) -> Option<Action> {
        let mut action = Action::new(verb, words.next()?.parse().ok()?);
        if verb.has_peer() {
            action.peer = Some(words.next()?.parse().ok()?);
        }
        if verb == Verb::Ask {
            action.request = words.next().filter(|name| is_name(name))?.to_owned();
        } else if verb == Verb::Fire || verb.is_about_a_message() {
            action.nth = words.next().map_or(Some(0), |nth| nth.parse().ok())?;
        }
        words.next().is_none().then_some(action)
    }
}

/// Whether a link can contain this name of a scene or a request.
pub fn is_name(name: &str) -> bool {
    let is_plain = |letter| matches!(letter, 'a'..='z' | '0'..='9' | '-');
    !name.is_empty() && name.chars().all(is_plain)
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.verb.word(), self.arguments().join(" "))
    }
}

impl FromStr for Action {
    type Err = String;

    fn from_str(text: &str) -> Result<Action, String> {
        let mut words = text.split_whitespace();
        let first = words.next();
        let verb = VERBS.iter().find(|row| Some(row.1) == first);
        let action = verb.and_then(|row| Action::of(row.0, words));
        action.ok_or_else(|| format!("`{text}` is not an action such as `crash 2` or `drop 1 2`."))
    }
}

/// An action at its time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Move {
    /// Microseconds.
    pub at: u64,
    pub action: Action,
}

impl fmt::Display for Move {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", millis_text(self.at), self.action)
    }
}

impl FromStr for Move {
    type Err = String;

    fn from_str(text: &str) -> Result<Move, String> {
        let parts = text.trim().split_once(' ');
        match parts.and_then(|(time, action)| Some((parse_millis(time)?, action))) {
            Some((at, action)) => action.parse().map(|action| Move { at, action }),
            None => Err(format!(
                "`{text}` is not a move such as `412.5 crash 2`: milliseconds, then an action."
            )),
        }
    }
}

/// The most moves of a run.
const MOST: usize = 1_000;

/// Reads the moves of a run.
pub fn parse(texts: &[String]) -> Result<Vec<Move>, String> {
    if texts.len() > MOST {
        return Err(format!("A run can have at most {MOST} moves. Start over."));
    }
    let moves = texts.iter().map(|text| text.parse());
    let moves: Vec<Move> = moves.collect::<Result<_, _>>()?;
    match moves.array_windows().find(|[a, b]| a.at > b.at) {
        Some([a, b]) => Err(format!("The move `{b}` must come before `{a}`.")),
        None => Ok(moves),
    }
}

/// Microseconds as milliseconds, with the decimals that they need.
pub fn millis_text(micros: u64) -> String {
    let text = format!("{}.{:03}", micros / 1000, micros % 1000);
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// The inverse of [`millis_text`].
pub fn parse_millis(text: &str) -> Option<u64> {
    let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
    let is_fine = !whole.is_empty() && decimals.len() <= 3;
    is_fine.then(|| format!("{whole}{decimals:0<3}").parse().ok())?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_is_in_the_order_of_the_verbs_and_no_letter_is_used_twice() {
        for (verb, word, letter, _) in VERBS {
            assert_eq!((verb.word(), Verb::of_letter(letter)), (word, Some(verb)));
        }
    }

    #[test]
    fn a_move_is_written_as_it_was_read() {
        let moves = [
            "0 crash 2",
            "100 cut 1 2",
            "412.5 drop 1 2",
            "0.001 hold 1 2 3",
            "7 ask 1 lock",
        ];
        for text in moves {
            assert_eq!(
                text.parse::<Move>().map(|it| it.to_string()).as_deref(),
                Ok(text)
            );
        }
    }

    #[test]
    fn a_malformed_move_is_refused() {
        let moves = [
            "",
            "crash 2",
            "1 crash",
            "1 crash 2 3",
            "1,5 crash 2",
            "1.0001 crash 2",
            "1 ask 1 a_b",
        ];
        for text in moves {
            assert!(text.parse::<Move>().is_err(), "{text}");
        }
        assert!(parse(&["2 crash 1".into(), "1 crash 2".into()]).is_err());
    }
}
