//! Decides which of two copies of the lab is newer, if we can tell.
//!
//! Between uploads, we need a [`Sequence`] number from a course system or from `--names`. Within
//! one upload, the student's own names can decide: `v2` comes before `v10`, but `draft` and `final`
//! have no order. We ignore modification times, because downloading, unpacking and copying change
//! them.

use super::{Sequence, archive};
use std::cmp::Ordering;

/// A number after one of these words counts people, not versions.
const PEOPLE: [&str; 5] = ["student", "group", "team", "user", "member"];
/// A longer number, as in `mia_4711.zip`, isn't taken for a version.
const MAX_VERSION_DIGITS: usize = 3;
/// The lengths of `YYYYMMDD` on its own, followed by `hhmm`, and followed by `hhmmss`.
const COMPACT_DATE_DIGITS: [usize; 3] = [8, 12, 14];

/// Everything we know about when a copy was submitted.
#[derive(Clone)]
pub struct Position {
    pub sequence: Sequence,
    pub is_late: bool,
    /// The download that holds the upload, or an empty string.
    pub download: String,
    /// The upload's own file name.
    pub upload: String,
    /// The path inside the upload.
    pub path: Vec<String>,
}

impl Position {
    /// Returns true if this copy is known to be newer than `other`.
    pub fn is_after(&self, other: &Position) -> bool {
        self.compare(other) == Some(Ordering::Greater)
    }

    fn compare(&self, other: &Position) -> Option<Ordering> {
        match (self.sequence, other.sequence) {
            (Sequence::Attempt(a), Sequence::Attempt(b)) if a != b => Some(a.cmp(&b)),
            // These are different attempts. We can't go by `LATE`, because after an extension the
            // late one is the earlier one.
            (Sequence::FileId(a), Sequence::FileId(b)) if self.is_late != other.is_late => {
                Some(a.cmp(&b))
            }
            // Two files with the same name can't belong to the same attempt.
            (Sequence::FileId(a), Sequence::FileId(b))
                if a != b && is_same_name(&self.upload, &other.upload) =>
            {
                Some(a.cmp(&b))
            }
            // Both files may belong to one attempt, so the student's numbers must agree with
            // Canvas's.
            (Sequence::FileId(a), Sequence::FileId(b)) if a != b => {
                compare_names(&self.upload, &other.upload).filter(|order| *order == a.cmp(&b))
            }
            _ if self.download != other.download || self.upload != other.upload => None,
            // Within one upload, the first path component that differs decides.
            _ => {
                let (a, b) = self.path.iter().zip(&other.path).find(|(a, b)| a != b)?;
                compare_names(a, b)
            }
        }
    }
}

/// Returns true if two uploads have the same name apart from a counter, like `lock.zip` and
/// Canvas's `lock-1.zip`. A student's own numbering, as in `v1.zip` and `v2.zip`, isn't a counter.
fn is_same_name(a: &str, b: &str) -> bool {
    let [base_a, base_b] = [a, b].map(|name| {
        let stem = archive::stem(name).unwrap_or(name);
        split_counter(stem).map_or(stem, |(base, _)| base)
    });
    base_a == base_b
}

/// Splits `table-1`, `table (1)` or `table 1` into `("table", 1)`. Course systems and browsers add
/// such a counter to a name that they've seen before.
pub fn split_counter(stem: &str) -> Option<(&str, u64)> {
    let numbered = stem.strip_suffix(')').unwrap_or(stem);
    let before = numbered.trim_end_matches(|c: char| c.is_ascii_digit());
    let base = before.trim_end_matches([' ', '(', '-']);
    let counter = numbered[before.len()..].parse().ok()?;
    (base.len() < before.len() && !base.is_empty()).then_some((base, counter))
}

/// Returns the letters of `name` in lowercase, ignoring an archive's extension.
fn letters(name: &str) -> String {
    let stem = archive::stem(name).unwrap_or(name).to_lowercase();
    stem.chars().filter(|c| c.is_alphabetic()).collect()
}

fn numbers(name: &str) -> Vec<&str> {
    let stem = archive::stem(name).unwrap_or(name);
    stem.split(|c: char| !c.is_ascii_digit())
        .filter(|digits| !digits.is_empty())
        .collect()
}

fn has_twelve_hour_time(name: &str) -> bool {
    let name = name.to_lowercase().replace(".m", "m");
    name.split(|c: char| !c.is_alphabetic())
        .any(|word| word == "am" || word == "pm")
}

/// Returns true if `numbers` start with a year, a month and a day, as in `2026-01-03` or
/// `20260103`.
fn begins_with_date(numbers: &[&str]) -> bool {
    let is_up_to = |digits: &str, max: u8| digits.parse().is_ok_and(|number: u8| number <= max);
    match numbers {
        [compact, ..] if COMPACT_DATE_DIGITS.contains(&compact.len()) => {
            compact.starts_with("20") && is_up_to(&compact[4..6], 12)
        }
        [year, month, day, ..] => {
            year.len() == 4 && year.starts_with("20") && is_up_to(month, 12) && is_up_to(day, 31)
        }
        _ => false,
    }
}

/// Orders two names if they differ only in a version number, or in a date that begins with the
/// year.
fn compare_names(a: &str, b: &str) -> Option<Ordering> {
    if letters(a) != letters(b) || PEOPLE.iter().any(|word| letters(a).ends_with(word)) {
        return None;
    }
    // On a twelve-hour clock, 12:45 comes before 1:30.
    if has_twelve_hour_time(a) {
        return None;
    }

    let are_archives = archive::stem(a).and(archive::stem(b)).is_some();
    let mut a = numbers(a);
    let mut b = numbers(b);
    // `lock.zip` comes before `lock (1).zip`, but a directory `lock 2` may be a backup of `lock`.
    if are_archives && a.len().abs_diff(b.len()) == 1 {
        let shorter = if a.len() < b.len() { &mut a } else { &mut b };
        shorter.push("0");
    }
    compare_numbers(&a, &b)
}

/// Orders the numbers of two names by the first pair that differs, if that's part of a date or a
/// version.
fn compare_numbers(a: &[&str], b: &[&str]) -> Option<Ordering> {
    if a.len() != b.len() {
        return None;
    }

    let mut different = (0..a.len()).filter(|i| a[*i] != b[*i]);
    let first = different.next()?;
    let is_date = (0..=first).any(|i| {
        begins_with_date(&a[i..]) && begins_with_date(&b[i..]) && a[i].len() == b[i].len()
    });
    let is_version = a[first].len().max(b[first].len()) <= MAX_VERSION_DIGITS;
    // If several numbers differ, the first may not be the most significant, as in `28-12` and
    // `03-01`. We only trust it in versions like `1.9` and `2.0`.
    let is_major_minor = a.len() == 2 && a[0].len() == 1 && b[0].len() == 1;
    let is_clear = different.next().is_none() || is_major_minor;

    let order = a[first].parse::<u64>().ok()?.cmp(&b[first].parse().ok()?);
    (is_date || (is_version && is_clear)).then_some(order)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_and_dates_give_an_order() {
        for (earlier, later) in [
            ("V2", "v10"),
            ("v1.9", "v2.0"),
            ("lock.zip", "lock2.zip"),
            ("lock.zip", "lock (1).zip"),
            ("lab1.zip", "lab1-1.tar.gz"),
            ("lock-2025-12-28", "lock-2026-01-03"),
        ] {
            let order = compare_names(earlier, later);
            assert_eq!(order, Some(Ordering::Less), "{earlier} {later}");
        }
    }

    #[test]
    fn ambiguous_names_have_no_order() {
        for (a, b) in [
            ("lock", "old"),
            ("lock", "lock.zip"),
            ("lock", "lock 2"),
            ("final.zip", "draft.zip"),
            ("lock.zip", "lock-20260103.zip"),
            ("lock-28-12-2025", "lock-03-01-2026"),
            ("Oct 10, 2026 1245 PM", "Oct 10, 2026 130 PM"),
            ("2026-10-10 12 p.m.", "2026-10-10 1 p.m."),
            ("2026-28-02", "2026-01-03"),
            ("student1", "student2"),
            ("mia_4711.zip", "mia_4712.zip"),
        ] {
            assert_eq!(compare_names(a, b), None, "{a} {b}");
        }
    }

    #[test]
    fn a_counter_is_split_from_the_name() {
        for stem in ["table-1", "table (1)", "table(1)", "table 1"] {
            assert_eq!(split_counter(stem), Some(("table", 1)));
        }
        for stem in ["table2", "table-", "-1", "table_1"] {
            assert_eq!(split_counter(stem), None);
        }
    }
}
