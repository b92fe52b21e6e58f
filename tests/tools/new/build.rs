//! Builds the workbook into an installed `lab`, so that `lab new` and `lab update` have its files.
//!
//! That only happens in a release build, which is what `cargo install` makes. Any other build gets
//! an empty list, because `cargo lab` in a clone can read the clone's files.

use lab_source::{contents, file_list};
use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    let root = Path::new("../../..");
    let is_release = env::var_os("PROFILE").is_some_and(|profile| profile == "release");

    let mut files = contents::Files::new();
    if is_release {
        let names = contents::TOP_LEVEL.iter().chain(&contents::EDITOR_SETTINGS);
        // Watching a file that doesn't exist would make cargo rebuild every time.
        for path in names
            .map(|name| root.join(name))
            .filter(|path| path.exists())
        {
            println!("cargo::rerun-if-changed={}", path.display());
        }
        files = contents::of_folder(root)?;
        file_list::add(&mut files);
    }

    let out_dir = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    let mut entries = String::new();
    for (number, (path, file)) in files.iter().enumerate() {
        fs::write(out_dir.join(number.to_string()), &file.bytes)?;
        entries += &format!(
            "({path:?}, {}, include_bytes!(\"{number}\")),\n",
            file.is_executable
        );
    }
    fs::write(out_dir.join("files.rs"), format!("&[{entries}]"))
}
