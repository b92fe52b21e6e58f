//! `lab new-system FOLDER` creates an ordinary crate for the user's own system, with a small node,
//! a simulation test and a binary.
//!
//! The crate depends on the workbook's simulator. It gets it from the `--git` URL if there is one.
//! Otherwise an installed `lab` copies the simulator into the crate, and a clone is used by path.

mod protoc;
mod template;
mod workspace;

use crate::embedded::Release;
use crate::workbook;
use lab_base::error::Error;
use lab_base::{root, style};
use lab_source::contents::{File, Files};
use std::path::Path;
use template::Template;

/// The workbook's packages that the new crate depends on.
const PACKAGES: [&str; 3] = ["labs/node", "tests/sim", "tests/tools/replay"];

/// The other paths that the [`PACKAGES`] need when they're copied out of the workbook.
const SUPPORT_FILES: [&str; 6] = [
    "Cargo.toml",
    "LICENSE",
    "book/src/assets/live/html.js",
    "book/theme",
    "tests/tools/base",
    "tests/tools/debugger",
];

const VENDOR_DIR: &str = "vendor/workbook";

/// Names that cargo or one of the crate's dependencies already uses.
const RESERVED_NAMES: [&str; 13] = [
    "build",
    "deps",
    "examples",
    "incremental",
    "lab-replay",
    "node",
    "protobuf",
    "raft",
    "replay",
    "serde",
    "sim",
    "slog",
    "tokio",
];

/// Where the new crate gets the workbook's [`PACKAGES`] from.
enum Source {
    Git { url: String },
    Path { root: String },
}

impl Source {
    /// Returns the `git` or `path` entry of a dependency on `package`, as TOML.
    fn dependency(&self, package: &str) -> String {
        let escape = |text: &str| text.replace('\\', "\\\\").replace('"', "\\\"");
        match self {
            Source::Git { url } => format!("git = \"{}\"", escape(url)),
            Source::Path { root } => format!("path = \"{}/{package}\"", escape(root)),
        }
    }
}

#[derive(clap::Args)]
pub struct Args {
    folder: String,
    /// Use the workbook at this git URL instead
    #[arg(long, value_name = "URL")]
    git: Option<String>,
    /// Start from a four-step exercise on this library (only `raft`)
    #[arg(long, value_name = "LIBRARY")]
    with: Option<String>,
}

pub fn command(args: Args, embedded: Option<Release>) -> Result<(), Error> {
    let name = args.folder;
    let dir = Path::new(&name);
    workbook::require_unused(dir)?;
    let template = template_for(args.with.as_deref())?;

    let mut files = Files::new();
    let source = match (args.git, embedded) {
        (Some(url), _) if url.contains("://") => Source::Git { url },
        (Some(_), _) => {
            return Err(Error::Usage(
                "--git needs a URL that starts with https://, ssh:// or file://".into(),
            ));
        }
        (None, Some(embedded)) => {
            files = vendored_files(embedded);
            Source::Path {
                root: VENDOR_DIR.into(),
            }
        }
        (None, None) => Source::Path {
            root: root::find()?.display().to_string(),
        },
    };

    for (path, text) in template.texts() {
        let mut text = text.replace("@name", &package_name(dir));
        for package in PACKAGES {
            text = text.replace(&format!("@{package}"), &source.dependency(package));
        }
        let file = File {
            bytes: text.into(),
            is_executable: false,
        };
        files.insert(path, file);
    }

    let note = workspace::create(dir, &files)?;
    style::put(&format!(
        "{name} is your crate. In that directory:\n{}",
        template.guide
    ));
    if let Some(note) = note {
        style::put(&format!("\n{note}"));
    }
    Ok(())
}

/// Returns the files of `release` that the new crate needs, moved to [`VENDOR_DIR`].
fn vendored_files(release: Release) -> Files {
    let is_needed = |path: &String| {
        PACKAGES
            .iter()
            .chain(&SUPPORT_FILES)
            .any(|prefix| Path::new(path).starts_with(prefix))
    };
    release
        .files()
        .into_iter()
        .filter(|(path, _)| is_needed(path))
        .map(|(path, file)| (format!("{VENDOR_DIR}/{path}"), file))
        .collect()
}

/// Returns the template for `--with LIBRARY`, after checking that this machine can build it.
fn template_for(library: Option<&str>) -> Result<Template, Error> {
    match library {
        None => Ok(template::HIGH_SCORE),
        Some("raft") => protoc::check().map(|()| template::RAFT),
        Some(other) => Err(Error::Usage(format!(
            "there is no template for `{other}`: the only one is `--with raft`"
        ))),
    }
}

/// Turns the name of `dir` into a valid package name.
fn package_name(dir: &Path) -> String {
    let name = dir
        .file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .to_lowercase()
        .split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty())
        .collect::<Vec<_>>()
        .join("-");
    if name.starts_with(char::is_alphabetic) && !RESERVED_NAMES.contains(&name.as_str()) {
        name
    } else {
        format!("my-system-{name}").trim_end_matches('-').into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directory_names_become_valid_package_names() {
        let names =
            ["../High Score/", "2pc", "sim", "系统"].map(|dir| package_name(Path::new(dir)));
        assert_eq!(
            names,
            ["high-score", "my-system-2pc", "my-system-sim", "my-system"]
        );
    }
}
