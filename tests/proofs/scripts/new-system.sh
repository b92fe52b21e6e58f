#!/usr/bin/env bash
# The crate of `lab new-system`, outside the checkout. Needs node, npm and chromium (CHROMIUM=path).
#   new-system.sh LAB   LAB is an installed program `lab`
set -euo pipefail
cd "$(dirname "$0")/../../.."
repository=$PWD browser=$PWD/tests/proofs/browser place=$(mktemp -d)
trap 'rm -rf "$place"' EXIT
(cd "$browser" && npm ci --omit=dev --ignore-scripts --no-audit --no-fund --loglevel=error)
export CARGO_TARGET_DIR=$place/target CARGO_BUILD_BUILD_DIR=$place/target
cd "$place"

"$1" new-system from-git --git "file://$repository"
(cd from-git && cargo test --quiet)
echo "ok      new-system: the crate passes its tests with a git address"

"$1" new-system "High Score"
cd "High Score"
cargo test --quiet
cargo ${NEWEST_RUST:+"+$NEWEST_RUST"} fmt --check
cargo ${NEWEST_RUST:+"+$NEWEST_RUST"} clippy --quiet --all-targets --no-deps -- -D warnings
echo "ok      new-system: the crate passes its tests and lints with the installed program's copy"
timeout 900 node "$browser/own-system.mjs"

sed -i 's/cx.set_timer(id, RESEND);/cx.set_timer(id, RESEND - 2 * RESEND);/' src/lib.rs
line=$(grep -n 'RESEND - 2' src/lib.rs | cut -d: -f1)
if said=$(cargo test --quiet --test simulation it_works 2>&1) || [[ $said != *"called from src/lib.rs:$line, while it handled"* ]]; then
  echo "FAILED  new-system: a panic in std does not name line $line: $said"
  exit 1
fi
echo "ok      new-system: a panic in std names the user's line"
