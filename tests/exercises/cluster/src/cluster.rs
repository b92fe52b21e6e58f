//! [`Cluster`]: the state that the supervisor's tasks share. They run on one thread, and hold no borrow across an `await`.

use crate::challenge::{About, Clients, Entry};
use crate::client::Seat;
use crate::collector::Report;
use crate::findings::Findings;
use crate::host::{LOOPBACK, MACHINE_FAILED, Plan};
use crate::links::{self, Link};
use crate::load::{self, Load};
use crate::process::{Action, Process, State};
use node::Addr;
use sim::{Draw, SimTime};
use std::cell::{Cell, RefCell, RefMut};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::rc::Rc;
use std::sync::mpsc;
use std::time::{Duration, Instant};
use std::{env, fs, io, thread};
use tokio::net::TcpListener;
use tokio::task::spawn_local;

/// A node that has sent no heartbeat for this time is no leader.
const LEADER_SILENCE: Duration = Duration::from_millis(200);

pub struct Cluster {
    pub about: About,
    pub clients: RefCell<Box<dyn Clients>>,
    pub seats: Vec<Seat>,
    pub load: Load,
    pub findings: RefCell<Findings>,
    /// What each node has printed that has ended by itself.
    pub exits: RefCell<BTreeMap<Addr, String>>,
    /// Counts of the whole run.
    pub orders: Cell<u64>,
    pub messages: Cell<u64>,
    /// The links on which a message has been sent.
    pub used_links: RefCell<BTreeSet<(Addr, Addr)>>,
    /// When each node has last sent a leader's heartbeat.
    pub heartbeats: RefCell<BTreeMap<Addr, Instant>>,
    /// When a process or a link has changed last, and when an operation other than a poll has begun or ended last.
    pub last_fault: Cell<SimTime>,
    pub last_order: Cell<SimTime>,
    /// When this thread was last known to keep up with its sockets.
    pub awake: Cell<Instant>,
    /// The lower address comes first.
    pub links: BTreeMap<(Addr, Addr), Cell<Link>>,
    processes: BTreeMap<Addr, RefCell<Process>>,
    reports: mpsc::Sender<(SimTime, Report)>,
    began: Instant,
    draw: Cell<Draw>,
}

impl Cluster {
    /// Starts the nodes of the challenge with this number. Their data goes into `folder`.
    pub async fn start(
        entry: &Entry,
        challenge: usize,
        folder: &Path,
        seed: u64,
    ) -> io::Result<Rc<Cluster>> {
        let (about, clients) = (entry.describe)();
        // A restart must run the same code, even if the learner has compiled again.
        let program = folder.join("node");
        fs::copy(env::current_exe()?, &program)?;
        let (mut listeners, mut peers, mut processes, mut links) = (
            Vec::new(),
            BTreeMap::new(),
            BTreeMap::new(),
            BTreeMap::new(),
        );
        for &node in about.nodes.keys() {
            let listener = TcpListener::bind((LOOPBACK, 0)).await?;
            // Given nodes do not talk to each other.
            let others = peers
                .keys()
                .filter(|other| !(about.given.contains(other) && about.given.contains(&node)));
            links.extend(others.map(|other| ((*other, node), Cell::new(Link::Good))));
            peers.insert(node, listener.local_addr()?.to_string());
            listeners.push((node, listener));
        }
        for &me in about.nodes.keys() {
            let plan = Plan {
                challenge,
                me,
                start: 0,
                data: folder.join(me.to_string()),
                peers: peers.clone(),
            };
            processes.insert(me, RefCell::new(Process::start(program.clone(), plan)?));
        }
        let ((reports, received), collect) = (mpsc::channel(), entry.collect);
        thread::spawn(move || collect(received));
        let cluster = Rc::new(Cluster {
            seats: about.cards.iter().map(|_| Seat::default()).collect(),
            about,
            clients: RefCell::new(clients),
            load: Load::default(),
            findings: RefCell::default(),
            exits: RefCell::default(),
            orders: Cell::default(),
            messages: Cell::default(),
            used_links: RefCell::default(),
            heartbeats: RefCell::default(),
            last_fault: Cell::default(),
            last_order: Cell::default(),
            links,
            processes,
            reports,
            began: Instant::now(),
            awake: Cell::new(Instant::now()),
            draw: Cell::new(Draw::new(seed, 0)),
        });
        spawn_local(links::watch_for_stalls(cluster.clone()));
        for (node, listener) in listeners {
            spawn_local(links::serve(cluster.clone(), node, listener));
        }
        for client in 0..cluster.seats.len() {
            spawn_local(load::run(cluster.clone(), client));
        }
        Ok(cluster)
    }

    /// The whole history has the times of this one clock.
    pub fn now(&self) -> SimTime {
        SimTime::default() + self.began.elapsed()
    }

    pub fn draw(&self) -> Draw {
        self.draw.replace(Draw::new(self.draw.get().bits(), 1))
    }

    pub fn report(&self, report: Report) {
        self.reports
            .send((self.now(), report))
            .expect("the collector runs as long as the cluster");
    }

    pub fn process(&self, node: Addr) -> RefMut<'_, Process> {
        self.processes[&node].borrow_mut()
    }

    /// Whether this node runs, and has just acted as a leader.
    pub fn leads(&self, node: Addr) -> bool {
        let heartbeat = self.heartbeats.borrow().get(&node).copied();
        heartbeat.is_some_and(|it| it.elapsed() < LEADER_SILENCE)
            && self.process(node).state() == State::Running
    }

    pub fn act(&self, node: Addr, action: Action) -> io::Result<()> {
        // A kill must not hide a panic.
        self.reap()?;
        self.process(node).act(action)?;
        self.last_fault.set(self.now());
        Ok(())
    }

    /// Notes the nodes that have ended by themselves. It is an error if the machine is to blame.
    pub fn reap(&self) -> io::Result<()> {
        for (node, name) in &self.about.nodes {
            let mut process = self.process(*node);
            if let Some(status) = process.reap()? {
                let output = process
                    .output()
                    .replace("tests/graded/challenges/../../../", "")
                    .replace("tests/graded/shards/../../../", "");
                let last = Vec::from_iter(
                    output
                        .lines()
                        .filter(|it| !it.is_empty() && !it.starts_with("note: run with")),
                );
                let text = format!(
                    "{name} has stopped ({status}): {}",
                    last[last.len().saturating_sub(4)..].join("\n")
                );
                if status.code() == Some(MACHINE_FAILED.into()) {
                    return Err(io::Error::other(text));
                }
                self.exits.borrow_mut().insert(*node, text);
            }
        }
        Ok(())
    }

    pub fn link(&self, one: Addr, other: Addr) -> Option<Link> {
        self.links
            .get(&(one.min(other), one.max(other)))
            .map(Cell::get)
    }

    pub fn set_links(&self, state: Link, is_chosen: impl Fn((Addr, Addr)) -> bool) {
        self.links
            .iter()
            .filter(|(ends, _)| is_chosen(**ends))
            .for_each(|(_, link)| link.set(state));
        self.last_fault.set(self.now());
    }

    /// Ends every fault.
    pub fn heal(&self) -> io::Result<()> {
        self.set_links(Link::Good, |_| true);
        self.processes.keys().try_for_each(|&node| {
            let is_down = self.process(node).pid().is_none();
            self.act(
                node,
                if is_down {
                    Action::Restart
                } else {
                    Action::Resume
                },
            )
        })
    }

    /// When the last fault has ended; `None` while one lasts.
    pub fn calm_since(&self) -> Option<SimTime> {
        let all_run = self
            .processes
            .values()
            .all(|it| matches!(it.borrow().state(), State::Running | State::Retired));
        (all_run && self.links.values().all(|it| it.get() == Link::Good))
            .then(|| self.last_fault.get())
    }
}
