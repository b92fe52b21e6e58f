//! Carries requests from the gRPC services, whose futures have to be `Send`, to the node, which
//! stays on one thread.
//!
//! The queue between them is bounded. If it has too many jobs, a service waits, and so does its
//! client. If too many bytes are pending, the request is rejected. The node's side takes all the
//! queued jobs at once, so that many clients' requests can share a log entry.

use super::error::EtcdError;
use super::member::EtcdNode;
use super::pb::etcdserverpb as pb;
use super::request::{Answer, Header, Op, Request, Ret, WatchSpec};
use super::services::watch;
use node::shell::{Answers, Asked, Shell, ShellError};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tonic::Status;

/// The capacity of the queue.
const MAX_JOBS: usize = 1024;
/// The limit on unanswered requests: as many bytes as the node admits, and as many again waiting
/// for it. The node's own limit isn't enough, because it forgets a write after a timeout, while the
/// copies that it forwarded may still be stuck behind its disk, along with that timeout.
const MAX_PENDING_BYTES: usize = 256 << 20;
/// We stop starting jobs while this many of the node's effects are waiting for the disk.
const MAX_QUEUED_EFFECTS: usize = 16_384;

/// The result of a client's request.
pub type Outcome = Result<(Header, Answer), EtcdError>;

/// A request that has been submitted to the node.
pub struct Pending(oneshot::Receiver<Outcome>);

impl Pending {
    /// Waits for the node's response.
    pub async fn outcome(self) -> Outcome {
        self.0.await.unwrap_or(Err(EtcdError::Stopped))
    }
}

enum Job {
    /// A request, with its share of the byte budget.
    Ask(Box<Request>, oneshot::Sender<Outcome>, OwnedSemaphorePermit),
    Watch(WatchSpec, mpsc::Sender<Ret>),
    WatchStream(
        tonic::Streaming<pb::WatchRequest>,
        mpsc::Sender<Result<pb::WatchResponse, Status>>,
    ),
}

/// The services' handle to the node.
#[derive(Clone)]
pub struct Bridge {
    jobs: mpsc::Sender<Job>,
    /// What's left of [`MAX_PENDING_BYTES`].
    byte_budget: Arc<Semaphore>,
}

/// The receiving end of a [`Bridge`], which has to run on the node's thread.
pub struct Jobs {
    jobs: mpsc::Receiver<Job>,
}

/// Creates both ends of a bridge.
pub fn bridge() -> (Bridge, Jobs) {
    let (sender, jobs) = mpsc::channel(MAX_JOBS);
    let byte_budget = Arc::new(Semaphore::new(MAX_PENDING_BYTES));
    (
        Bridge {
            jobs: sender,
            byte_budget,
        },
        Jobs { jobs },
    )
}

impl Bridge {
    /// Submits a request and waits for the response.
    pub async fn ask(&self, request: Request) -> Outcome {
        self.start(request).await.outcome().await
    }

    /// Submits a request without waiting for the response.
    pub async fn start(&self, request: Request) -> Pending {
        let (sender, receiver) = oneshot::channel();
        let bytes = u32::try_from(request.size()).unwrap_or(u32::MAX);
        if let Ok(permit) = Arc::clone(&self.byte_budget).try_acquire_many_owned(bytes) {
            // If the node has stopped, this drops `sender`, which tells the caller.
            let _ = self
                .jobs
                .send(Job::Ask(Box::new(request), sender, permit))
                .await;
        } else {
            let _ = sender.send(Err(EtcdError::TooManyRequests));
        }
        Pending(receiver)
    }

    /// Starts a watch. The channel closes when the watch ends, and dropping it cancels the watch.
    pub async fn watch(&self, spec: WatchSpec) -> Result<mpsc::Receiver<Ret>, EtcdError> {
        // Any further responses wait in the shell, which limits their size.
        let (sender, receiver) = mpsc::channel(1);
        let job = Job::Watch(spec, sender);
        self.jobs.send(job).await.map_err(|_| EtcdError::Stopped)?;
        Ok(receiver)
    }

    /// Has the node's thread serve a client's `Watch` stream.
    pub async fn watch_stream(
        &self,
        requests: tonic::Streaming<pb::WatchRequest>,
        responses: mpsc::Sender<Result<pb::WatchResponse, Status>>,
    ) -> Result<(), EtcdError> {
        let job = Job::WatchStream(requests, responses);
        self.jobs.send(job).await.map_err(|_| EtcdError::Stopped)
    }
}

impl Jobs {
    /// Starts the jobs as they arrive, until every [`Bridge`] has been dropped.
    pub async fn run(mut self, shell: Shell<EtcdNode>) {
        let mut batch = Vec::new();
        while self.jobs.recv_many(&mut batch, MAX_JOBS).await > 0 {
            shell.room(MAX_QUEUED_EFFECTS).await;
            for job in batch.drain(..) {
                start_job(&shell, job);
            }
        }
    }
}

fn start_job(shell: &Shell<EtcdNode>, job: Job) {
    match job {
        Job::Ask(request, sender, permit) => match shell.ask(Op::Ask(request)) {
            Ok(Asked::Answered(ret)) => {
                let _ = sender.send(to_outcome(Ok(Some(ret))));
            }
            Ok(Asked::Waits(mut answers)) => {
                tokio::task::spawn_local(async move {
                    let answer = answers.next().await;
                    drop(permit);
                    let _ = sender.send(to_outcome(answer));
                });
            }
            Err(err) => {
                let _ = sender.send(to_outcome(Err(err)));
            }
        },
        Job::Watch(spec, sender) => {
            if let Ok(Asked::Waits(answers)) = shell.ask(Op::Watch(spec)) {
                tokio::task::spawn_local(forward_watch(
                    answers.sized_by(Ret::size_of_events),
                    sender,
                ));
            }
        }
        Job::WatchStream(requests, responses) => {
            let shell = shell.clone();
            tokio::task::spawn_local(watch::serve(shell, requests, responses));
        }
    }
}

async fn forward_watch(mut answers: Answers<EtcdNode>, sender: mpsc::Sender<Ret>) {
    loop {
        tokio::select! {
            biased;
            () = sender.closed() => return,
            answer = answers.next() => match answer {
                Ok(Some(ret)) => {
                    if sender.send(ret).await.is_err() {
                        return;
                    }
                }
                _ => return,
            },
        }
    }
}

fn to_outcome(answer: Result<Option<Ret>, ShellError>) -> Outcome {
    match answer {
        Ok(Some(Ret::Answer(header, answer))) => Ok((header, *answer)),
        Ok(Some(Ret::Failed(_, err))) => Err(err),
        // A request has no other kind of response, so the node must have stopped.
        _ => Err(EtcdError::Stopped),
    }
}
