//! Writes a site into the directory that the user chose, and leaves their own files there, such as
//! `CNAME` or `.git`. The only files that we ever remove are those of a site that we wrote earlier.

use lab_base::error::Error;
use lab_base::portable::resolved;
use lab_source::contents::{self, Files};
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

/// Lists the files that we wrote, one per line.
const LIST_FILE: &str = ".lab-site";

/// A directory that it's safe to write a site to.
pub struct SiteDir {
    path: PathBuf,
    /// The files of the site that's there now, relative to `path`.
    old_files: Vec<PathBuf>,
}

impl SiteDir {
    /// Accepts a directory that doesn't exist yet, has an earlier site, or is empty except for
    /// `.git`.
    pub fn check(requested: &Path, workbook: &Path) -> Result<SiteDir, Error> {
        let reject = |reason: &str| Err(Error::Usage(format!("{} {reason}", requested.display())));
        let path = resolved(requested)?;
        if path.starts_with(resolved(&workbook.join("book"))?) {
            return reject("is inside the book's sources: choose a directory outside `book`");
        }
        if path.is_file() {
            return reject("is a file: choose a new or empty directory");
        }

        let list = fs::read_to_string(path.join(LIST_FILE));
        let mut entries = fs::read_dir(&path).into_iter().flatten().flatten();
        if list.is_err() && entries.any(|entry| entry.file_name() != ".git") {
            return reject(
                "isn't empty, and isn't a site that this command wrote: choose a new or empty \
                 directory",
            );
        }

        let is_inside = |file: &PathBuf| {
            file.components()
                .all(|part| matches!(part, Component::Normal(_)))
        };
        let old_files = list
            .unwrap_or_default()
            .lines()
            .map(PathBuf::from)
            .filter(is_inside)
            .collect();
        Ok(SiteDir { path, old_files })
    }

    /// Removes the old site, and copies the one in `from` to its place.
    pub fn replace_with(&self, from: &Path) -> Result<(), Error> {
        let files = read_site(from).map_err(Error::file("read", from))?;

        for file in &self.old_files {
            // Errors are expected: the user may have deleted the file, or a directory may not be
            // empty.
            let _ = fs::remove_file(self.path.join(file));
            for dir in file.ancestors().skip(1).filter(|dir| !dir.is_empty()) {
                let _ = fs::remove_dir(self.path.join(dir));
            }
        }

        // Write the list first, so that the directory is still accepted if copying fails halfway.
        let list: String = files.keys().map(|name| format!("{name}\n")).collect();
        fs::create_dir_all(&self.path)
            .and_then(|()| fs::write(self.path.join(LIST_FILE), list))
            .map_err(Error::file("write", &self.path))?;
        for (name, file) in files {
            let to = self.path.join(name);
            file.put(&to).map_err(Error::file("write", &to))?;
        }
        Ok(())
    }
}

/// Reads the files in `dir`. Its entries are passed by name, because [`contents::read_paths`] would
/// otherwise skip hidden ones such as `.nojekyll`.
fn read_site(dir: &Path) -> io::Result<Files> {
    let names = fs::read_dir(dir)?
        .map(|entry| Ok(entry?.file_name().display().to_string()))
        .collect::<io::Result<Vec<_>>>()?;
    contents::read_paths(dir, &names.iter().map(String::as_str).collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn create_files(root: &Path, files: &[&str]) {
        for file in files.iter().map(|file| root.join(file)) {
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, "text").unwrap();
        }
    }

    #[test]
    fn a_second_site_replaces_the_first_and_keeps_the_files_of_the_user() {
        let temp_dir = tempfile::tempdir().unwrap();
        let root = temp_dir.path();
        let site = root.join("site");
        create_files(
            root,
            &[
                "first/index.html",
                "first/old/page.html",
                "second/.nojekyll",
                "second/index.html",
                "site/.git/HEAD",
            ],
        );

        SiteDir::check(&site, root)
            .unwrap()
            .replace_with(&root.join("first"))
            .unwrap();
        create_files(&site, &["CNAME"]);
        SiteDir::check(&site, root)
            .unwrap()
            .replace_with(&root.join("second"))
            .unwrap();

        let expected = [".git/HEAD", LIST_FILE, ".nojekyll", "CNAME", "index.html"];
        let files = read_site(&site).unwrap();
        assert_eq!(files.keys().collect::<Vec<_>>(), expected);
        assert!(!site.join("old").exists());
    }

    #[test]
    fn other_files_and_the_sources_of_the_book_are_refused() {
        let root = tempfile::tempdir().unwrap();
        create_files(root.path(), &["notes/todo.txt", "book/book.toml"]);
        let cases = [
            ("notes", "isn't empty"),
            ("missing/../notes", "isn't empty"),
            ("missing/../book/site", "sources"),
            ("notes/todo.txt", "is a file"),
            ("book/src/site", "sources"),
        ];
        for (dir, reason) in cases {
            let error = SiteDir::check(&root.path().join(dir), root.path())
                .err()
                .unwrap();
            assert!(error.to_string().contains(reason), "{error}");
        }
    }
}
