//! Estimates how much memory requests, commands and events take, so that queues can be limited by
//! size. We count the keys and values, plus a fixed overhead for each item.

use super::api::{Compare, Event, KeyRange, KeyValue, Member, Put, Target, Txn, TxnOp};
use super::command::{Command, Envelope};
use super::request::{Request, Ret};

const OVERHEAD: usize = 64;

impl Command {
    /// Returns the approximate size in bytes, in memory or in the log.
    pub fn size(&self) -> usize {
        let payload = match self {
            Command::Put(put) => put_size(put),
            Command::DeleteRange(delete) => range_size(&delete.keys),
            Command::Txn(txn) => txn_size(txn),
            Command::SetMember(Member { peer_urls, .. })
            | Command::NameMember { peer_urls, .. } => urls_size(peer_urls),
            _ => 0,
        };
        OVERHEAD + payload
    }
}

impl Envelope {
    /// Returns the total size of the commands.
    pub fn size(&self) -> usize {
        self.commands
            .iter()
            .map(|(_, command)| command.size())
            .sum()
    }
}

impl Request {
    /// Returns the approximate size in bytes.
    pub fn size(&self) -> usize {
        let payload = match self {
            Request::Range(range) => range_size(&range.keys),
            Request::Put(put) => put_size(put),
            Request::DeleteRange(delete) => range_size(&delete.keys),
            Request::Txn(txn) => txn_size(txn),
            Request::MemberAdd { peer_urls, .. } | Request::MemberUpdate { peer_urls, .. } => {
                urls_size(peer_urls)
            }
            _ => 0,
        };
        OVERHEAD + payload
    }
}

impl Event {
    /// Returns the approximate size in bytes, including the previous value.
    pub fn size(&self) -> usize {
        let kv_size = |kv: &KeyValue| OVERHEAD + kv.key.len() + kv.value.len();
        kv_size(&self.kv) + self.prev_kv.as_ref().map_or(0, kv_size)
    }
}

impl Ret {
    /// Returns the total size of a watch's events, or 0 for any other response.
    pub fn size_of_events(&self) -> usize {
        match self {
            Ret::Events { events, .. } => events.iter().map(Event::size).sum(),
            _ => 0,
        }
    }
}

fn range_size(keys: &KeyRange) -> usize {
    keys.key.len() + keys.end.len()
}

fn put_size(put: &Put) -> usize {
    put.key.len() + put.value.len()
}

fn urls_size(urls: &[String]) -> usize {
    urls.iter().map(|url| OVERHEAD + url.len()).sum()
}

fn txn_size(txn: &Txn) -> usize {
    let compare_size = |compare: &Compare| match &compare.target {
        Target::Value(value) => range_size(&compare.keys) + value.len(),
        _ => range_size(&compare.keys),
    };
    let ops = txn.success.iter().chain(&txn.failure).map(|op| match op {
        TxnOp::Range(range) => range_size(&range.keys),
        TxnOp::Put(put) => put_size(put),
        TxnOp::DeleteRange(delete) => range_size(&delete.keys),
        TxnOp::Txn(inner) => txn_size(inner),
    });
    txn.compare
        .iter()
        .map(compare_size)
        .chain(ops)
        .map(|bytes| OVERHEAD + bytes)
        .sum()
}
