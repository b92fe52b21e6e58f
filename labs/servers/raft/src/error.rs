//! The errors that clients can get. `convert.rs` maps each one to a gRPC status code.

use std::fmt;

/// The reason that a request failed.
///
/// The messages are part of the protocol, because etcd's clients match on the exact text to turn it
/// into their own error types.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum EtcdError {
    /// The request has an empty key.
    EmptyKey,
    /// A put has `ignore_value` or `ignore_lease`, but the key doesn't exist. A transaction with an
    /// empty operation gets this error too.
    KeyNotFound,
    /// A put has both `ignore_value` and a value.
    ValueProvided,
    /// A put has both `ignore_lease` and a lease.
    LeaseProvided,
    /// A transaction has too many operations.
    TooManyOps,
    /// A transaction puts a key twice, or both puts and deletes it.
    DuplicateKey,
    /// The sort order or the sort target is unknown.
    InvalidSortOption,
    /// The requested revision has been compacted.
    Compacted,
    /// The requested revision doesn't exist yet.
    FutureRevision,
    /// The store is over its quota, or the alarm for that hasn't been cleared.
    NoSpace,
    /// An alarm says that a member's store differs from the others'.
    Corrupt,
    /// The request has an unknown enum value. The string is the whole message.
    Unknown(&'static str),
    /// There is no such lease.
    LeaseNotFound,
    /// A lease with this ID already exists.
    LeaseExists,
    /// The lease's TTL is above the maximum.
    LeaseTtlTooLarge,
    /// Another member already has this address.
    PeerUrlExists,
    /// A member's addresses are missing or malformed.
    BadMemberUrls,
    /// There is no such member.
    MemberNotFound,
    /// Only a learner can be promoted.
    MemberNotLearner,
    /// The learner is too far behind to be promoted.
    LearnerNotReady,
    /// The cluster already has a learner, and only one is allowed.
    TooManyLearners,
    /// The cluster isn't ready for a membership change, because too many voters are behind.
    Unhealthy,
    /// The last voter can't be removed.
    NotEnoughMembers,
    /// The request is over the size limit.
    RequestTooLarge,
    /// Too many requests, watches or backups are already in progress.
    TooManyRequests,
    /// No leader is known.
    NoLeader,
    /// Only the leader accepts this request.
    NotLeader,
    /// The leader changed while the request was in progress.
    LeaderChanged,
    /// The server is stopping.
    Stopped,
    /// The request timed out, and may or may not take effect.
    Timeout,
    /// A learner doesn't accept this request.
    NotForLearners,
    /// The target of a leadership transfer can't become the leader.
    BadTransferee,
    /// We don't support this feature. The string is the whole message.
    Unimplemented(&'static str),
    /// A bug in the server. The message says what to do.
    Internal(String),
}

impl fmt::Display for EtcdError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            EtcdError::EmptyKey => "etcdserver: key is not provided",
            EtcdError::KeyNotFound => "etcdserver: key not found",
            EtcdError::ValueProvided => "etcdserver: value is provided",
            EtcdError::LeaseProvided => "etcdserver: lease is provided",
            EtcdError::TooManyOps => "etcdserver: too many operations in txn request",
            EtcdError::DuplicateKey => "etcdserver: duplicate key given in txn request",
            EtcdError::InvalidSortOption => "etcdserver: invalid sort option",
            EtcdError::Compacted => "etcdserver: mvcc: required revision has been compacted",
            EtcdError::FutureRevision => "etcdserver: mvcc: required revision is a future revision",
            EtcdError::NoSpace => "etcdserver: mvcc: database space exceeded",
            EtcdError::Corrupt => "etcdserver: corrupt cluster",
            EtcdError::LeaseNotFound => "etcdserver: requested lease not found",
            EtcdError::LeaseExists => "etcdserver: lease already exists",
            EtcdError::LeaseTtlTooLarge => "etcdserver: too large lease TTL",
            EtcdError::PeerUrlExists => "etcdserver: Peer URLs already exists",
            EtcdError::BadMemberUrls => "etcdserver: given member URLs are invalid",
            EtcdError::MemberNotFound => "etcdserver: member not found",
            EtcdError::MemberNotLearner => "etcdserver: can only promote a learner member",
            EtcdError::LearnerNotReady => {
                "etcdserver: can only promote a learner member which is in sync with leader"
            }
            EtcdError::TooManyLearners => "etcdserver: too many learner members in cluster",
            EtcdError::Unhealthy => "etcdserver: unhealthy cluster",
            EtcdError::NotEnoughMembers => {
                "etcdserver: re-configuration failed due to not enough started members"
            }
            EtcdError::RequestTooLarge => "etcdserver: request is too large",
            EtcdError::TooManyRequests => "etcdserver: too many requests",
            EtcdError::NoLeader => "etcdserver: no leader",
            EtcdError::NotLeader => "etcdserver: not leader",
            EtcdError::LeaderChanged => "etcdserver: leader changed",
            EtcdError::Stopped => "etcdserver: server stopped",
            EtcdError::Timeout => "etcdserver: request timed out",
            EtcdError::NotForLearners => "etcdserver: rpc not supported for learner",
            EtcdError::BadTransferee => "etcdserver: bad leader transferee",
            EtcdError::Unimplemented(message) | EtcdError::Unknown(message) => message,
            EtcdError::Internal(message) => message,
        })
    }
}

impl std::error::Error for EtcdError {}
