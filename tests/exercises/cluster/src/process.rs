//! [`Process`]: one node, as its supervisor sees it.

use crate::host::{Plan, Ports};
use rustix::process::{Pid, Signal, kill_process};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::io::{self, BufRead, BufReader, Read};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::PathBuf;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::{self, JoinHandle};

/// So many of a process's last bytes of output are kept.
const OUTPUT: usize = 4096;

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum State {
    Running,
    Paused,
    Killed,
    Exited,
    Retired,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    Kill,
    Pause,
    Resume,
    Restart,
    #[serde(skip)]
    Retire,
}

pub struct Process {
    program: PathBuf,
    plan: Plan,
    pub state: State,
    /// `None` while it is down.
    pub ports: Option<Ports>,
    child: Option<Child>,
    output: Arc<Mutex<VecDeque<u8>>>,
    reader: Option<JoinHandle<io::Result<()>>>,
}

impl Process {
    pub fn start(program: PathBuf, plan: Plan) -> io::Result<Process> {
        let mut process = Process {
            program,
            plan,
            state: State::Killed,
            ports: None,
            child: None,
            output: Arc::default(),
            reader: None,
        };
        process.spawn()?;
        Ok(process)
    }

    fn spawn(&mut self) -> io::Result<()> {
        static STARTS: AtomicU64 = AtomicU64::new(0);
        self.plan.start = STARTS.fetch_add(1, Ordering::Relaxed);
        let (reader, writer) = io::pipe()?;
        // In a group of its own, it gets no Ctrl-C. If the supervisor dies, the system wakes and ends a paused group.
        let child = Command::new(&self.program)
            .args(["--node", &serde_json::to_string(&self.plan)?])
            .env("RUST_BACKTRACE", "0")
            .stdin(Stdio::piped())
            .stdout(writer.try_clone()?)
            .stderr(writer)
            .process_group(0)
            .spawn()?;
        (self.child, self.state) = (Some(child), State::Running);
        let (mut reader, mut line, output) =
            (BufReader::new(reader), String::new(), self.output.clone());
        reader.read_line(&mut line)?;
        self.ports = Some(
            serde_json::from_str(&line)
                .map_err(|_| io::Error::other(format!("a node has not started: {line}")))?,
        );
        self.reader = Some(thread::spawn(move || {
            let mut piece = [0; OUTPUT];
            while let count @ 1.. = reader.read(&mut piece)? {
                let mut output = output.lock().expect("no holder panics");
                output.extend(&piece[..count]);
                let excess = output.len().saturating_sub(OUTPUT);
                output.drain(..excess);
            }
            Ok(())
        }));
        Ok(())
    }

    /// A retired process stays off.
    pub fn act(&mut self, action: Action) -> io::Result<()> {
        match action {
            _ if self.state == State::Retired => Ok(()),
            Action::Kill => self.end(State::Killed),
            Action::Retire => self.end(State::Retired),
            Action::Restart => self.end(State::Killed).and_then(|()| self.spawn()),
            Action::Pause => self.signal(Signal::STOP, State::Paused),
            Action::Resume => self.signal(Signal::CONT, State::Running),
        }
    }

    fn signal(&mut self, signal: Signal, state: State) -> io::Result<()> {
        if let Some(child) = &self.child {
            kill_process(Pid::from_child(child), signal)?;
            self.state = state;
        }
        Ok(())
    }

    fn end(&mut self, state: State) -> io::Result<()> {
        (self.state, self.ports) = (state, None);
        if let Some(mut child) = self.child.take() {
            child.kill()?;
            child.wait()?;
        }
        self.reader
            .take()
            .map_or(Ok(()), |it| it.join().expect("the reader does not panic"))
    }

    /// How the process has ended, if it has done so by itself since the last call.
    pub fn reap(&mut self) -> io::Result<Option<ExitStatus>> {
        let status = self.child.as_mut().map_or(Ok(None), Child::try_wait)?;
        match status.map(|it| it.signal().and_then(Signal::from_named_raw)) {
            None => Ok(None),
            // The user or the system has killed it, which is a fault like any other.
            Some(Some(Signal::KILL | Signal::TERM)) => self.end(State::Killed).map(|()| None),
            Some(_) => self.end(State::Exited).map(|()| status),
        }
    }

    pub fn pid(&self) -> Option<u32> {
        self.child.as_ref().map(Child::id)
    }

    pub fn output(&self) -> String {
        let mut output = self.output.lock().expect("no holder panics");
        String::from_utf8_lossy(output.make_contiguous())
            .trim()
            .replace(|it: char| it.is_control() && it != '\n', " ")
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if let Err(why) = self.end(State::Killed) {
            eprintln!("cannot stop the process of node {}: {why}", self.plan.me.0);
        }
    }
}
