#!/usr/bin/env bash
# With one version of Rust, a fresh clone takes a learner through the first ten minutes and passes `cargo test`. Nothing that we
# provide causes a warning: not the workbook, a lab's own directory, a handout or a `new-system` crate.
#   rust-version.sh oldest|newest   the versions in jobs.toml, which `cargo jobs` passes on
#   rust-version.sh default         whichever cargo is in PATH
set -euo pipefail
cd "$(dirname "$0")/../../.."
. tests/proofs/scripts/learner.sh
case ${1-} in
  oldest) export RUSTUP_TOOLCHAIN=${OLDEST_RUST:?run this through cargo jobs} ;;
  newest) export RUSTUP_TOOLCHAIN=${NEWEST_RUST:?run this through cargo jobs} ;;
  default) ;;
  *) echo "usage: rust-version.sh oldest|newest|default" >&2; exit 2 ;;
esac
export RUSTUP_AUTO_INSTALL=0
unset CARGO CARGO_TARGET_DIR CARGO_BUILD_BUILD_DIR

place=$(mktemp -d)
trap 'rm -rf "$place"' EXIT
git clone --quiet . "$place/clone"
cd "$place/clone"
cargo --version

quietly() { "$@" 2>&1 </dev/null | no_warnings; }

lab_until "$results_line" | no_warnings
echo "ok      the first start shows test results"

# Cargo checks the dependencies of the packages that a command selects, so each lab needs its own command.
for manifest in labs/*/Cargo.lock; do
  (cd "${manifest%/*}" && quietly cargo check --locked)
done
echo "ok      each lab compiles in its own directory"

quietly cargo lab solution rpc 1 --write --yes
quietly cargo lab test rpc 1
git checkout --quiet labs
echo "ok      the first stage passes once it's solved"

quietly cargo test
servers=$(for server in labs/servers/*/; do printf '%s-lab/server,' "$(basename "$server")"; done)
quietly cargo check --workspace --locked --features "${servers}lab-replay/own-system"
echo "ok      cargo test passes, and the whole workspace compiles"

quietly cargo lab new-system "$place/own"
(cd "$place/own" && quietly cargo check && quietly cargo test)
quietly cargo lab new-system "$place/on-raft" --with raft
(cd "$place/on-raft" && quietly cargo check --all-targets && quietly cargo check --features finished)
echo "ok      both new-system crates compile"

quietly cargo lab course handout "$place/handout" rpc cache --yes
(cd "$place/handout" && quietly cargo lab --version && quietly cargo check --package '*-lab')
echo "ok      a handout compiles"
