//! Makes the compiler read a modified copy of the learner's sources, while its errors and panics
//! still show the learner's paths.
//!
//! [`substitute_sources`] writes the copy before cargo starts, and the rustc wrapper then calls
//! [`redirect_arguments`]. There are two [kinds](Kind) of copy, and a build uses at most one.

use crate::build::build_folder::PROFILE;
use crate::build::package::Package;
use crate::build::{own_traits, probes};
use crate::source::authorship::Skeleton;
use crate::source::learner_sources;
use lab::error::Error;
use lab::modules;
use lab::skeleton::{self, Sources};
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The environment variable that tells the rustc wrapper where the learner's sources are.
const SOURCES_VAR: &str = "LAB_SOURCES";

/// Why a copy is compiled.
#[derive(Clone, Copy)]
pub enum Kind {
    /// The results depend on it. It restores [derived traits](own_traits), or leaves out an
    /// [independent stage](super::independent) that doesn't compile.
    Required,
    /// It only adds [`probes`].
    Probed,
}

impl Kind {
    /// Returns the environment variable that tells the rustc wrapper where the copy is.
    fn variable(self) -> &'static str {
        match self {
            Kind::Required => "LAB_INSTEAD",
            Kind::Probed => "LAB_PROBED",
        }
    }

    /// Returns the copy's directory, and a number of codegen units that no other build uses. A
    /// different profile setting makes cargo keep the copy's artifacts separate.
    fn dir_and_codegen_units(self) -> (&'static str, u32) {
        match self {
            Kind::Required => ("derived", 255),
            Kind::Probed => ("probed", 254),
        }
    }
}

/// Makes `cargo` compile a copy of the learner's sources if there's a reason to, or if the caller
/// passes a `copy`. The files are written to the build directory `dir`.
pub fn substitute_sources(
    cargo: &mut Command,
    package: &Package,
    dir: &Path,
    copy: Option<&Sources>,
) -> Result<(), Error> {
    let Some((kind, mut sources)) = modified_sources(package, copy) else {
        return Ok(());
    };
    // A lab may include its README as documentation.
    if let Ok(readme) = fs::read_to_string(package.dir.join("README.md")) {
        sources.insert("README.md".into(), readme);
    }

    let (subdir, codegen_units) = kind.dir_and_codegen_units();
    let copy_dir = dir.join(subdir).join(&package.name);
    skeleton::lay(&copy_dir, &sources)?;

    let name = &package.name;
    let setting = format!("profile.{PROFILE}.package.{name}.codegen-units={codegen_units}");
    cargo.args(["--config", &setting]);
    cargo.env(SOURCES_VAR, package.dir.join("src"));
    cargo.env(kind.variable(), copy_dir.join("src"));
    Ok(())
}

fn modified_sources(package: &Package, copy: Option<&Sources>) -> Option<(Kind, Sources)> {
    let skeleton = read_skeleton(package)?;
    // This includes the files that aren't modules, because `include_str!` may need them.
    let mut sources = copy
        .cloned()
        .unwrap_or_else(|| learner_sources::with_unused_texts(&package.dir));

    // In the file of an independent stage, the skeleton's types are only examples.
    let mut provided = skeleton.sources.clone();
    for (file, text) in &mut provided {
        if package.independent.iter().any(|module| module.is_in(file)) {
            text.clear();
        }
    }

    let derived = own_traits::with_derives(&modules::compiled(sources.clone()), &provided);
    if derived.is_some() || copy.is_some() {
        sources.extend(derived.unwrap_or_default());
        return Some((Kind::Required, sources));
    }

    // A class is graded with a single program, and nobody replays its runs.
    if package.single_program {
        return None;
    }
    Some((Kind::Probed, probes::with_probes(sources, &skeleton)?))
}

/// Returns the skeleton that a learner's package started from, or `None` for any other package. A
/// handout has the same skeleton as the instructor's workbook, so both compile the same code.
fn read_skeleton(package: &Package) -> Option<Skeleton> {
    let lab = package.name.strip_suffix("-lab")?;
    let skeleton = Skeleton::read(&package.root.join("solutions").join(lab));
    Some(skeleton.unwrap_or_else(|error| {
        lab::notes::say(&format!(
            "can't read solutions/{lab}/src, so any hand-written `PartialEq`, `Ord` or `Hash` is \
             compiled as is, even though grading uses the derived one ({error})"
        ));
        Skeleton::default()
    }))
}

/// Rewrites the compiler's arguments to use the copy of this `kind`. Returns `None` if there is no
/// such copy, or if the compiler isn't building the lab's library.
pub fn redirect_arguments(arguments: &[OsString], kind: Kind) -> Option<Vec<OsString>> {
    let sources = PathBuf::from(std::env::var_os(SOURCES_VAR)?);
    let copy = PathBuf::from(std::env::var_os(kind.variable())?);

    let library = fs::canonicalize(sources.join("lib.rs")).ok();
    let is_library = |argument: &OsString| {
        let is_rust = Path::new(argument)
            .extension()
            .is_some_and(|extension| extension == "rs");
        is_rust && fs::canonicalize(argument).ok() == library
    };
    let index = arguments.iter().position(is_library)?;

    let real_path = Path::new(&arguments[index]);
    let mut redirected = arguments.to_vec();
    redirected[index] = copy.join("lib.rs").into();
    redirected.push(remap_argument(
        &copy,
        real_path.parent().unwrap_or(real_path),
    ));
    Some(redirected)
}

/// Returns the argument that lets an error in a test program quote the lab's library, or `None` if
/// the library has no probes.
///
/// The compiler only quotes a file if it's exactly what the library was built from. With this
/// argument, it reverses the library's mapping and finds the copy.
pub fn argument_to_quote_probed() -> Option<OsString> {
    let sources = PathBuf::from(std::env::var_os(SOURCES_VAR)?);
    let copy = PathBuf::from(std::env::var_os(Kind::Probed.variable())?);
    let package = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR")?);
    let root = std::env::current_dir().ok()?;

    // The library knows its files by the path that its manifest spells out, as in
    // `tests/graded/rpc/../../../labs/rpc/src`. With any other layout, the error has no quote.
    let package = package.strip_prefix(&root).ok()?;
    let back_to_root: PathBuf = package.components().map(|_| "..").collect();
    let sources = sources.strip_prefix(&root).ok()?;
    Some(remap_argument(
        &copy,
        &package.join(back_to_root).join(sources),
    ))
}

fn remap_argument(from: &Path, to: &Path) -> OsString {
    let mut argument = OsString::from("--remap-path-prefix=");
    argument.push(from);
    argument.push("=");
    argument.push(to);
    argument
}
