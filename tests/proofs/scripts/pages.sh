#!/usr/bin/env bash
# Every command and every path that the README, the book and the labs' READMEs give to a reader: in a clone of the last commit, and
# in a handout of each lab. A command runs until it ends or would start the compiler, so nothing is compiled in these copies.
# `pages.sh clone raft` checks only the clone and the handout of one lab.
set -euo pipefail
cd "$(dirname "$0")/../../.."
. tests/proofs/scripts/clone.sh
keep_current_rust
place=$(mktemp -d)
trap 'rm -rf "$place"' EXIT
git clone --quiet . "$place/clone/workbook"
# All of the runner's programs as one. `cargo proofs` has built it already.
runner=$(cargo test --quiet --no-run -p lab-end-to-end --test commands --message-format json-render-diagnostics |
  sed -n 's|.*"executable":"\([^"]*/lab-end-to-end\)".*|\1|p')
node tests/proofs/scripts/pages/check.mjs "$runner" "$place" "$@"
