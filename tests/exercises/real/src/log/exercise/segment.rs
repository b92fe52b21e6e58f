//! A log that the lab's code writes, read by Kafka's own tool.

use super::{Options, nodes};
use crate::block_on::block_on;
use crate::log::kafka::{GET_KAFKA, java};
use crate::outcome::{Outcome, ensure};
use crate::servers::Folder;
use crate::tools::tool;

/// The file of the first segment.
const SEGMENT: &str = "00000000000000000000.log";

/// Writes three records in two batches, and prints what `DumpLogSegments` finds.
pub fn show(options: Options) -> Result<(), Outcome> {
    let folder = Folder::new()?;
    let batches = [vec!["pay 4711", "pay 4712"], vec!["pay 4713"]];
    let batches = batches.map(|batch| batch.into_iter().map(String::from).collect::<Vec<_>>());
    block_on(nodes!(options, write_segment(folder.path(), &batches)))?;
    let mut dump = java("org.apache.kafka.tools.DumpLogSegments")?;
    dump.args(["--deep-iteration", "--print-data-log", "--files"]);
    dump.arg(folder.path().join(SEGMENT));
    let output = tool(&mut dump, GET_KAFKA)?;
    let said = String::from_utf8_lossy(&output.stdout);
    println!("Kafka's `DumpLogSegments` reads a segment that the log wrote:\n");
    for line in said.lines().filter(|line| line.contains("ffset: ")) {
        println!("   {line}");
    }
    let intact = said.matches("isvalid: true").count();
    ensure(intact == batches.len(), || {
        let errors = String::from_utf8_lossy(&output.stderr);
        format!(
            "Kafka found {intact} intact batches instead of {}. {errors}",
            batches.len()
        )
    })?;
    for value in batches.iter().flatten() {
        ensure(said.contains(&format!("payload: {value}")), || {
            format!("Kafka didn't find the record `{value}`")
        })?;
    }
    Ok(())
}
