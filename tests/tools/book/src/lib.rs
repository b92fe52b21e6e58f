//! Builds the book, and serves it with the learner's test results on the page.
//!
//! # Design
//!
//! Every page is Markdown that a stock `mdbook build book` can render. Figures are ordinary lists,
//! tables and collapsed sections inside custom elements, which the scripts in `book/theme` turn
//! into players, charts and quizzes.
//!
//! This crate adds very little to mdBook's output:
//!
//! - Each trace's JSON is embedded in the page, next to its list of events. That lets the player
//!   work from `file://`, where it can't fetch anything.
//! - If the site's URL is known, the preview image gets an absolute URL.
//! - A lab's `README.md` is also written as its directory's `index.html`, where the stock book has
//!   a redirect. It still becomes `README.html` like any other page, so that one link works both on
//!   a git host and in the book.
//!
//! # How to write a figure
//!
//! **A run**, or two runs as tabs. The simulator writes each trace to
//! `book/src/assets/traces/<lab>/<name>.json`. A page includes `<name>.md`, a list of the events
//! that [`lab_figures`] generates from it. Paths are relative to the page, and you don't need blank
//! lines:
//!
//! ```text
//! <trace-player>
//! {{#include ../assets/traces/lock/d4-bug.md}}
//! </trace-player>
//!
//! <trace-player tabs="With this bug | Without it">
//! {{#include ../assets/traces/lock/d4-bug.md}}
//! {{#include ../assets/traces/lock/d4.md}}
//! </trace-player>
//! ```
//!
//! **A chart** plots the table inside it. The first column is the x-axis, and every other column is
//! a series. `type` is `line` (the default) or `bar`, `y` labels the y-axis, and `log-x` and
//! `log-y` make the axes logarithmic.
//!
//! ```text
//! <lab-chart type="line" title="Renewals cost traffic" y="renewals per second" log-x log-y>
//!
//! | TTL in seconds | expected | measured |
//! |---|---|---|
//! | 0.5 | 6 | 5.98 |
//! | 1 | 3 | 3.01 |
//!
//! </lab-chart>
//! ```
//!
//! **A quiz** has a question, a list of options and a collapsed explanation. `answer` is the number
//! of the correct option, counted from 1.
//!
//! ```text
//! <lab-quiz answer="2">
//!
//! Which of them can still stop the write?
//!
//! 1. The lock service.
//! 2. The storage.
//!
//! <details><summary>Answer</summary>
//!
//! The storage: it alone sees both tokens.
//!
//! </details>
//! </lab-quiz>
//! ```
//!
//! # Trade-offs
//!
//! A page carries each trace twice, as text and as data. In return, the sentences are only
//! generated in one place, in Rust, so the terminal, the list and the player can't disagree.
//!
//! The server uses `std` instead of a web framework. It only serves one reader on one machine, and
//! `cargo lab` has to wait for this crate to compile.
//!
//! # Where to look
//!
//! - [`render`] builds the book, and [`serve`] serves it, along with the page of
//!   `cargo lab explore`.
//! - In `book/theme`, `trace-*.js` implement the player, and `elements.js` the charts and quizzes.
//!   `trace-labs.js` says which fields of each lab's nodes to show first, and what its protocol
//!   calls its messages. `repairs.css` fixes mdBook's violations of WCAG 2.2.
//! - `tests/proofs/browser/run.sh` checks the book in a browser, along with a small one that has
//!   every kind of figure (`tests/fixture`). If `MDBOOK` is the path of a stock binary, it also
//!   compares the two builds page by page.
//!
//! Architecture invariant: the server doesn't grade anything. Results come from a file that
//! `cargo lab` writes, and hints come from running `cargo lab hint`, which counts them.

pub mod render;
pub mod serve;
