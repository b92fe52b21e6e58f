#!/usr/bin/env bash
# Runs wrong designs of the capstone's shop on the real systems. Each must break the invariant that its page names.
#   wrong-shops.sh [ID…]   these bugs of tests/graded/capstone/bugs (default: H1 H2 H5)
# A bug's diff is applied to solutions/capstone while it runs. The kills are random, so a run can miss a bug.
set -uo pipefail
cd "$(dirname "$0")/../../.." || exit 1
if ! git diff --quiet -- solutions/capstone; then
  echo "wrong-shops: solutions/capstone has changes: commit them first" >&2
  exit 2
fi
said=$(mktemp) status=0
trap 'git checkout --quiet -- solutions/capstone; rm -f "$said"' EXIT
trap 'exit 130' INT
# As in real.sh, whose build it uses.
export CARGO_PROFILE_DEV_OPT_LEVEL=0 CARGO_PROFILE_DEV_LTO=false
export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$PWD/target}/real
export CARGO_BUILD_BUILD_DIR=$CARGO_TARGET_DIR

[ $# -gt 0 ] || set -- H1 H2 H5
for id in "$@"; do
  page=tests/graded/capstone/bugs/$id.md
  invariant=$(sed -n 's/^invariant: //p' "$page") || exit 2
  # shellcheck disable=SC2016 # the fences of Markdown
  sed -n '/^```diff/,/^```$/{/^```/!p}' "$page" | git apply || exit 1
  cargo run --locked --quiet -p real --features checks -- capstone kills | tee "$said"
  git checkout --quiet -- solutions/capstone
  if grep -Eq "^ +BROKEN +$invariant " "$said"; then verdict=broke; else verdict="DID NOT BREAK" status=1; fi
  echo "wrong-shops: $id $verdict $invariant"
done
exit $status
