#!/usr/bin/env bash
# The live pictures of the last commit: `cargo lab site` writes the site, every puzzle's solution works, no scene lets a reader
# break a reference, WebAssembly gives the native runs, and all of it works in a browser, also through the book's server.
# Every link leads somewhere: in the site, in a handout's site, and from the book's server.
set -euo pipefail
cd "$(dirname "$0")/../../.."
browser=$PWD/tests/proofs/browser
. "$browser/address.sh"
. tests/proofs/scripts/clone.sh
work=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server" 2>/dev/null || true; rm -rf "$work"' EXIT

rustup target list --installed | grep -qx wasm32-unknown-unknown || rustup target add wasm32-unknown-unknown
(cd "$browser" && npm ci --omit=dev --ignore-scripts --no-audit --no-fund --loglevel=error)
# Use this checkout's build of the command, which `course.sh` shares. Run it in the clone, because it leaves a pin in the workbook.
manifest=$PWD/Cargo.toml
reset_clone
(cd "$clone" && cargo --quiet run --profile runner --manifest-path "$manifest" --package lab --no-default-features -- \
  course handout "$work/handout" lock challenges capstone --hints 1 --yes)
reset_clone
enter_clone
build_lab_book
repository=https://git.example/course/labs
MDBOOK_OUTPUT__HTML__GIT_REPOSITORY_URL=$repository cargo --quiet lab site "$work/site" 2>&1 | tee "$work/site.log"
if grep -q '^warning' "$work/site.log"; then echo "error: the scenes compile with warnings"; exit 1; fi
node "$browser/links.mjs" --name site --site "$work/site"
node "$browser/front.mjs" "$work/site" "$repository"
node "$browser/live/audience.mjs" "$work/site"

# The clone's programs do the work; they find the handout by the folder that they are called in.
(cd "$work/handout" &&
  LAB_BOOK=$lab_book cargo --quiet run --profile runner --manifest-path "$clone/Cargo.toml" --package lab --no-default-features -- site "$work/handout-site")
node "$browser/links.mjs" --name handout --site "$work/handout-site"
[ "$(ls "$work/handout-site/assets/live/modules")" = toys.wasm ] || { echo "error: a handout's site must run the toys, and no reference"; exit 1; }
node "$browser/same-run.mjs" "$work/handout-site" toys cargo --quiet lab live toys
cargo --quiet lab live toys check

for scenes in tests/graded/*/live.rs; do
  lab=$(basename "$(dirname "$scenes")")
  cargo --quiet lab live "$lab" check
  node tests/proofs/browser/same-run.mjs "$work/site" "$lab" cargo --quiet lab live "$lab"
done

"$lab_book" serve --book "$clone/book" --out "$work/served" --port 0 >"$work/serve.log" &
server=$!
url=$(address "$work/serve.log" "$server")
explorers=()
for scenes in tests/graded/*/explore.rs; do explorers+=("explore-$(basename "$(dirname "$scenes")").html"); done
node "$browser/links.mjs" --name server --site "$work/served" --url "$url" replay.html "${explorers[@]}"
node "$browser/live.mjs" --site "$work/site" --url "$url"
