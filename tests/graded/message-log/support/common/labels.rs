//! The labels that traces use for this lab's messages, operations and timers.

use dist_message_log::{
    Acks, Batch, Cast, GroupReply, GroupRequest, Msg, Op, Refusal, Reply, Request, Ret, Timer, View,
};
use sim::internal::trace::{Class, in_words};
use sim::{BandLabel, Label, Show};

/// Returns the functions that label this lab's traces.
pub fn show() -> Show<Cast> {
    Show { msg, op, ret, timer, bands, dull }
}

fn label(text: impl Into<String>, class: Class) -> Label {
    let text = text.into();
    Label { text, class }
}

fn msg(msg: &Msg) -> Label {
    match msg {
        Msg::Request(_, request) => label(request_text(request), Class::Request),
        Msg::Reply(_, Reply::Refused(why)) => label(refusal_text(why), Class::Refusal),
        Msg::Reply(_, reply) => label(reply_text(reply), Class::Reply),
        Msg::Fetch(fetch) => label(format!("fetch from {}", fetch.offset), Class::Request),
        Msg::Fetched(fetched) => {
            let mark = format!("high watermark {}", fetched.high_watermark);
            let text = match fetched.batches.as_slice() {
                [] => mark,
                batches => format!("{} · {mark}", records(batches)),
            };
            label(text, Class::Reply)
        }
        Msg::OffsetForLeaderEpoch(asked) => {
            label(format!("where does epoch {} end?", asked.epoch), Class::Request)
        }
        Msg::EpochEndOffset(answer) => {
            let text = match answer.end.epoch {
                Some(epoch) => format!("epoch {epoch} ends at {}", answer.end.end_offset),
                None => "no such epoch".into(),
            };
            label(text, Class::Reply)
        }
        Msg::Register { .. } => label("register", Class::Request),
        Msg::Heartbeat { .. } => label("heartbeat", Class::Gossip),
        Msg::AlterPartition(proposal) => {
            label(format!("propose in-sync {:?}", proposal.isr), Class::Request)
        }
        Msg::Registered { partition, .. } | Msg::Changed(partition) => {
            let text = match partition.leader {
                Some(leader) => format!("{leader} leads epoch {}", partition.leader_epoch),
                None => "no leader".into(),
            };
            label(format!("{text} · in sync {:?}", partition.isr), Class::Gossip)
        }
        Msg::Group(_, request) => label(group_text(request), Class::Request),
        Msg::GroupReply(_, GroupReply::Refused(why)) => label(in_words(why), Class::Refusal),
        Msg::GroupReply(_, reply) => label(answer_text(reply), Class::Reply),
        // A message that a learner has added.
        other => label(format!("{other:?}"), Class::Request),
    }
}

/// Lists the records' values, as in `pay 4711, pay 4712`, or their offsets if there are more than
/// three.
fn records(batches: &[Batch]) -> String {
    let all: Vec<_> = batches.iter().flat_map(|b| b.records().unwrap_or_default()).collect();
    if all.is_empty() || all.len() > 3 {
        let ends = batches.first().zip(batches.last());
        let ends = ends.map(|(first, last)| (first.base_offset(), last.next_offset()));
        return ends.map(|(from, to)| format!("records {from} to {to}")).unwrap_or_default();
    }
    let values = all.into_iter().map(|r| r.value.map(|v| v.to_string()).unwrap_or_default());
    values.collect::<Vec<_>>().join(", ")
}

fn request_text(request: &Request) -> String {
    match request {
        Request::Produce { acks: Acks::All, batch } => {
            format!("append {}", records(std::slice::from_ref(batch)))
        }
        Request::Produce { acks: Acks::Leader, batch } => {
            format!("append {} · acks=1", records(std::slice::from_ref(batch)))
        }
        Request::Fetch { offset, .. } => format!("read from {offset}"),
        Request::Latest => "latest offset?".into(),
    }
}

fn reply_text(reply: &Reply) -> String {
    match reply {
        Reply::Produced { base_offset: Some(offset) } => format!("stored at {offset}"),
        Reply::Produced { base_offset: None } => "stored before".into(),
        Reply::Records { batches, .. } => records(batches),
        Reply::Latest { offset, .. } => format!("latest offset {offset}"),
        Reply::Refused(why) => refusal_text(why),
    }
}

fn refusal_text(why: &Refusal) -> String {
    match why {
        Refusal::NotLeader { leader: Some(leader) } => format!("not the leader: ask {leader}"),
        Refusal::NotLeader { leader: None } => "not the leader".into(),
        other => in_words(other),
    }
}

fn group_text(request: &GroupRequest) -> String {
    match request {
        GroupRequest::Join(_) => "join".into(),
        GroupRequest::Sync { assignments, .. } if assignments.is_empty() => "my partitions?".into(),
        GroupRequest::Sync { .. } => "assignments of all members".into(),
        GroupRequest::Heartbeat { .. } => "heartbeat".into(),
        GroupRequest::Leave { .. } => "leave".into(),
        GroupRequest::Commit { generation, offsets, .. } => {
            let offsets: Vec<_> = offsets.iter().map(|(p, o)| format!("{p} → {o}")).collect();
            format!("commit {} · generation {generation}", offsets.join(", "))
        }
        GroupRequest::FetchOffsets => "committed offsets?".into(),
    }
}

fn answer_text(reply: &GroupReply) -> String {
    match reply {
        GroupReply::Joined { generation, member, leader, .. } if member == leader => {
            format!("joined · generation {generation} · you assign")
        }
        GroupReply::Joined { generation, .. } => format!("joined · generation {generation}"),
        GroupReply::Synced { .. } => "your partitions".into(),
        GroupReply::Offsets(offsets) if offsets.is_empty() => "none yet".into(),
        GroupReply::Offsets(offsets) => {
            let offsets: Vec<_> = offsets.iter().map(|(p, o)| format!("{p} → {o}")).collect();
            format!("committed: {}", offsets.join(", "))
        }
        other => in_words(other),
    }
}

fn op(op: &Op) -> String {
    match op {
        Op::Ask(request) => request_text(request),
        Op::Stop => "stop".into(),
        Op::DeleteBefore(offset) => format!("delete before {offset}"),
        Op::Elect(broker) => format!("elect {broker}"),
        Op::Send(record) => {
            format!("send {}", record.value.as_ref().map(ToString::to_string).unwrap_or_default())
        }
        Op::Grow(partitions) => format!("{partitions} partitions"),
        Op::Poll => "poll".into(),
        Op::Commit => "commit".into(),
    }
}

fn ret(ret: &Ret) -> String {
    match ret {
        Ret::Reply(reply) => reply_text(reply),
        Ret::Elected(epoch) => format!("elected · epoch {epoch}"),
        Ret::Sent { partition, offset: Some(offset) } => {
            format!("sent · partition {partition} · offset {offset}")
        }
        Ret::Sent { partition, .. } => format!("sent · partition {partition}"),
        Ret::NotSent(why) => format!("not sent: {}", refusal_text(why)),
        Ret::Polled(all) => match (all.first(), all.last()) {
            (Some(first), Some(last)) if all.len() > 1 => {
                format!("{} records, {} to {}", all.len(), first.offset, last.offset)
            }
            (Some(one), _) => format!("{} {}", one.partition, one.offset),
            _ => "no records".into(),
        },
        other => in_words(other),
    }
}

fn timer(timer: &Timer) -> String {
    match timer {
        Timer::Replicate => "repeat the fetch".into(),
        Timer::Isr => "who is in sync?".into(),
        Timer::Heartbeat | Timer::Beat => "a heartbeat is due".into(),
        Timer::Session(broker) => format!("the session of {broker} expires"),
        Timer::Linger(_) => "the batch has waited long enough".into(),
        Timer::NoAnswer(_) => "no answer in time".into(),
        Timer::Pause(_) => "retry".into(),
        Timer::Group => "check the members".into(),
        Timer::Commit => "a commit is due".into(),
        Timer::Poll => "no records in time".into(),
        Timer::Repeat => "repeat the requests".into(),
    }
}

fn bands(view: &View) -> Vec<BandLabel> {
    let text = match view {
        View::Replica(replica) if replica.leads => {
            format!("leads epoch {}", replica.leader_epoch)
        }
        View::Member(member) if !member.assigned.is_empty() => {
            let owned: Vec<_> = member.assigned.iter().map(ToString::to_string).collect();
            format!("owns {} · generation {}", owned.join(", "), member.generation)
        }
        _ => return Vec::new(),
    };
    vec![BandLabel { text, until: None }]
}

/// Returns true for a message that a trace leaves out unless it changed something.
fn dull(msg: &Msg) -> bool {
    match msg {
        Msg::Fetched(fetched) => fetched.batches.is_empty() && fetched.high_watermark.0 == 0,
        Msg::Group(_, request) => matches!(request, GroupRequest::Heartbeat { .. }),
        Msg::GroupReply(_, reply) => matches!(reply, GroupReply::Alive),
        Msg::Request(_, request) => matches!(request, Request::Fetch { .. }),
        Msg::Fetch(_) | Msg::Heartbeat { .. } => true,
        _ => false,
    }
}
