//! Stage 4: a store whose writes take effect exactly once, and whose reads are never stale.

mod reads;
mod runs;
mod writes;

use crate::support::named::grade;
use crate::support::*;
use dist_raft::{
    AppendResult, Appended, ClientId, Config, Conflict, Entry, Index, Known, Kv, KvOp, KvRet, Msg,
    Op, Payload, Raft, Ret, Sessions, State, Term, Update, encode,
};
use node::Addr;
use sim::explore::{Budget, Scope};
use sim::{Faults, Strike, ms};
use std::time::Duration;

fn command(term: u64, client: u64, seq: u64, text: &str) -> Entry {
    let write = write(client, seq, add("x", text));
    let (term, payload) = (Term(term), Payload::Command(encode(&write)));
    Entry { term, payload }
}

/// S1 leads term 1 of three servers. The others have its first entry.
fn leads_alone(stage: u32) -> Alone<Kv> {
    lead_alone(Alone::boot(S1, diskless(kv(stage, &THREE))))
}

/// Makes a new S1 the leader, and has the two others acknowledge its first entry.
fn lead_alone<N: Server>(mut one: Alone<N>) -> Alone<N> {
    one.fire(ELECTION);
    one.hear(S2, vote(1, true));
    one.ack(S2, 1);
    one.ack(S3, 1);
    one
}
