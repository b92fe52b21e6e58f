#!/usr/bin/env bash
# `cargo lab` as a learner meets it, with a real browser, on a clone of what is committed here: the first screen, a save and its
# verdict in the open page, hints, a failure in the player. Then what needs a full disk or the locks of a real cargo.
set -euo pipefail
cd "$(dirname "$0")/../../.."
browser=$PWD/tests/proofs/browser
. tests/proofs/scripts/clone.sh
(cd "$browser" && npm ci --omit=dev --ignore-scripts --no-audit --no-fund --loglevel=error)
# A new clone, so that the runner is built and the first screen appears.
rm -rf "$clone"
git clone --quiet . "$clone"
enter_clone
node "$browser/workbook.mjs" --clone "$clone"

check() { # WHAT CODE TEXT COMMAND…: how the command ends and what it says
  local what=$1 code=$2 text=$3 said ended=0
  shift 3
  said=$(timeout 600 "$@" 2>&1) || ended=$?
  [ "$ended" -eq "$code" ] && [[ $said == *"$text"* ]] && echo "ok      $what" && return
  printf 'FAILED  %s: ended with %s:\n%s\n' "$what" "$ended" "$said"
  return 1
}
progress=$(cat .lab/progress.json)
full=$(mktemp -d)
trap 'rmdir "$full"' EXIT
# In a namespace of its own, any user may mount a small file system.
# shellcheck disable=SC2016 # the inner shell expands these
check "a full temporary folder is named, and no test is judged" 3 "$full is full" unshare --map-root-user --mount sh -ec '
  mount -t tmpfs -o size=64k tmpfs "$1"
  head -c 65536 /dev/zero >"$1/all"
  TMPDIR=$1 cargo lab test lock 1' sh "$full"
[ "$progress" = "$(cat .lab/progress.json)" ]
# As an editor, a plain cargo and another `cargo lab` that compile.
locks=("$clone_target"/debug/.cargo-lock "$clone_target"/lab/*/turn "$clone_target"/lab/*/{,book/}runner/.cargo-lock)
mkdir -p "$clone_target/debug"
for lock in "${locks[@]}"; do exec {held}>>"$lock" && flock "$held"; done
for command in list next "goto lock 1" "hint lock 1" help; do
  # shellcheck disable=SC2086 # the words of a command
  check "cargo lab $command: does not wait for a build" 0 "" cargo lab $command
done
check "cargo lab replay: does not wait for a build" 1 "Ownership" cargo lab replay
