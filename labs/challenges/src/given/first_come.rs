//! First Come: registrars assign user names forever, without a leader.

use node::Addr;
use serde::{Deserialize, Serialize};

/// A user name. A number stands for its text.
pub type Name = u32;
/// A user's id.
pub type User = u32;

/// What every registrar knows from the start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    /// All registrars, this one included, in the same order everywhere.
    pub registrars: Vec<Addr>,
}

/// What a client asks any registrar. A retry can go to another registrar.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Op {
    /// Gives the name to the user, unless it has an owner. The answer is the owner after that.
    Claim {
        /// The wanted name.
        name: Name,
        /// The user who wants it.
        user: User,
    },
    /// Asks for the owner of a name.
    Lookup {
        /// The name.
        name: Name,
    },
}

/// What the registrar answers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Ret {
    /// The name belongs to this user, forever.
    Owner(User),
    /// The name has no owner. Only a lookup gets this answer.
    Free,
    /// The client retries. This promises nothing: a claim may still take effect.
    TryAgain,
}
