//! The example of the first contact, run as a reader runs it: on a real Consul, then on ours.

use crate::outcome::{Checked, Outcome, ensure};
use crate::ring::registry::{Kind, Registry};
use crate::servers::{Build, this_crate};
use std::process::Command;

/// Both registries list the same instances, so the ring sends each key to the same one.
pub fn contact() -> Checked {
    let on_consul = run(Kind::Consul)?;
    let on_ours = run(Kind::Ours(Build::Dev))?;
    let served = |line: &String| {
        let (key, by) = line.split_once(": ").unwrap_or_default();
        key.starts_with("/users/") && ["workbook-a", "workbook-b"].contains(&by)
    };
    ensure(on_consul.len() == 4 && on_consul.iter().all(served), || {
        format!("four requests should be served, and it printed {on_consul:?}")
    })?;
    ensure(on_consul == on_ours, || {
        format!("on Consul {on_consul:?}, on ours {on_ours:?}")
    })?;
    Ok(format!("on Consul and on ours {}", on_ours.join(", ")))
}

fn run(kind: Kind) -> Result<Vec<String>, Outcome> {
    let registry = Registry::start(kind)?;
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let output = Command::new(cargo)
        .args(["run", "--quiet"])
        .args(this_crate())
        .args(["--example", "first_contact_hash_ring", "--"])
        .arg(registry.address())
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .output()?;
    ensure(output.status.success(), || {
        let why = String::from_utf8_lossy(&output.stderr);
        format!("on {kind:?} it failed: {why}")
    })?;
    let said = String::from_utf8_lossy(&output.stdout);
    Ok(said.lines().map(str::to_string).collect())
}
