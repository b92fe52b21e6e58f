//! Reads the start of a body, to find out whether it's small enough to keep for a retry.

use super::SMALL;
use bytes::{Bytes, BytesMut};
use http_body_util::BodyExt;
use hyper::body::{Body, Frame, Incoming, SizeHint};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;
use tokio::time::timeout;

/// The result of [`read`].
pub(super) enum ReadAhead {
    /// The complete body, which has at most [`SMALL`] bytes.
    Complete(Bytes),
    /// The body is larger, or it may be a stream that never ends.
    Streaming(Streaming),
    /// Reading failed partway, for example because the sender disconnected.
    Broken,
    /// The body announced a small length, but didn't arrive in time.
    TimedOut,
}

/// Buffers `body` if it's small. A body that announces a small length has `small_body_timeout` to
/// arrive. One without a length only gets `hold`, and is then passed on as a stream.
pub(super) async fn read(
    mut body: Incoming,
    small_body_timeout: Duration,
    hold: Duration,
) -> ReadAhead {
    let time_limit = match body.size_hint().upper() {
        Some(0) => return ReadAhead::Complete(Bytes::new()),
        Some(length) if length <= SMALL as u64 => small_body_timeout,
        None if !hold.is_zero() => hold,
        _ => return ReadAhead::Streaming(Streaming::new(Bytes::new(), body)),
    };
    let has_length = body.size_hint().upper().is_some();

    let mut prefix = BytesMut::new();
    // Resolves to true if the body ended before it outgrew `SMALL`.
    let read_to_end = async {
        while prefix.len() <= SMALL {
            match body.frame().await.transpose()? {
                // We don't pass trailers on.
                Some(frame) => prefix.extend_from_slice(&frame.into_data().unwrap_or_default()),
                None => return Ok(true),
            }
        }
        hyper::Result::Ok(false)
    };

    match timeout(time_limit, read_to_end).await {
        Ok(Ok(true)) => ReadAhead::Complete(prefix.freeze()),
        Ok(Err(_)) => ReadAhead::Broken,
        Err(_) if has_length => ReadAhead::TimedOut,
        Ok(Ok(false)) | Err(_) => ReadAhead::Streaming(Streaming::new(prefix.freeze(), body)),
    }
}

/// A body to be streamed: the `prefix` that we've already read, followed by the `rest`. There's
/// only a prefix if the length is unknown, so the size hint can ignore it.
pub(super) struct Streaming {
    prefix: Bytes,
    rest: Incoming,
}

impl Streaming {
    fn new(prefix: Bytes, rest: Incoming) -> Streaming {
        Streaming { prefix, rest }
    }
}

impl Body for Streaming {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        if self.prefix.is_empty() {
            return Pin::new(&mut self.rest).poll_frame(cx);
        }
        Poll::Ready(Some(Ok(Frame::data(std::mem::take(&mut self.prefix)))))
    }

    fn is_end_stream(&self) -> bool {
        self.prefix.is_empty() && self.rest.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.rest.size_hint()
    }
}
