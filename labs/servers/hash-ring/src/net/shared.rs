//! Lets identical blocking queries share one response.
//!
//! A change can wake thousands of queries for the same list. The first of them to run builds the
//! response, and the others send the same bytes.

use bytes::Bytes;
use http_body_util::Full;
use hyper::{Response, Uri};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use tokio::sync::OnceCell;

/// A query's path and parameters, except for its timeout. The parameters include the index, which
/// never goes down, so queries with the same key are woken by the same change.
type Key = (String, Vec<(String, String)>);
type Slot = Rc<OnceCell<Response<Full<Bytes>>>>;

/// An empty slot for each group of identical queries that are waiting.
#[derive(Default)]
pub(super) struct SharedResponses(RefCell<BTreeMap<Key, Slot>>);

impl SharedResponses {
    /// Adds a query that has started to wait to its group.
    pub fn join(&self, uri: &Uri) -> Share<'_> {
        let parameters = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes())
            .into_owned()
            .filter(|(name, _)| name != "wait");
        let key: Key = (uri.path().to_string(), parameters.collect());

        // A hash can return to an earlier value, so two queries with the same one may be waiting
        // for different changes.
        let slot = if key.1.iter().any(|(name, _)| name == "hash") {
            Slot::default()
        } else {
            Rc::clone(self.0.borrow_mut().entry(key.clone()).or_default())
        };
        Share {
            groups: self,
            key,
            slot,
        }
    }
}

/// One query's membership in its group.
pub(super) struct Share<'s> {
    groups: &'s SharedResponses,
    key: Key,
    slot: Slot,
}

impl Share<'_> {
    /// Returns the group's response, and calls `build` if no other member has done so yet.
    pub async fn response(
        self,
        build: impl AsyncFnOnce() -> Response<Full<Bytes>>,
    ) -> Response<Full<Bytes>> {
        self.slot.get_or_init(|| build()).await.clone()
    }
}

impl Drop for Share<'_> {
    fn drop(&mut self) {
        let mut groups = self.groups.0.borrow_mut();
        let is_listed = groups
            .get(&self.key)
            .is_some_and(|slot| Rc::ptr_eq(slot, &self.slot));
        // The map holds the other reference.
        let is_last = Rc::strong_count(&self.slot) == 2;
        // A query that arrives after the response was built mustn't get it, as it could be stale.
        if is_listed && (is_last || self.slot.get().is_some()) {
            groups.remove(&self.key);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::StatusCode;

    /// Returns true if the second of two waiting queries for `target` gets the first's response.
    async fn is_shared(target: &'static str) -> bool {
        let groups = SharedResponses::default();
        let uri = Uri::from_static(target);
        let first = groups.join(&uri);
        let second = groups.join(&uri);

        first
            .response(async || {
                let mut response = Response::default();
                *response.status_mut() = StatusCode::NOT_FOUND;
                response
            })
            .await;
        let response = second.response(async || Response::default()).await;
        response.status() == StatusCode::NOT_FOUND
    }

    #[tokio::test]
    async fn queries_share_a_response_unless_they_wait_on_a_hash() {
        assert!(is_shared("/v1/health/service/web?index=7").await);
        assert!(!is_shared("/v1/agent/service/web-1?hash=3f2a").await);
    }
}
