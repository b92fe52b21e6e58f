//! A hint for code that needs a newer Rust than the learner has.

use lab_core::workbook::checksums::version::Version;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::pin::Pin;
use lab_core::workbook::{Workbook, standing};

/// The error for a feature that this compiler knows, but that isn't stable yet.
const UNSTABLE_FEATURE: &str = "error[E0658]";

/// The errors for an unknown trait, type, function, import, path or method. They're usually typos.
const UNKNOWN_NAMES: [&str; 6] = [
    "error[E0405]",
    "error[E0412]",
    "error[E0425]",
    "error[E0432]",
    "error[E0433]",
    "error[E0599]",
];

/// Returns a hint if updating Rust may fix the errors in the compiler's `output`.
pub fn hint(workbook: &Workbook, lab: &Lab, output: &str) -> Option<String> {
    let is_unstable = output.contains(UNSTABLE_FEATURE);
    let is_unknown = UNKNOWN_NAMES.iter().any(|code| output.contains(code));
    let may_be_too_new = is_unstable || (is_unknown && has_finished_stage(workbook, lab));
    if !may_be_too_new {
        return None;
    }

    let installed = Version::parse(&format!("1.{}", lab_base::cargo::minor_version()?))?;
    let is_newer = |version: &Version| version.without_patch() > installed;
    // Only rustup obeys a pin, so someone with another Rust can have a pin that's newer.
    if let Some(pin) = Pin::read(&workbook.root).ok()? {
        let pinned = pin.version().filter(is_newer)?;
        let file = pin.file;
        return Some(format!(
            "{file} asks for Rust {pinned}, but you're using {installed}. Run `cargo lab doctor`"
        ));
    }

    is_unstable.then(|| {
        format!(
            "Rust {installed} doesn't have this feature. If a later one does, update your Rust, \
             for example with `rustup update`"
        )
    })
}

fn has_finished_stage(workbook: &Workbook, lab: &Lab) -> bool {
    standing::load(workbook).is_ok_and(|progress| {
        lab.stages
            .iter()
            .any(|stage| progress.is_done(&lab.name, stage))
    })
}
