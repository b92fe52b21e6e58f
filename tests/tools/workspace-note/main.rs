//! Tells someone who runs plain cargo in the workbook's root directory that their labs were
//! skipped.
//!
//! `cargo test` runs this program, so `main` prints the note. `cargo build` and `cargo check` only
//! compile it, so there a macro prints the note at compile time.

#[cfg(not(test))]
workspace_note::print_now!();

fn main() {
    eprintln!(workspace_note::text!());
}
