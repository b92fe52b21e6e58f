//! Reads Gradescope's export, which has a directory `submission_N` for each submission. A YAML file
//! says who the submitters are:
//!
//! ```yaml
//! submission_98765:
//!   :submitters:
//!   - :name: Ann Lee
//!     :sid: 0042
//!     :email: ann@example.edu
//! ```

use super::{Identity, decode_name};
use std::collections::BTreeMap;
use yaml_rust2::parser::{MarkedEventReceiver, Parser};
use yaml_rust2::scanner::TScalarStyle;
use yaml_rust2::{Event, Yaml, YamlLoader};

pub const METADATA: &str = "submission_metadata.yml";

/// Returns the N of `submission_N`.
pub fn number(name: &str) -> Option<u64> {
    name.strip_prefix("submission_")?.parse().ok()
}

/// Parses the [`METADATA`] file, and returns the submitters by directory name.
pub fn submitters(metadata: &str) -> Result<BTreeMap<String, Vec<Identity>>, String> {
    let mut by_dir = BTreeMap::new();
    for (dir, submission) in load(metadata)?.into_hash().unwrap_or_default() {
        if let Some(people) = field(&submission, ":submitters").as_vec() {
            let people = people.iter().map(|person| Identity {
                name: text(field(person, ":name")),
                number: text(field(person, ":sid")),
                email: text(field(person, ":email")),
                ..Identity::default()
            });
            by_dir.insert(text(&dir), people.collect());
        }
    }
    Ok(by_dir)
}

/// Parses the first YAML document, treating every non-null scalar as a quoted string. Otherwise a
/// student number would lose its leading zeros.
fn load(yaml: &str) -> Result<Yaml, String> {
    let mut parser = Parser::new_from_str(yaml.trim_start_matches('\u{feff}'));
    let mut loader = YamlLoader::default();
    while loader.documents().is_empty() {
        let (mut event, marker) = parser.next_token().map_err(|error| error.to_string())?;
        match &mut event {
            Event::Scalar(text, style, ..) if !Yaml::from_str(text).is_null() => {
                *style = TScalarStyle::DoubleQuoted;
            }
            Event::StreamEnd => return Err("it is empty, or has a key twice".into()),
            _ => {}
        }
        loader.on_event(event, marker);
    }
    Ok(loader.documents()[0].clone())
}

/// Looks up `key`, with or without the leading colon of a Ruby symbol.
fn field<'y>(map: &'y Yaml, key: &'y str) -> &'y Yaml {
    map[key].borrowed_or(&map[key.trim_start_matches(':')])
}

fn text(value: &Yaml) -> String {
    decode_name(value.as_str().unwrap_or_default().as_bytes())
}

#[cfg(test)]
mod tests {
    use super::submitters;

    #[test]
    fn a_name_may_have_any_form_of_yaml() {
        for (written, name) in [
            ("\"\\U00020BB7田 Taro\"", "𠮷田 Taro"),
            ("Bob Ray # late", "Bob Ray"),
            ("Bob\r\n      Ray", "Bob Ray"),
            (">-\n      Bob\n      Ray", "Bob Ray"),
            ("True", "True"),
            ("~", ""),
        ] {
            let text = format!("\u{feff}s:\n  :submitters:\n  - :name: {written}\n    sid: 007\n");
            let person = &submitters(&text).unwrap()["s"][0];
            assert_eq!((&*person.name, &*person.number), (name, "007"));
        }
    }

    #[test]
    fn a_damaged_file_is_refused() {
        for text in ["s: 'Bob", "s: 1\ns: 2\n"] {
            assert!(submitters(text).is_err(), "{text}");
        }
    }
}
