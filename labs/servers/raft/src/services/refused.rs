//! Responds to the gRPC methods that we don't support, with a message that says why.

use std::convert::Infallible;
use std::task::{Context, Poll};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Service, http};

/// The fallback service, which fails every call with `UNIMPLEMENTED`.
#[derive(Clone, Copy, Debug)]
pub struct Refused;

impl Refused {
    /// Returns the error message for a path such as `/etcdserverpb.Auth/UserAdd`.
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
