//! [`Client`]: the six traits and `Host` in the simulator. A call waits in an outbox until the process sends it.

use crate::address::Service;
use crate::call::{Call, Reply};
use crate::message::{Msg, Ret};
use node::{Addr, OpId};
use services::{
    Account, Cache, Cached, Host, Instance, Ledger, Locks, Log, Mode, Offset, Posted, Receipt,
    Record, Registry, Result, Services, Store, Timestamp, Token, Transfer, async_trait,
};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::oneshot;

tokio::task_local! {
    /// The number of the request that this task answers.
    pub(crate) static REQUEST: u64;
}

/// What a task has handed to its process.
pub(crate) enum Outgoing {
    Call(Call, Option<u64>, oneshot::Sender<Result<Reply>>),
    Ret(OpId, Ret),
    Send(Addr, Msg),
}

pub(crate) struct Client {
    /// The services that this world has.
    present: Vec<Service>,
    outbox: Mutex<Vec<Outgoing>>,
    /// The wall clock, in milliseconds since 1970.
    pub(crate) wall: AtomicU64,
    /// The state of the random generator.
    draws: AtomicU64,
}

impl Client {
    pub(crate) fn new(present: Vec<Service>, seed: u64) -> Arc<Client> {
        Arc::new(Client {
            present,
            outbox: Mutex::default(),
            wall: AtomicU64::new(0),
            draws: AtomicU64::new(seed),
        })
    }

    pub(crate) fn services(self: &Arc<Self>) -> Services {
        Services {
            store: self.clone(),
            ledger: self.clone(),
            locks: self.clone(),
            log: self.clone(),
            cache: self.clone(),
            registry: self.clone(),
            host: self.clone(),
        }
    }

    pub(crate) fn push(&self, outgoing: Outgoing) {
        self.outbox.lock().expect("no holder panics").push(outgoing);
    }

    pub(crate) fn take(&self) -> Vec<Outgoing> {
        std::mem::take(&mut self.outbox.lock().expect("no holder panics"))
    }

    pub(crate) async fn call(&self, call: Call) -> Result<Reply> {
        self.assert_valid(&call);
        let (sender, result) = oneshot::channel();
        let request = REQUEST.try_with(|request| *request).ok();
        self.push(Outgoing::Call(call, request, sender));
        result.await.expect("a process answers each call")
    }

    fn assert_valid(&self, call: &Call) {
        assert!(
            self.present.contains(&call.service()),
            "the shop calls the {}, but this test runs only {:?}. Use the service only in the requests and features of its own stage",
            call.service().name(),
            self.present
        );
        match call {
            Call::Fetch { .. } => return,
            Call::Post { transfer, .. } => transfer.assert_valid(),
            Call::Acquire { owner, .. } => services::assert_name(owner),
            Call::Register { instance, .. } => services::assert_name(&instance.service),
            _ => {}
        }
        services::assert_name(call.key());
        services::assert_value(call.value().unwrap_or_default());
    }
}

/// Makes the call, and takes the result out of its reply.
macro_rules! call {
    ($client:expr, $call:expr, $reply:pat => $result:expr) => {
        match $client.call($call).await? {
            $reply => Ok($result),
            other => unreachable!("the service has answered {other:?}"),
        }
    };
}

impl Host for Client {
    /// A test makes thousands of calls fail, and its replay shows the ones that matter.
    fn warn(&self, _line: &str) {}

    fn now(&self) -> Timestamp {
        Timestamp(self.wall.load(Relaxed))
    }

    fn random(&self) -> u64 {
        sim::key::mix(self.draws.fetch_add(0x9e37_79b9_7f4a_7c15, Relaxed))
    }
}

#[async_trait]
impl Store for Client {
    async fn get(&self, key: &str) -> Result<Option<String>> {
        call!(self, Call::Get { key: key.into() }, Reply::Value(value) => value)
    }

    async fn put(&self, key: &str, value: &str) -> Result<()> {
        let (key, value) = (key.into(), value.into());
        call!(self, Call::Put { key, value }, Reply::Done => ())
    }

    async fn swap(&self, key: &str, from: Option<&str>, to: &str) -> Result<bool> {
        let (key, from, to) = (key.into(), from.map(String::from), to.into());
        call!(self, Call::Swap { key, from, to }, Reply::Whether(swapped) => swapped)
    }
}

#[async_trait]
impl Ledger for Client {
    async fn post(&self, key: &str, transfer: &Transfer) -> Result<Posted> {
        let (key, transfer) = (key.into(), transfer.clone());
        call!(self, Call::Post { key, transfer }, Reply::Posted(posted) => posted)
    }

    async fn void(&self, key: &str) -> Result<Receipt> {
        call!(self, Call::Void { key: key.into() }, Reply::Receipt(Some(receipt)) => receipt)
    }

    async fn receipt(&self, key: &str) -> Result<Option<Receipt>> {
        call!(self, Call::Receipt { key: key.into() }, Reply::Receipt(receipt) => receipt)
    }

    async fn open(&self, account: &Account, balance: u32) -> Result<bool> {
        let account = account.clone();
        call!(self, Call::Open { account, balance }, Reply::Whether(opened) => opened)
    }

    async fn balance(&self, account: &Account) -> Result<Option<u64>> {
        let account = account.clone();
        call!(self, Call::Balance { account }, Reply::Balance(balance) => balance)
    }
}

#[async_trait]
impl Locks for Client {
    async fn acquire(&self, name: &str, owner: &str, ttl: Duration) -> Result<Option<Token>> {
        let (name, owner) = (name.into(), owner.into());
        call!(self, Call::Acquire { name, owner, ttl }, Reply::Token(token) => token)
    }

    async fn renew(&self, name: &str, token: Token, ttl: Duration) -> Result<bool> {
        let name = name.into();
        call!(self, Call::Renew { name, token, ttl }, Reply::Whether(renewed) => renewed)
    }

    async fn release(&self, name: &str, token: Token) -> Result<()> {
        let name = name.into();
        call!(self, Call::Release { name, token }, Reply::Done => ())
    }
}

#[async_trait]
impl Log for Client {
    async fn publish(&self, key: &str, value: &str) -> Result<()> {
        let (key, value) = (key.into(), value.into());
        call!(self, Call::Publish { key, value }, Reply::Published(_) => ())
    }

    async fn fetch(&self, from: Offset) -> Result<Vec<Record>> {
        call!(self, Call::Fetch { from }, Reply::Records(records) => records)
    }
}

#[async_trait]
impl Cache for Client {
    async fn get(&self, key: &str) -> Result<Option<Cached>> {
        call!(self, Call::CacheGet { key: key.into() }, Reply::Cached(item) => item)
    }

    async fn put(&self, key: &str, value: &str, ttl: Duration, mode: Mode) -> Result<bool> {
        let (key, value) = (key.into(), value.into());
        call!(self, Call::CachePut { key, value, ttl, mode }, Reply::Whether(stored) => stored)
    }

    async fn delete(&self, key: &str) -> Result<()> {
        call!(self, Call::CacheDelete { key: key.into() }, Reply::Done => ())
    }
}

#[async_trait]
impl Registry for Client {
    async fn register(&self, instance: &Instance, ttl: Duration) -> Result<()> {
        let instance = instance.clone();
        call!(self, Call::Register { instance, ttl }, Reply::Done => ())
    }

    async fn beat(&self, id: &str) -> Result<bool> {
        call!(self, Call::Beat { id: id.into() }, Reply::Whether(known) => known)
    }

    async fn deregister(&self, id: &str) -> Result<()> {
        call!(self, Call::Deregister { id: id.into() }, Reply::Done => ())
    }

    async fn passing(&self, service: &str) -> Result<Vec<Instance>> {
        let service = service.into();
        call!(self, Call::Passing { service }, Reply::Instances(instances) => instances)
    }
}
