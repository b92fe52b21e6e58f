//! The crate `rdkafka`, over librdkafka. It is built only with the feature `rdkafka`, because cargo compiles that library from
//! its C sources.

#[cfg(not(feature = "rdkafka"))]
pub fn produces_and_consumes() -> crate::outcome::Checked {
    Err(crate::outcome::Outcome::not_run(
        "the feature rdkafka",
        "install a C compiler and make, and run `cargo run -p real --features rdkafka -- message-log rdkafka`",
    ))
}

#[cfg(feature = "rdkafka")]
pub use with_crate::produces_and_consumes;

#[cfg(feature = "rdkafka")]
mod with_crate {
    use crate::checks::log::brokers::ours;
    use crate::checks::log::client::Client;
    use crate::outcome::{Checked, Outcome, ensure, fail};
    use crate::servers::Build;
    use rdkafka::ClientConfig;
    use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer};
    use rdkafka::error::{KafkaError, KafkaResult};
    use rdkafka::message::{BorrowedMessage, Message};
    use rdkafka::producer::{BaseProducer, BaseRecord, Producer};
    use std::collections::BTreeMap;
    use std::time::{Duration, Instant};

    const TOPIC: &str = "rdkafka";
    const PARTITIONS: i32 = 2;
    const RECORDS: usize = 100;
    /// How long the library may take for one thing.
    const PATIENCE: Duration = Duration::from_secs(20);

    /// Produces idempotently, lists metadata, and consumes in a group: all records once, and none again behind the committed
    /// offsets.
    pub fn produces_and_consumes() -> Checked {
        let server = ours(Build::Dev)?;
        let mut client = ClientConfig::new();
        client.set("bootstrap.servers", server.address());
        Client::connect(&server.address())?.create(TOPIC, PARTITIONS, 1)?;
        produce(client.clone())?;

        client.set("group.id", "g");
        client.set("auto.offset.reset", "earliest");
        let member: BaseConsumer = client.create()?;
        member.subscribe(&[TOPIC])?;
        let mut read: BTreeMap<i32, Vec<usize>> = BTreeMap::new();
        for _ in 0..RECORDS {
            let Some(message) = next(&member) else {
                return fail(format!("no record came in time; before: {read:?}"));
            };
            let message = message?;
            let value = String::from_utf8_lossy(message.payload().unwrap_or_default()).parse()?;
            read.entry(message.partition()).or_default().push(value);
        }
        let mut all: Vec<usize> = read.values().flatten().copied().collect();
        all.sort_unstable();
        let in_order = read.values().all(|values| values.is_sorted());
        ensure(in_order && all.into_iter().eq(0..RECORDS), || {
            format!("other records were read: {read:?}")
        })?;
        member.commit_consumer_state(CommitMode::Sync)?;
        // Its end is a leave: the group waits for no session.
        drop(member);
        nothing_is_left(&client)?;
        Ok(format!(
            "metadata, {RECORDS} records, idempotent, and a group"
        ))
    }

    /// The next record or error that comes in time. `poll` also returns after a rebalance, without one.
    fn next(member: &BaseConsumer) -> Option<KafkaResult<BorrowedMessage<'_>>> {
        let begun = Instant::now();
        loop {
            let left = PATIENCE.checked_sub(begun.elapsed())?;
            if let Some(found) = member.poll(left) {
                return Some(found);
            }
        }
    }

    fn produce(mut client: ClientConfig) -> Result<(), Outcome> {
        let producer: BaseProducer = client.set("enable.idempotence", "true").create()?;
        for number in 0..RECORDS {
            let (key, value) = ((number % 7).to_string(), number.to_string());
            let record = BaseRecord::to(TOPIC).key(&key).payload(&value);
            producer.send(record).map_err(|(why, _)| why)?;
        }
        producer.flush(PATIENCE)?;
        let found = producer.client().fetch_metadata(None, PATIENCE)?;
        let topics = found.topics().iter();
        let topics: Vec<_> = topics.map(|t| (t.name(), t.partitions().len())).collect();
        let wanted = [(TOPIC, PARTITIONS as usize)];
        ensure(topics == wanted && found.brokers().len() == 1, || {
            format!("other topics were listed: {topics:?}")
        })
    }

    /// The group's next member finds the end of each partition, and no record before it.
    fn nothing_is_left(client: &ClientConfig) -> Result<(), Outcome> {
        let mut client = client.clone();
        let member: BaseConsumer = client.set("enable.partition.eof", "true").create()?;
        member.subscribe(&[TOPIC])?;
        for _ in 0..PARTITIONS {
            match next(&member) {
                Some(Err(KafkaError::PartitionEOF(_))) => {}
                Some(Ok(again)) => {
                    let (partition, offset) = (again.partition(), again.offset());
                    return fail(format!(
                        "record {offset} of partition {partition} was read again"
                    ));
                }
                Some(Err(why)) => return Err(why.into()),
                None => return fail("the group's next member got no partition in time"),
            }
        }
        Ok(())
    }
}
