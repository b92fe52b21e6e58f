//! [`EtcdNode`]: one member, as a deterministic node. Provided.
//!
//! **Idea.** A member is the store with a [`Raft`] inside, run through `cx.scope`. A write becomes a
//! command in the log and is answered when this member applies it; a read asks the leader how far
//! it must look, waits until this member has applied that much, and is answered here. So each
//! member serves all clients, and the leader does no more of a read than name an index.
//!
//! **Trade-offs.** What comes in one turn of the process shares one entry, one `AppendEntries` and
//! one fsync ([`Timer::Flush`]); while some entries are under way the next one grows. A lone
//! request pays one pass through the timers for it.
//!
//! | file | what is there |
//! |---|---|
//! | `member.rs` | [`EtcdNode`], and what Raft tells it |
//! | `member/turn.rs` | one handler: Raft's answers in order |
//! | `member/requests.rs` | a client's request: what it becomes |
//! | `member/writes.rs` | commands on their way into the log, repeated until they are seen there |
//! | `member/gathered.rs` | the leader's queue of forwarded commands, without copies |
//! | `member/founding.rs` | the cluster's number |
//! | `member/asks.rs` | what only the leader knows: reads, leases, members |
//! | `member/serve.rs` | the leader's side of it |
//! | `member/lessor.rs` | when leases run out |
//! | `member/watchers.rs` | which watcher is notified of which change |
//! | `member/members.rs` | the members, as clients see them |
//!
//! Architecture invariant: nothing here reads a clock, a socket or a random number but through
//! `cx`, so a whole cluster runs in the simulator.

mod asks;
mod founding;
mod gathered;
#[path = "../../inner_raft.rs"]
pub(super) mod inner_raft;
mod lessor;
mod members;
mod requests;
mod serve;
mod turn;
mod watchers;
mod writes;

use super::api::MemberId;
use super::config::EtcdConfig;
use super::message::{Msg, Timer};
use super::request::{Header, Op, Ret};
use super::store::Store;
use asks::Queries;
use dist_raft::{Index, Raft, Term, View};
use lessor::Lessor;
use members::ClusterWatch;
use node::shell::ClusterNumber;
use node::{Addr, Ctx, LocalTime, Node, OpId, Role, load, save};
use serde::Serialize;
use serve::{Purpose, Requester};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use turn::Turn;
use watchers::Watchers;
use writes::Writes;

/// How often a member looks for what waits too long.
const TICK: Duration = Duration::from_millis(250);
/// The number of this member's last start.
pub(super) const BOOT_FILE: &str = "boot";
/// The voters of this member's first start.
pub(super) const VOTERS_FILE: &str = "voters";
/// The files that a member of any release keeps in its data directory.
pub(super) const FILES: &[&str] = &[
    BOOT_FILE,
    VOTERS_FILE,
    inner_raft::VOTE,
    inner_raft::LOG,
    inner_raft::SNAPSHOT,
];

const RAFT: Role<EtcdNode, Raft> = Role {
    dir: inner_raft::DIR,
    cfg: |config| &config.raft,
    msg: Msg::Raft,
    timer: Timer::Raft,
};

/// One member.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct EtcdNode {
    raft: Raft,
    store: Store,
    /// What this member knows about its cluster's number.
    number: ClusterNumber,
    /// The number of this start: larger than that of each earlier one.
    boot: u64,
    /// The last entry that is in the store.
    applied: Index,
    term: Term,
    leader: Option<Addr>,
    /// Whether this member leads.
    is_leader: bool,
    /// What Raft was asked and has not answered.
    raft_ops: BTreeMap<u64, Purpose>,
    /// The questions in `asked` that wait for a round of heartbeats.
    confirming: BTreeSet<Requester>,
    last_raft_op: u64,
    writes: Writes,
    queries: Queries,
    lessor: Lessor,
    watchers: Watchers,
    cluster: ClusterWatch,
    /// Bytes of commands after the last image, and the bytes of that image.
    log_bytes: u64,
    image_bytes: u64,
    /// Whether this member's name and addresses are on their way to the others.
    published: bool,
}

/// What checkers and traces see of a member.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct EtcdView {
    /// The Raft inside.
    pub raft: View,
    /// The store's revision.
    pub revision: i64,
    /// A checksum of the store.
    pub hash: u32,
}

impl AsRef<View> for EtcdView {
    fn as_ref(&self) -> &View {
        &self.raft
    }
}

impl Node for EtcdNode {
    type Config = EtcdConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = EtcdView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let last_boot = load::<Self, u64>(&cx.disk(), BOOT_FILE).unwrap_or(0);
        // The clock is for a member whose folder was lost or restored from a copy: with a number that the others know, its new
        // commands would be taken for old ones.
        let clock = u64::try_from(cx.wall().as_unix_micros()).unwrap_or(0);
        let boot = clock.max(last_boot + 1);
        save(&mut cx.disk(), BOOT_FILE, &boot);
        cx.disk().sync(BOOT_FILE);

        let mut node = EtcdNode {
            raft: cx.scope_boot(&RAFT),
            store: Store::new(),
            number: ClusterNumber::Unknown,
            boot,
            applied: Index(0),
            term: Term(0),
            leader: None,
            is_leader: false,
            raft_ops: BTreeMap::new(),
            confirming: BTreeSet::new(),
            last_raft_op: 0,
            writes: Writes::default(),
            queries: Queries::default(),
            lessor: Lessor::default(),
            watchers: Watchers::default(),
            cluster: ClusterWatch::default(),
            log_bytes: 0,
            image_bytes: 0,
            published: false,
        };
        node.watchers.notified_revision = node.store.revision();
        node.check_voters(cx);

        cx.set_timer(Timer::Tick, TICK);
        let mut turn = Turn::new(&mut node, cx);
        turn.watch_raft();
        turn.finish();
        node
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let mut turn = Turn::new(self, cx);
        match msg {
            Msg::Raft(msg) => turn.with_raft(|raft, cx| raft.on_message(cx, from, msg)),
            Msg::Propose(envelope) => turn.accept_forwarded(envelope),
            Msg::Ask {
                boot,
                number,
                query,
            } => {
                let requester = Requester::Member { from, boot, number };
                turn.serve(requester, query);
            }
            Msg::Told { boot, number, told } => {
                if boot == turn.node.boot {
                    turn.on_leader_reply(number, told);
                }
            }
        }
        turn.finish();
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        let mut turn = Turn::new(self, cx);
        match timer {
            Timer::Raft(timer) => turn.with_raft(|raft, cx| raft.on_timer(cx, timer)),
            Timer::Flush => {
                turn.node.writes.flush_scheduled = false;
                turn.start_read_round();
                turn.flush();
            }
            Timer::Tick => {
                turn.cx.set_timer(Timer::Tick, TICK);
                turn.propose_cluster_number();
                turn.tick_writes();
                turn.tick_queries();
                turn.expire_leases();
            }
        }
        turn.finish();
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        let mut turn = Turn::new(self, cx);
        match op {
            Op::Ask(request) => turn.request(id, *request),
            Op::Watch(spec) => turn.watch(id, spec),
            Op::Cluster => turn.watch_cluster(id),
        }
        turn.finish();
    }

    fn on_cancel(&mut self, _cx: &mut Ctx<'_, Self>, id: OpId) {
        // A write goes on without its client; its answer goes to nobody.
        self.watchers.close(id);
        self.cluster.watchers.remove(&id);
    }

    fn view(&self, now: LocalTime) -> EtcdView {
        let raft = self.raft.view(now);
        let hash = self.store.hash(0).map_or(0, |(hash, _)| hash);
        EtcdView {
            raft,
            revision: self.store.revision(),
            hash,
        }
    }
}

impl EtcdNode {
    /// The voters of the first start count until the log names others.
    ///
    /// # Panics
    /// If this start names other voters: the shell shows this.
    fn check_voters(&self, cx: &mut Ctx<'_, Self>) {
        let cfg = cx.cfg();
        let Some(initial_voters) = load::<Self, BTreeSet<Addr>>(&cx.disk(), VOTERS_FILE) else {
            save(&mut cx.disk(), VOTERS_FILE, &cfg.raft.initial.voters);
            cx.disk().sync(VOTERS_FILE);
            return;
        };

        let peers: BTreeSet<Addr> = cfg
            .first
            .iter()
            .map(|member| member.id)
            .filter_map(serve::address)
            .collect();
        let log_has_membership = self.raft.view(cx.now()).membership_index > Index(0);
        // A member that joined began with none.
        assert!(
            log_has_membership || initial_voters.is_empty() || peers.is_subset(&initial_voters),
            "--peers names members that this member does not know: start it with its earlier \
             --peers. Members that never joined its cluster could outvote it and delete its keys: \
             stop those, and add each with `etcdctl member add --learner`"
        );
        assert!(
            log_has_membership || initial_voters.is_subset(&peers),
            "this command line leaves out voters of this member's cluster, but it needs a \
             majority of them: start it with its earlier --peers. If a majority is lost forever, \
             restore a backup with --restore"
        );
    }

    fn header(&self, me: Addr) -> Header {
        Header {
            cluster: self.store.cluster(),
            member: MemberId::from(me.0),
            revision: self.store.revision(),
            term: self.term.0,
        }
    }
}
