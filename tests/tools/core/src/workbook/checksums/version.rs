//! Parses and compares version numbers, for both the workbook and Rust.

use std::fmt;

/// A dotted version such as 0.2.0. Later versions compare as greater.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version(Vec<u64>);

impl Version {
    /// Parses a version, ignoring any suffix as in `0.2.0-fall` or `0.2.0+course`.
    pub fn parse(text: &str) -> Option<Version> {
        let numbers = text.split(['-', '+']).next()?;
        let parts: Option<Vec<u64>> = numbers.split('.').map(|part| part.parse().ok()).collect();
        parts.map(Version)
    }

    /// Turns 0.2.0 into 0.2.1.
    pub fn next_patch(&self) -> Version {
        let mut parts = self.0.clone();
        if let Some(patch) = parts.last_mut() {
            *patch = patch.saturating_add(1);
        }
        Version(parts)
    }

    /// Turns 1.95.1 into 1.95.
    pub fn without_patch(&self) -> Version {
        Version(self.0.iter().copied().take(2).collect())
    }

    /// Compares whole numbers, so 1.95.1 starts with 1.95, but not with 1.9.
    pub fn starts_with(&self, prefix: &Version) -> bool {
        self.0.starts_with(&prefix.0)
    }

    /// Parses the version in a workbook's root `Cargo.toml`.
    pub fn from_manifest(bytes: &[u8]) -> Option<Version> {
        Version::parse(&as_written(bytes)?)
    }
}

/// Returns the version string in a workbook's root `Cargo.toml`, including any suffix.
pub fn as_written(manifest: &[u8]) -> Option<String> {
    let manifest: toml::Table = String::from_utf8_lossy(manifest).parse().ok()?;
    let package = manifest.get("workspace")?.get("package")?;
    Some(package.get("version")?.as_str()?.into())
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts: Vec<String> = self.0.iter().map(u64::to_string).collect();
        f.write_str(&parts.join("."))
    }
}
