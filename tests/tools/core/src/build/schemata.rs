//! Combines many modified copies of the reference solution into one program, so that we only have
//! to compile once.
//!
//! Each modified function gets all of its bodies, and picks one by the number in `LAB_PLANTED`:
//!
//! ```text
//! fn f() -> u8 { match crate::planted::number() { 4 => { 2 } 9 => { 3 } _ => { 1 } } }
//! ```
//!
//! This technique is called "mutant schemata" (Untch, Offutt and Harrold, ISSTA 1993). A copy that
//! changes more than function bodies is compiled separately.

use crate::build::built::Built;
use crate::build::package::Package;
use crate::build::scratch::Scratch;
use lab_base::error::Error;
use lab_source::rust_text::{Function, functions};
use lab_source::skeleton::Sources;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};

/// The module that tells a program which copy to run. It caches the variable, because every call to
/// a modified function needs it.
const ENV_SELECTOR: &str = r#"
mod planted {
    pub(crate) fn number() -> u32 {
        static NUMBER: std::sync::OnceLock<u32> = std::sync::OnceLock::new();
        let given = || std::env::var("LAB_PLANTED").ok()?.parse().ok();
        *NUMBER.get_or_init(|| given().unwrap_or(0))
    }
}
"#;

/// A version of that module for a program that switches between copies while it runs.
const SETTABLE_SELECTOR: &str = r#"
pub mod planted {
    use std::sync::atomic::{AtomicU32, Ordering};
    static NUMBER: AtomicU32 = AtomicU32::new(0);
    pub(crate) fn number() -> u32 {
        NUMBER.load(Ordering::Relaxed)
    }
    pub fn set(number: u32) {
        NUMBER.store(number, Ordering::Relaxed);
    }
}
"#;

/// Builds the test programs that the caller needs from a package.
type BuildFn<'a> = Box<dyn Fn(&Package) -> Result<Built, Error> + 'a>;

/// A copy's files, or the reason why it can't be used.
type CopyResult = Result<Sources, String>;

/// Modified copies of a reference solution. A copy's number is its index plus one.
pub struct Copies<'a> {
    scratch: &'a Scratch,
    build: BuildFn<'a>,
    copies: Vec<CopyResult>,
    combined: Option<CombinedProgram>,
    /// The combined program's compile error, if we couldn't attribute it to a copy.
    pub combined_error: Option<String>,
}

struct CombinedProgram {
    /// The numbers of the copies that it contains.
    numbers: BTreeSet<u32>,
    package: Package,
    built: Built,
}

/// The location of one copy's body in the combined source.
struct BodyLocation {
    file: PathBuf,
    /// The body's line numbers, starting at 1.
    lines: RangeInclusive<usize>,
    number: u32,
}

impl<'a> Copies<'a> {
    /// Builds the combined program, if at least two of the `copies` only differ in function bodies.
    /// The others are built on demand by [`Self::program`].
    pub fn new(
        scratch: &'a Scratch,
        copies: impl Iterator<Item = CopyResult>,
        build: BuildFn<'a>,
    ) -> Result<Copies<'a>, Error> {
        let reference = scratch.reference();
        let mut copies: Vec<CopyResult> = copies.collect();
        let mut combined_error = None;
        let combined = loop {
            let combinable: BTreeMap<u32, &Sources> = (1..)
                .zip(&copies)
                .filter_map(|(number, copy)| Some((number, copy.as_ref().ok()?)))
                .filter(|(_, copy)| differs_only_in_bodies(reference, copy))
                .collect();
            if combinable.len() < 2 {
                break None;
            }

            let (sources, locations) = weave(reference, &combinable, ENV_SELECTOR);
            let package = scratch.package(&sources);
            let built = build(&package)?;
            if !built.programs.is_empty() {
                break Some(CombinedProgram {
                    numbers: combinable.into_keys().collect(),
                    package,
                    built,
                });
            }

            // One broken copy breaks the whole program, so try again without the broken ones.
            let blamed = blame_copies(&locations, built.errors());
            if blamed.is_empty() {
                combined_error = Some(built.first_error());
                break None;
            }
            for (number, reason) in blamed {
                copies[number as usize - 1] = Err(reason);
            }
        };

        Ok(Copies {
            scratch,
            build,
            copies,
            combined,
            combined_error,
        })
    }

    /// Returns the package and build that run the copy at `index`. The inner error says why that
    /// copy can't be built.
    pub fn program(&self, index: usize) -> Result<Result<(Package, Built), String>, Error> {
        let copy = match &self.copies[index] {
            Ok(copy) => copy,
            Err(reason) => return Ok(Err(reason.clone())),
        };

        let number = u32::try_from(index + 1).ok();
        if let Some(combined) = &self.combined
            && number.is_some_and(|number| combined.numbers.contains(&number))
        {
            let mut package = combined.package.clone();
            package.planted = number;
            return Ok(Ok((package, combined.built.clone())));
        }

        let package = self.scratch.package(copy);
        let built = (self.build)(&package)?;
        Ok(if built.programs.is_empty() {
            Err(built.first_error())
        } else {
            Ok((package, built))
        })
    }
}

/// Returns true if `copy` only differs from `reference` in bodies that we can switch at run time.
pub fn differs_only_in_bodies(reference: &Sources, copy: &Sources) -> bool {
    let same_files = reference.keys().eq(copy.keys());
    same_files
        && reference
            .iter()
            .all(|(path, text)| text == &copy[path] || changed_bodies(text, &copy[path]).is_some())
}

/// Returns the bodies that differ in `copy`, by the function's index in the file. Returns `None` if
/// anything else differs, or if one of them can't be switched.
fn changed_bodies<'c>(reference: &str, copy: &'c str) -> Option<BTreeMap<usize, &'c str>> {
    let old_functions = functions(reference);
    let new_functions = functions(copy);
    if old_functions.len() != new_functions.len() {
        return None;
    }

    let mut changed = BTreeMap::new();
    let mut old_offset = 0;
    let mut new_offset = 0;
    for (index, (old, new)) in old_functions.iter().zip(&new_functions).enumerate() {
        let ((old_start, old_end), (new_start, new_end)) = match (old.body, new.body) {
            (Some(old_body), Some(new_body)) => (old_body, new_body),
            // A declaration without a body is compared as part of the text between bodies.
            (None, None) => continue,
            _ => return None,
        };
        if reference[old_offset..old_start] != copy[new_offset..new_start] {
            return None;
        }

        if reference[old_start..old_end] != copy[new_start..new_end] {
            if !can_switch_body(reference, old) {
                return None;
            }
            changed.insert(index, &copy[new_start..new_end]);
        }
        old_offset = old_end;
        new_offset = new_end;
    }
    (reference[old_offset..] == copy[new_offset..]).then_some(changed)
}

/// Returns false for a `const fn`, which can't read the environment, and for a function that
/// returns `impl Trait`, whose bodies would have different types.
fn can_switch_body(source: &str, function: &Function) -> bool {
    let Some((body, _)) = function.body else {
        return false;
    };
    let is_const = source[..function.start].trim_end().ends_with("const");
    let return_type = source[function.start..body].rsplit_once("->");
    !is_const && !return_type.is_some_and(|(_, return_type)| return_type.contains("impl "))
}

/// Attributes compile errors to copies, and returns the first error for each copy's number.
fn blame_copies<'a>(
    bodies: &[BodyLocation],
    errors: impl Iterator<Item = (&'a str, Option<&'a str>)>,
) -> BTreeMap<u32, String> {
    let mut blamed = BTreeMap::new();
    for (error, location) in errors {
        // A location looks like `src/lib.rs:7:9`.
        let mut parts = location.unwrap_or_default().rsplitn(3, ':').skip(1);
        let line = parts.next().and_then(|line| line.parse().ok());
        let (Some(line), Some(file)) = (line, parts.next().map(Path::new)) else {
            continue;
        };

        let contains_error =
            |body: &&BodyLocation| file.ends_with(&body.file) && body.lines.contains(&line);
        if let Some(body) = bodies.iter().find(contains_error) {
            // Leave out the line number, which refers to the generated source.
            let reason = || format!("{error} ({}, in the changed code)", body.file.display());
            blamed.entry(body.number).or_insert_with(reason);
        }
    }
    blamed
}

/// Combines `copies`, which must only differ in bodies, into one set of sources. The program
/// selects a copy by calling `planted::set` with its 1-based number.
pub fn switchable(reference: &Sources, copies: &[Sources]) -> Sources {
    let (sources, _) = weave(reference, &(1..).zip(copies).collect(), SETTABLE_SELECTOR);
    sources
}

/// Returns the combined sources, and the location of each copy's bodies in them. `selector` is the
/// source of the `planted` module.
fn weave(
    reference: &Sources,
    copies: &BTreeMap<u32, &Sources>,
    selector: &str,
) -> (Sources, Vec<BodyLocation>) {
    let mut woven = Sources::new();
    let mut locations = Vec::new();
    for (path, text) in reference {
        let mut bodies: BTreeMap<usize, Vec<(u32, &str)>> = BTreeMap::new();
        for (number, copy) in copies.iter().filter(|(_, copy)| copy[path] != *text) {
            for (function, body) in changed_bodies(text, &copy[path]).into_iter().flatten() {
                bodies.entry(function).or_default().push((*number, body));
            }
        }

        let mut file = String::with_capacity(text.len());
        let mut copied_to = 0;
        for (index, function) in functions(text).iter().enumerate() {
            if let (Some((from, to)), Some(others)) = (function.body, bodies.get(&index)) {
                file.push_str(&text[copied_to..from]);
                file.push_str("{ match crate::planted::number() {\n");
                for (number, body) in others {
                    let first = file.matches('\n').count() + 1;
                    // Writing to a string cannot fail.
                    let _ = writeln!(file, "{number} => {body}");
                    locations.push(BodyLocation {
                        file: path.clone(),
                        lines: first..=first + body.matches('\n').count(),
                        number: *number,
                    });
                }
                let _ = write!(file, "_ => {}\n}} }}", &text[from..to]);
                copied_to = to;
            }
        }
        file.push_str(&text[copied_to..]);

        if path == Path::new("src/lib.rs") {
            file.push_str(selector);
        }
        woven.insert(path.clone(), file);
    }
    (woven, locations)
}

#[cfg(test)]
mod tests {
    use super::*;

    const REFERENCE: &str = "pub const A: u8 = 1;\nfn f() -> u8 { 1 }\nconst fn c() -> u8 { 1 }\n\
        fn i() -> impl Copy { 1 }\n";

    fn library(text: &str) -> Sources {
        Sources::from([(PathBuf::from("src/lib.rs"), text.to_string())])
    }

    #[test]
    fn a_function_has_the_bodies_of_all_copies_that_change_it() {
        let two = library(&REFERENCE.replace("f() -> u8 { 1 }", "f() -> u8 { 2 }"));
        let three = library(&REFERENCE.replace("f() -> u8 { 1 }", "f() -> u8 { 3 }"));
        let (woven, locations) = weave(
            &library(REFERENCE),
            &BTreeMap::from([(4, &two), (9, &three)]),
            ENV_SELECTOR,
        );
        let text = &woven[Path::new("src/lib.rs")];
        let expected = "fn f() -> u8 { match crate::planted::number() {\n4 => { 2 }\n9 => { 3 }\n\
                        _ => { 1 }\n} }\nconst";
        assert!(text.contains(expected), "{text}");
        let errors = [1, 4, 5].map(|line| format!("solutions/toy/src/lib.rs:{line}:6"));
        let errors = errors
            .iter()
            .map(|location| ("E0308", Some(location.as_str())));
        let blamed = blame_copies(&locations, errors);
        assert_eq!(blamed.into_keys().collect::<Vec<u32>>(), [9]);
    }

    #[test]
    fn only_changes_to_switchable_bodies_are_combined() {
        let alone = |from: &str, to: &str| {
            let copy = REFERENCE.replacen(from, to, 1);
            assert_ne!(copy, REFERENCE);
            !differs_only_in_bodies(&library(REFERENCE), &library(&copy))
        };
        assert!(alone("A: u8 = 1", "A: u8 = 2"));
        assert!(alone("f() -> u8", "f(_: u8) -> u8"));
        assert!(alone("c() -> u8 { 1 }", "c() -> u8 { 2 }"));
        assert!(alone("Copy { 1 }", "Copy { 2 }"));
        assert!(alone("const fn", "fn g() {}\nconst fn"));
        assert!(!alone("f() -> u8 { 1 }", "f() -> u8 { 2 }"));
    }
}
