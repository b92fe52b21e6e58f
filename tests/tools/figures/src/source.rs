//! The input that all of the [directives](crate::directives) share.

/// Starts a comment such as `// lab: yours`, which marks code that differs in the learner's copy.
pub const LEARNER_MARKER: &str = "// lab:";

/// The file that a directive quotes from.
pub struct Source {
    /// The path to show to the reader, such as `solutions/lock/src/table.rs`.
    pub path: String,
    pub text: String,
}
