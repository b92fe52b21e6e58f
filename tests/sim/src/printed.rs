//! Captures what the code under test prints, so that we can show just the failing run's output,
//! with each line next to its event.
//!
//! Under `cargo lab` and `cargo replay`, stdout and stderr go to one file, which this process can
//! read back and truncate. Anywhere else, nothing is captured, and output appears as usual.

use sim_trace::protocol::REMARK;
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::sync::LazyLock;

/// A handle to stdout, if it's a file that we can read.
static OUTPUT: LazyLock<Option<File>> = LazyLock::new(|| {
    std::env::var_os("LAB_REPORT").or_else(|| std::env::var_os("LAB_OUTPUT_IS_FILE"))?;
    let mut file = standard_output()?;
    let is_file = file.metadata().is_ok_and(|metadata| metadata.is_file());
    (is_file && file.read(&mut [0]).is_ok()).then_some(file)
});

#[cfg(unix)]
fn standard_output() -> Option<File> {
    let copy = std::os::fd::AsFd::as_fd(&io::stdout()).try_clone_to_owned();
    copy.ok().map(File::from)
}

#[cfg(windows)]
fn standard_output() -> Option<File> {
    let copy = std::os::windows::io::AsHandle::as_handle(&io::stdout()).try_clone_to_owned();
    copy.ok().map(File::from)
}

#[cfg(not(any(unix, windows)))]
fn standard_output() -> Option<File> {
    None
}

/// Prints text that comes from the test itself, marked so that `cargo lab` doesn't attribute it to
/// the learner's code.
pub(crate) fn remark(text: &str) {
    let prefix = match std::env::var_os("LAB_REPORT") {
        Some(_) => REMARK,
        None => "",
    };
    for line in text.lines() {
        println!("{prefix}{line}");
    }
}

/// An offset in the output file, or `None` if output isn't captured.
#[derive(Clone, Copy, Default)]
pub(crate) struct Printed(Option<u64>);

impl Printed {
    /// Marks the current end of the output.
    pub(crate) fn from_here() -> Printed {
        Printed(
            OUTPUT
                .as_ref()
                .map(|file| flushed_position(file).expect(EXPECT_OUTPUT_FILE)),
        )
    }

    /// Removes everything printed since this mark, and returns up to `max_bytes` of it.
    pub(crate) fn take(self, max_bytes: u64) -> String {
        match (self.0, OUTPUT.as_ref()) {
            (Some(start), Some(file)) => take(file, start, max_bytes).expect(EXPECT_OUTPUT_FILE),
            _ => String::new(),
        }
    }

    /// Removes everything printed since this mark.
    pub(crate) fn discard(self) {
        self.take(0);
    }
}

const EXPECT_OUTPUT_FILE: &str = "the runner's file for the output can be read and written";

fn flushed_position(mut file: &File) -> io::Result<u64> {
    io::stdout().flush()?;
    file.stream_position()
}

fn take(mut file: &File, start: u64, max_bytes: u64) -> io::Result<String> {
    let mut bytes = Vec::new();
    if flushed_position(file)? > start {
        file.seek(SeekFrom::Start(start))?;
        file.take(max_bytes).read_to_end(&mut bytes)?;
        file.set_len(start)?;
        file.seek(SeekFrom::Start(start))?;
    }
    Ok(String::from_utf8_lossy_owned(bytes))
}
