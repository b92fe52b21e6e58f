//! Group Chat with a *graph*: each post names its parents, which are the newest posts that its author's phone showed.
//!
//! A phone stores every post that arrives, and shows it once it shows the parents. It pushes each post to each other phone until that
//! phone confirms it. There are no counters, and phones that have the same posts are silent.

use crate::given::group_chat::{Config, Op, Ret, Text};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const FILE: &str = "graph";
const RETRY: Duration = Duration::from_millis(200);

/// A post with its parents.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Post {
    text: Text,
    parents: Vec<Text>,
}

/// What phones send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// Posts of any author, in any order.
    Push(Vec<Post>),
    /// These posts are on the sender's disk.
    Stored(Vec<Text>),
}

/// A phone's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// Pushes the posts that are not confirmed.
    Retry,
}

/// One phone.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Phone {
    /// All stored posts.
    parents: BTreeMap<Text, Vec<Text>>,
    /// The stored posts that wait for a parent.
    hidden: BTreeSet<Text>,
    /// The posts that are shown, each with the length of its longest chain of ancestors.
    depths: BTreeMap<Text, u32>,
    /// The shown posts without a shown child.
    heads: BTreeSet<Text>,
    /// For each other phone, the posts that it has not confirmed. After a restart, these are all posts.
    unconfirmed: BTreeMap<Addr, BTreeSet<Text>>,
    timer_runs: bool,
}

impl Node for Phone {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let found = node::read_records::<_, Post>(&cx.disk(), FILE);
        assert!(!found.damaged, "broken disk: file {FILE:?} is damaged");
        cx.disk().truncate(FILE, found.good_len);
        let mut phone = Phone::default();
        for post in found.records {
            phone.insert(cx, post);
        }
        phone
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        match op {
            Op::Post(text) => {
                let post = Post { text, parents: self.heads.iter().copied().collect() };
                if self.store(cx, vec![post.clone()]) {
                    cx.send_all(&cx.cfg().phones, Msg::Push(vec![post]));
                }
                cx.ret(id, Ret::Posted);
            }
            Op::Read => {
                let mut chat: Vec<Text> = self.depths.keys().copied().collect();
                chat.sort_by_cached_key(|text| (self.depths[text], *text));
                cx.ret(id, Ret::Chat(chat));
            }
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let theirs = match msg {
            Msg::Push(posts) => {
                let texts: Vec<Text> = posts.iter().map(|post| post.text).collect();
                self.store(cx, posts);
                cx.send(from, Msg::Stored(texts.clone()));
                texts
            }
            Msg::Stored(texts) => texts,
        };
        let open = self.unconfirmed.entry(from).or_default();
        open.retain(|text| !theirs.contains(text));
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, _timer: Timer) {
        self.timer_runs = false;
        for (to, texts) in self.unconfirmed.iter().filter(|(_, texts)| !texts.is_empty()) {
            let posts =
                texts.iter().map(|text| Post { text: *text, parents: self.parents[text].clone() });
            cx.send(*to, Msg::Push(posts.collect()));
            cx.set_timer(Timer::Retry, RETRY);
            self.timer_runs = true;
        }
    }

    fn view(&self, _now: LocalTime) {}
}

impl Phone {
    /// Writes the new posts to disk, and returns whether there were any.
    fn store(&mut self, cx: &mut Ctx<'_, Self>, mut posts: Vec<Post>) -> bool {
        posts.retain(|post| !self.parents.contains_key(&post.text));
        if posts.is_empty() {
            return false;
        }
        for post in posts {
            node::append_record(&mut cx.disk(), FILE, &post);
            self.insert(cx, post);
        }
        cx.disk().sync(FILE);
        true
    }

    fn insert(&mut self, cx: &mut Ctx<'_, Self>, Post { text, parents }: Post) {
        self.parents.insert(text, parents);
        self.hidden.insert(text);
        self.reveal();
        for phone in cx.cfg().phones.iter().filter(|phone| **phone != cx.me()) {
            self.unconfirmed.entry(*phone).or_default().insert(text);
        }
        // Setting a running timer again would postpone it for as long as posts arrive.
        if !std::mem::replace(&mut self.timer_runs, true) {
            cx.set_timer(Timer::Retry, RETRY);
        }
    }

    /// Shows each hidden post whose parents are shown.
    fn reveal(&mut self) {
        while let Some((text, depth)) = self.hidden.iter().find_map(|text| self.ready(*text)) {
            self.hidden.remove(&text);
            let earlier = self.depths.insert(text, depth);
            assert!(earlier.is_none(), "a post is revealed once");
            self.heads.retain(|head| !self.parents[&text].contains(head));
            self.heads.insert(text);
        }
    }

    /// The post with its depth, if all its parents are shown.
    fn ready(&self, text: Text) -> Option<(Text, u32)> {
        let deeper = |depth: u32, parent| Some(depth.max(self.depths.get(parent)? + 1));
        Some((text, self.parents[&text].iter().try_fold(0, deeper)?))
    }
}
