//! `cargo lab explore LAB` lets the learner run their node in the browser, choosing each event.
//!
//! For every click, the book's server runs `cargo lab explore LAB --format json`, with the request
//! on standard input and the response on standard output. No process survives between clicks, so
//! each response comes from the newest code. The docs of the simulator's `interactive` follow a click through
//! the files.
//!
//! This is separate from `sim::explore`, the exhaustive search that graded tests use.

mod ask;
mod program;
mod saved;
mod start;

use crate::args;
use crate::args::Format;
use crate::book;
use lab_base::error::Error;
use lab_base::style;
use lab_core::names;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::{results, standing};
use program::{Build, CompilerOutput};

pub use saved::{play_path, test_saved_paths};

/// The cargo test target with a lab's *scenes*, the setups that a learner can explore.
const TARGET: &str = "explore";

pub fn command(workbook: &Workbook, args: &args::Explore) -> Result<u8, Error> {
    let named = args
        .lab
        .as_ref()
        .map(|word| names::find_for_learner(workbook, word))
        .transpose()?;
    let lab = match named {
        Some(named) => named.lab,
        None => default_lab(workbook)?,
    };

    if workbook.has_world(&lab.name) {
        return Err(Error::Usage(format!(
            "the lab `{}` can't be explored, because the explorer copies each node's state and a \
             running async task can't be copied. Use `cargo lab replay --open` to see a failed \
             test, or `cargo lab shop` to kill and pause processes",
            lab.name
        )));
    }
    if !has_scenes(workbook, lab) {
        return Err(Error::Usage(format!(
            "the lab `{}` has no scenes to explore (tests/graded/{0}/explore.rs)",
            lab.name
        )));
    }
    workbook.require_lib(&lab.name)?;

    match args.format {
        Format::Json => {
            style::put(&format!("{}\n", ask::handle_request(workbook, lab)?));
            Ok(lab_base::error::GOOD)
        }
        Format::Text => open(workbook, lab, named.and_then(|named| named.stage), args),
    }
}

/// Returns the lab that was tested last, or else the current one.
fn default_lab(workbook: &Workbook) -> Result<&Lab, Error> {
    let (lab, _stage) = match results::last_tested(workbook) {
        Some(tested) => tested,
        None => standing::current(workbook, &standing::load(workbook)?)?,
    };
    Ok(lab)
}

fn has_scenes(workbook: &Workbook, lab: &Lab) -> bool {
    let file = workbook.graded_folder(&lab.name).join("explore.rs");
    file.is_file()
}

/// Builds the program first, so that compiler errors appear in the terminal, and then opens the
/// page.
fn open(
    workbook: &Workbook,
    lab: &Lab,
    stage: Option<&Stage>,
    args: &args::Explore,
) -> Result<u8, Error> {
    let fragment = start::fragment(workbook, lab, stage, args)?;
    style::put("  building the scenes (takes about a minute the first time)\n");
    if let Build::Failed { .. } = program::ensure_built(workbook, lab, CompilerOutput::Shown)? {
        style::put("  your code doesn't compile yet: fix the errors and try again\n");
        return Ok(lab_base::error::NOT_GREEN);
    }

    let page = format!("explore-{}.html{fragment}", lab.name);
    book::open_page(workbook, args.book, "explore", &page)?;
    Ok(lab_base::error::GOOD)
}
