//! Macros for the note that plain cargo prints in the workbook's root directory, where it skips the
//! labs.
//!
//! We print from a procedural macro because a build script could only print a warning. Cargo
//! replays the compiler's output, so the note also appears when nothing has changed.

use proc_macro::TokenStream;

const NOTE: &str = "note: plain cargo doesn't check your labs from this directory. Use `cargo \
    lab`.";

/// Prints the note while the calling crate is being compiled, and expands to nothing.
#[proc_macro]
pub fn print_now(_: TokenStream) -> TokenStream {
    eprintln!("{NOTE}");
    TokenStream::new()
}

/// Expands to the note as a string literal.
#[proc_macro]
pub fn text(_: TokenStream) -> TokenStream {
    proc_macro::TokenTree::from(proc_macro::Literal::string(NOTE)).into()
}
