//! Lists the files that one sandboxed process needs, apart from the system and the toolchain.
//!
//! Anything that the compiler can read, a student's code can copy with `include_bytes!` or compile
//! with `#[path]`. That's why the list depends on the crate. For example, the graded tests need the
//! testing lab's referee, but the student's library must not find it.

use crate::workbook::LAB_PROOFS;
use lab_base::cargo::BUILD_DIR_VAR;
use std::ffi::OsString;
use std::path::{self, Path, PathBuf};
use std::{env, fs, io};

/// What a sandboxed process does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    CompileLibrary,
    CompileOwnTests,
    CompileGradedTests,
    RunTest,
}

pub struct Access {
    pub role: Role,
    /// The files and directory trees that the process can read, if they exist.
    pub read: Vec<PathBuf>,
    /// The ones that it can also change. The first one is also its temporary directory.
    pub write: Vec<PathBuf>,
    /// The package's directory. Paths such as `PACKAGE/../../labs` lead through it, but its
    /// contents stay out of reach.
    pub package: Option<PathBuf>,
    /// The working directory, whose contents also stay out of reach unless they're listed.
    pub current_dir: PathBuf,
}

/// Returns the directory that the runner created for the test to work in. A program that only lists
/// its tests doesn't have one.
pub fn work_dir() -> Option<PathBuf> {
    Some(path_in("LAB_REPORT")?.with_file_name("work"))
}

fn path_in(variable: &str) -> Option<PathBuf> {
    env::var_os(variable).map(PathBuf::from)
}

impl Access {
    /// Returns what the test that this process's environment describes needs.
    pub fn for_test(workbook: &Path) -> Access {
        let package = path_in("LAB_FOLDER");
        // The simulator starts with the failures that we recorded for the lab.
        let regressions = package.as_deref().and_then(Path::file_name).map(|lab| {
            let graded = workbook.join("tests/graded").join(lab);
            graded.join("regressions.json")
        });

        let read = [regressions, path_in("LAB_SCHEDULE")];
        // The runner creates a directory for each of these files.
        let dir_of = |variable| Some(path_in(variable)?.parent()?.to_path_buf());
        let write = [work_dir(), dir_of("LAB_REPORT"), dir_of("LAB_BREADCRUMB")];
        Access {
            role: Role::RunTest,
            read: read.into_iter().flatten().collect(),
            write: write.into_iter().flatten().collect(),
            package,
            current_dir: work_dir().unwrap_or_else(|| "/".into()),
        }
    }

    /// Returns what the compiler needs for the crate that cargo is building, or `None` if that's
    /// only our own code. Changes the `arguments` to use an incremental cache of the crate's role,
    /// because the common one has parts of the reference and of the hidden tests.
    pub fn for_compiler(arguments: &mut [OsString]) -> io::Result<Option<Access>> {
        let package = env::var("CARGO_PKG_NAME").unwrap_or_default();
        let crate_name = env::var("CARGO_CRATE_NAME").unwrap_or_default();
        let (lab, side) = package.rsplit_once('-').unwrap_or_default();
        let is_test = arguments.iter().any(|argument| argument == "--test");
        // The compiler runs in the builder's copy, which is laid out like the workbook.
        let copy = env::current_dir()?;
        let graded = copy.join("tests/graded").join(lab);
        let student = copy.join("labs").join(lab);

        let source = arguments
            .iter()
            .map(Path::new)
            .find(|path| path.extension().is_some_and(|extension| extension == "rs"));
        let Some(source) = source.map(fs::canonicalize).transpose()? else {
            return Ok(None);
        };

        // A student's own tests are also compiled in a copy of the reference's package.
        let (role, mut read) = if is_test && crate_name == "mine" {
            let own = vec![student.join("tests"), student.join("README.md")];
            let helpers = test_sources(&graded, false)?;
            (Role::CompileOwnTests, [own, helpers].concat())
        } else if side != "lab" {
            return Ok(None);
        } else if source.starts_with(&graded) {
            let tests = test_sources(&graded, crate_name.ends_with("_hidden"))?;
            (Role::CompileGradedTests, [vec![student], tests].concat())
        } else {
            (Role::CompileLibrary, vec![student])
        };

        let mut write = Vec::new();
        let mut caches = Vec::new();
        for i in 1..arguments.len() {
            let value = arguments[i].to_string_lossy().into_owned();
            match (arguments[i - 1].to_str(), value.split_once('=')) {
                (Some("--out-dir"), _) => write.push(path::absolute(value)?),
                (Some("-L"), Some(("dependency", dir))) => read.push(path::absolute(dir)?),
                // Cargo only lists the indirect dependencies with `-L`. The compiler also reads
                // the metadata next to a library.
                (Some("--extern"), Some((_, library))) => {
                    read.extend(path::absolute(library)?.parent().map(Path::to_path_buf));
                }
                (Some("-C"), Some(("incremental", _))) => {
                    let build_dir = path_in(BUILD_DIR_VAR)
                        .ok_or_else(|| io::Error::other(format!("{BUILD_DIR_VAR} isn't set")))?;
                    let cache = path::absolute(role.cache_dir(&build_dir))?;
                    fs::create_dir_all(&cache)?;
                    arguments[i] = format!("incremental={}", cache.display()).into();
                    caches.push(cache);
                }
                _ => {}
            }
        }

        Ok(Some(Access {
            role,
            read,
            write: [write, caches].concat(),
            package: None,
            current_dir: copy,
        }))
    }
}

/// Returns the directory below `build_dir` that has the incremental cache of a student's library.
pub fn library_cache(build_dir: &Path) -> PathBuf {
    Role::CompileLibrary.cache_dir(build_dir)
}

impl Role {
    fn cache_dir(self, build_dir: &Path) -> PathBuf {
        let name = match self {
            Role::CompileLibrary => "library",
            Role::CompileOwnTests => "own-tests",
            Role::CompileGradedTests | Role::RunTest => "graded-tests",
        };
        build_dir.join("sandbox/incremental").join(name)
    }
}

/// Returns the entries of a lab's `graded` directory, except for those that quote the reference,
/// and for `lab.toml`, which has the hints and the names of the hidden tests.
fn test_sources(graded: &Path, with_hidden: bool) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(graded)? {
        let name = entry?.file_name();
        let is_spoiler =
            name == "bugs" || name == "lab.toml" || LAB_PROOFS.iter().any(|proof| name == *proof);
        if !is_spoiler && (with_hidden || name != "hidden") {
            paths.push(graded.join(name));
        }
    }
    Ok(paths)
}
