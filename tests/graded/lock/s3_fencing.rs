//! Stage 3: fencing tokens that grow with every grant, and a storage that checks them.

use crate::support::alone::*;
use crate::support::storage::*;
use crate::support::waiting::{acquire, server};
use crate::support::*;
use dist_lock::{
    CastConfig, CellView, Msg, Name, Op, Owner, Reply, Request, RequestId, Ret, ServerConfig,
    StorageReply, StorageRequest, StorageView, Token, Value, View,
};
use sim::explore::{Budget, Scope};
use sim::{Faults, Test, grade, ms};

// The tests, by subject. They are included, because a module would change their names.
include!("s3_fencing/storage.rs");
include!("s3_fencing/tokens.rs");
include!("s3_fencing/writer.rs");
include!("s3_fencing/runs.rs");
