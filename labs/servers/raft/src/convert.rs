//! Converts gRPC requests to the plain types in `api.rs` and `request.rs`, and converts results and
//! errors back.

use super::api::{
    Alarm, AlarmKind, Compare, Comparison, DeleteRange, Deleted, Event, KeyRange, KeyValue, Member,
    Put, Range, Ranged, SortOrder, SortTarget, Target, Txn, TxnAnswer, TxnDone, TxnOp,
};
use super::error::EtcdError;
use super::pb::{etcdserverpb as pb, mvccpb};
use super::request::{AlarmAsk, Header, WatchSpec};
use tonic::{Code, Status};

impl From<EtcdError> for Status {
    fn from(err: EtcdError) -> Status {
        let code = match &err {
            EtcdError::EmptyKey
            | EtcdError::KeyNotFound
            | EtcdError::ValueProvided
            | EtcdError::LeaseProvided
            | EtcdError::TooManyOps
            | EtcdError::DuplicateKey
            | EtcdError::InvalidSortOption
            | EtcdError::BadMemberUrls
            | EtcdError::Unknown(_)
            | EtcdError::RequestTooLarge => Code::InvalidArgument,
            EtcdError::Compacted | EtcdError::FutureRevision | EtcdError::LeaseTtlTooLarge => {
                Code::OutOfRange
            }
            EtcdError::NoSpace | EtcdError::TooManyRequests => Code::ResourceExhausted,
            EtcdError::LeaseNotFound | EtcdError::MemberNotFound => Code::NotFound,
            EtcdError::LeaseExists
            | EtcdError::PeerUrlExists
            | EtcdError::MemberNotLearner
            | EtcdError::LearnerNotReady
            | EtcdError::TooManyLearners
            | EtcdError::NotEnoughMembers
            | EtcdError::NotLeader
            | EtcdError::NotForLearners
            | EtcdError::BadTransferee => Code::FailedPrecondition,
            EtcdError::NoLeader
            | EtcdError::LeaderChanged
            | EtcdError::Stopped
            | EtcdError::Timeout
            | EtcdError::Unhealthy => Code::Unavailable,
            EtcdError::Unimplemented(_) => Code::Unimplemented,
            EtcdError::Internal(_) => Code::Internal,
            EtcdError::Corrupt => Code::DataLoss,
        };
        Status::new(code, err.to_string())
    }
}

impl From<Header> for pb::ResponseHeader {
    fn from(header: Header) -> Self {
        pb::ResponseHeader {
            cluster_id: header.cluster,
            member_id: header.member,
            revision: header.revision,
            raft_term: header.term,
        }
    }
}

impl From<KeyValue> for mvccpb::KeyValue {
    fn from(kv: KeyValue) -> Self {
        mvccpb::KeyValue {
            key: kv.key.to_vec(),
            create_revision: kv.create_revision,
            mod_revision: kv.mod_revision,
            version: kv.version,
            value: kv.value.to_vec(),
            lease: kv.lease,
        }
    }
}

fn encode_kvs(kvs: Vec<KeyValue>) -> Vec<mvccpb::KeyValue> {
    kvs.into_iter().map(Into::into).collect()
}

impl From<Event> for mvccpb::Event {
    fn from(event: Event) -> Self {
        let kind = if event.deleted {
            mvccpb::event::EventType::Delete
        } else {
            mvccpb::event::EventType::Put
        };
        mvccpb::Event {
            r#type: kind.into(),
            kv: Some(event.kv.into()),
            prev_kv: event.prev_kv.map(Into::into),
        }
    }
}

impl From<Member> for pb::Member {
    fn from(member: Member) -> Self {
        pb::Member {
            id: member.id,
            name: member.name,
            peer_ur_ls: member.peer_urls,
            client_ur_ls: member.client_urls,
            is_learner: member.is_learner,
        }
    }
}

impl From<Alarm> for pb::AlarmMember {
    fn from(alarm: Alarm) -> Self {
        let kind = match alarm.kind {
            AlarmKind::NoSpace => pb::AlarmType::Nospace,
            AlarmKind::Corrupt => pb::AlarmType::Corrupt,
        };
        pb::AlarmMember {
            member_id: alarm.member,
            alarm: kind.into(),
        }
    }
}

const UNKNOWN_ALARM: EtcdError = EtcdError::Unknown(
    "raft-server does not know this alarm or action: it has NOSPACE and CORRUPT, GET, ACTIVATE \
     and DEACTIVATE",
);

impl TryFrom<pb::AlarmRequest> for AlarmAsk {
    type Error = EtcdError;

    fn try_from(request: pb::AlarmRequest) -> Result<Self, EtcdError> {
        use pb::alarm_request::AlarmAction;
        let kind = match pb::AlarmType::try_from(request.alarm) {
            Ok(pb::AlarmType::None) => None,
            Ok(pb::AlarmType::Nospace) => Some(AlarmKind::NoSpace),
            Ok(pb::AlarmType::Corrupt) => Some(AlarmKind::Corrupt),
            Err(_) => return Err(UNKNOWN_ALARM),
        };
        let alarm = || {
            let member = request.member_id;
            kind.map(|kind| Alarm { kind, member }).ok_or(UNKNOWN_ALARM)
        };

        match AlarmAction::try_from(request.action) {
            Ok(AlarmAction::Get) => Ok(AlarmAsk::List(kind)),
            Ok(AlarmAction::Activate) => alarm().map(AlarmAsk::Raise),
            Ok(AlarmAction::Deactivate) => alarm().map(AlarmAsk::End),
            Err(_) => Err(UNKNOWN_ALARM),
        }
    }
}

impl From<&pb::WatchCreateRequest> for WatchSpec {
    fn from(create: &pb::WatchCreateRequest) -> Self {
        // An empty key stands for the smallest possible key.
        let key = if create.key.is_empty() {
            vec![0]
        } else {
            create.key.clone()
        };
        let end = create.range_end.clone();
        WatchSpec {
            keys: KeyRange { key, end },
            from: match create.start_revision {
                // There's nothing before revision 1.
                ..0 => 1,
                from => from,
            },
            prev_kv: create.prev_kv,
        }
    }
}

impl TryFrom<pb::RangeRequest> for Range {
    type Error = EtcdError;

    fn try_from(request: pb::RangeRequest) -> Result<Self, EtcdError> {
        use pb::range_request as wire;
        let order = wire::SortOrder::try_from(request.sort_order);
        let target = wire::SortTarget::try_from(request.sort_target);
        Ok(Range {
            keys: KeyRange {
                key: request.key,
                end: request.range_end,
            },
            limit: request.limit,
            revision: request.revision,
            sort_order: match order.map_err(|_| EtcdError::InvalidSortOption)? {
                wire::SortOrder::None => SortOrder::None,
                wire::SortOrder::Ascend => SortOrder::Ascend,
                wire::SortOrder::Descend => SortOrder::Descend,
            },
            sort_target: match target.map_err(|_| EtcdError::InvalidSortOption)? {
                wire::SortTarget::Key => SortTarget::Key,
                wire::SortTarget::Version => SortTarget::Version,
                wire::SortTarget::Create => SortTarget::Create,
                wire::SortTarget::Mod => SortTarget::Mod,
                wire::SortTarget::Value => SortTarget::Value,
            },
            serializable: request.serializable,
            keys_only: request.keys_only,
            count_only: request.count_only,
            min_mod_revision: request.min_mod_revision,
            max_mod_revision: request.max_mod_revision,
            min_create_revision: request.min_create_revision,
            max_create_revision: request.max_create_revision,
        })
    }
}

impl From<pb::PutRequest> for Put {
    fn from(request: pb::PutRequest) -> Self {
        Put {
            key: request.key,
            value: request.value,
            lease: request.lease,
            prev_kv: request.prev_kv,
            ignore_value: request.ignore_value,
            ignore_lease: request.ignore_lease,
        }
    }
}

impl From<pb::DeleteRangeRequest> for DeleteRange {
    fn from(request: pb::DeleteRangeRequest) -> Self {
        DeleteRange {
            keys: KeyRange {
                key: request.key,
                end: request.range_end,
            },
            prev_kv: request.prev_kv,
        }
    }
}

impl TryFrom<pb::TxnRequest> for Txn {
    type Error = EtcdError;

    fn try_from(request: pb::TxnRequest) -> Result<Self, EtcdError> {
        let ops =
            |ops: Vec<pb::RequestOp>| ops.into_iter().map(decode_op).collect::<Result<_, _>>();
        let compare = request.compare.into_iter().map(decode_compare);
        Ok(Txn {
            compare: compare.collect::<Result<_, _>>()?,
            success: ops(request.success)?,
            failure: ops(request.failure)?,
        })
    }
}

fn decode_op(op: pb::RequestOp) -> Result<TxnOp, EtcdError> {
    use pb::request_op::Request;
    // etcd returns the same error for an empty operation.
    Ok(match op.request.ok_or(EtcdError::KeyNotFound)? {
        Request::RequestRange(range) => TxnOp::Range(range.try_into()?),
        Request::RequestPut(put) => TxnOp::Put(put.into()),
        Request::RequestDeleteRange(delete) => TxnOp::DeleteRange(delete.into()),
        Request::RequestTxn(txn) => TxnOp::Txn(txn.try_into()?),
    })
}

fn decode_compare(compare: pb::Compare) -> Result<Compare, EtcdError> {
    use pb::compare::{CompareResult, CompareTarget, TargetUnion};
    let unknown =
        |_| EtcdError::Unknown("raft-server does not know this target or result of a comparison");
    // If the value doesn't match the target, we ignore it and compare with zero or empty.
    let target = match (
        CompareTarget::try_from(compare.target).map_err(unknown)?,
        compare.target_union,
    ) {
        (CompareTarget::Version, Some(TargetUnion::Version(n))) => Target::Version(n),
        (CompareTarget::Version, _) => Target::Version(0),
        (CompareTarget::Create, Some(TargetUnion::CreateRevision(n))) => Target::Create(n),
        (CompareTarget::Create, _) => Target::Create(0),
        (CompareTarget::Mod, Some(TargetUnion::ModRevision(n))) => Target::Mod(n),
        (CompareTarget::Mod, _) => Target::Mod(0),
        (CompareTarget::Lease, Some(TargetUnion::Lease(n))) => Target::Lease(n),
        (CompareTarget::Lease, _) => Target::Lease(0),
        (CompareTarget::Value, Some(TargetUnion::Value(value))) => Target::Value(value),
        (CompareTarget::Value, _) => Target::Value(Vec::new()),
    };

    Ok(Compare {
        keys: KeyRange {
            key: compare.key,
            end: compare.range_end,
        },
        comparison: match CompareResult::try_from(compare.result).map_err(unknown)? {
            CompareResult::Equal => Comparison::Equal,
            CompareResult::Greater => Comparison::Greater,
            CompareResult::Less => Comparison::Less,
            CompareResult::NotEqual => Comparison::NotEqual,
        },
        target,
    })
}

/// Builds the response to a `Range` request.
pub fn ranged(header: Option<pb::ResponseHeader>, ranged: Ranged) -> pb::RangeResponse {
    pb::RangeResponse {
        header,
        kvs: encode_kvs(ranged.kvs),
        more: ranged.more,
        count: ranged.count,
    }
}

/// Builds the response to a `Put` request.
pub fn put(header: Option<pb::ResponseHeader>, prev_kv: Option<KeyValue>) -> pb::PutResponse {
    let prev_kv = prev_kv.map(Into::into);
    pb::PutResponse { header, prev_kv }
}

/// Builds the response to a `DeleteRange` request.
pub fn deleted(header: Option<pb::ResponseHeader>, deleted: Deleted) -> pb::DeleteRangeResponse {
    pb::DeleteRangeResponse {
        header,
        deleted: deleted.count,
        prev_kvs: encode_kvs(deleted.prev_kvs),
    }
}

/// Builds the response to a `Txn` request.
pub fn txn(header: Option<pb::ResponseHeader>, done: TxnDone) -> pb::TxnResponse {
    use pb::response_op::Response;
    let header_at = |revision| {
        // An operation's header only has the revision, and a nested transaction's is empty.
        let header = pb::ResponseHeader {
            revision,
            ..pb::ResponseHeader::default()
        };
        Some(header)
    };

    let answers = done.answers.into_iter().zip(done.revisions);
    let responses = answers.map(|(answer, revision)| {
        let response = match answer {
            TxnAnswer::Range(found) => Response::ResponseRange(ranged(header_at(revision), found)),
            TxnAnswer::Put(prev_kv) => Response::ResponsePut(put(header_at(revision), prev_kv)),
            TxnAnswer::DeleteRange(result) => {
                Response::ResponseDeleteRange(deleted(header_at(revision), result))
            }
            TxnAnswer::Txn(inner) => Response::ResponseTxn(txn(header_at(0), inner)),
        };
        pb::ResponseOp {
            response: Some(response),
        }
    });
    pb::TxnResponse {
        header,
        succeeded: done.succeeded,
        responses: responses.collect(),
    }
}

/// Splits a watch response into fragments of up to `max_bytes`, for a client that limits the size
/// of messages. An event is never split, even if it's larger. All but the last part have `fragment`
/// set.
pub fn fragments(response: pb::WatchResponse, max_bytes: usize) -> Vec<pb::WatchResponse> {
    const EVENT_OVERHEAD_BYTES: usize = 16;

    let mut parts: Vec<pb::WatchResponse> = Vec::new();
    let mut size = 0;
    for event in response.events {
        let len = prost::Message::encoded_len(&event) + EVENT_OVERHEAD_BYTES;
        let is_full = size + len > max_bytes;
        if is_full || parts.is_empty() {
            parts.push(pb::WatchResponse {
                header: response.header,
                watch_id: response.watch_id,
                fragment: true,
                ..pb::WatchResponse::default()
            });
            size = 0;
        }
        size += len;
        if let Some(part) = parts.last_mut() {
            part.events.push(event);
        }
    }

    if let Some(last) = parts.last_mut() {
        last.fragment = false;
    }
    parts
}
