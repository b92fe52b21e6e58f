//! Two servers that put the two-phase commit lab behind PostgreSQL's protocol. We provide all of
//! this code.
//!
//! | module | contents |
//! |---|---|
//! | [`bank`] | `bank-server`, a small database built on the lab's participant |
//! | [`tx`] | `tx-server`, which puts the lab's coordinator in front of several databases |
//! | [`wire`] | PostgreSQL's wire protocol, which both servers use |
//! | [`sql`] | the SQL tokenizer, which both servers use |
//!
//! The programs are `bank_server.rs` and `tx_server.rs`. They declare these modules themselves, and
//! are compiled three times: in this package and the solution's against the reference solution, and
//! in the lab's package against the learner's code. That's why the servers may only use the public
//! interface of `dist_commit`.

pub mod bank;
pub mod sql;
pub mod tx;
pub mod wire;

// This test can't be in its module, because the other packages that compile it lack `tempfile`.
#[cfg(test)]
mod tests {
    use crate::bank::format::claim_for;
    use std::fs::File;

    #[test]
    fn a_directory_only_opens_on_the_route_that_wrote_it() {
        for (route, other) in [("guided", "whole"), ("whole", "guided")] {
            let dir = tempfile::tempdir().unwrap();
            claim_for(route, dir.path(), "epoch").unwrap();
            File::create(dir.path().join("epoch")).unwrap();

            let err = claim_for(other, dir.path(), "epoch").unwrap_err();
            let advice = format!("cargo lab route two-phase-commit {route}");
            assert!(err.to_string().contains(&advice), "{err}");
            claim_for(route, dir.path(), "epoch").unwrap();
        }
    }
}
