//! Backs up a learner's code to `.lab/backup/<lab>/<timestamp>` before a command overwrites it.

use crate::source::learner_sources::{self, Files};
use crate::workbook::Workbook;
use lab_base::error::Error;
use lab_base::style;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

/// Backs up the lab's `src`, and then writes `files` to it. With `remove_others`, the other files
/// in `src` are deleted, except for hidden ones.
pub fn replace(
    workbook: &Workbook,
    lab: &str,
    files: &Files,
    remove_others: bool,
) -> Result<(), Error> {
    let package = workbook.lab_folder(lab);
    // Print the backup's location first. If the disk fills up, the backup is all that's left.
    create_and_report(workbook, lab, &package)?;
    learner_sources::write(&package, files, remove_others)
}

/// Backs up the package's `src` under `name`, and prints where the backup is.
pub fn create_and_report(workbook: &Workbook, name: &str, package: &Path) -> Result<(), Error> {
    if let Some(backup) = create_backup(workbook, name, package)? {
        let shown = workbook.display_path(&backup);
        style::put(&format!("your work is backed up in {shown}\n"));
    }
    Ok(())
}

/// Returns the new backup's directory, or `None` if there was nothing to copy.
fn create_backup(workbook: &Workbook, lab: &str, package: &Path) -> Result<Option<PathBuf>, Error> {
    let backup = create_timestamped_dir(&workbook.own_folder().join("backup").join(lab))?;
    let copied = learner_sources::copy(package, &backup);
    if !matches!(copied, Ok(true)) {
        // Remove the empty or partial backup. The original is still intact.
        let _ = fs::remove_dir_all(&backup);
    }
    Ok(copied?.then_some(backup))
}

/// Creates a directory in `backups` that's named after the current time in UTC. If that name is
/// taken, it gets a suffix such as `-2`.
pub fn create_timestamped_dir(backups: &Path) -> Result<PathBuf, Error> {
    fs::create_dir_all(backups).map_err(Error::file("create", backups))?;
    let seconds = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .map_or(0, |elapsed| elapsed.as_secs());
    let name = timestamp(seconds);

    let mut dir = backups.join(&name);
    let mut count = 1;
    loop {
        match fs::create_dir(&dir) {
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {
                count += 1;
                dir = backups.join(format!("{name}-{count}"));
            }
            Err(error) => return Err(Error::file("create", &dir)(error)),
            Ok(()) => return Ok(dir),
        }
    }
}

/// Formats a Unix time as `2026-03-01T08-05-09`, which is a valid file name on every system.
fn timestamp(seconds: u64) -> String {
    let days = seconds / 86_400;
    let second_of_day = seconds % 86_400;

    // This is Howard Hinnant's `civil_from_days`. It counts from March 1 of the year 0, in eras of
    // 400 years.
    let days = days + 719_468;
    let era = days / 146_097;
    let day_of_era = days % 146_097;
    let leap = day_of_era / 1_460;
    let year_of_era = (day_of_era - leap + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let month_from_march = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * month_from_march + 2) / 5 + 1;
    let month = (month_from_march + 2) % 12 + 1;
    let year = era * 400 + year_of_era + u64::from(month <= 2);

    format!(
        "{year:04}-{month:02}-{day:02}T{:02}-{:02}-{:02}",
        second_of_day / 3_600,
        second_of_day / 60 % 60,
        second_of_day % 60
    )
}

#[cfg(test)]
mod tests {
    use super::timestamp;

    #[test]
    fn seconds_become_dates() {
        assert_eq!(timestamp(0), "1970-01-01T00-00-00");
        assert_eq!(timestamp(951_782_399), "2000-02-28T23-59-59");
        assert_eq!(timestamp(951_782_400), "2000-02-29T00-00-00");
        assert_eq!(timestamp(1_772_352_309), "2026-03-01T08-05-09");
    }
}
