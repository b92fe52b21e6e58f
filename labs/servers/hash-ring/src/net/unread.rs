//! Limits the memory that's taken up by large responses that clients haven't read yet.

use bytes::Bytes;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

/// Bodies up to this size don't count, so slow clients can't get in the way of heartbeats and other
/// small requests.
pub(super) const MAX_UNCOUNTED_BYTES: usize = 64 << 10;

/// Counts the bytes of the large responses that are still in memory.
pub(super) struct UnreadLimit {
    bytes: Arc<AtomicUsize>,
    max_bytes: usize,
}

impl UnreadLimit {
    pub fn new(max_bytes: usize) -> UnreadLimit {
        let bytes = Arc::default();
        UnreadLimit { bytes, max_bytes }
    }

    /// Counts `body` until it has been written or its connection has closed. Returns `None` if the
    /// limit has been reached already. A body that's larger than the limit can still be sent.
    pub fn admit(&self, body: Vec<u8>) -> Option<Bytes> {
        if body.len() <= MAX_UNCOUNTED_BYTES {
            return Some(body.into());
        }
        if self.bytes.load(Relaxed) >= self.max_bytes {
            return None;
        }

        self.bytes.fetch_add(body.len(), Relaxed);
        let bytes = Arc::clone(&self.bytes);
        Some(Bytes::from_owner(CountedBody { body, bytes }))
    }
}

/// A body that subtracts its size from the shared count when hyper drops it.
struct CountedBody {
    body: Vec<u8>,
    bytes: Arc<AtomicUsize>,
}

impl AsRef<[u8]> for CountedBody {
    fn as_ref(&self) -> &[u8] {
        &self.body
    }
}

impl Drop for CountedBody {
    fn drop(&mut self) {
        self.bytes.fetch_sub(self.body.len(), Relaxed);
    }
}
