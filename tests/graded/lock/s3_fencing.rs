//! Stage 3: fencing tokens that increase with every grant, and storage that checks them.

mod runs;
mod storage;
mod tokens;
mod writer;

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
