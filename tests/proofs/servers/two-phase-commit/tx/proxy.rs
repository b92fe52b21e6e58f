//! A proxy between the coordinator and a database, which stops at a command.

use crate::client::DEADLINE;
use bytes::BytesMut;
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex};
use std::thread;
use tx_server::wire::{Opening, Reader, Reply, Request};

/// Where the proxy stops. What it holds is never passed on.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stop {
    Never,
    /// At a command that begins like this.
    Before(&'static str),
    /// At the answer to a command that begins like this.
    Behind(&'static str),
}

pub struct Proxy {
    pub at: String,
    gate: Arc<Gate>,
}

#[derive(Default)]
struct Gate {
    state: Mutex<State>,
    changed: Condvar,
}

struct State {
    stop: Stop,
    /// Something is held.
    holds: bool,
    /// The command tags of answers that have been passed on.
    passed: Vec<String>,
}

impl Default for State {
    fn default() -> Self {
        State {
            stop: Stop::Never,
            holds: false,
            passed: Vec::new(),
        }
    }
}

impl Proxy {
    /// For the database server at this address.
    pub fn new(server: &str) -> Proxy {
        let listener = TcpListener::bind("127.0.0.1:0").expect("there is a free port");
        let at = listener.local_addr().expect("it listens").to_string();
        let gate = Arc::new(Gate::default());
        let (server, shared) = (server.to_string(), Arc::clone(&gate));
        thread::spawn(move || {
            while let Ok((client, _)) = listener.accept() {
                let Ok(database) = TcpStream::connect(&server) else {
                    continue;
                };
                connect(client, database, &shared);
            }
        });
        Proxy { at, gate }
    }

    /// From now on it stops there. What it has held so far is thrown away, with its connection.
    pub fn stop_at(&self, stop: Stop) {
        let mut state = self.gate.state.lock().expect("no thread has failed");
        (state.stop, state.holds) = (stop, false);
        state.passed.clear();
        self.gate.changed.notify_all();
    }

    /// Waits until it holds something.
    pub fn wait_until_it_holds(&self) {
        self.gate
            .wait("the proxy holds a message", |state| state.holds);
    }

    /// Waits until it has passed on the answer to a command.
    pub fn wait_until_it_has_passed(&self, tag: &str) {
        let has_passed = |state: &State| state.passed.iter().any(|passed| passed == tag);
        self.gate.wait(tag, has_passed);
    }
}

impl Gate {
    fn wait(&self, what: &str, is_so: impl Fn(&State) -> bool) {
        let state = self.state.lock().expect("no thread has failed");
        let waited = self
            .changed
            .wait_timeout_while(state, DEADLINE, |state| !is_so(state));
        let (_state, timeout) = waited.expect("no thread has failed");
        assert!(!timeout.timed_out(), "waited in vain: {what}");
    }

    /// Holds a message until another stop is set.
    fn hold(&self) {
        let mut state = self.state.lock().expect("no thread has failed");
        let stop = state.stop;
        state.holds = true;
        self.changed.notify_all();
        while state.stop == stop && state.holds {
            state = self.changed.wait(state).expect("no thread has failed");
        }
    }

    fn stop(&self) -> Stop {
        self.state.lock().expect("no thread has failed").stop
    }
}

/// Passes everything on between the two, on two threads, until one of them goes away or something was held.
fn connect(client: TcpStream, database: TcpStream, gate: &Arc<Gate>) {
    let held = Arc::new(Mutex::new(false));
    for (from, to, requests) in [(&client, &database, true), (&database, &client, false)] {
        let from = from.try_clone().expect("there is a descriptor");
        let to = to.try_clone().expect("there is a descriptor");
        let (gate, held) = (Arc::clone(gate), Arc::clone(&held));
        thread::spawn(move || {
            match requests {
                true => pass_requests(&from, &to, &gate, &held),
                false => pass_answers(&from, &to, &gate, &held),
            };
            let _ended = (from.shutdown(Shutdown::Both), to.shutdown(Shutdown::Both));
        });
    }
}

fn pass_requests(from: &TcpStream, to: &TcpStream, gate: &Gate, held: &Mutex<bool>) -> Option<()> {
    let mut reader = Reader::new(1 << 20);
    let opening = loop {
        if let Some(opening) = reader.opening().ok()? {
            break opening;
        }
        fill(from, &mut reader)?;
    };
    let mut bytes = BytesMut::new();
    Opening::write(&opening, &mut bytes);
    (&*to).write_all(&bytes).ok()?;
    loop {
        while let Some(message) = reader.message().ok()? {
            if let Ok(Some(Request::Parse { sql, .. })) = Request::read(&message) {
                match gate.stop() {
                    Stop::Before(command) if sql.starts_with(command) => {
                        gate.hold();
                        return None;
                    }
                    Stop::Behind(command) if sql.starts_with(command) => {
                        *held.lock().ok()? = true;
                    }
                    _ => {}
                }
            }
            (&*to).write_all(message.as_bytes()).ok()?;
        }
        fill(from, &mut reader)?;
    }
}

fn pass_answers(from: &TcpStream, to: &TcpStream, gate: &Gate, held: &Mutex<bool>) -> Option<()> {
    let mut reader = Reader::new(1 << 20);
    loop {
        while let Some(message) = reader.message().ok()? {
            if *held.lock().ok()? {
                gate.hold();
                return None;
            }
            (&*to).write_all(message.as_bytes()).ok()?;
            if let Ok(Some(Reply::CommandComplete(tag))) = Reply::read(&message) {
                let mut state = gate.state.lock().ok()?;
                state.passed.push(tag.to_string());
                gate.changed.notify_all();
            }
        }
        fill(from, &mut reader)?;
    }
}

fn fill(mut from: &TcpStream, reader: &mut Reader) -> Option<()> {
    let mut bytes = [0; 4096];
    match from.read(&mut bytes) {
        Ok(count @ 1..) => {
            reader.feed(&bytes[..count]);
            Some(())
        }
        _ => None,
    }
}
