//! Runs a [`Node`] on tokio, with real sockets, files and clocks.
//!
//! [`Shell`] starts a node, passes operations to it, and stops it. To build a server around one,
//! use [`program()`] for `main`, and [`listen`] and [`serve_clients`] for the connections.
//!
//! # Threads
//!
//! The node lives on one thread, without a lock. A task that has an input for it calls the handler
//! directly. If the response doesn't have to wait for the disk, [`Shell::ask`] returns it without a
//! channel, a wakeup or an allocation of its own. The price is that a slow handler delays everyone.
//! Only disk writes run on another thread.
//!
//! # Durability
//!
//! Effects run in order up to the first `sync`. The rest wait in a queue until the fsync is done,
//! so nothing leaves the node before the data that it depends on is durable. Handlers keep running
//! in the meantime, and the writes that they queue go to the disk together in the next batch. This
//! is called *group commit*. Once a batch has taken 10 seconds, new messages to other processes are
//! dropped until it's done.
//!
//! A failed write, a failed fsync or a full disk stops the node, without a retry. After a failed
//! fsync, restarting the process isn't enough, because Linux can keep the unwritten data in its
//! page cache and mark it as clean. The next process then reads and syncs it without an error, but
//! a power failure loses it. The shell can't detect this, so reboot the machine or replace the
//! node.

// An input goes through `machine` (the handler), `effects` (the queue) and `files` (the disk), and
// its results leave through `answers` or `peers`.
//
// Architecture invariant: a handler never runs inside another one, and the machine is never
// borrowed across an `.await`.

mod accept;
mod answers;
mod clients;
mod clock;
mod config;
mod effects;
mod error;
mod files;
mod folder;
mod image;
mod machine;
mod peers;
mod program;
mod storage;
mod strangers;
mod undeclared;

pub use accept::{SpareFiles, accept, listen};
pub use answers::{Answers, Asked};
pub use clients::serve_clients;
pub use config::ShellConfig;
pub use error::ShellError;
pub use folder::{FolderLock, create_directory, sync_path};
pub use machine::Route;
pub use program::{BadOptions, Options, Stop, asked_to_stop, program};
pub use storage::Storage;
pub use strangers::{ClusterMember, ClusterNumber};

use crate::driver::Input;
use crate::{Addr, Node};
use machine::Machine;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;
use tokio::sync::Notify;
use undeclared::Undeclared;

/// A handle to a running node. Clones refer to the same node.
///
/// It spawns local tasks, so you have to create it inside a [`tokio::task::LocalSet`].
pub struct Shell<N: Node> {
    inner: Rc<Inner<N>>,
}

impl<N: Node> Clone for Shell<N> {
    fn clone(&self) -> Self {
        Shell {
            inner: Rc::clone(&self.inner),
        }
    }
}

struct Inner<N: Node> {
    machine: RefCell<Machine<N>>,
    /// Notified when the earliest deadline changes, or when an input is deferred.
    clock: Notify,
    /// Notified when there may be a batch to write.
    disk: Notify,
    /// Notified when a batch finishes, the node stops, or a shutdown may be complete.
    settled: Notify,
}

impl<N: Node> Shell<N> {
    /// Boots the node, and spawns the tasks for its timers, its disk and its peers.
    ///
    /// It loads every file under the data directory, except for those in `lost+found`.
    pub fn boot(config: ShellConfig, node: Arc<N::Config>) -> Result<Self, ShellError> {
        Self::boot_with(config, node, [])
    }

    /// Like [`Shell::boot`], but installs [routes](Shell::route) first, so that they also get the
    /// messages that the node sends while it boots.
    pub fn boot_with(
        config: ShellConfig,
        node: Arc<N::Config>,
        routes: impl IntoIterator<Item = (Addr, Route<N>)>,
    ) -> Result<Self, ShellError> {
        Self::start(config, node, routes, None)
    }

    /// Like [`Shell::boot_with`], for a data directory that may also hold other people's files.
    ///
    /// It only loads `files`, whose names are relative to the directory, such as `raft/log`. Any
    /// other file is left alone unless the node asks for it by name.
    pub fn boot_with_files(
        config: ShellConfig,
        node: Arc<N::Config>,
        routes: impl IntoIterator<Item = (Addr, Route<N>)>,
        files: &[&str],
    ) -> Result<Self, ShellError> {
        Self::start(config, node, routes, Some(files))
    }

    fn start(
        config: ShellConfig,
        node: Arc<N::Config>,
        routes: impl IntoIterator<Item = (Addr, Route<N>)>,
        declared: Option<&[&str]>,
    ) -> Result<Self, ShellError> {
        let (image, writer) = match &config.data {
            Some(dir) => {
                let (files, writer) = folder::open(dir, declared)?;
                let undeclared = declared.map(|declared| Undeclared::new(dir, declared));
                let image = image::Image::new(files, config.capacity);
                (image.with_fallback(undeclared), Some(writer))
            }
            None => (image::Image::new(BTreeMap::new(), config.capacity), None),
        };

        let peers = peers::connect_all(&config);
        let machine = Machine::boot(config.me, node, image, writer.is_some(), peers, routes)?;
        let shell = Shell {
            inner: Rc::new(Inner {
                machine: RefCell::new(machine),
                clock: Notify::new(),
                disk: Notify::new(),
                settled: Notify::new(),
            }),
        };

        tokio::task::spawn_local(clock::run(shell.clone()));
        if let Some(writer) = writer {
            tokio::task::spawn_local(effects::run(shell.clone(), writer));
        }
        shell.after_step();
        Ok(shell)
    }

    /// Makes the effects after a write wait until the operating system has that write. By default,
    /// unsynced writes can stay buffered in the process.
    ///
    /// The write then survives a crash of the process, but it still needs a `sync` to survive a
    /// crash of the machine. Replacing or removing a file still only takes effect with its `sync`.
    pub fn write_through(&self) {
        self.inner.machine.borrow_mut().write_through = true;
    }

    /// Skips the [`OpId`](crate::OpId)s below `first`. By default, a shell counts from 0 at each
    /// start, whereas the simulator never reuses an ID, even across nodes.
    pub fn number_operations_from(&self, first: u64) {
        let mut machine = self.inner.machine.borrow_mut();
        machine.next_op = machine.next_op.max(first);
    }

    /// Runs the node's handler for `op` right away. Returns the response if it's ready, or else a
    /// stream to wait on.
    pub fn ask(&self, op: N::Op) -> Result<Asked<N>, ShellError> {
        let asked = self.inner.machine.borrow_mut().ask(op)?;
        self.after_step();
        Ok(match asked {
            machine::Outcome::Answered(ret) => Asked::Answered(ret),
            machine::Outcome::Waits(id, slot) => Asked::Waits(Answers::new(self.clone(), id, slot)),
        })
    }

    /// Starts `op` and waits for its first response. Dropping the future cancels the operation.
    pub async fn call(&self, op: N::Op) -> Result<N::Ret, ShellError> {
        match self.ask(op)? {
            Asked::Answered(ret) => Ok(ret),
            Asked::Waits(mut answers) => answers.next().await?.ok_or(ShellError::Stopped),
        }
    }

    /// Hands the node a message, as if it had come from `from`.
    pub fn deliver(&self, from: Addr, msg: N::Msg) {
        self.input(Input::Message(from, msg));
    }

    /// Passes future messages for `to` to the callback `route` instead of a socket. Use it for
    /// another node, or a real system's client, in this process.
    ///
    /// The callback runs while the node is borrowed, so it must not call this shell. Typically, it
    /// puts the message into a channel.
    pub fn route(&self, to: Addr, route: impl Fn(N::Msg) + 'static) {
        let mut machine = self.inner.machine.borrow_mut();
        machine.routes.insert(to, Box::new(route));
    }

    /// Sets the `host:port` of the peer `to`, or removes the peer if `socket` is `None`. Use it
    /// when the membership changes.
    pub fn reach(&self, to: Addr, socket: Option<&str>) {
        let mut machine = self.inner.machine.borrow_mut();
        // A stopped node must not open new connections.
        if machine.failed.is_none() {
            machine.peers.set_address(to, socket);
        }
    }

    /// Receives messages of up to `max_frame` bytes from other nodes, until this node stops.
    pub async fn listen(&self, listener: tokio::net::TcpListener, max_frame: usize) {
        peers::accept(self.clone(), listener, max_frame).await;
    }

    /// Returns the node's current [`Node::view`].
    pub fn view(&self) -> N::View {
        self.inner.machine.borrow().view()
    }

    /// Reads something from the node, for when a whole [`Shell::view`] would cost too much.
    pub fn inspect<T>(&self, read: impl FnOnce(&N) -> T) -> T {
        read(&self.inner.machine.borrow().node)
    }

    /// Returns how many times a file was synced. Group commit can make that fewer than the node
    /// asked for.
    pub fn fsyncs(&self) -> u64 {
        self.inner.machine.borrow().fsyncs
    }

    /// Waits until the node has stopped, and returns the reason.
    pub async fn stopped(&self) -> ShellError {
        loop {
            let settled = self.inner.settled.notified();
            if let Some(err) = self.failure() {
                return err;
            }
            settled.await;
        }
    }

    /// Returns the reason why the node stopped, or `None` if it's still running.
    pub fn failure(&self) -> Option<ShellError> {
        self.inner.machine.borrow().failed.clone()
    }

    /// Waits until fewer than `effects` effects are queued behind the disk, and they append less
    /// than 64 MiB. Servers call this before they take more work from a client.
    pub async fn room(&self, effects: usize) {
        loop {
            let settled = self.inner.settled.notified();
            {
                let machine = self.inner.machine.borrow();
                if machine.failed.is_some() || machine.has_room(effects) {
                    return;
                }
            }
            settled.await;
        }
    }

    /// Stops the node gracefully. It rejects new input, finishes its queued writes, and sends the
    /// responses that were waiting for them. If the node fails first, this returns that error.
    pub async fn shutdown(&self) -> Result<(), ShellError> {
        self.inner.machine.borrow_mut().closing = true;
        loop {
            let settled = self.inner.settled.notified();
            match self.failure() {
                Some(ShellError::Stopped) => return Ok(()),
                Some(err) => return Err(err),
                None => {}
            }
            if self.inner.machine.borrow().is_idle() {
                self.fail(ShellError::Stopped);
                continue;
            }
            self.inner.disk.notify_one();
            settled.await;
        }
    }

    /// Tells the node that the client of `id` stopped waiting.
    fn cancel(&self, id: crate::OpId) {
        self.inner.machine.borrow_mut().forget(id);
        self.input(Input::Cancel(id));
    }

    fn input(&self, input: machine::InputOf<N>) {
        self.inner.machine.borrow_mut().input(input);
        self.after_step();
    }

    fn fail(&self, err: ShellError) {
        self.inner.machine.borrow_mut().fail(err);
        self.after_step();
    }

    /// Wakes the tasks that a step gave work to.
    fn after_step(&self) {
        let wakeups = std::mem::take(&mut self.inner.machine.borrow_mut().wakeups);
        if wakeups.clock {
            self.inner.clock.notify_one();
        }
        if wakeups.disk {
            self.inner.disk.notify_one();
        }
        if wakeups.settled {
            self.inner.clock.notify_one();
            self.inner.disk.notify_one();
            self.inner.settled.notify_waiters();
        }
    }
}
