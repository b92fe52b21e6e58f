//! Detects when a streamed request body stalls, and whether the client or the backend is at fault.
//!
//! A large body can take arbitrarily long, so a fixed timeout won't do. Instead, [`Upload`] records
//! each chunk in a [`Progress`], and the timeout restarts from there.

use hyper::body::{Body, Frame, SizeHint};
use std::cell::Cell;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// The progress of a request on its way to a backend. Clones share the same state.
#[derive(Clone, Debug)]
pub(super) struct Progress(Rc<Cell<State>>);

#[derive(Clone, Copy, Debug)]
struct State {
    last_progress: Instant,
    /// True if the last poll of the client's body had nothing to send.
    waits_for_client: bool,
}

impl Progress {
    pub fn new() -> Progress {
        let last_progress = Instant::now();
        Progress(Rc::new(Cell::new(State {
            last_progress,
            waits_for_client: false,
        })))
    }

    fn record_progress(&self) {
        self.0.set(State {
            last_progress: Instant::now(),
            waits_for_client: false,
        });
    }

    fn record_wait_for_client(&self) {
        self.0.set(State {
            waits_for_client: true,
            ..self.0.get()
        });
    }

    /// Returns true if the upload is held up by the client, rather than by the backend.
    pub fn waits_for_client(&self) -> bool {
        self.0.get().waits_for_client
    }

    /// Runs `work`, or returns `None` once the request has made no progress for `stall_timeout`.
    pub async fn run_unless_stalled<T>(
        &self,
        stall_timeout: Duration,
        work: impl Future<Output = T>,
    ) -> Option<T> {
        self.record_progress();
        let mut work = pin!(work);
        loop {
            let last_progress = self.0.get().last_progress;
            match timeout_at(last_progress + stall_timeout, work.as_mut()).await {
                Ok(output) => return Some(output),
                Err(_) if self.0.get().last_progress == last_progress => return None,
                Err(_) => {}
            }
        }
    }
}

/// A body that reports each poll to a [`Progress`].
pub(super) struct Upload<B> {
    body: B,
    progress: Progress,
}

impl<B> Upload<B> {
    pub fn new(body: B, progress: &Progress) -> Upload<B> {
        let progress = progress.clone();
        Upload { body, progress }
    }
}

impl<B: Body + Unpin> Body for Upload<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let frame = Pin::new(&mut self.body).poll_frame(cx);
        if frame.is_pending() {
            self.progress.record_wait_for_client();
        } else {
            self.progress.record_progress();
        }
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bytes::Bytes;
    use http_body_util::{BodyExt, Full};
    use std::convert::Infallible;
    use std::future::pending;
    use tokio::time::sleep;

    const STALL_TIMEOUT: Duration = Duration::from_secs(30);

    /// The body of a client that never sends anything.
    struct Silent;

    impl Body for Silent {
        type Data = Bytes;
        type Error = Infallible;
        fn poll_frame(
            self: Pin<&mut Self>,
            _cx: &mut Context<'_>,
        ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
            Poll::Pending
        }
    }

    /// Sends a chunk after each of the `pauses` (in seconds) to a backend that never responds, and
    /// returns how long it takes until we give up.
    async fn seconds_until_stall(pauses: &[u64]) -> u64 {
        let start = Instant::now();
        let progress = Progress::new();
        let work = async {
            for pause in pauses {
                sleep(Duration::from_secs(*pause)).await;
                let piece = Full::new(Bytes::from_static(b"piece"));
                let body = Upload::new(piece, &progress).collect().await;
                assert_eq!(body.map(|body| body.to_bytes()), Ok("piece".into()));
            }
            pending().await
        };
        let result: Option<Infallible> = progress.run_unless_stalled(STALL_TIMEOUT, work).await;
        assert!(result.is_none() && !progress.waits_for_client());
        start.elapsed().as_secs()
    }

    #[tokio::test(start_paused = true)]
    async fn each_chunk_restarts_the_stall_timeout() {
        assert_eq!(seconds_until_stall(&[]).await, 30);
        assert_eq!(seconds_until_stall(&[20, 20, 20]).await, 90);
        assert_eq!(seconds_until_stall(&[20, 31]).await, 50);
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_client_is_blamed_for_the_stall() {
        let progress = Progress::new();
        let silent = Upload::new(Silent, &progress).collect();
        assert!(
            progress
                .run_unless_stalled(STALL_TIMEOUT, silent)
                .await
                .is_none()
        );
        assert!(progress.waits_for_client());
    }
}
