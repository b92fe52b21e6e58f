#!/usr/bin/env bash
# Checks our solutions for the whole route, which the workspace never compiles. This works in a copy that has the route switched on.
#   tests/proofs/scripts/whole-route.sh lint       rustfmt and clippy find nothing
#   tests/proofs/scripts/whole-route.sh LAB RUNS   the solution passes the lab's `everything` test
set -euo pipefail
cd "$(dirname "$0")/../../.."
what=${1:?name a lab, or lint}

# tar keeps the files' times, so cargo only compiles what has changed.
scratch=${CARGO_TARGET_DIR:-$PWD/target}/whole-route-$what
copy=$scratch/workbook
export CARGO_TARGET_DIR=$scratch/target
rm -rf "$copy"
mkdir -p "$copy"
tar --create --exclude=target --exclude=node_modules .cargo Cargo.* labs solutions tests | tar --extract --directory "$copy"
cd "$copy"

switch_on() { # LAB
  sed -i -e '\|^// route: guided|,\|^// route: end|d' -e '\|^/\* route: whole|d' -e '\|^route: end \*/|d' "solutions/$1/src/lib.rs"
  grep -q '^mod whole;' "solutions/$1/src/lib.rs"
}

if [ "$what" = lint ]; then
  for file in solutions/*/src/whole.rs; do
    lab=$(cut -d/ -f2 <<<"$file")
    rustfmt --edition 2024 --check "$file"
    switch_on "$lab"
    cargo clippy --locked --package "$lab-solution" -- -D warnings
  done
else
  switch_on "$what"
  # Most of the lab's other proofs are about the code that the guided route provides.
  cat >"tests/proofs/labs/$what/main.rs" <<RUST
//! Only the tests that apply to both routes.
mod everything;
#[path = "../../../graded/$what/explore.rs"]
mod explore;
use explore::support;
RUST
  if [ "$what" = raft ]; then
    echo 'mod first_boot;' >>tests/proofs/labs/raft/main.rs
    cargo test --locked --profile dev --config profile.dev.package.lab-proofs.opt-level=1 --package lab-proofs --test raft first_boot::
  fi
  bash tests/proofs/scripts/everything.sh "$what" "${2:?give the number of runs}"
fi
