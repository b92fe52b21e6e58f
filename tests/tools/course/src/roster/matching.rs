//! Assigns submissions to the students of the roster: by id, or else by a name that only one student has.

use crate::submissions::{Identity, Student, listed};
use unicode_normalization::UnicodeNormalization;

/// One row for each student of the roster, and one for each sender who is not clearly one of them.
pub fn merge(roster: Vec<Identity>, senders: Vec<Student>, lab: &str) -> Vec<Student> {
    let entries: Vec<Entry> = roster.iter().map(Entry::new).collect();
    let find = |sender: &Student| candidates(&entries, &sender.identity, lab);
    let matches: Vec<Match> = senders.iter().map(find).collect();
    // Two senders with different ids are two students, even if the roster has only one of that name.
    let has_rival = |at: usize| {
        let is_rival = |other: usize| {
            matches[other].rows == matches[at].rows
                && have_different_ids(&senders[at].identity, &senders[other].identity)
        };
        !matches[at].is_by_id && (0..senders.len()).any(is_rival)
    };
    let rivals: Vec<bool> = (0..senders.len()).map(has_rival).collect();
    let row = |identity| Student {
        identity,
        ..Student::default()
    };
    let mut class: Vec<Student> = roster.iter().cloned().map(row).collect();
    let mut unclear = Vec::new();
    for ((mut sender, found), has_rival) in senders.into_iter().zip(matches).zip(rivals) {
        if let ([row], false) = (found.rows.as_slice(), has_rival) {
            add(&mut class[*row], sender);
            continue;
        }
        let described = found.rows.iter().map(|row| describe(&roster[*row]));
        let names = listed(&described.collect::<Vec<_>>());
        sender.doubt = Some(match found.rows.is_empty() {
            true => "not on the roster".to_string(),
            false => format!("no id says who has handed this in; the roster has {names}"),
        });
        let label = sender.uploads.first().map(|upload| upload.label.clone());
        unclear.extend(
            found
                .rows
                .iter()
                .map(|row| (*row, label.clone().unwrap_or_default())),
        );
        class.push(sender);
    }
    for (row, label) in unclear {
        if class[row].uploads.is_empty() {
            class[row].doubt = Some(format!("{label} may be this student's work"));
        }
    }
    class
}

/// Adds a sender's uploads to a row, and the ids that the roster lacks.
fn add(row: &mut Student, sender: Student) {
    let (known, new) = (&mut row.identity, sender.identity);
    for (known, new) in [
        (&mut known.name, new.name),
        (&mut known.canvas_id, new.canvas_id),
        (&mut known.moodle_id, new.moodle_id),
        (&mut known.email, new.email),
    ] {
        if known.is_empty() {
            *known = new;
        }
    }
    row.uploads.extend(sender.uploads);
    row.doubt = row.doubt.take().or(sender.doubt);
}

fn describe(student: &Identity) -> String {
    match student.ids().next() {
        Some(id) => format!("{} ({id})", student.name),
        None => student.name.clone(),
    }
}

/// A student of the roster, prepared for comparing.
struct Entry<'a> {
    identity: &'a Identity,
    /// All ids, and the e-mail address without its domain.
    ids: Vec<String>,
    /// The name with each of its words in front, since systems differ in whether the family name comes first.
    spellings: Vec<String>,
}

impl Entry<'_> {
    fn new(identity: &Identity) -> Entry<'_> {
        let mailbox = identity.email.split_once('@').map(|(mailbox, _)| mailbox);
        let mut words = words(&identity.name);
        let mut spellings = Vec::new();
        for _ in 0..words.len() {
            spellings.push(words.concat());
            words.rotate_left(1);
        }
        Entry {
            identity,
            ids: identity.ids().chain(mailbox).map(comparable).collect(),
            spellings,
        }
    }

    fn has_id(&self, id: &str) -> bool {
        !id.is_empty() && self.ids.contains(&comparable(id))
    }

    /// Whether `name` can be this student's: it contains a word of the name, or one of the two is unknown.
    fn agrees_with(&self, name: &str) -> bool {
        let (name, own) = (folded(name), words(&self.identity.name));
        let is_in_name = |word: &String| name.contains(&folded(word));
        own.is_empty() || name == "participant" || own.iter().any(is_in_name)
    }
}

/// The students of the roster who may be the sender.
struct Match {
    rows: Vec<usize>,
    is_by_id: bool,
}

fn candidates(entries: &[Entry], sender: &Identity, lab: &str) -> Match {
    let rows = |fits: &dyn Fn(&Entry) -> bool| -> Vec<usize> {
        (0..entries.len())
            .filter(|at| fits(&entries[*at]))
            .collect()
    };
    let is_plain = sender.ids().next().is_none();
    let by_id = rows(&|entry| {
        let known = entry.identity;
        // A student number can equal another student's number in the course system, so the name must agree too.
        let is_number = |id: &str| entry.has_id(id) && entry.agrees_with(&sender.name);
        let is_other_system = known.canvas_id.is_empty() && is_number(&sender.canvas_id);
        (!known.canvas_id.is_empty() && known.canvas_id == sender.canvas_id)
            || is_other_system
            || is_number(&sender.moodle_id)
            || [&sender.number, &sender.login, &sender.email]
                .iter()
                .any(|id| entry.has_id(id))
            || (is_plain && entry.has_id(&sender.name))
    });
    if !by_id.is_empty() {
        return Match {
            rows: by_id,
            is_by_id: true,
        };
    }
    // A file that a student has named may hold the name, an id and the lab: `ann_lee_4711_lock`.
    let mut parts = words(&sender.name);
    if is_plain && parts.len() > 1 {
        let lab = words(lab);
        parts.retain(|word| !lab.contains(word));
    }
    let is_id = |word: &String| word.len() >= 3 && entries.iter().any(|entry| entry.has_id(word));
    let has_digit = |word: &String| word.contains(|letter: char| letter.is_ascii_digit());
    let whole = parts.concat();
    let (ids, name): (Vec<String>, Vec<String>) = parts
        .into_iter()
        .partition(|word| is_plain && is_id(word) && has_digit(word));
    let by_name = |name: &str| {
        let may_be = |entry: &Entry| !have_different_ids(entry.identity, sender);
        let exact = rows(&|entry| may_be(entry) && entry.spellings.iter().any(|it| it == name));
        let name = folded(name);
        let fits = |entry: &Entry| entry.spellings.iter().any(|it| folded(it) == name);
        match exact.is_empty() || name.is_ascii() && name == whole {
            true => rows(&|entry| may_be(entry) && fits(entry)),
            false => exact,
        }
    };
    let named = by_name(&name.concat());
    let mut found = rows(&|entry| ids.iter().any(|id| entry.has_id(id)));
    if found.is_empty() && named.is_empty() && is_plain && name.len() == 1 {
        found = rows(&|entry| entry.has_id(&name[0]));
    }
    let is_by_id = !found.is_empty();
    // A name that contradicts the id leaves both students as candidates.
    if !found.iter().any(|row| named.contains(row)) {
        found.extend(named);
    }
    Match {
        rows: found,
        is_by_id,
    }
}

fn have_different_ids(one: &Identity, other: &Identity) -> bool {
    let pairs = [
        (&one.canvas_id, &other.canvas_id),
        (&one.moodle_id, &other.moodle_id),
        (&one.number, &other.number),
        (&one.login, &other.login),
    ];
    let differ = |(a, b): &(&String, &String)| {
        !a.is_empty() && !b.is_empty() && comparable(a) != comparable(b)
    };
    pairs.iter().any(differ)
}

/// An id in lower case and without leading zeros, which spreadsheets drop.
fn comparable(id: &str) -> String {
    id.trim_start_matches('0').to_lowercase()
}

fn words(name: &str) -> Vec<String> {
    let name = name.to_lowercase().replace(['\'', '’'], "");
    let words = name.split(|letter: char| !letter.is_alphanumeric());
    words
        .filter(|word| !word.is_empty())
        .map(str::to_string)
        .collect()
}

/// The letters and digits of a text, in lower case and without accents.
pub fn folded(text: &str) -> String {
    let letters = text.nfkd().filter(|letter| letter.is_alphanumeric());
    letters.flat_map(char::to_lowercase).collect()
}
