//! Streams the files of an untrusted zip, tar or gzip archive to a [`Visitor`], verifying the
//! checksums of the data that it reads.
//!
//! We never follow a link, or a path that leads out of the archive. So that such an entry doesn't
//! vanish silently, the visitor gets a *placeholder* for it: an empty file with a name such as
//! `table.rs (a link, which is not followed)`.

use super::decode_name;
use flate2::read::MultiGzDecoder;
use std::cell::Cell;
use std::io::{self, Read, Seek};
use zip::ZipArchive;
use zip::result::ZipError;

/// The components of a relative path.
pub type PathParts = Vec<String>;

/// Receives an archive's regular files and placeholders.
pub trait Visitor {
    /// Returns true if [`Visitor::file`] should be called for this file.
    fn wants(&mut self, path: &[String]) -> bool;
    /// Receives one file. `size` is the size that the archive declares. An error ends the visit.
    fn file(&mut self, path: PathParts, size: u64, content: &mut dyn Read) -> Result<(), String>;
}

/// A tar archive has no index, so skipped files are decompressed too. These limits include them.
const MAX_TAR_BYTES: u64 = 4 << 30;
const MAX_TAR_ENTRIES: usize = 1_000_000;
/// The limit on the headers and padding between two files of a tar archive.
const MAX_TAR_HEADER_BYTES: u64 = 1 << 20;

/// The number of bytes that [`has_signature`] needs.
pub const SIGNATURE_BYTES: u64 = 262;

/// The suffixes of the placeholders' names.
pub const LINK: &str = " (a link, which is not followed)";
pub const OUTSIDE: &str = " (its path leads out of the archive)";

const DAMAGED: &str = "the archive is damaged";

/// The extensions of archives, including the formats that we can't read.
const EXTENSIONS: [&str; 14] = [
    ".tar.gz", ".tgz", ".tar", ".zip", ".tar.xz", ".txz", ".tar.bz2", ".tbz2", ".tbz", ".tar.zst",
    ".tzst", ".7z", ".rar", ".gz",
];

/// Strips an archive's extension from `name`, or returns `None` if it doesn't have one.
pub fn stem(name: &str) -> Option<&str> {
    let lower = name.to_ascii_lowercase();
    let extension = EXTENSIONS
        .iter()
        .find(|extension| lower.ends_with(**extension))?;
    name.get(..name.len() - extension.len())
}

enum Format {
    Zip,
    Gzip,
    Tar,
}

fn format_of(head: &[u8]) -> Option<Format> {
    match head {
        [b'P', b'K', 3 | 5, ..] => Some(Format::Zip),
        [0x1f, 0x8b, ..] => Some(Format::Gzip),
        _ if head.get(257..262) == Some(b"ustar") => Some(Format::Tar),
        _ => None,
    }
}

/// Returns true if `head` is the start of an archive in a supported format.
pub fn has_signature(head: &[u8]) -> bool {
    format_of(head).is_some()
}

/// Reads up to [`SIGNATURE_BYTES`] bytes, ignoring errors.
pub fn head(content: impl Read) -> Vec<u8> {
    let mut head = Vec::new();
    let _ = content.take(SIGNATURE_BYTES).read_to_end(&mut head);
    head
}

/// Passes each file to `visitor`. The format is detected from the contents, and `name` is only used
/// to name a single gzipped file.
pub fn visit(
    mut archive: impl Read + Seek,
    name: &str,
    visitor: &mut dyn Visitor,
) -> Result<(), String> {
    let head = head(&mut archive);
    archive.rewind().map_err(describe_io_error)?;
    match format_of(&head) {
        Some(Format::Zip) => visit_zip(archive, visitor),
        Some(Format::Gzip) => visit_gzip(archive, name, visitor),
        Some(Format::Tar) => visit_tar(archive, visitor),
        None if head.is_empty() => Err("the archive is empty".into()),
        None => Err("it is not a zip, tar or tar.gz archive, or it is damaged".into()),
    }
}

/// Lists the paths in a zip archive without decompressing it. The list is empty for any other file.
pub fn zip_index(archive: impl Read + Seek) -> Vec<PathParts> {
    let Ok(archive) = ZipArchive::new(archive) else {
        return Vec::new();
    };
    archive
        .file_names_raw()
        .filter_map(|name| split_path(&decode_name(name)))
        .collect()
}

/// Copies a file, and fails unless it has its declared `size`.
pub fn copy(content: &mut dyn Read, size: u64, to: &mut dyn io::Write) -> Result<(), String> {
    // Asking for one more byte makes the reader reach the end, where it verifies the checksum.
    match io::copy(&mut content.take(size + 1), to) {
        Ok(copied) if copied == size => Ok(()),
        Ok(_) => Err(DAMAGED.into()),
        Err(error) => Err(describe_io_error(error)),
    }
}

/// Blames the archive for `error`, unless it comes from the operating system, like a full disk.
fn describe_io_error(error: io::Error) -> String {
    match error.raw_os_error() {
        Some(_) => error.to_string(),
        None => DAMAGED.into(),
    }
}

fn damaged<E>(_: E) -> String {
    DAMAGED.into()
}

fn visit_zip(archive: impl Read + Seek, visitor: &mut dyn Visitor) -> Result<(), String> {
    let mut archive = ZipArchive::new(archive).map_err(|_| format!("{DAMAGED} or cut off"))?;
    for index in 0..archive.len() {
        let entry = archive.by_index_data(index).map_err(damaged)?;
        // Old archivers write code page 437, which `name` decodes.
        let name = match str::from_utf8(entry.name_raw()) {
            Ok(name) => decode_name(name.as_bytes()),
            Err(_) => decode_name(entry.name().map_err(damaged)?.as_bytes()),
        };
        let is_dir = name.ends_with(['/', '\\']);
        let path = if is_dir {
            None
        } else if entry.is_symlink() {
            link_placeholder(&name)
        } else {
            split_path(&name)
        };
        let Some(path) = offer(path, visitor)? else {
            continue;
        };

        if entry.encrypted() {
            return Err("the archive is password-protected".into());
        }
        let mut file = archive.by_index(index).map_err(|error| match error {
            ZipError::UnsupportedArchive(_) | ZipError::CompressionMethodNotSupported(_) => {
                "the archive is compressed with a method other than deflate".to_string()
            }
            other => damaged(other),
        })?;
        visitor.file(path, file.size(), &mut file)?;
    }
    Ok(())
}

/// A reader that fails when its allowance is used up. Without it, the `tar` crate would read a
/// header of any length into memory.
struct Limited<'a, R> {
    inner: R,
    allowance: &'a Cell<u64>,
}

impl<R: Read> Read for Limited<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let len = self.inner.read(buffer)?;
        let remaining = self.allowance.get().checked_sub(len as u64);
        self.allowance
            .set(remaining.ok_or(io::ErrorKind::InvalidData)?);
        Ok(len)
    }
}

/// Visits a gzip file, which holds either a tar archive or a single file such as `run.log`.
fn visit_gzip(
    mut archive: impl Read + Seek,
    name: &str,
    visitor: &mut dyn Visitor,
) -> Result<(), String> {
    let is_tar = starts_with_tar_header(MultiGzDecoder::new(&mut archive));
    archive.rewind().map_err(describe_io_error)?;
    if is_tar {
        return visit_tar(MultiGzDecoder::new(archive), visitor);
    }

    // The visitor needs the size up front, so we decompress twice.
    let mut content = MultiGzDecoder::new(&mut archive).take(MAX_TAR_BYTES);
    let size = io::copy(&mut content, &mut io::sink()).map_err(describe_io_error)?;
    if size == MAX_TAR_BYTES {
        return Err("the archive holds more than 4 GiB".into());
    }
    archive.rewind().map_err(describe_io_error)?;
    match offer(split_path(stem(name).unwrap_or(name)), visitor)? {
        Some(path) => visitor.file(path, size, &mut MultiGzDecoder::new(archive)),
        None => Ok(()),
    }
}

fn starts_with_tar_header(mut content: impl Read) -> bool {
    let mut header = tar::Header::new_old();
    if content.read_exact(header.as_mut_bytes()).is_err() {
        return false;
    }
    let declared = header.cksum().ok();
    header.set_cksum();
    declared == header.cksum().ok()
}

/// Offers an entry to the visitor, and returns its path if the caller should deliver the contents.
/// A placeholder is delivered right here.
fn offer(path: Option<PathParts>, visitor: &mut dyn Visitor) -> Result<Option<PathParts>, String> {
    let Some(path) = path.filter(|path| visitor.wants(path)) else {
        return Ok(None);
    };
    if let Some(name) = path.last()
        && parse_placeholder(name).is_some()
    {
        visitor.file(path, 0, &mut io::empty())?;
        return Ok(None);
    }
    Ok(Some(path))
}

/// Splits a placeholder's name into the original name and the reason why we didn't read it.
pub fn parse_placeholder(name: &str) -> Option<(&str, &str)> {
    let split = |suffix: &'static str| {
        Some((
            name.strip_suffix(suffix)?,
            suffix.trim_matches([' ', '(', ')']),
        ))
    };
    split(LINK).or(split(OUTSIDE))
}

fn visit_tar(inner: impl Read, visitor: &mut dyn Visitor) -> Result<(), String> {
    let allowance = &Cell::new(MAX_TAR_HEADER_BYTES);
    let mut archive = tar::Archive::new(Limited { inner, allowance });
    let mut total = 0_u64;
    for (count, entry) in archive.entries().map_err(damaged)?.enumerate() {
        let mut entry = entry.map_err(damaged)?;
        let size = entry.size();
        total = total.saturating_add(size);
        if total > MAX_TAR_BYTES || count >= MAX_TAR_ENTRIES {
            return Err("the archive holds more than 4 GiB or a million files".into());
        }
        allowance.set(size + MAX_TAR_HEADER_BYTES);

        let kind = entry.header().entry_type();
        let name = decode_name(&entry.path_bytes());
        let path = if kind.is_symlink() || kind.is_hard_link() {
            link_placeholder(&name)
        } else if kind.is_file() || kind.is_contiguous() || kind.is_gnu_sparse() {
            split_path(&name)
        } else {
            None
        };
        if let Some(path) = offer(path, visitor)? {
            visitor.file(path, size, &mut entry)?;
        }
    }

    // Read to the end of the stream, where gzip has its checksum.
    io::copy(&mut archive.into_inner(), &mut io::sink()).map_err(damaged)?;
    Ok(())
}

/// Returns the path of a regular file, or of its placeholder if `name` has a `..` component.
/// Returns `None` if there's no file name.
fn split_path(name: &str) -> Option<PathParts> {
    let mut parts = safe_components(name);
    let file_name = parts.last_mut()?;
    if name.split(['/', '\\']).any(|part| part == "..") {
        file_name.push_str(OUTSIDE);
    }
    Some(parts)
}

fn link_placeholder(name: &str) -> Option<PathParts> {
    let mut parts = safe_components(name);
    parts.last_mut()?.push_str(LINK);
    Some(parts)
}

/// Splits a path into components that can't escape their directory. Colons are replaced, because
/// they could name a drive on Windows.
fn safe_components(name: &str) -> PathParts {
    name.split(['/', '\\'])
        .filter(|part| !["", ".", ".."].contains(part))
        .map(|part| part.replace([':', '\0'], "_"))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::{Compression, write::GzEncoder};
    use std::io::{Cursor, Write};

    struct ReadAll;

    impl Visitor for ReadAll {
        fn wants(&mut self, _: &[String]) -> bool {
            true
        }

        fn file(&mut self, _: PathParts, size: u64, content: &mut dyn Read) -> Result<(), String> {
            copy(content, size, &mut io::sink())
        }
    }

    fn read(bytes: &[u8]) -> Result<(), String> {
        visit(Cursor::new(bytes), "a.gz", &mut ReadAll)
    }

    /// Builds a tar archive with one entry, whose header declares `size` bytes.
    fn tar(kind: tar::EntryType, size: u64, content: &[u8]) -> Vec<u8> {
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(kind);
        header.set_size(size);
        let mut archive = tar::Builder::new(Vec::new());
        archive.append_data(&mut header, "a.rs", content).unwrap();
        archive.into_inner().unwrap()
    }

    #[test]
    fn paths_cannot_escape_their_directory() {
        let joined = |name| split_path(name).unwrap().join("/");
        assert_eq!(joined("./lock//src\\lib.rs"), "lock/src/lib.rs");
        assert_eq!(joined("/etc/passwd"), "etc/passwd");
        assert_eq!(joined("C:\\x"), "C_/x");
        assert_eq!(joined("a/../../x"), format!("a/x{OUTSIDE}"));
        for empty in ["..", "", "/"] {
            assert_eq!(split_path(empty), None, "{empty}");
        }
    }

    #[test]
    fn a_changed_byte_in_a_tar_gz_is_found() {
        let mut gzip = GzEncoder::new(Vec::new(), Compression::none());
        gzip.write_all(&tar(tar::EntryType::Regular, 5, b"a < b"))
            .unwrap();
        let mut bytes = gzip.finish().unwrap();
        assert_eq!(read(&bytes), Ok(()));
        let i = bytes
            .windows(5)
            .position(|window| window == b"a < b")
            .unwrap();
        bytes[i + 2] = b'>';
        assert_eq!(read(&bytes), Err(DAMAGED.into()));
    }

    #[test]
    fn a_tar_past_the_limits_is_refused() {
        let huge = read(&tar(tar::EntryType::Regular, 5 << 30, b""));
        assert!(huge.unwrap_err().contains("more than 4 GiB"));
        let name = vec![b'a'; 2 << 20];
        let long = tar(tar::EntryType::GNULongName, 2 << 20, &name);
        assert_eq!(read(&long), Err(DAMAGED.into()));
    }

    #[test]
    fn damaged_archives_are_refused() {
        for bytes in [
            &b""[..],
            b"PK\x03\x04 and no more",
            b"\x1f\x8b\x08",
            b"Rar!\x1a\x07",
            b"\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x00broken",
            &tar(tar::EntryType::Regular, 5, b"a < b")[..514],
        ] {
            assert!(read(bytes).is_err(), "{bytes:?}");
        }
    }

    #[test]
    fn stem_only_strips_archive_extensions() {
        assert_eq!(stem("Jörg.TAR.GZ"), Some("Jörg"));
        assert_eq!(stem("a.b.zip"), Some("a.b"));
        assert_eq!(stem("dave.tar.zst"), Some("dave"));
        assert_eq!(stem("table.rs"), None);
    }
}
