//! Small stand-ins, on loopback, for the versions and setups of systems that are not installed here.

use crate::outcome::Outcome;
use axum::Router;
use axum::http::{StatusCode, Uri};
use bytes::{BufMut, BytesMut};
use kafka_protocol::messages::api_versions_response::ApiVersion;
use kafka_protocol::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_protocol::messages::produce_response::{PartitionProduceResponse, TopicProduceResponse};
use kafka_protocol::messages::{ApiKey, ApiVersionsResponse, MetadataResponse, ProduceResponse};
use kafka_protocol::protocol::Encodable;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

async fn listen() -> io::Result<(TcpListener, String)> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?.to_string();
    Ok((listener, address))
}

/// A web server that gives each path a status and a body. Like the others, it returns its address, and ends with the runtime.
pub async fn http(answer: fn(&str) -> (StatusCode, &'static str)) -> Result<String, Outcome> {
    let (listener, address) = listen().await?;
    let routes = Router::new().fallback(move |uri: Uri| async move { answer(uri.path()) });
    tokio::spawn(axum::serve(listener, routes).into_future());
    Ok(address)
}

async fn tcp<F>(serve: impl Fn(TcpStream) -> F + Send + 'static) -> Result<String, Outcome>
where
    F: Future<Output = io::Result<()>> + Send + 'static,
{
    let (listener, address) = listen().await?;
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(serve(stream));
        }
    });
    Ok(address)
}

/// A server that answers every request with this line.
pub async fn line(line: &'static str) -> Result<String, Outcome> {
    let serve = move |mut stream: TcpStream| async move {
        while stream.read(&mut [0; 1024]).await? > 0 {
            stream.write_all(line.as_bytes()).await?;
        }
        Ok(())
    };
    tcp(serve).await
}

/// A broker that serves each request up to the version `newest`. It counts the records that it stores, and throttles the
/// producer of the first one.
pub async fn kafka(newest: i16, stored: Arc<AtomicU32>) -> Result<String, Outcome> {
    tcp(move |stream| broker(stream, newest, Arc::clone(&stored))).await
}

async fn broker(mut stream: TcpStream, newest: i16, stored: Arc<AtomicU32>) -> io::Result<()> {
    let me = MetadataResponseBroker::default().with_host("127.0.0.1".into());
    let me = me.with_port(stream.local_addr()?.port().into());
    loop {
        let mut request = vec![0; stream.read_u32().await? as usize];
        stream.read_exact(&mut request).await?;
        let [key, version] = [0, 2].map(|at| i16::from_be_bytes([request[at], request[at + 1]]));
        let mut answer = BytesMut::new();
        answer.put_slice(&request[4..8]);
        let encoded = match ApiKey::try_from(key) {
            Ok(ApiKey::ApiVersions) => {
                let served = |key| {
                    ApiVersion::default()
                        .with_api_key(key)
                        .with_max_version(newest)
                };
                let all =
                    ApiVersionsResponse::default().with_api_keys((0..=20).map(served).collect());
                all.encode(&mut answer, version)
            }
            Ok(ApiKey::Metadata) => {
                let partitions = vec![MetadataResponsePartition::default()];
                let topic = MetadataResponseTopic::default().with_partitions(partitions);
                let cluster = MetadataResponse::default().with_brokers(vec![me.clone()]);
                cluster
                    .with_topics(vec![topic])
                    .encode(&mut answer, version)
            }
            Ok(ApiKey::Produce) => {
                let is_first = stored.fetch_add(1, Ordering::Relaxed) == 0;
                let partitions = vec![PartitionProduceResponse::default()];
                let topic = TopicProduceResponse::default().with_partition_responses(partitions);
                let done = ProduceResponse::default().with_throttle_time_ms(is_first.into());
                done.with_responses(vec![topic])
                    .encode(&mut answer, version)
            }
            _ => return Ok(()),
        };
        encoded.map_err(io::Error::other)?;
        stream.write_u32(answer.len() as u32).await?;
        stream.write_all(&answer).await?;
    }
}
