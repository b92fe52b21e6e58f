//! Removes the `[profile.*.package.NAME]` overrides for crates that a handout doesn't use.
//! Otherwise cargo would warn about them on every command.

use super::write_text;
use lab_base::error::Error;
use lab_core::workbook::generated::lock_file;
use std::path::Path;
use toml_edit::{DocumentMut, Item};

/// Writes `manifest` as the workspace's `Cargo.toml`, without the unused overrides.
pub fn write_without_unused(root: &Path, mut manifest: DocumentMut) -> Result<(), Error> {
    // To learn which crates are still used, we write the manifest as it is and let cargo prune the
    // lock file.
    write_text(&root.join("Cargo.toml"), &manifest.to_string())?;
    if !root.join("Cargo.lock").is_file() {
        return Ok(());
    }
    lock_file::resolve(root).map_err(|error| {
        Error::Environment(format!(
            "{error}\nDelete the handout, run `cargo fetch`, and write it again"
        ))
    })?;
    let used = lock_file::names(root);

    let profiles = manifest.get_mut("profile").and_then(Item::as_table_mut);
    for (_, profile) in profiles.into_iter().flat_map(|table| table.iter_mut()) {
        if let Some(packages) = profile.get_mut("package").and_then(Item::as_table_mut) {
            packages.retain(|name, _| name == "*" || used.contains(name));
        }
    }
    write_text(&root.join("Cargo.toml"), &manifest.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_core::exec::temporary::PrivateDir;
    use lab_core::workbook::generated;

    #[test]
    fn overrides_for_unused_crates_are_removed() {
        let dir = PrivateDir::new().unwrap();
        let root = dir.join("handout");
        for (name, dependency) in [
            ("server", "lua.path = '../lua'"),
            ("lab", "toml.path = '../toml'"),
            ("lua", ""),
            ("toml", "winnow.path = '../winnow'"),
            ("winnow", ""),
        ] {
            let text =
                format!("package.name = '{name}'\nlib.path = 'a.rs'\n[dependencies]\n{dependency}");
            generated::write(&root, &(format!("{name}/Cargo.toml"), text)).unwrap();
        }
        let path = root.join("Cargo.toml");
        write_text(&path, "workspace.members = ['lab', 'server']").unwrap();
        lock_file::resolve(&root).unwrap();

        let members = "workspace.members = ['lab']\n";
        let unused = "[profile.dev.package.lua]\n# Why.\ndebug = false\n";
        let kept =
            "[profile.dev.package.\"*\"]\nopt-level = 1\n\n# More.\n[profile.dev.package.winnow]\n";
        write_without_unused(&root, [members, unused, kept].concat().parse().unwrap()).unwrap();
        assert_eq!(
            lock_file::names(&root),
            ["lab", "toml", "winnow"].map(String::from).into()
        );
        assert_eq!(
            std::fs::read_to_string(path).unwrap(),
            [members, kept].concat()
        );
    }
}
