//! One user at each phone.

use super::support::group_chat::{Convergence, PHONES, Promises, phones};
use challenges::given::group_chat::{Op, Ret};
use challenges::group_chat::Phone;
use cluster::{Card, Challenge, Order, Promise, Words};
use node::Addr;
use sim::{Checker, Draw, Scenario, ms};
use std::time::Duration;

const USERS: [&str; 3] = ["Ann", "Bob", "Cem"];

#[derive(Default)]
pub struct GroupChat {
    posts: Words,
}

impl Challenge for GroupChat {
    type Node = Phone;

    const TRY: &str = "Cut both links of phone 3, and keep chatting on all phones. Then end the faults, and watch the chats merge.";
    const PROMISES: &[Promise] = &[
        Promise::Always("FittingAnswer", "each answer fits its operation"),
        Promise::Always("EachPostOnce", "a chat has only real posts, each once"),
        Promise::Always("CausalOrder", "no reply appears before its question"),
        Promise::Always("NothingVanishes", "a phone keeps what it has shown"),
        Promise::AtRest("Delivery", "in the end, every phone has every post"),
        Promise::AtRest("SameChat", "in the end, all chats are equal"),
        Promise::NotChecked(
            "WorksOffline",
            "a slow disk would look like waiting for the network",
        ),
    ];
    const PROGRESS: Duration = ms(1_000);

    fn nodes() -> Scenario<Phone> {
        phones()
    }

    fn always() -> impl Checker<Phone> {
        Promises::default()
    }

    fn cards() -> Vec<Card> {
        let card = |(user, phone): (&str, Addr)| Card {
            polls: Some("Read"),
            ..Card::new(
                format!("{user} on phone {}", phone.0),
                &[phone],
                &[("Message", "")],
                &["Post"],
            )
        };
        USERS.into_iter().zip(PHONES).map(card).collect()
    }

    fn operation(&mut self, order: &Order, _: u64) -> Result<Op, String> {
        if order.button == "Read" {
            return Ok(Op::Read);
        }
        let text: String = order.field(0, "a message")?;
        Ok(Op::Post(
            self.posts
                .new_number(format!("{}: {text}", USERS[order.client])),
        ))
    }

    fn load(&self, _: usize, turn: u64, draw: Draw) -> Option<(&'static str, Vec<String>)> {
        Some((
            if draw.chance(0.3) { "Post" } else { "Read" },
            vec![format!("news {turn}")],
        ))
    }

    fn show(&self, op: &Op, ret: &Ret, lines: &mut Vec<String>) {
        match (op, ret) {
            (_, Ret::Chat(chat)) => *lines = chat.iter().map(|it| self.posts.text(*it)).collect(),
            (Op::Post(text), Ret::Posted) => lines.push(self.posts.text(*text)),
            _ => lines.push(format!("{ret:?}")),
        }
    }

    fn at_rest(polled: Duration) -> impl Checker<Phone> {
        Convergence {
            calm: polled.saturating_sub(ms(2_000)),
            within: ms(2_000),
        }
    }
}
