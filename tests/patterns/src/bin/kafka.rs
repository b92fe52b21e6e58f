//! Sends orders through Kafka, and processes each one at least once in a consumer group.

use anyhow::{Context, Result, bail, ensure};
use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::consumer::{Consumer, StreamConsumer};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::producer::{FutureProducer, FutureRecord, Producer};
use rdkafka::types::RDKafkaConfRes::RD_KAFKA_CONF_INVALID;
use rdkafka::{ClientConfig, Message, message::OwnedMessage};
use std::{env, fs, io, sync::LazyLock, thread, time::Duration};
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

const TOPIC: &str = "six-patterns-orders";
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// Ctrl-C and SIGTERM cancel this token.
static STOP: LazyLock<CancellationToken> = LazyLock::new(CancellationToken::new);

/// Reads the login and TLS settings from a config file in the format of the kcat tool, with one
/// `property=value` per line.
fn config() -> Result<ClientConfig> {
    let mut config = ClientConfig::new();
    // A firewall may drop an idle connection without telling the client.
    config.set("connections.max.idle.ms", "180000");
    let file = match env::var_os("KCAT_CONFIG") {
        Some(path) => fs::read_to_string(path).context("cannot read KCAT_CONFIG")?,
        None => String::new(),
    };
    for (number, line) in (1..).zip(file.lines().map(str::trim)) {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let (property, value) = line.split_once('=').unwrap_or_default();
        config.set(property.trim(), value.trim());
        // The crate's own message would quote the value, which may be a password.
        match config.create_native_config() {
            Ok(_) => {}
            Err(KafkaError::ClientConfig(RD_KAFKA_CONF_INVALID, reason, ..)) => bail!(reason),
            Err(_) => bail!("line {number} of KCAT_CONFIG sets no property of librdkafka"),
        }
    }
    let brokers = env::var("KAFKA").unwrap_or("127.0.0.1:9092".into());
    ensure!(!brokers.contains('@'), "a login belongs in KCAT_CONFIG");
    config.remove("metadata.broker.list"); // an alias for the next property
    config.set("bootstrap.servers", brokers);
    config.set("allow.auto.create.topics", "false");
    Ok(config)
}

/// Creates the topic if it doesn't exist. We check first, because most clients don't have
/// permission to create topics.
async fn ensure_topic(config: &ClientConfig) -> Result<()> {
    // We ask through a producer, because an `AdminClient` doesn't log why it can't connect.
    let probe: FutureProducer = config.create()?;
    let fetch = move || probe.client().fetch_metadata(Some(TOPIC), CALL_TIMEOUT);
    let metadata = spawn_blocking(fetch).await??;
    let error = metadata.topics().iter().find_map(|topic| topic.error());
    match error.map(RDKafkaErrorCode::from) {
        None | Some(RDKafkaErrorCode::LeaderNotAvailable) => return Ok(()),
        Some(RDKafkaErrorCode::UnknownTopicOrPartition) => {}
        Some(error) => bail!("{TOPIC}: {error}"),
    }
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

/// A producer has its own threads and connections, so create only one and clone it for each task.
fn producer(mut config: ClientConfig) -> Result<FutureProducer, KafkaError> {
    config
        .set("enable.idempotence", "true")
        .set("partitioner", "murmur2_random") // the same as in Java's client
        .set("message.timeout.ms", CALL_TIMEOUT.as_millis().to_string())
        .create()
}

/// Sends the orders. Records with the same key go to the same partition, so they stay in order.
/// Canceling this future doesn't take back a record that's already being sent.
async fn produce(producer: &FutureProducer, key: &str, orders: &[String]) -> Result<()> {
    for order in orders {
        ensure!(!STOP.is_cancelled(), "stopped before {order}");
        let record = FutureRecord::to(TOPIC).key(key).payload(order);
        match producer.send(record, CALL_TIMEOUT).await {
            Ok(delivery) => println!("{order} is at offset {}", delivery.offset),
            Err((error, _)) if refused(producer, &error) => bail!("{order} is refused: {error}"),
            // The client has already retried. Calling `send` again could store the order twice.
            Err((error, _)) => bail!("it is unknown whether {order} is stored: {error}"),
        }
    }
    Ok(())
}

fn refused(producer: &FutureProducer, error: &KafkaError) -> bool {
    use RDKafkaErrorCode::*;
    let refusals = [
        ClusterAuthorizationFailed,
        InvalidRecord,
        MessageBatchTooLarge,
        MessageSizeTooLarge,
        QueueFull,
        TopicAuthorizationFailed,
    ];
    // If we don't have permission to write, the whole producer fails and purges its records. The
    // real reason is then in its fatal error.
    let fatal = producer.client().fatal_error().map(|(code, _)| code);
    let code = fatal.or(error.rdkafka_error_code());
    code.is_some_and(|code| refusals.contains(&code))
}

/// Calls `work` for each record. If `work` fails or is canceled, the group gets that record again.
/// There's no timeout here, so `work` needs its own. When this future ends or is canceled, the
/// thread blocks until the consumer has committed its stored offsets and left the group.
async fn consume<F>(mut config: ClientConfig, mut work: impl FnMut(OwnedMessage) -> F) -> Result<()>
where
    F: Future<Output = Result<()>>,
{
    let consumer: StreamConsumer = config
        .set("group.id", "six-patterns-billing")
        .set("auto.offset.reset", "earliest")
        // Only the classic protocol lets a client choose its session timeout, and librdkafka plans
        // to make another protocol the default.
        .set("group.protocol", "classic")
        .set("session.timeout.ms", "10000")
        // The client commits the stored offsets every second. By default, it would store a record's
        // offset as soon as it hands us the record, before the work is done.
        .set("auto.commit.interval.ms", "1000")
        .set("enable.auto.offset.store", "false")
        .create()?;
    consumer.subscribe(&[TOPIC])?;
    loop {
        match consumer.recv().await {
            Ok(record) => {
                work(record.detach()).await?;
                // This fails if the partition has moved to another consumer in the group.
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
    let Some(order) = record.payload().map(String::from_utf8_lossy) else {
        eprintln!("skipping offset {}, which has no value", record.offset());
        return Ok(());
    };
    println!("received {order}. Press Enter to bill it");
    // `spawn_blocking` would keep the program from exiting until someone pressed Enter.
    let (sender, enter) = tokio::sync::oneshot::channel();
    thread::spawn(|| sender.send(io::stdin().read_line(&mut String::new())));
    enter.await??;
    println!("billed {order}");
    Ok(())
}

fn handle_signals() -> io::Result<()> {
    #[cfg(unix)]
    let signals = {
        use tokio::signal::unix::{SignalKind, signal};
        [SignalKind::interrupt(), SignalKind::terminate()].map(signal)
    };
    #[cfg(windows)]
    let signals = [tokio::signal::windows::ctrl_c()];
    for signal in signals {
        let mut signal = signal?;
        tokio::spawn(async move { signal.recv().await.inspect(|()| STOP.cancel()) });
    }
    Ok(())
}

#[tokio::main]
async fn main() -> Result<()> {
    handle_signals()?;
    // A failed login, a failed commit, or records lost to retention only show up in the log output.
    env_logger::init_from_env(env_logger::Env::new().default_filter_or("warn"));
    let config = config()?;
    let args: Vec<String> = env::args().skip(1).collect();
    match args.as_slice() {
        [command, orders @ ..] if command == "produce" && !orders.is_empty() => {
            ensure_topic(&config).await.context("cannot use Kafka")?;
            produce(&producer(config)?, "customer-7", orders).await
        }
        [command] if command == "consume" => {
            ensure_topic(&config).await.context("cannot use Kafka")?;
            // Closing the consumer can block for minutes if the broker doesn't respond.
            tokio::spawn(async {
                STOP.cancelled().await;
                tokio::time::sleep(2 * CALL_TIMEOUT).await;
                eprintln!("cannot leave the group, so the last orders may be billed again");
                std::process::exit(1)
            });
            let ended = STOP.run_until_cancelled(consume(config, bill)).await;
            ended.unwrap_or(Ok(()))
        }
        _ => bail!("usage: produce ORDER... | consume"),
    }
}
