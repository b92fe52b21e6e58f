//! Replaces addresses with node names in text that a learner reads, such as a violation's message.
//!
//! That takes two passes. [`Scenario::with_names`] writes the message in a trace, where the
//! debugger needs each node's address to appear once. A test's result only has the names, which is
//! the work of [`without_addresses`] and [`name_remaining`].

use super::Scenario;
use node::{Addr, Node};

impl<N: Node> Scenario<N> {
    /// Replaces addresses in `text` with their nodes' names. For example, `n3` becomes
    /// `client C (n3)` the first time, and `client C` after that. In a judge's report, it's just
    /// `client C` each time. An address right after a `(`, as in `Some(n3)`, is left alone.
    pub fn with_names(&self, text: &str) -> String {
        introduce(&self.names(), text, self.internal.focused)
    }

    pub(crate) fn names(&self) -> Vec<(Addr, String)> {
        self.places
            .iter()
            .map(|place| (place.addr, place.name.clone()))
            .collect()
    }
}

fn introduce(names: &[(Addr, String)], text: &str, only_names: bool) -> String {
    let mut is_introduced = vec![only_names; names.len()];
    replace_addresses(names, text, &mut |index, before| {
        let (addr, name) = &names[index];
        if before.ends_with('(') {
            None
        } else if std::mem::replace(&mut is_introduced[index], true) {
            Some(name.clone())
        } else {
            Some(format!("{name} ({addr})"))
        }
    })
}

/// Removes each address that follows its node's name, so `client C (n3)` becomes `client C`.
pub(crate) fn without_addresses(names: &[(Addr, String)], text: &str) -> String {
    names.iter().fold(text.to_string(), |text, (addr, name)| {
        text.replace(&format!("{name} ({addr})"), name)
    })
}

/// Replaces every address in `text` with its name.
pub(crate) fn name_remaining(names: &[(Addr, String)], text: &str) -> String {
    replace_addresses(names, text, &mut |index, _| Some(names[index].1.clone()))
}

/// Calls `replacement` for each word that's an address in `names`, with the address's index and the
/// output so far. The address stays if it returns `None`.
fn replace_addresses(
    names: &[(Addr, String)],
    text: &str,
    replacement: &mut dyn FnMut(usize, &str) -> Option<String>,
) -> String {
    let is_boundary = |c: char| !c.is_alphanumeric() && c != '_';
    let mut out = String::with_capacity(text.len());
    for piece in text.split_inclusive(is_boundary) {
        let word = piece.trim_end_matches(is_boundary);
        let is_match = |(addr, name): &(Addr, String)| {
            word.starts_with('n') && addr.to_string() == word && name != word
        };
        let replaced = names
            .iter()
            .position(is_match)
            .and_then(|index| replacement(index, &out));

        out.push_str(replaced.as_deref().unwrap_or(word));
        out.push_str(&piece[word.len()..]);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_second_pass_names_what_the_first_one_left() {
        let names = [(Addr(1), "S1".to_string()), (Addr(2), "S2".to_string())];
        let first = introduce(&names, "n1 has Some(n2), [(n1, n7)], in1 and n1", false);
        assert_eq!(first, "S1 (n1) has Some(n2), [(n1, n7)], in1 and S1");
        let second = name_remaining(&names, &without_addresses(&names, &first));
        assert_eq!(second, "S1 has Some(S2), [(S1, n7)], in1 and S1");
    }
}
