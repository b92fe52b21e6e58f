#!/usr/bin/env bash
# Once the first start has built the book, every lab's tests work without a network. Anything else names `cargo fetch`.
set -euo pipefail
cd "$(dirname "$0")/../../.."
. tests/proofs/scripts/learner.sh
unset CARGO_TARGET_DIR CARGO_BUILD_BUILD_DIR
place=$(mktemp -d)
trap 'rm -rf "$place"' EXIT
fail() { printf 'FAILED  %s\n' "$1"; exit 1; }

# A contributor's own cargo home has every crate, which would hide a missing one. Its config may name a mirror.
config=${CARGO_HOME:-$HOME/.cargo}/config.toml
export CARGO_HOME=$place/home
mkdir "$CARGO_HOME"
[ ! -f "$config" ] || cp "$config" "$CARGO_HOME"
git clone --quiet . "$place/clone"
cd "$place/clone"
lab_until '^  book +http' || fail "the first start didn't finish the book"

# Runs a command in a network namespace of its own, and sets `output` and `status`.
offline() {
  status=0
  output=$(unshare --map-root-user --net "$@" 2>&1 </dev/null) || status=$?
}

for manifest in tests/graded/*/lab.toml; do
  name=$(basename "${manifest%/*}")
  # The last stage needs the most crates.
  offline cargo lab test "$name" "$(grep -cx '\[\[stage\]\]' "$manifest")"
  [[ $status -eq 1 && $output == *" tests: "* && $output != *"not built"* ]] || fail "cargo lab test $name: $output"
  offline env --chdir "labs/$name" cargo check --tests
  [ $status -eq 0 ] || fail "cargo check in labs/$name: $output"
  echo "ok      $name works offline"
done

# Without the setting, cargo would wait and retry.
offline env CARGO_NET_RETRY=0 cargo lab bench hash-ring
[[ $status -eq 3 && $output == *"failed to download"*"cargo fetch"* ]] || fail "cargo lab bench: $output"
echo "ok      a command that needs more crates names cargo fetch"
