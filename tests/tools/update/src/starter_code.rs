//! Holds back starter code that a release adds to an unsolved task, if it may not compile in the
//! learner's lab.
//!
//! For example, suppose that the learner has added a field to `Bank`, and the release adds a
//! `Bank { … }` expression to a task. The two changes merge cleanly, but break the build. The same
//! happens if the new code needs an import that the learner removed as unused. In both cases, the
//! task keeps its old body.

use crate::lent_code::text_files;
use crate::merge::{function_bodies, replace_ranges, task_bodies};
use lab::archive::Files;
use lab::modules;
use lab::rust_text::words;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Reverts the affected tasks in `new` to their bodies in `base`. Returns a note for the learner
/// about each file that this changed, keyed by its path.
pub fn withhold(base: &Files, yours: &Files, new: &mut Files) -> BTreeMap<String, String> {
    let compiled = modules::compiled(text_files(yours, ""));
    let mut in_use = yours.clone();
    in_use.retain(|path, _| compiled.contains_key(Path::new(path)));
    let your_structs = structs(&in_use);
    let mut changed_structs = structs(base);
    changed_structs.retain(|name, fields| your_structs.get(name) != Some(fields));

    let mut notes = BTreeMap::new();
    for (path, file) in new {
        let (Some(base_text), Some(your_text)) = (text(base, path), text(yours, path)) else {
            continue;
        };
        let your_words: BTreeSet<&str> = words(your_text).into_iter().collect();
        let removed_imports = imported_names(base_text).filter(|name| !your_words.contains(name));
        let risky_names = changed_structs
            .keys()
            .copied()
            .chain(removed_imports)
            .collect();

        let Ok(new_text) = std::str::from_utf8(&file.bytes) else {
            continue;
        };
        if let Some((reverted, note)) =
            revert_risky_tasks(base_text, your_text, new_text, &risky_names)
        {
            file.bytes = reverted.into_bytes();
            notes.insert(path.clone(), note);
        }
    }
    notes
}

/// Reverts each unsolved task in `new` that starts to use one of `risky_names`. Returns the
/// resulting text and the note, or `None` if there's no such task.
fn revert_risky_tasks(
    base: &str,
    yours: &str,
    new: &str,
    risky_names: &BTreeSet<&str>,
) -> Option<(String, String)> {
    let your_bodies = function_bodies(yours);
    let new_bodies = function_bodies(new);

    let mut edits = Vec::new();
    let mut notes = Vec::new();
    for (function, base_body) in task_bodies(base) {
        let (Some(your_body), Some(new_body)) =
            (your_bodies.get(&function), new_bodies.get(&function))
        else {
            continue;
        };

        let base_words = words(&base[base_body.clone()]);
        let is_unsolved = words(&yours[your_body.clone()]) == base_words;
        let risky_name = words(&new[new_body.clone()])
            .into_iter()
            .find(|word| risky_names.contains(word) && !base_words.contains(word));
        if is_unsolved && let Some(name) = risky_name {
            edits.push((new_body.clone(), &base[base_body]));
            notes.push(format!(
                "`{}` didn't get its new starter code, because that code uses `{name}`, which you \
                 changed or removed",
                function.path
            ));
        }
    }
    (!notes.is_empty()).then(|| (replace_ranges(new, edits), notes.join("; ")))
}

fn text<'f>(files: &'f Files, path: &str) -> Option<&'f str> {
    std::str::from_utf8(&files.get(path)?.bytes).ok()
}

/// Returns the words in the `use` declarations of `text`, including keywords.
fn imported_names(text: &str) -> impl Iterator<Item = &str> {
    let mut in_use_declaration = false;
    words(text).into_iter().filter(move |word| {
        in_use_declaration = *word == "use" || (in_use_declaration && *word != ";");
        in_use_declaration && word.starts_with(char::is_alphabetic)
    })
}

/// Maps each struct's name to the tokens of its fields.
fn structs(files: &Files) -> BTreeMap<&str, Vec<&str>> {
    let mut found: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for text in files.keys().filter_map(|path| text(files, path)) {
        for definition in words(text).split(|word| *word == "struct").skip(1) {
            let Some((name, rest)) = definition.split_first() else {
                continue;
            };
            let terminator = match rest.iter().find(|word| ["{", ";"].contains(word)) {
                Some(&"{") => "}",
                _ => ";",
            };
            let fields = rest.iter().take_while(|word| **word != terminator);
            found.entry(name).or_default().extend(fields);
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab::archive::File;

    const BANK: &str = "pub struct Bank {\n    id: [u8; 4],\n    accounts: Accounts,\n}\n";
    const RECOVERY: &str = "\
use crate::{Accounts, Bank};

/// **Task 1.1**: recovers.
fn recover() -> Bank {
    todo!(\"task 1.1\")
}
";
    const STARTER_CODE: &str = "let _ = Bank { id: [0; 4], accounts: Accounts::new() };\n    todo!";

    fn lab(bank: &str, recovery: &str) -> Files {
        let file = |text: &str| File {
            bytes: text.into(),
            is_executable: false,
        };
        Files::from([
            ("src/bank.rs".into(), file(bank)),
            ("src/recovery.rs".into(), file(recovery)),
        ])
    }

    /// Returns the `recovery.rs` that a learner with these files is offered, and the notes.
    fn offered(bank: &str, recovery: &str) -> (String, Vec<String>) {
        let newer = RECOVERY.replace("recovers", "restarts");
        let mut new = lab(BANK, &newer.replace("todo!", STARTER_CODE));
        let notes = withhold(&lab(BANK, RECOVERY), &lab(bank, recovery), &mut new);
        let offered = text(&new, "src/recovery.rs").unwrap();
        (offered.to_string(), notes.into_values().collect())
    }

    #[test]
    fn unrelated_changes_do_not_hold_back_starter_code() {
        let noted = BANK.replace("    accounts", "    // My note.\n    accounts");
        let with_helper = format!("{BANK}struct Mine(u8);\nimpl Bank {{ fn mine() {{}} }}\n");
        for bank in [BANK, &noted, &with_helper, &BANK.replace('\n', "\r\n")] {
            let (file, notes) = offered(bank, RECOVERY);
            assert!(file.contains(STARTER_CODE) && notes.is_empty(), "{bank}");
        }
    }

    #[test]
    fn starter_code_is_held_back_if_it_uses_a_changed_item() {
        let added_field = BANK.replace("Accounts,\n", "Accounts,\n    records: u64,\n");
        let other_type = BANK.replace("Accounts,", "Box<Accounts>,");
        let fewer_imports = RECOVERY.replace("{Accounts, Bank}", "Bank");
        for (bank, recovery, name) in [
            (&*added_field, RECOVERY, "`Bank`"),
            (&*other_type, RECOVERY, "`Bank`"),
            (BANK, &*fewer_imports, "`Accounts`"),
        ] {
            let (file, notes) = offered(bank, recovery);
            assert_eq!(file, RECOVERY.replace("recovers", "restarts"));
            assert!(notes[0].starts_with("`recover`"), "{notes:?}");
            assert!(notes[0].contains(name), "{notes:?}");
        }
    }

    #[test]
    fn a_solved_task_needs_no_note() {
        let added_field = BANK.replace("Accounts,\n", "Accounts,\n    records: u64,\n");
        let solved = RECOVERY.replace("todo!(\"task 1.1\")", "Bank::mine()");
        assert_eq!(offered(&added_field, &solved).1, [""; 0]);
    }
}
