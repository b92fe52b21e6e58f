//! The feedback of a class as one zip file. Canvas and Moodle find each student by the numbers in a file's name.

use super::record::{self, Record};
use super::{Course, feedback};
use crate::options::ReportKind;
use crate::submissions::{Identity, Sequence, download};
use crate::text::{folded, listed, print_escaped};
use flate2::{Compression, write::GzEncoder};
use lab::error::Error;
use lab_core::workbook::durable;
use std::collections::BTreeMap;
use std::io::{self, Cursor, Write};
use std::path::Path;
use zip::write::{SimpleFileOptions, ZipWriter};

const PAGE: &str = "feedback.html";
/// The kinds of a student's files whose names can carry feedback.
const EXTENSIONS: [&str; 5] = [".zip", ".gz", ".tgz", ".rs", ".txt"];

/// Writes the file for Canvas or for Moodle. It has the students who have handed in, and whose points are decided.
pub fn write(
    course: &Course,
    records: &[Record],
    kind: ReportKind,
    results: &Path,
) -> Result<(), Error> {
    let path = results.join(format!("{kind:?}-feedback.zip").to_lowercase());

    // The members of a group share one name.
    let mut files = BTreeMap::new();
    let mut left_out = Vec::new();
    for record in records.iter().filter(|record| !record.uploads.is_empty()) {
        let identity = course.identities.get(&record.student);
        let name = match kind {
            ReportKind::Canvas => canvas_name(record),
            _ => identity.and_then(|identity| moodle_name(record, identity)),
        };
        if let Some(name) = name.filter(|_| record.has_points()) {
            let bytes = content(&name, record).map_err(Error::file("write", &path))?;
            files.insert(name, bytes);
        } else {
            left_out.push(&record.student);
        }
    }

    if files.is_empty() {
        return record::remove_if_exists(&path);
    }
    durable::replace(&path, &zip(files).map_err(Error::file("write", &path))?)?;

    let mut text = format!("feedback to upload: {}\n", path.display());
    if !left_out.is_empty() {
        text += &format!(
            "  without {}: their feedback is in the `students` directory\n",
            listed(&left_out)
        );
    }
    print_escaped(&text);
    Ok(())
}

fn file_names(record: &Record) -> impl Iterator<Item = &str> {
    record
        .uploads
        .iter()
        .filter_map(|label| label.rsplit('/').next())
}

/// Canvas takes only the name of a file of the latest attempt (`app/models/abstract_assignment.rb`).
fn canvas_name(record: &Record) -> Option<String> {
    file_names(record)
        .filter(|name| matches!(Sequence::from_label(name), Sequence::FileId(_)))
        .filter(|name| {
            EXTENSIONS
                .iter()
                .any(|extension| name.to_lowercase().ends_with(extension))
        })
        .max_by_key(|name| Sequence::from_label(name))
        .map(str::to_string)
}

/// Moodle reads the number behind the first `_` (`mod/assign/feedback/file/importziplib.php`). Where groups submit, it is the
/// group's, which only the download has. A participant's number would then reach another group.
fn moodle_name(record: &Record, student: &Identity) -> Option<String> {
    let sender = file_names(record)
        .filter_map(download::parse)
        .map(|name| name.sender.identity)
        .find(|sender| !sender.moodle_id.is_empty());
    let owner = match sender {
        Some(group) if folded(&group.name) == folded(&student.group) => group,
        None if !student.group.is_empty() => return None,
        _ => student.clone(),
    };

    let name = owner.name.replace(['_', '/', '\\', '.', '~'], " ");
    let id = owner.moodle_id;
    (!id.is_empty()).then(|| format!("{name}_{id}_assignsubmission_file_{PAGE}"))
}

/// The feedback in the format that `name` promises, because Canvas shows it under the name of the student's own file.
fn content(name: &str, record: &Record) -> io::Result<Vec<u8>> {
    let page = feedback::page(record).into_bytes();
    match name.to_lowercase().rsplit('.').next() {
        Some("html") => Ok(page),
        Some("zip") => zip([(PAGE.to_string(), page)].into()),
        Some("gz" | "tgz") => {
            let mut header = tar::Header::new_gnu();
            header.set_size(page.len() as u64);
            header.set_mode(0o644);
            let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
            archive.append_data(&mut header, PAGE, &page[..])?;
            archive.into_inner()?.finish()
        }
        _ => Ok(feedback::text(record).into_bytes()),
    }
}

fn zip(files: BTreeMap<String, Vec<u8>>) -> io::Result<Vec<u8>> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in files {
        archive.start_file(name, SimpleFileOptions::default())?;
        archive.write_all(&bytes)?;
    }
    Ok(archive.finish()?.into_inner())
}
