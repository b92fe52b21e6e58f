#!/usr/bin/env bash
# The switch "Ours" and "Yours" in a browser, with the real runner and the real server: in a clone of the last commit, and in a
# handout of it. Needs node, npm, flock and chromium (CHROMIUM=path).
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
cd "$here/../../.."
. tests/proofs/browser/address.sh
. tests/proofs/scripts/clone.sh
work=$(mktemp -d)
servers=()
trap 'kill "${servers[@]}" 2>/dev/null || true; rm -rf "$work"' EXIT

# check NAME WORKBOOK
check() {
  "$lab_book" serve --book "$2/book" --out "$work/$1-site" --port 0 >"$work/$1.log" &
  servers+=($!)
  url=$(address "$work/$1.log" $!)
  node "$here/yours.mjs" --url "$url" --copy "$2" --site "$work/$1-site" --builds "$book_target" --part "$1"
}

(cd "$here" && npm ci --omit=dev --ignore-scripts --no-audit --no-fund --loglevel=error)
reset_clone
enter_clone
build_lab_book
cargo --quiet lab course handout "$work/handout" rpc lock cache hash-ring message-log two-phase-commit raft --yes
rm -rf "$book_target/lab-copies"
check clone "$clone"
unset CARGO_TARGET_DIR CARGO_BUILD_BUILD_DIR
check handout "$work/handout"
