//! What this server does not do: an answer in a sentence, instead of silence.

use std::convert::Infallible;
use std::task::{Context, Poll};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Service, http};

/// Answers every call that no service has.
#[derive(Clone, Copy, Debug)]
pub struct Refused;

impl Refused {
    /// What is said of a method.
    fn message(path: &str) -> String {
        let method = path.trim_start_matches('/');
        let (service, name) = method.rsplit_once('/').unwrap_or((method, ""));
        let reason = match (service.rsplit('.').next().unwrap_or_default(), name) {
            ("Auth", _) => "it has no users and no passwords",
            (_, "Downgrade") => "it has one version only",
            (_, "Hash") => "ask for HashKV",
            _ => "it serves a part of etcd's v3 API",
        };
        format!("raft-server does not do {method}: {reason}")
    }
}

impl<B> Service<http::Request<B>> for Refused {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = std::future::Ready<Result<http::Response<Body>, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<B>) -> Self::Future {
        let message = Self::message(request.uri().path());
        std::future::ready(Ok(Status::unimplemented(message).into_http()))
    }
}
