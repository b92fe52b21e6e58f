//! The capstone's ticket shop as processes: on the workbook's servers with a page, and on the real systems.
//!
//! | file | what is there |
//! |---|---|
//! | `shop/supervisor.rs` | starts, kills, pauses and restarts processes |
//! | `shop/adapters.rs` | the six services over their real protocols |
//! | `shop/ours.rs` | the workbook's servers as the shop's services |
//! | `shop/process.rs` | one process of the shop |
//! | `shop/wire.rs` | the shop's requests over HTTP, and their client |
//! | `shop/buyers.rs`, `shop/audit.rs` | the buyers, and the check of the promises |
//! | `shop/open.rs` | `cargo lab shop` |
//! | `shop/panel.rs`, `shop/page/` | its routes and its page |
//! | `shop/guests.rs`, `shop/sale.rs` | the page's own orders, and its flash sale |
//! | `shop/judge.rs`, `shop/verdict.rs` | its running check of the promises |
//! | `shop/leader.rs` | finds the leader of the store |
//! | `shop/exercise.rs` | `cargo lab real capstone`, with `options.rs`, `load.rs` and `faults.rs` |
//! | `shop/systems.rs`, `shop/installed.rs` | chooses and starts the real systems |

pub mod adapters;
mod audit;
mod buyers;
pub mod exercise;
pub mod faults;
mod guests;
pub mod installed;
mod judge;
mod leader;
mod load;
pub mod open;
pub mod options;
mod ours;
mod panel;
pub mod process;
mod sale;
pub mod supervisor;
pub mod systems;
mod verdict;
mod wire;

// We only depend on these to get their servers' features, so cargo would warn that they're unused.
use {cache_solution as _, commit_solution as _, lock_solution as _, message_log_solution as _};
