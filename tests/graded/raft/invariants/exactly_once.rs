use dist_raft::{Kv, KvOp, KvRet};
use node::{Addr, OpId};
use sim::internal::Map;
use sim::{Checker, Event, Step, Violation};
use std::collections::BTreeMap;

const NAME: &str = "G-I9 ExactlyOnce";

/// **G-I9 ExactlyOnce**, as defined in `invariants.md`. Checks that no text appears twice in a
/// value, that every copy of a write gets the same response, and that a client's last sequence
/// number only decreases in a restart.
///
/// The texts that clients append are all different, and end with a space.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct ExactlyOnce {
    asked: Map<OpId, (u64, u64)>,
    told: Map<(u64, u64), Option<String>>,
    /// Each client's last sequence number, as last seen on each running server.
    last: Map<Addr, BTreeMap<u64, u64>>,
}

impl Checker<Kv> for ExactlyOnce {
    fn after(&mut self, step: &Step<'_, Kv>) -> Result<(), Violation> {
        match step.event {
            Event::Op { id, op: KvOp::Write(write) } => {
                self.asked.insert(id, (write.client.0, write.seq));
            }
            Event::Ret { id, ret, .. } => return self.answered(step, id, ret),
            Event::Sent { .. } | Event::Network | Event::Clock => return Ok(()),
            Event::Crash | Event::Boot => {
                self.last.remove(&step.node);
            }
            _ => {}
        }
        let Some(view) = step.stepped() else {
            return Ok(());
        };
        for (key, value) in &view.store {
            let mut seen: Vec<&str> = value.split_whitespace().collect();
            seen.sort_unstable();
            if let Some(twice) = seen.windows(2).find(|two| two[0] == two[1]) {
                let message = format!(
                    "{} applied the write of {:?} twice: {key} is {value:?}",
                    step.node, twice[0]
                );
                return Err(Violation::new(NAME, message).at([step.node]));
            }
        }
        self.remembers(step.node, &view.sessions)
    }
}

impl ExactlyOnce {
    /// Checks that no client's sequence number decreased, which would make an old write look new.
    /// [`super::Content`] catches a client that was forgotten completely, because it knows what an
    /// image must contain.
    fn remembers(&mut self, addr: Addr, now: &BTreeMap<u64, u64>) -> Result<(), Violation> {
        if self.last.get(&addr) == Some(now) {
            return Ok(());
        }
        let before = self.last.insert(addr, now.clone()).unwrap_or_default();
        let mut both =
            before.iter().filter_map(|(client, was)| Some((client, was, now.get(client)?)));
        let Some((client, was, is)) = both.find(|(_, was, is)| is < was) else {
            return Ok(());
        };
        let message = format!(
            "{addr} had applied write {was} of client {client}, but now the client's last \
                 write is {is}"
        );
        Err(Violation::new(NAME, message).at([addr]))
    }

    fn answered(&mut self, step: &Step<'_, Kv>, id: OpId, ret: &KvRet) -> Result<(), Violation> {
        let (Some(write), KvRet::Done(before)) = (self.asked.remove(&id), ret) else {
            return Ok(());
        };
        let first = self.told.entry(write).or_insert_with(|| before.clone());
        if first == before {
            return Ok(());
        }
        let ((client, seq), addr) = (write, step.node);
        let message = format!(
            "write {seq} of client {client} was answered twice: first with the previous value \
             {first:?}, then by {addr} with {before:?}"
        );
        Err(Violation::new(NAME, message).at([addr]))
    }
}
