//! A small client: one connection that waits for its answers.

use bytes::{BufMut, Bytes, BytesMut};
use kafka_protocol::messages::create_topics_request::CreatableTopic;
use kafka_protocol::messages::fetch_request::{FetchPartition, FetchTopic};
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::produce_request::{PartitionProduceData, TopicProduceData};
use kafka_protocol::messages::*;
use kafka_protocol::protocol::{Decodable, Request, StrBytes};
use message_log_solution::{Batch, Found, next_batch};
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

/// The name that this client gives itself.
const NAME: &str = "checks";
/// How long an answer may take.
const PATIENCE: Duration = Duration::from_secs(10);
/// Bytes of an answer with records.
const FETCH: i32 = 1 << 20;

/// What a partition says to a fetch.
pub struct Fetched {
    /// Kafka's number of the error; 0 if there is none.
    pub error: i16,
    /// The batches from the asked offset on.
    pub batches: Vec<Batch>,
}

/// The connection.
pub struct Client {
    stream: TcpStream,
    sent: i32,
}

fn malformed(what: impl std::fmt::Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what.to_string())
}

fn topic_name(topic: &str) -> TopicName {
    TopicName(StrBytes::from_string(topic.into()))
}

impl Client {
    /// Connects to `host:port`.
    pub fn connect(address: &str) -> io::Result<Client> {
        let stream = TcpStream::connect(address)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(PATIENCE))?;
        Ok(Client { stream, sent: 0 })
    }

    /// Sends a request, and waits for nothing.
    pub fn send<R: Request>(&mut self, version: i16, request: &R) -> io::Result<()> {
        let mut out = BytesMut::new();
        self.sent += 1;
        out.put_i32(0);
        out.put_i16(R::KEY);
        out.put_i16(version);
        out.put_i32(self.sent);
        out.put_i16(NAME.len() as i16);
        out.put_slice(NAME.as_bytes());
        request.encode(&mut out, version).map_err(malformed)?;
        let length = out.len() as i32 - 4;
        out[..4].copy_from_slice(&length.to_be_bytes());
        self.stream.write_all(&out)
    }

    /// The next answer.
    pub fn answer<T: Decodable>(&mut self, version: i16) -> io::Result<T> {
        let mut length = [0; 4];
        self.stream.read_exact(&mut length)?;
        let length = usize::try_from(i32::from_be_bytes(length)).map_err(malformed)?;
        let mut body = vec![0; length];
        self.stream.read_exact(&mut body)?;
        let mut body = Bytes::from(body);
        if body.len() < 4 {
            return Err(malformed("an answer without a header"));
        }
        // Answers come in the order of the requests.
        let _correlation = body.split_to(4);
        T::decode(&mut body, version).map_err(malformed)
    }

    /// Sends a request, and waits for its answer.
    pub fn call<R: Request>(&mut self, version: i16, request: &R) -> io::Result<R::Response> {
        self.send(version, request)?;
        self.answer(version)
    }

    /// The shortest request that every server answers.
    pub fn ping(&mut self) -> io::Result<()> {
        let answer = self.call(0, &ApiVersionsRequest::default())?;
        match answer.api_keys.is_empty() {
            true => Err(malformed("the server serves nothing")),
            false => Ok(()),
        }
    }

    /// Creates a topic; returns Kafka's number of the error.
    pub fn create(&mut self, topic: &str, partitions: i32, replicas: i16) -> io::Result<i16> {
        let topic = CreatableTopic::default()
            .with_name(topic_name(topic))
            .with_num_partitions(partitions)
            .with_replication_factor(replicas);
        let request = CreateTopicsRequest::default()
            .with_timeout_ms(5_000)
            .with_topics(vec![topic]);
        let answer = self.call(2, &request)?;
        answer
            .topics
            .first()
            .map(|topic| topic.error_code)
            .ok_or_else(|| malformed("no answer about the topic"))
    }

    /// `host:port` of a partition's leader, if there is one.
    pub fn leader(&mut self, topic: &str, partition: i32) -> io::Result<Option<String>> {
        let topic = MetadataRequestTopic::default().with_name(Some(topic_name(topic)));
        let answer = self.call(
            1,
            &MetadataRequest::default().with_topics(Some(vec![topic])),
        )?;
        let partitions = answer.topics.iter().flat_map(|topic| &topic.partitions);
        let mut found = partitions.filter(|p| p.partition_index == partition && p.error_code == 0);
        let leader = found.next().map(|p| p.leader_id);
        let broker = answer
            .brokers
            .iter()
            .find(|broker| Some(broker.node_id) == leader);
        Ok(broker.map(|broker| format!("{}:{}", broker.host, broker.port)))
    }

    /// The id of a new idempotent producer.
    pub fn producer(&mut self) -> io::Result<u64> {
        // By default it would ask for a transaction.
        let request = InitProducerIdRequest::default().with_transactional_id(None);
        let answer = self.call(0, &request)?;
        match (answer.error_code, u64::try_from(answer.producer_id.0)) {
            (0, Ok(id)) => Ok(id),
            (error, _) => Err(malformed(format!("no producer id: error {error}"))),
        }
    }

    /// Sends a batch with `acks=all`; [`Client::produced`] is its answer.
    pub fn produce(&mut self, topic: &str, partition: i32, batch: &Batch) -> io::Result<()> {
        let data = PartitionProduceData::default()
            .with_index(partition)
            .with_records(Some(Bytes::copy_from_slice(batch.bytes())));
        let topic = TopicProduceData::default()
            .with_name(topic_name(topic))
            .with_partition_data(vec![data]);
        let request = ProduceRequest::default()
            .with_acks(-1)
            .with_timeout_ms(5_000)
            .with_topic_data(vec![topic]);
        self.send(7, &request)
    }

    /// Kafka's number of the error for a batch; 0 if it is stored.
    pub fn produced(&mut self) -> io::Result<i16> {
        let answer: ProduceResponse = self.answer(7)?;
        let mut partitions = answer.responses.iter().flat_map(|t| &t.partition_responses);
        let partition = partitions.next();
        partition
            .map(|partition| partition.error_code)
            .ok_or_else(|| malformed("no answer about the batch"))
    }

    /// Reads from an offset on; waits up to 100 ms if there is nothing.
    pub fn fetch(&mut self, topic: &str, partition: i32, offset: u64) -> io::Result<Fetched> {
        let partition = FetchPartition::default()
            .with_partition(partition)
            .with_fetch_offset(offset.cast_signed())
            .with_partition_max_bytes(FETCH);
        let topic = FetchTopic::default()
            .with_topic(topic_name(topic))
            .with_partitions(vec![partition]);
        let request = FetchRequest::default()
            .with_replica_id(BrokerId(-1))
            .with_max_wait_ms(100)
            .with_min_bytes(1)
            .with_max_bytes(FETCH)
            .with_topics(vec![topic]);
        let answer = self.call(4, &request)?;
        let mut partitions = answer.responses.into_iter().flat_map(|t| t.partitions);
        let partition = partitions.next();
        let partition = partition.ok_or_else(|| malformed("no answer about the partition"))?;
        let records = partition.records.unwrap_or_default();
        let (mut left, mut batches) = (&records[..], Vec::new());
        while let Found::Whole(batch) = next_batch(left) {
            left = &left[batch.bytes().len()..];
            batches.push(batch);
        }
        Ok(Fetched {
            error: partition.error_code,
            batches,
        })
    }
}
