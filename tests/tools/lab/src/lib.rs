//! The `lab` program, where every `cargo lab` command starts, and the code that it shares with the
//! other tools.
//!
//! [`front_door`] parses the [`command_line`] and looks it up in the table of [`commands`]. It
//! handles `--help`, `--version`, `new` and `new-system` itself. For any other command, `program`
//! finds or builds `lab-learn`, `lab-check`, `lab-course`, `lab-site` or `lab-update`, which then
//! takes over the process. During that build, `first_screen` shows the learner's [`position`] and
//! serves the [`waiting_page`].
//!
//! Architecture invariant: this crate only uses `std`, because a learner sees nothing until it has
//! compiled.

// Only the workbook's own tools use this library.
#![allow(missing_docs)]

pub mod archive;
pub mod browser;
pub mod build_folder;
pub mod bundle;
pub mod cargo;
pub mod chapter;
pub mod command_line;
pub mod commands;
pub mod error;
pub mod fences;
pub mod file_list;
mod first_screen;
pub mod freshness;
pub mod front_door;
pub mod html;
pub mod installed;
pub mod machine;
pub mod markers;
pub mod modules;
mod new;
mod new_system;
mod next_handout;
pub mod notes;
pub mod portable;
pub mod position;
mod program;
pub mod root;
pub mod route;
pub mod rust_text;
pub mod sha256;
pub mod skeleton;
pub mod spelling;
pub mod stamp;
pub mod style;
pub mod waiting_page;
pub mod wrap;
