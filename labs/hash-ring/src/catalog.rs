//! The catalog, which is the registry running as a single node. Other nodes send it messages, and
//! the HTTP server calls it through operations. We provide all of it except the tasks in
//! `catalog/`.

mod entries;
mod queries;
mod session_file;
mod sessions;
mod snapshot;
mod tombstones;
mod touched;

pub use entries::{Entries, Entry, Registration, Tombstone};
pub use queries::{DEFAULT_WAIT, Held, MAX_WAIT};
pub use sessions::{Session, Sessions};
pub use snapshot::SNAPSHOT_FILE;

use crate::Member;
use crate::instance::{By, CheckSpec, Instance, Service, SessionId, SessionSpec};
use crate::message::{Index, Msg, Reply, Request, RequestId, Timer};
use crate::numbers::Numbers;
use crate::view::{CatalogView, KnownView};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use session_file::SavedSessions;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tombstones::Tombstones;

/// The configuration of a [`Catalog`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CatalogConfig {
    /// Whether queries can wait (stage 5). If not, all services share one index.
    pub blocking: bool,
    /// The time between two snapshots. Sessions and locks are saved at each change. With `None`,
    /// nothing is saved, so a restart loses everything and frees locks that clients still rely on.
    pub snapshot_every: Option<Duration>,
    /// How long a tombstone is kept.
    pub forget_after: Duration,
}

impl Default for CatalogConfig {
    fn default() -> Self {
        CatalogConfig {
            blocking: true,
            snapshot_every: None,
            forget_after: Duration::from_secs(72 * 3600),
        }
    }
}

/// Who gets the reply to a request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Caller {
    /// Another node, by message.
    Peer(Addr, RequestId),
    /// A client of this node.
    Client(OpId),
}

/// The registry. It keeps its data in memory, and restarts from its last snapshot and its saved
/// sessions.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Catalog {
    /// [`CatalogConfig::blocking`].
    pub(crate) blocking: bool,
    /// The index of the latest change to any service.
    pub(crate) last: Index,
    /// The instances.
    pub(crate) entries: Entries,
    /// The index of each service's last change (stage 5). A service that has never changed has no
    /// entry.
    pub(crate) indexes: BTreeMap<Service, Index>,
    /// The waiting queries (stage 5). Each one is stored under the number in its [`Timer::Hold`].
    /// Only their time limits keep them from piling up, so a server has to limit their number.
    pub(crate) held: BTreeMap<u64, Held>,
    /// The number to use for the next query that has to wait.
    pub(crate) next_held: u64,
    /// The sessions and their locks.
    pub(crate) sessions: Sessions,
    /// The sessions as they are on disk.
    saved_sessions: SavedSessions,
    /// The tombstone of each agent for each instance. See `catalog/tombstones.rs`.
    tombstones: Tombstones,
    numbers: Numbers,
    /// The operations that are notified when sessions end.
    listeners: BTreeSet<OpId>,
    /// The time for which [`Timer::Sweep`] is set.
    sweep_at: Option<LocalTime>,
}

impl Catalog {
    /// Answers a request.
    pub(crate) fn answer(&self, cx: &mut Ctx<'_, Self>, caller: Caller, reply: Reply) {
        match caller {
            Caller::Peer(addr, id) => cx.send(addr, Msg::Tell(id, reply)),
            Caller::Client(id) => cx.ret(id, reply),
        }
    }

    /// Handles one request, as one step.
    fn serve(&mut self, cx: &mut Ctx<'_, Self>, caller: Caller, request: Request) {
        let now = cx.now();
        let touched = self.touched_by(&request);
        let reply = self.apply(cx, now, caller, request);
        // Before the answer, or a crash could undo a confirmed change of a lock.
        if self.may_end_sessions(now, &touched) {
            self.settle_sessions(cx, now);
        } else {
            self.write_sessions(cx);
        }
        let must_plan = self.may_move_sweep(now, &touched, reply.as_ref());
        if let Some(reply) = reply {
            self.answer(cx, caller, reply);
        }
        if must_plan {
            self.plan_sweep(cx, now);
        }
    }

    /// The index of the next change.
    fn next(&self) -> Index {
        Index(self.last.0 + 1)
    }

    /// Records a change to these services.
    fn changed(&mut self, cx: &mut Ctx<'_, Self>, services: impl IntoIterator<Item = Service>) {
        let mut services = services.into_iter().peekable();
        if services.peek().is_none() {
            return;
        }
        self.last = self.next();
        for service in services {
            if self.blocking {
                self.moved(cx, &service);
                debug_assert!(
                    self.index_of(&service) == self.last,
                    "the index of {service} doesn't match its last change: check `index_of` and `moved` (tasks 5.1 and 5.3)"
                );
            }
        }
    }

    /// Carries out a request and returns its reply, or `None` if the caller has to wait.
    fn apply(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        now: LocalTime,
        caller: Caller,
        request: Request,
    ) -> Option<Reply> {
        let index = self.next();
        Some(match request {
            Request::Register {
                instance,
                check,
                by,
            } => self.register(cx, instance, check, by),
            Request::Deregister { id, by } => match self.deregister_instance(cx, &id, &by) {
                Some(service) => {
                    self.changed(cx, [service]);
                    Reply::Done
                }
                None => Reply::Unknown,
            },
            Request::Update { id, report } => match self.entries.update(now, index, &id, report) {
                Some(service) => {
                    self.changed(cx, service);
                    Reply::Done
                }
                None => Reply::Unknown,
            },
            Request::Health {
                service,
                passing,
                index,
                wait,
            } => {
                if !self.blocking {
                    return Some(self.instances(&service, passing));
                }
                let query = Held {
                    caller,
                    service,
                    passing,
                    index,
                };
                self.query(cx, query, wait);
                return None;
            }
            Request::Services => self.services(),
            Request::OfAgent(agent) => Reply::Registered(self.entries.of_agent(&agent)),
            Request::WatchSessions => {
                if let Caller::Client(id) = caller {
                    self.listeners.insert(id);
                    return None;
                }
                Reply::NotHere
            }
            request => self.session(now, request),
        })
    }

    fn register(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        instance: Instance,
        check: Option<CheckSpec>,
        by: By,
    ) -> Reply {
        let id = instance.id.clone();
        match self.register_or_move(cx, instance, check, by) {
            Registration::Gone(incarnation) => Reply::Gone(incarnation),
            Registration::Same => Reply::Done,
            Registration::Changed(services) => {
                debug_assert!(
                    self.entries.is_listed(&id),
                    "{id} is not listed under its service: store it with `Entries::put` (task 4.3)"
                );
                self.changed(cx, services);
                Reply::Done
            }
        }
    }

    /// The requests about sessions.
    fn session(&mut self, now: LocalTime, request: Request) -> Reply {
        let sessions = &mut self.sessions;
        match request {
            Request::CreateSession(spec) => self.create_session(now, spec),
            Request::RenewSession(id) => sessions.renew(now, id),
            Request::DestroySession(id) => {
                // `settle_sessions` ends it in this step, and notifies the listeners.
                if let Some(session) = sessions.all.get_mut(&id) {
                    session.renewed = now;
                    session.spec.ttl = Some(Duration::ZERO);
                }
                Reply::Done
            }
            Request::Session(id) => sessions.info(id).map_or(Reply::Unknown, Reply::Session),
            Request::Sessions => {
                let all = sessions.all.keys();
                Reply::Sessions(all.filter_map(|id| sessions.info(*id)).collect())
            }
            Request::Acquire(name, id) => sessions.acquire(name, id),
            Request::Release(name, id) => sessions.release(&name, id),
            Request::Holder(name) => {
                let holder = sessions.locks.get(&name);
                holder.map_or(Reply::Unknown, |id| Reply::Held(*id))
            }
            _ => Reply::NotHere,
        }
    }

    fn create_session(&mut self, now: LocalTime, spec: SessionSpec) -> Reply {
        if !spec.checks.iter().all(|id| self.entries.is_well(id)) {
            return Reply::Unknown;
        }
        let id = SessionId(self.numbers.fresh());
        self.last = self.next();
        let session = Session {
            spec,
            created: self.last,
            renewed: now,
        };
        self.sessions.all.insert(id, session);
        self.sessions
            .info(id)
            .map_or(Reply::Unknown, Reply::Session)
    }

    fn services(&self) -> Reply {
        let tags = |service: &Service| {
            let known = self.entries.offer(service, false);
            let tags: BTreeSet<String> = known.into_iter().flat_map(|k| k.instance.tags).collect();
            (service.clone(), tags.into_iter().collect())
        };
        Reply::Services(self.entries.of.keys().map(tags).collect())
    }

    /// Ends the sessions that are due, and saves the others.
    fn settle_sessions(&mut self, cx: &mut Ctx<'_, Self>, now: LocalTime) {
        if self.sessions.all.is_empty() {
            return;
        }
        let entries = &self.entries;
        let ended = self.sessions.end_those_due(now, |id| entries.is_well(id));
        if ended.is_empty() {
            return self.write_sessions(cx);
        }
        let gone = |id: &SessionId| !self.sessions.all.contains_key(id);
        debug_assert!(
            ended.iter().all(gone) && !self.sessions.locks.values().any(gone),
            "a session has ended, but is still stored or holds a lock: check `end_those_due` (task 4.5)"
        );
        self.last = self.next();
        self.write_sessions(cx);
        for id in &self.listeners {
            cx.ret_more(*id, Reply::SessionsEnded(ended.clone()));
        }
    }

    /// Sets the timer for the next deadline.
    fn plan_sweep(&mut self, cx: &mut Ctx<'_, Self>, now: LocalTime) {
        let next = self.entries.deadline().into_iter();
        let Some(next) = next.chain(self.sessions.deadline()).min() else {
            return;
        };
        // A timer that fires too early does no harm, because the deadline is computed again then.
        if self.sweep_at.is_none_or(|at| next < at || at <= now) {
            self.sweep_at = Some(next);
            cx.set_timer(Timer::Sweep, next - now);
        }
    }
}

impl Node for Catalog {
    type Config = CatalogConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Request;
    type Ret = Reply;
    type View = CatalogView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let mut catalog = Catalog {
            blocking: cx.cfg().blocking,
            last: Index::FIRST,
            entries: Entries::default(),
            indexes: BTreeMap::new(),
            held: BTreeMap::new(),
            next_held: 0,
            sessions: Sessions::default(),
            saved_sessions: SavedSessions::default(),
            tombstones: Tombstones::default(),
            numbers: Numbers::boot(cx),
            listeners: BTreeSet::new(),
            sweep_at: None,
        };
        if let Some(every) = cx.cfg().snapshot_every {
            catalog.read_snapshot(cx);
            catalog.read_sessions(cx);
            cx.set_timer(Timer::Snapshot, every);
        }
        let now = cx.now();
        catalog.plan_sweep(cx, now);
        catalog
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        if let Msg::Ask(id, request) = msg {
            self.serve(cx, Caller::Peer(from, id), request);
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        match timer {
            Timer::Sweep => {
                let (now, index) = (cx.now(), self.next());
                self.sweep_at = None;
                let services = self.sweep_instances(now, index);
                self.changed(cx, services);
                self.forget_tombstones(cx);
                self.settle_sessions(cx, now);
                self.plan_sweep(cx, now);
            }
            Timer::Hold(number) => self.waited(cx, number),
            Timer::Snapshot => {
                self.write_snapshot(cx);
                if let Some(every) = cx.cfg().snapshot_every {
                    cx.set_timer(Timer::Snapshot, every);
                }
            }
            _ => {}
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Request) {
        self.serve(cx, Caller::Client(id), op);
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        self.listeners.remove(&id);
        let gone = Caller::Client(id);
        let held = self.held.iter().filter(|(_, held)| held.caller == gone);
        let numbers: Vec<u64> = held.map(|(number, _)| *number).collect();
        for number in numbers {
            self.held.remove(&number);
            cx.cancel_timer(Timer::Hold(number));
        }
    }

    fn view(&self, _now: LocalTime) -> CatalogView {
        let mut view = CatalogView {
            held: self.held.len(),
            ..CatalogView::default()
        };
        for service in self.entries.of.keys() {
            let known = self.entries.offer(service, false);
            let shown = known.iter().map(KnownView::of).collect();
            view.services.insert(service.clone(), shown);
            if self.blocking {
                view.indexes.insert(service.clone(), self.index_of(service));
            }
        }
        for id in self.sessions.all.keys() {
            view.sessions.insert(*id, BTreeSet::new());
        }
        for (name, id) in &self.sessions.locks {
            view.sessions.entry(*id).or_default().insert(name.clone());
        }
        view
    }
}

/// The state that a server built on the catalog can read directly, without sending a request.
impl Catalog {
    /// The index of the last change.
    pub fn last_index(&self) -> Index {
        self.last
    }

    /// Counts a change made outside the catalog. The server's key-value store shares the same
    /// index.
    pub fn count_change(&mut self) -> Index {
        self.last = self.next();
        self.last
    }

    /// What the registry knows about an instance.
    pub fn entry(&self, id: &Member) -> Option<&Entry> {
        self.entries.all.get(id)
    }

    /// Whether a query with this index must wait until the service changes.
    pub fn would_hold(&self, service: &Service, index: Index) -> bool {
        self.blocking && index != Index::NONE && self.index_of(service) <= index
    }
}
