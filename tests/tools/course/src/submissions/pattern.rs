//! The pattern of `--names`, which lets an instructor describe a naming scheme that we don't know.
//!
//! `{student}` captures the student, `{try}` captures the number of the attempt, and `{}` matches
//! any text. For example, `{student}_{}_{try}` reads `mary-ann_LATE_7_3` as attempt 3 of
//! `mary-ann`.

use lab_base::error::Error;

#[derive(Clone)]
pub struct Pattern {
    /// The pattern as the instructor wrote it.
    pub text: String,
    parts: Vec<Part>,
}

#[derive(Clone)]
enum Part {
    Student,
    Try,
    Any,
    Text(String),
}

/// What a pattern found in a name.
#[derive(Default)]
pub(super) struct Captures {
    pub student: String,
    /// `None` if the pattern has no `{try}`.
    pub attempt: Option<u64>,
}

impl Pattern {
    pub fn parse(text: &str) -> Result<Pattern, Error> {
        let invalid = || {
            Error::Usage(format!(
                "the pattern {text:?} needs one {{student}}, and may have {{try}} and {{}}: \
                 --names '{{student}}_{{}}_{{try}}'"
            ))
        };

        let mut parts = Vec::new();
        let mut rest = text;
        while !rest.is_empty() {
            let (before, after) = rest.split_once('{').unwrap_or((rest, ""));
            if !before.is_empty() {
                parts.push(Part::Text(before.to_string()));
            }
            if before.len() == rest.len() {
                break;
            }
            let (placeholder, after) = after.split_once('}').ok_or_else(invalid)?;
            parts.push(match placeholder {
                "student" => Part::Student,
                "try" => Part::Try,
                "" => Part::Any,
                _ => return Err(invalid()),
            });
            rest = after;
        }

        let students = parts.iter().filter(|part| matches!(part, Part::Student));
        let tries = parts.iter().filter(|part| matches!(part, Part::Try));
        if students.count() != 1 || tries.count() > 1 {
            return Err(invalid());
        }
        Ok(Pattern {
            text: text.to_string(),
            parts,
        })
    }

    /// Returns `None` unless all of `name` matches.
    pub(super) fn captures(&self, name: &str) -> Option<Captures> {
        match_parts(&self.parts, name)
    }
}

/// Matches by backtracking. Each placeholder takes the shortest non-empty text that lets the rest
/// match.
fn match_parts(parts: &[Part], name: &str) -> Option<Captures> {
    let Some((part, later_parts)) = parts.split_first() else {
        return name.is_empty().then(Captures::default);
    };
    if let Part::Text(text) = part {
        return match_parts(later_parts, name.strip_prefix(text.as_str())?);
    }

    for (offset, c) in name.char_indices() {
        let (matched, rest) = name.split_at(offset + c.len_utf8());
        let number = matched.parse().ok();
        if matches!(part, Part::Try) && number.is_none() {
            return None;
        }
        if let Some(mut captures) = match_parts(later_parts, rest) {
            match part {
                Part::Student => captures.student = matched.to_string(),
                Part::Try => captures.attempt = number,
                Part::Any | Part::Text(_) => {}
            }
            return Some(captures);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(pattern: &str, name: &str) -> Option<(String, Option<u64>)> {
        let captures = Pattern::parse(pattern).unwrap().captures(name)?;
        Some((captures.student, captures.attempt))
    }

    #[test]
    fn a_pattern_captures_the_student_and_the_attempt() {
        let ann = |number| Some(("mary-ann".to_string(), number));
        assert_eq!(read("{student}-{try}", "mary-ann-12"), ann(Some(12)));
        assert_eq!(read("{student}_{}", "mary-ann_99_file"), ann(None));
        assert_eq!(
            read("{student}_{}_{try}", "mary-ann_LATE_7_3"),
            ann(Some(3))
        );
        assert_eq!(read("{student}-{try}", "mary"), None);
        for invalid in ["", "{try}", "{student}{student}", "{student", "{name}"] {
            assert!(Pattern::parse(invalid).is_err(), "{invalid}");
        }
    }
}
