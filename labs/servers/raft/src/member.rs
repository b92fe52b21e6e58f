//! One member of the cluster, as a deterministic node.
//!
//! [`EtcdNode`] combines the store with a [`Raft`], which it runs through `in_raft`. A write
//! becomes a command in the log, and gets its response when this member applies it. For a
//! linearizable read, the member asks the leader for a read index, waits until it has applied that
//! index, and responds from its own store. Any voter can therefore serve reads and writes, and a
//! read costs the leader very little.
//!
//! Requests that arrive together share one entry, one `AppendEntries` and one fsync
//! ([`Timer::Flush`]), and the next batch grows while earlier entries are being committed. The
//! price is that a lone request has to wait for one pass through the timers.
//!
//! | file in `member/` | contents |
//! |---|---|
//! | `turn.rs` | one handler call, and the events from Raft |
//! | `requests.rs` | validating and dispatching clients' requests |
//! | `writes.rs` | getting commands into the log |
//! | `gathered.rs` | the leader's queue of forwarded commands |
//! | `founding.rs` | the cluster's number |
//! | `asks.rs` | queries to the leader, for reads, leases and membership changes |
//! | `serve.rs` | the leader's side of those queries |
//! | `lessor.rs` | lease expiry |
//! | `watchers.rs` | sending changes to watches |
//! | `members.rs` | listing and changing the members |
//!
//! Architecture invariant: time, messages and randomness all go through `cx`, so a whole cluster
//! can run in the simulator.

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
use super::format::{self, Sample};
use super::message::{Msg, Timer};
use super::request::{Header, Op, Ret};
use super::stage::Stage;
use super::store::Store;
use asks::Queries;
use dist_raft::{Index, Membership, Raft, Term, View};
use inner_raft::admission::{self, Admission};
use lessor::Lessor;
use members::ClusterWatch;
use node::shell::{ClusterNumber, Shell, ShellConfig, ShellError};
use node::{Addr, Ctx, LocalTime, Node, OpId, load, save};
use serde::Serialize;
use serve::{Purpose, Requester};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Once};
use std::time::Duration;
use turn::Turn;
use watchers::Watchers;
use writes::Writes;

/// How often a member checks for retries, timeouts and expired leases.
const TICK: Duration = Duration::from_millis(250);
/// The file that stores the last boot number.
pub(super) const BOOT_FILE: &str = "boot";
/// The file that stores the voters from this member's first start.
pub(super) const VOTERS_FILE: &str = "voters";

/// One member of the cluster.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct EtcdNode {
    raft: Raft,
    /// A copy of the latest membership in Raft's log. A view of Raft would copy the whole log.
    pub(super) membership: Membership,
    /// The index of that membership's entry.
    membership_index: Index,
    pub(super) admission: Admission,
    store: Store,
    /// What this member knows about its cluster's number.
    number: ClusterNumber,
    /// The boot number, which increases with every start.
    boot: u64,
    /// The last entry that has been applied to the store.
    applied: Index,
    term: Term,
    leader: Option<Addr>,
    is_leader: bool,
    /// The operations that Raft hasn't answered yet, by number.
    raft_ops: BTreeMap<u64, Purpose>,
    /// The queries in `raft_ops` that are waiting for a round of heartbeats.
    confirming: BTreeSet<Requester>,
    last_raft_op: u64,
    writes: Writes,
    queries: Queries,
    lessor: Lessor,
    watchers: Watchers,
    cluster: ClusterWatch,
    /// Roughly how large the entries applied since the last snapshot are.
    log_bytes: u64,
    /// The size of the last snapshot.
    image_bytes: u64,
    /// Whether we've submitted the command that records this member's name and addresses.
    published: bool,
    /// The peers whose different election timeout we've reported.
    mismatched: BTreeSet<Addr>,
}

/// What checkers and traces see of a member.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct EtcdView {
    /// The inner Raft's view.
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
        Sample::new(cx.cfg().stage).save(cx);

        let last_boot = load::<Self, u64>(&cx.disk(), BOOT_FILE).unwrap_or(0);
        // The clock covers a data directory that was restored from a copy. If the member reused a
        // boot number, the others would mistake its new commands for old ones.
        let clock = u64::try_from(cx.wall().as_unix_micros()).unwrap_or(0);
        let boot = clock.max(last_boot + 1);
        save(&mut cx.disk(), BOOT_FILE, &boot);
        cx.disk().sync(BOOT_FILE);

        let (raft, _) = in_raft(cx, Raft::boot);
        let mut node = EtcdNode {
            admission: Admission::boot(cx, &raft, configured_members(cx.cfg())),
            raft,
            membership: Membership::default(),
            membership_index: Index(0),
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
            mismatched: BTreeSet::new(),
        };
        node.watchers.notified_revision = node.store.revision();
        node.update_membership(cx);
        node.check_voters(cx);
        node.admission.tick(cx);

        cx.set_timer(Timer::Tick, TICK);
        let mut turn = Turn::new(&mut node, cx);
        turn.watch_raft();
        turn.finish();
        node
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        // A learner who finishes a stage may restart one member before the others.
        if let Err(reason) = cx.cfg().stage.require(msg.stage()) {
            static WARNING: Once = Once::new();
            WARNING.call_once(|| eprintln!("raft-server: ignoring a peer's message: {reason}"));
            return;
        }

        if !self.accepts_timeout(cx.cfg(), from, &msg) {
            return;
        }

        let mut turn = Turn::new(self, cx);
        match msg {
            Msg::Raft(msg) | Msg::Leased { msg, .. } => {
                if turn.node.admission.admit_message(turn.cx, from, &msg) {
                    let may_change_membership = turn.node.may_change_membership(&msg);
                    turn.with_raft(|raft, cx| raft.on_message(cx, from, msg));
                    if may_change_membership {
                        turn.node.update_membership(turn.cx);
                    }
                }
            }
            Msg::Admission(msg) => {
                // Raft needs no message, because a member that lost its data is never admitted.
                let node = &mut *turn.node;
                node.admission.on_message(turn.cx, &node.raft, from, msg);
                node.cluster.dirty = true;
            }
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
            Timer::Raft(timer) => {
                let node = &*turn.node;
                if node
                    .admission
                    .blocks_timer(&node.raft, turn.cx.now(), &timer)
                {
                    turn.with_raft(admission::postpone_election);
                } else {
                    turn.with_raft(|raft, cx| raft.on_timer(cx, timer));
                }
            }
            Timer::Flush => {
                turn.node.writes.flush_scheduled = false;
                turn.start_read_round();
                turn.flush();
            }
            Timer::Tick => {
                turn.cx.set_timer(Timer::Tick, TICK);
                if !turn.node.admission.has_lost_data() {
                    turn.node.admission.tick(turn.cx);
                }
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
        // Only watches are canceled. A write carries on without its client.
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
    /// Saves the voters on the first start. On later starts, checks `--peers` against them, because
    /// they stay in effect until the log has a membership entry.
    ///
    /// # Panics
    ///
    /// Panics if they differ. The shell stops the node and shows the message.
    fn check_voters(&self, cx: &mut Ctx<'_, Self>) {
        let cfg = cx.cfg();
        let Some(initial_voters) = load::<Self, BTreeSet<Addr>>(&cx.disk(), VOTERS_FILE) else {
            save(&mut cx.disk(), VOTERS_FILE, &cfg.raft.initial.voters);
            cx.disk().sync(VOTERS_FILE);
            return;
        };

        let peers = configured_members(cfg);
        let log_has_membership = self.membership_index > Index(0);
        // A member that joined an existing cluster started without any voters.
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

    /// Returns false if the sender's lease would rely on another election timeout than ours. The
    /// first time, it also tells the operator.
    fn accepts_timeout(&mut self, cfg: &EtcdConfig, from: Addr, msg: &Msg) -> bool {
        let ours = cfg.raft.election_timeout.start;
        let Msg::Leased {
            election_timeout: theirs,
            ..
        } = *msg
        else {
            return true;
        };

        if theirs != ours && self.mismatched.insert(from) {
            eprintln!(
                "raft-server: refusing a peer: member {} has --lease-reads and --election-ms {}, \
                 but this member has --election-ms {}, so reads could be stale. Stop all members, \
                 and start them with the same --election-ms",
                from.0,
                theirs.as_millis(),
                ours.as_millis()
            );
        }
        theirs == ours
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

/// Runs code of the inner Raft, and returns its result and Raft's responses.
fn in_raft<T>(
    cx: &mut Ctx<'_, EtcdNode>,
    run: impl FnOnce(&mut Ctx<'_, Raft>) -> T,
) -> (T, Vec<node::Answer<dist_raft::Ret>>) {
    let config = &cx.cfg().raft;
    let wrap = |msg| Msg::from_raft(config, msg);
    cx.scope_with(config, inner_raft::DIR, wrap, Timer::Raft, run)
}

/// Boots a node on a member's data directory, unless this server's Raft can't read the files there.
pub(super) fn boot_shell<N: Node>(
    shell_config: ShellConfig,
    node_config: N::Config,
    stage: Stage,
) -> Result<Shell<N>, ShellError> {
    if let Some(data) = &shell_config.data {
        format::check(data, stage)?;
    }

    // The shell finds Raft's other files too, but it keeps a second copy of those in memory.
    let raft_files: Vec<String> = Sample::new(stage)
        .files
        .keys()
        .map(|name| format!("{}{name}", inner_raft::DIR))
        .collect();
    let mut files = vec![BOOT_FILE, VOTERS_FILE, admission::FILE, format::FILE];
    files.extend(raft_files.iter().map(String::as_str));
    Shell::boot_with_files(shell_config, Arc::new(node_config), [], &files)
}

/// Returns the members in `--peers`.
fn configured_members(cfg: &EtcdConfig) -> BTreeSet<Addr> {
    let ids = cfg.first.iter().map(|member| member.id);
    ids.filter_map(serve::address).collect()
}
