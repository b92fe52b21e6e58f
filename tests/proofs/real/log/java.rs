//! Kafka's own command-line tools, and with them its Java clients.

use super::brokers::ours;
use crate::log::kafka::{GET_KAFKA, java};
use crate::outcome::{Checked, Outcome, ensure};
use crate::servers::{Build, Folder};
use crate::tools::{text, tool};
use std::fmt::Write as _;
use std::fs::File;
use std::path::Path;
use std::time::{Duration, Instant};

const RECORDS: usize = 300;
const TOPICS: &str = "TopicCommand";
const GROUPS: &str = "consumer.group.ConsumerGroupCommand";
/// What our server does not have: a tool that asks for it, the tool's arguments, and a word of its error. `AT` is the server's
/// address.
const REFUSED: [(&str, &str, &str); 4] = [
    (
        "org.apache.kafka.tools.AclCommand",
        "--bootstrap-server AT --add --allow-principal User:java --operation Read --topic java",
        "UnsupportedVersionException",
    ),
    (
        "org.apache.kafka.tools.ConfigCommand",
        "--bootstrap-server AT --alter --client java --add-config producer_byte_rate=1000",
        "UnsupportedVersionException",
    ),
    // This error is a sentence of the tool, which names the request and no exception.
    (
        "org.apache.kafka.tools.ConfigCommand",
        "--bootstrap-server AT --alter --topic java --add-config retention.ms=1000",
        "INCREMENTAL_ALTER_CONFIGS",
    ),
    (
        "org.apache.kafka.tools.ProducerPerformance",
        "--bootstrap-server AT --transactional-id java --topic java --num-records 1 \
         --record-size 10 --throughput 1",
        "does not support [TRANSACTION]",
    ),
];
/// A refusal takes no longer, with the start of Java. Without an answer the tools wait for at least 30 s.
const AT_ONCE: Duration = Duration::from_secs(20);

/// Runs a tool; returns what it printed. `input` is a file that it reads.
fn run(address: &str, class: &str, words: &str, input: Option<&Path>) -> Result<String, Outcome> {
    let mut command = java(&format!("org.apache.kafka.tools.{class}"))?;
    command.args(["--bootstrap-server", address]);
    command.args(words.split(' '));
    if let Some(input) = input {
        command.stdin(File::open(input)?);
    }
    let output = tool(&mut command, GET_KAFKA)?;
    let said = String::from_utf8_lossy(&output.stdout).into_owned();
    // The console producer reports what it could not send, and ends well.
    let errors = String::from_utf8_lossy(&output.stderr);
    let well = output.status.success() && !errors.contains("ERROR");
    ensure(well, || {
        let errors = text(&output.stderr);
        format!("{class} {words}: {} {errors}", text(&output.stdout))
    })?;
    Ok(said)
}

/// Topics, the console producer and consumer, and groups.
pub fn tools() -> Checked {
    let server = ours(Build::Dev)?;
    let at = server.address();
    let expect = |class: &str, words: &str, wanted: &str| {
        let said = run(&at, class, words, None)?;
        ensure(said.contains(wanted), || {
            format!("{class} {words} said {said:?}, and not {wanted:?}")
        })
    };
    let create = "--create --topic java --partitions 3 --replication-factor 1";
    expect(TOPICS, create, "Created topic java")?;
    expect(TOPICS, "--describe --topic java", "PartitionCount: 3")?;

    let folder = Folder::new()?;
    let (input, mut records) = (folder.path().join("records"), String::new());
    for number in 0..RECORDS {
        writeln!(records, "{}:{number}", number % 10)
            .map_err(|why| Outcome::Failed(why.to_string()))?;
    }
    std::fs::write(&input, records)?;
    let words = "--topic java --compression-codec lz4 --reader-property parse.key=true \
         --reader-property key.separator=:";
    run(&at, "ConsoleProducer", words, Some(&input))?;
    let words = format!(
        "--topic java --from-beginning --group java --max-messages {RECORDS} --timeout-ms 20000"
    );
    let said = run(&at, "consumer.ConsoleConsumer", &words, None)?;
    let mut numbers: Vec<usize> = said.lines().filter_map(|line| line.parse().ok()).collect();
    for key in 0..10 {
        let of_key = numbers.iter().filter(|number| **number % 10 == key);
        ensure(of_key.is_sorted(), || {
            format!("the records of key {key} are not in order: {numbers:?}")
        })?;
    }
    numbers.sort_unstable();
    ensure(numbers.iter().copied().eq(0..RECORDS), || {
        format!("{} records were read, and {RECORDS} sent", numbers.len())
    })?;

    expect(GROUPS, "--list", "java")?;
    let described = run(&at, GROUPS, "--describe --group java", None)?;
    // The tool only prints a table, so we find the column by its heading.
    let column = described.lines().find_map(|line| {
        line.split_whitespace()
            .position(|word| word == "CURRENT-OFFSET")
    });
    let lines = described.lines().filter(|line| line.starts_with("java "));
    let committed: Option<usize> = lines
        .map(|line| line.split_whitespace().nth(column?)?.parse::<usize>().ok())
        .sum();
    ensure(committed == Some(RECORDS), || {
        format!("{committed:?} of {RECORDS} records are committed: {described}")
    })?;
    expect(TOPICS, "--alter --topic java --partitions 5", "")?;
    expect(TOPICS, "--describe --topic java", "PartitionCount: 5")?;
    expect(GROUPS, "--delete --group java", "successful")?;
    expect(TOPICS, "--delete --topic java", "")?;
    Ok(format!(
        "topics, console producer and consumer, groups: {RECORDS} records"
    ))
}

/// An ACL, a quota, a changed retention and a transaction are refused at once, with the reason. Then the server serves on.
pub fn refusals() -> Checked {
    let server = ours(Build::Dev)?;
    let at = server.address();
    let create = "--create --topic java --partitions 1 --replication-factor 1";
    run(&at, TOPICS, create, None)?;
    for (class, words, reason) in REFUSED {
        let words = words.replace("AT", &at);
        let begun = Instant::now();
        let output = tool(java(class)?.args(words.split(' ')), GET_KAFKA)?;
        let (took, status) = (begun.elapsed(), output.status);
        let said = [output.stdout, output.stderr].concat();
        let said = String::from_utf8_lossy(&said);
        let refused = !status.success() && said.contains(reason);
        ensure(refused && took < AT_ONCE, || {
            format!("{class} {words}: {status} after {took:?}, and not {reason} at once: {said}")
        })?;
    }
    let folder = Folder::new()?;
    let input = folder.path().join("records");
    std::fs::write(&input, "afterwards\n")?;
    run(&at, "ConsoleProducer", "--topic java", Some(&input))?;
    Ok("an ACL, a quota, a changed retention and a transaction, each with the reason".into())
}
