//! [`Cause`]: why a handler runs. [`HandlerKey`]: the stable key that follows from it, for the handler's random decisions.

use crate::digest::Digest;
use crate::key::{Draw, FaultKey, FaultKind, mix};
use crate::name::Name;
use std::fmt::Debug;
use std::hash::Hash;

/// Why a handler runs.
pub(super) enum Cause<'a, T> {
    Boot,
    /// The sender, and which of its messages to this node.
    Message {
        from: u32,
        nth: u32,
    },
    Timer(&'a T),
    /// The client, if it is a random run's, and which of its operations.
    Op(Option<u32>, u32),
    /// As [`Cause::Op`]; the client goes away.
    Cancel(Option<u32>, u32),
}

/// The kind of a [`Cause`], as far as a search tells them apart.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CauseKind {
    Boot,
    Client,
    Timer,
    Other,
}

/// A flag in the number of a message: the message is the network's copy.
pub(super) const COPY: u32 = 1 << 31;

/// Identifies one handler of a run: by a message's link and number, by a timer and its firing, or by a client and its
/// operation. A running number would not do: without one fault, all later handlers would have other numbers, and so other
/// faults.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct HandlerKey {
    a: u32,
    b: u32,
    n: u64,
}

/// A flag in [`HandlerKey::b`]: the value is not an address.
const NAMED: u32 = 1 << 31;

impl<T: Hash + Debug> Cause<'_, T> {
    /// The handler's key, without its count for timers and boots.
    pub(super) fn handler_key(&self, node: u32) -> HandlerKey {
        let named = |tag: u64| NAMED | (mix(tag) >> 33) as u32;
        let for_client = |tag: u64, client: Option<u32>| {
            named(tag << 32 | u64::from(client.unwrap_or(u32::MAX)))
        };

        let (a, b, n) = match self {
            Cause::Message { from, nth } => (*from, node, u64::from(*nth)),
            Cause::Boot => (node, named(1), 0),
            Cause::Op(client, nth) => (node, for_client(2, *client), u64::from(*nth)),
            Cause::Cancel(client, nth) => (node, for_client(3, *client), u64::from(*nth)),
            Cause::Timer(timer) => {
                let mut digest = Digest::default();
                timer.hash(&mut digest);
                (node, NAMED | (digest.value() >> 33) as u32, 0)
            }
        };
        HandlerKey { a, b, n }
    }

    pub(super) fn kind(&self) -> CauseKind {
        match self {
            Cause::Boot => CauseKind::Boot,
            Cause::Op(..) => CauseKind::Client,
            Cause::Timer(_) => CauseKind::Timer,
            _ => CauseKind::Other,
        }
    }

    fn name(&self) -> Name {
        let client_label =
            |client: &Option<u32>| client.map_or("script".to_string(), |index| index.to_string());
        match self {
            Cause::Boot => Name::of("boot"),
            Cause::Message { .. } => Name::NONE,
            Cause::Timer(timer) => Name::of(&format!("{timer:?}")),
            Cause::Op(client, _) => Name::of(&format!("client{}", client_label(client))),
            Cause::Cancel(client, _) => Name::of(&format!("cancel{}", client_label(client))),
        }
    }

    /// The key of a fault in this handler.
    pub(super) fn fault_key(&self, kind: FaultKind, key: HandlerKey) -> FaultKey {
        if let Cause::Message { from, nth } = self {
            let copy = if nth & COPY != 0 { FaultKey::COPY } else { 0 };
            let n = u64::from(nth & !COPY) | copy;
            return FaultKey::link(kind, *from, key.b, n);
        }
        FaultKey::handler(kind, key.a, self.name(), key.n)
    }
}

impl HandlerKey {
    /// Timers and boots: which firing.
    pub(super) fn with_count(self, n: u64) -> Self {
        HandlerKey { n, ..self }
    }

    pub(super) fn input_id(self) -> u32 {
        self.b
    }

    /// A draw that belongs to this handler.
    #[inline]
    pub(super) fn draw(self, kind: u8, seed: u64) -> Draw {
        Draw::new(seed, Draw::key(kind, self.a, self.b, self.n))
    }
}
