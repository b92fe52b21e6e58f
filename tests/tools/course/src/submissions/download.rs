//! Parses the file names in a bulk download from Canvas, Moodle or Blackboard. Each system adds a
//! prefix that says who uploaded the file, and sometimes when.

use super::{Identity, Sender, Sequence};

/// The information in such a file name.
pub struct Name {
    pub sender: Sender,
    /// The name that the student gave the file. It's empty for Moodle's directories and
    /// Blackboard's receipts.
    pub file_name: String,
    pub sequence: Sequence,
    pub is_late: bool,
}

impl Name {
    /// Returns true if the name has Canvas's format. That's weak evidence, because Canvas only adds
    /// numbers, so a name that a student chose can look the same.
    pub fn is_canvas(&self) -> bool {
        self.sender.key.starts_with("canvas ")
    }
}

pub fn parse(name: &str) -> Option<Name> {
    parse_moodle(name)
        .or_else(|| parse_blackboard(name))
        .or_else(|| parse_canvas(name))
}

/// Returns true if `text` can be a database ID. Rejecting a leading zero rules out most months.
fn is_database_id(text: &str) -> bool {
    !text.is_empty() && !text.starts_with('0') && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Parses Moodle's names: `Ann Lee_4711_assignsubmission_file` or `…_onlinetext`, with or without a
/// final `_` or `_table.rs`.
fn parse_moodle(name: &str) -> Option<Name> {
    let (before, after) = name.split_once("_assignsubmission_")?;
    let numbered = before.rsplit_once('_').filter(|(_, id)| is_database_id(id));
    // The default group has no number.
    let (student, id) = numbered.unwrap_or((before, ""));
    let file_name = after.split_once('_').map_or("", |(_, file)| file);

    Some(Name {
        sender: Sender {
            // The key includes the name, because a group and a participant can have the same
            // number.
            key: format!("moodle {before}"),
            identity: Identity {
                name: student.to_string(),
                moodle_id: id.to_string(),
                ..Identity::default()
            },
        },
        file_name: file_name.to_string(),
        sequence: Sequence::Unknown,
        is_late: false,
    })
}

/// Parses Blackboard's names, such as `Lab 1_alee_attempt_2026-03-01-22-29-43_lock.zip`.
/// A receipt has `.txt` directly after the time.
fn parse_blackboard(name: &str) -> Option<Name> {
    const TIME_LEN: usize = "2026-03-01-22-29-43".len();
    let is_time = |text: &str| text.split('-').map(str::len).eq([4, 2, 2, 2, 2, 2]);
    let (prefix, time, suffix) = name.match_indices('_').find_map(|(i, _)| {
        let (time, suffix) = name[i + 1..]
            .split_at_checked(TIME_LEN)
            .filter(|(time, _)| is_time(time))?;
        Some((&name[..i], time.replace('-', "").parse().ok()?, suffix))
    })?;

    // The word for "attempt" depends on the language.
    let (before, word) = prefix.rsplit_once('_')?;
    if word.is_empty() || !word.chars().all(char::is_alphabetic) {
        return None;
    }
    let (_, login) = before.rsplit_once('_')?;
    let file_name = match suffix {
        ".txt" => "",
        rest => rest.strip_prefix('_')?,
    };

    Some(Name {
        sender: Sender {
            // The key includes the assignment's title. A username can contain `_` too, so we don't
            // know where it starts.
            key: format!("blackboard {before}"),
            identity: Identity {
                name: login.to_string(),
                login: login.to_string(),
                ..Identity::default()
            },
        },
        file_name: file_name.to_string(),
        sequence: Sequence::Attempt(time),
        is_late: false,
    })
}

/// Returns the name and the username from a Blackboard receipt, whose first line looks like
/// `Name: Ann Lee (alee)`.
pub fn parse_receipt(text: &str) -> Option<(&str, &str)> {
    let (_, student) = text.lines().next()?.split_once(": ")?;
    student.trim().strip_suffix(')')?.rsplit_once(" (")
}

/// Parses Canvas's names, which have the student, the user ID, the file ID and the original name:
/// `leeann_4711_98765_lock.zip`. Variations are `leeann_LATE_4711_98766_lock-1.zip`,
/// `leeann_4711_text.html`, and `anon_Ab3xZ_98765_lock.zip` for anonymous grading.
fn parse_canvas(name: &str) -> Option<Name> {
    let words: Vec<&str> = name.split('_').collect();
    let is_anonymous = matches!(words[..], ["anon", ..] | ["LATE", "anon", ..]);
    // Both names may contain `_`, so find the first ID that's followed by a file ID or a page.
    let (id_index, sequence, file_name) = (1..words.len()).find_map(|i| {
        let is_id = is_database_id(words[i]) || (is_anonymous && words[i - 1] == "anon");
        match &words[i + 1..] {
            [page @ ("text.html" | "link.html")] if is_id => {
                Some((i, Sequence::Unknown, page.to_string()))
            }
            [file, rest @ ..] if is_id && is_database_id(file) && !rest.is_empty() => {
                Some((i, Sequence::FileId(file.parse().ok()?), rest.join("_")))
            }
            _ => None,
        }
    })?;
    let id = words[id_index];

    // If "late" is the only word, it's the student's name.
    let mut name_words = words[..id_index].to_vec();
    let late_marker = name_words
        .iter()
        .rposition(|word| word.eq_ignore_ascii_case("late"))
        .filter(|_| name_words.len() > 1);
    if let Some(i) = late_marker {
        name_words.remove(i);
    }
    let student = name_words.join("_");

    let (name, canvas_id) = if is_anonymous {
        (format!("anon_{id}"), String::new())
    } else {
        (student.clone(), id.to_string())
    };
    Some(Name {
        sender: Sender {
            key: format!("canvas {id} {}", student.to_lowercase()),
            identity: Identity {
                name,
                canvas_id,
                ..Identity::default()
            },
        },
        file_name,
        sequence,
        is_late: late_marker.is_some(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_the_names_of_each_course_system() {
        for (name, expected) in [
            ("leeann_7_98_my_lock-1.zip", "leeann|7|my_lock-1.zip|false"),
            ("leeann_LATE_7_98_1_2_a.rs", "leeann|7|1_2_a.rs|true"),
            ("lee_ann_late_7_text.html", "lee_ann|7|text.html|true"),
            ("late_7_98_a.rs", "late|7|a.rs|false"),
            ("LATE_anon_Ab3xZ_98_a.rs", "anon_Ab3xZ||a.rs|true"),
            ("Ann Lee_47_assignsubmission_file_", "Ann Lee|47||false"),
            ("Ann_47_assignsubmission_onlinetext", "Ann|47||false"),
            ("Ann_47_assignsubmission_file_a_b.rs", "Ann|47|a_b.rs|false"),
            ("L_1_al_attempt_2026-03-01-22-29-43.txt", "al|al||false"),
            ("L_al_Versuch_2026-03-01-22-29-43_a.rs", "al|al|a.rs|false"),
        ] {
            let found = parse(name).unwrap();
            let identity = &found.sender.identity;
            let id = identity.ids().next().unwrap_or_default();
            let file = found.file_name;
            let is_late = found.is_late;
            assert_eq!(format!("{}|{id}|{file}|{is_late}", identity.name), expected);
        }
        for plain in ["ann", "ann_4711_table.rs", "ann_1_2", "lock_v2_final.zip"] {
            assert!(parse(plain).is_none(), "{plain}");
        }
    }
}
