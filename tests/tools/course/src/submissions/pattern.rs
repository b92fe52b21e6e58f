//! The pattern of `--names`, such as `{student}_{}_{try}`.

use lab::error::Error;

pub struct Pattern {
    /// As the instructor has written it.
    pub text: String,
    parts: Vec<Part>,
}

enum Part {
    Student,
    /// A number.
    Try,
    Any,
    Text(String),
}

impl Pattern {
    pub fn parse(text: &str) -> Result<Pattern, Error> {
        let wrong = || {
            Error::Usage(format!(
                "the pattern {text:?} needs one {{student}}, and may have {{try}} and {{}}: --names '{{student}}_{{}}_{{try}}'"
            ))
        };
        let (mut parts, mut rest) = (Vec::new(), text);
        while !rest.is_empty() {
            let (before, after) = rest.split_once('{').unwrap_or((rest, ""));
            if !before.is_empty() {
                parts.push(Part::Text(before.to_string()));
            }
            if before.len() == rest.len() {
                break;
            }
            let (word, after) = after.split_once('}').ok_or_else(wrong)?;
            parts.push(match word {
                "student" => Part::Student,
                "try" => Part::Try,
                "" => Part::Any,
                _ => return Err(wrong()),
            });
            rest = after;
        }
        let count = |is: fn(&Part) -> bool| parts.iter().filter(|part| is(part)).count();
        let students = count(|part| matches!(part, Part::Student));
        match students == 1 && count(|part| matches!(part, Part::Try)) <= 1 {
            true => Ok(Pattern {
                text: text.to_string(),
                parts,
            }),
            false => Err(wrong()),
        }
    }

    /// The student and the number of the try, if the name fits the pattern.
    pub(super) fn captures(&self, name: &str) -> Option<(String, Option<u64>)> {
        let mut found = (String::new(), None);
        match_parts(&self.parts, name, &mut found).then_some(found)
    }
}

/// Matches `name` against `parts`. Each placeholder takes the shortest text that lets the rest match.
fn match_parts(parts: &[Part], name: &str, found: &mut (String, Option<u64>)) -> bool {
    let Some((part, others)) = parts.split_first() else {
        return name.is_empty();
    };
    if let Part::Text(text) = part {
        return name
            .strip_prefix(text.as_str())
            .is_some_and(|rest| match_parts(others, rest, found));
    }
    let ends = name.char_indices().map(|(i, c)| i + c.len_utf8());
    for end in ends {
        let (taken, rest) = name.split_at(end);
        let number = taken.parse().ok();
        if matches!(part, Part::Try) && number.is_none() {
            return false;
        }
        if match_parts(others, rest, found) {
            match part {
                Part::Student => found.0 = taken.to_string(),
                Part::Try => found.1 = number,
                _ => {}
            }
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(pattern: &str, name: &str) -> Option<(String, Option<u64>)> {
        Pattern::parse(pattern).unwrap().captures(name)
    }

    #[test]
    fn names_of_course_systems_are_taken_apart() {
        let ann = |number| Some(("mary-ann".to_string(), number));
        assert_eq!(read("{student}-{try}", "mary-ann-12"), ann(Some(12)));
        assert_eq!(read("{student}_{}", "mary-ann_99_file"), ann(None));
        assert_eq!(
            read("{student}_{}_{try}", "mary-ann_LATE_7_3"),
            ann(Some(3))
        );
        assert_eq!(read("{student}-{try}", "mary"), None);
        for wrong in ["", "{try}", "{student}{student}", "{student", "{name}"] {
            assert!(Pattern::parse(wrong).is_err(), "{wrong}");
        }
    }
}
