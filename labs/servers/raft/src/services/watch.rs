//! etcd's `Watch` service, which multiplexes a client's watches over one stream.
//!
//! One task on the node's thread serves the stream. If a client falls 4,096 responses or 16 MiB
//! behind, the node cuts its watch off. We then reopen the watch at the first change that the
//! client doesn't have, so a slow client takes a limited amount of memory and still misses nothing.
//! If that change has been compacted by then, the watch is canceled.

use super::super::api::{Event, Revision};
use super::super::convert::fragments;
use super::super::error::EtcdError;
use super::super::member::EtcdNode;
use super::super::pb::etcdserverpb::{self as pb, watch_server::Watch};
use super::super::pb::mvccpb;
use super::super::request::{Header, Op, Request, Ret, WatchSpec};
use super::{Answers as Stream, MAX_REQUEST, Responses, Service, respond};
use node::shell::{Answers, Asked, Shell, ShellError};
use prost::Message;
use std::collections::BTreeMap;
use std::future::{Future, poll_fn};
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Response, Status, Streaming};

const MAX_QUEUED_RESPONSES: usize = 16;
/// The maximum number of watches on one stream.
const MAX_WATCHES: usize = 10_000;
/// How often a watch with `progress_notify` is sent the current revision.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(60);
/// The ID in a response that's about no watch, or about all of them.
const NO_WATCH: i64 = -1;

#[tonic::async_trait]
impl Watch for Service {
    async fn watch(
        &self,
        request: tonic::Request<Streaming<pb::WatchRequest>>,
    ) -> Result<Response<Stream<pb::WatchResponse>>, Status> {
        self.require_leader(&request)?;
        self.wait_until_caught_up().await?;
        let needs_leader = request.metadata().contains_key("hasleader");

        let (sender, responses) = mpsc::channel(MAX_QUEUED_RESPONSES);
        let error_sender = sender.clone();
        self.bridge
            .watch_stream(request.into_inner(), sender)
            .await?;

        // End the stream with an error if the server stops, or loses a leader that the client
        // requires.
        let service = self.clone();
        tokio::spawn(async move {
            let err = tokio::select! {
                () = error_sender.closed() => return,
                () = service.closed() => EtcdError::Stopped,
                () = service.leaderless(), if needs_leader => EtcdError::NoLeader,
            };
            let _ = error_sender.send(Err(err.into())).await;
        });
        Ok(Response::new(Box::pin(ReceiverStream::new(responses))))
    }
}

struct OpenWatch {
    answers: Answers<EtcdNode>,
    /// `spec.from` advances as we send events, so that the watch can be reopened from there.
    spec: WatchSpec,
    /// The revision from which the client asked to watch.
    start: Revision,
    no_put: bool,
    no_delete: bool,
    /// Whether the client allows large responses to be split.
    fragment: bool,
    wants_progress: bool,
    /// Whether we've confirmed the watch to the client. Reopening it mustn't do that again.
    created: bool,
}

type Sender = Responses<pb::WatchResponse>;

struct WatchStream {
    shell: Shell<EtcdNode>,
    open: BTreeMap<i64, OpenWatch>,
    next_id: i64,
    /// A request that has to wait until we've confirmed the previous watch with a start revision.
    postponed: Option<pb::WatchCreateRequest>,
    responses: Sender,
}

/// The reason for a progress notification.
#[derive(Clone, Copy, PartialEq)]
enum Progress {
    /// The client asked for one. A single response covers all the watches.
    Requested,
    /// The interval has passed. Each watch with `wants_progress` gets its own response.
    Periodic,
}

/// The client is gone, or has been sent a fatal error.
struct StreamClosed;

/// Serves one client's stream until it closes.
pub async fn serve(
    shell: Shell<EtcdNode>,
    mut requests: Streaming<pb::WatchRequest>,
    responses: Sender,
) {
    let client = responses.clone();
    let mut stream = WatchStream {
        shell,
        open: BTreeMap::new(),
        next_id: 0,
        postponed: None,
        responses,
    };
    let mut progress = tokio::time::interval(PROGRESS_INTERVAL);
    // An interval's first tick is immediate.
    progress.tick().await;

    let mut requests_open = true;
    loop {
        // Requests have to be handled in order, so none can overtake a postponed one.
        let takes_requests = requests_open && stream.postponed.is_none();
        let result = tokio::select! {
            biased;
            () = client.closed() => return,
            request = requests.message(), if takes_requests => match request {
                Ok(Some(request)) => stream.handle_request(request).await,
                // The client has finished sending, but its watches stay open.
                Ok(None) => {
                    requests_open = false;
                    Ok(())
                }
                Err(_) => return,
            },
            (id, answer) = stream.next() => stream.handle_answer(id, answer).await,
            _ = progress.tick() => stream.send_progress(Progress::Periodic).await,
        };
        if result.is_err() || stream.create_postponed().await.is_err() {
            return;
        }
    }
}

impl WatchStream {
    /// Waits for the node's next response to any of the watches, and returns it with the watch's
    /// ID.
    async fn next(&mut self) -> (i64, Result<Option<Ret>, ShellError>) {
        poll_fn(|cx| {
            for (id, watch) in &mut self.open {
                let next = pin!(watch.answers.next());
                if let Poll::Ready(answer) = next.poll(cx) {
                    return Poll::Ready((*id, answer));
                }
            }
            Poll::Pending
        })
        .await
    }

    async fn handle_request(&mut self, request: pb::WatchRequest) -> Result<(), StreamClosed> {
        use pb::watch_request::RequestUnion;
        match request.request_union {
            Some(RequestUnion::CreateRequest(create)) => self.create(create).await,
            Some(RequestUnion::CancelRequest(cancel)) => self.cancel(cancel.watch_id).await,
            Some(RequestUnion::ProgressRequest(_)) => self.send_progress(Progress::Requested).await,
            None => Ok(()),
        }
    }

    async fn create_postponed(&mut self) -> Result<(), StreamClosed> {
        match self.postponed.take() {
            Some(create) => self.create(create).await,
            None => Ok(()),
        }
    }

    /// Opens a watch, or rejects or postpones the request.
    async fn create(&mut self, create: pb::WatchCreateRequest) -> Result<(), StreamClosed> {
        // A watch that starts in the past holds a batch of events from the moment we open it. If
        // we opened all of a client's watches before sending anything, those batches would add up.
        let is_opening = |watch: &OpenWatch| watch.start > 0 && !watch.created;
        if create.start_revision > 0 && self.open.values().any(is_opening) {
            self.postponed = Some(create);
            return Ok(());
        }

        let has_filter =
            |kind: pb::watch_create_request::FilterType| create.filters.contains(&i32::from(kind));
        let spec = WatchSpec::from(&create);
        if spec.keys.is_empty() {
            return self.reject_creation("mvcc: watcher range is empty").await;
        }
        if create.watch_id != 0 && self.open.contains_key(&create.watch_id) {
            return self
                .reject_creation("mvcc: duplicate watch ID provided on the WatchStream")
                .await;
        }
        if self.open.len() >= MAX_WATCHES {
            return self
                .reject_creation(&EtcdError::TooManyRequests.to_string())
                .await;
        }

        let id = match create.watch_id {
            0 => self.unused_id(),
            id => id,
        };
        let watch = OpenWatch {
            answers: self.subscribe(spec.clone()).await?,
            start: spec.from,
            spec,
            no_put: has_filter(pb::watch_create_request::FilterType::Noput),
            no_delete: has_filter(pb::watch_create_request::FilterType::Nodelete),
            fragment: create.fragment,
            wants_progress: create.progress_notify,
            created: false,
        };
        self.open.insert(id, watch);
        Ok(())
    }

    fn unused_id(&mut self) -> i64 {
        while self.open.contains_key(&self.next_id) {
            self.next_id += 1;
        }
        self.next_id += 1;
        self.next_id - 1
    }

    async fn subscribe(&self, spec: WatchSpec) -> Result<Answers<EtcdNode>, StreamClosed> {
        match self.shell.ask(Op::Watch(spec)) {
            Ok(Asked::Waits(answers)) => Ok(answers.sized_by(Ret::size_of_events)),
            _ => self.fail(EtcdError::Stopped).await,
        }
    }

    async fn cancel(&mut self, id: i64) -> Result<(), StreamClosed> {
        if self.open.remove(&id).is_none() {
            return Ok(());
        }
        let header = self.header().await?;
        self.send(pb::WatchResponse {
            header: Some(header.into()),
            watch_id: id,
            canceled: true,
            ..pb::WatchResponse::default()
        })
        .await
    }

    async fn reject_creation(&mut self, reason: &str) -> Result<(), StreamClosed> {
        let header = self.header().await?;
        self.send(pb::WatchResponse {
            header: Some(header.into()),
            watch_id: NO_WATCH,
            created: true,
            canceled: true,
            cancel_reason: reason.into(),
            ..pb::WatchResponse::default()
        })
        .await
    }

    async fn handle_answer(
        &mut self,
        id: i64,
        answer: Result<Option<Ret>, ShellError>,
    ) -> Result<(), StreamClosed> {
        match answer {
            Ok(Some(Ret::Watching(header))) => self.confirm_creation(id, header).await,
            Ok(Some(Ret::Events {
                header,
                events,
                resume,
            })) => {
                let next = resume.unwrap_or(header.revision + 1);
                self.send_events(id, header, &events, next).await?;
                match resume {
                    Some(_) => self.reopen(id).await,
                    None => Ok(()),
                }
            }
            Ok(Some(Ret::Compacted(header, revision))) => {
                self.open.remove(&id);
                self.send(pb::WatchResponse {
                    header: Some(header.into()),
                    watch_id: id,
                    canceled: true,
                    compact_revision: revision,
                    cancel_reason: EtcdError::Compacted.to_string(),
                    ..pb::WatchResponse::default()
                })
                .await
            }
            Err(ShellError::TooSlow) => self.reopen(id).await,
            _ => self.fail(EtcdError::Stopped).await,
        }
    }

    async fn confirm_creation(&mut self, id: i64, header: Header) -> Result<(), StreamClosed> {
        let Some(watch) = self.open.get_mut(&id) else {
            return Ok(());
        };
        if watch.spec.from <= 0 {
            // Pin down "now", in case the watch has to be reopened.
            watch.spec.from = header.revision + 1;
        }
        if std::mem::replace(&mut watch.created, true) {
            return Ok(());
        }

        self.send(pb::WatchResponse {
            header: Some(header.into()),
            watch_id: id,
            created: true,
            ..pb::WatchResponse::default()
        })
        .await
    }

    /// Sends the events that pass the watch's filters. `next` is the first revision that they don't
    /// cover.
    async fn send_events(
        &mut self,
        id: i64,
        header: Header,
        events: &[Event],
        next: Revision,
    ) -> Result<(), StreamClosed> {
        let Some(watch) = self.open.get_mut(&id) else {
            return Ok(());
        };
        watch.spec.from = watch.spec.from.max(next);

        let wanted = |event: &&Event| {
            if event.deleted {
                !watch.no_delete
            } else {
                !watch.no_put
            }
        };
        let events: Vec<mvccpb::Event> = events
            .iter()
            .filter(wanted)
            .cloned()
            .map(Into::into)
            .collect();
        if events.is_empty() {
            return Ok(());
        }

        let response = pb::WatchResponse {
            header: Some(header.into()),
            watch_id: id,
            events,
            ..pb::WatchResponse::default()
        };
        let parts = if watch.fragment && response.encoded_len() > MAX_REQUEST {
            fragments(response, MAX_REQUEST)
        } else {
            vec![response]
        };
        for part in parts {
            self.send(part).await?;
        }
        Ok(())
    }

    async fn reopen(&mut self, id: i64) -> Result<(), StreamClosed> {
        let Some(spec) = self.open.get(&id).map(|watch| watch.spec.clone()) else {
            return Ok(());
        };
        let answers = self.subscribe(spec).await?;
        if let Some(watch) = self.open.get_mut(&id) {
            watch.answers = answers;
        }
        Ok(())
    }

    /// Tells the client the revision up to which it has all its events.
    async fn send_progress(&mut self, reason: Progress) -> Result<(), StreamClosed> {
        if reason == Progress::Periodic && !self.open.values().any(|watch| watch.wants_progress) {
            return Ok(());
        }
        let header = self.flush_events().await?;

        // A client that reconnects resumes from the last revision that it received, so we must not
        // send one from before its watch starts.
        let has_started = |watch: &OpenWatch| watch.start <= header.revision;
        let ids: Vec<i64> = match reason {
            Progress::Periodic => self
                .open
                .iter()
                .filter(|(_, watch)| watch.wants_progress && has_started(watch))
                .map(|(id, _)| *id)
                .collect(),
            Progress::Requested if self.open.values().all(has_started) => vec![NO_WATCH],
            Progress::Requested => Vec::new(),
        };
        for watch_id in ids {
            self.send(pb::WatchResponse {
                header: Some(header.into()),
                watch_id,
                ..pb::WatchResponse::default()
            })
            .await?;
        }
        Ok(())
    }

    /// Sends the outstanding events, and returns a header with the revision that they reach.
    async fn flush_events(&mut self) -> Result<Header, StreamClosed> {
        // The node responds in order, so the events up to this header are queued when it arrives.
        let mut header = self.header().await?;
        loop {
            let next = tokio::select! {
                biased;
                next = self.next() => Some(next),
                () = std::future::ready(()) => None,
            };
            let Some((id, answer)) = next else { break };
            let is_behind = match &answer {
                Ok(Some(Ret::Events {
                    header: event_header,
                    resume,
                    ..
                })) => {
                    header.revision = header.revision.max(event_header.revision);
                    resume.is_some()
                }
                Err(err) => *err == ShellError::TooSlow,
                _ => false,
            };
            self.handle_answer(id, answer).await?;
            if is_behind {
                // The watch was reopened. After another round trip, what it missed is in its queue.
                self.header().await?;
            }
        }
        Ok(header)
    }

    /// Gets a current header from the node.
    async fn header(&self) -> Result<Header, StreamClosed> {
        let status = Op::Ask(Box::new(Request::Status));
        match self.shell.call(status).await {
            Ok(Ret::Answer(header, _)) => Ok(header),
            _ => self.fail(EtcdError::Stopped).await,
        }
    }

    async fn send(&self, response: pb::WatchResponse) -> Result<(), StreamClosed> {
        let is_queued = respond(&self.responses, response).await;
        is_queued.ok_or(StreamClosed)
    }

    async fn fail<T>(&self, err: EtcdError) -> Result<T, StreamClosed> {
        let _ = self.responses.send(Err(err.into())).await;
        Err(StreamClosed)
    }
}
