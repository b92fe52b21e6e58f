//! Keeps a compile error in one stage from costing the points of the others, in a lab that has
//! `independent = true`.
//!
//! The lab is a single library, which we first compile in full. If that fails, we remove the code
//! that the errors point to from our copy, and try again until the remaining tests compile. Line
//! numbers are preserved, and the learner's files are never modified.
//!
//! A stage owns every file that has the name of its module in its path, such as `src/vouchers.rs`,
//! `src/vouchers/ledger.rs` and `src/given/vouchers.rs`. An error in one of them marks the stage as
//! not built. The copy gets the skeleton's version of those files, so that a program that uses
//! every stage, such as `explore`, still compiles. In any other module, we only remove the item
//! that has the error. A faulty item in `lib.rs` itself still costs every stage.

use crate::build::built::Built;
use crate::build::diagnostics::CompileError;
use crate::build::package::{Module, Package, module_of};
use crate::source::learner_sources;
use lab_base::error::Error;
use lab_source::rust_text::{tokens, words};
use lab_source::skeleton::{self, Sources};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

const LIB_RS: &str = "src/lib.rs";

/// Each rebuild removes the code behind all the errors that the previous build found.
const MAX_REBUILDS: usize = 20;

/// Phrases in the compiler's errors about a missing item.
const MISSING_ITEM_PHRASES: [&str; 4] =
    ["unresolved", "cannot find", "failed to resolve", "]: no "];

/// Takes the failed build `combined`, and adds the targets that compile without the faulty code.
/// `build` compiles the given targets from the given sources.
pub fn build_remaining(
    package: &Package,
    targets: &[String],
    mut combined: Built,
    build: impl Fn(&[String], &Sources) -> Result<Built, Error>,
) -> Result<Built, Error> {
    let mut copy = PrunedSources {
        package,
        sources: learner_sources::with_unused_texts(&package.dir),
        skeleton: skeleton::derive(&package.root.join("solutions").join(package.lab()))?,
        causes: BTreeMap::new(),
    };
    let mut errors = combined.errors.clone();

    for rebuilds in 0..=MAX_REBUILDS {
        let before = copy.clone();
        for error in &errors {
            let cause = before.cause_of(error);
            let is_reported = combined
                .errors
                .iter()
                .any(|known| known.plain == error.plain);
            if cause.is_none() && !is_reported {
                combined.append_output(&error.plain, package.quiet);
                combined.errors.push(error.clone());
            }
            copy.remove_faulty_code(&before, error, cause, &mut combined);
        }

        let mut remaining = targets.to_vec();
        remaining.retain(|target| {
            !combined.programs.contains_key(target) && !combined.left_out.contains_key(target)
        });
        if remaining.is_empty() || copy.sources == before.sources || rebuilds == MAX_REBUILDS {
            // The first build's first error may belong to a stage that is left out.
            if rebuilds > 0
                && let Some(error) = errors.first()
            {
                let reason = before.cause_of(error).unwrap_or_else(|| error.describe());
                combined
                    .left_out
                    .extend(remaining.into_iter().map(|target| (target, reason.clone())));
            }
            break;
        }

        if rebuilds == 0 {
            combined.append_output(
                "note: building the other stages without the code that doesn't compile\n",
                package.quiet,
            );
        }
        let built = build(&remaining, &copy.sources)?;
        combined.programs.extend(built.programs);
        combined.crates_hint = combined.crates_hint.or(built.crates_hint);
        if built.cancelled {
            combined.cancelled = true;
            break;
        }
        errors = built.errors;
    }
    Ok(combined)
}

/// The learner's sources, without the code that is known not to compile.
#[derive(Clone)]
struct PrunedSources<'p> {
    package: &'p Package,
    sources: Sources,
    skeleton: Sources,
    /// For each module that we removed code from, the learner's error that made us do so.
    causes: BTreeMap<String, String>,
}

impl PrunedSources<'_> {
    /// Returns the file that `error` is in, relative to the directory of the lab or of its graded
    /// tests. If that's one of the lab's sources, also returns the byte range of the faulty item.
    fn locate(&self, error: &CompileError) -> Option<(PathBuf, Option<Range<usize>>)> {
        let (file, line) = error.origin.as_ref()?;
        let file = file.replace('\\', "/");
        let lab = self.package.lab();
        let split_at_dir = |dir: &str| file.rsplit_once(&format!("{dir}/{lab}/"));
        let (_, relative) = split_at_dir("labs").or_else(|| split_at_dir("tests/graded"))?;
        let file = PathBuf::from(relative);
        let item = self.sources.get(&file).map(|text| items_at(text, *line));
        Some((file, item))
    }

    /// If `error` only complains about something that we removed, returns the learner's original
    /// error.
    fn cause_of(&self, error: &CompileError) -> Option<String> {
        let (file, item) = self.locate(error)?;
        let text = self.sources.get(&file)?;

        // `lib.rs` mentions every module, so there we only look at the faulty item.
        let words = words(if file == Path::new(LIB_RS) {
            &text[item?]
        } else {
            text
        });
        let is_used = |name: &String| *name == module_of(&file) || words.contains(&name.as_str());
        let (_, cause) = self.causes.iter().find(|(name, _)| is_used(name))?;
        let is_missing = MISSING_ITEM_PHRASES
            .iter()
            .any(|phrase| error.summary.contains(phrase));
        is_missing.then(|| cause.clone())
    }

    /// Removes the code that caused `error` when `before` was compiled, and records the affected
    /// stages in `combined`. `cause` is the result of [`Self::cause_of`].
    fn remove_faulty_code(
        &mut self,
        before: &PrunedSources<'_>,
        error: &CompileError,
        cause: Option<String>,
        combined: &mut Built,
    ) {
        let Some((file, item)) = before.locate(error) else {
            return;
        };

        let code = item.clone().map(|item| words(&before.sources[&file][item]));
        // If a file is missing or isn't UTF-8, the error points to its `mod` declaration.
        let declared = match code.as_deref() {
            Some([.., "mod", name, ";"]) => Some(name.to_string()),
            _ => None,
        };

        let is_owner =
            |module: &&Module| declared.as_ref() == Some(&module.name) || module.owns(&file);
        let modules = self.package.independent.iter();
        let mut owners: Vec<&Module> = modules.clone().filter(is_owner).collect();
        if owners.is_empty() && item.is_none() {
            // The error is in a test of several stages, so go by the modules that it mentions.
            let is_named = |module: &&Module| error.summary.contains(&format!("::{}", module.name));
            owners.extend(modules.filter(is_named));
            owners.retain(|module| !combined.programs.contains_key(&module.target));
        }
        owners.retain(|module| !before.causes.contains_key(&module.name));

        let affects_all_stages = file == Path::new(LIB_RS) && declared.is_none() && cause.is_none();
        let reason = cause.unwrap_or_else(|| error.describe());
        for module in &owners {
            let reason = self
                .causes
                .entry(module.name.clone())
                .or_insert_with(|| reason.clone());
            combined
                .left_out
                .entry(module.target.clone())
                .or_insert_with(|| reason.clone());
            self.restore_skeleton(module);
        }

        // There's no stage to reset, so remove only the faulty item.
        if owners.is_empty()
            && !affects_all_stages
            && let Some(item) = item
            && let Some(text) = self.sources.get_mut(&file)
            && let Some(blanks) = text.get(item.clone()).map(blank_out)
        {
            text.replace_range(item, &blanks);
            let module = declared.unwrap_or_else(|| module_of(&file));
            self.causes.entry(module).or_insert(reason);
        }
    }

    /// Replaces a stage's files with the skeleton's, and declares its module again if necessary.
    fn restore_skeleton(&mut self, module: &Module) {
        self.sources.retain(|file, _| !module.owns(file));
        let stage_files = self.skeleton.iter().filter(|(file, _)| module.owns(file));
        self.sources
            .extend(stage_files.map(|(file, text)| (file.clone(), text.clone())));

        let declares = |text: &String| {
            words(text)
                .windows(2)
                .any(|pair| pair == ["mod", &module.name])
        };
        if self.skeleton.get(Path::new(LIB_RS)).is_some_and(declares)
            && let Some(library) = self.sources.get_mut(Path::new(LIB_RS))
            && !declares(library)
        {
            library.push_str(&format!("\npub mod {};\n", module.name));
        }
    }
}

/// Replaces `code` with whitespace that has the same length in bytes and the same line breaks.
fn blank_out(code: &str) -> String {
    code.bytes()
        .map(|byte| if byte == b'\n' { '\n' } else { ' ' })
        .collect()
}

/// Returns the byte range of the top-level items that overlap `line` (1-based), including their
/// comments. If there are none, returns the whole text.
fn items_at(text: &str, line: usize) -> Range<usize> {
    let lines = text.split_inclusive('\n');
    let line_start: usize = lines.clone().take(line - 1).map(str::len).sum();
    let line_end: usize = lines.take(line).map(str::len).sum();

    let tokens = tokens(text);
    let mut depth = 0_usize;
    let mut item_start = 0;
    for (index, token) in tokens.iter().enumerate() {
        let word = &text[token.clone()];
        match word {
            "{" | "(" | "[" => depth += 1,
            "}" | ")" | "]" => depth = depth.saturating_sub(1),
            _ => {}
        }

        let next = tokens.get(index + 1);
        let semicolon_follows = next.is_some_and(|next| &text[next.clone()] == ";");
        if depth > 0 || semicolon_follows || ![";", "}"].contains(&word) {
            continue;
        }
        if token.end <= line_start {
            item_start = token.end;
        } else if next.is_none_or(|next| next.start >= line_end) {
            return item_start..token.end;
        }
    }

    match tokens.last() {
        Some(last) if last.end > item_start => item_start..text.len(),
        _ => 0..text.len(),
    }
}

#[cfg(test)]
mod tests {
    use super::items_at;

    #[test]
    fn an_item_is_found_by_any_of_its_lines() {
        let text = "use a::{b};\n/// é\nfn c() {\n    d(\"}\");\n}\nmod e; mod f;\nfn open() {\n\n";
        let at = |line| text[items_at(text, line)].trim();
        assert_eq!(at(1), "use a::{b};");
        for line in 3..=5 {
            assert_eq!(at(line), "/// é\nfn c() {\n    d(\"}\");\n}");
        }
        assert_eq!(at(6), "mod e; mod f;");
        assert_eq!(at(8), "fn open() {");
    }
}
