//! Group Chat. The chapter is `book/src/challenges/4-group-chat.md`.
// lab: yours begin
//!
//! This design uses *version vectors*. A phone takes a post only when it has all posts that the author had. So one count for each
//! author describes all that a phone has. The phones tell each other these counts periodically, and get what they lack.
// lab: yours end

use crate::given::group_chat::{Config, Op, Ret, Text};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use serde::{Deserialize, Serialize};
// lab: yours begin
use std::time::Duration;

const FILE: &str = "posts";
const GOSSIP: Duration = Duration::from_millis(150);

/// A number of posts for each author, in the order of `Config::phones`.
type Vector = Vec<u32>;

/// A post, as it is stored and sent.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Post {
    text: Text,
    /// The author's place in `Config::phones`.
    author: usize,
    /// What the author's phone had before this post. So `after[author]` is the post's number, counted from 0.
    after: Vector,
}
// lab: yours end

/// What phones send each other.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Msg {
    // lab: starter /// Replace this with your messages.
    // lab: starter Hello,
    // lab: yours begin
    /// The sender has these posts, and wants all others.
    Have(Vector),
    /// Posts of any author, in a causal order.
    Posts(Vec<Post>),
    // lab: yours end
}

/// A phone's timers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    // lab: starter /// Replace this with your timers.
    // lab: starter Tick,
    // lab: yours
    /// Sends this phone's vector to the others.
    Gossip,
}

/// One phone.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Phone {
    // lab: starter // Add your state.
    // lab: yours begin
    /// In the order in which this phone took them, as in its file. This order is causal, but differs from phone to phone.
    log: Vec<Post>,
    /// Counts the posts in the log.
    have: Vector,
    // lab: yours end
}

impl Node for Phone {
    type Config = Config;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ();

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        // lab: starter Phone {}
        // lab: yours begin
        let found = node::read_records::<_, Post>(&cx.disk(), FILE);
        assert!(!found.damaged, "broken disk: file {FILE:?} is damaged");
        cx.disk().truncate(FILE, found.good_len);
        let log = found.records;
        let mut have = vec![0; cx.cfg().phones.len()];
        for post in &log {
            have[post.author] += 1;
        }
        cx.set_timer(Timer::Gossip, GOSSIP);
        Phone { log, have }
        // lab: yours end
    }

    /// **Task 4.1**: handles the user's request to post a message or read the chat. Answer with
    /// `cx.ret(id, …)`, either now or in a later handler.
    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        // lab: starter todo!("task 4.1")
        // lab: yours begin
        match op {
            Op::Post(text) => {
                if !self.log.iter().any(|post| post.text == text) {
                    self.publish(cx, text);
                }
                cx.ret(id, Ret::Posted);
            }
            Op::Read => cx.ret(id, Ret::Chat(self.chat())),
        }
        // lab: yours end
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        // lab: starter // A message has arrived from another phone.
        // lab: yours begin
        match msg {
            Msg::Have(theirs) => self.send_missing(cx, from, &theirs),
            Msg::Posts(posts) => self.receive(cx, posts),
        }
        // lab: yours end
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        // lab: starter // One of your timers has fired.
        // lab: yours begin
        cx.send_all(&cx.cfg().phones, Msg::Have(self.have.clone()));
        cx.set_timer(timer, GOSSIP);
        // lab: yours end
    }

    fn view(&self, _now: LocalTime) {}
}
// lab: yours begin

impl Phone {
    /// The post is on the disk before it leaves. Otherwise, a crash could make this phone give its number to another post.
    fn publish(&mut self, cx: &mut Ctx<'_, Self>, text: Text) {
        let phones = &cx.cfg().phones;
        let author = phones.iter().position(|phone| *phone == cx.me());
        let post = Post {
            text,
            author: author.expect("the configuration lists this phone"),
            after: self.have.clone(),
        };
        self.append(cx, post.clone());
        cx.disk().sync(FILE);
        cx.send_all(phones, Msg::Posts(vec![post]));
    }

    /// Sends the posts of all authors, because an author can be out of reach.
    fn send_missing(&self, cx: &mut Ctx<'_, Self>, to: Addr, theirs: &Vector) {
        let is_missing = |post: &&Post| post.after[post.author] >= theirs[post.author];
        let missing: Vec<Post> = self.log.iter().filter(is_missing).cloned().collect();
        if !missing.is_empty() {
            cx.send(to, Msg::Posts(missing));
        }
    }

    /// Drops a post that comes too early. The next gossip brings it again, behind the posts that it needs.
    fn receive(&mut self, cx: &mut Ctx<'_, Self>, posts: Vec<Post>) {
        let before = self.log.len();
        for post in posts {
            let is_next = post.after[post.author] == self.have[post.author];
            let has_causes = (post.after.iter().zip(&self.have)).all(|(need, have)| need <= have);
            if is_next && has_causes {
                self.append(cx, post);
            }
        }
        if self.log.len() > before {
            cx.disk().sync(FILE);
        }
    }

    fn append(&mut self, cx: &mut Ctx<'_, Self>, post: Post) {
        debug_assert_eq!(
            post.after[post.author], self.have[post.author],
            "a count describes an author's posts only if none is missing"
        );
        node::append_record(&mut cx.disk(), FILE, &post);
        self.have[post.author] += 1;
        self.log.push(post);
    }

    /// A reply has a larger history than its question. Ties go by author, so that all phones agree.
    fn chat(&self) -> Vec<Text> {
        let mut posts: Vec<&Post> = self.log.iter().collect();
        posts.sort_by_cached_key(|post| (post.after.iter().sum::<u32>(), post.author));
        posts.iter().map(|post| post.text).collect()
    }
}
// lab: yours end
