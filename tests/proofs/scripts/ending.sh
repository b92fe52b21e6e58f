#!/usr/bin/env bash
# The end of the short course, in a clone of the last commit. Needs node, npm and chromium (CHROMIUM=path).
set -euo pipefail
cd "$(dirname "$0")/../../.."
. tests/proofs/scripts/clone.sh
browser=$PWD/tests/proofs/browser

(cd "$browser" && npm ci --omit=dev --ignore-scripts --no-audit --no-fund --loglevel=error)
reset_clone
enter_clone
timeout 3600 node "$browser/ending.mjs"
