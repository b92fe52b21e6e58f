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
        let edits = edit_distance(&word, &normalized(name));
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

/// Returns the optimal string alignment distance, in which an edit adds, removes or replaces a
/// letter, or swaps two adjacent ones.
fn edit_distance(from: &str, to: &str) -> usize {
    let from: Vec<char> = from.chars().collect();
    let to: Vec<char> = to.chars().collect();

    // `edits[i][j]` is the distance between the first `i` letters of `from` and the first `j` of
    // `to`.
    let mut edits = vec![vec![0; to.len() + 1]; from.len() + 1];
    for i in 0..=from.len() {
        for j in 0..=to.len() {
            if i == 0 || j == 0 {
                edits[i][j] = i + j;
                continue;
            }
            let replaced = edits[i - 1][j - 1] + usize::from(from[i - 1] != to[j - 1]);
            let mut fewest = replaced.min(edits[i - 1][j] + 1).min(edits[i][j - 1] + 1);
            if i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1] {
                fewest = fewest.min(edits[i - 2][j - 2] + 1);
            }
            edits[i][j] = fewest;
        }
    }
    edits[from.len()][to.len()]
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
