//! Replaces addresses with node names in text that a learner reads, such as a violation's message.

use super::Scenario;
use node::{Addr, Node};

impl<N: Node> Scenario<N> {
    /// Replaces addresses in `text` with their nodes' names. For example, `n3` becomes
    /// `client C (n3)` the first time, and `client C` after that. In a judge's report, it's just
    /// `client C` each time. An address right after a `(`, as in `Some(n3)`, is left alone.
    pub fn with_names(&self, text: &str) -> String {
        let mut names = Vec::with_capacity(self.places.len());
        for place in &self.places {
            names.push((place.addr, place.name.as_str()));
        }
        replace_addresses(&names, text, self.internal.focused)
    }
}

fn replace_addresses(names: &[(Addr, &str)], text: &str, only_names: bool) -> String {
    let mut is_introduced = vec![only_names; names.len()];
    let mut out = String::with_capacity(text.len() + 32);
    let mut rest = text;
    while let Some(start) = rest.find('n') {
        let digits = rest[start + 1..].bytes().take_while(u8::is_ascii_digit);
        let end = start + 1 + digits.count();
        let token = &rest[start..end];

        // Leave the token alone if it's part of a longer word, or if it follows a parenthesis.
        let is_boundary = |c: Option<char>| c.is_none_or(|c| !c.is_alphanumeric() && c != '_');
        let before = rest[..start]
            .chars()
            .next_back()
            .or(out.chars().next_back());
        let is_standalone =
            is_boundary(before) && before != Some('(') && is_boundary(rest[end..].chars().next());
        let is_match = |(addr, name): &(Addr, &str)| addr.to_string() == token && *name != token;

        out.push_str(&rest[..start]);
        match names.iter().position(is_match) {
            Some(index) if is_standalone => {
                out.push_str(names[index].1);
                if !std::mem::replace(&mut is_introduced[index], true) {
                    out.push_str(&format!(" ({token})"));
                }
            }
            _ => out.push_str(token),
        }
        rest = &rest[end..];
    }
    out.push_str(rest);
    out
}
