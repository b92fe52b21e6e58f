//! [`Supervised`]: a process that a page can kill, pause, resume and restart.

use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process_group};
use serde::{Deserialize, Serialize};
use std::io;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus};

/// What a page can do to a process.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    /// `kill -9`. The process's files stay.
    Kill,
    /// `SIGSTOP`. The process's connections stay open.
    Pause,
    /// `SIGCONT`.
    Resume,
    /// Kills the process if it runs, and starts it again.
    Restart,
    /// Kills the process forever. No page can ask for this.
    #[serde(skip)]
    Retire,
}

/// The state of a process, as `cards.js` shows it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum State {
    /// It does not listen yet.
    Starting,
    /// It listens.
    Running,
    /// It was paused.
    Paused,
    /// It was killed, or has never been started.
    #[default]
    Killed,
    /// It has ended by itself.
    Exited,
    /// It was killed forever.
    Retired,
}

/// One process through all its restarts. Signals go to its whole process group.
#[derive(Default)]
pub struct Supervised {
    /// Its supervisor sets [`State::Running`], because only the supervisor knows when the process is ready.
    pub state: State,
    child: Option<Child>,
}

impl Supervised {
    /// Starts a process that is down, and returns its id. In a process group of its own, it gets no Ctrl-C from the terminal.
    pub fn start(&mut self, command: &mut Command) -> io::Result<u32> {
        let child = self.child.insert(command.process_group(0).spawn()?);
        self.state = State::Starting;
        Ok(child.id())
    }

    /// Sends the action's signal. After [`Action::Restart`], the supervisor must [`start`](Self::start) the process again.
    pub fn signal(&mut self, action: Action) -> io::Result<()> {
        let (signal, state) = match action {
            Action::Pause => (Signal::STOP, State::Paused),
            Action::Resume => (Signal::CONT, State::Running),
            Action::Kill | Action::Restart => (Signal::KILL, State::Killed),
            Action::Retire => (Signal::KILL, State::Retired),
        };
        if self.child.is_some() || action == Action::Retire {
            self.state = state;
        }
        let Some(child) = &mut self.child else {
            return Ok(());
        };
        match kill_process_group(Pid::from_child(child), signal) {
            // The process has ended a moment ago. For such a group, macOS answers that the signal is not permitted.
            Ok(()) | Err(Errno::SRCH | Errno::PERM) => {}
            Err(error) => return Err(error.into()),
        }
        if signal == Signal::KILL {
            child.wait()?;
            self.child = None;
        }
        Ok(())
    }

    /// How the process has ended, if it has ended since the last call without an action.
    pub fn reap(&mut self) -> io::Result<Option<ExitStatus>> {
        let status = self.child.as_mut().map_or(Ok(None), Child::try_wait)?;
        if status.is_some() {
            self.child = None;
            self.state = State::Exited;
        }
        Ok(status)
    }

    /// `None` while the process is down.
    pub fn pid(&self) -> Option<u32> {
        self.child.as_ref().map(Child::id)
    }
}
