//! [`Client`] implements the six service traits and `Host` for a simulated shop.
//!
//! It doesn't send anything itself. Each call goes into an outbox, and the calling task waits while
//! the process (`process.rs`) sends the call and delivers its result.

use crate::address::Service;
use crate::call::{Call, Reply};
use crate::message::{Msg, Ret};
use node::{Addr, OpId};
use services::{
    Account, Cache, Cached, Host, Instance, Ledger, Locks, Log, Mode, Offset, Posted, Receipt,
    Record, Registry, Result, Services, Store, Timestamp, Token, Transfer,
};
use std::panic::Location;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, LazyLock, Mutex};
use std::time::Duration;
use tokio::sync::oneshot;

tokio::task_local! {
    /// The number of the request that this task is handling.
    pub(crate) static REQUEST: u64;
}

/// Something that a task has left in the outbox for its process to send.
pub(crate) enum Outgoing {
    /// A call to a service, the number of the request it's for, the line that made it, and the
    /// channel for its result.
    Call(Call, Option<u64>, Option<&'static Location<'static>>, oneshot::Sender<Result<Reply>>),
    /// The result of an operation that the test started.
    Ret(OpId, Ret),
    Send(Addr, Msg),
}

pub(crate) struct Client {
    /// The services that run in this test.
    available: Vec<Service>,
    outbox: Mutex<Vec<Outgoing>>,
    /// The wall clock, in milliseconds since 1970.
    pub(crate) wall: AtomicU64,
    rng_state: AtomicU64,
}

impl Client {
    pub(crate) fn new(available: Vec<Service>, seed: u64) -> Arc<Client> {
        Arc::new(Client {
            available,
            outbox: Mutex::default(),
            wall: AtomicU64::new(0),
            rng_state: AtomicU64::new(seed),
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

    /// Empties the outbox and returns its contents, oldest first.
    pub(crate) fn take(&self) -> Vec<Outgoing> {
        std::mem::take(&mut self.outbox.lock().expect("no holder panics"))
    }

    /// Queues `call` and waits for its result. `at` is the line of the shop's code that made it.
    pub(crate) async fn call(
        &self,
        call: Call,
        at: Option<&'static Location<'static>>,
    ) -> Result<Reply> {
        self.assert_valid(&call);

        let (sender, result) = oneshot::channel();
        let request = REQUEST.try_with(|request| *request).ok();
        self.push(Outgoing::Call(call, request, at, sender));
        result.await.expect("a process answers each call")
    }

    fn assert_valid(&self, call: &Call) {
        assert!(
            self.available.contains(&call.service()),
            "the shop calls the {}, but this test only runs {:?}. Only use a service in the \
             requests and jobs of the stage that needs it",
            call.service().name(),
            self.available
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

/// Implements a service trait's methods. Each body has the form `call, reply pattern => result`.
///
/// We spell out the signatures that `async_trait` would generate. Its bodies don't run until
/// they're awaited, which is too late to find out the caller's line.
macro_rules! calls {
    ($(
        fn $name:ident<$($life:lifetime),*>($($arg:ident: $type:ty),*) -> $out:ty {
            $call:expr, $reply:pat => $result:expr
        }
    )*) => {$(
        fn $name<'c, $($life,)* 'f>(
            &'c self,
            $($arg: $type),*
        ) -> Pin<Box<dyn Future<Output = Result<$out>> + Send + 'f>>
        where
            'c: 'f,
            $($life: 'f,)*
        {
            let call = $call;
            let at = Location::caller();
            Box::pin(async move {
                match self.call(call, Some(at)).await? {
                    $reply => Ok($result),
                    other => unreachable!("the service has answered {other:?}"),
                }
            })
        }
    )*};
}

impl Host for Client {
    /// Prints the warning only in a replay, because a test makes thousands of calls fail.
    fn warn(&self, line: &str) {
        static IS_REPLAY: LazyLock<bool> =
            LazyLock::new(|| std::env::var_os("LAB_DETAILED").is_some());
        if *IS_REPLAY {
            eprintln!("warning: {line}");
        }
    }

    fn now(&self) -> Timestamp {
        Timestamp(self.wall.load(Relaxed))
    }

    fn random(&self) -> u64 {
        sim::internal::mix(self.rng_state.fetch_add(0x9e37_79b9_7f4a_7c15, Relaxed))
    }
}

impl Store for Client {
    calls! {
        fn get<'x>(key: &'x str) -> Option<String> {
            Call::Get { key: key.into() },
            Reply::Value(value) => value
        }
        fn put<'x, 'y>(key: &'x str, value: &'y str) -> () {
            Call::Put { key: key.into(), value: value.into() },
            Reply::Done => ()
        }
        fn swap<'x, 'y, 'z>(key: &'x str, from: Option<&'y str>, to: &'z str) -> bool {
            Call::Swap { key: key.into(), from: from.map(String::from), to: to.into() },
            Reply::Whether(swapped) => swapped
        }
    }
}

impl Ledger for Client {
    calls! {
        fn post<'x, 'y>(key: &'x str, transfer: &'y Transfer) -> Posted {
            Call::Post { key: key.into(), transfer: transfer.clone() },
            Reply::Posted(posted) => posted
        }
        fn void<'x>(key: &'x str) -> Receipt {
            Call::Void { key: key.into() },
            Reply::Receipt(Some(receipt)) => receipt
        }
        fn receipt<'x>(key: &'x str) -> Option<Receipt> {
            Call::Receipt { key: key.into() },
            Reply::Receipt(receipt) => receipt
        }
        fn open<'x>(account: &'x Account, balance: u32) -> bool {
            Call::Open { account: account.clone(), balance },
            Reply::Whether(opened) => opened
        }
        fn balance<'x>(account: &'x Account) -> Option<u64> {
            Call::Balance { account: account.clone() },
            Reply::Balance(balance) => balance
        }
    }
}

impl Locks for Client {
    calls! {
        fn acquire<'x, 'y>(name: &'x str, owner: &'y str, ttl: Duration) -> Option<Token> {
            Call::Acquire { name: name.into(), owner: owner.into(), ttl },
            Reply::Token(token) => token
        }
        fn renew<'x>(name: &'x str, token: Token, ttl: Duration) -> bool {
            Call::Renew { name: name.into(), token, ttl },
            Reply::Whether(renewed) => renewed
        }
        fn release<'x>(name: &'x str, token: Token) -> () {
            Call::Release { name: name.into(), token },
            Reply::Done => ()
        }
    }
}

impl Log for Client {
    calls! {
        fn publish<'x, 'y>(key: &'x str, value: &'y str) -> () {
            Call::Publish { key: key.into(), value: value.into() },
            Reply::Published(_) => ()
        }
        fn fetch<>(from: Offset) -> Vec<Record> {
            Call::Fetch { from },
            Reply::Records(records) => records
        }
    }
}

impl Cache for Client {
    calls! {
        fn get<'x>(key: &'x str) -> Option<Cached> {
            Call::CacheGet { key: key.into() },
            Reply::Cached(item) => item
        }
        fn put<'x, 'y>(key: &'x str, value: &'y str, ttl: Duration, mode: Mode) -> bool {
            Call::CachePut { key: key.into(), value: value.into(), ttl, mode },
            Reply::Whether(stored) => stored
        }
        fn delete<'x>(key: &'x str) -> () {
            Call::CacheDelete { key: key.into() },
            Reply::Done => ()
        }
    }
}

impl Registry for Client {
    calls! {
        fn register<'x>(instance: &'x Instance, ttl: Duration) -> () {
            Call::Register { instance: instance.clone(), ttl },
            Reply::Done => ()
        }
        fn beat<'x>(id: &'x str) -> bool {
            Call::Beat { id: id.into() },
            Reply::Whether(known) => known
        }
        fn deregister<'x>(id: &'x str) -> () {
            Call::Deregister { id: id.into() },
            Reply::Done => ()
        }
        fn passing<'x>(service: &'x str) -> Vec<Instance> {
            Call::Passing { service: service.into() },
            Reply::Instances(instances) => instances
        }
    }
}
