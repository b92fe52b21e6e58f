//! Implements `cargo lab release VERSION`, which runs the release jobs and then makes two commits.
//!
//! The first commit is the release. It gets the tag, and it's the only one that has
//! `tests/release.sha256`. The second starts the next version and renames that list, because any
//! later change would make it stale.

use super::{check_version, read_releases};
use lab_base::error::Error;
use lab_base::portable;
use lab_base::style;
use lab_core::workbook::checksums::version::Version;
use lab_core::workbook::checksums::{self, LAST_RELEASE, LIST, RELEASES, skeletons};
use lab_core::workbook::generated::{self, lock_file};
use lab_core::workbook::{Workbook, durable, git};
use lab_source::contents::{File, Files};
use lab_source::{contents, file_list};
use std::io::{self, Read};
use std::path::Path;

/// Makes the release. Returns `Ok(false)` without committing anything if the version is
/// already released or a job fails.
pub fn run(workbook: &Workbook, version: &str) -> Result<bool, Error> {
    let root = &workbook.root;
    let version = parse_version(version)?;
    let start = require_clean_head(root)?;
    check_can_release(workbook, &version)?;

    if !check_version(workbook)? || !run_release_jobs(root)? {
        style::put("no release was made: every release job has to pass first\n");
        return Ok(false);
    }
    if require_clean_head(root)? != start {
        return Err(Error::Usage(
            "the commit changed while the jobs were running: run the command again".into(),
        ));
    }

    commit_and_tag(workbook, &version).map_err(|error| {
        Error::Environment(format!(
            "{error}\nThe release is incomplete. To undo it, run `git add --all` and `git reset \
             --hard {start}`"
        ))
    })?;
    style::put(&format!(
        "the tag v{version} is the release, and the commit after it starts {}. To publish both, \
         run `git push --follow-tags`\n",
        version.next_patch()
    ));
    Ok(true)
}

fn parse_version(word: &str) -> Result<Version, Error> {
    Version::parse(word)
        .filter(|version| version.to_string() == word && word.split('.').count() == 3)
        .ok_or_else(|| {
            Error::Usage(
                "`release` needs a three-part version number: `cargo lab release 1.2.0`".into(),
            )
        })
}

/// Returns the hash of `HEAD`, or an error if there are uncommitted changes.
fn require_clean_head(root: &Path) -> Result<String, Error> {
    if !git::is_repository(root) || checksums::is_handed_out(root) {
        return Err(Error::Usage(
            "you can only make a release in a clone of the workbook's repository".into(),
        ));
    }

    let changes = git::run(root, &["status", "--porcelain", "--untracked-files=normal"])?;
    if !changes.is_empty() {
        return Err(Error::Usage(format!(
            "commit or remove these changes first:\n{changes}"
        )));
    }
    git::run(root, &["rev-parse", "HEAD"])
}

/// Rejects an unusable version number or git setup now, before the jobs run.
fn check_can_release(workbook: &Workbook, version: &Version) -> Result<(), Error> {
    let root = &workbook.root;
    let current = workbook.version();
    if Version::parse(&current).is_some_and(|current| current > *version) {
        return Err(Error::Usage(format!(
            "the workbook is already at version {current}: choose this version or a higher one"
        )));
    }

    if !git::run(root, &["tag", "--list", &format!("v{version}")])?.is_empty() {
        return Err(Error::Usage(format!(
            "the tag v{version} already exists: choose a higher version"
        )));
    }

    if let Some(missing) = read_releases(workbook)?
        .iter()
        .find(|release| !release.exists_in(root))
    {
        return Err(Error::Usage(format!(
            "this clone doesn't have the released commit {}: if it's a shallow clone, run `git \
             fetch --unshallow`",
            missing.commit
        )));
    }

    // This fails if git doesn't know who is committing.
    git::run(root, &["var", "GIT_COMMITTER_IDENT"]).map(drop)
}

/// Returns true if every job that a release needs passes.
fn run_release_jobs(root: &Path) -> Result<bool, Error> {
    let status = lab_base::cargo::command()
        .current_dir(root)
        .args(["jobs", "--release"])
        .status()
        .map_err(Error::file("start", Path::new("cargo")))?;
    Ok(status.success())
}

fn commit_and_tag(workbook: &Workbook, version: &Version) -> Result<(), Error> {
    let released = commit_release(workbook, version)?;
    commit_next_version(workbook, version, &released)?;

    let tag = format!("v{version}");
    git::run(&workbook.root, &["tag", "--message", &tag, &tag, &released]).map(drop)
}

/// Makes the first commit, and returns its hash.
fn commit_release(workbook: &Workbook, version: &Version) -> Result<String, Error> {
    let root = &workbook.root;
    write_version(workbook, version)?;
    skeletons::append(root)?;
    // Get the list from git, because the directory can also have files that git ignores.
    git::run(root, &["add", "--all"])?;
    let tree = git::run(root, &["write-tree"])?;
    let tar = git::output(root, &["archive", "--format=tar", &tree])?;
    let files = workbook_files(&tar)
        .map_err(|error| Error::Environment(format!("cannot read git's archive: {error}")))?;
    checksums::write_list(root, &file_list::hashes(&files))?;
    commit(root, &format!("release: make {version}"))
}

fn workbook_files(tar: &[u8]) -> io::Result<Files> {
    let mut files = Files::new();
    for entry in tar::Archive::new(tar).entries()? {
        let mut entry = entry?;
        let path = portable::slashed(&entry.path()?);
        if entry.header().entry_type().is_file() && contents::is_workbook_file(&path) {
            let mut bytes = Vec::new();
            entry.read_to_end(&mut bytes)?;
            let is_executable = entry.header().mode()? & 0o100 != 0;
            files.insert(
                path,
                File {
                    bytes,
                    is_executable,
                },
            );
        }
    }
    Ok(files)
}

/// Makes the second commit, which records that `version` is the commit `released`.
fn commit_next_version(
    workbook: &Workbook,
    version: &Version,
    released: &str,
) -> Result<(), Error> {
    let root = &workbook.root;
    let next = version.next_patch();
    write_version(workbook, &next)?;
    git::run(root, &["mv", "--force", LIST, LAST_RELEASE])?;

    let earlier = checksums::read_or_empty(&root.join(RELEASES))?;
    let releases = format!("{}\n{released} {version}\n", earlier.trim_end());
    durable::replace(&root.join(RELEASES), releases.trim_start().as_bytes())?;
    commit(root, &format!("release: begin {next}")).map(drop)
}

/// Writes the version into the manifests, and brings all lock files up to date.
fn write_version(workbook: &Workbook, version: &Version) -> Result<(), Error> {
    let path = workbook.root.join("Cargo.toml");
    let old = format!("\nversion = \"{}\"", workbook.version());
    let new = format!("\nversion = \"{version}\"");
    let manifest = checksums::read_or_empty(&path)?.replacen(&old, &new, 1);
    if Version::from_manifest(manifest.as_bytes()).as_ref() != Some(version) {
        return Err(Error::Environment(format!(
            "Cargo.toml needs the line `{}` in [workspace.package]",
            old.trim()
        )));
    }
    durable::replace(&path, manifest.as_bytes())?;

    lock_file::resolve(&workbook.root)?;
    for lab in &workbook.labs {
        for file in generated::for_lab(workbook, lab)? {
            generated::write(&workbook.root, &file)?;
        }
        lock_file::write(workbook, &lab.name)?;
    }
    Ok(())
}

/// Commits every change, and returns the new commit's hash.
fn commit(root: &Path, subject: &str) -> Result<String, Error> {
    git::run(root, &["add", "--all"])?;
    git::run(
        root,
        &["commit", "--quiet", "--allow-empty", "--message", subject],
    )?;
    git::run(root, &["rev-parse", "HEAD"])
}
