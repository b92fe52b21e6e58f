//! Lets gRPC and plain HTTP share the client port.

use super::super::services::pages::Pages;
use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};
use tonic::body::Body;
use tonic::codegen::http::{Request, Response, Version, header::CONTENT_TYPE};
use tonic::codegen::{BoxFuture, Service};
use tonic::service::Routes;

/// Sends a request to the gRPC services if it's HTTP/2 with gRPC's content type, and otherwise to
/// the read-only [`Pages`].
///
/// Checking both protects the keys from web pages. A page can make a browser send almost anything
/// to this port, but not with that combination.
#[derive(Clone)]
pub(super) struct Dispatcher {
    grpc: Routes,
    pages: Pages,
}

impl Dispatcher {
    pub fn new(grpc: Routes, pages: Pages) -> Self {
        Dispatcher { grpc, pages }
    }

    /// Wraps the dispatcher in the type that tonic's server accepts.
    pub fn into_routes(self) -> Routes {
        let router = Routes::default().into_axum_router();
        Routes::from(router.fallback_service(self))
    }
}

impl<B> Service<Request<B>> for Dispatcher
where
    Routes: Service<Request<B>, Response = Response<Body>, Error = Infallible>,
    <Routes as Service<Request<B>>>::Future: Unpin,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = ResponseFuture<<Routes as Service<Request<B>>>::Future>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.grpc.poll_ready(cx)
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let content_type = request.headers().get(CONTENT_TYPE);
        let is_grpc = content_type
            .is_some_and(|content_type| content_type.as_bytes().starts_with(b"application/grpc"));
        if is_grpc && request.version() == Version::HTTP_2 {
            return ResponseFuture::Grpc(self.grpc.call(request));
        }

        let (head, _) = request.into_parts();
        let pages = self.pages.clone();
        ResponseFuture::Page(Box::pin(async move { Ok(pages.answer(&head).await) }))
    }
}

/// The pending response from whichever side got the request.
pub(super) enum ResponseFuture<F> {
    Grpc(F),
    Page(BoxFuture<Response<Body>, Infallible>),
}

impl<F> Future for ResponseFuture<F>
where
    F: Future<Output = Result<Response<Body>, Infallible>> + Unpin,
{
    type Output = F::Output;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<F::Output> {
        match self.get_mut() {
            ResponseFuture::Grpc(future) => Pin::new(future).poll(cx),
            ResponseFuture::Page(future) => future.as_mut().poll(cx),
        }
    }
}
