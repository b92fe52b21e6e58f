//! What a reader calls the nodes of a scenario.

use super::Scenario;
use node::{Addr, Node};

impl<N: Node> Scenario<N> {
    /// Replaces each address in `text`, such as `n3`, with the node's name: `client C (n3)` the first time, and `client C`
    /// after that. A judge's report has only the names.
    pub fn with_names(&self, text: &str) -> String {
        let mut names = Vec::with_capacity(self.places.len());
        for place in &self.places {
            names.push((place.addr, place.name.as_str()));
        }
        with_names(&names, text, self.focused)
    }
}

fn with_names(names: &[(Addr, &str)], text: &str, only_names: bool) -> String {
    let mut told = vec![only_names; names.len()];
    let mut out = String::with_capacity(text.len() + 32);
    let mut rest = text;
    while let Some(at) = rest.find('n') {
        let digits = rest[at + 1..].bytes().take_while(u8::is_ascii_digit);
        let end = at + 1 + digits.count();
        let alone = |c: Option<char>| c.is_none_or(|c| !c.is_alphanumeric() && c != '_');
        let before = rest[..at].chars().next_back().or(out.chars().next_back());
        let whole = alone(before) && before != Some('(') && alone(rest[end..].chars().next());
        let of = |(addr, name): &(Addr, &str)| {
            addr.to_string() == rest[at..end] && **name != rest[at..end]
        };
        out.push_str(&rest[..at]);
        match names.iter().position(of) {
            Some(place) if whole => {
                out.push_str(names[place].1);
                if !std::mem::replace(&mut told[place], true) {
                    out.push_str(&format!(" ({})", &rest[at..end]));
                }
            }
            _ => out.push_str(&rest[at..end]),
        }
        rest = &rest[end..];
    }
    out.push_str(rest);
    out
}
