//! The given parts of the core: what a learner does not write, and the graded tests take for granted.

mod following;
mod handing_over;
mod memberships;
mod stores;
