//! Group Chat: phones share a chat without a server, and no reply appears before its question.

use node::Addr;
use serde::{Deserialize, Serialize};

/// What a user has written. A number stands for the words, so that reports stay short. No two posts have the same text, and a text
/// says nothing about its author or its time.
pub type Text = u32;

/// What every phone knows from the start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    /// All phones, this one included, in the same order everywhere.
    pub phones: Vec<Addr>,
}

/// What a user asks. Each phone has one user, who asks no other phone.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Op {
    /// Adds a post to the chat. It comes after every post that this user has read, or has got [`Ret::Posted`] for. A retry has the
    /// same text, and is the same post.
    Post(Text),
    /// Asks for the whole chat, as far as this phone knows it.
    Read,
}

/// What the phone answers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Ret {
    /// This phone shows the post from now on, and the other phones will show it.
    Posted,
    /// The answer to a read, from the top of the chat to its bottom. This phone shows these posts from now on.
    Chat(Vec<Text>),
    /// The user retries. This promises nothing.
    TryAgain,
}
