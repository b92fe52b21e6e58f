//! kcat, a client over librdkafka.

use super::brokers::ours;
use crate::outcome::{Checked, Outcome, ensure};
use crate::servers::Build;
use crate::tools::{text, tool};
use std::fmt::Write as _;
use std::process::Command;

const GET_KCAT: &str = "install it: `apt-get install kcat`, `brew install kcat`";
const RECORDS: usize = 100;
const CODECS: [&str; 5] = ["none", "gzip", "snappy", "lz4", "zstd"];

/// Runs kcat; returns what it printed.
fn kcat(address: &str, arguments: &[&str]) -> Result<String, Outcome> {
    let mut command = Command::new("kcat");
    command.args(["-b", address, "-m", "20"]).args(arguments);
    let output = tool(&mut command, GET_KCAT)?;
    ensure(output.status.success(), || {
        format!("kcat {}: {}", arguments.join(" "), text(&output.stderr))
    })?;
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// `-P` with each compression, idempotent; `-L`, `-C`, `-G`, and `-G` again from the committed offsets.
pub fn produces_and_consumes() -> Checked {
    let server = ours(Build::Dev)?;
    let address = server.address();
    let folder = crate::servers::Folder::new()?;
    let (file, mut sent) = (folder.path().join("records"), String::new());
    let file_name = file.display().to_string();
    for codec in CODECS {
        let mut records = String::new();
        for number in 0..RECORDS {
            writeln!(records, "{}:{codec} {number}", number % 7)
                .map_err(|why| Outcome::Failed(why.to_string()))?;
        }
        std::fs::write(&file, &records)?;
        let idempotent = ["-X", "enable.idempotence=true"];
        let words = ["-P", "-t", "kcat", "-K", ":", "-z", codec, "-l", &file_name];
        kcat(&address, &[&words[..], &idempotent].concat())?;
        sent += &records;
    }
    let listed = kcat(&address, &["-L"])?;
    ensure(listed.contains("topic \"kcat\" with 1 partitions"), || {
        format!("-L: {listed}")
    })?;
    let read = ["-K", ":", "-e", "-q"];
    let consumed = kcat(&address, &[&["-C", "-t", "kcat"], &read[..]].concat())?;
    ensure(consumed == sent, || {
        format!("-C read other records: {}", text(consumed.as_bytes()))
    })?;
    // A group without offsets begins at the end, unless it says otherwise.
    let group = ["-G", "g", "-X", "auto.offset.reset=earliest", "kcat"];
    let consumed = kcat(&address, &[&read[..], &group].concat())?;
    ensure(consumed == sent, || {
        format!("-G read other records: {}", text(consumed.as_bytes()))
    })?;
    let again = kcat(&address, &[&read[..], &group].concat())?;
    ensure(again.is_empty(), || {
        format!(
            "-G read committed records again: {}",
            text(again.as_bytes())
        )
    })?;
    let records = RECORDS * CODECS.len();
    Ok(format!(
        "-P -L -C -G: {records} records, {} codecs, idempotent",
        CODECS.len()
    ))
}
