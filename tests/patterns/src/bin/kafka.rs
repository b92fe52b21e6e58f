//! Sends orders through Kafka, and processes each at least once in a consumer group.

use anyhow::{Context, Result, bail};
use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::consumer::{Consumer, StreamConsumer};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::producer::{FutureProducer, FutureRecord};
use rdkafka::{ClientConfig, Message, message::OwnedMessage};
use std::{env, io, time::Duration};
use tokio::task::spawn_blocking;

const TOPIC: &str = "six-patterns-orders";
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

async fn create_topic(config: &ClientConfig) -> Result<()> {
    let admin: AdminClient<_> = config.create()?;
    // Three partitions, with the cluster's default number of replicas.
    let topics = [NewTopic::new(TOPIC, 3, TopicReplication::Fixed(-1))];
    let options = AdminOptions::new().request_timeout(Some(CALL_TIMEOUT));
    for result in admin.create_topics(&topics, &options).await? {
        match result {
            Ok(_) | Err((_, RDKafkaErrorCode::TopicAlreadyExists)) => {}
            Err((topic, error)) => bail!("cannot create {topic}: {error}"),
        }
    }
    Ok(())
}

/// A producer has its own threads and connections, so create one, and clone it for each task.
fn producer(mut config: ClientConfig) -> Result<FutureProducer, KafkaError> {
    config
        .set("enable.idempotence", "true")
        .set("partitioner", "murmur2_random") // as in Java
        .set("message.timeout.ms", CALL_TIMEOUT.as_millis().to_string())
        .create()
}

/// Records with the same key go to one partition, and so keep their order.
/// A cancellation does not take back the record that is being sent.
async fn produce(producer: &FutureProducer, key: &str, orders: &[String]) -> Result<()> {
    for order in orders {
        let record = FutureRecord::to(TOPIC).key(key).payload(order);
        match producer.send(record, CALL_TIMEOUT).await {
            Ok(delivery) => println!("{order} is at offset {}", delivery.offset),
            // The client has retried already. A new `send` could store the order twice.
            Err((error, _)) => bail!("it is unknown whether {order} is stored: {error}"),
        }
    }
    Ok(())
}

/// Calls `work` for each record. If that fails or is cancelled, the group gets the record again.
/// `work` needs its own deadline. At the end, the thread blocks until the consumer has closed.
async fn consume<F>(mut config: ClientConfig, mut work: impl FnMut(OwnedMessage) -> F) -> Result<()>
where
    F: Future<Output = Result<()>>,
{
    let consumer: StreamConsumer = config
        .set("group.id", "six-patterns-billing")
        .set("auto.offset.reset", "earliest")
        .set("session.timeout.ms", "10000")
        // The client commits the stored offsets each second. By default, it would store an
        // offset when it hands us the record, before the work is done.
        .set("auto.commit.interval.ms", "1000")
        .set("enable.auto.offset.store", "false")
        .create()?;
    consumer.subscribe(&[TOPIC])?;
    loop {
        match consumer.recv().await {
            Ok(record) => {
                work(record.detach()).await?;
                // This fails if the partition has moved to another member.
                if let Err(error) = consumer.store_offset_from_message(&record) {
                    eprintln!("the record may be processed again: {error}");
                }
            }
            Err(error @ KafkaError::MessageConsumptionFatal(_)) => return Err(error.into()),
            Err(error) => eprintln!("still trying: {error}"),
        }
    }
}

async fn bill(record: OwnedMessage) -> Result<()> {
    let order = String::from_utf8_lossy(record.payload().unwrap_or_default());
    println!("received {order}. Press Enter to bill it");
    spawn_blocking(|| io::stdin().read_line(&mut String::new())).await??;
    println!("billed {order}");
    Ok(())
}

#[tokio::main]
async fn main() -> Result<()> {
    let brokers = env::var("KAFKA").unwrap_or("127.0.0.1:9092".into());
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", brokers);
    let args: Vec<String> = env::args().skip(1).collect();
    match args.as_slice() {
        [command, orders @ ..] if command == "produce" && !orders.is_empty() => {
            create_topic(&config).await.context("cannot use Kafka")?;
            produce(&producer(config)?, "customer-7", orders).await
        }
        [command] if command == "consume" => {
            create_topic(&config).await.context("cannot use Kafka")?;
            consume(config, bill).await
        }
        _ => bail!("usage: produce ORDER... | consume"),
    }
}
