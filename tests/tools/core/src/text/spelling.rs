//! Fuzzy matching of names, for "did you mean" suggestions.

/// Lowercases `word` and removes its separators, so that `Hash_Ring` equals `hash-ring`.
pub fn normalized(word: &str) -> String {
    word.to_lowercase().replace(['-', '–', '_', ' '], "")
}

/// Returns a "did you mean" line to append to an error, or an empty string if no name is close.
///
/// A name is close if it takes at most one edit per three letters of `word` (`rcp` for `rpc`), or
/// if it contains a `word` of three letters or more (`hash` for `hash-ring`). Only the names with
/// the fewest edits are suggested.
pub fn suggestion(word: &str, names: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    let word = normalized(word);
    let length = word.chars().count();
    let max_edits = length / 3;

    let mut candidates = Vec::new();
    for name in names {
        let name = name.as_ref();
        let edits = strsim::osa_distance(&word, &normalized(name));
        let is_substring = length >= 3 && normalized(name).contains(&word);
        if !name.is_empty() && (edits <= max_edits || is_substring) {
            candidates.push((edits, format!("`{name}`")));
        }
    }

    candidates.sort();
    candidates.dedup();
    let Some(&(fewest, _)) = candidates.first() else {
        return String::new();
    };
    candidates.retain(|(edits, _)| *edits == fewest);
    let closest: Vec<String> = candidates.into_iter().map(|(_, name)| name).collect();
    format!("\n  did you mean {}?", closest.join(" or "))
}

#[cfg(test)]
mod tests {
    use super::suggestion;

    #[test]
    fn only_the_closest_names_are_suggested() {
        let names = ["rpc", "raft", "lock", "log", "hash-ring"];
        for (word, expected) in [
            ("rcp", "`rpc`"),
            ("RAFFT", "`raft`"),
            ("läck", "`lock`"),
            ("hash", "`hash-ring`"),
            ("lok", "`lock` or `log`"),
        ] {
            assert_eq!(
                suggestion(word, names),
                format!("\n  did you mean {expected}?")
            );
        }
        for word in ["", "r", "paxos"] {
            assert_eq!(suggestion(word, names), "");
        }
    }
}
