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

# Edits the file $1 with the sed script $2, expects both simulated tests to fail with the
# message $3, and undoes the edit.
fails_with() {
  cp "$1" "$place/original"
  sed -i "$2" "$1"
  if said=$(cargo test --quiet --test simulation it_ 2>&1) || [[ $said != *"$3"*" 2 failed"* ]]; then
    echo "FAILED  new-system: after $2, the tests don't say \"$3\": $said"
    exit 1
  fi
  cp "$place/original" "$1"
}
fails_with tests/simulation.rs '/scenario.client(/d' 'the scenario has no clients'
fails_with tests/simulation.rs 's/client(name, player)/client(name, |_| None)/' 'prove nothing'
fails_with src/lib.rs '/cx.ret(/s/cx.ret(.*)/()/' 'has no answer'
echo "ok      new-system: the tests fail without clients, requests or responses"

# The first three blocks of Rust on the page are for this crate.
sed -i '/^fn player/,/^}/d; s/RealScore, progress)/RealScore, FreshReads, progress)/' tests/simulation.rs
awk '/^```/ { inside = /rust/ && ++blocks <= 3; next } inside' "$repository/book/src/testing/at-work.md" >>tests/simulation.rs
cargo test --quiet --test simulation
echo 'ok      new-system: the code in "Take it to work" passes'

sed -i 's/cx.set_timer(id, RESEND);/cx.set_timer(id, RESEND - 2 * RESEND);/' src/lib.rs
line=$(grep -n 'RESEND - 2' src/lib.rs | cut -d: -f1)
if said=$(cargo test --quiet --test simulation it_works 2>&1) || [[ $said != *"called from src/lib.rs:$line, while it handled"* ]]; then
  echo "FAILED  new-system: a panic in std does not name line $line: $said"
  exit 1
fi
echo "ok      new-system: a panic in std names the user's line"
