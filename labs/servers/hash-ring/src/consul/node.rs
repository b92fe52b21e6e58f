//! The node behind Consul's API. It wraps the lab's catalog, and stores everything that the catalog
//! doesn't know about.
//!
//! Each handler creates a [`Turn`]. This file dispatches requests and talks to the catalog, while
//! the neighboring modules add the methods that handle each kind of request.

use super::answer::{Answer, Reply};
use super::checks::Check;
use super::encode::Identity;
use super::kv::{Kv, KvLimits};
use super::offers::ServiceList;
use super::refused::Refused;
use super::request::{Registration, Request, SessionSpec};
use super::waits::Waits;
use super::watches::Watches;
use hash_ring::{Catalog, CatalogConfig, CatalogView, Msg, SessionId};
use node::{Addr, Answer as InnerAnswer, Ctx, LocalTime, Node, OpId, Role};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The configuration of the node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ConsulConfig {
    /// How the agent describes itself to clients.
    pub identity: Identity,
    /// The configuration of the inner catalog. If `snapshot_every` is set, to any time, the node
    /// saves its keys and sessions at each change.
    pub catalog: CatalogConfig,
    /// The limits of the key-value store.
    pub kv: KvLimits,
    /// The limit on instances, on checks and on sessions, each counted separately.
    pub max_entries: usize,
    /// The maximum number of blocking queries that can wait at the same time.
    pub max_waiting: usize,
}

impl Default for ConsulConfig {
    fn default() -> Self {
        ConsulConfig {
            identity: Identity {
                node: "ring-server".into(),
                id: "52494e47-0000-4000-8000-000000008500".into(),
                address: "127.0.0.1".into(),
                listen: "127.0.0.1:8500".into(),
            },
            catalog: CatalogConfig::default(),
            kv: KvLimits {
                keys: 1_000_000,
                bytes: 256 << 20,
            },
            max_entries: 100_000,
            max_waiting: 16_000,
        }
    }
}

/// The node's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// One of the inner catalog's timers.
    Catalog(hash_ring::Timer),
    /// The timeout of the blocking query with this number.
    Waited(u64),
}

/// What we store about an instance in addition to its entry in the catalog.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct InstanceState {
    pub service: Registration,
    /// The index at which the registration last changed.
    pub modified: u64,
    /// The IDs of its checks.
    pub checks: BTreeSet<String>,
}

/// A node that serves Consul's catalog, key-value store and sessions.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct ConsulNode {
    pub(super) catalog: Catalog,
    /// The instances, by ID.
    pub(super) instances: BTreeMap<String, InstanceState>,
    /// All the checks, by ID.
    pub(super) checks: BTreeMap<String, Check>,
    /// The IDs of the node's checks, which apply to every instance.
    pub(super) node_checks: BTreeSet<String>,
    /// The index at which a check, or the instance that it checks, last changed.
    pub(super) checks_index: u64,
    /// The sessions, and the index at which each was created.
    pub(super) sessions: BTreeMap<SessionId, (SessionSpec, u64)>,
    pub(super) kv: Kv,
    pub(super) waits: Waits,
    pub(super) watches: Watches,
    /// A random number that makes session IDs differ whenever the server starts empty.
    pub(super) salt: u64,
    /// The length in bytes at which the journal is next compacted.
    pub(super) compact_at: u64,
    last_op_number: u64,
    pub(super) service_list: ServiceList,
    /// The index at which `service_list` last changed.
    pub(super) services_index: u64,
    /// The index at which a session was last created or ended.
    pub(super) sessions_index: u64,
}

/// A snapshot of a [`ConsulNode`]'s state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct ConsulView {
    /// The inner catalog's view.
    pub catalog: CatalogView,
    /// The number of blocking queries that are waiting.
    pub waiting: usize,
}

const CATALOG: Role<ConsulNode, Catalog> = Role {
    dir: "",
    cfg: |config| &config.catalog,
    msg: |msg| msg,
    timer: Timer::Catalog,
};

/// The number of the long-running catalog operation that tells us when sessions end.
const SESSION_WATCH_OP: u64 = 0;

/// The context of one handler call.
pub(super) struct Turn<'t, 'c> {
    pub node: &'t mut ConsulNode,
    pub cx: &'t mut Ctx<'c, ConsulNode>,
}

impl<'t, 'c> Turn<'t, 'c> {
    fn new(node: &'t mut ConsulNode, cx: &'t mut Ctx<'c, ConsulNode>) -> Self {
        Turn { node, cx }
    }

    /// Runs one of the catalog's handlers, and cleans up after any sessions that it ended. Returns
    /// its other responses, which the caller has to handle.
    fn with_catalog(
        &mut self,
        run: impl FnOnce(&mut Catalog, &mut Ctx<'_, Catalog>),
    ) -> Vec<InnerAnswer<hash_ring::Reply>> {
        // A durable catalog goes through all its sessions at every request, even a heartbeat, so we
        // only let it save in `save_catalog_sessions`.
        let config = CatalogConfig {
            snapshot_every: None,
            ..self.cx.cfg().catalog.clone()
        };
        let Role {
            dir, msg, timer, ..
        } = CATALOG;
        let catalog = &mut self.node.catalog;
        let ((), answers) = self
            .cx
            .scope_with(&config, dir, msg, timer, |cx| run(catalog, cx));

        let (session_events, rest): (Vec<_>, Vec<_>) = answers
            .into_iter()
            .partition(|answer| answer.id == OpId::inner(SESSION_WATCH_OP));
        for answer in session_events {
            if let hash_ring::Reply::SessionsEnded(ids) = answer.ret {
                self.sessions_ended(&ids);
            }
        }
        rest
    }

    /// Has the catalog save its sessions, which it does after any request.
    pub fn save_catalog_sessions(&mut self) {
        let op = self.next_catalog_op();
        let catalog = &mut self.node.catalog;
        // This request changes nothing, and the sessions that are due have already ended.
        let request = hash_ring::Request::Session(SessionId(0));
        let _ = self.cx.scope(&CATALOG, |cx| catalog.on_op(cx, op, request));
    }

    /// Runs one of the catalog's handlers, and handles its answers to our watches.
    pub fn run_catalog(&mut self, run: impl FnOnce(&mut Catalog, &mut Ctx<'_, Catalog>)) {
        for answer in self.with_catalog(run) {
            self.watch_answered(answer);
        }
    }

    /// Sends the catalog a request that doesn't block, and returns the reply. Also wakes the
    /// queries that the request has made out of date.
    pub fn call_catalog(&mut self, request: hash_ring::Request) -> Option<hash_ring::Reply> {
        let op = self.next_catalog_op();
        self.start_catalog_op(op, request)
    }

    /// Like [`Turn::call_catalog`], but for a request that may block. If it does, this returns
    /// `None`, and the reply goes to [`Turn::watch_answered`].
    pub fn start_catalog_op(
        &mut self,
        op: OpId,
        request: hash_ring::Request,
    ) -> Option<hash_ring::Reply> {
        let answers = self.with_catalog(|catalog, cx| catalog.on_op(cx, op, request));

        let mut reply = None;
        for answer in answers {
            if answer.id == op {
                reply = Some(answer.ret);
            } else {
                self.watch_answered(answer);
            }
        }
        reply
    }

    pub fn next_catalog_op(&mut self) -> OpId {
        self.node.last_op_number += 1;
        OpId::inner(self.node.last_op_number)
    }

    /// Returns the index that the next change will have.
    pub fn next_index(&self) -> u64 {
        self.node.catalog.last_index().0 + 1
    }

    /// Uses up [`Turn::next_index`] for a change outside the catalog.
    pub fn count_change(&mut self) {
        self.node.catalog.count_change();
    }

    pub fn ret(&mut self, op: OpId, index: Option<u64>, answer: Result<Answer, Refused>) {
        self.cx.ret(op, Reply { index, answer });
    }

    fn dispatch(&mut self, op: OpId, request: Request) {
        let result = match &request {
            Request::Register {
                service,
                checks,
                replace,
            } => self.register(service, checks, *replace),
            Request::Deregister(id) => self.deregister(id),
            Request::Check { id, status, output } => self.report(id, *status, output),
            Request::CheckRegister { check, service } => {
                self.register_check(check, service.as_deref())
            }
            Request::CheckDeregister(id) => self.deregister_check(id),
            Request::Maintenance { service, reason } => {
                self.maintenance(service.as_deref(), reason.as_deref())
            }
            Request::AgentHealth { of, text } => Ok(self.agent_health(of, *text)),
            Request::AgentServices => Ok(self.agent_services()),
            Request::AgentChecks => Ok(self.agent_checks()),
            Request::Methods(methods) => Ok(Answer::Methods(methods)),
            Request::Agent => Ok(Answer::Agent),
            Request::Members => Ok(Answer::Members),
            Request::Leader => Ok(Answer::Leader),
            Request::Peers => Ok(Answer::Peers),
            Request::Datacenters => Ok(Answer::Datacenters),
            Request::SessionCreate(spec) => self.session_create(spec),
            Request::SessionRenew(id) => self.session_renew(id),
            Request::SessionDestroy(id) => self.session_destroy(id),
            Request::KvPut { .. } | Request::KvDelete { .. } => self.kv_write(&request),
            Request::Service { .. } | Request::Health { .. } | Request::HealthChecks { .. } => {
                return self.query_instances(op, &request);
            }
            // The remaining requests are reads that may block outside the catalog.
            _ => return self.reply_or_wait(op, request),
        };
        self.ret(op, None, result);
    }
}

impl Node for ConsulNode {
    type Config = ConsulConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Request;
    type Ret = Reply;
    type View = ConsulView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let mut catalog = cx.scope_boot(&CATALOG);
        let session_watch = OpId::inner(SESSION_WATCH_OP);
        // There's no response until a session ends.
        let _ = cx.scope(&CATALOG, |cx| {
            catalog.on_op(cx, session_watch, hash_ring::Request::WatchSessions);
        });

        // The catalog's snapshot would only have summaries of the instances, which we can't serve.
        cx.cancel_timer(Timer::Catalog(hash_ring::Timer::Snapshot));

        let mut node = ConsulNode {
            catalog,
            instances: BTreeMap::new(),
            checks: BTreeMap::new(),
            node_checks: BTreeSet::new(),
            checks_index: 1,
            sessions: BTreeMap::new(),
            kv: Kv::default(),
            waits: Waits::default(),
            watches: Watches::default(),
            salt: u64::from(cx.choose(u32::MAX)) << 32 | u64::from(cx.choose(u32::MAX)),
            compact_at: 0,
            last_op_number: SESSION_WATCH_OP,
            service_list: ServiceList::default(),
            services_index: 1,
            sessions_index: 1,
        };
        Turn::new(&mut node, cx).recover();
        node
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let mut turn = Turn::new(self, cx);
        turn.run_catalog(|catalog, cx| catalog.on_message(cx, from, msg));
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        let mut turn = Turn::new(self, cx);
        match timer {
            Timer::Catalog(timer) => {
                let old_index = turn.node.catalog.last_index();
                turn.run_catalog(|catalog, cx| catalog.on_timer(cx, timer));
                if turn.node.catalog.last_index() != old_index {
                    turn.sync_expired_checks();
                }
            }
            Timer::Waited(number) => turn.time_out(number),
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Request) {
        let mut turn = Turn::new(self, cx);
        turn.dispatch(id, op);
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        Turn::new(self, cx).cancel_wait(id);
    }

    fn view(&self, now: LocalTime) -> ConsulView {
        ConsulView {
            catalog: self.catalog.view(now),
            waiting: self.waits.len(),
        }
    }
}
