//! What a leader has sent each follower in this term, and what it has been told. This file has no
//! rules, but several others rely on it.

use super::{Call, RaftCall};
use dist_raft::{AppendResult, Index, Msg, SnapshotResult};
use node::{Addr, LocalTime};
use std::collections::BTreeMap;

/// A lease lasts far fewer rounds than this. For an older round, we assume a later time.
const MAX_REMEMBERED_ROUNDS: usize = 256;

/// What a reply from the current term says.
#[derive(Clone, Copy)]
pub enum News {
    /// The follower has the leader's log up to here.
    Has(Index),
    /// It rejected a request with this `prev_log_index`.
    Lacks(Index),
    /// It has this many bytes of the snapshot that ends at this index.
    HasBytes(Index, u64),
}

/// Returns the sender, the round and the content of the reply that the leader handled.
pub fn news(call: &Call) -> Option<(Addr, u64, News)> {
    let (from, msg) = call.received()?;
    let (round, news) = match msg {
        _ if !call.before.leads() || msg.term() != call.before.current_term => return None,
        Msg::Appended(reply) => match reply.result {
            AppendResult::Match(index) => (reply.round, News::Has(index)),
            AppendResult::Conflict(conflict) => (reply.round, News::Lacks(conflict.prev_log_index)),
            AppendResult::OldTerm => return None,
        },
        Msg::SnapshotTaken(reply) => match reply.result {
            SnapshotResult::Installed => (reply.round, News::Has(reply.last_included_index)),
            SnapshotResult::Received(bytes) => {
                (reply.round, News::HasBytes(reply.last_included_index, bytes))
            }
            SnapshotResult::OldTerm => return None,
        },
        _ => return None,
    };
    Some((from, round, news))
}

#[derive(Clone, Default)]
pub struct Follower {
    /// The highest index that it has acknowledged.
    pub has: Index,
    /// The highest index that it has been sent.
    pub sent: Index,
    /// The last request's `prev_log_index`, unless that was a chunk.
    pub last_prev: Option<Index>,
    /// The requests minus the replies. Duplicates can make it negative.
    pub unanswered: i64,
    pub sent_round: Option<u64>,
    pub answered_round: Option<u64>,
    pub answered_at: Option<LocalTime>,
    /// The chunk that its latest replies have asked for, until it's sent.
    pub wish: Option<Wish>,
    /// When it was first sent each round.
    round_times: BTreeMap<u64, LocalTime>,
}

/// A follower's request for the chunk at `offset` of the snapshot that ends at `index`.
#[derive(Clone, Copy)]
pub struct Wish {
    pub index: Index,
    pub offset: u64,
    /// In how many later rounds it has asked again. Replies that were already on their way when it
    /// first asked don't count.
    pub repeats: u32,
    last_round: u64,
}

impl Follower {
    fn update_wish(&mut self, round: u64, news: News) {
        let News::HasBytes(index, offset) = news else {
            self.wish = None;
            return;
        };
        match &mut self.wish {
            Some(wish) if (wish.index, wish.offset) == (index, offset) => {
                wish.repeats += u32::from(round > wish.last_round);
                wish.last_round = wish.last_round.max(round);
            }
            _ => {
                let last_round = self.sent_round.unwrap_or_default();
                self.wish = Some(Wish { index, offset, repeats: 0, last_round });
            }
        }
    }

    /// Returns when the leader sent the latest round that this follower has answered. If we don't
    /// know, the result is too late, and never too early.
    pub fn answered_round_sent_at(&self, now: LocalTime) -> Option<LocalTime> {
        let mut later = self.round_times.range(self.answered_round?..);
        Some(later.next().map_or(now, |(_, time)| *time))
    }
}

#[derive(Clone, Default)]
pub struct Followers {
    by_address: BTreeMap<Addr, Follower>,
    /// How much of the leader's own log counts as a copy.
    pub own_copy: Index,
}

impl Followers {
    pub fn get(&self, server: Addr) -> &Follower {
        static UNKNOWN: std::sync::LazyLock<Follower> = std::sync::LazyLock::new(Follower::default);
        self.by_address.get(&server).unwrap_or(&UNKNOWN)
    }

    /// Returns the highest index that `server` is known to have. It may be the leader, `me`.
    pub fn copy(&self, server: Addr, me: Addr) -> Index {
        if server == me { self.own_copy } else { self.get(server).has }
    }

    pub fn update(&mut self, call: &Call) {
        if call.has_won() {
            *self = Followers { own_copy: call.before.last_index(), ..Followers::default() };
        }
        if !call.cfg.durable {
            self.own_copy = call.after.last_index();
        } else if let Some((_, Msg::Persisted { term, index })) = call.received()
            && *term == call.before.current_term
        {
            self.own_copy = self.own_copy.max(*index);
        }

        if let Some((from, round, news)) = news(call) {
            let follower = self.by_address.entry(from).or_default();
            follower.unanswered -= 1;
            follower.answered_round = follower.answered_round.max(Some(round));
            follower.answered_at = Some(call.now);
            follower.update_wish(round, news);
            if let News::Has(index) = news {
                follower.has = follower.has.max(index);
            }
        }

        for (to, msg, _) in call.sent() {
            let (round, prev, last) = match msg {
                Msg::AppendEntries(request) => {
                    let prev = request.prev_log_index;
                    (request.round, Some(prev), prev + request.entries.len() as u64)
                }
                Msg::InstallSnapshot(chunk) => (chunk.round, None, chunk.last_included_index),
                _ => continue,
            };
            let follower = self.by_address.entry(to).or_default();
            if let Msg::InstallSnapshot(chunk) = msg {
                let is_other_snapshot = |wish: &Wish| chunk.last_included_index != wish.index;
                follower
                    .wish
                    .take_if(|wish| chunk.offset == wish.offset || is_other_snapshot(wish));
            }
            follower.unanswered += 1;
            follower.sent = follower.sent.max(last);
            follower.last_prev = prev;
            follower.sent_round = follower.sent_round.max(Some(round));
            follower.round_times.entry(round).or_insert(call.now);
            if follower.round_times.len() > MAX_REMEMBERED_ROUNDS {
                follower.round_times.pop_first();
            }
        }
    }
}
