//! What a leader has sent each follower in this term, and what it has been told. This file has no
//! rules, but several others rely on it.

use super::call::has_payload;
use super::{Call, RaftCall};
use dist_raft::{AppendResult, Index, Msg, SnapshotResult, Timer};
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

/// What a request covers.
#[derive(Clone, Copy, PartialEq)]
pub enum Request {
    /// The entries after `prev`, up to `last`. There may be none.
    Entries { prev: Index, last: Index },
    /// A part of the snapshot up to `index`, which ends before the byte `end`.
    Chunk { index: Index, end: u64 },
}

#[derive(Clone, Default)]
pub struct Follower {
    /// The highest index that it has acknowledged.
    pub has: Index,
    /// The highest index of an entry or a snapshot that it has been sent.
    pub sent: Index,
    pub last_request: Option<Request>,
    /// The lowest `prev_log_index` that it has been sent. A chunk counts as 0.
    pub lowest_prev: Option<Index>,
    /// The requests minus the replies. Duplicates can make it negative.
    pub unanswered: i64,
    pub sent_round: Option<u64>,
    pub answered_round: Option<u64>,
    pub answered_at: Option<LocalTime>,
    /// Like `answered_round`, but without the replies to chunks, which a design may leave out.
    pub appended_round: Option<u64>,
    /// Like `answered_at`, but without the replies to chunks.
    pub appended_at: Option<LocalTime>,
    /// The chunk that its latest replies have asked for, until it's sent.
    pub wish: Option<Wish>,
    pub stall: Stall,
    /// When it was first sent each round.
    round_times: BTreeMap<u64, LocalTime>,
}

/// The time since a follower that lacks entries last got closer, or was sent something useful.
#[derive(Clone, Copy, Default)]
pub struct Stall {
    /// How many heartbeats it has answered since then.
    pub heartbeats: u32,
    has_answered: bool,
    first_round: Option<u64>,
    /// The `prev_log_index` that it has rejected, until the leader tries an earlier one.
    rejected: Option<Index>,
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
    fn note_reply(&mut self, round: u64, news: News, now: LocalTime) {
        self.unanswered -= 1;
        self.answered_round = self.answered_round.max(Some(round));
        self.answered_at = Some(now);
        self.update_wish(round, news);

        // Until stage 4, all rounds may have the same number.
        let first_round = self.stall.first_round;
        let is_recent = Some(round) > first_round || self.sent_round == first_round;
        // Some tests make up a Match where a real follower would report a conflict.
        let is_made_up = matches!(
            (news, self.last_request),
            (News::Has(index), Some(Request::Entries { prev, .. })) if index < prev
        );
        self.stall.has_answered |= is_recent && !is_made_up;
        match news {
            News::Has(index) if index > self.has => {
                self.has = index;
                self.end_stall();
            }
            News::Lacks(prev) if prev > self.has => self.stall.rejected = Some(prev),
            _ => {}
        }
    }

    fn note_request(&mut self, msg: &Msg, now: LocalTime) {
        let (round, request, prev, last) = match msg {
            Msg::AppendEntries(request) => {
                let prev = request.prev_log_index;
                let last = prev + request.entries.len() as u64;
                (request.round, Request::Entries { prev, last }, prev, last)
            }
            Msg::InstallSnapshot(chunk) => {
                let index = chunk.last_included_index;
                self.wish.take_if(|wish| chunk.offset == wish.offset || index != wish.index);
                let end = chunk.offset + chunk.data.len() as u64;
                (chunk.round, Request::Chunk { index, end }, Index(0), index)
            }
            _ => return,
        };
        self.unanswered += 1;
        self.last_request = Some(request);
        self.lowest_prev = Some(prev.min(self.lowest_prev.unwrap_or(prev)));
        if has_payload(msg) {
            self.sent = self.sent.max(last);
        }

        self.sent_round = self.sent_round.max(Some(round));
        self.round_times.entry(round).or_insert(now);
        if self.round_times.len() > MAX_REMEMBERED_ROUNDS {
            self.round_times.pop_first();
        }

        if self.stall.rejected.map_or(has_payload(msg), |rejected| prev < rejected) {
            self.end_stall();
        }
    }

    fn end_stall(&mut self) {
        self.stall = Stall { first_round: self.sent_round, ..Stall::default() };
    }

    fn update_wish(&mut self, round: u64, news: News) {
        let (index, offset) = match news {
            News::HasBytes(index, offset) => (index, offset),
            News::Has(_) => {
                self.wish = None;
                return;
            }
            News::Lacks(_) => return,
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

    /// Returns when the leader sent `round`, if we know.
    pub fn sent_at(&self, round: u64) -> Option<LocalTime> {
        self.round_times.get(&round).copied()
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
            follower.note_reply(round, news, call.now);
            if matches!(call.received(), Some((_, Msg::Appended(_)))) {
                follower.appended_round = follower.appended_round.max(Some(round));
                follower.appended_at = Some(call.now);
            }
        }
        if call.fired(Timer::Heartbeat) {
            for follower in self.by_address.values_mut() {
                if follower.has >= call.after.last_index() {
                    follower.end_stall();
                } else if std::mem::take(&mut follower.stall.has_answered) {
                    follower.stall.heartbeats += 1;
                }
            }
        }
        for (to, msg, _) in call.sent() {
            self.by_address.entry(to).or_default().note_request(msg, call.now);
        }
    }
}
