#!/usr/bin/env bash
# Builds the book and the fixture, serves the fixture, and lets a browser look at all of it.
# Needs node, npm and chromium (CHROMIUM=path). With MDBOOK=path of the stock mdbook the two books are compared too,
# and the stock book is crawled.
# LAB_BOOK=path names a lab-book that is built already. Options go to check.mjs.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
. "$here/address.sh"
work=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null || true; rm -rf "$work"' EXIT

cd "$root"
[ -n "${LAB_BOOK:-}" ] || cargo build --quiet --profile book --package lab-book
lab_book=${LAB_BOOK:-${CARGO_TARGET_DIR:-$root/target}/book/lab-book}
(cd "$here" && npm ci --omit=dev --ignore-scripts --no-audit --no-fund --loglevel=error)

# The served copy may be changed by the checks; its theme is the real book's.
mkdir -p "$work/site"
cp -r "$root/tests/tools/book/tests/fixture" "$work/site/book"
cp -r "$root/book/theme" "$work/site/book/theme"
cp -r "$root/book/src/assets/live" "$work/site/book/src/assets/"
"$lab_book" build --book "$work/site/book" --out "$work/fixture" >/dev/null
"$lab_book" build --out "$work/book" >/dev/null
stock=()
if [ -n "${MDBOOK:-}" ]; then
    "$MDBOOK" build "$root/book" --dest-dir "$work/stock" 2>"$work/stock.log" || { cat "$work/stock.log"; exit 1; }
    stock=(--stock "$work/stock")
fi

# A runner that knows one hint, in place of the real one.
printf '#!/bin/sh\nprintf %s\n' "'{\"hint\":2,\"text\":\"compare inside the server’s step\"}'" >"$work/runner"
chmod +x "$work/runner"
LAB_RUNNER=$work/runner "$lab_book" serve --book "$work/site/book" --out "$work/served" --port 0 >"$work/serve.log" &
server=$!
url=$(address "$work/serve.log" "$server")

node --test "$here/crawl.test.mjs" "$here/history.test.mjs" "$here/practice.test.mjs" "$here/schedule.test.mjs" "$here/term.test.mjs"
[ -z "${MDBOOK:-}" ] || node "$here/links.mjs" --name stock --site "$work/stock"
node "$here/check.mjs" --fixture "$work/fixture" --book "$work/book" "${stock[@]}" --url "$url" --site "$work/site" "$@"
