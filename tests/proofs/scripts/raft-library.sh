#!/usr/bin/env bash
# The crate of `cargo lab new-system --with raft`, outside the checkout. Needs node, npm and chromium (CHROMIUM=path).
set -euo pipefail
cd "$(dirname "$0")/../../.."
browser=$PWD/tests/proofs/browser place=$(mktemp -d)
trap 'rm -rf "$place"' EXIT
(cd "$browser" && npm ci --omit=dev --ignore-scripts --no-audit --no-fund --loglevel=error)

# The crate is a member of a workspace here, because `new-system.sh` has one that stands alone. The root gets the advised profile.
printf '[workspace]\nresolver = "3"\nmembers = ["crates/*"]\n' >"$place/Cargo.toml"
said=$(cargo --quiet lab new-system "$place/crates/invoices" --with raft)
sed -n '/^\[profile/,$p' <<<"$said" >>"$place/Cargo.toml"

# The checks include rustfmt and clippy. This comes after `cargo lab`, whose build other jobs share.
[ -z "${NEWEST_RUST-}" ] || export RUSTUP_TOOLCHAIN=$NEWEST_RUST
# The next run finds the dependencies compiled.
export CARGO_TARGET_DIR=$PWD/target/raft-library CARGO_BUILD_BUILD_DIR=$PWD/target/raft-library
cd "$place/crates/invoices"
node "$browser/raft-library.mjs"
