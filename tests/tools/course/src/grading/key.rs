//! Chooses the seed key of a run, so that a whole class gets the same secret seeds.
//!
//! Unless the instructor passes a key, an assignment's first run creates one, and saves it in the
//! results directory as `seed-ID.key`. Later runs use the key that the stored results have, and
//! only mix keys with `--new-key`.

use crate::options::Grade;
use crate::results::store::key_file;
use crate::results::{Course, siblings};
use crate::submissions::Student;
use lab_base::error::Error;
use lab_core::workbook::durable;
use lab_grade::seed_key::SeedKey;
use std::fs;
use std::path::{self, Path, PathBuf};

pub enum Key {
    /// The run only uses the public seeds, or doesn't test anything.
    None,
    /// The file from `--seed-key`, which may be inherited from the stored results.
    Given(PathBuf),
    /// A key that [`Key::save`] has yet to write.
    New { file: PathBuf, content: Vec<u8> },
}

impl Key {
    pub fn file(&self) -> Option<&Path> {
        match self {
            Key::None => None,
            Key::Given(file) | Key::New { file, .. } => Some(file),
        }
    }

    pub fn save(&self) -> Result<(), Error> {
        match self {
            Key::New { file, content } => durable::replace(file, content),
            _ => Ok(()),
        }
    }
}

/// Chooses the key, and records it in `course`. Fails if it would grade only part of the class with
/// a different key than the rest, unless `--new-key` allows that.
pub fn choose(
    earlier: Option<&Course>,
    course: &mut Course,
    class: &[Student],
    options: &Grade,
) -> Result<Key, Error> {
    let out = &options.output.dir;
    let earlier = earlier.filter(|_| !options.new_key);
    let has_submitted = |name: &str| {
        let is_submitter = |student: &Student| student.name == name && student.has_uploads();
        class.iter().any(is_submitter)
    };

    let (id, key) = if let Some(file) = &options.seed_key {
        let id = SeedKey::read(file)?.id().to_string();
        let is_regraded = |name: &str| options.replaces_all() || has_submitted(name);
        if let Some(earlier) = earlier
            && earlier.seed_key_id != id
            && earlier.keeps_work(out, is_regraded)
        {
            return Err(mismatch(earlier, out));
        }
        (id, Key::Given(file.clone()))
    } else if let Some(earlier) = earlier.filter(|earlier| earlier.keeps_work(out, |_| false)) {
        // A run without submissions only rewrites the tables, so it doesn't need the key.
        if !is_public(earlier) && class.iter().any(Student::has_uploads) {
            return Err(mismatch(earlier, out));
        }
        course.seed_key_id.clone_from(&earlier.seed_key_id);
        course.seed_key_file.clone_from(&earlier.seed_key_file);
        return Ok(Key::None);
    } else if options.in_handout {
        // Students can read everything in a handout.
        (SeedKey::public().id().to_string(), Key::None)
    } else {
        create(course, options)?
    };

    course.seed_key_id = id;
    course.seed_key_file = key.file().and_then(|file| path::absolute(file).ok());
    Ok(key)
}

fn is_public(course: &Course) -> bool {
    course.seed_key_id == SeedKey::public().id()
}

/// Returns the file that still holds the key of the `stored` results in `dir`.
pub fn find_file(stored: &Course, dir: &Path) -> Option<PathBuf> {
    std::iter::once(key_file(dir, &stored.seed_key_id))
        .chain(stored.seed_key_file.clone())
        .find(|file| SeedKey::read(file).is_ok_and(|key| key.id() == stored.seed_key_id))
}

/// Returns the ID and the key for results that don't have one yet.
fn create(course: &Course, options: &Grade) -> Result<(String, Key), Error> {
    let out = &options.output.dir;
    if options.shard.of > 1 {
        return Err(Error::Usage(
            "all parts of a class need the same seed key. Create one with `openssl rand -hex 16 > \
             seed.key`, and add `--seed-key seed.key` for each part"
                .into(),
        ));
    }

    // Another section of the class may be graded already, and `merge` needs the same key in both.
    let section = siblings::find(out, &course.lab, course.stages.as_ref())
        .into_iter()
        .filter(|_| !options.new_key)
        .find_map(|(dir, other)| {
            let content = fs::read(key_file(&dir, &other.seed_key_id)).ok()?;
            Some((other.seed_key_id, content))
        });
    let (id, content) = section.unwrap_or_else(|| {
        let (key, content) = SeedKey::generate();
        (key.id().to_string(), content.into())
    });

    let file = key_file(out, &id);
    Ok((id, Key::New { file, content }))
}

fn mismatch(earlier: &Course, out: &Path) -> Error {
    let advice = match &earlier.seed_key_file {
        _ if is_public(earlier) => "no seed key. Leave out --seed-key".into(),
        Some(file) => format!(
            "a different seed key, which was in {} at the time. Pass that key with --seed-key",
            file.display()
        ),
        None => "a different seed key. Pass that key with --seed-key".into(),
    };
    Error::Usage(format!(
        "the students in {} were graded with {advice}, so that everyone gets the same tests. Or \
         add --new-key and regrade all submissions",
        out.display()
    ))
}
