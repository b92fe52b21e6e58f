//! Replaces functions and files in a learner's lab, for `reset` and `solution --write`. If that
//! breaks the build, the change is rolled back.

use super::Part;
use super::functions::{self, Function};
use super::replacement::TwoRoutes;
use crate::ticker::{PROGRESS_INTERVAL_SECS, every_second};
use lab_base::error::Error;
use lab_base::portable::slashed;
use lab_core::build::cargo;
use lab_core::report::readable::print_wrapped;
use lab_core::run::testing::{self, Side};
use lab_core::source::backup;
use lab_core::source::learner_sources::{self, Files};
use lab_core::workbook::Workbook;
use lab_core::workbook::stage_set::StageSet;
use lab_source::rust_text::words;
use lab_source::skeleton::Sources;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

/// A change leaves the lab's other files in place.
const REMOVE_OTHERS: bool = false;

/// A set of pending replacements. Nothing is written until [`Change::apply`].
pub struct Change<'p> {
    workbook: &'p Workbook,
    part: &'p Part<'p>,
    dir: PathBuf,
    originals: Files,
    /// The compiled files, with the replacements so far. A file that isn't UTF-8 is decoded as
    /// Latin-1, which preserves its bytes.
    texts: Sources,
    changed: BTreeSet<PathBuf>,
    /// A line for each replacement, to show to the learner.
    pub summary: String,
    /// Whether something that's replaced is shared with the other route, or with a stage outside
    /// the part.
    pub touches_other_work: bool,
    /// The files that have the learner's work, and that both routes use.
    shared_work: BTreeSet<PathBuf>,
    /// False as long as we've only replaced bodies with `todo!`.
    may_break_build: bool,
    replaces_whole_file: bool,
}

impl<'p> Change<'p> {
    pub fn new(workbook: &'p Workbook, part: &'p Part<'p>) -> Result<Change<'p>, Error> {
        let dir = workbook.lab_folder(&part.lab.name);
        let mut originals = Files::new();
        let mut texts = Sources::new();
        for path in learner_sources::with_unused_texts(&dir).into_keys() {
            let file = dir.join(&path);
            let bytes = fs::read(&file).map_err(Error::file("read", &file))?;
            let text = String::from_utf8(bytes.clone())
                .unwrap_or_else(|_| bytes.iter().copied().map(char::from).collect());
            texts.insert(path.clone(), text);
            originals.insert(path, bytes);
        }

        let routes = TwoRoutes::read(workbook, part.lab)?;
        Ok(Change {
            workbook,
            part,
            dir,
            originals,
            texts: lab_source::modules::compiled(texts),
            changed: BTreeSet::new(),
            summary: String::new(),
            touches_other_work: false,
            shared_work: routes.map(|routes| routes.shared_work).unwrap_or_default(),
            may_break_build: false,
            replaces_whole_file: false,
        })
    }

    /// Replaces each function of the part's tasks with its version in `ours`, except in the files
    /// that are already replaced whole.
    pub fn replace_functions(&mut self, ours: &Sources) -> Result<(), Error> {
        let mut wanted = functions::of_tasks(ours, &self.part.tasks());
        wanted.retain(|function| !self.changed.contains(&function.file));
        for function in &wanted {
            let yours = functions::find(&self.texts, function, ours).map_err(|problem| {
                Error::Usage(format!(
                    "{problem}, or start the whole lab over with `cargo lab reset {}`",
                    self.part.lab.name
                ))
            })?;
            self.replace_function(&yours, function, &ours[&function.file]);
        }
        Ok(())
    }

    fn replace_function(&mut self, yours: &Function, ours: &Function, our_text: &str) {
        let text = self.texts.entry(yours.file.clone()).or_default();
        let body = &our_text[ours.body.clone()];
        let is_different = words(&text[yours.body.clone()]) != words(body);
        // `todo!` can't stand in for an `impl Trait`.
        let has_impl = words(&text[yours.signature_range()]).contains(&"impl");
        if !has_impl && matches!(words(body)[..], ["{", "todo", "!", "(", _, ")", "}"]) {
            text.replace_range(yours.body.clone(), &with_line_ends_of(text, body));
        } else {
            // Our body uses our parameter names, so replace the signature too.
            let code = with_line_ends_of(text, &our_text[ours.after_name(our_text)]);
            text.replace_range(yours.after_name(text), &code);
            self.may_break_build = true;
        }

        // Our bodies don't compile in a `const fn`, not even `todo!` with a message.
        if let Some(keyword) = yours.const_keyword(text)
            && ours.const_keyword(our_text).is_none()
        {
            text.replace_range(keyword, "");
            self.may_break_build = true;
        }

        self.changed.insert(yours.file.clone());
        self.summary += &format!(
            "  `{}` in {} (task {})",
            yours.path,
            slashed(&yours.file),
            ours.tasks.join(", ")
        );
        self.end_summary_line(&yours.file, is_different);
    }

    pub fn replace_file(&mut self, path: &Path, new: &str) -> Result<(), Error> {
        let file = self.dir.join(path);
        if file.exists() && !self.originals.contains_key(path) {
            return Err(Error::Usage(format!(
                "can't back up and replace {}, because it's unreadable or in a symlinked directory",
                self.workbook.display_path(&file)
            )));
        }

        let text = self.texts.entry(path.to_path_buf()).or_default();
        *text = with_line_ends_of(text, new);
        self.changed.insert(path.to_path_buf());
        self.may_break_build = true;
        self.replaces_whole_file = true;

        self.summary += &format!("  all of {}", slashed(path));
        let other_stages = self
            .part
            .lab
            .stages_of(path)
            .into_iter()
            .filter(|stage| !self.part.has_stage(*stage))
            .map(StageSet::only)
            .reduce(StageSet::union);
        if let Some(others) = other_stages {
            self.summary += &format!(", including any work on {}", others.describe());
            self.touches_other_work = true;
        }
        self.end_summary_line(path, true);
        Ok(())
    }

    /// Ends the summary's line about a replacement in `path`.
    fn end_summary_line(&mut self, path: &Path, is_different: bool) {
        if is_different && self.shared_work.contains(path) {
            self.summary += ", for both routes";
            self.touches_other_work = true;
        }
        self.summary += "\n";
    }

    /// Backs up the lab, and writes the changes. If they break a lab that used to compile, this
    /// restores the old code and returns an error that ends with `advice`.
    pub fn apply(&self, advice: &str) -> Result<(), Error> {
        let files: Files = self
            .changed
            .iter()
            .map(|path| (path.clone(), self.encode(path)))
            .collect();
        backup::replace(self.workbook, &self.part.lab.name, &files, REMOVE_OTHERS)?;
        if !self.may_break_build {
            return Ok(());
        }

        print_wrapped("checking that the lab compiles\n");
        let Some(error) = self.build_and_find_error().transpose() else {
            return Ok(());
        };

        // Find out whether the change is to blame. We also restore if the check itself failed.
        self.restore()?;
        let error = error?;
        if self.build_and_find_error()?.is_none() {
            return Err(Error::Usage(format!(
                "your lab wouldn't compile with this change, so your code has been restored. The \
                 compiler said:\n  {error}\n{advice}"
            )));
        }

        learner_sources::write(&self.dir, &files, REMOVE_OTHERS)?;
        print_wrapped(&format!(
            "your lab didn't compile before this change, and it still doesn't:\n  {error}\n"
        ));
        Ok(())
    }

    /// Returns the file's new contents. If it wasn't UTF-8, they're Latin-1, with `?` for any
    /// character outside of that.
    fn encode(&self, path: &Path) -> Vec<u8> {
        let text = &self.texts[path];
        match self.originals.get(path) {
            Some(old) if str::from_utf8(old).is_err() => {
                text.chars().map(|c| c.try_into().unwrap_or(b'?')).collect()
            }
            _ => text.clone().into_bytes(),
        }
    }

    fn restore(&self) -> Result<(), Error> {
        let mut old = self.originals.clone();
        old.retain(|path, _| self.changed.contains(path));
        learner_sources::write(&self.dir, &old, REMOVE_OTHERS)?;
        for added in self.changed.iter().filter(|path| !old.contains_key(*path)) {
            let file = self.dir.join(added);
            fs::remove_file(&file).map_err(Error::file("remove", &file))?;
        }
        Ok(())
    }

    /// Builds the lab, and returns the first error. If we replaced a whole file, its types may no
    /// longer match the tests, so the part's tests are built too.
    fn build_and_find_error(&self) -> Result<Option<String>, Error> {
        if let Err(missing) = self.workbook.require_lib(&self.part.lab.name) {
            return Ok(Some(missing.to_string()));
        }

        let mut package = testing::package(self.workbook, self.part.lab, Side::Learner);
        package.quiet = true;
        let targets: Vec<String> = if self.replaces_whole_file {
            self.part
                .stages()
                .iter()
                .map(|stage| stage.target())
                .collect()
        } else {
            Vec::new()
        };
        let tick = |seconds: u64| {
            if seconds.is_multiple_of(PROGRESS_INTERVAL_SECS) {
                eprintln!("  still compiling after {seconds} s");
            }
        };
        let never_cancel = AtomicBool::new(false);
        let built = every_second(tick, || {
            cargo::build_tests(&package, &targets, &never_cancel)
        })?;

        let has_programs = targets.iter().all(|target| built.program(target).is_some());
        // A lab with independent stages can produce test programs despite an error.
        let compiles = has_programs && built.left_out.is_empty() && built.errors().next().is_none();
        Ok((!compiles).then(|| built.first_error()))
    }
}

/// Converts `code` to the line endings that `file` uses.
fn with_line_ends_of(file: &str, code: &str) -> String {
    let code = code.replace("\r\n", "\n");
    if file.contains("\r\n") {
        code.replace('\n', "\r\n")
    } else {
        code
    }
}
