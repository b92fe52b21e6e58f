//! Identifies each handler call by its input, which gives its random decisions a stable key.
//!
//! A running count of handlers wouldn't work. Removing one fault would renumber all later handlers,
//! and so change their faults.

use crate::digest::Digest;
use crate::key::{Draw, FaultKey, FaultKind, mix};
use crate::name::Name;
use std::fmt::Debug;
use std::hash::Hash;

/// The input that a handler was called for.
pub(super) enum Cause<'a, T> {
    Boot,
    /// The `nth` message from the address `from` to this node.
    Message {
        from: u32,
        nth: u32,
    },
    Timer(&'a T),
    /// A request: the client's index (`None` unless it's one of the scenario's) and the number of
    /// its operation.
    Op(Option<u32>, u32),
    /// A client gave up. The fields are the same as in [`Cause::Op`].
    Cancel(Option<u32>, u32),
}

/// The kinds of [`Cause`] that a search distinguishes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CauseKind {
    Boot,
    Client,
    Timer,
    Other,
}

/// The bit of a message's number that marks a duplicate.
pub(super) const COPY: u32 = 1 << 31;

/// Identifies one handler call in a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct HandlerKey {
    /// The sender of a message, or else the node itself.
    a: u32,
    /// The receiver of a message, or else a hash of the input with the bit [`NAMED`].
    b: u32,
    /// The number of the message, operation, firing or boot.
    n: u64,
}

/// The bit of [`HandlerKey::b`] that says it isn't an address.
const NAMED: u32 = 1 << 31;

// These distinguish the kinds of input in a hash. Stored seeds depend on their values.
const BOOT_TAG: u64 = 1;
const OP_TAG: u64 = 2;
const CANCEL_TAG: u64 = 3;

impl<T: Hash + Debug> Cause<'_, T> {
    /// Returns the key of this input's handler at `node`. For a timer or a boot, the caller still
    /// has to set the count.
    pub(super) fn handler_key(&self, node: u32) -> HandlerKey {
        // The top 31 bits of a hash fit below the `NAMED` bit.
        let named = |hash: u64| NAMED | (hash >> 33) as u32;
        let for_client = |tag: u64, client: Option<u32>| {
            named(mix(tag << 32 | u64::from(client.unwrap_or(u32::MAX))))
        };

        let (a, b, n) = match self {
            Cause::Message { from, nth } => (*from, node, u64::from(*nth)),
            Cause::Boot => (node, named(mix(BOOT_TAG)), 0),
            Cause::Op(client, nth) => (node, for_client(OP_TAG, *client), u64::from(*nth)),
            Cause::Cancel(client, nth) => (node, for_client(CANCEL_TAG, *client), u64::from(*nth)),
            Cause::Timer(timer) => {
                let mut digest = Digest::default();
                timer.hash(&mut digest);
                (node, named(digest.value()), 0)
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

    /// Returns the key of a fault in this handler.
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
    pub(super) fn with_count(self, n: u64) -> Self {
        HandlerKey { n, ..self }
    }

    pub(super) fn input_id(self) -> u32 {
        self.b
    }

    /// Returns this handler's draw for one kind of decision.
    #[inline]
    pub(super) fn draw(self, kind: u8, seed: u64) -> Draw {
        Draw::new(seed, Draw::key(kind, self.a, self.b, self.n))
    }
}
