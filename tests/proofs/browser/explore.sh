#!/usr/bin/env bash
# The pages of `cargo lab explore` and `replay` on a real learner's code, in a browser: a clone of the last commit whose learner has
# finished the labs lock, raft and hash-ring, the real runner, the real server. Needs node, npm and chromium (CHROMIUM=path).
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
cd "$here/../../.."
. "$here/address.sh"
. tests/proofs/scripts/clone.sh
work=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null || true; rm -rf "$work"' EXIT

(cd "$here" && npm ci --omit=dev --ignore-scripts --no-audit --no-fund --loglevel=error)
reset_clone
enter_clone
build_lab_book
export LAB_RUNNER=$clone_target/runner/lab
for name in lock raft hash-ring; do
    rm -rf "labs/$name/src"
    cp -r "solutions/$name/src" "labs/$name/src"
    echo '{}' | "$LAB_RUNNER" explore "$name" --format json >"$work/first.json"
    grep -q '"frame":{' "$work/first.json" || { head -c 2000 "$work/first.json"; exit 1; }
done

"$lab_book" serve --book "$clone/book" --out "$work/served" --port 0 >"$work/serve.log" &
server=$!
url=$(address "$work/serve.log" "$server")
node "$here/explore.mjs" --url "$url" --copy "$clone"
node "$here/explore-scenes.mjs" --url "$url" --copy "$clone"
node "$here/replay.mjs" --url "$url" --copy "$clone"
node "$here/replay-edits.mjs" --url "$url" --copy "$clone"
node "$here/replay-restart.mjs" --server "$lab_book" --out "$work/restarted" --copy "$clone"
