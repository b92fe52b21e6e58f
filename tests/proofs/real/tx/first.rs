//! The page's first contact, run as a reader runs it.

use crate::outcome::{Checked, ensure};
use crate::servers::this_crate;
use crate::tx::postgres::Postgres;
use std::process::Command;

/// What the program prints, also when it runs a second time.
const SAID: &str = "both have promised\nbank_a: ann has 90\nbank_b: ben has 110\n";

/// Money moves between two databases of a real PostgreSQL.
pub fn contact() -> Checked {
    let postgres = Postgres::start("bank_a", &["fsync=off"])?;
    postgres.create("bank_b")?;
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    for _ in 0..2 {
        let output = Command::new(&cargo)
            .args(["run", "--quiet"])
            .args(this_crate())
            .args(["--example", "first_contact_two_phase_commit", "--"])
            .args(["bank_a", "bank_b"].map(|database| postgres.place(database).url()))
            .current_dir(env!("CARGO_MANIFEST_DIR"))
            .output()?;
        let said = String::from_utf8_lossy(&output.stdout);
        ensure(output.status.success() && said == SAID, || {
            format!(
                "it printed {said:?} {}",
                String::from_utf8_lossy(&output.stderr)
            )
        })?;
    }
    Ok("10 moved between two databases".into())
}
