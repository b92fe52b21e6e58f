//! The settings for a [`Shell`](super::Shell).

use crate::Addr;
use std::collections::BTreeMap;
use std::path::PathBuf;

/// Where a node keeps its files and finds its peers, and the limits on both.
#[derive(Clone, Debug)]
pub struct ShellConfig {
    /// This node's address.
    pub me: Addr,
    /// The data directory. With `None`, files only live in memory, and `sync` does nothing.
    pub data: Option<PathBuf>,
    /// The maximum total size of the node's files, in bytes. Beyond that, the disk counts as full.
    ///
    /// [`DiskRef::try_append`] checks this limit, not the real disk. With the default of
    /// `u64::MAX`, it never fails, and the node stops if the real disk fills up.
    ///
    /// [`DiskRef::try_append`]: crate::DiskRef::try_append
    pub capacity: u64,
    /// The other nodes' sockets, as `host:port`.
    pub peers: BTreeMap<Addr, String>,
    /// How many messages can be queued for one peer. Any more are dropped, as they could be by a
    /// network. Long messages are also dropped once they add up to 32 MiB.
    pub peer_queue: usize,
    /// The largest frame to accept from a peer, in bytes. It only applies if you pass it to
    /// [`Shell::listen`](super::Shell::listen).
    pub max_frame: usize,
}

impl ShellConfig {
    /// Returns the settings for a node without peers or a data directory.
    pub fn new(me: Addr) -> Self {
        ShellConfig {
            me,
            data: None,
            capacity: u64::MAX,
            peers: BTreeMap::new(),
            peer_queue: 1024,
            max_frame: crate::MAX_MESSAGE_BYTES,
        }
    }
}
