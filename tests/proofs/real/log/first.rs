//! The example of the first contact, run as a reader runs it: on a real Kafka, then on our server.

use crate::log::exercise::Broker;
use crate::outcome::{Checked, ensure};
use crate::servers::this_crate;
use std::process::Command;

const EXPECTED: &str = "order 4711 is at offset [0]
order 4712 is at offset [1]
0: order 4711
1: order 4712
the next record will be at offset 2
";

/// Runs the program against both.
pub fn contact() -> Checked {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    for ours in [false, true] {
        let broker = Broker::start(ours)?;
        let output = Command::new(&cargo)
            .args(["run", "--quiet"])
            .args(this_crate())
            .args(["--example", "first_contact_message_log", "--"])
            .arg(broker.address())
            .current_dir(env!("CARGO_MANIFEST_DIR"))
            .output()?;
        let said = String::from_utf8_lossy(&output.stdout);
        ensure(output.status.success() && said == EXPECTED, || {
            let why = String::from_utf8_lossy(&output.stderr);
            format!("on {}: {said}{why}", broker.address())
        })?;
    }
    Ok("two records written and read, on Kafka and on ours".into())
}
