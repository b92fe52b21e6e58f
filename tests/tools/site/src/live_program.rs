//! Identifies the live programs, which run the simulations behind the book's interactive diagrams.

use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;

/// The package of the toy systems. They don't need a reference solution, so a handout can run them
/// too.
pub const TOYS: &str = "tests/exercises/toys";

/// What a live program runs.
#[derive(Clone, Copy)]
pub enum Program<'w> {
    Reference(&'w Lab),
    Toys,
}

impl<'w> Program<'w> {
    /// Returns the name that pages and `cargo lab live` use for the program.
    pub fn name(self) -> &'w str {
        match self {
            Program::Reference(lab) => &lab.name,
            Program::Toys => "toys",
        }
    }

    /// Returns the toys' program, if this workbook has it.
    pub fn toys(workbook: &Workbook) -> Option<Self> {
        workbook.root.join(TOYS).is_dir().then_some(Program::Toys)
    }
}
