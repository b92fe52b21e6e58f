//! The input that all of the [directives](crate::directives) share.

/// The file that a directive quotes from.
pub struct Source {
    /// The path to show to the reader. For a file in a reference solution, it's the path of the
    /// learner's copy.
    pub path: String,
    pub text: String,
}
