//! Moving Day by pulling: a ring places each key, and its new owner fetches it, on demand or in the background.
//!
//! The old owner only stops serving. It keeps its copy until the next resize, so it needs no confirmation. No request is forwarded:
//! a client that asks the wrong server is sent on with `TryAgain`.

use crate::given::checked;
use crate::given::moving_day::{Config, Key, Op, Resize, Ret};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const FILE: &str = "state";
const RETRY: Duration = Duration::from_millis(60);
/// The most keys in one message.
const PAGE: usize = 4;
/// The points of each member on the ring.
const POINTS: u32 = 24;

/// A counter, with the number and the answer of each client's last addition to it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Counter {
    value: u64,
    last: BTreeMap<u32, Addition>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
struct Addition {
    number: u64,
    answer: u64,
}

/// What servers send each other. The first field is the resize, or its number.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// Fetch all keys that you gain.
    Begin(Resize),
    /// The sender has all its keys on its disk.
    Complete(u32),
    /// Asks for one key, for which a client waits.
    PullKey(Resize, Key),
    /// The answer to `PullKey`.
    Key(u32, Key, Counter),
    /// Asks for the sender's keys from this one on.
    PullPage(Resize, Key),
    /// Where the page begins, its keys, and where the next page begins.
    Page(u32, Key, Vec<(Key, Counter)>, Option<Key>),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct State {
    resize: Resize,
    counters: BTreeMap<Key, Counter>,
    /// The old members that may still have keys for this server, each with the beginning of its next page.
    sources: BTreeMap<Addr, Key>,
}

/// The operator's request.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Moving {
    id: OpId,
    resize: Resize,
    /// The members that are not complete.
    open: BTreeSet<Addr>,
}

/// One server.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Server {
    state: State,
    /// The requests whose keys are being pulled.
    waiting: Vec<(OpId, Op)>,
    moving: Option<Moving>,
}

fn hash(number: u32) -> u32 {
    let mixed = (number ^ number >> 16).wrapping_mul(0x85eb_ca6b);
    let mixed = (mixed ^ mixed >> 13).wrapping_mul(0xc2b2_ae35);
    mixed ^ mixed >> 16
}

/// The member with the next point on the ring.
fn owner(key: Key, members: &[Addr]) -> Addr {
    let place = hash(key);
    let distance = |member: &&Addr| {
        let points = (0..POINTS).map(|point| hash(member.0 << 16 | point));
        points.map(|point| point.wrapping_sub(place)).min()
    };
    *members.iter().min_by_key(distance).expect("there is always a member")
}

impl Node for Server {
    type Config = Config;
    type Msg = Msg;
    type Timer = ();
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let members = &cx.cfg().members;
        let state = checked::load(&cx.disk(), FILE).unwrap_or(State {
            resize: Resize { number: 0, from: members.clone(), to: members.clone() },
            counters: BTreeMap::new(),
            sources: BTreeMap::new(),
        });
        Server { state, waiting: Vec::new(), moving: None }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        if let Op::Resize(resize) = op {
            // Each member pulls from each old member. So when all members are complete, all old members have stopped serving.
            let members = resize.to.iter().copied().collect();
            self.moving = Some(Moving { id, resize, open: members });
            self.on_timer(cx, ());
        } else if let Some((source, key)) = self.serve(cx, id, op) {
            cx.send(source, Msg::PullKey(self.state.resize.clone(), key));
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        if let Msg::Begin(resize) | Msg::PullKey(resize, _) | Msg::PullPage(resize, _) = &msg {
            self.enter(cx, resize);
        }
        let State { resize: current, counters, sources } = &mut self.state;
        let epoch = current.number;
        match msg {
            Msg::Begin(resize) if resize.number == epoch => {
                for (source, start) in &*sources {
                    cx.send(*source, Msg::PullPage(resize.clone(), *start));
                }
                self.report(cx);
            }
            Msg::PullKey(resize, key) if resize.number == epoch => {
                cx.send(
                    from,
                    Msg::Key(epoch, key, counters.get(&key).cloned().unwrap_or_default()),
                );
            }
            Msg::PullPage(resize, start) if resize.number == epoch => {
                let mut theirs =
                    counters.range(start..).filter(|(key, _)| owner(**key, &resize.to) == from);
                let page = theirs.by_ref().take(PAGE).map(|(key, it)| (*key, it.clone())).collect();
                cx.send(from, Msg::Page(epoch, start, page, theirs.next().map(|(key, _)| *key)));
            }
            Msg::Key(number, key, counter) if number == epoch => {
                self.take(cx, vec![(key, counter)])
            }
            Msg::Page(number, start, page, next)
                if number == epoch && sources.get(&from) == Some(&start) =>
            {
                sources.remove(&from);
                if let Some(next) = next {
                    sources.insert(from, next);
                    cx.send(from, Msg::PullPage(current.clone(), next));
                }
                self.take(cx, page);
                self.report(cx);
            }
            Msg::Complete(number) => {
                let is_last = |Moving { resize, open, .. }: &mut Moving| {
                    resize.number == number && open.remove(&from) && open.is_empty()
                };
                if let Some(Moving { id, .. }) = self.moving.take_if(is_last) {
                    cx.ret(id, Ret::Done);
                }
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, (): ()) {
        if let Some(Moving { resize, open, .. }) = &self.moving {
            open.iter().for_each(|member| cx.send(*member, Msg::Begin(resize.clone())));
            cx.set_timer((), RETRY);
        }
    }

    fn on_cancel(&mut self, _cx: &mut Ctx<'_, Self>, id: OpId) {
        self.waiting.retain(|(waiting, _)| *waiting != id);
    }

    fn view(&self, _now: LocalTime) {}
}

impl Server {
    fn save(&self, cx: &mut Ctx<'_, Self>) {
        checked::save(&mut cx.disk(), FILE, &self.state);
        cx.disk().sync(FILE);
    }

    /// Begins `resize` if it is new. The previous resize has then ended, so the copies that it left behind are deleted.
    fn enter(&mut self, cx: &mut Ctx<'_, Self>, resize: &Resize) {
        if resize.number > self.state.resize.number {
            assert!(self.state.sources.is_empty(), "the previous resize has ended");
            let me = cx.me();
            self.state.counters.retain(|key, _| owner(*key, &resize.from) == me);
            let sources = resize.from.iter().filter(|old| **old != me && resize.to.contains(&me));
            self.state.sources = sources.map(|old| (*old, 0)).collect();
            self.state.resize = resize.clone();
            self.save(cx);
        }
    }

    fn take(&mut self, cx: &mut Ctx<'_, Self>, counters: Vec<(Key, Counter)>) {
        for (key, counter) in counters {
            self.state.counters.entry(key).or_insert(counter);
        }
        self.save(cx);
        for (id, op) in std::mem::take(&mut self.waiting) {
            self.serve(cx, id, op);
        }
    }

    fn report(&self, cx: &mut Ctx<'_, Self>) {
        if self.state.sources.is_empty() {
            cx.send(cx.cfg().servers[0], Msg::Complete(self.state.resize.number));
        }
    }

    /// Answers a request, or lets it wait and returns the key that it needs, with that key's old owner.
    fn serve(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) -> Option<(Addr, Key)> {
        let (Op::Get { request, key } | Op::Add { request, key, .. }) = op else { return None };
        let State { resize, counters, sources } = &mut self.state;
        if owner(key, &resize.to) != cx.me() {
            cx.ret(id, Ret::TryAgain);
            return None;
        }
        let source = owner(key, &resize.from);
        if sources.contains_key(&source) && !counters.contains_key(&key) {
            self.waiting.push((id, op));
            return Some((source, key));
        }
        let Counter { value, last } = counters.entry(key).or_default();
        let answer = match (op, last.get(&request.client)) {
            (Op::Add { .. }, Some(last)) if last.number >= request.number => last.answer,
            (Op::Add { amount, .. }, _) => {
                let sum = *value + amount;
                *value = sum;
                last.insert(request.client, Addition { number: request.number, answer: sum });
                self.save(cx);
                sum
            }
            _ => *value,
        };
        cx.ret(id, Ret::Value(answer));
        None
    }
}
