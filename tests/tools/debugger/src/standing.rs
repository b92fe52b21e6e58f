//! The fields that a node could have compared a message with, such as its own term.

use crate::change::{below, entries, is_nothing};
use crate::parts::parts;
use crate::run::Run;
use crate::state::fields_after;
use crate::subject::values_in;
use crate::words::{address, outer_variant, values_of};

/// The most bytes of a value that is compared.
const SMALL: usize = 24;

/// What the field calls the number with which a design wraps all its messages, as in `Msg(3, Vote)`.
const GENERATIONS: [&str; 4] = ["term", "epoch", "view", "view.number"];

/// A value without named parts.
pub(crate) struct Leaf {
    pub(crate) path: String,
    pub(crate) value: String,
}

impl Leaf {
    fn name(&self) -> &str {
        self.path.rsplit('.').next().unwrap_or_default()
    }

    /// Whether both are numbers of one name, or have one type such as `Ballot`.
    fn is_like(&self, sent: &Leaf) -> bool {
        if self.is_number() && sent.is_number() {
            let is_named = |name| {
                name == sent.name() || self.path.ends_with(&format!("{}.number", sent.name()))
            };
            return !sent.name().is_empty() && is_named(self.name());
        }
        let kind = outer_variant(&self.value);
        self.value.ends_with(')') && !kind.is_empty() && kind == outer_variant(&sent.value)
    }

    fn is_number(&self) -> bool {
        self.value.parse::<u64>().is_ok()
    }

    fn numbers(&self) -> Vec<u64> {
        values_in(&self.value)
            .iter()
            .filter_map(|it| it.parse().ok())
            .collect()
    }
}

/// The values of a step's message, and those of its receiver before the step.
pub(crate) struct Standing {
    sent: Vec<Leaf>,
    /// Without the entries for other keys and other senders.
    own: Vec<Leaf>,
    /// Those entries.
    others: Vec<Leaf>,
}

impl Standing {
    pub(crate) fn before(run: &Run, step: usize) -> Standing {
        let (head, mut own, mut sent) = (run.head(step), Vec::new(), Vec::new());
        let fields = fields_after(run, head.node(), step.saturating_sub(1));
        add_leaves(String::new(), &fields, &mut own);
        add_leaves(String::new(), run.source(head).full_text(), &mut sent);
        let sender = address(run.source(head).node());
        own.retain(|leaf| !leaf.path.is_empty());
        let (own, others) = own.into_iter().partition(|leaf| {
            let mut keys = leaf.path.split(['[', ']']).skip(1).step_by(2);
            keys.all(|key| key == sender || sent.iter().any(|it| it.value == key))
        });
        Standing { sent, own, others }
    }

    /// A field that is ahead of its like in the message, if no field of that kind agrees with the message.
    pub(crate) fn ahead(&self) -> Option<&Leaf> {
        self.later_generation().or_else(|| self.ahead_of_its_like())
    }

    fn later_generation(&self) -> Option<&Leaf> {
        let sent = self
            .sent
            .iter()
            .find(|it| it.is_number())
            .filter(|it| it.path.is_empty())?;
        let is_generation = |own: &&Leaf| {
            own.is_number()
                && GENERATIONS
                    .iter()
                    .any(|it| own.name() == *it || own.path == *it)
        };
        self.own
            .iter()
            .find(is_generation)
            .filter(|own| own.numbers() > sent.numbers())
    }

    fn ahead_of_its_like(&self) -> Option<&Leaf> {
        self.sent.iter().find_map(|sent| {
            let likes = || self.own.iter().filter(|own| own.is_like(sent));
            let is_sent = |own: &Leaf| {
                self.sent
                    .iter()
                    .any(|it| own.is_like(it) && it.value == own.value)
            };
            let ahead = likes().rfind(|own| own.numbers() > sent.numbers());
            ahead.filter(|_| !likes().any(is_sent))
        })
    }

    /// The node's short lists, and its numbers above 0.
    pub(crate) fn contents(&self) -> Vec<&Leaf> {
        let is_telling = |leaf: &&Leaf| {
            (leaf.is_number() || leaf.value.starts_with('['))
                && leaf.value != "0"
                && !is_nothing(&leaf.value)
        };
        let mut leaves = Vec::from_iter(self.own.iter().filter(is_telling));
        leaves.sort_by_key(|leaf| {
            (
                leaf.numbers().is_empty(),
                leaf.is_number(),
                !leaf.path.contains('['),
            )
        });
        leaves
    }

    /// If `path` is the entry of one node, such as `acked[n1]`, the same entries of the other nodes.
    pub(crate) fn beside(&self, path: &str, node: u32) -> Vec<&Leaf> {
        let Some((before, after)) = path.split_once(&format!("[{}]", address(node))) else {
            return Vec::new();
        };
        let is_beside = |leaf: &&Leaf| {
            leaf.path.starts_with(&format!("{before}["))
                && leaf.path.ends_with(&format!("]{after}"))
        };
        self.others.iter().filter(is_beside).collect()
    }
}

fn add_leaves(path: String, value: &str, leaves: &mut Vec<Leaf>) {
    let is_small = value.len() <= SMALL;
    match parts(value) {
        Some(record) if record.open == b'{' => {
            for (key, value) in entries(&record.items).unwrap_or_default() {
                add_leaves(below(&path, record.name, key), value, leaves);
            }
        }
        Some(tuple) if tuple.open == b'(' && (path.is_empty() || tuple.items.len() == 1) => {
            if is_small && path.is_empty() {
                leaves.push(Leaf {
                    path: String::new(),
                    value: value.into(),
                });
            }
            for item in values_of(value) {
                add_leaves(path.clone(), item, leaves);
            }
        }
        _ if is_small => leaves.push(Leaf {
            path,
            value: value.into(),
        }),
        _ => {}
    }
}
