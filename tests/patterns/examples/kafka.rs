//! Sends a record to Kafka, and receives it.

use anyhow::Context;
use rdkafka::consumer::{Consumer, StreamConsumer};
use rdkafka::producer::{FutureProducer, FutureRecord, Producer};
use rdkafka::{ClientConfig, Message, util::Timeout};
use std::time::Duration;

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", "127.0.0.1:9092");

    let producer: FutureProducer = config.create()?;
    // Without a broker, `send` would keep trying for five minutes.
    producer
        .client()
        .fetch_metadata(None, Duration::from_secs(5))
        .context("can't connect to Kafka")?;

    let record = FutureRecord::to("six-patterns-hello").payload("hello");
    let sent = producer.send(record.key("ann"), Timeout::Never).await;
    sent.map_err(|(error, _record)| error)?;

    config.set("group.id", "six-patterns-hello");
    let consumer: StreamConsumer = config.set("auto.offset.reset", "earliest").create()?;
    consumer.subscribe(&["six-patterns-hello"])?;
    let record = consumer.recv().await?;
    println!("{:?}", record.payload_view::<str>().transpose()?);
    Ok(())
}
