//! Macros that connect a gRPC service's methods to tonic's server and client.
//!
//! tonic's own generator writes about a hundred lines per method, for compression, interceptors and
//! transports that we don't use. With `service!`, a method takes one line.

use std::pin::Pin;
use tonic::Status;
use tonic::codegen::tokio_stream::Stream;

/// The responses of a method that streams them.
pub type Answers<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

// Each kind of method has a module that's named after tonic's function for that kind, so the macros
// can use `$kind` for both. The client passes an `Argument` and gets a `Reply`, while the server's
// method takes a `Request` and returns a `Response`.

/// One request, and one response.
pub mod unary {
    pub use tonic::IntoRequest as Argument;
    pub type Request<T> = T;
    pub type Response<T> = T;
    pub type Reply<T> = T;
}

/// One request, and a stream of responses.
pub mod server_streaming {
    pub use super::streaming::{Reply, Response};
    pub use super::unary::{Argument, Request};
}

/// A stream in each direction.
pub mod streaming {
    pub trait Argument<T>: tonic::IntoStreamingRequest<Message = T> + Sized {
        fn into_request(self) -> tonic::Request<Self::Stream> {
            self.into_streaming_request()
        }
    }
    impl<T, S: tonic::IntoStreamingRequest<Message = T>> Argument<T> for S {}

    pub type Request<T> = tonic::Streaming<T>;
    pub type Response<T> = super::Answers<T>;
    pub type Reply<T> = tonic::Streaming<T>;
}

/// Defines the server side of a service: a trait to implement, and a route for tonic's router.
macro_rules! server {
    (
        $name:literal, $module:ident, $methods:ident, $server:ident;
        $($kind:ident $rpc:literal $method:ident($request:ident) -> $response:ident;)*
    ) => {
        #[cfg(feature = "server")]
        pub mod $module {
            use super::super::rpc;
            use std::convert::Infallible;
            use std::task::{Context, Poll};
            use tonic::body::Body;
            use tonic::codegen::{BoxFuture, Service, http};
            use tonic::server::{Grpc, NamedService};
            use tonic::{Request, Response, Status};

            #[tonic::async_trait]
            pub trait $methods: Clone + Send + Sync + 'static {
                $(async fn $method(
                    &self,
                    request: Request<rpc::$kind::Request<super::$request>>,
                ) -> Result<Response<rpc::$kind::Response<super::$response>>, Status>;)*
            }

            #[derive(Clone)]
            pub struct $server<T> {
                methods: T,
                max_request: Option<usize>,
            }

            impl<T> $server<T> {
                pub fn new(methods: T) -> Self {
                    Self { methods, max_request: None }
                }

                /// Sets the maximum size of a request in bytes. The default is tonic's 4 MiB.
                pub fn max_decoding_message_size(self, limit: usize) -> Self {
                    Self { max_request: Some(limit), ..self }
                }
            }

            impl<T> NamedService for $server<T> {
                const NAME: &'static str = $name;
            }

            impl<T: $methods> Service<http::Request<Body>> for $server<T> {
                type Response = http::Response<Body>;
                type Error = Infallible;
                type Future = BoxFuture<Self::Response, Infallible>;

                fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
                    Poll::Ready(Ok(()))
                }

                fn call(&mut self, call: http::Request<Body>) -> Self::Future {
                    let Self { methods, max_request } = self.clone();
                    match call.uri().path() {
                        $(concat!("/", $name, "/", $rpc) => Box::pin(async move {
                            let handler = tower::service_fn(|request| methods.$method(request));
                            let mut grpc = Grpc::new(tonic_prost::ProstCodec::default())
                                .apply_max_message_size_config(max_request, None);
                            Ok(grpc.$kind(handler, call).await)
                        }),)*
                        _ => Box::pin(crate::services::refused::Refused.call(call)),
                    }
                }
            }
        }
    };
}

/// Defines a service's client, with a function for each method.
macro_rules! client {
    (
        $name:literal, $module:ident, $client:ident;
        $($kind:ident $rpc:literal $method:ident($request:ident) -> $response:ident;)*
    ) => {
        #[cfg(feature = "client")]
        pub mod $module {
            use super::super::rpc;
            use tonic::client::Grpc;
            use tonic::codegen::http::uri::PathAndQuery;
            use tonic::transport::Channel;
            use tonic::{Response, Status};

            #[derive(Clone, Debug)]
            pub struct $client(Grpc<Channel>);

            impl $client {
                pub fn new(channel: Channel) -> Self {
                    Self(Grpc::new(channel))
                }

                /// Sets the maximum size of a response in bytes. The default is tonic's 4 MiB.
                pub fn max_decoding_message_size(self, limit: usize) -> Self {
                    Self(self.0.max_decoding_message_size(limit))
                }

                $(pub async fn $method(
                    &mut self,
                    request: impl rpc::$kind::Argument<super::$request>,
                ) -> Result<Response<rpc::$kind::Reply<super::$response>>, Status> {
                    let not_ready = |err| Status::unknown(format!("Service was not ready: {err}"));
                    self.0.ready().await.map_err(not_ready)?;
                    let path = PathAndQuery::from_static(concat!("/", $name, "/", $rpc));
                    let codec = tonic_prost::ProstCodec::default();
                    self.0.$kind(request.into_request(), path, codec).await
                })*
            }
        }
    };
}

/// Defines both sides of a service. The generated files call this with the methods from a `.proto`
/// file.
macro_rules! service {
    (
        $name:literal,
        $server_module:ident::{$methods:ident, $server:ident},
        $client_module:ident::$client:ident;
        $($method:tt)*
    ) => {
        server! { $name, $server_module, $methods, $server; $($method)* }
        client! { $name, $client_module, $client; $($method)* }
    };
}
