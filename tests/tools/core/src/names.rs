//! Works out which lab or stage a user means by a word such as `Raft`, `labs/lock/`, `2pc`,
//! `vouchers` or `1.2`.
//!
//! Only command lines and the course file are this lenient. Everything else uses the exact names
//! that [`Workbook::lab`] accepts. We suggest a correction for a typo but never apply it, because
//! commands such as `reset` change files.

use crate::hunt;
use crate::text::spelling::{normalized, suggestion};
use crate::workbook::manifest::{Lab, Stage};
use crate::workbook::stage_set::StageSet;
use crate::workbook::{LAB_PARENT_DIRS, Workbook, standing};
use lab_base::error::Error;
use lab_base::notes;
use lab_base::portable::resolved;
use std::path::Path;

/// What a word refers to: a lab, or one of its stages.
#[derive(Clone, Copy)]
pub struct Named<'w> {
    pub lab: &'w Lab,
    pub stage: Option<&'w Stage>,
}

impl<'w> Named<'w> {
    /// Returns the lab, for a command that doesn't take a stage. Prints a note if the user named
    /// one anyway.
    pub fn whole_lab(self) -> &'w Lab {
        if let Some(stage) = self.stage {
            notes::say(&format!(
                "`{}` is a stage of `{}`, but this command applies to the whole lab",
                stage.slug, self.lab.name
            ));
        }
        self.lab
    }

    /// Returns the named stage, or the stages in `option`, which is the value of `--stages`. It's
    /// an error to give both.
    pub fn stages(self, option: Option<&str>) -> Result<Option<StageSet>, Error> {
        match (self.stage, option) {
            (None, None) => Ok(None),
            (None, Some(text)) => parse_stage_set(self.lab, text).map(Some),
            (Some(stage), None) => Ok(Some(StageSet::only(stage.number()))),
            (Some(stage), Some(_)) => Err(Error::Usage(format!(
                "`{}` is a single stage: to use --stages, name its lab, `{}`",
                stage.slug, self.lab.name
            ))),
        }
    }
}

/// Looks `word` up as the name of a lab, then as a path, and finally as a stage of any lab. Fails
/// unless there's exactly one match.
pub fn find<'w>(workbook: &'w Workbook, word: &str) -> Result<Named<'w>, Error> {
    let no_such_lab = match workbook.lab(word) {
        Ok(lab) => return Ok(Named { lab, stage: None }),
        Err(error) => error,
    };
    if workbook.undecided.iter().any(|lab| lab == word) {
        // Don't let the name match another lab's stage.
        return Err(no_such_lab);
    }

    let mut found: Vec<Named<'_>> = workbook
        .labs
        .iter()
        .filter(|lab| matches_lab(lab, word))
        .map(|lab| Named { lab, stage: None })
        .collect();
    if found.is_empty() {
        found.extend(find_by_path(workbook, word)?);
    }
    if found.is_empty() && extract_number(word).is_none() {
        let in_each_lab = workbook.labs.iter().map(|lab| Named {
            lab,
            stage: find_stage(lab, word),
        });
        found.extend(in_each_lab.filter(|named| named.stage.is_some()));
    }

    if found.is_empty() {
        // The word may be about a lab that's left out.
        workbook.require_routes()?;
    }

    match found[..] {
        [named] => Ok(named),
        [] => Err(Error::Usage(match lab_of_hunt(workbook, word)? {
            Some(lab) => format!(
                "`{word}` is a hunt, but this command only works on a lab, such as `{lab}`. To \
                 open the hunt, run `cargo lab hunt {word}`"
            ),
            None => format!("{no_such_lab}{}", suggest_similar(workbook, word)),
        })),
        _ => Err(ambiguity_error(word, &found)),
    }
}

/// Returns the lab of the hunt called `name`, if there is such a hunt.
fn lab_of_hunt(workbook: &Workbook, name: &str) -> Result<Option<String>, Error> {
    // Parsing the bugs' pages takes every stage, but the short course hides some. Reload them.
    let mut hunts = hunt::all(&Workbook::at(workbook.root.clone())?)?.into_iter();
    Ok(hunts.find(|hunt| hunt.name == name).map(|hunt| hunt.lab))
}

/// Like [`find`], but also accepts the number of a stage or task in the learner's current lab.
pub fn find_for_learner<'w>(workbook: &'w Workbook, word: &str) -> Result<Named<'w>, Error> {
    if extract_number(word).is_none() || workbook.lab(word).is_ok() {
        return find(workbook, word);
    }

    let (lab, _) = standing::current(workbook, &standing::load(workbook)?)?;
    let stage = Some(stage(lab, word)?);
    Ok(Named { lab, stage })
}

/// Like [`find_for_learner`], but a `second` word can name the stage. If `first` names one too, as
/// in `vouchers 3.1`, they have to agree.
pub fn find_with_stage<'w>(
    workbook: &'w Workbook,
    first: &str,
    second: Option<&str>,
) -> Result<Named<'w>, Error> {
    let named = find_for_learner(workbook, first)?;
    let Some(second) = second else {
        return Ok(named);
    };

    let chosen = stage(named.lab, second)?;
    if named
        .stage
        .is_some_and(|other| other.number() != chosen.number())
    {
        return Err(Error::Usage(format!(
            "`{first}` and `{second}` are different stages: name only one"
        )));
    }
    Ok(Named {
        lab: named.lab,
        stage: Some(chosen),
    })
}

/// The subcommands of `cargo lab check`. Any other word there names a lab, so a lab can't have one
/// of these names.
pub const CHECKS: [&str; 14] = [
    "files",
    "foreign",
    "further",
    "generated",
    "hunts",
    "links",
    "mutants",
    "referee",
    "release",
    "short",
    "silence",
    "stages",
    "tasks",
    "variants",
];

/// Like [`find_stage`], but fails with a message that lists the lab's stages.
pub fn stage<'l>(lab: &'l Lab, word: &str) -> Result<&'l Stage, Error> {
    find_stage(lab, word).ok_or_else(|| {
        let slugs: Vec<&str> = lab.stages.iter().map(|stage| stage.slug.as_str()).collect();
        let is_task = extract_number(word).is_some_and(|number| number.contains('.'));
        Error::Usage(format!(
            "the lab `{}` has no {} `{word}`: its stages are {}, or {}{}{}",
            lab.name,
            if is_task { "task" } else { "stage" },
            StageSet::all(lab),
            slugs.join(", "),
            suggestion(word, &slugs),
            lab.why_missing()
        ))
    })
}

/// Finds a stage by its number, slug or title, one of its tasks, or the name of its chapter, test
/// file or source file.
pub fn find_stage<'l>(lab: &'l Lab, word: &str) -> Option<&'l Stage> {
    if let Some(stage) = lab.find_stage(word) {
        return Some(stage);
    }

    let number = extract_number(word);
    let mut found = lab.stages.iter().filter(|stage| match &number {
        Some(number) => number.parse() == Ok(stage.number()) || stage.tasks.contains(number),
        None => matches_stage(stage, word),
    });
    // Several stages may share a file, which then doesn't identify any of them.
    let first = found.next()?;
    found.next().is_none().then_some(first)
}

/// Returns the task that `word` names, along with its stage.
pub fn find_task<'l>(lab: &'l Lab, word: &str) -> Option<(&'l Stage, &'l String)> {
    let number = extract_number(word).unwrap_or_else(|| word.to_string());
    lab.stages.iter().find_map(|stage| {
        let task = stage.tasks.iter().find(|task| **task == number)?;
        Some((stage, task))
    })
}

/// Returns the number in `3`, `s3`, `stage-3`, `3.2` or `Task 3.2`.
fn extract_number(word: &str) -> Option<String> {
    let (label, number) = word.split_at(word.find(|c: char| c.is_ascii_digit())?);
    let has_label =
        label.is_empty() || ["s", "stage", "task"].contains(&normalized(label).as_str());
    let is_number = number.chars().all(|c| c.is_ascii_digit() || c == '.');
    (has_label && is_number).then(|| number.to_string())
}

fn matches_any<'n>(word: &str, names: impl IntoIterator<Item = &'n String>) -> bool {
    let word = normalized(word);
    !word.is_empty() && names.into_iter().any(|name| normalized(name) == word)
}

fn matches_lab(lab: &Lab, word: &str) -> bool {
    let package = format!("{}-lab", lab.name);
    matches_any(word, [&lab.name, &lab.title, &package]) || matches_any(word, &lab.aliases)
}

fn matches_stage(stage: &Stage, word: &str) -> bool {
    let chapter = format!("{}-{}", stage.number(), stage.slug);
    matches_any(word, [&stage.slug, &stage.title])
        || matches_any(word.trim_end_matches(".md"), [&chapter])
        || matches_any(word.trim_end_matches(".rs"), [&stage.target()])
        || matches_any(&word.replace('\\', "/"), &stage.files)
}

/// Interprets `word` as a lab's directory or a stage's file. The path can be relative to the
/// current directory, the workbook's root, or `labs`.
fn find_by_path<'w>(workbook: &'w Workbook, word: &str) -> Result<Option<Named<'w>>, Error> {
    let word = word.replace('\\', "/");
    if !word.contains(['/', '.']) {
        return Ok(None);
    }

    let root = resolved(&workbook.root)?;
    let bases = [Path::new("."), &root, &root.join("labs")];
    for path in bases.iter().flat_map(|base| resolved(&base.join(&word))) {
        let in_lab = LAB_PARENT_DIRS
            .iter()
            .filter_map(|parent| path.strip_prefix(root.join(parent)).ok())
            .find_map(|relative| lab_and_file(workbook, relative));
        let Some((lab, file)) = in_lab else { continue };

        let stage = find_stage(lab, file);
        if stage.is_some() || ["", "src"].contains(&file) {
            return Ok(Some(Named { lab, stage }));
        }
        if path.exists() {
            return Err(Error::Usage(format!(
                "`{word}` belongs to the lab `{0}`, but not to a single stage: use `{0}`, or a \
                 stage such as `{0} 1`",
                lab.name
            )));
        }
    }
    Ok(None)
}

/// Splits a path such as `lock/src/table.rs`.
fn lab_and_file<'w, 'p>(workbook: &'w Workbook, path: &'p Path) -> Option<(&'w Lab, &'p str)> {
    let mut parts = path.iter();
    let dir = parts.next()?.to_str()?;
    let lab = workbook.labs.iter().find(|lab| matches_lab(lab, dir));
    lab.zip(parts.as_path().to_str())
}

/// Parses a list such as `1-3,5`, in which a stage can also be given by any of its names.
fn parse_stage_set(lab: &Lab, text: &str) -> Result<StageSet, Error> {
    let numbers = text
        .split([',', ';'])
        .map(|part| resolve_to_numbers(lab, part.trim()))
        .collect::<Result<Vec<String>, Error>>()?
        .join(",");
    let stages: StageSet = numbers
        .parse()
        .map_err(|reason| Error::Usage(format!("--stages: {reason}")))?;
    stages.validate(lab)
}

/// Replaces the names in a single stage or a range of stages with numbers.
fn resolve_to_numbers(lab: &Lab, part: &str) -> Result<String, Error> {
    if !part.contains(|c: char| c.is_alphabetic() || c == '.') {
        return Ok(part.to_string());
    }

    let number = |word: &str| find_stage(lab, word.trim()).map(Stage::number);
    // Names can contain hyphens too, so try each hyphen as the middle of a range.
    let mut ranges = part
        .match_indices(['-', '–'])
        .filter_map(|(at, hyphen)| number(&part[..at]).zip(number(&part[at + hyphen.len()..])));
    match ranges.next() {
        Some((first, last)) if number(part).is_none() => Ok(format!("{first}-{last}")),
        _ => Ok(stage(lab, part)?.number().to_string()),
    }
}

/// Suggests labs and stages whose names are close to `word`, or to its last component if it's a
/// path.
fn suggest_similar(workbook: &Workbook, word: &str) -> String {
    let last = word.rsplit(['/', '\\']).find(|part| !part.is_empty());
    let mut names = Vec::new();
    for lab in &workbook.labs {
        names.push(&lab.name);
        names.extend(&lab.aliases);
        names.extend(lab.stages.iter().map(|stage| &stage.slug));
    }
    suggestion(last.unwrap_or(word), names)
}

fn ambiguity_error(word: &str, found: &[Named<'_>]) -> Error {
    let describe = |named: &Named<'_>| match named.stage {
        Some(stage) => format!("`{}/{}`", named.lab.name, stage.slug),
        None => format!("`{}`", named.lab.name),
    };
    let choices: Vec<String> = found.iter().map(describe).collect();
    Error::Usage(format!(
        "`{word}` matches more than one lab: did you mean {}?",
        choices.join(" or ")
    ))
}
