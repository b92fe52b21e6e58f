//! The front door of the workbook, and the code that it shares with the programs behind it.
//!
//! **One command.** [`front_door`] reads the [`command_line`] and finds it in the table of [`commands`]. It answers `--help`,
//! `--version` and `new` itself. For any other command, `program` finds or builds `lab-learn`, `lab-check`, `lab-course`,
//! `lab-site` or `lab-update`, and the process becomes that program. During a build, `first_screen` shows the [`position`] and
//! serves the [`waiting_page`].
//!
//! Architecture invariant: this crate uses only `std`, because the first screen waits for it.

// Only the runner's own programs use this library.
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
pub mod rust_text;
pub mod sha256;
pub mod skeleton;
pub mod spelling;
pub mod stamp;
pub mod style;
pub mod waiting_page;
pub mod wrap;
