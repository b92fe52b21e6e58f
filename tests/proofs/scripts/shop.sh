#!/usr/bin/env bash
# The page of `cargo lab shop` in a real browser, with the reference shop and with the skeleton on the workbook's servers.
# Needs node, npm and chromium (CHROMIUM=path).
#   shop.sh [OPTION…]   options of `cargo build -p real`; `real.sh` passes its features, so that nothing is compiled twice
# With PICTURES=folder it also saves screenshots.
set -euo pipefail
cd "$(dirname "$0")/../../.."
# As in `real.sh`, which has set the folder if it calls this script.
export CARGO_PROFILE_DEV_OPT_LEVEL=0 CARGO_PROFILE_DEV_LTO=false
[[ ${CARGO_TARGET_DIR-} == */real ]] || export CARGO_TARGET_DIR=${CARGO_TARGET_DIR:-$PWD/target}/real
export CARGO_BUILD_BUILD_DIR=$CARGO_TARGET_DIR

cargo build --locked --quiet -p real "$@"
# A copy of the checks, because the book's checks install into their folder, perhaps at this moment.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp tests/proofs/browser/{package.json,package-lock.json,*.mjs} "$work"
(cd "$work" && npm ci --omit=dev --ignore-scripts --no-audit --no-fund --loglevel=error)
# After one failure, each later check can wait for minutes.
timeout 900 node "$work/shop.mjs" --program "$CARGO_TARGET_DIR/debug/real" ${PICTURES:+--pictures "$PICTURES"}
timeout 900 node "$work/shop-claims.mjs" --program "$CARGO_TARGET_DIR/debug/real"
