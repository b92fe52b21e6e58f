//! Packs the workbook into an installed `lab`, so that `lab new` and `lab update` have its files.
//!
//! The files come from the archive that `tests/proofs/scripts/package.sh` put in the package, if
//! there is one. Otherwise a release build, which is what `cargo install` makes, packs the
//! repository around this package. Any other build gets an empty archive, because `cargo lab` in a
//! clone can read the clone's files.

// Only the program uses the functions that write files.
#[allow(dead_code)]
#[path = "src/archive.rs"]
mod archive;
#[path = "src/file_list.rs"]
mod file_list;
#[path = "src/sha256.rs"]
mod sha256;

use std::path::Path;
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let packed = Path::new("packed/workbook.tar");
    let root = Path::new("../../..");
    let is_release = env::var_os("PROFILE").is_some_and(|profile| profile == "release");

    let workbook = if packed.is_file() {
        println!("cargo::rerun-if-changed={}", packed.display());
        let files = archive::read(&fs::read(packed)?, archive::is_workbook_file);
        pack(files.ok_or_else(|| io::Error::other("packed/workbook.tar is damaged"))?)?
    } else if is_release && root.join("tests/graded/catalogue.toml").is_file() {
        let names = archive::TOP_LEVEL.iter().chain(&archive::EDITOR_SETTINGS);
        for path in names.map(|name| root.join(name)) {
            // Watching a file that doesn't exist would make cargo rebuild every time.
            if path.exists() {
                println!("cargo::rerun-if-changed={}", path.display());
            }
        }
        pack(archive::of_folder(root)?)?
    } else {
        Vec::new()
    };

    let out_dir = env::var_os("OUT_DIR").unwrap_or_default();
    fs::write(Path::new(&out_dir).join("workbook.tar"), workbook)
}

/// Returns a tar archive of `files` and their list of checksums.
fn pack(mut files: archive::Files) -> io::Result<Vec<u8>> {
    file_list::add(&mut files);
    archive::write(&files)
}
