//! The phones, the users and the promises of Group Chat.

use super::support::{empty_scenario, probing};
use challenges::given::group_chat::{Config, Op, Ret, Text};
use challenges::group_chat::Phone;
use node::{Addr, OpId};
use sim::explore::{Budget, Scope};
#[allow(unused_imports)] // unless the learner has removed `Debug`
use sim::internal::{Map, WithoutDebug as _};
use sim::judge::{Search, operations};
use sim::{Ask, Call, Checker, Event, Retries, Scenario, SimTime, Step, Turn, Violation, ms};
use std::time::Duration;

pub const PHONES: [Addr; 3] = [Addr(1), Addr(2), Addr(3)];
/// The users post and read until this time.
pub const LAST_POST: Duration = Duration::from_millis(2_400);
/// Then each user reads once more, at this time.
const LAST_READ: Duration = Duration::from_millis(4_500);

/// The maximum number of operations per user, so that each one can have a unique text.
const MOST_OPERATIONS: u64 = 300;

fn since_start(time: SimTime) -> Duration {
    time.since(SimTime(0))
}

/// Three phones without users.
pub fn phones() -> Scenario<Phone> {
    let config = Config { phones: PHONES.to_vec() };
    let add = |run: Scenario<Phone>, phone: Addr| {
        run.node(phone, format!("phone {}", phone.0), "phone", config.clone())
    };
    PHONES
        .into_iter()
        .fold(empty_scenario::<Phone>("Group Chat").showing_fields(), add)
        .lasting(ms(2_000), ms(3_600))
        .asking_after_faults(ms(2_600))
        .success(|ret| *ret != Ret::TryAgain)
}

/// How the users behave.
#[derive(Clone, Copy)]
pub struct Users {
    /// The longest time between two operations of a user.
    pub think_ms: u64,
    /// The share of posts among the operations.
    pub posts: f64,
    /// A user abandons an operation after this number of tries.
    pub tries: u32,
}

/// One user for each phone.
pub fn with_users(mut scenario: Scenario<Phone>, users: Users) -> Scenario<Phone> {
    for node in PHONES {
        scenario = scenario.client(format!("user {}", node.0), move |turn: &Turn<'_, Phone>| {
            let (now, after) = (since_start(turn.now), ms(1 + turn.draw.below(users.think_ms)));
            if now + after >= LAST_POST || turn.nth >= MOST_OPERATIONS {
                let after = LAST_READ.checked_sub(now).filter(|wait| !wait.is_zero())?;
                return Some(Ask { node, op: Op::Read, after });
            }
            let is_post = turn.draw.again(1).chance(users.posts);
            let op = if is_post { Op::Post(text(turn)) } else { Op::Read };
            Some(Ask { node, op, after })
        });
    }
    scenario.retrying(Retries { most: users.tries, ..Retries::new(|ret| *ret == Ret::TryAgain) })
}

/// Returns a unique text for this turn. The numbers are shuffled, so their order doesn't give
/// anything away.
pub fn text(turn: &Turn<'_, Phone>) -> Text {
    100 + (3 * turn.nth as u32 + turn.client) * 557 % 900
}

/// In a probe, each user reads, and sometimes replies.
pub fn search() -> Search<Phone> {
    let probe = probing(|turn, phone| {
        let replies = turn.nth < MOST_OPERATIONS && turn.draw.chance(0.25);
        let op = if replies { Op::Post(text(turn)) } else { Op::Read };
        (phone == PHONES[turn.client as usize]).then_some(op)
    });
    probe.without_encoding().asking_each(2).to_the_end(0.3)
}

/// EachPostOnce, NothingVanishes and CausalOrder.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct Promises {
    /// The number of calls that have been searched for posts.
    searched: usize,
    posts: Map<Text, Post>,
    /// For each phone and post, the response through which the phone's user first learned of the
    /// post.
    known: Map<(Addr, Text), OpId>,
    /// For each phone, the known posts that aren't yet followed by a confirmed post from its user.
    newest: Map<Addr, Vec<Text>>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Post {
    id: OpId,
    phone: Addr,
    /// The posts that this one must come after. Their own lists give the rest of its causal past.
    after: Vec<Text>,
}

impl Checker<Phone> for Promises {
    fn after(&mut self, step: &Step<'_, Phone>) -> Result<(), Violation> {
        let Event::Ret { id, ret, .. } = step.event else {
            return Ok(());
        };
        let calls = step.calls();
        let Some(call) = calls.get(id.number() as usize).filter(|call| !call.gone) else {
            return Ok(());
        };
        self.note_posts(calls);
        match (call.op, ret) {
            (_, Ret::TryAgain) => {}
            (Op::Post(text), Ret::Posted) => {
                let after = &self.posts[&text].after;
                self.newest.entry(call.node).or_default().retain(|it| !after.contains(it));
                self.learn(call, text);
            }
            (Op::Read, Ret::Chat(chat)) => {
                self.check(call.node, chat).map_err(|it| it.at([call.node]).about([id]))?;
                chat.iter().for_each(|text| self.learn(call, *text));
            }
            (op, ret) => {
                let text = format!("{ret:?} isn't a valid answer to {op:?}");
                return Err(Violation::new("FittingAnswer", text).at([call.node]).about([id]));
            }
        }
        Ok(())
    }
}

impl Promises {
    /// Records the new posts in `calls`. Users only learn from responses, so for any call since the
    /// last response, what they know now is what they knew then.
    fn note_posts(&mut self, calls: &[Call<Op, Ret>]) {
        for call in &calls[self.searched..] {
            if let Op::Post(text) = call.op {
                let after = self.newest.get(&call.node).cloned().unwrap_or_default();
                self.posts.entry(text).or_insert(Post { id: call.id, phone: call.node, after });
            }
        }
        self.searched = calls.len();
    }

    fn learn(&mut self, call: &Call<Op, Ret>, text: Text) {
        self.known.entry((call.node, text)).or_insert_with(|| {
            self.newest.entry(call.node).or_default().push(text);
            call.id
        });
    }

    fn check(&self, phone: Addr, chat: &[Text]) -> Result<(), Violation> {
        let mut places: Map<Text, usize> = Map::new();
        for (place, text) in chat.iter().enumerate() {
            places.entry(*text).or_insert(place);
        }
        let mut known = self.known.starting_at(&(phone, 0)).take_while(|((at, _), _)| *at == phone);
        if let Some(((_, text), id)) = known.find(|((_, text), _)| !places.contains_key(text)) {
            let text = format!(
                "phone {} confirmed or showed {text} earlier, but no longer has it",
                phone.0
            );
            return Err(Violation::new("NothingVanishes", text).about([*id]));
        }
        for (place, text) in chat.iter().enumerate() {
            let is_above = |other: &Text| places.get(other).is_some_and(|at| *at < place);
            let Some(post) = self.posts.get(text) else {
                let text = format!("phone {} shows {text}, which nobody posted", phone.0);
                return Err(Violation::new("EachPostOnce", text));
            };
            if is_above(text) {
                let text = format!("phone {} shows {text} twice", phone.0);
                return Err(Violation::new("EachPostOnce", text).about([post.id]));
            }
            if let Some(question) = post.after.iter().find(|it| !is_above(it)) {
                let how = if chat.contains(question) { "above" } else { "without" };
                let text = format!(
                    "user {} had seen {question} before posting {text}, but phone {} shows {text} {how} {question}",
                    post.phone.0, phone.0
                );
                let learned = self.known[&(post.phone, *question)];
                let ids = [self.posts[question].id, learned, post.id];
                return Err(Violation::new("CausalOrder", text).about(ids));
            }
        }
        Ok(())
    }
}

/// Delivery and SameChat. A post has `within` to reach all phones, counted from its confirmation or
/// from `calm`, whichever is later.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Convergence {
    pub calm: Duration,
    pub within: Duration,
}

/// An answered read.
struct Read<'c> {
    call: &'c Call<Op, Ret>,
    chat: &'c [Text],
}

impl Read<'_> {
    fn violation(&self, invariant: &str, text: String, other: OpId) -> Violation {
        let violation = Violation::new(invariant, text).at([self.call.node]);
        violation
            .about([other, self.call.id])
            .since(self.call.answered().unwrap_or(self.call.asked))
    }
}

impl Checker<Phone> for Convergence {
    fn after(&mut self, _: &Step<'_, Phone>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Phone>) -> Result<(), Violation> {
        let (mut reads, mut due) = (Vec::new(), Map::new());
        for call in step.calls().iter().filter(|call| !step.is_gone(call.node)) {
            let texts = match (&call.op, call.answer()) {
                (Op::Post(text), Some(Ret::Posted)) => std::slice::from_ref(text),
                (Op::Read, Some(Ret::Chat(chat))) => {
                    reads.push(Read { call, chat });
                    chat
                }
                _ => continue,
            };
            let deadline =
                call.answered().map_or(self.calm, since_start).max(self.calm) + self.within;
            for text in texts {
                due.entry(*text).or_insert((deadline, call));
            }
        }
        reads.retain(|read| since_start(read.call.asked) >= self.calm + self.within);
        for read in &reads {
            let asked = since_start(read.call.asked);
            let late = due.iter().find(|(text, due)| due.0 <= asked && !read.chat.contains(text));
            if let Some((text, (_, source))) = late {
                let text = format!(
                    "phone {} has {text}, but phone {} still doesn't have it after {:?} without faults",
                    source.node.0, read.call.node.0, self.within
                );
                return Err(read.violation("Delivery", text, source.id));
            }
        }
        reads.retain(|read| since_start(read.call.asked) >= LAST_READ);
        reads.windows(2).try_for_each(|pair| same_chat(step, &pair[0], &pair[1]))
    }
}

fn same_chat(step: &Step<'_, Phone>, one: &Read<'_>, other: &Read<'_>) -> Result<(), Violation> {
    let length = one.chat.len().max(other.chat.len());
    let Some(place) = (0..length).find(|at| one.chat.get(*at) != other.chat.get(*at)) else {
        return Ok(());
    };
    let shows = |read: &Read<'_>| match read.chat.get(place) {
        Some(text) => format!("phone {} shows {text}", read.call.node.0),
        None => format!("phone {} shows nothing", read.call.node.0),
    };
    let text = format!(
        "the final chats differ at line {}: {}, and {}",
        place + 1,
        shows(one),
        shows(other)
    );
    let posts = [one, other].into_iter().filter_map(|read| {
        let op = Op::Post(*read.chat.get(place)?);
        step.calls().iter().find(|call| call.op == op).map(|call| call.id)
    });
    Err(other.violation("SameChat", text, one.call.id).about(posts))
}

/// Every operation is answered within this time. For runs in which only the network fails.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Offline(pub Duration);

impl Checker<Phone> for Offline {
    fn after(&mut self, _: &Step<'_, Phone>) -> Result<(), Violation> {
        Ok(())
    }

    fn at_end(&mut self, step: &Step<'_, Phone>) -> Result<(), Violation> {
        for it in operations(step.calls(), |ret| *ret == Ret::TryAgain) {
            let asked = it.first.asked;
            if it.answer.map_or(step.now, |ret| ret.at).since(asked) > self.0 {
                let text = format!(
                    "{:?} got no answer within {:?}, but a phone must not wait for the network",
                    it.op(),
                    self.0
                );
                let violation = Violation::new("WorksOffline", text).at([it.first.node]);
                let deadline = asked + self.0;
                return Err(violation.about([it.id()]).since(deadline));
            }
        }
        Ok(())
    }
}

const QUESTION: Text = 1;
const REPLY: Text = 2;

/// One user asks, a second one reads and replies, and the third one reads. One timer fires, and one
/// phone crashes in a handler. Designs sort by address, so the first two users take both roles.
pub fn question_and_reply() -> [Scope<Phone>; 2] {
    let budget = Budget { fires: 1, crashes_in_handler: 1, ..Budget::NONE };
    [(0, 1), (1, 0)].map(|(asks, replies)| {
        let ops = [
            (asks, Op::Post(QUESTION)),
            (replies, Op::Read),
            (replies, Op::Post(REPLY)),
            (2, Op::Read),
        ];
        Scope::new().client(ops.map(|(at, op)| (PHONES[at], op))).budget(budget).limit(100_000)
    })
}

/// CausalOrder for [`question_and_reply`]. It needs no history, so the explorer can check it.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub struct QuestionFirst {
    was_read: bool,
}

impl Checker<Phone> for QuestionFirst {
    fn after(&mut self, step: &Step<'_, Phone>) -> Result<(), Violation> {
        let Event::Ret { id, ret: Ret::Chat(chat), .. } = step.event else {
            return Ok(());
        };
        if step.node != PHONES[2] {
            self.was_read = chat.contains(&QUESTION);
        }
        let reply = chat.iter().position(|text| *text == REPLY);
        if self.was_read && reply.is_some_and(|reply| !chat[..reply].contains(&QUESTION)) {
            let text = format!(
                "{} shows {chat:?}, but the author of {REPLY} had read {QUESTION}",
                step.node
            );
            return Err(Violation::new("CausalOrder", text).at([step.node]).about([id]));
        }
        Ok(())
    }
}
