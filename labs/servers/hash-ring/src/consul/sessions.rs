//! Handles the requests under `/v1/session/`. The lab's catalog decides when a session ends. This
//! module gives sessions their UUIDs, and releases their keys afterward.

use super::answer::{Answer, SessionState};
use super::decode::NODE_CHECK;
use super::kv::Ended;
use super::node::Turn;
use super::refused::Refused;
use super::request::{Request, SessionSpec, Status};
use super::waits::Topic;
use hash_ring::SessionId;
use xxhash_rust::xxh3::xxh3_64_with_seed;

type Outcome = Result<Answer, Refused>;

/// A session ends after this many TTLs without a renewal. Consul does the same, because its TTL is
/// only a lower bound.
const TTL_MULTIPLIER: u32 = 2;

/// Formats a session's ID as the UUID that clients expect.
///
/// The second half is the ID, and the first half is its hash. `salt` changes whenever the server
/// starts empty, so a session that it has forgotten isn't mistaken for a new one.
pub fn uuid(salt: u64, id: SessionId) -> String {
    let hash = xxh3_64_with_seed(&id.0.to_le_bytes(), salt);
    format!(
        "{:08x}-{:04x}-{:04x}-{:04x}-{:012x}",
        hash >> 32,
        hash >> 16 & 0xffff,
        hash & 0xffff,
        id.0 >> 48,
        id.0 & 0xffff_ffff_ffff
    )
}

/// Reverses [`uuid`]. Returns `None` if `text` is malformed or was made with another salt.
pub fn parse_uuid(salt: u64, text: &str) -> Option<SessionId> {
    const HASH_LEN: usize = "xxxxxxxx-xxxx-xxxx-".len();
    let (_, suffix) = text.split_at_checked(HASH_LEN)?;
    let digits = suffix.replace('-', "");
    let id = SessionId(u64::from_str_radix(&digits, 16).ok()?);
    (uuid(salt, id) == text).then_some(id)
}

impl Turn<'_, '_> {
    /// Creates a session. All its checks have to exist, and none of them may be critical.
    pub fn session_create(&mut self, spec: &SessionSpec) -> Outcome {
        if self.node.sessions.len() >= self.cx.cfg().max_entries {
            return Err(Refused::failed("too many sessions: destroy some first"));
        }
        if !(spec.node.is_empty() || self.is_this_node(&spec.node)) {
            return Err(Refused::failed("Missing node registration"));
        }

        // The node's built-in check always passes.
        let ids = spec.checks.all().filter(|id| *id != NODE_CHECK);
        let mut checks = Vec::new();
        for id in ids {
            let check = self
                .node
                .checks
                .get(id)
                .ok_or_else(|| Refused::failed(format!("Missing check '{id}' registration")))?;
            if check.status == Status::Critical {
                return Err(Refused::failed(format!(
                    "Check '{id}' is in critical state"
                )));
            }
            checks.push(check.member.clone());
        }

        let catalog_spec = hash_ring::SessionSpec {
            ttl: spec.ttl.map(|ttl| ttl * TTL_MULTIPLIER),
            checks,
            name: spec.name.clone(),
        };
        match self.call_catalog(hash_ring::Request::CreateSession(catalog_spec)) {
            Some(hash_ring::Reply::Session(info)) => {
                let session = (spec.clone(), info.created.0);
                self.node.sessions.insert(info.id, session);
                self.save(&[], &[info.id]);
                self.sessions_changed();
                Ok(Answer::SessionCreated(uuid(self.node.salt, info.id)))
            }
            _ => Err(Refused::failed("the catalog did not create the session")),
        }
    }

    pub fn session_renew(&mut self, text: &str) -> Outcome {
        let unknown = || Refused::unknown(format!("Session id '{text}' not found"));
        let id = parse_uuid(self.node.salt, text).ok_or_else(unknown)?;
        match self.call_catalog(hash_ring::Request::RenewSession(id)) {
            Some(hash_ring::Reply::Session(_)) => {
                let state = self.session_state(id).ok_or_else(unknown)?;
                Ok(Answer::Sessions(vec![state]))
            }
            _ => Err(unknown()),
        }
    }

    /// Ends a session. This succeeds even if the session doesn't exist.
    pub fn session_destroy(&mut self, text: &str) -> Outcome {
        if let Some(id) = parse_uuid(self.node.salt, text) {
            self.call_catalog(hash_ring::Request::DestroySession(id));
        }
        Ok(Answer::Yes(true))
    }

    fn session_state(&self, id: SessionId) -> Option<SessionState> {
        let (spec, created) = self.node.sessions.get(&id)?;
        Some(SessionState {
            id: uuid(self.node.salt, id),
            spec: spec.clone(),
            created: *created,
        })
    }

    /// Handles `SessionInfo`, `NodeSessions` and `SessionList`.
    pub fn session_read(&self, request: &Request) -> Answer {
        let ids = match request {
            Request::SessionInfo(text, _) => parse_uuid(self.node.salt, text).into_iter().collect(),
            Request::NodeSessions(node, _) if !self.is_this_node(node) => Vec::new(),
            _ => self.node.sessions.keys().copied().collect(),
        };
        let states = ids.into_iter().filter_map(|id| self.session_state(id));
        Answer::Sessions(states.collect())
    }

    fn sessions_changed(&mut self) {
        self.node.sessions_index = self.node.catalog.last_index().0;
        self.wake(&Topic::Sessions);
    }

    /// Releases or deletes the keys of the sessions that the catalog has ended, and wakes the
    /// affected queries.
    pub fn sessions_ended(&mut self, ids: &[SessionId]) {
        let mut changed_keys = Vec::new();
        for id in ids {
            let Some((spec, _)) = self.node.sessions.remove(id) else {
                continue;
            };
            let session = uuid(self.node.salt, *id);
            let index = self.next_index();
            let keys = self.node.kv.session_ended(Ended {
                index,
                now: self.cx.now(),
                session: &session,
                behavior: spec.behavior,
                delay: spec.lock_delay,
            });

            if !keys.is_empty() {
                self.count_change();
            }
            changed_keys.extend(keys);
        }

        self.save(&changed_keys, ids);
        for key in &changed_keys {
            self.wake_key(key);
        }
        self.sessions_changed();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_uuid_only_parses_with_its_own_salt() {
        for id in [0, 1, 0xffff_ffff_ffff, 1 << 48, u64::MAX] {
            for salt in [0, 7, u64::MAX] {
                let text = uuid(salt, SessionId(id));
                assert_eq!(text.len(), 36);
                assert_eq!(parse_uuid(salt, &text), Some(SessionId(id)));
                assert_eq!(parse_uuid(!salt, &text), None);
            }
        }
    }

    #[test]
    fn invalid_uuids_are_rejected() {
        let non_ascii = "0".repeat(18) + "é" + &"0".repeat(16);
        for text in [
            "",
            "nobody",
            "00000000-0000-0000-0000-000000000000",
            &non_ascii,
        ] {
            assert_eq!(parse_uuid(0, text), None, "{text}");
        }
    }
}
