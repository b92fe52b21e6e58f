//! Handles the requests under `/v1/kv/`. The store itself is in `kv.rs`, and this module connects
//! it to sessions, change indexes and blocking queries.

use super::answer::Answer;
use super::kv::{KvRange, Put};
use super::node::Turn;
use super::refused::Refused;
use super::request::{KvRead, KvWhen, Request};
use super::sessions;
use super::waits::Topic;

/// Returns the topic that a blocking read of `key` waits on.
pub fn topic(key: &str, read: &KvRead) -> Topic {
    Topic::Kv(match read {
        KvRead::Entry | KvRead::Raw => KvRange::Key(key.into()),
        KvRead::Recurse | KvRead::Keys(_) => KvRange::Prefix(key.into()),
    })
}

impl Turn<'_, '_> {
    pub fn kv_read(&self, key: &str, read: &KvRead) -> Answer {
        let kv = &self.node.kv;
        let found = match read {
            KvRead::Entry => kv
                .get(key)
                .map(|entry| Answer::Entries(vec![entry.clone()])),
            KvRead::Raw => kv.get(key).map(|entry| Answer::Raw(entry.clone())),
            KvRead::Recurse => {
                let entries: Vec<_> = kv.under(key).cloned().collect();
                (!entries.is_empty()).then_some(Answer::Entries(entries))
            }
            KvRead::Keys(separator) => {
                let keys = kv.keys(key, separator);
                // The root always exists.
                (!keys.is_empty() || key.is_empty()).then_some(Answer::Keys(keys))
            }
        };
        found.unwrap_or(Answer::NoKey)
    }

    /// Handles a `KvPut` or a `KvDelete`. The response is false if the request's condition wasn't
    /// met, or if it tried to acquire a key too soon after the last holder's session ended.
    pub fn kv_write(&mut self, request: &Request) -> Result<Answer, Refused> {
        let index = self.next_index();
        let applied = match request {
            Request::KvPut {
                key,
                value,
                flags,
                when,
            } => {
                let now = self.cx.now();
                if matches!(when, KvWhen::Acquire(_)) && self.node.kv.delayed(now, key) {
                    return Ok(Answer::Yes(false));
                }
                self.check_acquiring_session(when)?;

                let put = Put {
                    index,
                    now,
                    key,
                    value,
                    flags: *flags,
                    when,
                    limits: &self.cx.cfg().kv,
                };
                let applied = self.node.kv.put(put)?;
                self.wake_if_changed(key, index);
                applied
            }
            Request::KvDelete {
                key, recurse: true, ..
            } => {
                let keys = self.node.kv.delete_under(index, key);
                if !keys.is_empty() {
                    self.count_change();
                    self.save(&keys, &[]);
                }
                for key in &keys {
                    self.wake_key(key);
                }
                true
            }
            Request::KvDelete { key, cas, .. } => {
                let applied = self.node.kv.delete(index, key, *cas);
                self.wake_if_changed(key, index);
                applied
            }
            _ => false,
        };
        Ok(Answer::Yes(applied))
    }

    /// Fails if `when` acquires the key for a session that doesn't exist.
    fn check_acquiring_session(&self, when: &KvWhen) -> Result<(), Refused> {
        let KvWhen::Acquire(session) = when else {
            return Ok(());
        };
        if session.is_empty() {
            return Err(Refused::failed("missing session"));
        }

        let id = sessions::parse_uuid(self.node.salt, session);
        if id.is_some_and(|id| self.node.sessions.contains_key(&id)) {
            Ok(())
        } else {
            Err(Refused::failed(format!("invalid session {session:?}")))
        }
    }

    /// If the write at `index` really changed `key`, uses up that index, saves the key and wakes
    /// its queries.
    fn wake_if_changed(&mut self, key: &str, index: u64) {
        if self.node.kv.changed(&KvRange::Key(key.into())) == index {
            self.count_change();
            self.save(&[key.into()], &[]);
            self.wake_key(key);
        }
    }

    /// Wakes the queries that are waiting on `key` or on any prefix of it.
    pub fn wake_key(&mut self, key: &str) {
        self.wake(&Topic::Kv(KvRange::Key(key.into())));
        let ends = key
            .char_indices()
            .map(|(offset, _)| offset)
            .chain([key.len()]);
        for end in ends {
            self.wake(&Topic::Kv(KvRange::Prefix(key[..end].into())));
        }
    }
}
