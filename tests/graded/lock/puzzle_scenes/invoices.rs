//! The example from the book's introduction, in which two machines send a shop's invoices.
//!
//! The lock server and the invoice store wrap the lab's [`Cast`] and [`Storage`], and translate the
//! example's messages for them. The store has one cell, which holds the number of the next invoice
//! to send.

use dist_lock::{
    Cast, CastConfig, Msg, Name, Owner, Proof, Reply, Request, RequestId, ServerConfig, Storage,
    StorageConfig, StorageReply, StorageRequest, Timer, Token, Value,
};
use live::{AnyScene, Scene};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use sim::internal::trace::Class;
use sim::{Checker, Label, Scenario, Show, Step, Violation, ms};
use std::time::Duration;

const LOCK_SERVER: Addr = Addr(10);
const STORE: Addr = Addr(20);
const CUSTOMER: Addr = Addr(40);

const FIRST_INVOICE: u32 = 4711;
const TTL: Duration = ms(10_000);
/// How long a machine takes to prepare an invoice.
const PREPARING: Duration = ms(5_000);
/// The time between two tries.
const RETRY: Duration = ms(2_000);
/// How long a machine pauses after an invoice, so that the other one can take the lock.
const REST: Duration = ms(4_000);
/// The lab's nodes need an ID for each request, but this example doesn't use it.
const ID: RequestId = RequestId { op: 0, seq: 0 };

const SENT_ONCE: &str = "SentOnce";

/// The scene `invoices`.
pub fn scene() -> AnyScene {
    let machine = |letter, first_try| Role::Machine { letter, first_try };
    let server = CastConfig::Server(ServerConfig { fencing: true, ..ServerConfig::default() });
    let scenario = Scenario::new("lock")
        .titled("Two machines send a shop's invoices")
        .node(Addr(1), "machine A", "machine", machine("A", Duration::ZERO))
        .node(Addr(2), "machine B", "machine", machine("B", RETRY / 2))
        .node(LOCK_SERVER, "lock server", "server", Role::LockServer(server))
        .node(STORE, "invoice store", "invoices", Role::Store(StorageConfig { write_time: ms(1) }))
        .node(CUSTOMER, "customer", "customer", Role::Customer)
        .with_delay(ms(600)..ms(700))
        .shown(show())
        .fifo();
    Scene::new("invoices", ms(2_000), scenario, SentOnce)
        .watching_from(crate::WORDING, &[SENT_ONCE])
        .sparing(&[CUSTOMER])
        .with_facts(serde_json::json!({ "ttl": TTL.as_micros() as u64 }))
        .erased()
}

enum Role {
    Machine { letter: &'static str, first_try: Duration },
    LockServer(CastConfig),
    Store(StorageConfig),
    Customer,
}

/// A message in this example. Each `u32` is an invoice number.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Wire {
    Lock(Owner),
    Granted(Token),
    Busy,
    Unlock(Owner),
    Unlocked,
    WhichIsDue(Owner, Token),
    Due(Token, u32),
    Mark(Owner, Token, u32),
    Marked(Token, u32),
    TooLate(Token),
    Invoice(Owner, u32),
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Alarm {
    /// A machine's next step is due.
    Continue,
    Lab(Timer),
}

/// What a machine is doing.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(tag = "doing", rename_all = "lowercase")]
enum Machine {
    Resting,
    Locking,
    Reading { token: Token },
    Preparing { token: Token, invoice: u32 },
    Marking { token: Token, invoice: u32 },
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Shop {
    Machine(Machine),
    LockServer(Cast),
    Store(Storage),
    /// The invoices that have arrived, with their senders.
    Customer(Vec<(Owner, u32)>),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(untagged)]
enum View {
    Machine(Machine),
    LockServer(dist_lock::View),
    Store { due: u32, token: Token },
    Customer { received: Vec<(Owner, u32)> },
}

impl Machine {
    /// Enters the state `next`, and sends its request if it has one. The timer either retries the
    /// request or ends the state.
    fn begin(&mut self, cx: &mut Ctx<'_, Shop>, next: Machine) {
        *self = next;
        let me = owner(cx);
        match next {
            Machine::Resting => return cx.set_timer(Alarm::Continue, REST),
            Machine::Preparing { .. } => return cx.set_timer(Alarm::Continue, PREPARING),
            Machine::Locking => cx.send(LOCK_SERVER, Wire::Lock(me)),
            Machine::Reading { token } => cx.send(STORE, Wire::WhichIsDue(me, token)),
            Machine::Marking { token, invoice } => cx.send(STORE, Wire::Mark(me, token, invoice)),
        }
        cx.set_timer(Alarm::Continue, RETRY);
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Shop>) {
        let next = match *self {
            Machine::Resting => Machine::Locking,
            Machine::Preparing { token, invoice } => Machine::Marking { token, invoice },
            unanswered => unanswered,
        };
        self.begin(cx, next);
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Shop>, wire: Wire) {
        let next = match (*self, wire) {
            (Machine::Locking, Wire::Granted(token)) => Machine::Reading { token },
            (now, Wire::Due(token, invoice)) if now == (Machine::Reading { token }) => {
                Machine::Preparing { token, invoice }
            }
            (now, Wire::Marked(token, invoice)) if now == (Machine::Marking { token, invoice }) => {
                cx.send(CUSTOMER, Wire::Invoice(owner(cx), invoice));
                cx.send(LOCK_SERVER, Wire::Unlock(owner(cx)));
                Machine::Resting
            }
            (Machine::Reading { token } | Machine::Marking { token, .. }, Wire::TooLate(old))
                if old == token =>
            {
                Machine::Resting
            }
            _ => return,
        };
        self.begin(cx, next);
    }
}

fn owner(cx: &Ctx<'_, Shop>) -> Owner {
    match cx.cfg() {
        Role::Machine { letter, .. } => Owner::new(*letter),
        _ => unreachable!("only a machine takes the lock"),
    }
}

fn name() -> Name {
    Name::from("invoices")
}

/// Runs a handler of the lab's lock server.
fn in_server<T>(cx: &mut Ctx<'_, Shop>, handler: impl FnOnce(&mut Ctx<'_, Cast>) -> T) -> T {
    let Role::LockServer(cfg) = cx.cfg() else { unreachable!("this is the lock server") };
    let wire = |msg| match msg {
        Msg::Reply(_, Reply::Granted { token }) => Wire::Granted(token),
        Msg::Reply(_, Reply::Done) => Wire::Unlocked,
        _ => Wire::Busy,
    };
    cx.scope_with(cfg, "", wire, Alarm::Lab, handler).0
}

/// Returns the invoice that's due, and the token of the last write.
fn cell(store: &Storage, now: LocalTime) -> (u32, Token) {
    let written = store.view(now).cells.pop();
    let parsed = written.and_then(|cell| Some((cell.value.to_string().parse().ok()?, cell.token)));
    parsed.unwrap_or((FIRST_INVOICE, Token::NONE))
}

/// Handles a request to the invoice store. A read rewrites the cell's value with the reader's
/// token, so that no earlier holder can mark an invoice after the read.
fn serve(store: &mut Storage, cx: &mut Ctx<'_, Shop>, from: Addr, wire: Wire) {
    let Role::Store(cfg) = cx.cfg() else { unreachable!("this is the invoice store") };
    let (due, _) = cell(store, cx.now());
    let (owner, token, due, done) = match wire {
        Wire::WhichIsDue(owner, token) => (owner, token, due, Wire::Due(token, due)),
        Wire::Mark(owner, token, sent) => (owner, token, sent + 1, Wire::Marked(token, sent)),
        _ => return,
    };
    let answer = |msg| match msg {
        Msg::FromStorage(_, StorageReply::Done) => done.clone(),
        _ => Wire::TooLate(token),
    };
    let value = Value::from(due.to_string().as_str());
    let write = StorageRequest::Write { name: name(), token, owner, value };
    // Fire the device's timer right away, so that the write takes no time.
    cx.scope_with(cfg, "", answer, Alarm::Lab, |cx| {
        store.on_message(cx, from, Msg::ToStorage(ID, write));
        store.on_timer(cx, Timer::Device);
        cx.cancel_timer(Timer::Device);
    });
}

impl Node for Shop {
    type Config = Role;
    type Msg = Wire;
    type Timer = Alarm;
    type Op = ();
    type Ret = ();
    type View = View;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        match cx.cfg() {
            Role::Machine { first_try, .. } => {
                cx.set_timer(Alarm::Continue, *first_try);
                Shop::Machine(Machine::Resting)
            }
            Role::LockServer(_) => Shop::LockServer(in_server(cx, Cast::boot)),
            Role::Store(cfg) => {
                Shop::Store(cx.scope_with(cfg, "", |_| Wire::Busy, Alarm::Lab, Storage::boot).0)
            }
            Role::Customer => Shop::Customer(Vec::new()),
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, wire: Wire) {
        let (server, request) = match (self, wire) {
            (Shop::Machine(machine), wire) => return machine.on_message(cx, wire),
            (Shop::Store(store), wire) => return serve(store, cx, from, wire),
            (Shop::Customer(all), Wire::Invoice(by, invoice)) => return all.push((by, invoice)),
            (Shop::LockServer(server), Wire::Lock(owner)) => {
                (server, Request::Acquire { name: name(), owner, ttl: TTL, wait: None })
            }
            (Shop::LockServer(server), Wire::Unlock(owner)) => {
                (server, Request::Release { name: name(), proof: Proof::Owner(owner) })
            }
            _ => return,
        };
        in_server(cx, |cx| server.on_message(cx, from, Msg::Request(ID, request)));
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, alarm: Alarm) {
        match (self, alarm) {
            (Shop::Machine(machine), _) => machine.on_timer(cx),
            (Shop::LockServer(server), Alarm::Lab(timer)) => {
                in_server(cx, |cx| server.on_timer(cx, timer));
            }
            _ => {}
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, (): ()) {
        cx.ret(id, ());
    }

    fn view(&self, now: LocalTime) -> View {
        match self {
            Shop::Machine(machine) => View::Machine(*machine),
            Shop::LockServer(server) => View::LockServer(server.view(now)),
            Shop::Store(store) => {
                let (due, token) = cell(store, now);
                View::Store { due, token }
            }
            Shop::Customer(received) => View::Customer { received: received.clone() },
        }
    }
}

fn show() -> Show<Shop> {
    let msg = |wire: &Wire| {
        let (text, class) = match wire {
            Wire::Lock(_) => ("lock".into(), Class::Request),
            Wire::Granted(token) => (format!("granted · token {token}"), Class::Reply),
            Wire::Busy => ("refused".into(), Class::Refusal),
            Wire::Unlock(_) => ("unlock".into(), Class::Request),
            Wire::Unlocked => ("unlocked".into(), Class::Reply),
            Wire::WhichIsDue(..) => ("which is due?".into(), Class::Request),
            Wire::Due(_, invoice) => (format!("{invoice} is due"), Class::Reply),
            Wire::Mark(_, token, it) => (format!("mark {it} · token {token}"), Class::Request),
            Wire::Marked(_, invoice) => (format!("{invoice} is marked"), Class::Reply),
            Wire::TooLate(token) => (format!("token {token} is too old"), Class::Refusal),
            Wire::Invoice(_, invoice) => (format!("invoice {invoice}"), Class::Gossip),
        };
        Label { text, class }
    };
    Show { msg, timer: |_| "the next step".into(), ..Show::default() }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct SentOnce;

impl Checker<Shop> for SentOnce {
    fn after(&mut self, step: &Step<'_, Shop>) -> Result<(), Violation> {
        let Some(View::Customer { received }) = step.stepped() else { return Ok(()) };
        let Some(((second, invoice), earlier)) = received.split_last() else { return Ok(()) };
        let Some((first, _)) = earlier.iter().find(|(_, other)| other == invoice) else {
            return Ok(());
        };
        let text = format!(
            "the customer has received invoice {invoice} twice: from machine {first} and from \
             machine {second}"
        );
        Err(Violation::new(SENT_ONCE, text).at([CUSTOMER]))
    }
}
