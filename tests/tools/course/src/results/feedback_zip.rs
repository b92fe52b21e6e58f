//! Packs the whole class's feedback into one zip file, which the instructor uploads to Canvas or
//! Moodle.
//!
//! Both systems route each file to a student by the numbers in its name. For Canvas, we reuse the
//! name of the student's own upload, such as `leeann_4711_98765_lock.zip`. For Moodle, it's a name
//! such as `Ann Lee_4711_assignsubmission_file_feedback.html`.

use super::record::{self, Record};
use super::{Course, feedback};
use crate::options::ReportKind;
use crate::submissions::{Identity, Sequence, download};
use crate::text::{folded, listed, print_escaped};
use flate2::{Compression, write::GzEncoder};
use lab_base::error::Error;
use lab_core::workbook::durable;
use std::collections::BTreeMap;
use std::io::{self, Cursor, Write};
use std::path::Path;
use zip::write::{SimpleFileOptions, ZipWriter};

const PAGE: &str = "feedback.html";
/// The file types that [`render_file`] can put feedback into for Canvas.
const EXTENSIONS: [&str; 5] = [".zip", ".gz", ".tgz", ".rs", ".txt"];

/// Writes the zip file for `kind`, which is Canvas or Moodle. It covers the students who submitted
/// something and have a grade, as long as we can name a file that the system would route to them.
/// If nobody is left, this removes the file of an earlier run.
pub fn write(
    course: &Course,
    records: &[Record],
    kind: ReportKind,
    results: &Path,
) -> Result<(), Error> {
    let path = results.join(format!("{kind:?}-feedback.zip").to_lowercase());

    // Members of a group who share a file name get a single entry.
    let mut files = BTreeMap::new();
    let mut left_out = Vec::new();
    for record in records.iter().filter(|record| !record.uploads.is_empty()) {
        let identity = course.identities.get(&record.student);
        let name = match kind {
            ReportKind::Canvas => canvas_name(record),
            _ => identity.and_then(|identity| moodle_name(record, identity)),
        };
        if let Some(name) = name.filter(|_| !record.needs_a_look()) {
            let bytes = render_file(&name, record).map_err(Error::file("write", &path))?;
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

/// Picks the upload whose name the feedback gets. Canvas only accepts a name from the latest
/// attempt (see its `app/models/abstract_assignment.rb`).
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

/// Builds the name for Moodle, which reads the number after the first `_` (see its
/// `mod/assign/feedback/file/importziplib.php`).
///
/// For group work, that must be the group's number, which only the download has. Without it we
/// return `None`, because the student's own number would send the feedback to some other group.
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

/// Renders the feedback in the format that the extension of `name` calls for, because Canvas shows
/// it under that name.
fn render_file(name: &str, record: &Record) -> io::Result<Vec<u8>> {
    let page = feedback::render_page(record).into_bytes();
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
        _ => Ok(feedback::render_text(record).into_bytes()),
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
