//! Group Chat. The chapter is `book/src/challenges/4-group-chat.md`.
//!
//! Each post carries its past as a version vector, and a phone accepts a post only when it has this past. A new post is
//! sent once. Besides, each phone regularly tells the others what it has, and they answer with what it lacks.

use crate::given::group_chat::{Config, Op, Ret, Text};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const FILE: &str = "posts";
const TICK: Duration = Duration::from_millis(100);

/// One post.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Post {
    /// The author's place in [`Config::phones`].
    author: usize,
    /// How many posts of each author this post's author had.
    past: Vec<u32>,
    text: Text,
}

impl Post {
    /// Each author numbers their posts from 0.
    fn number(&self) -> u32 {
        self.past[self.author]
    }

    /// The place in the chat. A post has a larger past than any post in its past.
    fn rank(&self) -> (u32, usize) {
        (self.past.iter().sum(), self.author)
    }
}

/// What phones send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    /// How many posts of each author the sender has.
    Have(Vec<u32>),
    /// Posts in causal order.
    Posts(Vec<Post>),
}

/// A phone's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// Sends `Have`.
    Tick,
}

/// One phone.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Phone {
    me: usize,
    /// The posts in the order of their acceptance, which is causal. The file has the same order.
    log: Vec<Post>,
    /// How many posts of each author are in the log.
    have: Vec<u32>,
}

impl Phone {
    /// Adds a post. The caller syncs the file.
    fn accept(&mut self, cx: &mut Ctx<'_, Self>, post: Post) {
        node::append_record(&mut cx.disk(), FILE, &post);
        self.have[post.author] += 1;
        self.log.push(post);
    }

    /// Whether this post is new, and its whole past is here.
    fn is_next(&self, post: &Post) -> bool {
        let has_past = post.past.iter().zip(&self.have).all(|(a, b)| a <= b);
        has_past && post.number() == self.have[post.author]
    }

    fn on_post(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, text: Text) {
        if self.log.iter().any(|post| post.text == text) {
            return cx.ret(id, Ret::Posted);
        }
        let (author, past) = (self.me, self.have.clone());
        let post = Post { author, past, text };
        self.accept(cx, post.clone());
        cx.disk().sync(FILE);
        cx.send_all(&cx.cfg().phones, Msg::Posts(vec![post]));
        cx.ret(id, Ret::Posted);
    }

    fn chat(&self) -> Vec<Text> {
        let mut posts: Vec<&Post> = self.log.iter().collect();
        posts.sort_by_key(|post| post.rank());
        posts.iter().map(|post| post.text).collect()
    }

    fn on_have(&self, cx: &mut Ctx<'_, Self>, from: Addr, theirs: &[u32]) {
        let lacks = |post: &&Post| post.number() >= theirs[post.author];
        let posts: Vec<Post> = self.log.iter().filter(lacks).cloned().collect();
        if !posts.is_empty() {
            cx.send(from, Msg::Posts(posts));
        }
    }

    /// A post that comes too early is dropped. The next `Have` fetches it together with its past.
    fn on_posts(&mut self, cx: &mut Ctx<'_, Self>, posts: Vec<Post>) {
        let before = self.log.len();
        for post in posts {
            if self.is_next(&post) {
                self.accept(cx, post);
            }
        }
        if self.log.len() > before {
            cx.disk().sync(FILE);
        }
    }
}

impl Node for Phone {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let phones = &cx.cfg().phones;
        let me = phones.iter().position(|phone| *phone == cx.me());
        let me = me.expect("the configuration lists this phone");
        let found = node::read_records(&cx.disk(), FILE);
        if found.bad_len > 0 {
            cx.disk().truncate(FILE, found.good_len);
            cx.disk().sync(FILE);
        }
        let log: Vec<Post> = found.records;
        let mut have = vec![0; phones.len()];
        for post in &log {
            have[post.author] += 1;
        }
        cx.set_timer(Timer::Tick, TICK);
        Phone { me, log, have }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        match op {
            Op::Post(text) => self.on_post(cx, id, text),
            Op::Read => cx.ret(id, Ret::Chat(self.chat())),
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Have(theirs) => self.on_have(cx, from, &theirs),
            Msg::Posts(posts) => self.on_posts(cx, posts),
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, _timer: Timer) {
        cx.send_all(&cx.cfg().phones, Msg::Have(self.have.clone()));
        cx.set_timer(Timer::Tick, TICK);
    }

    fn view(&self, _now: LocalTime) {}
}
